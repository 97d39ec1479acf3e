// The checks that need only the detectors' own statements.
#include "algorithms/common/beliefs.h"

#include <algorithm>

#include "sim/base/flat_map.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::detection {
namespace {

Sentence marks(const Believes& fact, const StatedFact& heard) {
  return Sentence("{} marks {} as {}", heard.node, fact.member, fact.belief)
      .about(beliefs_about(fact.member));
}

struct StatedBelief {
  Belief belief;
  EventId event;
};

class OwnIncarnation final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Believes>(this); }

  void on(const Believes& fact, const StatedFact& heard) {
    StatedBelief& highest = highest_[fact.member];
    // Every member is known to have reached the first incarnation.
    if (fact.member != heard.node && fact.belief.incarnation > Belief{}.incarnation) decided();
    if (fact.belief.incarnation <= highest.belief.incarnation) return;
    if (fact.member == heard.node) {
      highest = {fact.belief, heard.event};
      return;
    }
    raise(heard, "invented_incarnation",
          Sentence("{}, but {} has never gone beyond incarnation {}", marks(fact, heard),
                   fact.member, highest.belief.incarnation),
          {highest.event});
  }

 private:
  PerNode<StatedBelief> highest_;  // of each node about itself, over all its incarnations
};

class OverrideOrder final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Believes>(this); }
  void crashed(NodeId node, Time) override { held_[node] = {}; }

  void on(const Believes& fact, const StatedFact& heard) {
    StatedBelief& held = held_[heard.node][fact.member];
    if (held.event || fact.belief != Belief{}) decided();
    if (fact.belief < (fact.revocable ? Belief{held.belief.incarnation} : held.belief)) {
      raise(heard, "older_belief",
            Sentence("{}, although it already knew it as {}", marks(fact, heard), held.belief),
            {held.event});
    }
    held = {fact.belief, heard.event};
    if (fact.member == heard.node && fact.belief.status == Status::left) held_[heard.node] = {};
  }

 private:
  PerNode<FlatMap<NodeId, StatedBelief>> held_;  // by observer, then by member
};

class ProbedFirst final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Believes, ProbeEnded>(this); }

  void on(const ProbeEnded& probe, const StatedFact&) {
    decided();
    if (!probe.answered) missed_[probe.member].push_back(probe.incarnation);
  }

  void on(const Believes& fact, const StatedFact& heard) {
    const Status status = fact.belief.status;
    if (fact.revocable || status == Status::alive || status == Status::left) return;
    const std::vector<std::uint32_t>& missed = missed_[fact.member];
    if (std::find(missed.rbegin(), missed.rend(), fact.belief.incarnation) != missed.rend()) return;
    raise(heard, "no_failed_probe",
          Sentence("{}, but no probe of that incarnation has ended without an ack",
                   marks(fact, heard)));
  }

 private:
  PerNode<std::vector<std::uint32_t>> missed_;  // the incarnations that have missed a probe
};

const RegisterCheck<OwnIncarnation> incarnation_check({
    .name = "detector_incarnation",
    .summary = "No failure detector names an incarnation that the member itself has not reached.",
    .source = "Das, Gupta and Motivala 2002, section 4.2",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});
const RegisterCheck<OverrideOrder> order_check({
    .name = "detector_order",
    .summary = "Within one incarnation, a node's belief about a member never goes back in the "
               "override order.",
    .source = "Das, Gupta and Motivala 2002, section 4.2",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});
const RegisterCheck<ProbedFirst> probed_first_check({
    .name = "detector_probed_first",
    .summary =
        "SWIM accuses an incarnation only after it has missed a whole probe, direct and indirect.",
    .source = "Das, Gupta and Motivala 2002, sections 3.1 and 4.2",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::detection
