#include "sim/sweep/totals.h"

#include <algorithm>
#include <charconv>

#include "sim/base/read.h"
#include "sim/base/text.h"
#include "sim/run/cause.h"
#include "sim/run/figures.h"

namespace ballast {
namespace {

// Keeps the example with the lower run number.
void keep_first(std::optional<Example>& kept, const std::optional<Example>& other) {
  if (other && (!kept || other->run < kept->run)) kept = other;
}

// Formats the failed share and the latencies as CSV columns, which are empty without requests.
std::string latency_cells(const LatencyFigures& latency) {
  if (latency.requests == 0) return ",,,,,,";
  std::string text = "," + share_decimal(latency.failed, latency.requests);
  for (const Duration each : {latency.mean, latency.p50, latency.p99, latency.p999, latency.max}) {
    text += "," + std::to_string(each.ns);
  }
  return text;
}

// Lists the kinds of faults that fired, in order. Random faults are too many to list.
std::string fired_faults(const RunOutcome& outcome, bool random_faults) {
  if (random_faults) return "random faults";
  std::string how;
  for (const FiredFault& each : outcome.faults) {
    if (each.fired) how += (how.empty() ? "" : ", ") + std::string(name_of(each.fault.action));
  }
  return how.empty() ? "no fault" : how;
}

void enter_figures(const SweepPlan& plan, const Figures& measured, SweepRow& row) {
  for (const auto& [name, unit] : plan.figures) {
    OverRuns& column = row.figures.emplace_back();
    row.csv += ",";
    if (const Figure* figure = measured.find(name)) {
      column.add(figure->value);
      row.csv += figure_decimal(unit, figure->value);
    }
  }
}

void add_figures(std::vector<OverRuns>& sum, const std::vector<OverRuns>& more) {
  if (sum.size() < more.size()) sum.resize(more.size());
  for (std::size_t i = 0; i < more.size(); ++i) sum[i].add(more[i]);
}

Example example_of(const SweepRow& row) { return {row.run, row.seed, row.sentence, row.failure}; }

}  // namespace

const std::string_view row_columns =
    "seed,verdict,property,failure,events,sim_ns,ok,fail,info,open,failed_share,mean_ns,p50_ns,"
    "p99_ns,p999_ns,max_ns,sent,dropped,duplicated,crashes,records_lost,elections,decisions,routed,"
    "faults,recovery_ns,"
    "elected_ns,followed_ns,term,leader_since_ns,workload_ok,workload_ns,fingerprint";

SweepRow sweep_row(const SweepPlan& plan, std::uint64_t run, std::uint64_t cell,
                   const Scenario& scenario, const RunOutcome& outcome, bool random_faults) {
  SweepRow row;
  row.run = run;
  row.cell = cell;
  row.seed = scenario.seed;
  row.verdict = outcome.verdict;
  if (outcome.verdict == Verdict::violated) {
    const Violation& first = outcome.violations.front();
    row.property = first.property;
    row.how = fired_faults(outcome, random_faults);
    row.failure = failure_id(cause_of(scenario, outcome));
    row.sentence = first.sentence.brief(scenario.server_count());
  } else if (outcome.verdict == Verdict::inconclusive) {
    row.sentence = outcome.reasons.front();
    row.starved = outcome.is_starved();
  }
  for (const CheckTally& check : outcome.checks) {
    if (check.decided == 0 && !check.why_undecided.empty()) row.undecided.push_back(check);
  }
  row.events = outcome.counters.events;
  row.sim_ns = static_cast<std::uint64_t>(outcome.ended.ns);
  row.invoked = outcome.invoked;
  row.ok = outcome.ok;
  row.open = outcome.open;
  row.workload = outcome.throughput;
  row.elections = outcome.elections;
  row.crashes = outcome.counters.crashes;
  row.dropped = outcome.counters.all_dropped();
  for (const FiredFault& fault : outcome.faults) row.faults += fault.fired;
  row.as_expected = outcome.as_expected;
  if (!outcome.missed.empty()) row.missed = outcome.missed.front();
  row.latencies = outcome.latencies;
  row.failures = outcome.failures;
  row.leaderless = outcome.leaderless;
  row.recovery = outcome.recovery;
  row.goals = outcome.goals;
  const LatencyFigures latency = latency_figures(row.latencies, row.failures);
  row.csv = std::to_string(row.seed) + "," + std::string(name_of(outcome.verdict)) + "," +
            row.property + "," + row.failure;
  for (const std::uint64_t number :
       {row.events, row.sim_ns, outcome.ok, outcome.fail, outcome.info, outcome.open}) {
    row.csv += "," + std::to_string(number);
  }
  row.csv += latency_cells(latency);
  for (const std::uint64_t number :
       {outcome.counters.sent, row.dropped, outcome.counters.duplicated, row.crashes,
        outcome.counters.records_lost, outcome.elections, outcome.decisions, outcome.routed,
        row.faults}) {
    row.csv += "," + std::to_string(number);
  }
  row.csv += "," + (row.recovery ? std::to_string(row.recovery->ns) : "");
  if (const auto& change = outcome.leader_change) {
    row.csv += "," + std::to_string(change->elected.ns) + "," +
               std::to_string(change->followed.ns) + "," + std::to_string(change->term.value);
  } else {
    row.csv += ",,,";
  }
  row.csv += "," + (outcome.leader_since ? std::to_string(outcome.leader_since->ns) : "");
  row.csv += "," + std::to_string(row.workload.ok) + "," + std::to_string(row.workload.ns);
  row.csv += "," + to_hex(outcome.fingerprint);
  enter_figures(plan, outcome.figures, row);
  row.csv += "\n";
  return row;
}

void add_goals(std::vector<GoalTotal>& sum, const std::vector<GoalTotal>& more) {
  for (const GoalTotal& each : more) {
    const auto known = std::find_if(sum.begin(), sum.end(), [&](const GoalTotal& other) {
      return other.algorithm == each.algorithm && other.goal == each.goal;
    });
    if (known == sum.end()) {
      sum.push_back(each);
      continue;
    }
    known->runs += each.runs;
    known->count += each.count;
    known->open += each.open;
    known->demanded = known->demanded || each.demanded;
  }
}

void CellTotals::add(const SweepRow& row) {
  switch (row.verdict) {
    case Verdict::held:
      ++held;
      break;
    case Verdict::violated:
      ++violated;
      keep_first(first_violated, example_of(row));
      break;
    case Verdict::inconclusive:
      ++inconclusive;
      starved += row.starved;
      keep_first(row.starved ? first_starved : first_inconclusive, example_of(row));
      break;
  }
  as_expected += row.as_expected;
  if (!row.missed.empty()) {
    ++missed;
    keep_first(first_missed, Example{row.run, row.seed, row.missed, {}});
  }
  events += row.events;
  sim_ns += row.sim_ns;
  invoked += row.invoked;
  ok += row.ok;
  open += row.open;
  workload.add(row.workload);
  elections += row.elections;
  crashes += row.crashes;
  dropped += row.dropped;
  faults += row.faults;
  latencies.add(row.latencies);
  failures.add(row.failures);
  leaderless.add(row.leaderless);
  if (row.recovery) recoveries.record(*row.recovery);
  add_latencies(row);
  for (const CheckTally& each : row.undecided) {
    add_undecided({each.property, 1, {row.run, row.seed, each.why_undecided, {}}});
  }
  add_figures(figures, row.figures);
  if (goals.empty()) {
    for (const GoalTally& each : row.goals) {
      goals.push_back(
          {std::string(each.algorithm), std::string(each.goal), 0, 0, 0, each.demanded});
    }
  }
  for (std::size_t i = 0; i < row.goals.size(); ++i) {
    goals[i].runs += row.goals[i].count > 0;
    goals[i].count += row.goals[i].count;
    goals[i].open += row.goals[i].open;
  }
}

void CellTotals::add_latencies(const SweepRow& row) {
  const LatencyFigures latency = latency_figures(row.latencies, row.failures);
  if (latency.requests == 0 || row.workload.ns == 0) return;
  const auto ns = [](Duration d) { return static_cast<std::uint64_t>(d.ns); };
  mean.add(ns(latency.mean));
  p50.add(ns(latency.p50));
  p99.add(ns(latency.p99));
  throughput.add(row.workload.milli());
}

void CellTotals::add_undecided(const UndecidedTotal& more) {
  const auto place =
      std::find_if(undecided.begin(), undecided.end(),
                   [&](const UndecidedTotal& each) { return each.check >= more.check; });
  if (place == undecided.end() || place->check != more.check) {
    undecided.insert(place, more);
    return;
  }
  place->runs += more.runs;
  if (more.first.run < place->first.run) place->first = more.first;
}

void CellTotals::add(const CellTotals& other) {
  held += other.held;
  violated += other.violated;
  inconclusive += other.inconclusive;
  starved += other.starved;
  as_expected += other.as_expected;
  missed += other.missed;
  keep_first(first_missed, other.first_missed);
  events += other.events;
  sim_ns += other.sim_ns;
  invoked += other.invoked;
  ok += other.ok;
  open += other.open;
  workload.add(other.workload);
  elections += other.elections;
  crashes += other.crashes;
  dropped += other.dropped;
  faults += other.faults;
  keep_first(first_violated, other.first_violated);
  keep_first(first_inconclusive, other.first_inconclusive);
  keep_first(first_starved, other.first_starved);
  for (const UndecidedTotal& each : other.undecided) add_undecided(each);
  latencies.add(other.latencies);
  failures.add(other.failures);
  leaderless.add(other.leaderless);
  recoveries.add(other.recoveries);
  add_goals(goals, other.goals);
  mean.add(other.mean);
  p50.add(other.p50);
  p99.add(other.p99);
  throughput.add(other.throughput);
  add_figures(figures, other.figures);
}

void SweepTotals::add(const SweepRow& row) {
  cells[static_cast<std::size_t>(row.cell)].add(row);
  repeated += row.repeated;
  if (row.diverged) note_divergence(example_of(row));
  if (row.verdict != Verdict::violated) return;
  if (FailureKind* known = find(row.failure)) {
    ++known->runs;
  } else {
    kinds.push_back({row.failure, row.property, row.how, 1, row.cell, example_of(row), {}});
  }
}

FailureKind* SweepTotals::find(const std::string& id) {
  for (std::size_t i = places_.size(); i < kinds.size(); ++i) places_.emplace(kinds[i].id, i);
  const auto place = places_.find(id);
  return place == places_.end() ? nullptr : &kinds[place->second];
}

void SweepTotals::add(const SweepTotals& other) {
  for (std::size_t i = 0; i < cells.size(); ++i) cells[i].add(other.cells[i]);
  repeated += other.repeated;
  diverged += other.diverged;
  keep_first(first_diverged, other.first_diverged);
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
  places_.clear();
}

void SweepTotals::note_divergence(const Example& example) {
  ++diverged;
  keep_first(first_diverged, example);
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

std::string failure_folder(const FailureKind& kind) { return "failures/" + kind.id; }

void write_json(JsonWriter& w, const Histogram& histogram) {
  std::string text;
  for (const std::uint64_t number : histogram.state()) {
    text += (text.empty() ? "" : " ") + std::to_string(number);
  }
  w.value(std::string_view(text));
}

bool read(const Value& v, Histogram& out, Reader& r, const Limits&) {
  std::string text;
  if (!read(v, text, r)) return false;
  std::vector<std::uint64_t> state;
  const char* end = text.data() + text.size();
  for (const char* at = text.data(); at < end; ++at) {
    const auto number = std::from_chars(at, end, state.emplace_back());
    if (number.ec != std::errc{} || (number.ptr < end && *number.ptr != ' ')) {
      return r.wrong(v, "a histogram");
    }
    at = number.ptr;
  }
  const std::optional<Histogram> histogram = Histogram::from(state);
  if (!histogram) return r.wrong(v, "a histogram");
  out = *histogram;
  return true;
}

}  // namespace ballast
