// `ballast curve`: latency against throughput, as a table, a picture and a page.
#include "sim/curve/results/curve.h"

#include <algorithm>
#include <mutex>

#include "sim/base/invocation.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/command/cells.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/study.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/variants.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/selection.h"
#include "sim/scenario/tiers.h"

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

// Adds a line for each file and each combination of --vary.
void load_lines(const Arguments& arguments, Curves& curves) {
  VariantGrid grid = load_variants(arguments, max_curve_lines, /*chooses_arrivals=*/true);
  for (const auto& [path, values] : grid.axes) {
    if (path != "workload.load" &&
        !(path.starts_with("workload.arrivals.") && !path.ends_with("think")))
      continue;
    throw UsageError{
        ErrorCode::wrong_value,
        "--vary: a curve varies the load itself; choose its points with --load or --clients"};
  }
  share_defaults(grid.plans);
  curves.variants = scenarios_of(grid.plans);
  const std::vector<std::string> names = short_names(grid.typed_paths);
  curves.varied = joined(names);
  for (const VariantGrid::Cell& cell : grid.cells) {
    if (!cell.variant) throw cell.error;
    const CellPlan& plan = grid.plans[*cell.variant];
    require_curve(plan.scenario, plan.spec.file, curves.options.loads.empty());
    std::vector<std::string> label;
    ResultRow& settings = curves.settings.emplace_back();
    for (std::size_t i = 0; const std::string& value : cell.settings) {
      // A bare number says nothing without its name.
      const bool is_word =
          names[i] == "file" || (value.find_first_of("0123456789") > 0 && value != "true" &&
                                 value != "false" && value != "null");
      label.push_back((is_word ? "" : names[i] + " ") + value);
      settings.push_back({grid.typed_paths[i++], value});
    }
    curves.labels.push_back(
        visible(label.empty() ? plan.scenario.groups.front().algorithm->name : joined(label)));
  }
}

std::string conditions_of(const Scenario& scenario, bool is_closed) {
  const bool is_periodic = std::holds_alternative<Periodic>(scenario.workload->arrivals);
  return formatted(
      "{}, {}, {}",
      is_closed     ? "closed loop"
      : is_periodic ? "periodic arrivals"
                    : "Poisson arrivals",
      scenario.faults.empty() ? "no faults"
                              : counted(scenario.faults.size(), "fault") + " of the scenario",
      keeps_its_times(scenario) ? "the first " + to_text(scenario.length()) : "the steady state");
}

std::string method_of(const Curves& curves, bool is_closed) {
  const std::string first = conditions_of(curves.variants.front(), is_closed);
  std::vector<std::string> by_line;
  bool are_alike = true;
  for (std::size_t i = 0; i < curves.variants.size(); ++i) {
    const std::string own = conditions_of(curves.variants[i], is_closed);
    by_line.push_back(formatted("{}: {}", curves.labels[i], own));
    are_alike &= own == first;
  }
  return formatted("seeds {} and more as needed{}", curves.options.seeds.text(),
                   are_alike ? ", " + first : "; " + joined(by_line, "; "));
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
  for (std::size_t i = 0; i < variants.size(); ++i) {
    std::vector<Note> own = variants[i].notes;
    std::erase_if(own, [](const Note& each) { return each.setting == "workload.load"; });
    if (const auto lost = lost_by_load(variants[i])) own.push_back(*lost);
    notes.push_back({curves.labels[i], own});
  }
  result.warnings = distinct_notes(notes);
  const auto awaits_events = [](const Scenario& each) {
    return std::ranges::any_of(each.check.events, is_eventually);
  };
  if (std::ranges::any_of(variants, awaits_events))
    result.warnings.push_back({"check_not_judged",
                               "the check eventually is not judged at the loads of a curve; run "
                               "the scenario at the load that matters",
                               "check"});
  ExitCode code = exit_code_of_objectives(curves);
  for (std::size_t i = 0; i < variants.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    const CurvePoint* first = line.lightest();
    if (first == nullptr) code = worse(code, ExitCode::inconclusive);
    if (first && keeps_its_times(variants[i]) && first->invoked < few_requests) {
      result.warnings.push_back(
          {"few_requests",
           formatted("{} has only {} at {}; a scenario with faults keeps its duration, so make "
                     "that longer",
                     curves.labels[i], counted(first->invoked, "request"), to_text(first->load)),
           "duration"});
    }
    if (first && first->unfinished) {
      const auto& [metric, runs, example] = *first->unfinished;
      result.warnings.push_back(
          {NoteCode::received(example.code),
           formatted("{} is only a lower limit for {} at {}: {}", metric, curves.labels[i],
                     to_text(first->load), example.sentence)});
    }
    if (!line.trouble) continue;
    const auto& [load, run, has_faults] = *line.trouble;
    const bool violated = run->verdict == Verdict::violated;
    std::string text = formatted("{} at {}, seed {}: {}", curves.labels[i], to_text(load),
                                 run->seed, trouble_of(*run));
    if (violated && code != ExitCode::violated) {
      Scenario failing = under_load(variants[i], load, run->seed);
      if (!has_faults) failing.faults.clear();
      failing.end_at(Duration{static_cast<std::int64_t>(run->totals.sim_ns) + 1});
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

// Reads --metrics, --objective and --require. By default, a metric of the objective takes the place
// of p99. Returns the names of the picture's panels.
std::vector<std::string> choose_metrics(const Arguments& arguments, Curves& curves) {
  CurveOptions& plan = curves.options;
  plan.metrics = metrics_for_all(curves.variants);
  for (const std::string_view option : {"--objective", "--require"})
    plan.objectives.append_range(
        parse_requirements(option, arguments.all(option), curves.variants));
  const std::string usual = plan.objectives.empty() ? "p50,p99" : "p50";
  plan.shown = parse_metrics(arguments.has("--metrics") ? arguments.text("--metrics") : usual,
                             curves.variants);
  for (const Requirement& each : plan.objectives) add_asked_metric(plan.shown, each.metric);
  std::vector<Metric> panels = plan.shown;
  if (!std::ranges::all_of(curves.variants,
                           [](const Scenario& each) { return each.faults.empty(); }))
    add_metrics(plan.shown, std::array{failed_metric.metric()});
  // A capacity counts degraded answers as successes.
  if (std::ranges::all_of(curves.variants, has_optional_calls))
    add_metrics(plan.shown, parse_metrics("degraded", curves.variants));
  if (!arguments.has("--metrics")) {
    panels = plan.shown;
    add_metrics(panels, std::array{throughput_metric.metric()});
  }
  add_metrics(plan.metrics, plan.shown);
  for (Scenario& each : curves.variants) ask_for_metrics(each, plan.shown);
  return names_of_metrics(panels);
}

Ratio precision_of(const Arguments& arguments) {
  if (!arguments.has("--precision")) return CurveOptions{}.precision;
  const std::string text = arguments.text("--precision");
  const std::optional<Ratio> precision = parse_ratio(text).value;
  if (!precision || *precision < Ratio{1, 100} || CurveOptions{}.precision < *precision)
    reject_value("--precision", text, "a share from 1% to 5%, such as 2%");
  return *precision;
}

std::vector<CurveLine> measure_with_preview(const Curves& curves, Study& study) {
  std::mutex mutex;
  std::vector<CurveLine> known(curves.variants.size());
  return measure_curves(curves.variants, curves.options, study.trials(),
                        [&](std::size_t index, const CurveLine& line) {
                          const std::scoped_lock lock(mutex);
                          known[index] = line;
                          study.counter().show_above(preview_text(curves, known));
                        });
}

// A run measures when it has warmed up, whenever that is.
void require_open_selections(const Scenario& scenario, const CurveOptions& plan) {
  std::vector<Metric> asked = plan.shown;
  for (const Requirement& each : plan.objectives) asked.push_back(each.metric);
  for (const Metric& each : asked) {
    if (keeps_its_times(scenario) ||
        selection_of(each.selection(), scenario).span.to == Time::max())
      continue;
    throw UsageError{ErrorCode::conflict,
                     in_quotes(each.name) +
                         " ends at a time, but a curve measures the steady state; leave out `to`, "
                         "or use compare"};
  }
}

ExitCode execute_curve(const Arguments& arguments) {
  Curves curves;
  CurveOptions& plan = curves.options;
  const std::vector<Scenario>& variants = curves.variants;
  plan.seeds = seeds_of(arguments, "1..3");
  if (plan.seeds.size() > max_curve_seeds)
    reject_value("--seeds", plan.seeds.text(), "at most 1,000 seeds");
  plan.loads = given_loads(arguments);
  plan.requests = arguments.number("--requests", 100, 10'000'000).value_or(0);
  plan.precision = precision_of(arguments);
  plan.finds_bottleneck = !arguments.has("--no-bottleneck");
  load_lines(arguments, curves);
  const std::vector<std::string> panels = choose_metrics(arguments, curves);
  if (plan.requests > 0 && std::ranges::any_of(variants, keeps_its_times))
    throw UsageError{ErrorCode::conflict,
                     "--requests: a scenario with faults keeps its duration; change that instead"};
  for (const Scenario& each : variants) require_open_selections(each, plan);
  Study study(arguments, variants,
              {arguments.all("FILES"), "curve", replaced(curves.varied, ", ", "-"),
               /*is_saved=*/true});
  curves.lines = measure_with_preview(curves, study);
  Result result = curve_result(curves);
  result.title = variants.front().name;
  result.method = method_of(curves, arguments.has("--clients"));
  result.data.push_back({"panels", json_cell(to_json(panels))});
  note_hardware(variants, result);
  const ExitCode code = warn(curves, study.directory(), result);
  return study.finish(
      result, code, point_table(curves), "curve",
      !arguments.has("--no-plot") && std::ranges::any_of(curves.lines, &CurveLine::heaviest));
}

}  // namespace

CommandSpec curve_spec() {
  return {
      "curve", "Find capacity and bottleneck, and plot latency against load",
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
      with_study_options(
          {files_option,
           {"--vary", "PATH=A,B,C", "Draw a line for each value; may be repeated",
            Occurs::any_number},
           {"--objective", "BOUND", "Find the highest load within this bound, as in p99=20ms"},
           {"--require", "BOUND", "A further bound of the objective; may be repeated",
            Occurs::any_number},
           {"--load", "RATES", "Measure these loads, as in 100/s,200/s or 100/s:900/s:100/s"},
           {"--clients", "COUNTS", "Measure closed loops of this many clients, as in 1,10,100"},
           {"--precision", "SHARE",
            "Ask for narrower intervals than 5%; half as wide takes four times as long"},
           {"--seeds", "A..B",
            "Seeds to run at each load; default 1..3, and the next ones where needed"},
           {"--requests", "N",
            "Measure this many requests in each run, whatever precision that gives"},
           metrics_option,
           {"--no-bottleneck", "", "Leave out the runs that find the bottleneck"},
           {"--plot", "", "Fail if the picture cannot be drawn"},
           {"--no-plot", "", "Draw no picture"}}),
      execute_curve};
}

}  // namespace ballast
