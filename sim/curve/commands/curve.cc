// `ballast curve`: latency against throughput, as a table, a picture and a page.
#include "sim/curve/results/curve.h"

#include <algorithm>

#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/measure_names.h"
#include "sim/curve/commands/plot.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/notes.h"
#include "sim/trials/grid.h"

namespace ballast {
namespace {

constexpr std::size_t max_curve_lines = 8;  // a picture has no more colours
constexpr std::uint64_t max_curve_seeds = 1'000;
constexpr std::uint64_t few_requests = 1'000;  // for a p99

// Reads --load or --clients: a list or a range, as for --vary.
std::vector<OfferedLoad> given_loads(const Arguments& arguments) {
  const bool is_closed = arguments.has("--clients");
  if (is_closed && arguments.has("--load")) {
    throw UsageError{"--load makes an open loop and --clients a closed one; give one of them"};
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

// The last step of the path, unless another axis ends alike.
std::string axis_name(const GridAxis& axis, const std::vector<GridAxis>& axes) {
  const auto last = [](const GridAxis& each) { return each.path.substr(each.path.rfind('.') + 1); };
  const auto is_alike = [&](const GridAxis& other) { return last(other) == last(axis); };
  return std::count_if(axes.begin(), axes.end(), is_alike) > 1 ? axis.path : last(axis);
}

void require_curve(const Scenario& scenario, const std::string& file, bool finds_loads) {
  std::string why = why_load_is_fixed(scenario);
  if (why.empty() && finds_loads && !has_finite_resource(scenario)) {
    why =
        "nothing in it is finite, so it has no capacity; give it \"cpu\" costs, or \"hardware\": " +
        one_of(hardware_names()) +
        ", as with --set hardware=" + std::string(hardware_names().front());
  }
  if (!why.empty()) throw InputError{wrap("ballast: ", visible(file) + " has no curve: " + why, 2)};
}

// Reads --vary.
std::vector<GridAxis> axes_of(const Arguments& arguments, std::size_t files) {
  std::vector<GridAxis> axes;
  std::size_t count = files;
  for (const std::string& text : arguments.all("--vary")) {
    axes.push_back(parse_grid(text));
    if (axes.back().path == "seed") throw UsageError{"--vary: choose the seeds with --seeds"};
    count *= axes.back().values.size();
    if (count > max_curve_lines) break;
  }
  if (count <= max_curve_lines) return axes;
  throw UsageError{std::string(files == 1 ? "--vary makes" : "the files make") + " more than " +
                   std::to_string(max_curve_lines) + " lines, which one picture cannot show"};
}

// Loads one point of --vary, and appends its values to the label.
Scenario load_variant(const Arguments& arguments, ScenarioLoader& loader, const std::string& file,
                      const std::vector<GridAxis>& axes, const std::vector<std::string>& values,
                      std::string& label) {
  ScenarioOptions options = scenario_options(arguments, file);
  for (std::size_t i = 0; i < axes.size(); ++i) {
    options.varied.push_back(axes[i].path + "=" + values[i]);
    // A bare number says nothing without its name.
    const bool is_word = values[i].find_first_of("0123456789") > 0 && values[i] != "true" &&
                         values[i] != "false" && values[i] != "null";
    label +=
        (label.empty() ? "" : ", ") + (is_word ? "" : axis_name(axes[i], axes) + " ") + values[i];
  }
  std::vector<std::string> paths;
  Scenario scenario = loader.load(options, &paths);
  for (const std::string& path : paths) {
    if (path != "workload.load" &&
        !(path.starts_with("workload.arrivals.") && !path.ends_with("think")))
      continue;
    throw UsageError{
        "--vary: a curve varies the load itself; choose its points with --load or --clients"};
  }
  loader.drop_arrivals(scenario);
  return scenario;
}

// Loads a variant for each file and each combination of --vary, and labels it.
std::vector<Scenario> load_variants(const Arguments& arguments, bool finds_loads,
                                    CurveReport& report) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::vector<GridAxis> axes = axes_of(arguments, files.size());
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  if (files.size() > 1) report.varied = "file";
  for (const GridAxis& axis : axes)
    report.varied += (report.varied.empty() ? "" : ", ") + axis_name(axis, axes);
  std::vector<Scenario> variants;
  for (const std::string& file : files) {
    for (const std::vector<std::string>& values : grid_points(axes)) {
      std::string label = files.size() > 1 ? utf8(file) : "";
      const Scenario& variant =
          variants.emplace_back(load_variant(arguments, *loader, file, axes, values, label));
      require_curve(variant, file, finds_loads);
      report.labels.push_back(
          visible(label.empty() ? variant.groups.front().algorithm->name : label));
    }
  }
  return variants;
}

std::string method_of(const Scenario& scenario, const SeedList& seeds, bool is_closed) {
  const bool is_periodic = std::holds_alternative<Periodic>(scenario.workload->arrivals);
  return "seeds " + seeds.text() + ", " +
         (is_closed     ? "closed loop"
          : is_periodic ? "periodic arrivals"
                        : "Poisson arrivals") +
         ", " +
         (scenario.faults.empty() ? "no faults"
                                  : counted(scenario.faults.size(), "fault") + " of the scenario");
}

// Adds the warnings, and keeps the first run that broke a property.
ExitCode warn(CurveReport& report, const std::vector<Scenario>& variants,
              const ResultDirectory& directory) {
  std::vector<LabelledNotes> notes;
  for (std::size_t i = 0; i < variants.size(); ++i)
    notes.push_back({report.labels[i], variants[i].notes});
  report.warnings = distinct_notes(notes);
  if (const std::string lost = lost_by_load(variants.front()); !lost.empty())
    report.warnings.push_back(lost);
  ExitCode code = ExitCode::held;
  for (std::size_t i = 0; i < variants.size(); ++i) {
    const CurveLine& line = report.lines[i];
    if (line.heaviest() == nullptr) code = worse(code, ExitCode::inconclusive);
    if (const CurvePoint* first = line.lightest();
        first && !variants[i].faults.empty() && first->invoked < few_requests) {
      report.warnings.push_back(report.labels[i] + " has only " +
                                counted(first->invoked, "request") + " at " + to_text(first->load) +
                                "; a scenario with faults keeps its duration, so make that longer");
    }
    if (!line.trouble) continue;
    const auto& [load, seed, sentence, violated, ended] = *line.trouble;
    std::string text = report.labels[i] + " at " + to_text(load) + ", seed " +
                       std::to_string(seed) + ": " + sentence;
    if (violated && code != ExitCode::violated) {
      Scenario failing = under_load(variants[i], load, seed);
      failing.end_at(ended - Time{} + Duration{1});
      directory.write("scenario.resolved.json", resolved_json(failing));
      text += "; repeat it with " + own_command("run") +
              shell_quoted(directory.shown("scenario.resolved.json"));
    }
    code = worse(code, violated ? ExitCode::violated : ExitCode::inconclusive);
    report.warnings.push_back(text);
  }
  for (std::size_t i = 0; i < variants.size(); ++i) {
    if (report.lines[i].own_violation.empty()) continue;
    report.warnings.push_back(report.labels[i] + ": " + report.lines[i].own_violation);
    code = ExitCode::violated;
  }
  return code;
}

std::string curve_text(const CurveReport& report, const Painter& paint) {
  std::string text =
      paint(Color::bold, visible(report.scenario)) + "  " + paint(Color::dim, report.method) +
      "\n" + aligned(report.table(), /*last_is_text=*/true) +
      paint(Color::dim,
            "  p50 and p99 are those of the lowest load; lines within 5 % count as level") +
      "\n" + (report.conclusion().empty() ? "" : wrap("", report.conclusion(), 0));
  for (const std::string& warning : report.warnings) text += wrap("WARNING  ", warning, 9);
  return text;
}

ExitCode execute_curve(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const std::vector<std::string>& files = arguments.all("FILES");
  const SeedList seeds = seeds_of(arguments, "1..3");
  if (seeds.size() > max_curve_seeds) reject_value("--seeds", seeds.text(), "at most 1,000 seeds");
  CurveOptions plan;
  plan.loads = given_loads(arguments);
  plan.requests = arguments.number("--requests", 100, 10'000'000).value_or(0);
  CurveReport report;
  const std::vector<Scenario> variants = load_variants(arguments, plan.loads.empty(), report);
  if (arguments.has("--objective")) {
    std::string bound = arguments.text("--objective");
    if (bound.find_first_of("<>") == std::string::npos) bound = replaced(bound, "=", "<=");
    report.objective = plan.objective =
        parse_requirements("--objective", {bound}, variants.front()).front();
  }
  if (plan.objective && plan.objective->measure.name == "throughput")
    throw UsageError{
        "--objective: the curve finds the throughput; bound a latency, as in p99=20ms"};
  if (plan.requests > 0 && !variants.front().faults.empty())
    throw UsageError{"--requests: a scenario with faults keeps its duration; change that instead"};
  report.scenario = variants.front().name;
  report.method = method_of(variants.front(), seeds, arguments.has("--clients"));
  const std::string name =
      report.varied.empty() ? "curve" : "curve-" + replaced(report.varied, ", ", "-");
  const std::string out = arguments.text("--out");
  ResultDirectory directory(
      out.empty() ? in_results(stem_of(files.front()) + "/" + folder_name(name)) : out, files);

  const std::uint64_t begun = wall_milliseconds();
  catch_interrupts();
  Trials trials(jobs_of(arguments), 0, interrupted());
  {
    RunCounter counter("measuring " + counted(variants.size(), "curve"));
    plan.progress = [&] { counter.count(); };
    report.lines = measure_curves(variants, seeds, plan, trials);
  }
  if (*interrupted() != 0) return ExitCode::interrupted;
  const ExitCode code = warn(report, variants, directory);
  directory.write("curve.csv", report.csv());
  directory.write("summary.json", report.json());
  directory.write("report.html", report.html());
  directory.commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
  if (!print(format == Format::json ? report.json() : curve_text(report, painter_of(arguments))))
    return ExitCode::io_error;

  const auto has_points = [](const CurveLine& line) { return line.heaviest() != nullptr; };
  const bool wants_picture = !arguments.has("--no-plot") &&
                             std::any_of(report.lines.begin(), report.lines.end(), has_points);
  const ExitCode drawn = wants_picture ? draw_results(directory.path()) : ExitCode::unavailable;
  const std::string results = visible(directory.path());
  std::string text =
      labelled("results", results + "/curve.csv") + labelled("page", results + "/report.html");
  text += drawn == ExitCode::held ? labelled("picture", results + "/plots/curve.png, and .svg")
                                  : labelled("plot", plot_command(directory.path()));
  if (format != Format::json && !print(text)) return ExitCode::io_error;
  return drawn == ExitCode::unavailable ? code : worse(code, drawn);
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
      "of the requests fail and no backlog grows. It measures ten loads up to there and two\n"
      "beyond, in the steady state, with the same seeds for each line. It adds no faults.",
      {files_option,
       {"--vary", "PATH=A,B,C", "Draw a line for each value; may be repeated", Occurs::any_number},
       {"--objective", "BOUND", "Find the highest load within this bound, as in p99=20ms"},
       {"--load", "RATES", "Measure these loads, as in 100/s,200/s or 100/s:900/s:100/s"},
       {"--clients", "COUNTS", "Measure closed loops of this many clients, as in 1,10,100"},
       {"--seeds", "A..B", "Seeds to run at each load; default 1..3"},
       {"--requests", "N", "Requests to measure in each run; default 10000, more for endpoints"},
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
