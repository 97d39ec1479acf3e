// The facts of failure detectors. The checks and the meter in checks/ hear them.
#pragma once

#include <compare>
#include <cstdint>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/sentence.h"
#include "sim/base/time.h"

namespace ballast::detection {

// A member that has `left` has said so itself, or has not joined yet. Only SWIM knows this status.
BALLAST_ENUM(Status, alive, suspected, failed, left);

// An opinion about a member. Every member starts at incarnation 1, and only the member itself
// raises that number. The comparison is SWIM's override order: the greater belief wins.
struct Belief {
  std::uint32_t incarnation = 1;
  Status status = Status::alive;
  friend constexpr auto operator<=>(const Belief&, const Belief&) = default;
  BALLAST_DESCRIBE_AS("belief", Belief, incarnation, status);
};
// "suspected at incarnation 3"
Sentence to_sentence(const Belief& belief);

// As the subject of a violation, this selects all beliefs about one member for the story.
Subject beliefs_about(NodeId member);

// The node has a new belief about a member, or about itself. A node that starts states one for each
// member that it watches, unless a Lists covers it.
struct Believes {
  NodeId member;
  Belief belief;
  // Whether a sign of life from the same incarnation can take the verdict back.
  bool revocable = false;
  BALLAST_DESCRIBE_AS("believes", Believes, member, belief, revocable);
};

// The node starts to watch the members from `first` to `last`, as alive at incarnation 1.
struct Lists {
  NodeId first;
  NodeId last;
  bool covers(NodeId member) const { return first <= member && member <= last; }
  BALLAST_DESCRIBE_AS("lists", Lists, first, last);
};

// A period of the node's detector has begun. The durations are its guarantees, on its own clock.
struct Watching {
  Duration detects_within;   // a crashed member is declared failed
  Duration recovers_within;  // a live member is believed alive again,
  Duration max_delay;        // provided that no message takes longer than this
  Duration notices_pause;    // a longer pause of this node is not blamed on others; 0 for never
  BALLAST_DESCRIBE_AS("watching", Watching, detects_within, recovers_within, max_delay,
                      notices_pause);
};

// SWIM: a probe has ended, including its indirect part.
struct ProbeEnded {
  NodeId member;
  std::uint32_t incarnation = 1;
  bool answered = false;
  BALLAST_DESCRIBE_AS("probe_ended", ProbeEnded, member, incarnation, answered);
};

}  // namespace ballast::detection
