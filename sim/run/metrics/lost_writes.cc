// The metric lost_writes; sim/check/lost_writes.h counts them.
#include "sim/check/lost_writes.h"

#include <algorithm>

#include "sim/run/metrics/run_metric.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// A history cannot tell whether a value was lost before it was overwritten. The checks of a
// built-in linearizable store see its insides, and would report that loss as a violation.
bool sees_overwritten_losses(const Scenario& scenario) {
  return scenario.workload->write_once ||
         (is_held_to_linearizability(scenario) && scenario.all_have(Ability::own_checks));
}

std::optional<Note> caveat_on_lost_writes(const Scenario& scenario) {
  if (!scenario.workload || (scenario.workload->final_reads && sees_overwritten_losses(scenario)))
    return {};
  return Note("lost_writes_inexact",
              "lost_writes misses a write that nobody reads in time, and may count a stale read; "
              "it is exact with workload.write_once, and workload.final_reads after the faults");
}

// Whether a fault has begun or ended since that time. Either can lose a write.
bool has_fault_changed_since(Time since, const RunView& run) {
  return std::ranges::any_of(run.injector.history(), [&](const FaultRecord& each) {
    const Time end = saturating_add(each.fault.at, each.fault.lasts.value_or(Duration::max()));
    return each.fired && (each.fault.at >= since || (since < end && end < run.world.now()));
  });
}

// A count is exact only if every written key was read after the last fault.
MetricValue with_evidence(std::uint64_t lost, const RunView& run) {
  const MetricValue limit = MetricValue::at_least(lost);
  const std::optional<FinalReads>& reads = run.scenario.workload->final_reads;
  if (!reads)
    return limit.because("no_final_reads", "the written keys were not read at the end",
                         "add workload.final_reads after the faults, and workload.write_once");
  if (!run.observer.violations().empty())
    return limit.because("final_reads_incomplete", "a violation stopped the run");
  if (has_fault_changed_since(reads->at, run))
    return limit.because("final_reads_too_early",
                         "a fault began or ended after the final reads had begun",
                         "move workload.final_reads.at after the faults");
  if (run.world.now() <= reads->at ||
      has_unread_write(run.observer.history().kept_operations(), reads->at))
    return limit.because(
        "final_reads_incomplete", "some written keys were not read after workload.final_reads.at",
        "the clients and the store must be up for these reads, and their interval long enough");
  if (!sees_overwritten_losses(run.scenario))
    return limit.because("writes_overwritten", "a write may have been lost and then overwritten",
                         "set workload.write_once");
  return MetricValue::exact(lost);
}

class LostWrites final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    const HistoryRecorder& history = run.observer.history();
    if (!history.keeps_operations())
      return MetricValue{}.because("no_history", "the run has no workload or no checks");
    const auto has_succeeded = [&](Operation operation) {
      return run.observer.operation_counts().of_kind(operation).ok > 0;
    };
    if (!run.scenario.check.linearizable &&
        std::ranges::any_of(operations_of(*run.scenario.workload), is_custom))
      return MetricValue{}.because("custom_operations",
                                   "a custom operation may have changed what was written");
    if (!has_succeeded(Operation::read))
      return MetricValue{}.because(
          "no_final_reads", "no read succeeded",
          "add workload.final_reads after the faults, and workload.write_once");
    const std::uint64_t lost = count_lost_writes(history.kept_operations());
    if (has_succeeded(Operation::add))
      return MetricValue::at_least(lost).because(
          "counter_names_no_write", "a read of a counter does not show which add it misses");
    return with_evidence(lost, run);
  }
};

const RegisterMetric<LostWrites> lost_writes_metric(
    {.info = {.name = "lost_writes",
              .unit = MetricUnit::count,
              .summary = "Acknowledged writes that a later read missed, and that no read returned "
                         "after that. It is only a lower limit without workload.write_once, and "
                         "workload.final_reads after the faults."},
     .rank = 80,
     .needs = MetricNeeds::history,
     .covers_later_phases = true,
     .caveat = &caveat_on_lost_writes});

}  // namespace
}  // namespace ballast
