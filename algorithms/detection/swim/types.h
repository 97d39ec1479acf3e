// The packets, timers and coverage goals of SWIM.
#pragma once

#include <vector>

#include "algorithms/common/beliefs.h"
#include "sim/protocol/goal.h"

namespace ballast::detection::swim {

// A piece of gossip.
struct Update {
  NodeId member;
  Belief belief;
  NodeId accuser = {};  // of a suspicion: the node that raised or confirmed it
  BALLAST_DESCRIBE_AS("update", Update, member, belief, accuser);
};

//   ping_req   asks a helper to ping `target` and to relay the ack
//   nack       the helper is there, but the target has not answered it in time (Lifeguard)
//   push_pull  the sender's full state; the receiver answers with its own in a `state`
BALLAST_ENUM(Kind, ping, ping_req, ack, nack, gossip, push_pull, state);

struct Packet {
  Kind kind = Kind::gossip;
  std::uint64_t sequence = 0;  // matches an ack or a nack with its ping or ping_req
  NodeId target = {};
  std::uint32_t incarnation = 1;  // of the sender
  std::vector<Update> updates = {};
  BALLAST_DESCRIBE(Packet, kind, sequence, target, incarnation, updates);
};

// `nack` has the sequence number of a relayed ping as its key, and `suspicion` a member.
BALLAST_ENUM(Timer, period, probe_timeout, nack, suspicion, gossip);

enum class Goal : std::uint8_t {
  probe_answered,
  indirect_ack,
  suspicion_confirmed,
  suspicion_expired,
  refuted,
  revived,
  sender_corrected,
  probes_slowed
};
inline constexpr std::array<GoalInfo, 8> goals{{
    {"probe_answered", "A probe of a member ended with an answer.",
     "no probe has ended with an answer; it needs two members that reach each other, and a "
     "duration of two probe intervals"},
    {"indirect_ack", "A helper relayed the ack that saved a member from suspicion."},
    {"suspicion_confirmed", "Another accuser shortened a suspicion (Lifeguard)."},
    {"suspicion_expired", "A node declared a suspect failed."},
    {"refuted", "A member raised its incarnation to refute a claim about itself."},
    {"revived", "A failed member came back with a higher incarnation."},
    {"sender_corrected", "A node told a sender that it is failed or that its incarnation is old."},
    {"probes_slowed", "A node doubted its own health and stretched its period (Lifeguard)."},
}};

}  // namespace ballast::detection::swim
