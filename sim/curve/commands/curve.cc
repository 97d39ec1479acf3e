// `ballast curve`: latency against throughput, as a table, a picture and a page.
#include "sim/curve/results/curve.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/pictures.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/upgrades.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/output/page/page.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/notes.h"
#include "sim/stored/formats.h"
#include "sim/trials/grid.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

constexpr std::size_t max_curve_lines = 8;  // a picture has no more colours
constexpr std::uint64_t max_curve_seeds = 1'000;
constexpr std::uint64_t few_requests = 1'000;  // for a p99

// Reads --load or --clients: a list or a range, as for --vary.
std::vector<OfferedLoad> given_loads(const Arguments& arguments) {
  const bool is_closed = arguments.has("--clients");
  if (is_closed && arguments.has("--load")) {
    throw UsageError{ErrorCode::conflict,
                     "--load makes an open loop and --clients a closed one; give one of them"};
  }
  const std::string_view option = is_closed ? "--clients" : "--load";
  if (!arguments.has(option)) return {};
  const GridAxis axis = parse_grid("load=" + arguments.text(option), option);
  std::vector<OfferedLoad> loads;
  for (const std::string& value : axis.values) {
    const std::optional<OfferedLoad> load = parse_load(value, is_closed);
    if (!load) reject_value(option, value, load_form(is_closed));
    if (std::count(loads.begin(), loads.end(), *load) > 0) continue;
    loads.insert(std::upper_bound(loads.begin(), loads.end(), *load), *load);
  }
  return loads;
}

// Returns the short name of each axis.
std::vector<std::string> names_of_axes(const std::vector<GridAxis>& axes) {
  std::vector<std::string> paths;
  for (const GridAxis& axis : axes) paths.push_back(axis.path);
  return short_names(paths);
}

void require_curve(const Scenario& scenario, const std::string& file, bool finds_loads) {
  std::string why = why_load_is_fixed(scenario);
  if (why.empty() && finds_loads && !has_finite_resource(scenario)) {
    why =
        "its servers are infinitely fast, so no load saturates them; give it \"cpu\" costs, or "
        "\"hardware\": " +
        one_of(hardware_names()) +
        ", as with --set hardware=" + std::string(hardware_names().front());
  }
  if (!why.empty()) throw unsuitable_scenario(visible(file) + " has no curve: " + why);
}

// Reads --vary.
std::vector<GridAxis> axes_of(const Arguments& arguments, std::size_t files) {
  std::vector<GridAxis> axes;
  std::size_t count = files;
  for (const std::string& text : arguments.all("--vary")) {
    axes.push_back(parse_grid(text));
    if (axes.back().path == "seed")
      throw UsageError{ErrorCode::wrong_value, "--vary: choose the seeds with --seeds"};
    count *= axes.back().values.size();
    if (count > max_curve_lines) break;
  }
  if (count <= max_curve_lines) return axes;
  throw UsageError{ErrorCode::too_large,
                   formatted("{} more than {} lines, which one picture cannot show",
                             files == 1 ? "--vary makes" : "the files make", max_curve_lines)};
}

// Loads one point of --vary, and appends its values to the label.
Scenario load_variant(const Arguments& arguments, ScenarioLoader& loader, const std::string& file,
                      const std::vector<GridAxis>& axes, const std::vector<std::string>& values,
                      std::string& label) {
  ScenarioOptions options = scenario_options(arguments, file);
  const std::vector<std::string> names = names_of_axes(axes);
  for (std::size_t i = 0; i < axes.size(); ++i) {
    options.varied.push_back(axes[i].path + "=" + values[i]);
    // A bare number says nothing without its name.
    const bool is_word = values[i].find_first_of("0123456789") > 0 && values[i] != "true" &&
                         values[i] != "false" && values[i] != "null";
    label += (label.empty() ? "" : ", ") + (is_word ? "" : names[i] + " ") + values[i];
  }
  std::vector<std::string> paths;
  Scenario scenario = loader.load(options, &paths);
  require_independent_axes(paths);
  for (const std::string& path : paths) {
    if (path != "workload.load" &&
        !(path.starts_with("workload.arrivals.") && !path.ends_with("think")))
      continue;
    throw UsageError{
        ErrorCode::wrong_value,
        "--vary: a curve varies the load itself; choose its points with --load or --clients"};
  }
  loader.drop_arrivals(scenario);
  return scenario;
}

// Loads a variant for each file and each combination of --vary, and labels it.
void load_variants(const Arguments& arguments, Curves& curves) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::vector<GridAxis> axes = axes_of(arguments, files.size());
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  if (files.size() > 1) curves.varied = "file";
  curves.varied = joined({curves.varied, joined(names_of_axes(axes))});
  for (const std::string& file : files) {
    for (const std::vector<std::string>& values : grid_points(axes)) {
      std::string label = files.size() > 1 ? utf8(file) : "";
      const Scenario& variant =
          curves.variants.emplace_back(load_variant(arguments, *loader, file, axes, values, label));
      require_curve(variant, file, curves.options.loads.empty());
      ResultRow& settings = curves.settings.emplace_back();
      if (files.size() > 1) settings.push_back({"file", file});
      for (std::size_t i = 0; i < axes.size(); ++i) settings.push_back({axes[i].path, values[i]});
      curves.labels.push_back(
          visible(label.empty() ? variant.groups.front().algorithm->name : label));
    }
  }
}

std::string method_of(const Scenario& scenario, const SeedList& seeds, bool is_closed) {
  const bool is_periodic = std::holds_alternative<Periodic>(scenario.workload->arrivals);
  return formatted("seeds {} and more as needed, {}, {}", seeds.text(),
                   is_closed     ? "closed loop"
                   : is_periodic ? "periodic arrivals"
                                 : "Poisson arrivals",
                   scenario.faults.empty()
                       ? "no faults"
                       : counted(scenario.faults.size(), "fault") + " of the scenario");
}

// Says how far the model of the hardware can be trusted.
void note_hardware(const std::vector<Scenario>& variants, Result& result) {
  const auto add_new = [](auto& all, const auto& item) {
    if (std::ranges::count(all, item) == 0) all.push_back(item);
  };
  for (const Scenario& variant : variants) {
    std::vector<std::string> beyond;
    for (const Scenario& each : variants) {
      if (each.hardware != variant.hardware) continue;
      for (const std::string& phrase : beyond_preset(each)) add_new(beyond, phrase);
    }
    const std::string scope =
        joined({preset_scope(variant), joined(beyond, ", ")}, "; this curve extrapolates to ");
    if (!scope.empty()) add_new(result.notes, Note("preset_scope", scope, "hardware"));
    for (const NodeGroup& group : variant.groups) {
      const Distribution& flush = variant.disk_of(group).flush;
      if (group.algorithm->writes && flush.min() == flush.max() && flush.min() > Duration{} &&
          variant.cpu_of(group).has_costs())
        add_new(result.notes,
                Note("constant_flush_time",
                     "every flush takes the same time, so batches can lock onto it and a line may "
                     "zigzag; give disk.flush a distribution"));
    }
  }
}

// Adds the warnings, and keeps the first run that broke a property.
ExitCode warn(const Curves& curves, const ResultDirectory& directory, Result& result) {
  const std::vector<Scenario>& variants = curves.variants;
  std::vector<LabelledNotes> notes;
  for (std::size_t i = 0; i < variants.size(); ++i)
    notes.push_back({curves.labels[i], variants[i].notes});
  result.warnings = distinct_notes(notes);
  if (const auto mixed = transport_warning(variants, curves.labels, curves.varied))
    result.warnings.push_back(*mixed);
  if (const auto lost = lost_by_load(variants.front())) result.warnings.push_back(*lost);
  const auto awaits_events = [](const Scenario& each) {
    return std::ranges::any_of(each.check.events, is_eventually);
  };
  if (std::ranges::any_of(variants, awaits_events))
    result.warnings.push_back({"check_not_judged",
                               "the check eventually is not judged at the loads of a curve; run "
                               "the scenario at the load that matters",
                               "check"});
  ExitCode code = ExitCode::held;
  for (std::size_t i = 0; i < variants.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    if (line.heaviest() == nullptr) code = worse(code, ExitCode::inconclusive);
    if (const CurvePoint* first = line.lightest();
        first && !variants[i].faults.empty() && first->invoked < few_requests) {
      result.warnings.push_back(
          {"few_requests",
           formatted("{} has only {} at {}; a scenario with faults keeps its duration, so make "
                     "that longer",
                     curves.labels[i], counted(first->invoked, "request"), to_text(first->load)),
           "duration"});
    }
    if (const CurvePoint* first = line.lightest(); first && first->unfinished) {
      result.warnings.push_back({first->unfinished->code,
                                 formatted("{} is only a lower limit for {} at {}: {}",
                                           curves.options.objective->metric.name, curves.labels[i],
                                           to_text(first->load), why_inexact(*first->unfinished))});
    }
    if (!line.trouble) continue;
    const auto& [load, seed, sentence, violated, ended] = *line.trouble;
    std::string text =
        formatted("{} at {}, seed {}: {}", curves.labels[i], to_text(load), seed, sentence);
    if (violated && code != ExitCode::violated) {
      Scenario failing = under_load(variants[i], load, seed);
      failing.end_at(ended - Time{} + Duration{1});
      directory.write("scenario.resolved.json", resolved_json(failing));
      text += "; repeat it with " + own_command("run") +
              shell_quoted(directory.shown("scenario.resolved.json"));
    }
    code = worse(code, violated ? ExitCode::violated : ExitCode::inconclusive);
    result.warnings.push_back(violated ? Note("run_violated", text)
                                       : Note("run_inconclusive", text));
  }
  for (std::size_t i = 0; i < variants.size(); ++i) {
    if (curves.lines[i].own_violation.empty()) continue;
    result.warnings.push_back(
        Note("scenario_violated", curves.lines[i].own_violation).labelled(curves.labels[i]));
    code = ExitCode::violated;
  }
  return code;
}

// Reads --metrics and --objective. By default, a metric of the objective takes the place of p99.
void choose_metrics(const Arguments& arguments, Curves& curves) {
  CurveOptions& plan = curves.options;
  plan.metrics = metrics_for_all(curves.variants);
  const std::string usual = arguments.has("--objective") ? "p50" : "p50,p99";
  plan.shown = parse_metrics(arguments.has("--metrics") ? arguments.text("--metrics") : usual,
                             curves.variants);
  for (const Requirement& each :
       parse_requirements("--objective", arguments.all("--objective"), curves.variants)) {
    plan.objective = each;
    add_metrics(plan.shown, {&each.metric, 1});
  }
  if (!std::ranges::all_of(curves.variants,
                           [](const Scenario& each) { return each.faults.empty(); }))
    add_metrics(plan.shown, std::array{failed_metric.metric()});
  add_metrics(plan.metrics, plan.shown);
  for (Scenario& each : curves.variants) ask_for_metrics(each, plan.shown);
}

Ratio precision_of(const Arguments& arguments) {
  if (!arguments.has("--precision")) return CurveOptions{}.precision;
  const std::string text = arguments.text("--precision");
  const std::optional<Ratio> precision = parse_ratio(text).value;
  if (!precision || *precision < Ratio{1, 100} || CurveOptions{}.precision < *precision)
    reject_value("--precision", text, "a share from 1% to 5%, such as 2%");
  return *precision;
}

ExitCode execute_curve(const Arguments& arguments) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const SeedList seeds = seeds_of(arguments, "1..3");
  if (seeds.size() > max_curve_seeds) reject_value("--seeds", seeds.text(), "at most 1,000 seeds");
  Curves curves;
  curves.seeds = seeds;
  CurveOptions& plan = curves.options;
  const std::vector<Scenario>& variants = curves.variants;
  plan.loads = given_loads(arguments);
  plan.requests = arguments.number("--requests", 100, 10'000'000).value_or(0);
  plan.precision = precision_of(arguments);
  plan.finds_bottleneck = !arguments.has("--no-bottleneck");
  load_variants(arguments, curves);
  choose_metrics(arguments, curves);
  if (plan.requests > 0 && !variants.front().faults.empty())
    throw UsageError{ErrorCode::conflict,
                     "--requests: a scenario with faults keeps its duration; change that instead"};
  const std::string name =
      curves.varied.empty() ? "curve" : "curve-" + replaced(curves.varied, ", ", "-");
  const std::string out = arguments.text("--out");
  ResultDirectory directory(
      out.empty() ? in_results(stem_of(files.front()) + "/" + folder_name(name)) : out, files);

  const std::uint64_t begun = wall_milliseconds();
  catch_interrupts();
  WorkerPool pool(jobs_or_default(jobs_of(arguments), variants));
  {
    RunCounter counter("measuring " + counted(variants.size(), "curve"));
    plan.progress = [&] { counter.count(); };
    plan.preview = [&](const std::vector<CurveLine>& lines) {
      counter.show_above(preview_text(curves, lines));
    };
    curves.lines = measure_curves(variants, seeds, plan, pool);
  }
  Result result = curve_result(curves);
  result.title = variants.front().name;
  result.method = method_of(variants.front(), seeds, arguments.has("--clients"));
  note_hardware(variants, result);
  result.data.push_back({"format", present_formats.sweep});
  const ExitCode code = warn(curves, directory, result);
  directory.write("curve.csv", table_csv(point_table(curves)));
  directory.write("summary.json", result_json(result));
  directory.write("report.html", result_page(result, "plots/curve.svg"));
  directory.commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));

  const std::string results = visible(directory.path());
  result.next = {{"results", results + "/curve.csv"}, {"page", results + "/report.html"}};
  const bool wants_picture =
      !arguments.has("--no-plot") && std::ranges::any_of(curves.lines, &CurveLine::heaviest);
  const ExitCode drawn = add_picture(result, directory.path(), "curve", wants_picture);
  return show_result(result, arguments, drawn == ExitCode::unavailable ? code : worse(code, drawn));
}

}  // namespace

CommandSpec curve_spec() {
  return {
      "curve",
      "Find capacity and bottleneck, and plot latency against load",
      "Examples:\n"
      "  ballast curve scenarios/curves/consensus.json --vary algorithm=raft,multi_paxos,epaxos\n"
      "  ballast curve scenarios/quick/balancing_equal.json --vary policy=random,least_loaded\n"
      "  ballast curve FILE --vary count=3,5,9 --objective p99=20ms\n"
      "  ballast curve FILE --clients 1,10,100,1000\n"
      "  ballast curve haproxy.cfg new.cfg --service 20ms --concurrency 4\n\n"
      "The command finds the capacity of each line: the highest throughput at which at most 1 %\n"
      "of the requests fail and no backlog grows. It measures loads up to there and beyond, in\n"
      "the steady state, with the same seeds for each line. It adds no faults. Runs grow until\n"
      "the 95 % intervals of the capacity and of the load within --objective reach about 5 % to\n"
      "each side, and those of the latencies 15 %. Fresh seeds confirm the load within the bound.\n"
      "To find the bottleneck, it doubles each busy resource and each limit, and measures again.",
      {files_option,
       {"--vary", "PATH=A,B,C", "Draw a line for each value; may be repeated", Occurs::any_number},
       {"--objective", "BOUND", "Find the highest load within this bound, as in p99=20ms"},
       {"--load", "RATES", "Measure these loads, as in 100/s,200/s or 100/s:900/s:100/s"},
       {"--clients", "COUNTS", "Measure closed loops of this many clients, as in 1,10,100"},
       {"--precision", "SHARE",
        "Ask for narrower intervals than 5%; half as wide takes four times as long"},
       {"--seeds", "A..B",
        "Seeds to run at each load; default 1..3, and the next ones where needed"},
       {"--requests", "N", "Measure this many requests in each run, whatever precision that gives"},
       metrics_option,
       {"--no-bottleneck", "", "Leave out the runs that find the bottleneck"},
       {"--no-plot", "", "Draw no picture"},
       out_option,
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       color_option,
       json_option},
      execute_curve};
}

}  // namespace ballast
