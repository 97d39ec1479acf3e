// `ballast compare`: prints which value of a setting is better and by how much, or which cell of a
// grid to choose.
#include "sim/curve/compare.h"

#include <algorithm>
#include <tuple>

#include "sim/base/text.h"
#include "sim/command/cells.h"
#include "sim/command/metric_options.h"
#include "sim/command/study.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/variants.h"
#include "sim/curve/upgrades.h"
#include "sim/output/files/statistics.h"
#include "sim/output/grid_table.h"
#include "sim/scenario/notes.h"
#include "sim/trials/settling.h"

namespace ballast {
namespace {

struct ComparisonSetup {
  VariantGrid grid;
  std::vector<Metric> known = {};  // These are all metrics of the scenarios, also the asked ones.
  std::vector<Metric> asked = {};
  Ratio confidence = {95, 100};
  SeedList seeds = {};
};

bool ends_in_warmup(const Scenario& scenario) {
  return scenario.workload && scenario.workload->jobs &&
         scenario.length() - scenario.workload->earliest_start() <=
             scenario.workload->jobs->warmup_time();
}

// Says when the measured requests begin and end.
std::pair<Time, Duration> span_of(const CellPlan& plan) {
  const Scenario& s = plan.scenario;
  return {s.measured_from(), s.workload ? s.workload->stop.value_or(s.length()) : s.length()};
}

// Warns of what casts doubt on the figures. `totals` has an element for each scenario.
void warn_of_scenarios(const VariantGrid& grid, const std::vector<CellTotals>& totals,
                       Result& result) {
  const std::vector<std::string> labels = grid.labels();
  std::vector<LabelledNotes> notes;
  for (std::size_t v = 0; v < labels.size(); ++v) {
    const Scenario& scenario = grid.plans[v].scenario;
    std::vector<Note> own = grid.plans[v].spec.notes;
    if (totals[v].runs_with_idle_faults > 0)
      own.push_back(
          {"idle_faults", "a fault met no request, and so tested nothing that clients see"});
    for (const auto& [metric, runs, first] : totals[v].inexact_metrics) {
      own.push_back(Note(NoteCode::received(first.code),
                         formatted("in some runs, {} is not exact: {}", metric, first.sentence))
                        .with("metric", metric));
    }
    if (ends_in_warmup(scenario)) {
      const ChosenJobModel& jobs = scenario.workload->jobs;
      own.push_back(
          {"ends_in_warmup",
           formatted(
               "the run ends within {}.warmup, so it has no metrics of {}; lengthen the duration",
               jobs.path(), jobs.name()),
           "duration"});
    }
    notes.push_back({labels[v], own});
  }
  std::ranges::move(distinct_notes(notes), std::back_inserter(result.warnings));
  const auto differs = [&first = grid.plans.front()](const CellPlan& each) {
    return span_of(each) != span_of(first) ||
           to_json(each.scenario.faults) != to_json(first.scenario.faults);
  };
  if (grid.axes.size() == 1 && grid.axes[0].path == "file" &&
      std::ranges::any_of(grid.plans, differs))
    result.warnings.push_back(
        {"files_differ", "the files differ in their faults or in the span that they measure"});
}

// Returns the exit code of a variant's claims, and warns of the first that does not pass. The table
// tells of missed bounds, and they count only for the variant that `is_answer`.
ExitCode judge_variant(const VariantGrid& grid, std::size_t variant, const CellTotals& totals,
                       bool is_answer, Result& result) {
  const CellSpec& spec = grid.plans[variant].spec;
  std::vector<CellClaim> claims = claims_of_cell(spec, totals);
  if (spec.expect == Verdict::violated) claims.push_back(expect_violation(claims, false));
  const ExitCode with_bounds = exit_code_of_all(claims);
  std::erase_if(claims, [](const CellClaim& each) {
    return each.passes() || exit_code_of(each) == ExitCode::too_slow;
  });
  if (!claims.empty() && totals.runs() > 0) {
    const ExitCode worst = exit_code_of_all(claims);
    const CellClaim& claim = *std::ranges::find(claims, worst, &exit_code_of);
    const std::string label = grid.labels()[variant];
    const std::string name =
        grid.axes.size() == 1 ? value_in_sentence(grid.axes[0], variant) : label;
    Note warning("unexpected_verdict", formatted("with {}: {}", name, claim.why->message));
    warning.with("variant", label).with("verdict", verdict_of(claim));
    if (claim.example)
      warning.with("seed", claim.example->seed).with("reason", claim.example->code);
    result.warnings.push_back(std::move(warning));
  }
  return is_answer ? with_bounds : exit_code_of_all(claims);
}

// Repeats a few seeds with ordered links. Order can only delay a message, so a variant that gains
// from it suffers from reordering.
void note_reordering(const VariantGrid& grid, Trials& trials, Result& result) {
  for (std::size_t v = 0; v < grid.plans.size(); ++v) {
    std::vector<CellPlan> sides(2, grid.plans[v]);
    const std::optional<Scenario> ordered = without_reordering(sides[0].scenario);
    if (!ordered) continue;
    sides[1].scenario = *ordered;
    sides[1].describe();
    const PairedComparison pair =
        compare_variants(sides, parse_metrics("throughput,p50,p99", {&*ordered, 1}),
                         SeedList::parse("1..3"), {95, 100}, trials);
    for (const MetricComparison& each : pair.metrics) {
      const WideSigned before = each.values[0].value;
      const Difference gain =
          each.metric.higher_is_better ? each.between(1, 0) : each.between(0, 1);
      if (before <= 0 || gain.higher < gain.estimate.runs) continue;
      const auto percent = static_cast<std::int64_t>(gain.estimate.value * 100 / before);
      if (percent < 10) continue;
      result.notes.push_back(
          reordering_note(formatted("its {} is {} % better", each.metric.name, percent))
              .labelled(grid.axes[0].values[v]));
      break;
    }
  }
}

// Each model is followed by its real product. The question is then not which one wins.
std::string agreement(const GridAxis& axis, const PairedComparison& compared) {
  std::vector<std::string> sentences;
  for (std::size_t model = 0; model < axis.values.size(); model += 2) {
    std::vector<std::string> names;
    for (const RequestMetric& each : {failed_metric, p50_metric, p99_metric}) {
      const std::vector<MetricEstimate>& values = compared.of(each.info.name).values;
      const WideSigned real = values[model + 1].value, off = values[model].value - real;
      if (std::max(off, -off) > real / 5) names.emplace_back(each.info.name);
    }
    sentences.push_back(formatted("The model of {} {} the real proxy in {}.", axis.values[model],
                                  names.empty() ? "is within 20 % of" : "is more than 20 % off",
                                  names.empty() ? "failed, p50 and p99" : enumerated(names)));
  }
  return joined(sentences, " ");
}

// Returns the seeds of --seeds, or else at least `usual` ones, and as many as a winner needs.
SeedList seeds_for(const Arguments& arguments, std::uint64_t usual, const ComparisonSetup& setup) {
  const std::uint64_t needed = seeds_needed(setup.grid.plans.size(), for_all(setup.confidence, 2));
  SeedList seeds = seeds_of(arguments, formatted("1..{}", std::max(usual, needed)));
  if (seeds.size() < 2) {
    throw UsageError{ErrorCode::wrong_value,
                     "--seeds: one seed shows no variation; expected two or more, such as 1..10"};
  }
  return seeds;
}

void describe_method(const ComparisonSetup& setup, std::span<const CellTotals> totals,
                     Result& result) {
  const CellSpec& first = setup.grid.plans.front().spec;
  const auto has_same_span = [&](const CellPlan& each) {
    return span_of(each) == span_of(setup.grid.plans.front());
  };
  result.title = first.name;
  result.method =
      formatted("seeds {}, {} intervals of {}", setup.seeds.text(), percent_text(setup.confidence),
                std::ranges::all_of(setup.grid.plans, has_same_span) ? span_text(first)
                : first.warmup                                       ? "the steady state"
                                                                     : "different spans");
  result.data.push_back({"seeds", setup.seeds.text()});
  std::vector<ResultRow>& values = result.tables.front().rows;
  for (std::size_t v = 0; v < values.size(); ++v)
    std::ranges::move(span_columns(setup.grid.plans[v].spec, totals[v]),
                      std::back_inserter(values[v]));
}

// Compares the values of one axis in all metrics.
ExitCode compare_values(const ComparisonSetup& setup, Trials& trials, Result& result) {
  const VariantGrid& grid = setup.grid;
  const PairedComparison compared =
      compare_variants(grid.plans, setup.known, setup.seeds, setup.confidence, trials);
  std::size_t best = 0;
  std::tie(result, best) = comparison_result(grid.axes.front(), compared, setup.asked);
  if (grid.has_real) result.headline = agreement(grid.axes.front(), compared);
  describe_method(setup, compared.variants, result);
  note_reordering(grid, trials, result);
  warn_of_scenarios(grid, compared.variants, result);
  ExitCode code = ExitCode::held;
  for (std::size_t v = 0; v < grid.plans.size(); ++v)
    code = worse(code, judge_variant(grid, v, compared.variants[v], v == best, result));
  return code;
}

ChoiceQuestion question_of(const ComparisonSetup& setup, Ratio may_miss) {
  ChoiceQuestion question{setup.asked, 0, may_miss, setup.confidence};
  if (question.metrics.empty()) question.metrics = {p99_metric.metric()};
  for (const CellPlan& plan : setup.grid.plans) {
    if (!plan.scenario.expect) continue;
    for (const Requirement& each : plan.scenario.expect->bounds)
      add_asked_metric(question.metrics, each.metric);
  }
  question.named_count = question.metrics.size();
  add_metrics(question.metrics, std::array{failed_metric.metric()});
  for (const Metric& each : setup.known) {
    if (each.guards(question.metrics[0])) add_metrics(question.metrics, {&each, 1});
  }
  return question;
}

// A grid is expected to have bad cells. So the exit code reports a violation in any cell, and the
// other claims only of the closest setting, if there is no choice.
ExitCode choose_setting(const ComparisonSetup& setup, const ChoiceQuestion& question,
                        Trials& trials, Result& result) {
  const Choice choice = choose(setup.grid.plans, question, setup.seeds, trials);
  result = choice_result(setup.grid, question, choice);
  std::vector<CellTotals> totals;
  for (const Choice::Setting& each : choice.settings) totals.push_back(each.first.variants[0]);
  describe_method(setup, totals, result);
  warn_of_scenarios(setup.grid, totals, result);
  ExitCode code = choice.chosen || choice.closest ? ExitCode::held : ExitCode::inconclusive;
  for (std::size_t v = 0; v < totals.size(); ++v) {
    const CellTotals& runs = choice.settings[v].latest().variants[0];
    if (runs.violated == 0 && v != choice.chosen && v != choice.closest) continue;
    const ExitCode own = judge_variant(setup.grid, v, runs, v == choice.closest, result);
    if (v != choice.chosen) code = worse(code, own);
  }
  return code == ExitCode::held && !choice.chosen ? ExitCode::inconclusive : code;
}

ExitCode execute_compare(const Arguments& arguments) {
  ComparisonSetup setup{load_variants(arguments, GridAxis::max_cells)};
  std::vector<CellPlan>& plans = setup.grid.plans;
  if (setup.grid.axes.empty()) {
    throw UsageError{ErrorCode::missing_argument,
                     "give several files, or one file and --vary PATH=A,B,C"};
  }
  std::vector<std::string> varied;
  for (const GridAxis& axis : setup.grid.axes) {
    varied.push_back(axis.path.substr(axis.path.rfind('.') + 1));
    if (axis.values.size() > 1) continue;
    throw UsageError{ErrorCode::wrong_value,
                     formatted("--vary {}: got one value; expected two or more", axis.path)};
  }
  setup.asked = ask_of_cells(plans, arguments.text("--metrics"), arguments.all("--require"));
  for (std::size_t v = 0; setup.grid.has_real && v < plans.size(); ++v) plans[v].describe();
  if (!setup.grid.has_real) share_defaults(plans);
  const std::vector<Scenario> scenarios = scenarios_of(plans);
  setup.known = metrics_for_all(scenarios);
  if (scenarios.front().statistics) setup.confidence = scenarios.front().statistics->confidence;
  const bool is_grid = varied.size() > 1;
  const bool chooses = is_grid || arguments.has("--require") || arguments.has("--may-miss");
  const ChoiceQuestion question = question_of(setup, may_miss_of(arguments));
  setup.seeds = seeds_for(arguments, chooses ? 20 : 10, setup);

  Study study(arguments, scenarios,
              {arguments.all("FILES"), "compare", joined(varied, "-"), arguments.has("--plot")});
  try {
    settle(plans, setup.seeds.size(), study.trials());
  } catch (const Cancelled&) {  // NOLINT(bugprone-empty-catch): the result then has no runs.
  }
  Result result;
  const ExitCode code = chooses ? choose_setting(setup, question, study.trials(), result)
                                : compare_values(setup, study.trials(), result);
  return study.finish(result, code, result.tables.front(),
                      is_grid   ? "heat"
                      : chooses ? "metrics"
                                : "compare",
                      arguments.has("--plot"));
}

}  // namespace

CommandSpec compare_spec() {
  return {
      "compare", "Say which file or setting is better, on the same requests",
      "Examples:\n"
      "  ballast compare scenarios/quick/balancing_equal.json --vary "
      "policy=random,round_robin,least_loaded\n"
      "  ballast compare FILE --vary policy=random,least_loaded --metrics p99,throughput --plot\n"
      "  ballast compare FILE --vary nodes.endpoint.count=8:12:1 --seeds 1..50 --json\n"
      "  ballast compare FILE --vary retries=2,0,queue_limit=20\n"
      "  ballast compare FILE --vary heartbeat=50ms,100ms --vary election_timeout=500ms,1s,2s \\\n"
      "    --require 'failover_time<3s' --metrics elections\n"
      "  ballast compare haproxy.cfg new.cfg --log access.log --fault kill\n\n"
      "Every value runs with every seed. A seed produces the same requests under each value\n"
      "(common random numbers), so differences are taken seed by seed. Values are written as for\n"
      "sweep --vary. The last part of a path is enough if it is unambiguous. The winner is\n"
      "significantly better than each other value, and not worse in failures or outages.\n"
      "The list may go on with another PATH=. Each value still changes only its own setting.\n"
      "The configuration of a proxy is read as by the command import.\n\n"
      "With several --vary, or with --require, the command chooses a setting: of those that meet\n"
      "the bounds, the best by the first metric. It confirms the choice with three times as many\n"
      "fresh seeds, and reports those figures. The bounds of the scenario's expect count too. The\n"
      "exit code is 3 if no setting meets them.",
      with_study_options(
          {files_option,
           {"--vary", "PATH=A,B,C",
            "A setting to vary in a single file, and its values; repeat it for a grid",
            Occurs::any_number},
           require_option,
           may_miss_option,
           {"--seeds", "A..B",
            "Two or more seeds; default 1..10, 1..20 to choose, or what a winner needs"},
           {"--metrics", "A,B,C",
            "Show only these metrics, and decide by the first; default all, and p99"},
           {"--plot", "", "Draw the metrics with their intervals, or a heat map of a grid"},
           profile_option}),
      execute_compare};
}

}  // namespace ballast
