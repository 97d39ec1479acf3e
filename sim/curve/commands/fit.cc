// `ballast fit`: finds the settings with which a scenario reproduces measured points.
#include "sim/curve/fit.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/present.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/measurements.h"
#include "sim/measure/metric.h"
#include "sim/output/files/output.h"
#include "sim/scenario/json.h"
#include "sim/scenario/minimal.h"
#include "sim/trials/worker_pool.h"

namespace ballast {
namespace {

constexpr std::string_view fitted_remark = "Written by ballast fit";

// A setting that the fit may change: nanoseconds, or kilobits per second.
struct FreeSetting {
  std::string path;
  bool is_bandwidth = false;
  double start = 0;

  std::string text(double value) const {
    const auto whole = static_cast<std::int64_t>(value);
    return is_bandwidth ? to_text(ByteRate{static_cast<std::uint64_t>(whole) * 1000})
                        : to_text(Duration{whole});
  }
};

// Looks up a name of --free, and takes its start from the scenario.
FreeSetting free_setting(const std::string& name, const ScenarioOptions& options,
                         const Value& resolved) {
  std::vector<std::string> paths;
  const Loaded as_duration = load(with_varied(options, name, "1ms"), &paths);
  const bool is_bandwidth = !as_duration.scenario;
  if (is_bandwidth && !load(with_varied(options, name, "1Gbit/s"), &paths).scenario) {
    const Problem why = as_duration.problems.sorted().front();
    throw UsageError{
        ErrorCode::wrong_value,
        "--free " + name +
            ": expected a setting that is a duration or a bandwidth, such as cpu.send; " +
            why.sentence + (why.suggestion.empty() ? "" : "; did you mean " + why.suggestion + "?"),
        why.suggestion};
  }
  const Value* now = &resolved;
  for (const std::string& step : parts_between('.', paths.front()))
    now = now == nullptr ? nullptr : now->find(step);
  FreeSetting setting{paths.front(), is_bandwidth};
  // A distribution keeps its shape.
  for (const auto& [shape, scale] :
       {std::pair{"exponential", "mean"}, {"lognormal", "median"}, {"normal", "mean"}}) {
    const Value* parameters = now == nullptr ? nullptr : now->find(shape);
    if (parameters == nullptr || parameters->find(scale) == nullptr) continue;
    now = parameters->find(scale);
    setting.path += std::string(".") + shape + "." + scale;
  }
  const std::string text = now != nullptr && now->is(Value::Kind::string) ? now->text : "";
  if (const std::optional<ByteRate> rate = parse_byte_rate(text)) {
    setting.start = static_cast<double>(std::max<std::uint64_t>(rate->bits_per_second / 1000, 1));
  } else if (const std::optional<Duration> time = parse_duration(text).value) {
    const double usual = setting.path.ends_with("per_byte") ? 2 : 10'000;
    setting.start = time->ns > 0 ? static_cast<double>(time->ns) : usual;
  } else {
    throw UsageError{
        ErrorCode::missing_argument,
        formatted("--free {}: the fit needs one value to start from, as with --set {}{}", name,
                  setting.path, is_bandwidth ? "=1Gbit/s" : "=100us")};
  }
  return setting;
}

// Rounds to three digits.
double rounded_setting(double value) {
  const auto whole = static_cast<std::uint64_t>(value);
  const std::uint64_t unit = unit_below(whole, 1000);
  const std::uint64_t near = (whole + unit / 2) / unit * unit;
  return static_cast<double>(near);
}

// The runs of a row of the file, with one set of parameters.
struct SimulatedPoint {
  std::size_t set;
  const MeasuredPoint& point;
  std::optional<Scenario> scenario;  // nothing if the parameters make it invalid
  std::vector<RunRow> runs;

  bool has_failed(std::size_t k) const {
    return std::ranges::any_of(runs, [&](const RunRow& run) {
      return is_failed_latency(point.metrics[k].unit, run.value(point.metrics, k).value);
    });
  }
  // Averages the point's k-th metric over the runs that have a value.
  std::optional<double> mean(std::size_t k) const {
    double sum = 0, count = 0;
    for (const RunRow& run : runs) {
      const std::optional<std::uint64_t> value = run.value(point.metrics, k).number();
      sum += static_cast<double>(value.value_or(0));
      count += value.has_value();
    }
    return count > 0 ? std::optional(sum / count) : std::nullopt;
  }
};

// A measurement beside the scenario's value for it.
struct FitError {
  const MeasuredPoint& point;
  const Metric& metric;
  std::uint64_t measured;
  std::optional<std::uint64_t> simulated;

  bool has_size() const { return simulated && !is_failed_latency(metric.unit, *simulated); }
  // REQUIRES has_size().
  std::int64_t permille() const {
    return static_cast<std::int64_t>((WideSigned{*simulated} - measured) * 1000 / measured);
  }
};

class Fit {
 public:
  explicit Fit(const Arguments& arguments)
      : options_(scenario_options(arguments, arguments.text("FILE"))),
        seeds_(seeds_of(arguments, "1")),
        requests_(arguments.number("--requests", 100, 10'000'000).value_or(4'000)) {
    const std::uint32_t jobs = jobs_of(arguments);
    if (seeds_.size() > 1'000) reject_value("--seeds", seeds_.text(), "at most 1,000 seeds");
    const Scenario scenario = require_scenario(options_);
    if (const std::string why = why_load_is_fixed(scenario); !why.empty()) {
      throw input_error(ErrorCode::unsupported,
                        formatted("{} cannot be fitted: {}", visible(options_.file), why));
    }
    pool_.emplace(jobs_or_default(jobs, {&scenario, 1}));
    points_ = read_measurements(arguments.text("MEASURED"), options_, notes_);
    if (!arguments.has("--free")) return;
    Problems none;
    const Value resolved = *parse_json(resolved_json(scenario), "", none);
    for (const std::string& name : parts_between(',', arguments.text("--free"))) {
      const FreeSetting setting = free_setting(name, options_, resolved);
      if (std::ranges::contains(free_, setting.path, &FreeSetting::path))
        throw UsageError{ErrorCode::duplicate, "--free names " + setting.path + " twice"};
      require_no_column(setting.path);
      free_.push_back(setting);
    }
  }

  bool has_free_settings() const { return !free_.empty(); }

  void run() {
    FitParameters values;
    if (!free_.empty()) {
      std::vector<double> measured;
      for (const MeasuredPoint& point : points_) {
        if (!point.is_predicted) measured.append_range(point.values);
      }
      if (measured.empty())
        throw UsageError{ErrorCode::no_effect,
                         "--free has nothing to fit: every row is to be predicted"};
      for (const FreeSetting& setting : free_) values.push_back(setting.start);
      fitted_ =
          fit_parameters([&](const auto& sets) { return fitted_values(sets); }, values, measured);
      for (std::size_t k = 0; k < fitted_.size(); ++k)
        values[k] = fitted_[k].value = rounded_setting(fitted_[k].value);
    }
    for (const SimulatedPoint& each : simulate({values}, /*is_final=*/true)) note_errors(each);
    counter_.erase();
    scenario_ = require_scenario(with_values(values));
    if (std::string violation = violation_as_written(scenario_); !violation.empty()) {
      trouble_.push_back({"scenario_violated", std::move(violation)});
      code_ = ExitCode::violated;
    }
  }

  std::string scenario_json(const std::string& measured_file) const {
    return minimal_json(scenario_,
                        {std::string(fitted_remark) + " from " + visible(measured_file)});
  }
  ExitCode code() const { return code_; }

  Result result() const {
    ResultTable points{"points"};
    for (const FitError& each : errors_) {
      const auto& [point, metric, measured, simulated] = each;
      ResultCell error;
      if (each.has_size())
        error = number_cell(
            fixed_point(each.permille(), 3),
            formatted("{}{} %", each.permille() > 0 ? "+" : "", fixed_point(each.permille(), 1)));
      points.rows.push_back({{"row", "row", point.label},
                             {"metric", "metric", metric.name},
                             {"measured", "measured", metric_cell(metric.unit, measured)},
                             {"simulated", "simulated", metric_cell(metric.unit, simulated)},
                             {"error", "error", error},
                             {"predicted", "predicted", point.is_predicted}});
    }
    ResultTable settings{"settings"};
    for (std::size_t k = 0; k < fitted_.size(); ++k) {
      const std::int64_t percent = percent_of(fitted_[k]);
      const bool has_interval = fitted_[k].is_determined() && has_spare_rows();
      settings.rows.push_back(
          {{"path", "setting", free_[k].path},
           {"value", "value", free_[k].text(fitted_[k].value)},
           {"determined", "determined", fitted_[k].is_determined()},
           {"uncertainty", "uncertainty",
            has_interval ? number_cell(fixed_point(percent, 2), formatted("+- {} %", percent))
                         : ResultCell()}});
    }
    if (!has_spare_rows())
      settings.footnotes = {"an uncertainty needs more fitted rows than free settings"};
    std::vector<std::string> sentences;
    for (const bool predicted : {true, false}) {
      const std::vector<std::int64_t> sizes = error_sizes(predicted);
      if (sizes.empty()) continue;
      sentences.push_back(formatted("The {}rows have a median error of {} %, and at most {} %.",
                                    predicted                       ? "predicted "
                                    : !free_.empty()                ? "fitted "
                                    : sizes.size() < errors_.size() ? "other "
                                                                    : "",
                                    fixed_point(median_of(sizes), 1),
                                    fixed_point(sizes.back(), 1)));
    }
    return {.title = scenario_.name,
            .method = "seeds " + seeds_.text(),
            .tables = {points, settings},
            .headline = joined(sentences, " "),
            .notes = notes_,
            .warnings = warnings()};
  }

 private:
  void require_no_column(const std::string& free_path) const {
    for (const MeasuredPoint& point : points_) {
      ScenarioOptions changed = options_;
      changed.varied = point.settings;
      std::vector<std::string> paths;
      load(changed, &paths);
      if (!std::ranges::contains(paths, free_path)) continue;
      throw UsageError{ErrorCode::conflict,
                       "--free " + free_path + ": a column of the measured file sets it already"};
    }
  }

  ScenarioOptions with_values(const FitParameters& values) const {
    ScenarioOptions changed = options_;
    for (std::size_t k = 0; k < free_.size(); ++k)
      changed.set.push_back(free_[k].path + "=" + free_[k].text(values[k]));
    return changed;
  }

  // Runs the rows to fit with each set of parameters. The final runs add the checks, and the rows
  // to predict.
  std::vector<SimulatedPoint> simulate(const std::vector<FitParameters>& sets, bool is_final) {
    const std::size_t seeds = seeds_.size();
    std::vector<SimulatedPoint> all;
    for (std::size_t set = 0; set < sets.size(); ++set) {
      for (const MeasuredPoint& point : points_) {
        if (point.is_predicted && !is_final) continue;
        ScenarioOptions changed = with_values(sets[set]);
        changed.varied = point.settings;
        all.push_back({set, point, load(changed).scenario, std::vector<RunRow>(seeds)});
        if (auto& scenario = all.back().scenario) ask_for_metrics(*scenario, point.metrics);
      }
    }
    pool_->run_all(all.size() * seeds, [&](std::size_t i) {
      auto& [set, point, scenario, runs] = all[i / seeds];
      if (!scenario) return;
      runs[i % seeds] =
          measure_load(*scenario, point.load, {.requests = requests_, .checks = is_final},
                       point.metrics, {seeds_[i % seeds]});
      counter_.count();
    });
    return all;
  }

  // The FitModel. For a latency that has failed or a value that is missing, it needs a number that
  // leads it away from there.
  std::vector<std::vector<double>> fitted_values(const std::vector<FitParameters>& sets) {
    constexpr double penalty = 100;
    std::vector<std::vector<double>> values(sets.size());
    for (const SimulatedPoint& each : simulate(sets, /*is_final=*/false)) {
      for (std::size_t k = 0; k < each.point.values.size(); ++k) {
        values[each.set].push_back(each.has_failed(k)
                                       ? penalty * static_cast<double>(each.point.values[k])
                                       : each.mean(k).value_or(0));
      }
    }
    return values;
  }

  void note_errors(const SimulatedPoint& simulated) {
    const MeasuredPoint& point = simulated.point;
    note_trouble(point, simulated.runs);
    for (std::size_t k = 0; k < point.metrics.size(); ++k) {
      const auto doubt = [&](NoteCode code, std::string_view why) {
        trouble_.emplace_back(
            code, formatted("{}: {} {}", visible(point.label), point.metrics[k].name, why));
        code_ = worse(code_, ExitCode::inconclusive);
      };
      const std::optional<double> mean = simulated.mean(k);
      auto value = mean.transform([](double each) { return static_cast<std::uint64_t>(each); });
      if (simulated.has_failed(k)) {
        value = failed_latency;
        doubt("latency_failed", "lands on a failed request in the simulation");
      } else if (!mean && counts_of(simulated.runs.front()).ok > 0) {
        doubt("metric_without_value", "has no value in the simulation");
      }
      errors_.push_back({point, point.metrics[k], point.values[k], value});
    }
  }

  void note_trouble(const MeasuredPoint& point, std::span<const RunRow> runs) {
    const bool any_violated = std::ranges::count(runs, Verdict::violated, &RunRow::verdict) > 0;
    for (const RunRow& run : runs) {
      const bool violated = run.verdict == Verdict::violated;
      if (counts_of(run).keep_up() || violated != any_violated) continue;
      if (counts_of(run).ok > 0) {
        trouble_.push_back(
            {"overload",
             visible(point.label) +
                 ": the simulated system does not keep up, so its latency is not steady"});
        return;
      }
      const std::string text =
          formatted("{}: {}", visible(point.label),
                    run.sentence.empty() ? "no request succeeded" : trouble_of(run));
      trouble_.push_back(violated ? Note("run_violated", text) : Note("run_inconclusive", text));
      code_ = worse(code_, violated ? ExitCode::violated : ExitCode::inconclusive);
      return;
    }
  }

  // The values of one row depend on each other: by Little's law, a throughput gives the mean
  // latency.
  bool has_spare_rows() const {
    return std::ranges::count(points_, false, &MeasuredPoint::is_predicted) > std::ssize(free_);
  }
  static std::int64_t percent_of(const FittedParameter& each) {
    return static_cast<std::int64_t>(std::min(each.uncertainty, 1e6) * 100) + 1;
  }
  // In thousandths, ascending.
  std::vector<std::int64_t> error_sizes(bool predicted) const {
    std::vector<std::int64_t> sizes;
    for (const FitError& each : errors_) {
      if (each.point.is_predicted != predicted || !each.has_size()) continue;
      const std::int64_t size = std::max(each.permille(), -each.permille());
      sizes.insert(std::upper_bound(sizes.begin(), sizes.end(), size), size);
    }
    return sizes;
  }
  static std::int64_t median_of(const std::vector<std::int64_t>& sizes) {
    return (sizes[(sizes.size() - 1) / 2] + sizes[sizes.size() / 2]) / 2;
  }

  std::vector<Note> warnings() const {
    std::vector<Note> all = trouble_;
    if (const auto lost = lost_by_load(scenario_)) all.push_back(*lost);
    if (const auto sizes = error_sizes(false);
        !free_.empty() && (sizes.empty() || median_of(sizes) > 250)) {
      all.push_back(
          {"poor_fit",
           "the scenario fits poorly; free other settings, or start from other values with --set"});
    }
    for (std::size_t k = 0; k < fitted_.size(); ++k) {
      const FittedParameter& each = fitted_[k];
      if (each.is_determined()) continue;
      const auto warn_that = [&](NoteCode code, const std::string& why) {
        all.emplace_back(
            code,
            formatted("the data cannot determine {}: {}; set it yourself, or measure more points",
                      free_[k].path, why),
            free_[k].path);
      };
      if (!each.has_effect) {
        warn_that("fit_insensitive", "it hardly changes any measured value");
      } else if (each.partner) {
        warn_that("fit_confounded", free_[*each.partner].path + " can make up for it");
      } else {
        warn_that("fit_uncertain", "its effect is smaller than the errors of the fit");
      }
    }
    return all;
  }

  ScenarioOptions options_;
  SeedList seeds_;
  std::uint64_t requests_;
  std::optional<WorkerPool> pool_;  // Its size depends on the scenario.
  RunCounter counter_{"fitting"};
  std::vector<MeasuredPoint> points_;
  std::vector<Note> notes_;  // on the measured file
  std::vector<FreeSetting> free_;
  std::vector<FittedParameter> fitted_;
  std::vector<FitError> errors_;
  std::vector<Note> trouble_;
  Scenario scenario_;
  ExitCode code_ = ExitCode::held;
};

ExitCode execute_fit(const Arguments& arguments) {
  Fit fit(arguments);
  const std::vector<std::string> inputs{arguments.text("FILE"), arguments.text("MEASURED")};
  const bool is_named = arguments.has("--out");
  if (is_named && !fit.has_free_settings())
    throw UsageError{ErrorCode::missing_argument,
                     "--out needs --free; without it the scenario stays as it is"};
  OutputFile file{
      is_named ? arguments.text("--out") : in_results(stem_of(inputs.front()) + "/fitted.json"), "",
      "// " + std::string(fitted_remark), is_named};
  if (fit.has_free_settings()) check_output(file, inputs);
  catch_interrupts();
  fit.run();
  Result result = fit.result();
  if (fit.has_free_settings()) {
    file.text = fit.scenario_json(inputs.back());
    write_files({file}, inputs);
    result.next = {{"scenario", visible(file.path)}};
  }
  return show_result(result, arguments, fit.code());
}

}  // namespace

CommandSpec fit_spec() {
  return {
      "fit",
      "Find the costs with which a scenario reproduces measured points",
      "Examples:\n"
      "  ballast fit scenario.json measured.csv --free cpu.receive,cpu.send,latency\n"
      "  ballast fit scenario.json measured.csv\n\n"
      "The file has a header and a row for each point:\n"
      "  count,clients,throughput,mean,predict\n"
      "  3,100,19600,5.1ms,no\n"
      "A row gives `clients` for a closed loop, or a `load` such as 500/s. Measured columns are\n"
      "metrics, such as throughput, mean or p95. Other columns are settings, as\n"
      "for --set. A row whose `predict` is yes is compared but not fitted. Without --free, the\n"
      "command only compares.",
      {file_option,
       {"MEASURED", "", "CSV file of measured points", Occurs::once},
       {"--free", "A,B,C", "The settings to find: durations or bandwidths"},
       {"--seeds", "A..B", "Seeds to run for each point; default 1"},
       {"--requests", "N", "Requests to measure in each run; default 4000"},
       {"--out", "FILE", "Write the fitted scenario here; default a file in results/"},
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       color_option,
       json_option},
      execute_fit};
}

}  // namespace ballast
