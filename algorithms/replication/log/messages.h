// The messages of the replicas and their monitors.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast::replication {

// Epochs are stated as terms, so the checks of Raft's log apply.
using Epoch = Term;

// Identifies an entry, and with it the whole log up to there. A greater position is more recent.
struct Position {
  Epoch epoch;
  LogIndex index;
  friend constexpr auto operator<=>(const Position&, const Position&) = default;
  static constexpr std::string_view name = "Position";
  static constexpr auto fields =
      Fields{field("epoch", &Position::epoch), field("index", &Position::index)};
};

struct Entry {
  Epoch epoch;
  Request request;  // has no client in the entry that opens an epoch
  static constexpr std::string_view name = "Entry";
  static constexpr auto fields =
      Fields{field("epoch", &Entry::epoch), field("request", &Entry::request)};
};

// The roles of the replicas in one epoch. Every change of a role begins a new epoch.
struct View {
  Epoch epoch;
  // The primary comes first, and a chain runs in this order. A view without members only fences.
  std::vector<NodeId> members;

  NodeId primary() const { return members.empty() ? NodeId{} : members.front(); }
  bool has(NodeId node) const { return std::count(members.begin(), members.end(), node) > 0; }
  // Adds members of `old` until this view has `size` members.
  void fill_from(const View& old, std::size_t size) {
    for (const NodeId node : old.members) {
      if (members.size() < size && !has(node)) members.push_back(node);
    }
  }
  static constexpr std::string_view name = "View";
  static constexpr auto fields =
      Fields{field("epoch", &View::epoch), field("members", &View::members)};
};

// A follower acknowledges its log and asks for more.
struct Fetch {
  Epoch epoch;
  Position end;
  LogIndex commit;  // travels up a chain
  static constexpr std::string_view name = "Fetch";
  static constexpr auto fields = Fields{field("epoch", &Fetch::epoch), field("end", &Fetch::end),
                                        field("commit", &Fetch::commit)};
};

// The source lacks the entry `rejected`. `end` is its last entry of that epoch or an earlier one.
struct Diverged {
  Epoch epoch;
  Position rejected;
  Position end;
  static constexpr std::string_view name = "Diverged";
  static constexpr auto fields =
      Fields{field("epoch", &Diverged::epoch), field("rejected", &Diverged::rejected),
             field("end", &Diverged::end)};
};

struct Append {
  Epoch epoch;
  LogIndex after;
  std::vector<Entry> entries;
  LogIndex commit;
  static constexpr std::string_view name = "Append";
  static constexpr auto fields =
      Fields{field("epoch", &Append::epoch), field("after", &Append::after),
             field("entries", &Append::entries), field("commit", &Append::commit)};
};

// A client's request on its way to the replica that serves it.
struct Forward {
  Epoch epoch;
  Request request;
  static constexpr std::string_view name = "Forward";
  static constexpr auto fields =
      Fields{field("epoch", &Forward::epoch), field("request", &Forward::request)};
};

// CRAQ: asks the tail what is committed. The tail fills in `commit` and returns the message.
struct VersionQuery {
  Epoch epoch;
  Request read;
  LogIndex commit;
  static constexpr std::string_view name = "VersionQuery";
  static constexpr auto fields =
      Fields{field("epoch", &VersionQuery::epoch), field("read", &VersionQuery::read),
             field("commit", &VersionQuery::commit)};
};

// A replica reports to the monitors.
struct Heartbeat {
  View view;
  Position end;
  std::vector<NodeId> wanted;  // asks for a next view with these members, unless empty
  bool has_lock = false;
  bool ineligible = false;  // may have lost entries that it had acknowledged
  static constexpr std::string_view name = "Heartbeat";
  static constexpr auto fields =
      Fields{field("view", &Heartbeat::view), field("end", &Heartbeat::end),
             field("wanted", &Heartbeat::wanted), field("has_lock", &Heartbeat::has_lock),
             field("ineligible", &Heartbeat::ineligible)};
};

enum class VotePhase : std::uint8_t { prepare, promise, accept, accepted };
constexpr auto enumerators(VotePhase) {
  return std::array<std::string_view, 4>{"prepare", "promise", "accept", "accepted"};
}

// The monitors choose each view by single-decree Paxos.
struct Vote {
  VotePhase phase = VotePhase::prepare;
  Epoch epoch;  // the epoch that is to end
  Ballot ballot;
  NodeId suspect = {};   // prepare: only monitors that also suspect this replica take part
  Ballot accepted = {};  // promise: the ballot in which `members` were accepted
  std::vector<NodeId> members = {};
  static constexpr std::string_view name = "Vote";
  static constexpr auto fields =
      Fields{field("phase", &Vote::phase),       field("epoch", &Vote::epoch),
             field("ballot", &Vote::ballot),     field("suspect", &Vote::suspect),
             field("accepted", &Vote::accepted), field("members", &Vote::members)};
};

using LogMessage =
    std::variant<View, Fetch, Diverged, Append, Forward, VersionQuery, Heartbeat, Vote>;

}  // namespace ballast::replication
