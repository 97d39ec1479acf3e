#include "sim/sweep/results/phrases.h"

#include <algorithm>
#include <functional>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"
#include "sim/output/grid_table.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/program_notes.h"
#include "sim/scenario/json.h"
#include "sim/scenario/notes.h"
#include "sim/trials/interval.h"

namespace ballast {

namespace {

// After three runs without a violation, the failure probability may still be 63 %. Such a bound is
// not worth printing.
constexpr std::uint64_t min_runs_for_upper_bound = 4;

// Returns the name of the profile whose faults the sweep has added, or "" if it has added none.
std::string profile_name(const SweepPlan& plan) {
  for (const CellSpec& cell : plan.cells) {
    Problems ignored;
    const std::optional<Value> profile = parse_json(cell.profile, "", ignored);
    if (const Value* name = profile ? profile->find("name") : nullptr) return name->text;
  }
  return {};
}

// Names the runs of which failures are a share. If most runs were inconclusive, that share is far
// higher than the share of all runs.
std::string conclusive_runs_text(const CellTotals& totals) {
  const bool are_all = totals.conclusive_runs() == totals.runs();
  return counted(totals.conclusive_runs(), are_all ? "run" : "conclusive run");
}

// Returns the fewest conclusive runs of the cells without a violation, or of those that have held.
// REQUIRES such a cell.
std::uint64_t fewest_conclusive_runs(const SweepResult& result, bool only_held) {
  std::uint64_t fewest = result.sum().runs();
  for (const CellTotals& cell : result.totals().cells) {
    if (cell.violated == 0 && (cell.held > 0 || !only_held)) fewest = std::min(fewest, cell.held);
  }
  return fewest;
}

// Such runs differ only in their timing, so they say nothing about other faults.
bool lacks_random_faults(const SweepResult& result) {
  return !result.plan().has_random_faults() || result.sum().fired_fault_count == 0;
}

// Says what follows from so many runs without a violation. The phrase begins with its punctuation.
std::string upper_bound_text(std::uint64_t runs, std::string_view scope) {
  if (runs < min_runs_for_upper_bound)
    return formatted(", too few to estimate a failure probability{}", scope);
  return formatted(": failure probability < {} per run{}, at 95 % confidence",
                   percent(failure_probability(0, runs).high, Bound::upper), scope);
}

std::string failure_probability_claim(const SweepResult& result) {
  const CellTotals& totals = result.sum();
  if (totals.conclusive_runs() == 0) return "no run came to a verdict";
  const bool is_grid = result.plan().is_grid();
  const std::string none = "0 violations in " + counted(totals.conclusive_runs(), "run");
  if (totals.violated == 0 && lacks_random_faults(result)) {
    return none + (totals.fired_fault_count == 0 ? " without faults"
                                                 : " with only the scenario's own faults");
  }
  if (totals.violated == 0) {
    return none + (is_grid ? upper_bound_text(fewest_conclusive_runs(result, /*only_held=*/false),
                                              " in each cell")
                           : upper_bound_text(totals.conclusive_runs(), ""));
  }
  const std::string violated =
      formatted("{} of {}", with_commas(totals.violated), conclusive_runs_text(totals));
  if (is_grid) {
    const std::vector<CellTotals>& cells = result.totals().cells;
    const auto unsafe =
        std::ranges::count_if(cells, [](const auto& each) { return each.violated > 0; });
    return formatted("{}, in {} of {}", violated, unsafe, counted(cells.size(), "cell"));
  }
  const Interval interval = failure_probability(totals.violated, totals.conclusive_runs());
  return formatted("{}: failure probability {} to {}, at 95 % confidence", violated,
                   percent(interval.low, Bound::lower), percent(interval.high, Bound::upper));
}

std::string count_with_example(std::uint64_t runs, const ExampleRun& first) {
  return formatted("{}, first seed {}: {}", with_commas(runs), first.seed, first.sentence);
}

// Whether the headline reports a missed bound of `expect`. A violation takes priority over that.
bool leads_with_missed_bound(const SweepResult& result) {
  return result.exit_code() == ExitCode::too_slow && result.verdict() != Verdict::violated;
}

// A check that decided nothing in every run of a cell has not tested that cell. Each such check is
// mentioned once, with the label and the reason of the first of these cells.
void mention_undecided_checks(const SweepResult& result, std::vector<Note>& notes) {
  std::set<std::string> mentioned;
  const SweepPlan& plan = result.plan();
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    const CellTotals& cell = result.totals().cells[i];
    for (const UndecidedTotal& each : cell.undecided_checks) {
      if (each.runs < cell.runs() || !mentioned.insert(each.name).second) continue;
      notes.push_back(
          Note("check_never_decided", formatted("no run checked {}; seed {}: {}", each.name,
                                                each.first.seed, each.first.sentence))
              .with("check", each.name)
              .with("seed", each.first.seed)
              .with("reason", each.first.code)
              .labelled(plan.cells.size() > 1 ? cell_label(plan, plan.cells[i]) : ""));
    }
  }
}

// Advises the author of a store that has answered requests, but has never stated a decision. See
// CellSpec::decided_line.
void mention_unstated_decisions(const SweepResult& result, std::vector<Note>& notes) {
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) {
    const std::string& line = result.plan().cells[i].decided_line;
    const CellTotals& cell = result.totals().cells[i];
    if (line.empty() || cell.decisions > 0 || cell.ok_operations == 0) continue;
    notes.push_back(
        {"no_decisions_stated",
         "no node stated a decision, so the data was judged only by the replies. If the nodes keep "
         "a log, this line where they apply an entry finds bugs much sooner: " +
             line});
    return;
  }
}

// Such a note of a cell becomes a reservation, which even a quiet sweep shows.
bool limits_verdict(const Note& note) { return note.code == "elections_only"; }

void mention_limits_of_cells(const SweepPlan& plan, std::vector<Note>& notes) {
  for (const CellSpec& cell : plan.cells) {
    for (const Note& note : cell.notes) {
      if (limits_verdict(note) && std::ranges::count(notes, note) == 0) notes.push_back(note);
    }
  }
}

void mention_program_notes(const SweepResult& result, std::vector<Note>& notes) {
  const CellTotals& sum = result.sum();
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) {
    const CellTotals& cell = result.totals().cells[i];
    // If the notes of a cell differ from those of the whole sweep, they name the cell.
    const bool is_common = cell.warnings == sum.warnings &&
                           cell.unused_files_and_patterns == sum.unused_files_and_patterns;
    for (Note note : program_notes(cell.warnings, cell.unused_files_and_patterns)) {
      if (!is_common) note = note.labelled(cell_label(result.plan(), result.plan().cells[i]));
      if (std::ranges::count(notes, note) == 0) notes.push_back(note);
    }
  }
}

// Starved runs are counted apart, because a sweep may hold in spite of them.
void mention_inconclusive_runs(const SweepResult& result, std::vector<Note>& notes) {
  const CellTotals& sum = result.sum();
  const auto mention = [&](NoteCode code, std::string_view label, std::uint64_t runs,
                           const ExampleRun& first) {
    Note note = Note(code, count_with_example(runs, first)).labelled(label);
    notes.push_back(note.with("runs", runs).with("seed", first.seed).with("reason", first.code));
  };
  if (sum.first_inconclusive) {
    mention("inconclusive_runs", "inconclusive", sum.inconclusive - sum.starved,
            *sum.first_inconclusive);
  }
  if (sum.first_starved)
    mention("starved_runs", "left out for too little work", sum.starved, *sum.first_starved);
  for (const ClaimTotal& each : sum.claims) {
    if (each.exempt == 0) continue;
    const std::string title = Claim{each.kind, each.name}.title();
    std::string text = formatted("exempt from {}: {}", title, counted(each.exempt, "run"));
    if (each.worst == ClaimState::exempt && each.first_with_worst)
      text += formatted(", first seed {}: {}", each.first_with_worst->seed,
                        each.first_with_worst->sentence);
    notes.push_back(Note("exempt_runs", text).with("runs", each.exempt).with("claim", title));
  }
}

// Whether another line of the output says why this claim does not pass.
bool is_told_elsewhere(const CellClaim& claim, const SweepResult& result) {
  const bool is_of_counted_run =
      claim.why->code == "claim_not_met" &&
      (!claim.example->variant.is_as_written || is_counted_violation(claim));
  const bool is_missed = claim.kind == ClaimKind::bound && claim.state == ClaimState::broken;
  return is_of_counted_run || is_missed || is_left_by_violations(claim, result) ||
         claim.kind == ClaimKind::determinism || claim.kind == ClaimKind::completion;
}

// Names each other claim that does not pass, with the first cell in which it does not.
void mention_claims(const SweepResult& result, std::vector<Note>& notes) {
  const SweepPlan& plan = result.plan();
  std::set<std::string> mentioned;
  for (const CellClaim& each : result.claims()) {
    if (each.passes() || is_told_elsewhere(each, result) || each.kind == ClaimKind::kept_failure ||
        !mentioned.insert(each.title()).second)
      continue;
    notes.push_back(each.why->labelled(
        each.cell && plan.cells.size() > 1 ? cell_label(plan, plan.cells[*each.cell]) : ""));
  }
}

// Returns "undecided: check liveness", unless the counted runs have a violation.
std::string unmet_claims_text(const SweepResult& result) {
  if (result.sum().violated > 0) return {};
  std::vector<std::string> titles;
  for (const CellClaim& each : result.claims()) {
    if (!each.passes() && verdict_of(each) == Verdict::inconclusive &&
        std::ranges::count(titles, visible(each.title())) == 0)
      titles.push_back(visible(each.title()));
  }
  return titles.empty() ? "" : "undecided: " + first_few(titles, 3);
}

void mention_cells_missing_bound(const SweepResult& result, std::vector<Note>& notes) {
  const SweepPlan& plan = result.plan();
  if (plan.is_single_scenario() || result.sum().runs_missing_bound == 0) return;
  std::vector<std::string> labels;
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    if (result.totals().cells[i].runs_missing_bound > 0)
      labels.push_back(cell_label(plan, plan.cells[i]));
  }
  notes.push_back(Note("cells_missed_bound",
                       formatted("{} of {} missed a bound: {}", with_commas(labels.size()),
                                 counted(plan.cells.size(), "cell"), first_few(labels)))
                      .with("cells", labels));
}

// Returns "count=3, seed 7", or only the seed if the sweep has one scenario.
std::string place_of(const ExampleRun& run, const SweepPlan& plan) {
  const CellSpec& cell = plan.cells[run.run % plan.cells.size()];
  return joined({plan.is_single_scenario() ? "" : visible(cell_label(plan, cell)),
                 formatted("seed {}", run.seed)});
}

bool ends_with_backlog(const CellTotals& cell) {
  return is_backlog(cell.open_operations, cell.invoked_operations);
}

// Counts the runs that did not simply hold, and tells of a backlog.
std::string remark_on(const CellTotals& cell) {
  const auto count = [](std::uint64_t runs, std::string_view what) {
    return runs == 0 ? "" : formatted("{} {}", with_commas(runs), what);
  };
  return joined({count(cell.violated, "violated"), count(cell.runs_missing_bound, "missed"),
                 count(cell.inconclusive, "inconclusive"),
                 ends_with_backlog(cell)
                     ? share_text(cell.open_operations, cell.invoked_operations) + " open"
                     : ""});
}

// Returns the cells with their settings and a remark, and without metrics.
GridTable bare_grid(const SweepResult& result, const auto& remark_of) {
  const SweepPlan& plan = result.plan();
  GridTable grid{plan.axis_names, {}};
  if (plan.labels_name_files()) grid.axes.insert(grid.axes.begin(), "file");
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    GridTable::Cell cell{plan.cells[i].values, {}, remark_of(i)};
    if (plan.labels_name_files()) cell.settings.insert(cell.settings.begin(), plan.cells[i].file);
    grid.cells.push_back(std::move(cell));
  }
  return grid;
}

GridTable grid_of(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  const Requests& requests = result.sum().metrics.requests;
  std::vector<std::string> names = plan.asked_metrics;
  if (names.empty() && requests.count() > 0) {
    for (const RequestMetric& each : {throughput_metric, p50_metric, p99_metric})
      names.emplace_back(each.info.name);
  }
  GridTable grid =
      bare_grid(result, [&](std::size_t cell) { return remark_on(result.totals().cells[cell]); });
  for (const std::string& name : names) {
    if (const std::size_t index = index_of(plan.metrics, name); index < plan.metrics.size())
      add_metrics(grid.metrics, {&plan.metrics[index], 1});
  }
  // Failed requests distort a latency, so they must stand beside it.
  if (requests.failed > 0 && std::ranges::any_of(grid.metrics, &Metric::is_latency))
    add_metrics(grid.metrics, {&plan.metrics[index_of(plan.metrics, failed_metric.info.name)], 1});
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    for (const Metric& metric : grid.metrics)
      grid.cells[i].values.push_back(result.totals().cells[i].metrics.estimate(
          plan.metrics, index_of(plan.metrics, metric.name)));
  }
  return grid;
}

// The line on the faults says so if they are random.
void add_span(const SweepPlan& plan, ResultTable& table) {
  std::vector<std::string> spans;
  for (const CellSpec& cell : plan.cells) {
    if (cell.profile.empty() && std::ranges::count(spans, span_text(cell)) == 0)
      spans.push_back(span_text(cell));
  }
  if (!spans.empty()) table.footnotes.push_back("the figures are of " + first_few(spans, 3));
}

// Whether metric_table() shows the metric with this index in SweepPlan::metrics.
bool is_worth_showing(const SweepResult& result, std::size_t index) {
  const SweepPlan& plan = result.plan();
  const Metric& metric = plan.metrics[index];
  if (std::ranges::count(plan.asked_metrics, metric.name) > 0) return true;
  if (metric.is_pooled() || metric.shown == MetricShown::on_request) return false;
  const MetricEstimate overall = result.sum().metrics.estimate(plan.metrics, index);
  return overall.runs != 0 && overall.value != WideSigned{metric.calm_value} << fine_bits;
}

}  // namespace

std::string verdict_word(const SweepResult& result) {
  return upper(leads_with_missed_bound(result) ? missed_word : name_of(result.verdict()));
}

std::string headline_claim(const SweepResult& result) {
  if (leads_with_missed_bound(result)) {
    const CellTotals& sum = result.sum();
    return formatted("{} ({}); {} of {} missed a bound", sum.first_missed_bound->sentence,
                     place_of(*sum.first_missed_bound, result.plan()),
                     with_commas(sum.runs_missing_bound), counted(sum.runs(), "run"));
  }
  std::string failures;
  for (const CorpusCase& each : result.part().corpus) {
    if (each.passes()) continue;
    failures +=
        "the corpus entry " + visible(each.file) +
        (each.result == CorpusResult::regression ? " violates a property; " : " is inconclusive; ");
  }
  if (failures.empty()) {
    const std::string unmet = unmet_claims_text(result);
    if (unmet.empty()) return failure_probability_claim(result);
    if (result.sum().conclusive_runs() == 0) return unmet;
    failures = unmet + "; ";
  }
  return formatted(
      "{}{} of {} violated", failures, with_commas(result.sum().violated),
      counted(result.sum().conclusive_runs(), result.part().corpus.empty() ? "run" : "new run"));
}

std::string standing_of(const SweepResult& result) {
  const ExitCode code = result.exit_code();
  if (code == ExitCode::interrupted) return "INCOMPLETE: it was interrupted";
  if (code == ExitCode::diverged) return "NOT DETERMINISTIC";
  if (code == ExitCode::held) return result.verdict() == Verdict::held ? "" : "as expected";
  return leads_with_missed_bound(result) || code == exit_code(result.verdict()) ? ""
                                                                                : "NOT AS EXPECTED";
}

bool is_counted_violation(const CellClaim& claim) {
  return verdict_of(claim) == Verdict::violated && claim.example;
}

bool is_left_by_violations(const CellClaim& claim, const SweepResult& result) {
  return claim.cell && claim.why->code == "claim_not_judged" &&
         result.totals().cells[*claim.cell].violated > 0;
}

std::string failure_share_text(const FailureKind& kind, const SweepResult& result) {
  const CellTotals& all = result.sum();
  const std::string share =
      formatted("{} of {}", with_commas(kind.runs), conclusive_runs_text(all));
  if (result.plan().is_grid()) return share;
  const Interval interval = failure_probability(kind.runs, all.conclusive_runs());
  return formatted("{} (95 % interval {} to {})", share, percent(interval.low, Bound::lower),
                   percent(interval.high, Bound::upper));
}

std::string safe_cells_sentence(const SweepResult& result) {
  constexpr std::size_t max_phrases = 6;
  if (!result.plan().is_grid() || result.sum().violated == 0) return {};
  const GridTable grid = bare_grid(
      result, [&](std::size_t cell) { return std::string(name_of(result.verdict_of_cell(cell))); });
  const auto cells = [&](Verdict verdict) {
    return grid.cells_with(name_of(verdict), max_phrases);
  };
  const std::string safe = cells(Verdict::held);
  if (safe.empty()) return formatted("Unsafe: {}. No cell has held.", cells(Verdict::violated));
  const std::string bound =
      lacks_random_faults(result)
          ? " with the scenario's own faults"
          : upper_bound_text(fewest_conclusive_runs(result, /*only_held=*/true), " in each");
  return formatted("Unsafe: {}. Safe so far: {}. These had no violation{}.",
                   cells(Verdict::violated), safe, bound);
}

ResultTable safety_map(const SweepResult& result) {
  if (!result.plan().is_grid() || result.sum().violated == 0) return {};
  const auto mark = [&](std::size_t index) {
    const CellTotals& cell = result.totals().cells[index];
    return cell.violated == 0 ? std::string(name_of(result.verdict_of_cell(index)))
                              : formatted("{}/{}", cell.violated, cell.conclusive_runs());
  };
  ResultTable map = bare_grid(result, mark).as_map("grid.csv");
  map.footnotes.emplace_back("an unsafe cell shows how many of its runs were violated");
  return map;
}

std::vector<Note> notes_of_cells(const SweepPlan& plan) {
  std::vector<LabelledNotes> notes;
  for (const CellSpec& cell : plan.cells) {
    // Each label takes a pass over all cells, and most cells have no note that needs one.
    notes.push_back({cell.notes.empty() ? "" : cell_label(plan, cell), cell.notes});
  }
  std::vector<Note> distinct = distinct_notes(notes);
  std::erase_if(distinct, limits_verdict);
  return distinct;
}

std::vector<Note> reservations(const SweepResult& result) {
  const CellTotals& sum = result.sum();
  std::vector<Note> notes;
  if (result.exit_code() != ExitCode::held &&
      std::ranges::count(result.totals().kinds, Liveness::name, &FailureKind::property) > 0)
    notes.push_back(weaker_liveness_note());
  mention_limits_of_cells(result.plan(), notes);
  mention_undecided_checks(result, notes);
  mention_unstated_decisions(result, notes);
  mention_program_notes(result, notes);
  if (sum.runs_with_idle_faults > 0) {
    notes.push_back(
        {"idle_faults",
         formatted("in {} of {}, a fault met no request, and so tested nothing that clients see",
                   with_commas(sum.runs_with_idle_faults), counted(sum.runs(), "run"))});
  }
  // The headline states either a missed bound or the failure probability. The other one goes here.
  if (leads_with_missed_bound(result)) {
    notes.push_back({"failure_probability", failure_probability_claim(result)});
  } else if (sum.first_missed_bound) {
    notes.push_back(
        {"bound_missed",
         "missed a bound: " + count_with_example(sum.runs_missing_bound, *sum.first_missed_bound)});
  }
  mention_inconclusive_runs(result, notes);
  mention_claims(result, notes);
  mention_cells_missing_bound(result, notes);
  return notes;
}

std::string faults_text(const SweepResult& result) {
  std::vector<FaultCount> kinds = result.sum().fired_faults;
  std::ranges::stable_sort(kinds, std::greater{}, &FaultCount::count);
  std::vector<std::string> counts;
  for (const FaultCount& each : kinds)
    counts.push_back(formatted("{} {}", each.kind, with_commas(each.count)));
  if (result.plan().has_random_faults()) {
    const bool has_own = std::ranges::any_of(result.plan().cells, &CellSpec::has_own_faults);
    return formatted("{}drawn from the profile {} (off: --profile none): {}",
                     has_own ? "the scenario's own, and others " : "", profile_name(result.plan()),
                     counts.empty() ? "none" : first_few(counts));
  }
  return formatted("{}; --profile default adds random ones",
                   counts.empty() ? "none" : "only the scenario's own: " + first_few(counts));
}

std::string extremes_sentence(const SweepResult& result) {
  if (result.plan().cells.size() < 2 || result.plan().asked_metrics.empty()) return {};
  GridTable grid = grid_of(result);
  if (grid.metrics.empty()) return {};
  std::erase_if(grid.cells, [](const GridTable::Cell& cell) { return cell.values[0].runs == 0; });
  const Metric& metric = grid.metrics[0];
  if (grid.cells.empty()) return formatted("No run has a value for {}.", metric.name);
  const auto [lowest, highest] = std::ranges::minmax_element(
      grid.cells, {}, [](const GridTable::Cell& cell) { return cell.values[0].value; });
  const auto value = [&](const GridTable::Cell& cell) {
    return estimate_words(metric.unit, cell.values[0]);
  };
  if (lowest->values[0].value == highest->values[0].value)
    return formatted("{} is {} in every cell that has a value.", metric.name, value(*lowest));
  return formatted("{} ranges from {} ({}) to {} ({}).", metric.name, value(*lowest),
                   visible(grid_label(grid.axes, lowest->settings)), value(*highest),
                   visible(grid_label(grid.axes, highest->settings)));
}

std::string exercised_text(const CellTotals& totals) {
  const Requests& requests = totals.metrics.requests;
  const std::string open =
      totals.open_operations == 0
          ? ""
          : formatted(", {} open at the end",
                      share_text(totals.open_operations, totals.invoked_operations));
  const std::string work =
      totals.tallies.commands.empty()
          ? formatted("{} operations ok ({} failed{})", with_commas(totals.ok_operations),
                      share_text(requests.failed, requests.count()), open)
          : counted(totals.invoked_operations, "command");
  return formatted("{} events, {}, {}, {} {}, {}, {} fired", with_commas(totals.events), work,
                   counted(totals.elections, "election"), with_commas(totals.crashes),
                   totals.crashes == 1 ? "crash" : "crashes",
                   counted(totals.dropped_messages, "drop"),
                   counted(totals.fired_fault_count, "fault"));
}

std::string outage_sentence(const SweepResult& result) {
  const CellTotals& sum = result.sum();
  const std::string leaderless =
      sum.runs_ending_in_failover == 0
          ? ""
          : formatted("{} ended without a leader, so failover_time is only a lower bound.",
                      counted(sum.runs_ending_in_failover, "run"));
  if (!sum.worst_outage) return leaderless;
  const std::string outages = formatted(
      "The longest outage of a run had a median of {} and a maximum of {} ({}).{}",
      rounded(sum.outages.quantile({1, 2})), rounded(sum.outages.max()),
      place_of(*sum.worst_outage, result.plan()),
      sum.runs_ending_in_outage == 0
          ? ""
          : formatted(" {} ended in an outage.", counted(sum.runs_ending_in_outage, "run")));
  return joined({outages, leaderless}, " ");
}

ResultTable outage_table(const CellTotals& totals) {
  ResultTable table{"outages"};
  Duration low{1};
  std::uint64_t runs_up_to_low = 0;
  while (runs_up_to_low < totals.rounded_outages.count() && low < Duration::max()) {
    const Duration high = rounded_up_outage(low + Duration{1});
    const std::uint64_t runs = totals.rounded_outages.count_up_to(high) - runs_up_to_low;
    if (runs > 0) {
      const std::string range = formatted("{} to {}", to_text(low), to_text(high));
      table.rows.push_back({{"range", "longest outage", range}, {"runs", "runs", runs}});
    }
    runs_up_to_low += runs;
    low = high;
  }
  return table;
}

ResultTable cell_table(const SweepResult& result, std::optional<std::size_t> full_rows) {
  const GridTable grid = grid_of(result);
  ResultTable table =
      full_rows ? grid.in_full(*full_rows, "grid.csv") : grid.for_terminal("grid.csv");
  if (result.sum().metrics.requests.failed > 0 &&
      std::ranges::any_of(grid.metrics, &Metric::is_latency))
    table.footnotes.emplace_back(failures_count);
  if (std::ranges::any_of(result.totals().cells, ends_with_backlog))
    table.footnotes.emplace_back(
        "the latencies omit most open requests; a large share of them is a sign of overload");
  if (!grid.metrics.empty()) add_span(result.plan(), table);
  return table;
}

ResultTable metric_table(const SweepResult& result, std::size_t max_cells) {
  const SweepPlan& plan = result.plan();
  ResultTable table;
  if (!plan.is_single_scenario() && !plan.asked_metrics.empty()) return table;
  for (std::size_t k = 0; k < plan.metrics.size(); ++k) {
    const Metric& metric = plan.metrics[k];
    if (!is_worth_showing(result, k)) continue;
    for (std::size_t i = 0; i < std::min(plan.cells.size(), max_cells); ++i) {
      const MetricEstimate value = result.totals().cells[i].metrics.estimate(plan.metrics, k);
      table.rows.push_back(
          {{"", "metric", i == 0 ? metric.name : ""},
           {"", plan.is_single_scenario() ? "" : "cell", cell_label(plan, plan.cells[i])},
           {"", "value", estimate_cell(metric.unit, value)},
           {"", "runs", value.runs}});
    }
  }
  table.add_caveats_of_cells();
  if (!table.rows.empty()) add_span(plan, table);
  return table;
}

std::string early_stop_text(const SweepPart& part) {
  const RunNumbering runs(part.plan);
  const std::string progress = with_commas(part.rows) + " of " + with_commas(runs.size(part.shard));
  switch (part.ended) {
    case SweepEnd::all_made:
      return {};
    case SweepEnd::covered:
      return progress + "; every coverage goal was reached";
    case SweepEnd::at_failure:
      return progress + (part.plan.fail_fast ? ": --fail-fast ended it at the first violation"
                                             : ": a malformed answer of a program ended it");
    case SweepEnd::time_over:
      return progress + ": time ran out";
    case SweepEnd::running:
    case SweepEnd::interrupted:
      break;
  }
  return progress + ": it was interrupted; --resume continues";
}

}  // namespace ballast
