#include "sim/sweep/results/needs.h"

#include <algorithm>
#include <set>

#include "sim/base/cancellation.h"
#include "sim/base/work_meter.h"
#include "sim/history/history.h"
#include "sim/scenario/cross_validation.h"

namespace ballast {
namespace {

constexpr Ratio share_of_shrinking_budget{1, 4};

// A pause after which the clock lags is a fault of that clock.
FaultFamily family_of(const Fault& fault) {
  const auto* pause = fault.action.get_if<Pause>();
  return pause != nullptr && !pause->clock_jump ? FaultFamily::clock
                                                : properties_of(fault.action).family;
}

struct RerunResult {
  std::optional<ExampleRun> other_bug;
  std::uint64_t work = 0;
};

RerunResult rerun(const FailureKind& kind, const std::vector<FaultFamily>& left_out,
                  const Cause& cause, const LoadedPlan& loaded, ExampleRun example) {
  Scenario scenario = scenario_without(left_out, loaded, example);
  if (kind.needs.empty()) scenario.faults.clear();
  if (!is_valid(scenario)) return {};
  const WorkMeter meter;
  const RunOutcome outcome = run(scenario, demands_of(scenario));
  if (kind.needs.empty())
    return {outcome.verdict == Verdict::held ? std::optional(example) : std::nullopt,
            meter.units()};
  if (outcome.verdict != Verdict::violated ||
      symptom_id(cause_of(scenario, outcome)) != symptom_id(cause))
    return {std::nullopt, meter.units()};
  example.failure = failure_id(cause_of(scenario, outcome));
  example.code = outcome.violations.front().code;
  example.sentence = outcome.violations.front().sentence.brief(scenario.node_names());
  return {std::move(example), meter.units()};
}

}  // namespace

std::vector<FaultFamily> needs_of(const ShrinkResult& shrunk) {
  const Scenario& scenario = shrunk.scenario;
  std::set<FaultFamily> needs;
  for (const Fault& each : scenario.faults) needs.insert(family_of(each));
  if (shrunk.outcome.counters.restarts == 0) {
    needs.erase(FaultFamily::restart);
  } else if (!needs.empty()) {
    needs.insert(FaultFamily::restart);  // A full disk, too, may end a node.
  }
  const bool has_copies =
      needs.erase(FaultFamily::copies) > 0 ||
      std::ranges::any_of(scenario.network.messages,
                          [](const MessageSpec& each) { return each.copy.has_value(); }) ||
      shrunk.outcome.violations.front().code ==
          name_of(history::ObjectAnomaly::duplicate_execution);
  needs.erase(FaultFamily::silence);
  if (!needs.empty()) return {needs.begin(), needs.end()};
  if (has_copies) return {FaultFamily::copies};
  if (scenario.faults.empty() && scenario.network.messages.empty()) return {};
  return {FaultFamily::silence};
}

Scenario scenario_without(const std::vector<FaultFamily>& families, const LoadedPlan& loaded,
                          const ExampleRun& example) {
  Scenario scenario = loaded.cell_of(example.run).scenario_of(example.seed, example.variant);
  const std::size_t removed = std::erase_if(scenario.faults, [&](const Fault& each) {
    return std::ranges::contains(families, family_of(each));
  });
  if (std::ranges::contains(families, FaultFamily::copies)) scenario.network.duplicate = {};
  if (removed > 0) drop_orphans(scenario.faults);
  return scenario;
}

std::optional<FailureKind> split_by_needs(FailureKind& kind, const Cause& cause,
                                          const LoadedPlan& loaded, WorkerPool& pool) try {
  FailureKind rest{kind.id_of_rest(), kind.property, std::string(random_fault_kinds), 0, 0, {}, {}};
  rest.known_as = kind.known_as;
  rest.left_out = kind.left_out;
  rest.left_out.append_range(kind.needs);
  const std::uint64_t budget =
      share_of_shrinking_budget.of(shrink_work_for(loaded.cells[kind.cell].scenario));
  std::uint64_t spent = 0;
  pool.run_in_order(
      kind.later_runs.size(),
      [&](std::size_t i) { return rerun(kind, rest.left_out, cause, loaded, kind.later_runs[i]); },
      [&](std::size_t, RerunResult result) {
        if (result.other_bug) rest.later_runs.push_back(std::move(*result.other_bug));
        return (spent += result.work) < budget;
      });
  if (rest.later_runs.empty()) return std::nullopt;
  rest.runs = rest.later_runs.size();
  kind.runs -= rest.runs;
  rest.first = rest.later_runs.front();
  rest.later_runs.erase(rest.later_runs.begin());
  rest.cell = rest.first.run % loaded.cells.size();
  if (!loaded.cells[rest.cell].profile) rest.fault_kinds = kind.fault_kinds;
  return rest;
} catch (const Cancelled&) {
  return std::nullopt;
}

}  // namespace ballast
