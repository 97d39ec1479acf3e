// `ballast compare`: prints which value of a setting is better, and by how much.
#include "sim/curve/compare.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/measure_names.h"
#include "sim/curve/commands/plot.h"
#include "sim/curve/results/compare_output.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/run/measures.h"
#include "sim/scenario/notes.h"
#include "sim/trials/grid.h"

namespace ballast {
namespace {

std::vector<std::string> chosen_measures(const Arguments& arguments,
                                         const std::vector<Scenario>& variants) {
  std::vector<MetricInfo> known;
  for (const Scenario& variant : variants) {
    for (const MetricInfo& each : measures_for(variant)) known.push_back(each);
  }
  const std::string list = arguments.text("--measures");
  std::vector<std::string> names;
  std::string mistakes;
  for (std::size_t at = 0; at < list.size(); at += names.back().size() + 1) {
    names.push_back(list.substr(at, list.find(',', at) - at));
    find_measure(names.back(), known, mistakes);
  }
  reject_measures("--measures", mistakes, known);
  return names;
}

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

// Draws the saved comparison if `plot` is set, and says where the files are.
ExitCode show_saved(const std::string& results, bool plot, Format format) {
  const ExitCode code = plot ? draw_results(results) : ExitCode::held;
  if (format == Format::json) return code;
  std::string text = labelled("results", visible(results));
  if (plot && code == ExitCode::held) {
    text += labelled("picture", visible(results) + "/plots/compare.png, and .svg");
  } else {
    text += labelled("plot", plot_command(results));
  }
  return print(text) ? code : ExitCode::io_error;
}

// Loads the values of --vary, or the files. `axis` receives their names.
std::vector<Scenario> load_values(const Arguments& arguments, GridAxis& axis) {
  const std::vector<std::string>& files = arguments.all("FILES");
  if ((files.size() > 1) == arguments.has("--vary"))
    throw UsageError{"give either several files, or one file and --vary PATH=A,B,C"};
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  std::vector<Scenario> variants;
  if (files.size() > 1) {
    axis.path = "file";
    for (const std::string& file : files) {
      variants.push_back(loader->load(scenario_options(arguments, file), nullptr));
      axis.values.push_back(visible(utf8(file)));
    }
    return variants;
  }
  axis = parse_grid(arguments.text("--vary"));
  if (axis.values.size() < 2) throw UsageError{"--vary: got one value; expected two or more"};
  const ScenarioOptions options = scenario_options(arguments, files.front());
  loader->load(options, nullptr);  // an error of the file is none of a value
  std::vector<std::string> paths;
  for (const std::string& value : axis.values)
    variants.push_back(loader->load(with_varied(options, axis.path, value), &paths));
  axis.path = paths.front();
  return variants;
}

ExitCode execute_compare(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const std::vector<std::string>& files = arguments.all("FILES");
  const SeedList seeds = seeds_of(arguments, "1..10");
  Trials trials(jobs_of(arguments), 0, interrupted());
  if (seeds.size() < 2) {
    throw UsageError{"--seeds: one seed has no interval; expected two or more, such as 1..10"};
  }
  GridAxis axis;
  const std::vector<Scenario> variants = load_values(arguments, axis);
  const Scenario& base = variants.front();
  const std::vector<std::string> measures = chosen_measures(arguments, variants);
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
  const PairedComparison result = compare_variants(variants, seeds, confidence, trials);
  if (*interrupted() != 0) return ExitCode::interrupted;

  std::vector<LabelledNotes> notes;
  for (std::size_t v = 0; v < variants.size(); ++v)
    notes.push_back({axis.values[v], notes_of(variants[v])});
  std::vector<std::string> warnings = distinct_notes(notes);
  if (files.size() > 1 && !have_same_faults(variants))
    warnings.emplace_back("the files differ in their faults or their duration");
  // Warn about the first run of each variant that did not end as expected.
  ExitCode code = ExitCode::held;
  for (std::size_t v = 0; v < variants.size(); ++v) {
    if (ends_in_warmup(variants[v])) {
      const ChosenJobModel& jobs = variants[v].workload->jobs;
      warnings.push_back(axis.values[v] + ": the run ends within " + jobs.path() +
                         ".warmup, so it has no figures of " + std::string(jobs.name()) +
                         "; lengthen the duration");
    }
    bool warned = false;
    for (std::size_t s = 0; s < seeds.size(); ++s) {
      const RunVerdict& end = result.variants[v].verdicts[s];
      const ExitCode of_run = exit_code(variants[v].expect, end.verdict, end.as_expected);
      code = worse(code, of_run);
      if (of_run == ExitCode::held || warned) continue;
      warnings.push_back(axis.values[v] + ", seed " + std::to_string(seeds[s]) + ": " + end.why);
      warned = true;
    }
  }
  const ComparisonPrinter printer(axis, seeds, result, warnings, measures);
  const std::string json = printer.as_json(base.name);
  if (directory) {
    directory->write("summary.json", json);
    directory->commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
  }
  if (!print(format == Format::json ? json : printer.as_text())) return ExitCode::io_error;
  return directory ? worse(code, show_saved(directory->path(), plot, format)) : code;
}

}  // namespace

CommandSpec compare_spec() {
  return {
      "compare",
      "Say which file or value is better, on the same requests",
      "Examples:\n"
      "  ballast compare scenarios/quick/balancing_equal.json --vary "
      "policy=random,round_robin,least_loaded\n"
      "  ballast compare FILE --vary policy=random,least_loaded --measures p99,throughput --plot\n"
      "  ballast compare FILE --vary nodes.endpoint.count=8:12:1 --seeds 1..50 --json\n"
      "  ballast compare haproxy.cfg new.cfg --log access.log --fault kill\n\n"
      "Every value runs with every seed. A seed produces the same requests under each value\n"
      "(common random numbers), so differences are taken seed by seed. Values are written as for\n"
      "sweep --vary. The last part of a path is enough if it is unambiguous. More than five\n"
      "values are each compared with the first, so put your present choice there.\n"
      "The configuration of a proxy is read as by the command import.",
      {files_option,
       {"--vary", "PATH=A,B,C", "The setting to vary in a single file, and its values"},
       {"--seeds", "A..B", "Two or more seeds; default 1..10"},
       {"--measures", "A,B,C", "Show only these measures, and the failed requests; default all"},
       {"--plot", "", "Draw one picture of the measures with their intervals"},
       {"--out", "DIR", "Save the comparison here; with --plot, default a folder in results/"},
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       json_option},
      execute_compare};
}

}  // namespace ballast
