// Holds the passes that script, remove and simplify the clients' operations.
#include <array>
#include <numeric>
#include <optional>
#include <utility>

#include "sim/nemesis/random_faults.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/recorded_items.h"

namespace ballast::shrinking {
namespace {

// The result of delta debugging depends on the order of the removals, so drop_operations() starts
// over if many items remain. Each retry costs a whole minimisation.
struct RemovalRetry {
  // The duration from before shrinking lets a later operation show the failure.
  bool restores_duration = false;
  // Without a seed, the operations are removed in the order of the script.
  std::optional<std::uint64_t> shuffle_seed = {};
};
constexpr auto removal_retries = std::to_array<RemovalRetry>({
    {.restores_duration = true},
    {.shuffle_seed = 2},
    {.restores_duration = true, .shuffle_seed = 3},
});

// Installs the script, and clears the settings whose effects it already contains.
void use_script(Workload& workload, std::vector<ScriptedOperation> operations) {
  workload.script = std::move(operations);
  workload.arrivals = (workload.test_template ? Workload::for_template() : Workload{}).arrivals;
  workload.operations = {};
  workload.start = {};
  workload.stop.reset();
  workload.final_reads.reset();
  workload.spread_reads = workload.sticky = workload.read_back = workload.write_once = false;
}

void minimize_script(Search& search, std::optional<std::uint64_t> shuffle_seed) {
  const Scenario base = search.scenario();
  const auto& script = *base.workload->script;
  const std::size_t count = script.size();
  std::vector<std::size_t> order(count);
  std::iota(order.begin(), order.end(), std::size_t{0});
  if (shuffle_seed) {
    Stream shuffle(*shuffle_seed, Purpose::choice, 0);
    for (std::size_t i = count; i > 1; --i) std::swap(order[i - 1], order[shuffle.below(i)]);
  }
  search.minimize(count, [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    std::vector<bool> kept_in_script(count);
    for (std::size_t i = 0; i < count; ++i) kept_in_script[order[i]] = kept[i];
    Scenario candidate = base;
    candidate.workload->script = kept_items(script, kept_in_script);
    return candidate;
  });
}

}  // namespace

void script_operations(Search& search) {
  if (!search.scenario().workload || search.scenario().workload->script) return;
  std::vector<ScriptedOperation> operations = record_operations(search.scenario());
  const Time end = Time{} + search.scenario().duration;
  // A liveness check continues the run beyond its duration. Only a stall needs those operations.
  if (!search.outcome().evidence.stall)
    std::erase_if(operations, [&](const auto& each) { return each.at > end; });
  search.try_change(
      [&](Scenario& candidate) { use_script(*candidate.workload, std::move(operations)); });
}

void script_healing(Search& search) {
  const RunOutcome& outcome = search.outcome();
  if (outcome.evidence.stall || !outcome.healing.at ||
      outcome.violations.front().at < *outcome.healing.at)
    return;
  Scenario candidate = search.scenario();
  use_script(*candidate.workload, record_operations(search.scenario()));
  // end_faults() ends the faults with the duration, so the run must end at the healing for now.
  candidate.duration = *outcome.healing.at - Time{};
  end_faults(candidate, /*first=*/0);
  candidate.duration = outcome.ended - Time{};
  candidate.check.liveness.reset();
  candidate.budget.duration_events.reset();
  for (const NodeId node : outcome.healing.unhealed_servers) {
    candidate.faults.emplace_back().action = Isolate{Selector::of({node})};
    candidate.faults.back().at = *outcome.healing.at;
    candidate.faults.back().optional = true;
  }
  search.try_scenario(std::move(candidate));
}

void drop_other_keys(Search& search) {
  if (!has_script(search.scenario())) return;
  search.try_each(2, [&](std::size_t i) {
    const bool drops_updates = i == 0;
    std::optional<Scenario> candidate = search.scenario();
    std::erase_if(*candidate->workload->script, [&](const ScriptedOperation& each) {
      const Command command = each.command();
      return !search.outcome().violations.front().sentence.mentions(KeyId{command.key}) &&
             (drops_updates || command.operation == Operation::read);
    });
    return candidate;
  });
}

void drop_operations(Search& search) {
  const Scenario base = search.scenario();
  if (!has_script(base)) return;
  minimize_script(search, /*shuffle_seed=*/std::nullopt);
  // A schedule of random faults gets the random walk instead of retries.
  if (search.original().has_only_random_faults) return;
  for (const RemovalRetry& retry : removal_retries) {
    const std::uint64_t items_before = search.item_count();
    if (items_before <= max_items_of_small_schedule) return;
    FailingRun before = search.best();
    Scenario restart = base;
    if (retry.restores_duration) restart.duration = search.original().duration;
    if (!search.try_scenario(std::move(restart))) continue;
    minimize_script(search, retry.shuffle_seed);
    end_at_violation(search);
    if (search.item_count() >= items_before) search.adopt(std::move(before));
  }
}

void drop_server_choices(Search& search) {
  const Scenario base = search.scenario();
  if (!has_script(base)) return;
  std::vector<std::size_t> with_server;
  for (std::size_t i = 0; i < base.workload->script->size(); ++i) {
    if ((*base.workload->script)[i].server) with_server.push_back(i);
  }
  search.minimize(with_server.size(), [&](const std::vector<bool>& kept) {
    Scenario candidate = base;
    for (std::size_t i = 0; i < with_server.size(); ++i) {
      if (!kept[i]) (*candidate.workload->script)[with_server[i]].server = {};
    }
    return candidate;
  });
}

void simplify_values(Search& search) {
  if (!has_script(search.scenario())) return;
  const auto try_on_all_operations = [&](const auto& change) {
    Scenario candidate = search.scenario();
    bool changed = false;
    std::int64_t next_value = 1;
    for (ScriptedOperation& each : *candidate.workload->script) {
      const Command before = each.command();
      std::visit([&](auto& action) { change(action, next_value); }, each.action);
      changed = changed || each.command() != before;
    }
    if (changed) search.try_scenario(std::move(candidate));
  };
  try_on_all_operations([](auto& action, std::int64_t&) {
    if constexpr (requires { action.key; }) action.key = 0;
  });
  try_on_all_operations([](auto& action, std::int64_t& next_value) {
    if constexpr (requires { action.expected; }) return;
    if (action.name == scripted::Append::name && next_value > greatest_element) return;
    if constexpr (requires { action.value; }) action.value = next_value++;
  });
  try_on_all_operations([](auto& action, std::int64_t&) {
    if constexpr (requires { action.work; }) action.work = 0;
  });
}

void confirm_lost_write(Search& search) {
  const Scenario& base = search.scenario();
  const Cause& wanted = search.original().cause;
  if (is_same_failure(cause_of(base, search.outcome()), wanted) || !has_script(base)) return;
  for (NodeId server{1}; server.value <= base.server_count() && !search.is_over();
       server = server.next()) {
    Scenario candidate = base;
    ScriptedOperation repeated = candidate.workload->script->back();
    repeated.at = Time{} + candidate.duration;
    repeated.server = server;
    candidate.workload->script->push_back(repeated);
    candidate.duration += inactivity_timeout_of(candidate);
    Evaluation result = search.evaluate(std::move(candidate));
    if (result.has_same_cause() && cause_of(result.run.scenario, result.run.outcome) == wanted) {
      search.adopt(std::move(result.run));
      return;
    }
  }
}

}  // namespace ballast::shrinking
