// Holds the passes that script, remove and simplify the clients' operations.
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "sim/base/sort.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/odds.h"
#include "sim/nemesis/random_faults.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/scenario/network.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/recorded_items.h"

namespace ballast::shrinking {
namespace {

// A revealing workload draws its number of writes. Too few miss the moment in which a fault does
// harm, and too many make each run slow. So the limit grows with the faults and the requests.
std::uint64_t draw_write_count(const Search& search, Stream& random) {
  constexpr std::uint64_t lowest_limit = 16, highest_limit = 160, spread = 8;
  const std::uint64_t limit = std::clamp<std::uint64_t>(
      search.scenario().faults.size() + search.outcome().operations.invoked / 3, lowest_limit,
      highest_limit);
  const std::uint64_t count = log_uniform(random, limit / spread, limit);
  const OriginalFailure& original = search.original();
  return original.may_use_fresh_keys
             ? count
             : std::min<std::uint64_t>(count, original.user_scenario.workload->keys);
}

// Returns the operation with which a revealing workload changes its keys. Returns nothing if the
// user's scenario does not allow such a workload.
std::optional<Operation> revealing_update(const Scenario& written) {
  if (!written.workload || !written.check.linearizable || !pins_allow_fresh_keys(written))
    return std::nullopt;
  const Workload& workload = *written.workload;
  if (workload.script || workload.recorded_count() > 0 || !workload.key_names.empty() ||
      workload.operations.read == 0)
    return std::nullopt;
  if (workload.operations.write > 0) return Operation::write;
  if (workload.operations.append > 0) return Operation::append;
  if (workload.operations.add > 0) return Operation::add;
  return std::nullopt;
}

// Returns the best scenario with writes at random times, each to a key of its own. One client reads
// all of them after the faults.
Scenario with_revealing_workload(const Search& search, Operation update, Stream random) {
  Scenario scenario = without_event_numbers(search.scenario());
  const Workload& workload = *scenario.workload;
  const Duration timeout = std::min(inactivity_timeout_of(scenario), max_estimated_wait);
  const Time end = Time{} + scenario.duration;
  const Time last_write =
      std::min({end, workload.final_reads ? workload.final_reads->at.value_or(end) : end,
                workload.stop ? Time{} + *workload.stop : end});
  const Time first_write = std::min(Time{} + workload.earliest_start(), last_write);
  const auto time_up_to = [&](Duration longest) {
    return Duration{
        static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(longest.ns) + 1))};
  };
  const auto any_client = [&] {
    return 1 + static_cast<std::uint32_t>(random.below(workload.clients));
  };

  std::vector<Time> times(draw_write_count(search, random));
  for (Time& at : times) at = first_write + time_up_to(last_write - first_write);
  sort_by(times, [](Time at) { return at.ns; });
  std::vector<ScriptedOperation> script;
  for (std::uint64_t key = 0; key < times.size(); ++key) {
    const auto value = static_cast<std::int64_t>(update == Operation::append ? 1 : key + 1);
    script.push_back(ScriptedOperation::of(times[key], any_client(), {update, key, value}));
  }
  const Time reads_at = end + time_up_to(timeout * 2);
  const std::uint32_t reader = any_client();
  for (std::uint64_t key = 0; key < times.size(); ++key)
    script.push_back(ScriptedOperation::of(reads_at, reader, {Operation::read, key}));

  // The user may have crashed a node for good, and its code may have no recovery.
  if (search.original().has_only_random_faults) end_faults(scenario, /*first=*/0);
  scenario.duration = reads_at - Time{} + timeout * 2;
  scenario.budget.duration_events.reset();
  scenario.check.linearizable = search.original().user_scenario.check.linearizable;
  scenario.workload->keys = times.size();
  scenario.workload->popularity = {};
  use_script(*scenario.workload, std::move(script));
  return scenario;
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

void try_revealing_workload(Search& search, std::uint64_t attempt) {
  // Some failures never show under such a workload, so the first attempt gives up soon.
  constexpr std::size_t first_trials = 400, later_trials = 4000;
  constexpr Ratio share_of_budget{1, 8};
  const std::optional<Operation> update = revealing_update(search.original().user_scenario);
  if (!update || search.original().cause.property != Linearizable::name) return;
  FailingRun before = search.best();
  const Spacing spacing = search.spacing();
  const auto candidate_at = [&](std::size_t i) -> std::optional<Scenario> {
    Scenario candidate =
        with_revealing_workload(search, *update, Stream(attempt, Purpose::choice, i));
    if (!spacing.allows(candidate)) return std::nullopt;
    if (i % 2 == 1) candidate.seed += i;
    return candidate;
  };
  if (!search.try_each(attempt == 0 ? first_trials : later_trials, candidate_at,
                       {.max_work = search.share_of_budget(share_of_budget)}))
    return;
  // The code may ignore the key, or have room for only a few. It would then fail under this
  // workload without any fault, and that is not the user's bug.
  Scenario fault_free = search.scenario();
  fault_free.faults.clear();
  if (search.evaluate(std::move(fault_free)).kind != Evaluation::Kind::held)
    search.adopt(std::move(before));
}

void keep_named_operations(Search& search) {
  const Sentence& finding = search.outcome().violations.front().sentence;
  if (search.scenario().client_count() == 0 ||
      std::ranges::none_of(finding.subjects(), &Subject::is<RequestId>))
    return;
  std::vector<ScriptedOperation> named = record_named_operations(search.scenario(), finding);
  if (named.size() >= search.outcome().operations.invoked) return;
  search.try_change(
      [&](Scenario& candidate) { use_script(*candidate.workload, std::move(named)); });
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
  const std::vector<ScriptedOperation>& script = *base.workload->script;
  search.minimize(script.size(), [&](const std::vector<bool>& kept) {
    Scenario candidate = base;
    candidate.workload->script = kept_items(script, kept);
    return candidate;
  });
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
  std::map<std::uint64_t, std::uint64_t> new_keys;
  try_on_all_operations([&](auto& action, std::int64_t&) {
    if constexpr (requires { action.key; })
      action.key = new_keys.try_emplace(action.key, new_keys.size()).first->second;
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

}  // namespace ballast::shrinking
