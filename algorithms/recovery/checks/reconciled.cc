// Once the faults have ended, the cluster reaches its desired state in time and then stays still.
// A machine that stays down does not count as a lasting fault: the controller must repair that.
#include <algorithm>

#include "algorithms/recovery/checks/ledger.h"
#include "algorithms/recovery/config.h"

namespace ballast::recovery {
namespace {

class Reconciled final : public Checker {
 public:
  explicit Reconciled(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.algorithm == "cluster_store") store_ = group.nodes.front();
      if (group.algorithm == "controller") controllers_ = group.nodes;
      if (const auto* options = group.options<ControllerConfig>(group.nodes.front()))
        max_unavailable_ = options->max_unavailable;
      has_workers_ |= group.algorithm == "worker";
      has_detector_ |= !group.detector.empty();
    }
  }
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change, AttemptStatus>(this);
    if (!store_) return;
    to.faults(this);
    to.messages(this);
  }

  // The cluster must settle although machines are down or paused, and although clocks drift.
  void on_fault(const FaultPeriod& fault, Time at) override {
    disturb(at);
    if (fault.target == FaultTarget::crash || fault.target == FaultTarget::pause) {
      std::vector<NodeId>& nodes = fault.target == FaultTarget::crash ? down_ : paused_;
      if (fault.is_open()) nodes.push_back(fault.node);
      if (!fault.is_open()) std::erase(nodes, fault.node);
    } else if (fault.name != "drift") {
      faults_ += fault.is_open() ? 1 : -1;
    }
  }
  void sent(NodeId, NodeId, Time at, std::optional<Time> arrives) override {
    if (!arrives || *arrives - at > ledger_->policy.monitor_period / 4)
      disturb(arrives.value_or(at));
  }
  void held_up(NodeId, NodeId, Time until) override { disturb(until); }

  void on(const AttemptStatus& now, const StatedFact& heard) {
    if (now.status == Status::backing_off) disturb(heard.at);
  }
  void on(const Change& change, const StatedFact& heard) {
    // A failure detector has its own deadlines and checks.
    const bool verdict =
        change.action == Action::mark_unknown || change.action == Action::mark_ready;
    if (change.by_owner() || (verdict && has_detector_)) disturb(heard.at);
    if (const std::optional<Time> due = deadline(); !due || heard.at <= *due) return;
    raise(heard, "still_changing",
          Sentence("the cluster still changes, although nothing has disturbed it since {}: {}",
                   undisturbed_since_, change));
  }

  void finish(Time at, EventId last) override {
    if (!store_) return;
    const std::optional<Time> due = deadline();
    if (!due)
      return undecided("fault_not_ended",
                       "a fault had not ended, or the store or every controller was down");
    if (at <= *due) {
      return undecided(
          "ended_before_deadline",
          Sentence(
              "the cluster must have settled by {}, but the run ended at {}; raise \"duration\"",
              *due, at));
    }
    decided();
    const Sentence wrong = first_difference();
    if (wrong.empty()) return;
    raise(
        {nullptr, last, {}, at, store_, {}}, "not_as_wanted",
        Sentence("nothing has disturbed the cluster since {}, but {}", undisturbed_since_, wrong));
  }
  void cut_short(Time at, EventId) override {
    if (store_) undecided("cut_short", Sentence("the run was cut short at {}", at));
  }

 private:
  void disturb(Time at) { undisturbed_since_ = std::max(undisturbed_since_, at); }
  bool is_down(NodeId node) const { return std::count(down_.begin(), down_.end(), node) > 0; }
  std::optional<Duration> budget(const Machine& machine) const {
    return ledger_->policy.budget(ledger_->cluster, machine.zone);
  }

  // Nothing while the cluster cannot be expected to settle.
  std::optional<Time> deadline() const {
    bool controlled = false;
    for (const NodeId node : controllers_) controlled |= !is_down(node);
    const Duration bound = ledger_->policy.settles_within;
    if (!controlled || is_down(store_) || faults_ != 0 || !paused_.empty() || bound.ns == 0)
      return std::nullopt;
    Time due = saturating_add(undisturbed_since_, bound);
    for (const Machine& machine : ledger_->cluster.machines) {
      if (!machine.unknown()) continue;
      const Duration wait = budget(machine).value_or(Duration{}) + ledger_->policy.monitor_period;
      due = saturating_add(due, wait);
    }
    return due;
  }

  Sentence first_difference() const {
    bool any_ready = false;
    for (const Machine& machine : ledger_->cluster.machines) {
      any_ready |= !machine.unknown();
      if (machine.unknown() != is_down(machine.node)) {
        if (has_detector_) return {};
        return {"{} still counts as {}", machine.node, machine.unknown() ? "unknown" : "ready"};
      }
      if (machine.unknown() && !machine.evicted() && budget(machine))
        return {"{} is down and not evicted", machine.node};
      if (Sentence wrong = has_workers_ ? Sentence() : difference(machine); !wrong.empty())
        return wrong;
    }
    for (const Task& task : ledger_->cluster.tasks) {
      Sentence wrong = difference(task, any_ready);
      if (!wrong.empty()) return wrong;
    }
    return {};
  }

  Sentence difference(const Machine& machine) const {
    const Cluster& cluster = ledger_->cluster;
    if (machine.evicted() && machine.phase != Phase::spare)
      return {"{} is evicted and still in service", machine.node};
    if (machine.unknown()) return {};
    if (machine.phase == Phase::spare && cluster.vacancies() > 0)
      return {"the spare {} has not taken a vacant place", machine.node};
    if (machine.phase > Phase::serving) return {"{} is still {}", machine.node, machine.phase};
    if (cluster.awaits_restart(machine) && cluster.unavailable() < max_unavailable_)
      return {"{} has not restarted", machine.node};
    return {};
  }

  Sentence difference(const Task& task, bool any_ready) const {
    const Machine machine = ledger_->cluster.machine(task.node);
    if (machine.unknown()) {
      if (task.status == Status::unknown && (task.exclusive || !machine.evicted())) return {};
      return {"task {} still counts as {} on {}, which is down", task.id, task.status, task.node};
    }
    if (task.volume.identity != task.wanted.identity) {
      return {"task {} has volume {} instead of {}", task.id, task.volume.identity,
              task.wanted.identity};
    }
    if (task.wanted.identity == 0 || task.complete) {
      return task.node ? Sentence("task {} has not left {}", task.id, task.node) : Sentence();
    }
    if (!task.node) return any_ready ? Sentence("task {} has no worker", task.id) : Sentence();
    if (task.mounted != task.wanted) {
      return {"task {} runs with {} MB instead of {}", task.id, task.mounted.megabytes,
              task.wanted.megabytes};
    }
    const bool data_lost = task.needs_copy() && ledger_->cluster.sources(task).empty();
    if (data_lost || (task.status == Status::running && ledger_->is_running(task))) return {};
    return {"task {} is not ready on {}, and counts as {}", task.id, task.node, task.status};
  }

  const Ledger* ledger_ = nullptr;
  NodeId store_;
  std::vector<NodeId> controllers_;
  std::vector<NodeId> down_;
  std::vector<NodeId> paused_;  // once for each pause
  bool has_detector_ = false;
  bool has_workers_ = false;
  std::uint32_t max_unavailable_ = 0;
  int faults_ = 0;
  Time undisturbed_since_;
};
const RegisterCheck<Reconciled> reconciled_check(
    {.name = "reconciled",
     .summary = "Within a bound after the last fault, the observed state of a cluster equals the "
                "desired one, and nothing is written any more.",
     .source = "Sun et al. 2024 (Anvil), eventually stable reconciliation",
     .scope = CheckScope::all_groups,
     .counts_decisions = true});

}  // namespace
}  // namespace ballast::recovery
