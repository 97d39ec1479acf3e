// Measures how long recovery takes, and how much it does.
#include "sim/protocol/checking/meter.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "algorithms/recovery/checks/ledger.h"
#include "sim/base/flat_map.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"

namespace ballast::recovery {
namespace {

namespace metric {
constexpr MetricInfo time_to_unknown{
    "time_to_unknown", MetricUnit::duration,
    "The mean time from a machine's crash until it is marked as unknown."};
constexpr MetricInfo task_outage{
    "task_outage", MetricUnit::duration,
    "The mean time from a worker's crash until one of its tasks runs again."};
constexpr MetricInfo rereplication_time{"rereplication_time", MetricUnit::duration,
                                        "The total time in which some task was copying its data."};
constexpr MetricInfo evictions{"evictions", MetricUnit::count, "Evictions of machines."};
constexpr MetricInfo reassignments{"reassignments", MetricUnit::count,
                                   "Attempts after the first of each task."};
constexpr MetricInfo task_crashes{"task_crashes", MetricUnit::count,
                                  "Crashes of tasks, each followed by a back-off."};
constexpr MetricInfo fenced_effects{"fenced_effects", MetricUnit::count,
                                    "Effects of replaced attempts that the store refused."};
constexpr MetricInfo cluster_writes{"cluster_writes", MetricUnit::count,
                                    "Changes that the store recorded."};
constexpr MetricInfo missing_tasks{"missing_tasks", MetricUnit::count,
                                   "Wanted tasks that neither run nor are complete at the end."};
constexpr MetricInfo replacement_time{
    "replacement_time", MetricUnit::duration,
    "The mean time from the crash of a machine in service until the directory or, without one, a "
    "balancer uses its replacement."};
constexpr MetricInfo rolling_restart_time{
    "rolling_restart_time", MetricUnit::duration,
    "The mean time from the order for a rolling restart until every machine serves again."};
}  // namespace metric

class RecoveryMeter final : public Meter {
 public:
  void subscribe(Subscriptions& to) override {
    ledger_ = to.tracker<Ledger>();
    to.subscribe<Change, AttemptStatus, EffectJudged, AdmissionConfirmed>(this);
    to.faults(this);
  }

  void on_fault(const FaultPeriod& fault, Time) override {
    if (fault.target != FaultTarget::crash || fault.is_open()) return;
    detection_.began[fault.node.value].reset();
    last_crash_[fault.node].reset();
  }
  void crashed(NodeId node, Time at) override {
    detection_.begin(node.value, at);
    last_crash_[node] = at;
    for (const Task& task : ledger_->cluster.tasks) {
      if (task.node == node) outage_.begin(task.id.value, at);
    }
  }
  void on(const Change& change, const StatedFact& heard) {
    if (change.action == Action::mark_unknown) detection_.end(change.node.value, heard.at);
    if (change.action == Action::delete_volume) outage_.began[change.task.value].reset();
    follow_service(change, heard.at);
    evictions_ += change.action == Action::evict;
    reassignments_ += change.action == Action::assign && change.attempt > 1;
    copying_.end(0, heard.at);
    for (const Task& task : ledger_->cluster.tasks) {
      if (task.status == Status::copying) copying_.begin(0, heard.at);
    }
  }
  void on(const AttemptStatus& now, const StatedFact& heard) {
    if (now.status == Status::running) outage_.end(now.task.value, heard.at);
    crashes_ += now.status == Status::backing_off;
  }
  void on(const EffectJudged& effect, const StatedFact&) {
    fenced_ += !effect.accepted && effect.attempt < ledger_->cluster.task(effect.task).attempt;
  }

  void on(const AdmissionConfirmed& spare, const StatedFact& heard) {
    replacements_.end(spare.machine.value, heard.at);
  }

  void report(MetricValues& out, Time ended) override {
    const bool is_copying = copying_.began[0].has_value();
    copying_.end(0, ended);
    for (const Task& task : ledger_->cluster.tasks) {
      const bool is_missing =
          task.wanted.identity != 0 && !task.complete && !ledger_->is_running(task);
      missing_ += is_missing;
      if (!is_missing) outage_.began[task.id.value].reset();
    }
    // The controller has nothing to notice about other nodes, or a machine that is unknown already.
    const std::vector<Machine>& machines = ledger_->cluster.machines;
    for (auto& [node, since] : detection_.began) {
      const auto machine = std::ranges::find(machines, NodeId{node}, &Machine::node);
      if (machine == machines.end() || machine->unknown_since != 0) since.reset();
    }
    detection_.report(metric::time_to_unknown, ended, "the run ends before a crash is noticed",
                      out);
    outage_.report(metric::task_outage, ended, "the run ends before a task runs again", out);
    if (copying_.count > 0)
      out.set(metric::rereplication_time, copying_.total, 1,
              is_copying ? "the run ends while a task copies" : "");
    out.set(metric::evictions, evictions_);
    out.set(metric::reassignments, reassignments_);
    out.set(metric::task_crashes, crashes_);
    out.set(metric::fenced_effects, fenced_);
    out.set(metric::cluster_writes, ledger_->cluster.revision);
    out.set(metric::missing_tasks, missing_);
    replacements_.report(metric::replacement_time, ended, "the run ends before a spare is in use",
                         out);
    rollouts_.report(metric::rolling_restart_time, ended, "the run ends in a rolling restart", out);
  }

  void tell(Findings& findings, Time) const override {
    if (detection_.count > 0) {
      findings.add("machine_crash_noticed",
                   {"The controller noticed a crashed machine after {}", detection_.mean()});
    }
    if (outage_.count > 0) {
      findings.add("tasks_ran_again", {"{} ran again {} after the crash",
                                       counted(outage_.count, "task"), outage_.mean()});
    }
    if (replacements_.count > 0) {
      findings.add("spare_took_over",
                   {"A spare took the place of a crashed machine after {}", replacements_.mean()});
    }
    for (const auto& [spare, since] : replacements_.began) {
      if (!since) continue;
      findings
          .add("spare_unconfirmed", {"The controller chose the spare {}, but no directory or "
                                     "balancer confirmed that it uses it",
                                     NodeId{spare}})
          .with("spare", findings.name_of(NodeId{spare}));
    }
    if (rollouts_.count > 0)
      findings.add("rolling_restart_ended", {"A rolling restart took {}", rollouts_.mean()});
    if (const std::optional<Time>* open = rollouts_.began.find(0); open != nullptr && *open) {
      findings
          .add("rolling_restart_unfinished",
               {"The rolling restart of {} had not ended; {} of {} unavailable", **open,
                ledger_->cluster.unavailable(), counted(ledger_->cluster.wanted, "machine")})
          .with("unavailable", ledger_->cluster.unavailable())
          .with("of", ledger_->cluster.wanted);
    }
    if (crashes_ > 0) {
      findings.add("tasks_backed_off",
                   {"Tasks crashed and backed off in {}", counted(crashes_, "case")});
    }
    if (missing_ > 0) {
      findings.add("tasks_missing",
                   {"At the end, {} did not run", counted(missing_, "wanted task")});
    } else if (!ledger_->cluster.tasks.empty()) {
      findings.add("no_task_missing", "At the end, every wanted task ran or was complete");
    }
  }

 private:
  // Adds up intervals, of which each key has at most one open.
  struct Intervals {
    FlatMap<std::uint32_t, std::optional<Time>> began;
    Duration total;
    std::uint64_t count = 0;

    void begin(std::uint32_t key, Time at) {
      if (!began[key]) began[key] = at;
    }
    void end(std::uint32_t key, Time at) {
      std::optional<Time>& since = began[key];
      if (!since) return;
      total += at - *since;
      ++count;
      since.reset();
    }
    // An open interval counts with its part so far, and makes the mean a lower limit.
    void report(const MetricInfo& metric, Time ended, std::string_view why_open,
                MetricValues& out) const {
      Intervals all = *this;
      for (const auto& [key, since] : began) all.end(key, ended);
      out.set(metric, all.total, all.count, all.count > count ? why_open : "");
    }
    std::string mean() const {
      return rounded(total / static_cast<std::int64_t>(count)) + (count > 1 ? " on average" : "");
    }
  };

  void follow_service(const Change& change, Time at) {
    if (change.action == Action::retire) {
      replacements_.began[change.node.value].reset();
      vacated_.push_back(change.node);
    }
    // A machine that returns to its own place is no replacement.
    if (change.action == Action::admit && std::erase(vacated_, change.node) == 0 &&
        !vacated_.empty()) {
      if (const std::optional<Time> crash = last_crash_[vacated_.front()])
        replacements_.begin(change.node.value, *crash);
      vacated_.erase(vacated_.begin());
    }
    if (change.action == Action::roll_out) rollouts_.begin(0, at);
    const Cluster& cluster = ledger_->cluster;
    const auto is_done = [&](const Machine& each) {
      return each.phase == Phase::spare ||
             (each.phase == Phase::serving && each.started > cluster.rollout);
    };
    if (cluster.rollout != 0 && std::ranges::all_of(cluster.machines, is_done))
      rollouts_.end(0, at);
  }

  const Ledger* ledger_ = nullptr;
  FlatMap<NodeId, std::optional<Time>> last_crash_;  // while the node is down
  Intervals replacements_;                           // by spare
  std::vector<NodeId> vacated_;                      // the retired machines whose places are empty
  Intervals rollouts_;
  Intervals detection_;  // by node
  Intervals outage_;     // by task
  Intervals copying_;
  std::uint64_t evictions_ = 0;
  std::uint64_t reassignments_ = 0;
  std::uint64_t crashes_ = 0;
  std::uint64_t fenced_ = 0;
  std::uint64_t missing_ = 0;  // set by report()
};

const RegisterMeter<RecoveryMeter> recovery_meter(
    {"controller"},
    {metric::time_to_unknown, metric::task_outage, metric::rereplication_time, metric::evictions,
     metric::reassignments, metric::task_crashes, metric::fenced_effects, metric::cluster_writes,
     metric::missing_tasks, metric::replacement_time, metric::rolling_restart_time});

}  // namespace
}  // namespace ballast::recovery
