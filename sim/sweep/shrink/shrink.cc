#include "sim/sweep/shrink/shrink.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sim/scenario/cross_validation.h"
#include "sim/scenario/minimal.h"
#include "sim/sweep/shrink/search.h"
#include "sim/sweep/shrink/subset.h"

namespace ballast {
namespace {

// These limits stop a candidate that runs much longer than the best scenario so far.
constexpr std::uint64_t max_times_events = 4;
constexpr std::uint64_t spare_events = 20'000;
// A schedule of this size is easy to read. Larger schedules get the more expensive passes.
constexpr std::uint64_t enough_items = 10;
constexpr std::uint64_t max_orders = 3;
constexpr std::uint64_t other_seeds = 16;
// The budget of one strategy, in events, before the search tries another.
constexpr std::uint64_t max_shrink_events = 8'000'000;

Duration rounded_up(Time at, Duration unit) {
  const Duration above = saturating_add(at, {unit.ns - 1}) - Time{};
  return above - Duration{above.ns % unit.ns};
}

template <class T>
std::vector<T> kept_items(const std::vector<T>& all, const std::vector<bool>& kept) {
  std::vector<T> some;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (kept[i]) some.push_back(all[i]);
  }
  return some;
}

// Numbers the removable items of a schedule: faults, then operations, then scripted messages.
class Items {
 public:
  explicit Items(const Scenario& scenario) : scenario_(scenario) {
    if (scenario.workload && scenario.workload->script) {
      operations_ = scenario.workload->script->size();
    }
  }
  std::size_t size() const {
    return scenario_.faults.size() + operations_ + scenario_.network.messages.size();
  }
  std::string text(std::size_t i) const {
    if (i < scenario_.faults.size()) return brief(scenario_.faults[i], scenario_);
    i -= scenario_.faults.size();
    if (i < operations_) return brief((*scenario_.workload->script)[i]);
    return brief(scenario_.network.messages[i - operations_], scenario_);
  }
  // REQUIRES descending numbers.
  Scenario without(const std::vector<std::size_t>& gone) const {
    Scenario s = scenario_;
    const auto erase = [](auto& list, std::size_t i) {
      list.erase(list.begin() + static_cast<std::ptrdiff_t>(i));
    };
    for (std::size_t i : gone) {
      if (i < scenario_.faults.size()) {
        erase(s.faults, i);
      } else if (i -= scenario_.faults.size(); i < operations_) {
        erase(*s.workload->script, i);
      } else {
        erase(s.network.messages, i - operations_);
      }
    }
    return s;
  }

 private:
  const Scenario& scenario_;
  std::size_t operations_ = 0;
};

// Whether any fault waits for a trigger, or may find no target.
bool has_dynamic_faults(const Scenario& scenario) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(),
                     [](const Fault& fault) { return fault.has_trigger() || fault.optional; });
}

// Without the written scenario, the faults of a profile are known by their kind or as optional.
bool has_only_drawn_faults(const Scenario& failing, const Scenario* written) {
  const auto looks_drawn = [](const Fault& fault) {
    return fault.optional || (fault.at == Time{} && is_left_to_chance(fault));
  };
  return failing.has_random_faults &&
         (written != nullptr ? written->faults.empty()
                             : std::ranges::all_of(failing.faults, looks_drawn));
}

std::string options_json(const Scenario& scenario) {
  std::string json;
  JsonWriter w(json);
  w.begin_array();
  for (const NodeGroup& group : scenario.groups) group.algorithm->config.write(w, group.config);
  return json;
}

// Makes every crash happen at the time of its fault. Returns whether a crash was staggered.
bool drop_staggering(Scenario& scenario) {
  bool dropped = false;
  for (Fault& fault : scenario.faults) {
    auto* crash = fault.action.get_if<Crash>();
    if (crash == nullptr || crash->stagger == Duration{}) continue;
    crash->stagger = {};
    crash->offsets.clear();
    dropped = true;
  }
  return dropped;
}

// Makes every random crash silent. Returns whether one refused connections.
bool drop_refusals(Scenario& scenario) {
  bool dropped = false;
  for (Fault& fault : scenario.faults) {
    auto* crash = fault.action.get_if<Crash>();
    if (crash != nullptr && fault.optional) dropped |= std::exchange(crash->refuse, false);
  }
  return dropped;
}

}  // namespace

ShrinkSearch::ShrinkSearch(const Scenario& failing, const RunOutcome& outcome,
                           const ShrinkOptions& options)
    : options_(options),
      written_(options.written != nullptr ? *options.written : failing),
      trials_(options.jobs, options.milliseconds, options.interrupted),
      walk_clock_(1, options.milliseconds - options.milliseconds / 5, options.interrupted),
      cause_(cause_of(failing, outcome)),
      is_drawn_(has_only_drawn_faults(failing, options.written)),
      unvaried_(options_json(failing) == options_json(written_) ? nullptr : &written_) {
  result_.scenario = failing;
  result_.scenario.notes.clear();  // the search may remove the settings that they name
  result_.outcome = outcome;
  result_.before = size_of(failing);
  result_.before.operations = outcome.invoked;
  result_.before.drawn = false;
  result_.before.messages += outcome.counters.dropped[static_cast<std::size_t>(DropReason::lost)] +
                             outcome.counters.duplicated;
}

// --- Running candidates --------------------------------------------------------------------------

ShrinkSearch::Trial ShrinkSearch::judge(std::optional<Scenario> candidate) const {
  Trial trial;
  trial.answer = Answer::invalid;
  if (!candidate || !is_valid(*candidate)) return trial;
  const BudgetSpec budget = candidate->budget;
  candidate->budget.events =
      std::min(budget.events, max_times_events * result_.outcome.counters.events + spare_events);
  RunOutcome outcome = run(*candidate, {nullptr, true, options_.interrupted, {}});
  candidate->budget = budget;
  trial.events = outcome.counters.events;
  trial.answer = Answer::clean;
  if (outcome.verdict != Verdict::violated) return trial;
  const bool same = shows(cause_of(*candidate, outcome), cause_, /*may_blur=*/is_drawn_);
  trial.answer = same ? Answer::same : Answer::diverged;
  trial.outcome = std::move(outcome);
  if (same) trial.scenario = std::move(*candidate);
  return trial;
}

void ShrinkSearch::tally(const std::vector<Trial>& trials, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    result_.runs += trials[i].answer >= Answer::clean;
    spent_ += trials[i].events;
    result_.diverged += trials[i].answer == Answer::diverged;
  }
}

std::optional<std::size_t> ShrinkSearch::attempt(std::size_t count, const Candidate& candidate) {
  if (spent_ >= limit_) return std::nullopt;
  std::vector<Trial> trials(count);
  const std::optional<std::size_t> found = trials_.first(count, [&](std::size_t i) {
    trials[i] = judge(candidate(i));
    return trials[i].answer == Answer::same;
  });
  tally(trials, found ? *found + 1 : count);
  if (!found) return std::nullopt;
  result_.scenario = std::move(trials[*found].scenario);
  result_.outcome = std::move(trials[*found].outcome);
  return found;
}

bool ShrinkSearch::attempt(Scenario candidate) {
  return attempt(seeds_,
                 [&](std::size_t i) {
                   std::optional<Scenario> with_seed = candidate;
                   with_seed->seed += i;
                   return with_seed;
                 })
      .has_value();
}

// Delta debugging (Zeller and Hildebrandt 2002): removes everything, then halves, and so on down to
// single items. The step "reduce to subset" is omitted; a 1-minimal result does not need it.
void ShrinkSearch::minimize(std::size_t count, const Subset& subset) {
  std::vector<std::size_t> left(count);
  for (std::size_t i = 0; i < count; ++i) left[i] = i;
  const auto without = [&](std::size_t begin, std::size_t size) {
    std::vector<bool> kept(count, false);
    for (std::size_t i = 0; i < left.size(); ++i) {
      if (i < begin || i >= begin + size) kept[left[i]] = true;
    }
    return kept;
  };
  for (std::size_t size = count; size > 0; size = size == 1 ? 0 : (size + 1) / 2) {
    for (std::size_t begin = 0; begin < left.size();) {
      const std::size_t pieces = (left.size() - begin + size - 1) / size;
      const auto found = attempt(pieces * seeds_, [&](std::size_t i) {
        std::optional<Scenario> candidate = subset(without(begin + i / seeds_ * size, size));
        if (candidate) candidate->seed = result_.scenario.seed + i % seeds_;
        return candidate;
      });
      if (!found) break;
      begin += *found / seeds_ * size;
      const auto from = left.begin() + static_cast<std::ptrdiff_t>(begin);
      left.erase(from, from + static_cast<std::ptrdiff_t>(std::min(size, left.size() - begin)));
    }
  }
}

// --- Passes --------------------------------------------------------------------------------------

// Schedules the faults by time, because event numbers shift with every removal. If necessary, a
// fault that followed an event at the same instant moves a nanosecond later.
bool ShrinkSearch::make_explicit() {
  Scenario happened = as_it_happened(result_.scenario, result_.outcome);
  happened.description.clear();
  // The scenario of a real bug expects nothing, so that it fails until the bug is fixed.
  happened.expect.reset();
  if (is_meant_to_fail(result_.scenario)) {
    happened.expect = ExpectSpec{Verdict::violated, cause_.property};
  }
  return attempt(3,
                 [&](std::size_t i) -> std::optional<Scenario> {
                   if (i == 2) return happened;
                   return without_event_numbers(happened, {static_cast<std::int64_t>(i)});
                 })
      .has_value();
}

void ShrinkSearch::search() {
  is_drawn_ ? fix_and_reduce() : reduce_written();
  if (result_.reproduced) confirm_loss();
  result_.complete = !trials_.out_of_time() && !is_cut_short_;
}

// The search lets a lost write become a stale read. One more read may prove the loss again.
void ShrinkSearch::confirm_loss() {
  const Scenario& base = result_.scenario;
  if (shows(cause_of(base, result_.outcome), cause_) || !base.workload || !base.workload->script)
    return;
  for (NodeId server{1}; server.value <= base.server_count() && !trials_.out_of_time();
       server = server.next()) {
    Scenario s = base;
    ScriptedOperation again = s.workload->script->back();
    again.at = Time{} + s.duration;
    again.server = server;
    s.workload->script->push_back(again);
    s.duration += inactivity_timeout_of(s);
    Trial trial = judge(std::move(s));
    if (trial.answer != Answer::same || cause_of(trial.scenario, trial.outcome) != cause_) continue;
    return adopt({std::move(trial.scenario), std::move(trial.outcome)});
  }
}

void ShrinkSearch::reduce_written() {
  const Scenario failing = result_.scenario;
  const RunOutcome outcome = result_.outcome;
  limit_ = max_shrink_events;
  fix_and_reduce();
  if (!result_.reproduced || items() <= enough_items || !has_dynamic_faults(failing)) {
    // No other strategy applies, so finish this one without a budget.
    limit_ = no_limit;
    if (result_.reproduced && spent_ >= max_shrink_events) reduce();
    return;
  }
  const Found bound = keep();
  adopt({failing, outcome});
  limit_ = spent_ + 3 * max_shrink_events;
  resample();
  const Found drawn = keep();
  limit_ = no_limit;
  fix_and_reduce();
  if (!result_.reproduced || size_of(bound.scenario).items() <= items()) adopt(bound);
  // A few triggered faults and a random workload are easier to read than a long explicit schedule,
  // and they replay just as exactly.
  if (items() > enough_items && size_of(drawn.scenario).items() < items()) adopt(drawn);
  result_.reproduced = true;
}

// Makes the schedule explicit, then reduces it.
void ShrinkSearch::fix_and_reduce() {
  result_.reproduced = make_explicit();
  if (!result_.reproduced) return;
  drop_checks();
  if (result_.scenario.until) attempt_change([](Scenario& s) { s.until.reset(); });
  if (result_.scenario.has_random_faults)
    attempt_change([](Scenario& s) { s.has_random_faults = false; });
  truncate();
  split_swizzles();
  // Final reads and closed loops adapt to a change of the faults, and a script does not.
  // A run of real servers is dear, so their faults go first, by the cheapest passes.
  if (written_.has_real_servers()) {
    drop_fault_families();
    drop_faults();
    truncate();
  }
  if (is_drawn_) cut_time();
  if (result_.scenario.workload && result_.scenario.workload->final_reads) drop_faults();
  script_operations();
  if (is_drawn_) drop_other_keys();
  simplify_network();
  is_drawn_ ? reduce_drawn() : reduce();
}

// Scripted messages and round times make a schedule rigid, so a large one first loses its bulk.
void ShrinkSearch::reduce_drawn() {
  cut_time();
  drop_faults();
  arm_crashes_late();
  drop_operations();
  if (items() > 2 * enough_items) wander(2 * enough_items);
  rounds();
  if (wander(0)) rounds();
}

void ShrinkSearch::reduce() {
  seeds_ = 1;
  rounds();
  // A removal shifts all later events, so the failure may vanish under this seed although the item
  // is irrelevant. Retry each removal with other seeds.
  if (items() <= enough_items) return;
  seeds_ = other_seeds;
  rounds();
  seeds_ = 1;
}

// Removes unrelated checks to speed up the candidates.
void ShrinkSearch::drop_checks() {
  const auto drop = [this](auto check) {
    using Check = typename std::remove_cvref_t<decltype(result_.scenario.check.*check)>::value_type;
    if (!(result_.scenario.check.*check) || cause_.property == Check::name) return;
    attempt_change([check](Scenario& s) { (s.check.*check).reset(); });
  };
  const auto drop_each = [&](auto... checks) { (drop(checks), ...); };
  drop_each(&CheckSpec::liveness, &CheckSpec::quorum_liveness, &CheckSpec::linearizable,
            &CheckSpec::stable_leader);
}

// A scenario file with clients but without the default history check has to say so.
// Putting that check back keeps the file short.
void ShrinkSearch::restore_default_checks(const Scenario& original) {
  Scenario s = result_.scenario;
  const bool all_checks =
      !s.check.safety || s.check.safety->size() + s.check.except.size() >= checks().size();
  if (!s.workload || !all_checks || s.check.linearizable || !original.check.linearizable) return;
  s.check.linearizable = original.check.linearizable;
  Trial trial = judge(std::move(s));
  if (trial.answer == Answer::same) adopt({std::move(trial.scenario), std::move(trial.outcome)});
}

void ShrinkSearch::rounds() {
  std::string before;
  for (std::string now = resolved_json(result_.scenario);
       now != before && spent_ < limit_ && !trials_.out_of_time();
       now = resolved_json(result_.scenario)) {
    before = std::move(now);
    one_round();
  }
}

void ShrinkSearch::one_round() {
  drop_fault_families();
  drop_nodes();
  drop_clients();
  truncate();
  drop_faults();
  arm_crashes_late();
  if (is_drawn_) script_operations();
  drop_operations();
  simplify_network();
  pin_messages();
  drop_pairs();
  reset_parts();
  // The passes above may have made pinned messages unnecessary.
  drop_messages();
  reset_configs();
  simplify_values();
  drop_servers();
  if (Scenario s = result_.scenario; drop_staggering(s)) attempt(std::move(s));
  if (Scenario s = result_.scenario; drop_refusals(s)) attempt(std::move(s));
  round_times();
}

void ShrinkSearch::drop_fault_families() {
  const Scenario base = result_.scenario;
  std::set<std::string_view> names;
  for (const Fault& fault : base.faults) names.insert(name_of(fault.action));
  const std::vector<std::string_view> families(names.begin(), names.end());
  minimize(families.size(), [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    Scenario s = base;
    std::erase_if(s.faults, [&](const Fault& fault) {
      const auto family = std::find(families.begin(), families.end(), name_of(fault.action));
      return !kept[static_cast<std::size_t>(family - families.begin())];
    });
    return s;
  });
}

// Tries the last node first, because removing it leaves the other servers' random draws unchanged.
void ShrinkSearch::drop_nodes() {
  for (bool dropped = true; dropped;) {
    const Scenario base = result_.scenario;
    const std::uint32_t servers = base.server_count();
    dropped = attempt(servers, [&](std::size_t i) {
                std::vector<bool> kept(servers + base.client_count(), true);
                kept[servers - 1 - i] = false;
                return with_nodes(base, kept);
              }).has_value();
  }
}

void ShrinkSearch::drop_clients() {
  const auto drop_all = [](Scenario& s) {
    s.workload.reset();
    s.statistics.reset();  // invalid without a workload
  };
  if (result_.scenario.workload && attempt_change(drop_all)) return;
  const Scenario base = result_.scenario;
  const std::uint32_t servers = base.server_count();
  minimize(base.client_count(), [&](const std::vector<bool>& kept) {
    std::vector<bool> all(servers, true);
    all.insert(all.end(), kept.begin(), kept.end());
    return with_nodes(base, all);
  });
}

// Ends the run just after the violation. If the violation is only detected at the end, tries
// shorter durations instead.
void ShrinkSearch::truncate() {
  const Time at = result_.outcome.violations.front().at;
  const Duration end = result_.scenario.duration;
  if (at < Time{} + end) {
    const Duration sooner = rounded_up(at + Duration{1}, {1'000'000});
    if (sooner < end) attempt_change([&](Scenario& s) { s.end_at(sooner); });
    return;
  }
  for (bool shorter = true; shorter;) {
    const Scenario base = result_.scenario;
    shorter = attempt(3, [&](std::size_t i) -> std::optional<Scenario> {
                Scenario s = base;
                constexpr std::array<std::int64_t, 3> percent{50, 75, 90};
                s.end_at({std::max<std::int64_t>(base.duration.ns / 100 * percent[i], 1)});
                if (s.duration == base.duration) return std::nullopt;
                return s;
              }).has_value();
  }
}

void ShrinkSearch::drop_faults() {
  const Scenario base = result_.scenario;
  minimize(base.faults.size(), [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    Scenario s = base;
    s.faults = kept_items(base.faults, kept);
    return s;
  });
}

void ShrinkSearch::drop_operations() {
  const Scenario base = result_.scenario;
  if (!base.workload || !base.workload->script) return;
  drop_operations_in_order(0);
  // The minimum depends on the order of removals. If the result is still large, retry in shuffled
  // orders and with the original duration, which lets a later operation show the failure.
  for (std::uint64_t order = 1; order <= max_orders && items() > enough_items && !is_drawn_;
       ++order) {
    const Scenario found = result_.scenario;
    const RunOutcome outcome = result_.outcome;
    const std::uint64_t least = items();
    Scenario again = base;
    if (order % 2 == 1) again.duration = result_.before.duration;
    if (attempt(std::move(again))) {
      drop_operations_in_order(order);
      truncate();
      if (items() < least) continue;
    }
    result_.scenario = found;
    result_.outcome = outcome;
  }
}

void ShrinkSearch::drop_operations_in_order(std::uint64_t order) {
  const Scenario all = result_.scenario;
  const auto& script = *all.workload->script;
  const std::size_t count = script.size();
  std::vector<std::size_t> places(count);
  for (std::size_t i = 0; i < count; ++i) places[i] = i;
  if (order > 1) {
    Stream shuffle(order, Purpose::choice, 0);
    for (std::size_t i = count; i > 1; --i) std::swap(places[i - 1], places[shuffle.below(i)]);
  }
  minimize(count, [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    std::vector<bool> in_place(count);
    for (std::size_t i = 0; i < count; ++i) in_place[places[i]] = kept[i];
    Scenario s = all;
    s.workload->script = kept_items(script, in_place);
    return s;
  });
}

// Two items may be removable together although neither is removable alone.
void ShrinkSearch::drop_pairs() {
  constexpr std::size_t most = 24;
  for (bool dropped = true; dropped;) {
    const Scenario base = result_.scenario;
    const Items all(base);
    if (all.size() < 2 || all.size() > most) return;
    std::vector<std::pair<std::size_t, std::size_t>> pairs;
    for (std::size_t i = 1; i < all.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) pairs.emplace_back(i, j);
    }
    dropped = attempt(pairs.size(), [&](std::size_t p) -> std::optional<Scenario> {
                return all.without({pairs[p].first, pairs[p].second});
              }).has_value();
  }
}

void ShrinkSearch::drop_messages() {
  const Scenario base = result_.scenario;
  minimize(base.network.messages.size(),
           [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
             Scenario s = base;
             s.network.messages = kept_items(base.network.messages, kept);
             return s;
           });
}

// --- Why each item is needed ---------------------------------------------------------------------

void ShrinkSearch::explain() {
  const Items items(result_.scenario);
  const std::size_t count = items.size();
  std::vector<Trial> trials(count);
  trials_.all(count, [&](std::size_t i) { trials[i] = judge(items.without({i})); });
  tally(trials, count);
  std::vector<std::size_t> idle;
  for (std::size_t i = 0; i < count; ++i) {
    if (trials[i].answer == Answer::untried) continue;
    Ablation& need = result_.ablation.emplace_back();
    need.item = items.text(i);
    if (trials[i].answer == Answer::same) {
      need.answer = Ablation::Answer::violated;
      idle.push_back(i);
    } else if (trials[i].answer == Answer::diverged) {
      need.answer = Ablation::Answer::another;
      const std::string& property = trials[i].outcome.violations.front().property;
      if (property != cause_.property) need.property = property;
    }
  }
  // Find pairs in which either item can be removed, but not both.
  for (const std::size_t i : idle) {
    for (const std::size_t j : idle) {
      if (i == j || trials_.out_of_time()) continue;
      const Trial both = judge(items.without({std::max(i, j), std::min(i, j)}));
      ++result_.runs;
      if (both.answer != Answer::same) result_.ablation[i].jointly.push_back(items.text(j));
    }
  }
}

Shrunk shrink(const Scenario& failing, const RunOutcome& outcome, const ShrinkOptions& options) {
  ShrinkSearch search(failing, outcome, options);
  search.search();
  search.restore_default_checks(failing);
  Shrunk result = search.take();
  name_groups(result.scenario);
  result.after = size_of(result.scenario);
  // The explanation has its own time limit, so that it also follows a search that timed out, unless
  // that has left more items than anybody would read about.
  const bool is_readable = result.complete || result.after.items() <= 2 * enough_items;
  if (result.reproduced && options.explain && is_readable) {
    result.ablation = ablation(result.scenario, result.outcome, options);
    result.runs += result.ablation.size();
  }
  return result;
}

std::vector<Ablation> ablation(const Scenario& failing, const RunOutcome& outcome,
                               const ShrinkOptions& options) {
  ShrinkSearch search(failing, outcome, options);
  search.explain();
  return search.take().ablation;
}

}  // namespace ballast
