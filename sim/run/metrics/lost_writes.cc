// The metric lost_writes; sim/check/lost_writes.h counts them.
#include "sim/check/lost_writes.h"

#include <algorithm>

#include "sim/run/metrics/run_metric.h"
#include "sim/run/run_check.h"
#include "sim/scenario/defaults.h"

namespace ballast {
namespace {

// REQUIRES final reads, and a history.
LostWrites losses_so_far(const RunView& run) {
  const FinalReads reads = *run.scenario.final_reads();
  return count_lost_writes(run.observer.history().kept_operations(), *reads.at, reads.turns);
}

// Goes on with the run for the final reads that follow its duration. No fault begins or ends.
class FinalReadPhase final : public RunCheck {
 public:
  explicit FinalReadPhase(const RunView& run) : RunCheck({}, run) {}

  // Many keys need longer than their turns, so this waits for as long as the reads settle keys.
  void extend(RunExtension& extension) override {
    const FinalReads reads = *run_.scenario.final_reads();
    Time end = reads.turn(reads.turns);
    for (std::uint64_t before = ~std::uint64_t{0}; run_until(end, extension);) {
      const std::uint64_t unsettled = losses_so_far(run_).unsettled_keys;
      if (unsettled == 0 || unsettled >= std::exchange(before, unsettled)) return;
      end = saturating_add(end, std::min(run_.scenario.workload->timeout, longest_wait));
    }
  }

 private:
  static constexpr Duration longest_wait = 5_s;
};

std::unique_ptr<RunCheck> make_final_read_phase(const RunView& run) {
  if (!run.scenario.final_reads() || run.scenario.workload->has_final_reads_within_duration())
    return nullptr;
  return std::make_unique<FinalReadPhase>(run);
}

const RegisterRunCheck final_read_phase(
    {.name = {}, .summary = {}, .rank = 20, .make = &make_final_read_phase});

// A fault can lose a write when it begins, and bring one back when it ends.
bool has_fault_changed_since(Time since, const RunView& run) {
  return std::ranges::any_of(run.injector.history(), [&](const FaultRecord& each) {
    const Fault& fault = each.fault;
    return each.fired &&
           (fault.at >= since || (fault.lasts && saturating_add(fault.at, *fault.lasts) > since));
  });
}

bool may_last_turn_be_stale(const FinalReads& reads, const Scenario& scenario) {
  return std::ranges::any_of(
      scenario.serving_groups(scenario.workload_target()), [&](const NodeGroup* store) {
        return store->traits().replica_hidden_for > reads.turn(reads.turns - 1) - *reads.at;
      });
}

MetricValue lost_write_count(const MeasuredRun& run, const Metric&) {
  const Scenario& scenario = run.scenario;
  const std::optional<FinalReads> reads = scenario.final_reads();
  if (!reads)
    return MetricValue{}.because("no_final_reads", "no client reads the written keys at the end",
                                 "add workload.final_reads, and workload.write_once");
  if (!run.observer.history().keeps_operations())
    return MetricValue{}.because("no_history", "the run has no checks");
  if (!scenario.check.linearizable &&
      std::ranges::any_of(operations_of(*scenario.workload), is_custom))
    return MetricValue{}.because("custom_operations",
                                 "a custom operation may have changed what was written");
  const LostWrites losses = losses_so_far(run);
  if (losses.count > 0 && may_last_turn_be_stale(*reads, scenario))
    return MetricValue::at_least(0).because(
        "final_reads_incomplete", "the final reads may have missed the replicas that have a write",
        "set the store's ask_all and read_repair, or let the turns of final_reads outlast its "
        "anti_entropy");
  const MetricValue limit = MetricValue::at_least(losses.count);
  if (run.observer.operation_counts().of_kind(Operation::add).ok > 0)
    return limit.because("counter_names_no_write",
                         "a read of a counter does not show which add it misses");
  if (has_fault_changed_since(*reads->at, run))
    return limit.because("final_reads_too_early",
                         "a fault begins or ends after the final reads have begun",
                         "let the faults end before them");
  if (run.world.now() < *reads->at || losses.unsettled_keys > 0)
    return limit.because("final_reads_incomplete", "the final reads have left out written keys",
                         "the clients and the store must be up for these reads");
  if (losses.disputed_keys > 0 &&
      std::ranges::any_of(run.observer.checks().faults().periods(), &FaultPeriod::is_open))
    return limit.because("servers_disagree",
                         "a fault still stands, and only some servers have some of the writes",
                         "let the faults end before the final reads");
  if (!shows_overwritten_losses(scenario))
    return limit.because("writes_overwritten", "a write may have been lost and then overwritten",
                         "set workload.write_once");
  return MetricValue::exact(losses.count);
}

const RegisterMetric lost_writes_metric(
    {.info =
         {.name = "lost_writes",
          .unit = MetricUnit::count,
          .summary =
              "The acknowledged writes that the final reads miss at every server. Asking "
              "for it turns on workload.final_reads, and workload.write_once if the "
              "workload chooses no keys, and you ask for neither stale_reads nor linearizability."},
     .rank = 80,
     .needs = MetricNeeds::final_reads,
     .covers_later_phases = true,
     .value = lost_write_count});

}  // namespace
}  // namespace ballast
