// `ballast compare`: prints which value of a setting is better and by how much, or which cell of a
// grid to choose.
#include "sim/curve/compare.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/parse.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/pictures.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/variants.h"
#include "sim/curve/results/compare.h"
#include "sim/curve/upgrades.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/output/files/statistics.h"
#include "sim/output/page/page.h"
#include "sim/scenario/notes.h"
#include "sim/stored/formats.h"
#include "sim/trials/grid.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

bool have_same_faults(const std::vector<Scenario>& variants) {
  return std::ranges::all_of(variants, [&](const Scenario& each) {
    return each.length() == variants.front().length() &&
           to_json(each.faults) == to_json(variants.front().faults);
  });
}

bool ends_in_warmup(const Scenario& scenario) {
  return scenario.workload && scenario.workload->jobs &&
         scenario.length() - scenario.workload->earliest_start() <=
             scenario.workload->jobs->warmup_time();
}

Note note_on(const Metric& metric, const MetricValue& inexact) {
  return Note(inexact.code,
              formatted("in some runs, {} {}: {}", metric.name,
                        inexact.is_observed() ? "is only a lower limit" : "was not observed",
                        why_inexact(inexact)))
      .with("metric", metric.name);
}

// Warns of what casts doubt on the figures. `totals` has an element for each scenario.
void warn_of_scenarios(const VariantGrid& grid, const std::vector<const VariantTotals*>& totals,
                       Result& result) {
  const std::vector<Scenario>& variants = grid.scenarios;
  const std::vector<std::string> labels = grid.labels();
  std::vector<LabelledNotes> notes;
  for (std::size_t v = 0; v < variants.size(); ++v) {
    std::vector<Note> own = notes_of(variants[v]);
    if (totals[v]->with_idle_faults > 0)
      own.push_back(
          {"idle_faults", "a fault met no request, and so tested nothing that clients see"});
    for (const Metric& metric : metrics_for(variants[v])) {
      const auto inexact = totals[v]->inexact.find(metric.name);
      if (inexact == totals[v]->inexact.end()) continue;
      const std::vector<Metric>& asked = variants[v].asked_metrics;
      if (index_of(asked, metric.name) < asked.size() ||
          (metric.is_guardrail && inexact->second.is_observed()))
        own.push_back(note_on(metric, inexact->second));
    }
    if (ends_in_warmup(variants[v])) {
      const ChosenJobModel& jobs = variants[v].workload->jobs;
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
  std::vector<std::string> paths;
  for (const GridAxis& axis : grid.axes) paths.push_back(axis.path);
  if (const auto mixed = transport_warning(variants, labels, joined(paths)))
    result.warnings.push_back(*mixed);
  if (paths.front() == "file" && !have_same_faults(variants))
    result.warnings.push_back(
        {"files_differ", "the files differ in their faults or their duration"});
}

// Warns of the first run that did not end as expected, and returns the worst exit code of the runs.
// The variant is called `label` in the warning's data, and `name` in its sentence.
ExitCode warn_of_runs(const std::string& label, const std::string& name, const SeedList& seeds,
                      const VariantTotals& runs, Result& result) {
  ExitCode code = ExitCode::held;
  for (std::size_t s = 0; s < seeds.size(); ++s) {
    const RunVerdict& end = runs.verdicts[s];
    const ExitCode of_run = end.exit_code;
    if (of_run == ExitCode::held) continue;
    if (std::exchange(code, worse(code, of_run)) != ExitCode::held) continue;
    const std::string why = end.why.empty() ? "the verdict is not the expected one" : end.why;
    Note warning("unexpected_verdict", formatted("with {}, seed {}: {}", name, seeds[s], why));
    warning.with("variant", label).with("seed", seeds[s]).with("verdict", end.verdict);
    if (!end.reason_code.empty()) warning.with("reason", end.reason_code);
    result.warnings.push_back(std::move(warning));
  }
  return code;
}

// Repeats a few seeds with ordered links. Order can only delay a message, so a variant that gains
// from it suffers from reordering.
void note_reordering(const std::vector<Scenario>& variants, const GridAxis& axis, WorkerPool& pool,
                     Result& result) {
  for (std::size_t v = 0; v < variants.size(); ++v) {
    const std::optional<Scenario> ordered = without_reordering(variants[v]);
    if (!ordered) continue;
    const PairedComparison pair =
        compare_variants({variants[v], *ordered}, parse_metrics("throughput,p50,p99", variants),
                         SeedList::parse("1..3"), {95, 100}, pool);
    for (const MetricComparison& each : pair.metrics) {
      const WideSigned before = each.values[0].value;
      const Difference gain =
          each.metric.higher_is_better ? each.between(1, 0) : each.between(0, 1);
      if (before <= 0 || gain.higher < gain.estimate.runs) continue;
      const auto percent = static_cast<std::int64_t>(gain.estimate.value * 100 / before);
      if (percent < 10) continue;
      result.notes.push_back(
          reordering_note(formatted("its {} is {} % better", each.metric.name, percent))
              .labelled(axis.values[v]));
      break;
    }
  }
}

// Each model is followed by its real product. The question is then not which one wins.
std::string agreement(const GridAxis& axis, const PairedComparison& compared) {
  std::vector<std::string> sentences;
  for (std::size_t model = 0; model < axis.values.size(); model += 2) {
    std::vector<std::string> names;
    for (const RequestMetric& each : {failed_metric, p50_metric, p99_metric})
      names.emplace_back(each.info.name);
    std::erase_if(names, [&](const std::string& name) {
      const std::vector<MetricEstimate>& values = compared.of(name).values;
      const WideSigned real = values[model + 1].value, off = values[model].value - real;
      return std::max(off, -off) <= real / 5;
    });
    sentences.push_back(formatted("The model of {} {} the real proxy in {}.", axis.values[model],
                                  names.empty() ? "is within 20 % of" : "is more than 20 % off",
                                  names.empty() ? "failed, p50 and p99" : enumerated(names)));
  }
  return joined(sentences, " ");
}

// What both kinds of comparison need to run.
struct ComparisonSetup {
  VariantGrid grid;
  std::vector<Metric> known;  // These are all metrics of the scenarios, and those that were asked.
  std::vector<Metric> asked;
  Ratio confidence;
};

// Returns the seeds of --seeds, or else at least `usual` ones, and as many as a winner needs.
SeedList seeds_for(const Arguments& arguments, std::uint64_t usual, const ComparisonSetup& setup) {
  const std::uint64_t needed =
      seeds_needed(setup.grid.scenarios.size(), for_all(setup.confidence, 2));
  SeedList seeds = seeds_of(arguments, formatted("1..{}", std::max(usual, needed)));
  if (seeds.size() < 2) {
    throw UsageError{ErrorCode::wrong_value,
                     "--seeds: one seed shows no variation; expected two or more, such as 1..10"};
  }
  return seeds;
}

void describe_method(const ComparisonSetup& setup, const SeedList& seeds, bool without_warmup,
                     Result& result) {
  result.title = setup.grid.scenarios.front().name;
  result.method =
      formatted("seeds {}, {} intervals{}", seeds.text(), percent_text(setup.confidence),
                without_warmup ? ", without the warm-up" : "");
  result.data.push_back({"seeds", seeds.text()});
}

// Compares the values of one axis in all metrics. `has_real` says that each is a model followed by
// its real product.
ExitCode compare_values(const ComparisonSetup& setup, const SeedList& seeds, bool has_real,
                        WorkerPool& pool, Result& result) {
  const std::vector<Scenario>& variants = setup.grid.scenarios;
  const GridAxis& axis = setup.grid.axes.front();
  const PairedComparison compared =
      compare_variants(variants, setup.known, seeds, setup.confidence, pool);
  result = comparison_result(axis, compared, setup.asked);
  if (has_real) {
    result.headline = agreement(axis, compared);
    std::erase_if(result.warnings,
                  [](const Note& each) { return each.code == "winner_has_drawback"; });
  }
  describe_method(setup, seeds, compared.without_warmup, result);
  note_reordering(variants, axis, pool, result);
  std::vector<const VariantTotals*> totals;
  for (const VariantTotals& each : compared.variants) totals.push_back(&each);
  warn_of_scenarios(setup.grid, totals, result);
  ExitCode code = ExitCode::held;
  for (std::size_t v = 0; v < variants.size(); ++v)
    code = worse(
        code, warn_of_runs(axis.values[v], value_in_sentence(axis, v), seeds, *totals[v], result));
  return code;
}

// Adds the bounds of --require to those that the scenarios expect.
ChoiceQuestion read_question(const Arguments& arguments, ComparisonSetup& setup) {
  ChoiceQuestion question{.metrics = setup.asked, .confidence = setup.confidence};
  if (question.metrics.empty()) question.metrics = {p99_metric.metric()};
  const std::vector<Requirement> required =
      parse_requirements("--require", arguments.all("--require"), setup.grid.scenarios);
  for (Scenario& scenario : setup.grid.scenarios) {
    if (!scenario.expect && required.empty()) continue;
    if (!scenario.expect) scenario.expect = ExpectSpec{};
    std::vector<Requirement>& bounds = scenario.expect->bounds;
    bounds.insert(bounds.end(), required.begin(), required.end());
    for (const Requirement& each : bounds) {
      add_metrics(question.metrics, {&each.metric, 1});
      ask_for_metrics(scenario, {&each.metric, 1});
    }
  }
  question.named_count = question.metrics.size();
  add_metrics(question.metrics, std::array{failed_metric.metric()});
  for (const Metric& each : setup.known) {
    if (each.is_guardrail) add_metrics(question.metrics, {&each, 1});
  }
  if (!arguments.has("--may-miss")) return question;
  const std::optional<Ratio> share = parse_ratio(arguments.text("--may-miss")).value;
  if (!share || share->numerator >= share->denominator)
    reject_value("--may-miss", arguments.text("--may-miss"), "a share below 100%, such as 5%");
  question.may_miss = *share;
  return question;
}

// A grid is expected to have bad cells. So the exit code reports a violation in any cell, but
// inconclusive runs only if there is no choice, and the closest setting has no other misses.
ExitCode choose_setting(const ComparisonSetup& setup, const ChoiceQuestion& question,
                        const SeedList& seeds, WorkerPool& pool, Result& result) {
  const std::vector<Scenario>& variants = setup.grid.scenarios;
  const Choice choice = choose(variants, question, seeds, pool);
  result = choice_result(setup.grid, question, choice);
  describe_method(setup, seeds, choice.settings.front().first.without_warmup, result);
  std::vector<const VariantTotals*> totals;
  for (const Choice::Setting& each : choice.settings) totals.push_back(&each.first.variants[0]);
  warn_of_scenarios(setup.grid, totals, result);
  ExitCode code = choice.chosen ? ExitCode::held : ExitCode::inconclusive;
  if (choice.closest &&
      choice.settings[*choice.closest].latest().variants[0].runs_missing_bound() > 0)
    code = ExitCode::too_slow;
  const std::vector<std::string> labels = setup.grid.labels();
  for (std::size_t v = 0; v < variants.size(); ++v) {
    const Choice::Setting& setting = choice.settings[v];
    const VariantTotals& runs = setting.latest().variants[0];
    if (!runs.is_violated() && v != choice.chosen && v != choice.closest) continue;
    const std::vector<GridAxis>& axes = setup.grid.axes;
    const std::string name = axes.size() == 1 ? value_in_sentence(axes.front(), v) : labels[v];
    const ExitCode of_runs =
        warn_of_runs(labels[v], name, setting.fresh ? choice.fresh_seeds : seeds, runs, result);
    if (runs.is_violated()) code = worse(code, of_runs);
  }
  return code;
}

std::string default_directory(const VariantGrid& grid, const std::string& file) {
  std::string name = "compare";
  for (const GridAxis& axis : grid.axes) name += "-" + axis.path.substr(axis.path.rfind('.') + 1);
  return in_results(stem_of(file) + "/" + folder_name(name));
}

ExitCode execute_compare(const Arguments& arguments) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::uint32_t jobs = jobs_of(arguments);
  ComparisonSetup setup{load_variants(arguments), {}, {}, {95, 100}};
  const std::vector<Scenario>& variants = setup.grid.scenarios;
  setup.known = metrics_for_all(variants);
  setup.asked = parse_metrics(arguments.text("--metrics"), variants);
  add_metrics(setup.known, setup.asked);
  for (Scenario& each : setup.grid.scenarios) ask_for_metrics(each, setup.asked);
  if (variants.front().statistics) setup.confidence = variants.front().statistics->confidence;
  const bool is_grid = setup.grid.axes.size() > 1;
  std::optional<ChoiceQuestion> question;
  if (is_grid || arguments.has("--require") || arguments.has("--may-miss"))
    question = read_question(arguments, setup);
  const SeedList seeds = seeds_for(arguments, question ? 20 : 10, setup);
  const bool plot = arguments.has("--plot");
  std::string out = arguments.text("--out");
  if (plot && out.empty()) out = default_directory(setup.grid, files.front());
  std::optional<ResultDirectory> directory;
  if (!out.empty()) directory.emplace(out, files);

  const std::uint64_t begun = wall_milliseconds();
  catch_interrupts();
  WorkerPool pool(jobs_or_default(jobs, variants));
  Result result;
  const bool has_real = !arguments.has("--vary") && variants.size() > files.size();
  ExitCode code = question ? choose_setting(setup, *question, seeds, pool, result)
                           : compare_values(setup, seeds, has_real, pool, result);
  result.data.push_back({"format", present_formats.sweep});
  if (directory) {
    const std::string picture = is_grid ? "heat" : question ? "metrics" : "compare";
    directory->write("summary.json", result_json(result));
    directory->write("compare.csv", table_csv(result.tables.front()));
    directory->write("report.html", result_page(result, formatted("plots/{}.svg", picture)));
    directory->commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
    const std::string results = visible(directory->path());
    result.next = {{"results", results}, {"page", results + "/report.html"}};
    code = worse(code, add_picture(result, directory->path(), picture, plot));
  }
  return show_result(result, arguments, code);
}

}  // namespace

CommandSpec compare_spec() {
  return {
      "compare",
      "Say which file or setting is better, on the same requests",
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
      "significantly better than each other value, and does not fail significantly more.\n"
      "The list may go on with another PATH=. Each value still changes only its own setting.\n"
      "The configuration of a proxy is read as by the command import.\n\n"
      "With several --vary, or with --require, the command chooses a setting: of those that meet\n"
      "the bounds, the best by the first metric. It confirms the choice with three times as many\n"
      "fresh seeds, and reports those figures. The bounds of the scenario's expect count too. The\n"
      "exit code is 3 if no setting meets them.",
      {files_option,
       {"--vary", "PATH=A,B,C",
        "A setting to vary in a single file, and its values; repeat it for a grid",
        Occurs::any_number},
       require_option,
       {"--may-miss", "SHARE", "The share of a setting's runs that may miss; default 0%"},
       {"--seeds", "A..B",
        "Two or more seeds; default 1..10, 1..20 to choose, or what a winner needs"},
       {"--metrics", "A,B,C",
        "Show only these metrics, and decide by the first; default all, and p99"},
       {"--plot", "", "Draw the metrics with their intervals, or a heat map of a grid"},
       {"--out", "DIR", "Save the comparison here; with --plot, default a folder in results/"},
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       color_option,
       json_option},
      execute_compare};
}

}  // namespace ballast
