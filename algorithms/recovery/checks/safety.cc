// Recovery does no harm: it fences old attempts, keeps what is wanted, and evicts within a budget.
#include <set>

#include "algorithms/recovery/checks/ledger.h"
#include "algorithms/recovery/config.h"
#include "sim/base/flat_map.h"

namespace ballast::recovery {
namespace {

class AttemptFencing final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change, EffectJudged>(this);
  }
  void on(const Change& change, const StatedFact& heard) {
    const Task& before = ledger_->before;
    if (change.action == Action::assign && change.attempt <= before.attempt) {
      raise(heard, "attempt_reused",
            Sentence("{}, but the task has already had attempt {}", change, before.attempt));
    }
    if (change.action == Action::complete && before.complete) {
      raise(heard, "completed_twice", Sentence("{}, which was already complete", change));
    }
  }
  void on(const EffectJudged& effect, const StatedFact& heard) {
    const Task task = ledger_->cluster.task(effect.task);
    if (!effect.accepted || effect.attempt >= task.attempt) return;
    raise(
        heard, "stale_attempt",
        Sentence(
            "{} accepted an effect of attempt {} of task {} from {} after attempt {} was assigned",
            heard.node, effect.attempt, task.id, effect.worker, task.attempt));
  }

 private:
  const Ledger* ledger_ = nullptr;
};
const RegisterCheck<AttemptFencing> attempt_fencing_check(
    {.name = "attempt_fencing",
     .summary = "The attempts of a task have growing numbers, a replaced attempt has no effect, "
                "and a job completes once.",
     .source = "Burrows 2006, 2.4",
     .scope = CheckScope::all_groups});

class ExclusiveTasks final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<AttemptStatus>(this);
  }
  void on(const AttemptStatus& now, const StatedFact& heard) {
    if (now.status != Status::running || !ledger_->cluster.task(now.task).exclusive) return;
    for (const Ledger::Run& run : ledger_->runs) {
      if (run.task != now.task || run.worker == heard.node) continue;
      return raise(heard, "runs_twice",
                   Sentence("the exclusive task {} runs on both {} and {}", now.task, run.worker,
                            heard.node),
                   {run.started});
    }
  }

 private:
  const Ledger* ledger_ = nullptr;
};
const RegisterCheck<ExclusiveTasks> exclusive_tasks_check(
    {.name = "exclusive_tasks",
     .summary = "A task of an exclusive service never runs on two workers at once.",
     .source = "Kubernetes' manual, Force Delete StatefulSet Pods",
     .scope = CheckScope::all_groups});

class WantedKept final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change>(this);
  }
  void on(const Change& change, const StatedFact& heard) {
    const Task& task = ledger_->before;
    if (task.wanted.identity == 0) return;
    if (change.action == Action::delete_volume && task.volume.identity == task.wanted.identity) {
      raise(heard, "volume_deleted",
            Sentence("volume {} of task {} was deleted although its owner wants it",
                     task.volume.identity, task.id));
    }
    if (change.action != Action::stop && change.action != Action::release) return;
    if (!task.node || task.stopping || task.complete || task.mounted != task.wanted) return;
    if (ledger_->cluster.machine(task.node).evicted()) return;
    raise(heard, "attempt_ended",
          Sentence("attempt {} of task {} was ended although it is wanted and {} is not evicted",
                   task.attempt, task.id, task.node));
  }

 private:
  const Ledger* ledger_ = nullptr;
};
const RegisterCheck<WantedKept> wanted_kept_check(
    {.name = "wanted_kept",
     .summary = "A wanted volume is never deleted, and a wanted attempt ends only by an eviction.",
     .source = "Sun et al. 2022 (Sieve)",
     .scope = CheckScope::all_groups});

class EvictionBudget final : public Checker {
 public:
  explicit EvictionBudget(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.algorithm != "controller") continue;
      for (const NodeId node : group.nodes) controllers_.insert(node.value);
    }
  }
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change>(this);
  }
  void clock_changed(NodeId node, const ClockChange& change) override {
    const bool gains = change.jump > Duration{} || change.stopped || change.drift_ppb > 10'000'000;
    fast_clock_ |= gains && controllers_.contains(node.value);
  }
  void on(const Change& change, const StatedFact& heard) {
    if (change.action == Action::mark_unknown) marks_[change.node.value] = {heard.at, heard.event};
    if (change.action != Action::evict) return;
    const Machine machine = ledger_->cluster.machine(change.node);
    const std::optional<Duration> interval = ledger_->policy.budget(ledger_->cluster, machine.zone);
    const Moment mark = marks_[change.node.value];
    Moment& last = evictions_[machine.zone];
    if (!machine.unknown()) {
      raise(heard, "node_is_ready", Sentence("{} although it is ready", change));
    } else if (!interval) {
      raise(heard, "evictions_suspended",
            Sentence(
                "{} although so many machines are unknown that evictions in zone {} are suspended",
                change, machine.zone),
            {mark.event});
    } else if (is_early(heard.at, mark, ledger_->policy.least_toleration)) {
      raise(heard, "too_early",
            Sentence("{} only {} after it became unknown", change, heard.at - mark.at),
            {mark.event});
    } else if (is_early(heard.at, last, *interval)) {
      raise(heard, "rate_exceeded",
            Sentence("{} {} after the last eviction in zone {}, but the budget is one in {}",
                     change, heard.at - last.at, machine.zone, *interval),
            {last.event});
    }
    last = {heard.at, heard.event};
  }

 private:
  struct Moment {
    Time at;
    EventId event;
  };

  // A controller's clock may be 1 % fast. After a worse error, times are no longer judged.
  bool is_early(Time now, const Moment& since, Duration wait) const {
    return !fast_clock_ && since.event && now - since.at < wait - wait / 100;
  }

  const Ledger* ledger_ = nullptr;
  std::set<std::uint64_t> controllers_;
  FlatMap<std::uint32_t, Moment> marks_;      // by node
  FlatMap<std::uint32_t, Moment> evictions_;  // by zone
  bool fast_clock_ = false;
};
const RegisterCheck<EvictionBudget> eviction_budget_check(
    {.name = "eviction_budget",
     .summary =
         "No machine is evicted before its toleration has passed, or beyond its zone's budget.",
     .source = "Kubernetes' manual, Nodes: rate limits on eviction",
     .scope = CheckScope::all_groups});

class DisruptionBudget final : public Checker {
 public:
  explicit DisruptionBudget(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (const auto* options = group.options<ControllerConfig>(group.nodes.front()))
        budget_ = options->max_unavailable;
    }
  }
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change>(this);
  }
  void on(const Change& change, const StatedFact& heard) {
    if (change.action != Action::drain && change.action != Action::resume) return;
    decided();
    const std::uint32_t unavailable = ledger_->cluster.unavailable();
    if (change.action == Action::drain && unavailable > budget_) {
      raise(heard, "too_many_unavailable",
            Sentence("{}, so {} machines are unavailable, but max_unavailable is {}", change,
                     unavailable, budget_));
    } else if (change.action == Action::resume && ledger_->phase_before != Phase::starting) {
      raise(heard, "restart_not_reported",
            Sentence("{}, although it has not reported its restart", change));
    }
  }

 private:
  const Ledger* ledger_ = nullptr;
  std::uint32_t budget_ = 0;
};
const RegisterCheck<DisruptionBudget> disruption_budget_check(
    {.name = "disruption_budget",
     .summary = "A rolling restart takes out no machine beyond max_unavailable, and counts none as "
                "ready before it has started again.",
     .source = "Kubernetes' manual, Disruptions",
     .scope = CheckScope::all_groups,
     .counts_decisions = true});

}  // namespace
}  // namespace ballast::recovery
