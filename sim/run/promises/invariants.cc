// Checks the invariants of C++ algorithms; see sim/protocol/checking/invariant.h.
#include "sim/protocol/checking/invariant.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

struct GroupInvariant {
  const Invariant* invariant;
  NodeId first;
  NodeId last;
};

class InvariantsCheck final : public RunCheck {
 public:
  InvariantsCheck(const RunView& run, std::vector<GroupInvariant> watched)
      : RunCheck(Invariant::property, run), watched_(std::move(watched)) {}

  Watch watches() const override { return Watch::all_phases; }

  // An event changes only its own node, unless it has triggered a fault.
  void after_event() override {
    if (run_.world.last_event() != judged_event_.next()) return after_faults();
    judged_event_ = run_.world.last_event();
    const NodeId node = run_.world.last_node();
    for (const GroupInvariant& each : watched_) {
      if (each.first <= node && node <= each.last) judge(each);
    }
  }

  void after_faults() override {
    judged_event_ = run_.world.last_event();
    for (const GroupInvariant& each : watched_) judge(each);
  }

  void sum_up() override { tally(judged_count_); }

 private:
  void judge(const GroupInvariant& group) {
    // A handler that has failed may have left its node half changed.
    if (!run_.observer.violations().empty()) return;
    const World& world = run_.world;
    nodes_.clear();
    for (NodeId id = group.first; id <= group.last; id = id.next()) {
      if (world.is_up(id)) nodes_.push_back({id, world.process(id).algorithm_object()});
    }
    if (nodes_.empty()) return;
    ++judged_count_;
    const StatedFact here{nullptr, world.last_event(), {}, world.now(), world.last_node(), {}};
    try {
      if (!group.invariant->holds(nodes_)) report_violation(*group.invariant, here);
    } catch (...) {
      report_.violations.push_back(violation_from_exception(here, "an invariant"));
    }
  }

  void report_violation(const Invariant& invariant, const StatedFact& here) {
    Sentence sentence("the invariant \"{}\" is false", invariant.name);
    for (const auto& each : nodes_) sentence.about(each.id);
    report_.violations.push_back({.property = std::string(property()),
                                  .sentence = sentence,
                                  .event = here.event,
                                  .at = here.at,
                                  .node = here.node,
                                  .witnesses = {here.event},
                                  .promise = std::string(invariant.name),
                                  .step = here.event});
  }

  std::vector<GroupInvariant> watched_;
  RunningNodes<void> nodes_;
  EventId judged_event_;
  std::uint64_t judged_count_ = 0;
};

std::unique_ptr<RunCheck> make_invariants_check(const RunView& run) {
  std::vector<GroupInvariant> watched;
  for (const NodeGroup& group : run.scenario.groups) {
    for (const Invariant* each : invariants()) {
      if (find_algorithm(each->algorithm) == group.algorithm)
        watched.push_back({each, run.nodes_in(group).front(), run.nodes_in(group).back()});
    }
  }
  return watched.empty() ? nullptr : std::make_unique<InvariantsCheck>(run, std::move(watched));
}

const RegisterRunCheck invariants_check({Invariant::property,
                                         "The algorithm's own invariants hold after each step.", 2,
                                         &make_invariants_check});

}  // namespace
}  // namespace ballast
