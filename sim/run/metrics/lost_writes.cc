// The metric lost_writes; sim/check/lost_writes.h counts them.
#include "sim/check/lost_writes.h"

#include <algorithm>

#include "sim/run/metrics/run_metric.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// Where reads may be stale, a history cannot tell whether an overwritten value was lost.
std::optional<Note> caveat_on_lost_writes(const Scenario& scenario) {
  if (!scenario.workload || is_held_to_linearizability(scenario)) return {};
  const Workload& workload = *scenario.workload;
  const auto may_follow_reads = [&](const Fault& fault) {
    return fault.every || fault.at >= workload.final_reads->at;
  };
  if (workload.write_once && workload.final_reads &&
      std::ranges::none_of(scenario.faults, may_follow_reads))
    return {};
  return Note("lost_writes_inexact",
              "lost_writes misses a write that nobody reads in time, and may count a stale read; "
              "it is exact with workload.write_once, and workload.final_reads after the faults");
}

bool final_reads_missed_keys(const RunView& run) {
  const Scenario& scenario = run.scenario;
  return scenario.workload && scenario.workload->final_reads && run.demands.judges_objectives &&
         run.observer.violations().empty() &&
         has_unread_write(run.observer.history().kept_operations(),
                          scenario.workload->final_reads->at);
}

class LostWrites final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    const HistoryRecorder& history = run.observer.history();
    if (!history.keeps_operations()) return {};
    const auto has_succeeded = [&](Operation operation) {
      return run.observer.metrics().operations()[static_cast<std::size_t>(operation)].ok > 0;
    };
    // Only reads, or the checks of a replicated log, can tell that no write is lost. A violation
    // stops the run before they do.
    const bool would_notice_loss =
        (run.observer.decisions() > 0 && is_held_to_linearizability(run.scenario)) ||
        (has_succeeded(Operation::read) && !has_succeeded(Operation::add));
    const std::uint64_t lost =
        has_succeeded(Operation::read) ? count_lost_writes(history.kept_operations()) : 0;
    if (lost == 0 && (!would_notice_loss || !run.observer.violations().empty())) return {};
    if (!final_reads_missed_keys(run)) return MetricValue::exact(lost);
    return MetricValue::at_least(lost).because("final_reads_incomplete",
                                               "the final reads are incomplete");
  }

  Report report(const MeasuredRun& run) const override {
    Report report;
    if (!final_reads_missed_keys(run)) return report;
    report.notes.push_back({"final_reads_incomplete",
                            "some written keys were not read after workload.final_reads.at, so "
                            "lost_writes may be too low; the clients and the store must be up for "
                            "these reads, and their interval long enough",
                            "workload.final_reads"});
    return report;
  }
};

const RegisterMetric<LostWrites> lost_writes_metric(
    {.info = {.name = "lost_writes",
              .unit = MetricUnit::count,
              .summary = "Acknowledged writes that a later read missed, and that no read returned "
                         "after that."},
     .rank = 80,
     .needs = MetricNeeds::history,
     .covers_later_phases = true,
     .caveat = &caveat_on_lost_writes});

}  // namespace
}  // namespace ballast
