#include "sim/sweep/totals.h"

#include <algorithm>
#include <charconv>

#include "sim/base/assert.h"
#include "sim/base/escape.h"
#include "sim/base/read.h"
#include "sim/base/text.h"
#include "sim/output/result.h"
#include "sim/trials/cause.h"

namespace ballast {
namespace {

// Keeps the example with the lower run number.
void keep_earliest(std::optional<ExampleRun>& kept, const std::optional<ExampleRun>& other) {
  if (other && (!kept || other->run < kept->run)) kept = other;
}

void add_faults(std::vector<FaultCount>& sum, const FaultCount& more) {
  auto place = std::ranges::lower_bound(sum, more.kind, {}, &FaultCount::kind);
  if (place == sum.end() || place->kind != more.kind) place = sum.insert(place, {more.kind, 0});
  place->count += more.count;
}

ResultRow run_columns(const SweepPlan& plan, const SweepRow& row, const RunOutcome& outcome) {
  ResultRow all;
  const auto add = [&](std::string key, ResultCell cell) {
    all.push_back({std::move(key), "", std::move(cell)});
  };
  const Requests& requests = row.metrics.requests;
  const Counters& counters = outcome.counters;
  add("seed", row.seed);
  add("verdict", name_of(row.verdict));
  add("property", row.property);
  add("failure", row.failure);
  for (const auto& [key, count] : std::initializer_list<std::pair<const char*, std::uint64_t>>{
           {"events", row.events},
           {"sim_ns", row.sim_ns},
           {"ok", outcome.operations.ok},
           {"fail", outcome.operations.fail},
           {"info", outcome.operations.info},
           {"open", outcome.operations.open},
           {"sent", counters.sent},
           {"dropped", row.dropped_messages},
           {"duplicated", counters.duplicated},
           {"crashes", row.crashes},
           {"records_lost", counters.records_lost},
           {"decisions", outcome.activity.decisions},
           {"routed", outcome.activity.routed},
           {"faults", row.fired_fault_count},
           {"workload_ok", requests.throughput.ok},
           {"workload_ns", requests.throughput.ns}})
    add(key, count);
  add("failed_share", share_cell(requests.failed, requests.count()));
  add("recovery_ns", row.recovery);
  const std::optional<LeaderChange>& change = outcome.activity.leaders.longest_change();
  add("elected_ns", change ? change->elected : ResultCell());
  add("followed_ns", change ? change->followed : ResultCell());
  add("term", change ? std::uint64_t{change->term.value} : ResultCell());
  add("leader_since_ns",
      outcome.activity.leader_since() ? *outcome.activity.leader_since() - Time{} : ResultCell());
  add("fingerprint", to_hex(outcome.fingerprint));
  for (std::size_t i = 0; i < plan.metrics.size(); ++i) {
    add(plan.metrics[i].key(),
        metric_cell(plan.metrics[i].unit, row.metrics.value(plan.metrics, i)));
  }
  return all;
}

ExampleRun example_of(const SweepRow& row) {
  return {row.run, row.seed, row.sentence, row.failure, row.code, row.variant};
}

// A sweep may leave out a starved run only for what it has drawn itself: the faults, or a workload
// without some rare operation. A violation explains whatever else its run has left open.
std::vector<Claim> claims_in_sweep(const RunOutcome& outcome, bool random_faults) {
  std::vector<Claim> claims = outcome.claims;
  for (Claim& each : claims) {
    if (!each.is_open()) continue;
    if (!outcome.violations.empty()) {
      each.state = ClaimState::idle;
    } else if (!random_faults && each.why->code != "operation_never_asked") {
      each.state = ClaimState::undecided;
    }
  }
  return claims;
}

}  // namespace

std::string fired_fault_kinds(const RunOutcome& outcome) {
  std::string fault_kinds;
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired)
      fault_kinds += (fault_kinds.empty() ? "" : ", ") + std::string(name_of(each.fault.action));
  }
  return fault_kinds.empty() ? "no fault" : fault_kinds;
}

std::string run_columns_header(const SweepPlan& plan) {
  return csv_heading(run_columns(plan, {}, {}));
}

SweepRow sweep_row(const SweepPlan& plan, std::uint64_t run, std::uint64_t cell,
                   const Scenario& scenario, const RunOutcome& outcome, bool random_faults,
                   RunVariant variant) {
  const std::vector<Claim> claims = claims_in_sweep(outcome, random_faults);
  SweepRow row;
  row.run = run;
  row.cell = cell;
  row.seed = scenario.seed;
  row.verdict = outcome.verdict;
  if (outcome.verdict == Verdict::violated) {
    const Violation& first = outcome.violations.front();
    row.property = first.property;
    row.code = first.code;
    row.known_as = first.known_as;
    row.fault_kinds = random_faults ? random_fault_kinds : fired_fault_kinds(outcome);
    row.failure = failure_id(cause_of(scenario, outcome));
    row.sentence = first.sentence.brief(scenario.node_names());
  } else if (outcome.verdict == Verdict::inconclusive) {
    row.sentence = outcome.reasons.front().message;
    row.code = outcome.reasons.front().code;
    row.starved = std::ranges::count(claims, ClaimState::undecided, &Claim::state) == 0;
  }
  row.variant = variant;
  row.claims = totals_of(claims, example_of(row));
  for (const CheckTally& check : outcome.checks) {
    if (check.decided == 0 && check.why_undecided &&
        std::ranges::count(outcome.claims, check.property, &Claim::name) == 0)
      row.undecided_checks.push_back(check);
  }
  row.events = outcome.counters.events;
  row.sim_ns = static_cast<std::uint64_t>(outcome.ended.ns);
  row.invoked_operations = outcome.operations.invoked;
  row.ok_operations = outcome.operations.ok;
  row.open_operations = outcome.operations.open;
  row.elections = outcome.activity.elections();
  row.decisions = outcome.activity.decisions;
  row.crashes = outcome.counters.crashes;
  row.dropped_messages = outcome.counters.all_dropped();
  for (const FaultRecord& each : outcome.faults) {
    if (!each.fired) continue;
    ++row.fired_fault_count;
    add_faults(row.fired_faults, {std::string(name_of(each.fault.action)), 1});
  }
  row.has_idle_faults = outcome.idle_faults > 0;
  row.metrics.add(plan.metrics, outcome.metrics, run / plan.cells.size());
  row.failovers = outcome.service.failovers;
  row.ends_in_failover = outcome.service.ends_in_failover;
  row.ends_in_outage = outcome.service.ends_in_outage;
  row.longest_outage = outcome.service.longest_outage;
  row.recovery = outcome.healing.recovery_time;
  row.goals = outcome.goals;
  row.tallies = outcome.programs.tallies;
  row.warnings = outcome.programs.warnings;
  row.unused_files_and_patterns = outcome.programs.unused;
  row.csv = csv_line(run_columns(plan, row, outcome));
  return row;
}

std::string GoalTotal::label() const {
  return algorithm.empty() ? formatted("\"{}\"", visible(goal))
                           : formatted("{}.{}", algorithm, goal);
}

void add_goals(std::vector<GoalTotal>& sum, const std::vector<GoalTotal>& more) {
  for (const GoalTotal& each : more) {
    const auto known = std::find_if(sum.begin(), sum.end(), [&](const GoalTotal& other) {
      return other.algorithm == each.algorithm && other.goal == each.goal;
    });
    if (known == sum.end()) {
      // Runs discover assertions one by one. These goals come last and are sorted, so that their
      // order does not depend on the shards.
      const auto is_later = [&](const GoalTotal& other) {
        return other.algorithm.empty() && (!each.algorithm.empty() || other.goal > each.goal);
      };
      sum.insert(std::ranges::find_if(sum, is_later), each);
      continue;
    }
    known->runs += each.runs;
    known->count += each.count;
    known->reachable_runs += each.reachable_runs;
    known->demanded = known->demanded || each.demanded;
  }
}

void CellTotals::add_program_notes(const std::vector<Note>& new_warnings,
                                   const std::vector<std::string>& new_unused) {
  for (const Note& warning : new_warnings) {
    const auto place = std::ranges::lower_bound(warnings, warning);
    if (place == warnings.end() || *place != warning) warnings.insert(place, warning);
  }
  if (runs() == 0) unused_files_and_patterns = new_unused;
  std::erase_if(unused_files_and_patterns,
                [&](const std::string& each) { return std::ranges::count(new_unused, each) == 0; });
}

void CellTotals::add(const SweepRow& row) {
  add_program_notes(row.warnings, row.unused_files_and_patterns);
  switch (row.verdict) {
    case Verdict::held:
      ++held;
      break;
    case Verdict::violated:
      ++violated;
      keep_earliest(first_violated, example_of(row));
      break;
    case Verdict::inconclusive:
      ++inconclusive;
      starved += row.starved;
      keep_earliest(row.starved ? first_starved : first_inconclusive, example_of(row));
      break;
  }
  add_claims(claims, row.claims);
  const auto missed = std::ranges::find_if(row.claims, [](const ClaimTotal& each) {
    return each.kind == ClaimKind::bound && each.worst == ClaimState::broken;
  });
  if (missed != row.claims.end()) {
    ++runs_missing_bound;
    keep_earliest(first_missed_bound, missed->first_with_worst);
  }
  events += row.events;
  sim_ns += row.sim_ns;
  invoked_operations += row.invoked_operations;
  ok_operations += row.ok_operations;
  open_operations += row.open_operations;
  elections += row.elections;
  decisions += row.decisions;
  crashes += row.crashes;
  dropped_messages += row.dropped_messages;
  fired_fault_count += row.fired_fault_count;
  for (const FaultCount& each : row.fired_faults) add_faults(fired_faults, each);
  runs_with_idle_faults += row.has_idle_faults;
  metrics.add(row.metrics);
  failovers.add(row.failovers);
  runs_ending_in_failover += row.ends_in_failover;
  if (row.longest_outage) {
    Histogram one;
    one.record(row.longest_outage->downtime());
    add_outages(one, ExampleRun{row.run, row.seed, {}, {}});
    rounded_outages.record(rounded_up_outage(row.longest_outage->downtime()));
    runs_ending_in_outage += row.ends_in_outage;
  }
  if (row.recovery) recoveries.record(*row.recovery);
  for (const CheckTally& each : row.undecided_checks) {
    const Note& why = *each.why_undecided;
    add_undecided({each.property, 1, {row.run, row.seed, why.message, {}, why.code}});
  }
  add_goals_and_tallies(row);
}

void CellTotals::add_goals_and_tallies(const SweepRow& row) {
  // All runs of a cell list their goals in the same order, so the index identifies a goal.
  if (goals.empty()) {
    for (const GoalTally& each : row.goals) {
      goals.push_back({.algorithm = std::string(each.algorithm),
                       .goal = std::string(each.goal),
                       .demanded = each.demanded});
    }
  }
  for (std::size_t i = 0; i < row.goals.size(); ++i) {
    goals[i].runs += row.goals[i].count > 0;
    goals[i].count += row.goals[i].count;
    goals[i].reachable_runs += row.goals[i].open;
  }
  tallies.add(row.tallies);
  const auto add_goal = [&](const std::string& goal, std::uint64_t count) {
    add_goals(
        goals,
        {{.algorithm = "", .goal = goal, .runs = count > 0, .count = count, .reachable_runs = 1}});
  };
  for (const AssertionTally& each : row.tallies.assertions) {
    if (each.is_goal()) add_goal(each.message, each.times_reached());
  }
  for (const CommandTally& each : row.tallies.commands)
    add_goal(each.command + " succeeds", each.passes);
}

Duration rounded_up_outage(Duration outage) {
  for (Duration power{1}; power <= Duration::max() / 10; power = power * 10) {
    for (const int digit : {1, 2, 5}) {
      if (power * digit >= outage) return power * digit;
    }
  }
  return Duration::max();
}

void CellTotals::add_outages(const Histogram& more, const std::optional<ExampleRun>& worst) {
  // Among equally long outages, the earliest run wins, so that the order of the parts does
  // not matter.
  if (more.max() > outages.max()) worst_outage.reset();
  if (more.max() >= outages.max()) keep_earliest(worst_outage, worst);
  outages.add(more);
}

void CellTotals::add_undecided(const UndecidedTotal& more) {
  const auto place =
      std::find_if(undecided_checks.begin(), undecided_checks.end(),
                   [&](const UndecidedTotal& each) { return each.check >= more.check; });
  if (place == undecided_checks.end() || place->check != more.check) {
    undecided_checks.insert(place, more);
    return;
  }
  place->runs += more.runs;
  if (more.first.run < place->first.run) place->first = more.first;
}

void CellTotals::add(const CellTotals& other) {
  if (other.runs() > 0) add_program_notes(other.warnings, other.unused_files_and_patterns);
  held += other.held;
  violated += other.violated;
  inconclusive += other.inconclusive;
  starved += other.starved;
  add_claims(claims, other.claims);
  runs_missing_bound += other.runs_missing_bound;
  keep_earliest(first_missed_bound, other.first_missed_bound);
  events += other.events;
  sim_ns += other.sim_ns;
  invoked_operations += other.invoked_operations;
  ok_operations += other.ok_operations;
  open_operations += other.open_operations;
  elections += other.elections;
  decisions += other.decisions;
  crashes += other.crashes;
  dropped_messages += other.dropped_messages;
  fired_fault_count += other.fired_fault_count;
  for (const FaultCount& each : other.fired_faults) add_faults(fired_faults, each);
  keep_earliest(first_violated, other.first_violated);
  keep_earliest(first_inconclusive, other.first_inconclusive);
  keep_earliest(first_starved, other.first_starved);
  for (const UndecidedTotal& each : other.undecided_checks) add_undecided(each);
  runs_with_idle_faults += other.runs_with_idle_faults;
  metrics.add(other.metrics);
  failovers.add(other.failovers);
  add_outages(other.outages, other.worst_outage);
  rounded_outages.add(other.rounded_outages);
  runs_ending_in_outage += other.runs_ending_in_outage;
  runs_ending_in_failover += other.runs_ending_in_failover;
  recoveries.add(other.recoveries);
  add_goals(goals, other.goals);
  tallies.add(other.tallies);
}

void SweepTotals::add(const SweepRow& row) {
  cells[static_cast<std::size_t>(row.cell)].add(row);
  repeated += row.repeated;
  if (row.diverged) note_divergence(example_of(row));
  if (row.verdict != Verdict::violated) return;
  if (FailureKind* known = find(row.failure)) {
    ++known->runs;
  } else {
    kinds.push_back({row.failure, row.property, row.fault_kinds, 1, row.cell, example_of(row), {}});
    kinds.back().known_as = row.known_as;
  }
}

FailureKind* SweepTotals::find(const std::string& id) {
  for (std::size_t i = index_by_id_.size(); i < kinds.size(); ++i)
    index_by_id_.emplace(kinds[i].id, i);
  const auto place = index_by_id_.find(id);
  return place == index_by_id_.end() ? nullptr : &kinds[place->second];
}

void SweepTotals::add(const SweepTotals& other) {
  SIM_ASSERT(cells.size() == other.cells.size(), "the parts of a sweep have the same cells");
  for (std::size_t i = 0; i < cells.size(); ++i) cells[i].add(other.cells[i]);
  repeated += other.repeated;
  diverged += other.diverged;
  keep_earliest(first_diverged, other.first_diverged);
  for (const FailureKind& kind : other.kinds) {
    FailureKind* known = find(kind.id);
    if (known == nullptr) {
      kinds.push_back(kind);
      continue;
    }
    const std::uint64_t runs = known->runs + kind.runs;
    if (kind.first.run < known->first.run) *known = kind;
    known->runs = runs;
  }
  std::stable_sort(kinds.begin(), kinds.end(), [](const FailureKind& a, const FailureKind& b) {
    return a.first.run < b.first.run;
  });
  index_by_id_.clear();
}

void SweepTotals::note_divergence(const ExampleRun& example) {
  ++diverged;
  keep_earliest(first_diverged, example);
}

CellTotals SweepTotals::sum() const {
  CellTotals all;
  for (const CellTotals& cell : cells) all.add(cell);
  return all;
}

std::vector<GoalTotal> SweepTotals::goals() const {
  std::vector<GoalTotal> all;
  for (const CellTotals& cell : cells) add_goals(all, cell.goals);
  return all;
}

void SweepTotals::join_kinds_by_signature() {
  if (recorded_kind_count() < kinds.size()) return;
  index_by_id_.clear();
  for (FailureKind& kind : std::exchange(kinds, {})) {
    const auto first = std::ranges::find(kinds, kind.signature, &FailureKind::signature);
    if (first == kinds.end() || kind.signature.empty()) {
      kinds.push_back(std::move(kind));
    } else {
      first->runs += kind.runs;
      first->joined_ids.push_back(kind.id);
    }
  }
}

std::string failure_folder(const FailureKind& kind) { return "failures/" + kind.id; }

namespace {

void write_compactly(JsonWriter& w, const std::vector<std::uint64_t>& state) {
  std::string text;
  for (const std::uint64_t number : state) {
    text += (text.empty() ? "" : " ") + std::to_string(number);
  }
  w.value(std::string_view(text));
}

template <class T>
bool read_compact(const Value& v, T& out, Reader& r, const char* what) {
  std::string text;
  if (!read(v, text, r)) return false;
  std::vector<std::uint64_t> state;
  const char* end = text.data() + text.size();
  for (const char* at = text.data(); at < end; ++at) {
    const auto number = std::from_chars(at, end, state.emplace_back());
    if (number.ec != std::errc{} || (number.ptr < end && *number.ptr != ' ')) {
      return r.wrong(v, what);
    }
    at = number.ptr;
  }
  const std::optional<T> made = T::from(state);
  if (!made) return r.wrong(v, what);
  out = *made;
  return true;
}

}  // namespace

void write_json(JsonWriter& w, const Histogram& histogram) {
  write_compactly(w, histogram.state());
}
void write_json(JsonWriter& w, const OverRuns& runs) { write_compactly(w, runs.state()); }

bool read(const Value& v, Histogram& out, Reader& r, const Limits&) {
  return read_compact(v, out, r, "a histogram");
}
bool read(const Value& v, OverRuns& out, Reader& r, const Limits&) {
  return read_compact(v, out, r, "the sums of runs");
}

}  // namespace ballast
