// `ballast compare`: prints which value of a setting is better, and by how much.
#include "sim/curve/compare.h"

#include <algorithm>
#include <cctype>

#include "sim/base/escape.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/pictures.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/results/compare.h"
#include "sim/curve/upgrades.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/output/files/statistics.h"
#include "sim/output/page/page.h"
#include "sim/run/metrics.h"
#include "sim/scenario/notes.h"
#include "sim/trials/grid.h"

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
         scenario.length() - scenario.workload->start <= scenario.workload->jobs->warmup_time();
}

// Warns, among other things, of the first run of each variant that did not end as expected.
ExitCode warn_of_runs(const std::vector<Scenario>& variants, const GridAxis& axis,
                      const SeedList& seeds, const PairedComparison& compared, Result& result) {
  std::vector<LabelledNotes> notes;
  for (std::size_t v = 0; v < variants.size(); ++v) {
    std::vector<Note> own = notes_of(variants[v]);
    if (compared.variants[v].with_idle_faults > 0)
      own.push_back(
          {"idle_faults", "a fault met no request, and so tested nothing that clients see"});
    if (compared.variants[v].has_incomplete_final_reads)
      own.push_back(incomplete_final_reads_note());
    if (ends_in_warmup(variants[v])) {
      const ChosenJobModel& jobs = variants[v].workload->jobs;
      own.push_back(
          {"ends_in_warmup",
           formatted(
               "the run ends within {}.warmup, so it has no metrics of {}; lengthen the duration",
               jobs.path(), jobs.name()),
           "duration"});
    }
    notes.push_back({axis.values[v], own});
  }
  result.warnings = distinct_notes(notes);
  if (const auto mixed = transport_warning(variants, axis.values, axis.path))
    result.warnings.push_back(*mixed);
  if (axis.path == "file" && !have_same_faults(variants))
    result.warnings.push_back(
        {"files_differ", "the files differ in their faults or their duration"});
  ExitCode code = ExitCode::held;
  for (std::size_t v = 0; v < variants.size(); ++v) {
    bool warned = false;
    for (std::size_t s = 0; s < seeds.size(); ++s) {
      const RunVerdict& end = compared.variants[v].verdicts[s];
      const ExitCode of_run = exit_code(variants[v].expect, end.verdict, end.as_expected);
      code = worse(code, of_run);
      if (of_run == ExitCode::held || std::exchange(warned, true)) continue;
      Note warning("unexpected_verdict",
                   formatted("{}, seed {}: {}", axis.values[v], seeds[s], end.why));
      warning.with("variant", axis.values[v]).with("seed", seeds[s]).with("verdict", end.verdict);
      if (!end.reason_code.empty()) warning.with("reason", end.reason_code);
      result.warnings.push_back(std::move(warning));
    }
  }
  return code;
}

// Repeats a few seeds with ordered links. Order can only delay a message, so a variant that gains
// from it suffers from reordering.
void note_reordering(const std::vector<Scenario>& variants, const GridAxis& axis,
                     const std::vector<Metric>& known, Trials& trials, Result& result) {
  for (std::size_t v = 0; v < variants.size(); ++v) {
    const std::optional<Scenario> ordered = without_reordering(variants[v]);
    if (!ordered) continue;
    const PairedComparison pair =
        compare_variants({variants[v], *ordered}, parse_metrics("throughput,p50,p99", known),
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
              .labelled(axis.values[v]));
      break;
    }
  }
}

// Each model is followed by its real product. The question is then not which one wins.
std::string agreement(const GridAxis& axis, const PairedComparison& compared) {
  std::vector<std::string> sentences;
  for (std::size_t model = 0; model < axis.values.size(); model += 2) {
    std::vector<std::string> names{"failed", "p50", "p99"};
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

// Returns the path of a value of --vary that begins another setting, as in "PATH=A", or else "".
std::string own_path(const std::string& value) {
  const auto end = std::ranges::find_if_not(value, [](unsigned char each) {
    return std::isalnum(each) != 0 || each == '_' || each == '.' || each == '-';
  });
  return end != value.end() && *end == '=' ? std::string(value.begin(), end) : "";
}

// Loads the values of --vary, or the files. `axis` receives their names.
std::vector<Scenario> load_values(const Arguments& arguments, GridAxis& axis) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  const bool has_sides = files.size() > 1 || loader->has_real();
  if (has_sides == arguments.has("--vary"))
    throw UsageError{ErrorCode::missing_argument,
                     "give either several files, or one file and --vary PATH=A,B,C"};
  std::vector<Scenario> variants;
  if (has_sides) {
    axis.path = "file";
    for (const std::string& file : files) {
      variants.push_back(loader->load(scenario_options(arguments, file), nullptr));
      axis.values.push_back(visible(utf8(file)));
      if (!loader->has_real()) continue;
      variants.push_back(loader->load_real(scenario_options(arguments, file)));
      axis.values.push_back(axis.values.back() + " (real)");
    }
    return variants;
  }
  axis = parse_grid(arguments.text("--vary"));
  if (axis.values.size() < 2)
    throw UsageError{ErrorCode::wrong_value, "--vary: got one value; expected two or more"};
  const ScenarioOptions options = scenario_options(arguments, files.front());
  loader->load(options, nullptr);  // an error of the file is none of a value
  const bool has_one_path = std::ranges::all_of(
      axis.values, [](const std::string& each) { return own_path(each).empty(); });
  std::vector<std::string> full_paths;
  std::string path = axis.path;
  for (std::string& value : axis.values) {
    if (const std::string other = own_path(value); !other.empty()) {
      path = other;
      value.erase(0, other.size() + 1);
    }
    variants.push_back(loader->load(with_varied(options, path, value), &full_paths));
    if (!has_one_path) value = formatted("{}={}", path, value);
  }
  axis.path = has_one_path ? full_paths.front() : "setting";
  return variants;
}

ExitCode execute_compare(const Arguments& arguments) {
  const std::vector<std::string>& files = arguments.all("FILES");
  SeedList seeds = seeds_of(arguments, "1..10");
  Trials trials(jobs_of(arguments), 0, interrupted());
  if (seeds.size() < 2) {
    throw UsageError{ErrorCode::wrong_value,
                     "--seeds: one seed shows no variation; expected two or more, such as 1..10"};
  }
  GridAxis axis;
  const std::vector<Scenario> variants = load_values(arguments, axis);
  const Scenario& base = variants.front();
  std::vector<Metric> metrics = metrics_for_all(variants);
  const std::vector<Metric> asked = parse_metrics(arguments.text("--metrics"), metrics);
  add_metrics(metrics, asked);
  const bool plot = arguments.has("--plot");
  std::string out = arguments.text("--out");
  if (plot && out.empty()) {
    const std::string setting = axis.path.substr(axis.path.rfind('.') + 1);
    out = in_results(stem_of(files.front()) + "/" + folder_name("compare-" + setting));
  }
  std::optional<ResultDirectory> directory;
  if (!out.empty()) directory.emplace(out, files);

  const std::uint64_t begun = wall_milliseconds();
  catch_interrupts();
  const Ratio confidence = base.statistics ? base.statistics->confidence : Ratio{95, 100};
  const std::uint64_t needed = seeds_needed(variants.size(), for_all(confidence, 2));
  if (!arguments.has("--seeds") && needed > seeds.size())
    seeds = SeedList::parse(formatted("1..{}", needed));
  const PairedComparison compared = compare_variants(variants, metrics, seeds, confidence, trials);
  if (*interrupted() != 0) return ExitCode::interrupted;

  Result result = comparison_result(axis, compared, asked);
  result.title = base.name;
  if (axis.path == "file" && variants.size() > files.size()) {
    result.headline = agreement(axis, compared);
  }
  result.method = formatted("seeds {}, {} intervals{}", seeds.text(), percent_text(confidence),
                            compared.without_warmup ? ", without the warm-up" : "");
  result.data.push_back({"seeds", seeds.text()});
  note_reordering(variants, axis, metrics, trials, result);
  if (*interrupted() != 0) return ExitCode::interrupted;
  ExitCode code = warn_of_runs(variants, axis, seeds, compared, result);
  if (find_metric("lost_writes", asked) && std::ranges::any_of(variants, may_miss_lost_writes)) {
    // A scenario with a bound on the metric has already brought this note as a warning.
    const Note note = inexact_lost_writes_note();
    if (std::ranges::count(result.warnings, note) == 0) result.notes.push_back(note);
  }
  if (directory) {
    directory->write("summary.json", result_json(result));
    directory->write("compare.csv", table_csv(result.tables.front()));
    directory->write("report.html", result_page(result, "plots/compare.svg"));
    directory->commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
    const std::string results = visible(directory->path());
    result.next = {{"results", results}, {"page", results + "/report.html"}};
    code = worse(code, add_picture(result, directory->path(), "compare", plot));
  }
  return show_result(result, arguments, code);
}

}  // namespace

CommandSpec compare_spec() {
  return {
      "compare",
      "Say which file or value is better, on the same requests",
      "Examples:\n"
      "  ballast compare scenarios/quick/balancing_equal.json --vary "
      "policy=random,round_robin,least_loaded\n"
      "  ballast compare FILE --vary policy=random,least_loaded --metrics p99,throughput --plot\n"
      "  ballast compare FILE --vary nodes.endpoint.count=8:12:1 --seeds 1..50 --json\n"
      "  ballast compare FILE --vary retries=2,0,queue_limit=20\n"
      "  ballast compare haproxy.cfg new.cfg --log access.log --fault kill\n\n"
      "Every value runs with every seed. A seed produces the same requests under each value\n"
      "(common random numbers), so differences are taken seed by seed. Values are written as for\n"
      "sweep --vary. The last part of a path is enough if it is unambiguous. The winner is\n"
      "significantly better than each other value, and does not fail significantly more.\n"
      "The list may go on with another PATH=. Each value still changes only its own setting.\n"
      "The configuration of a proxy is read as by the command import.",
      {files_option,
       {"--vary", "PATH=A,B,C", "The setting to vary in a single file, and its values"},
       {"--seeds", "A..B", "Two or more seeds; default 1..10, or as many as a winner needs"},
       {"--metrics", "A,B,C",
        "Show only these metrics, and decide by the first; default all, and p99"},
       {"--plot", "", "Draw one picture of the metrics with their intervals"},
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
