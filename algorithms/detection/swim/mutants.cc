// SWIM with one bug each. bugs.json has the sources.
#include <algorithm>

#include "algorithms/detection/swim/swim.h"
#include "sim/protocol/mutant.h"

namespace ballast::detection::swim {
namespace {

// A restarted member has two ways to learn which incarnation it must exceed, and both are closed.
// A node that holds it failed drops its packets without an answer. A node that has restarted too,
// and has not heard of it since, drops the accusation instead of passing it on. The member stays
// failed.
struct StaleSenderIgnored final : Mutant<StaleSenderIgnored, Swim> {
  using Mutant::Mutant;
  void receive(NodeId from, const Packet& packet, Step<Swim>& step) override {
    const Belief held = belief(from);
    if (held.status == Status::failed && packet.incarnation < held.incarnation) return;
    if (!knows(from)) known.push_back(from);
    Packet filtered = packet;
    filtered.updates.clear();
    for (const Update& update : packet.updates) {
      if (!knows(update.member)) {
        if (update.belief.status != Status::alive) continue;
        known.push_back(update.member);
      }
      filtered.updates.push_back(update);
    }
    Swim::receive(from, filtered, step);
  }
  bool knows(NodeId member) const {
    return member == self_ || std::find(known.begin(), known.end(), member) != known.end();
  }
  std::vector<NodeId> known;
};
const RegisterMutant<StaleSenderIgnored> stale_sender_ignored("stale_sender_ignored");

// A later failure of a failed member does not raise the stored incarnation, so a delayed "alive"
// from between the two revives it.
struct FailedKeepsIncarnation final : Mutant<FailedKeepsIncarnation, Swim> {
  using Mutant::Mutant;
  void adopt(const Update& update, Step<Swim>& step) override {
    if (update.belief.status == Status::failed && belief(update.member).status == Status::failed) {
      return step.observe(Believes{update.member, update.belief});
    }
    Swim::adopt(update, step);
  }
};
const RegisterMutant<FailedKeepsIncarnation> failed_keeps_incarnation("failed_keeps_incarnation");

// The suspicion timer belongs to the member and not to its incarnation, so it kills the next one.
struct TimerOutlivesIncarnation final : Mutant<TimerOutlivesIncarnation, Swim> {
  using Mutant::Mutant;
  void cancel_suspicion(NodeId member, Step<Swim>& step) override {
    if (belief(member).status != Status::alive) Swim::cancel_suspicion(member, step);
  }
};
const RegisterMutant<TimerOutlivesIncarnation> timer_outlives_incarnation(
    "timer_outlives_incarnation");

// The member is suspected as soon as the direct ping times out, which makes the helpers useless.
struct SuspectsBeforeHelpers final : Mutant<SuspectsBeforeHelpers, Swim> {
  using Mutant::Mutant;
  void ask_helpers(Step<Swim>& step) override {
    suspect_target(step);
    Swim::ask_helpers(step);
  }
};
const RegisterMutant<SuspectsBeforeHelpers> suspects_before_helpers("suspects_before_helpers");

// The node deletes a member that it has declared failed. Any old gossip brings the member back.
struct NoTombstone final : Mutant<NoTombstone, Swim> {
  using Mutant::Mutant;
  void declare_failed(NodeId member, Step<Swim>& step) override {
    Swim::declare_failed(member, step);
    members_[member].belief.incarnation = 0;
  }
};
const RegisterMutant<NoTombstone> no_tombstone("no_tombstone");

// The accuser raises the incarnation to make its suspicion win. Only the member itself may do that.
struct AccuserRaisesIncarnation final : Mutant<AccuserRaisesIncarnation, Swim> {
  using Mutant::Mutant;
  void suspect_target(Step<Swim>& step) override {
    ++probe_.incarnation;
    Swim::suspect_target(step);
  }
};
const RegisterMutant<AccuserRaisesIncarnation> accuser_raises_incarnation(
    "accuser_raises_incarnation");

// A refutation does not end a suspicion. The member is declared failed, and only then revived.
struct RefutationIgnored final : Mutant<RefutationIgnored, Swim> {
  using Mutant::Mutant;
  void adopt(const Update& update, Step<Swim>& step) override {
    const bool suspected = belief(update.member).status == Status::suspected;
    if (!suspected || update.belief.status != Status::alive) Swim::adopt(update, step);
  }
};
const RegisterMutant<RefutationIgnored> refutation_ignored("refutation_ignored");

// A member ignores what is said about itself, so one false suspicion ends its membership for good.
struct NeverRefutes final : Mutant<NeverRefutes, Swim> {
  using Mutant::Mutant;
  void refute(Belief, Step<Swim>&) override {}
};
const RegisterMutant<NeverRefutes> never_refutes("never_refutes");

// The full state knows only the living and the suspected, so a member that has left is accused.
struct DepartureSuspected final : Mutant<DepartureSuspected, Swim> {
  using Mutant::Mutant;
  Status in_full_state(Status status) const override { return std::min(status, Status::suspected); }
};
const RegisterMutant<DepartureSuspected> departure_suspected("departure_suspected");

}  // namespace

}  // namespace ballast::detection::swim
