#include "sim/sweep/mutation_test.h"

#include <algorithm>
#include <limits>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/nemesis/random_faults.h"
#include "sim/nemesis/table.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// The first seeds of the trials are this far apart, so that the trials share no seed.
constexpr std::uint64_t seeds_per_trial = 1'000'000;

void restrict_checks(CheckSelection checks, Scenario& scenario) {
  if (checks == CheckSelection::history) scenario.check.safety = std::vector<std::string>{};
  if (checks == CheckSelection::clients) {
    scenario.check.safety = {"agreement", "validity", "election_safety", "state_machine_safety",
                             "conservation"};
  }
}

struct MutationTrial {
  std::uint64_t events = 0;
  std::optional<std::uint64_t> failing_seed = {};
  std::string property = {};
  // Whether a second run of the failing seed had the same fingerprint.
  bool replayed = false;
};

// Runs one trial. A failing seed runs twice, to confirm that it replays.
MutationTrial run_mutation_trial(const Scenario& base, const Profile& profile,
                                 std::uint64_t first_seed, std::uint64_t budget) {
  MutationTrial trial;
  const BaselineRuns baseline_runs;
  if (!profile.only_row.empty() &&
      row_of_seed({base, profile, baseline_runs}, first_seed).name != profile.only_row)
    return trial;
  for (std::uint64_t seed = first_seed; trial.events < budget; ++seed) {
    Scenario scenario = with_random_faults(base, profile, seed, baseline_runs);
    // A single run in a retry storm must not cost many times the budget of its trial.
    constexpr std::uint64_t max_events_of_usual_run = 1'000'000;
    scenario.budget.events =
        std::min(scenario.budget.events, std::max(budget, max_events_of_usual_run));
    const RunOutcome outcome = run(scenario, demands_of(scenario));
    trial.events += outcome.counters.events;
    if (outcome.verdict != Verdict::violated) continue;
    trial.failing_seed = seed;
    trial.property = outcome.violations.front().property;
    trial.replayed = run(scenario, demands_of(scenario)).fingerprint == outcome.fingerprint;
    break;
  }
  return trial;
}

// Some trials may miss a rare mutant. With restricted checks, all trials may miss any mutant.
bool is_as_expected(const MutantResult& result, CheckSelection checks) {
  const MutantInfo& mutant = *result.mutant;
  if (!result.replayed) return false;
  if (mutant.equivalent) return result.killing_seeds.empty();
  if (checks != CheckSelection::all) return true;
  // If most trials find a mutant that is marked as a survivor, the mark is out of date.
  if (mutant.survives) return !result.found_in_most_trials();
  if (mutant.rarity <= Rarity::e5) return result.killing_seeds.size() == result.trials;
  return result.found_in_most_trials();
}

}  // namespace

MutantResult test_mutant(const MutantInfo& mutant, Scenario base,
                         const MutationTestOptions& options, WorkerPool& pool) {
  Profile profile = options.profile;
  // A harmless mutant may still be slow.
  if (mutant.equivalent) profile.liveness = 0;
  restrict_checks(options.checks, base);
  const std::uint64_t begin = wall_milliseconds();
  std::vector<MutationTrial> trials(options.trials);
  pool.run_all(options.trials, [&](std::size_t i) {
    trials[i] =
        run_mutation_trial(base, profile, 1 + i * seeds_per_trial, options.events_per_trial);
  });
  MutantResult result{&mutant, options.trials};
  std::vector<std::uint64_t> events;
  for (const MutationTrial& trial : trials) {
    events.push_back(trial.events);
    if (!trial.failing_seed) continue;
    result.killing_seeds.push_back(*trial.failing_seed);
    ++result.properties[trial.property];
    result.replayed = result.replayed && trial.replayed;
  }
  std::sort(events.begin(), events.end());
  result.median_events = events[events.size() / 2];
  result.p95_events = events[events.size() * 95 / 100];
  result.milliseconds = wall_milliseconds() - begin;
  result.as_expected = is_as_expected(result, options.checks);
  if (trials.front().failing_seed && options.shrink_milliseconds > 0) {
    const Scenario failing = with_random_faults(base, profile, *trials.front().failing_seed);
    result.shrunk = shrink(failing, run(failing, demands_of(failing)),
                           {.budget = {.milliseconds = options.shrink_milliseconds},
                            .explain = false,
                            .user_scenario = &base},
                           pool);
    throw_if_cancelled();
  }
  return result;
}

ControlResult run_control(Scenario base, std::uint64_t events, const MutationTestOptions& options,
                          WorkerPool& pool) {
  restrict_checks(options.checks, base);
  ControlResult control;
  const BaselineRuns baseline_runs;
  const auto run_seed = [&](std::size_t i) {
    const Scenario drawn = with_random_faults(base, options.profile, /*seed=*/i + 1, baseline_runs);
    return run(drawn, demands_of(drawn));
  };
  const auto count_run = [&](std::size_t i, const RunOutcome& outcome) {
    ++control.runs;
    control.events += outcome.counters.events;
    control.inconclusive += outcome.verdict == Verdict::inconclusive;
    if (!outcome.violations.empty()) {
      const Violation& first = outcome.violations.front();
      control.false_alarms.push_back(formatted("seed {}: {}: {}", i + 1, first.property,
                                               first.sentence.text(base.server_count())));
    }
    return control.events < events;
  };
  pool.run_in_order(std::numeric_limits<std::size_t>::max(), run_seed, count_run);
  return control;
}

std::optional<Profile> ablated_profile(std::string_view name) {
  static const std::map<std::string_view, void (*)(Profile&)> ablations{
      {"no-swarm",
       [](Profile& p) {
         p.family_probability = {1, 1};
         p.few_families_share = {0, 1};
       }},
      {"no-triggered", [](Profile& p) { p.triggered_share = {0, 1}; }},
      {"no-event-driven", [](Profile& p) { std::erase(p.families, Family::event_driven); }},
      {"no-episodes", [](Profile& p) { p.episode_share = {}; }},
      {"no-dense", [](Profile& p) { p.dense_share = {}; }},
      {"no-write-once", [](Profile& p) { p.write_once_share = {}; }},
      {"no-event-cap", [](Profile& p) { p.event_cap_share = {}; }},
      {"no-clients", [](Profile& p) { p.vary_clients = {0, 1}; }},
      {"no-targets", [](Profile& p) { p.targeted = {0, 1}; }},
      {"no-options",
       [](Profile& p) {
         p.vary_options = {0, 1};
         p.network = {0, 1};
       }},
      {"no-asynchronous", [](Profile& p) { p.asynchronous_share = {0, 1}; }},
      {"no-short-runs", [](Profile& p) { p.short_run_share = {0, 1}; }},
  };
  Profile profile = *find_profile("default");
  for (const NemesisRow& row : nemesis_table()) {
    if (name != formatted("only-{}", row.name)) continue;
    profile.title = name;
    profile.only_row = row.name;
    return profile;
  }
  const auto ablation = ablations.find(name);
  if (ablation == ablations.end()) return std::nullopt;
  ablation->second(profile);
  return profile;
}

}  // namespace ballast
