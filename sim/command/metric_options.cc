#include "sim/command/metric_options.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/base/problems.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/base/value.h"
#include "sim/command/terminal.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

std::vector<Metric> nameable_metrics_of_all(std::span<const Scenario> scenarios) {
  std::vector<Metric> all;
  for (const Scenario& each : scenarios) add_metrics(all, nameable_metrics(each));
  return all;
}

// Splits a list at those commas that stand outside braces.
std::vector<std::string> names_in(const std::string& list) {
  std::vector<std::string> names;
  for (const std::string& part : parts_between(',', list)) {
    if (!names.empty() && names.back().contains('{') && !names.back().ends_with('}')) {
      names.back() += "," + part;
    } else {
      names.push_back(part);
    }
  }
  return names;
}

// Returns the metric if any of the scenarios has it, and else adds a report to `mistakes`.
std::optional<Metric> look_up_metric(std::string_view name, std::span<const Scenario> scenarios,
                                     std::vector<ErrorReport>& mistakes) {
  NamedMetric refused;
  for (const Scenario& each : scenarios) {
    const NamedMetric named = find_metric(name, each);
    if (named.metric) return named.metric;
    if (refused.problem.empty()) refused = named;
  }
  if (!refused.problem.empty()) {
    mistakes.push_back({refused.code, refused.problem});
    return std::nullopt;
  }
  name = name.substr(0, name.find('{'));
  const std::vector<Metric> known = nameable_metrics_of_all(scenarios);
  std::vector<std::string_view> names;
  for (const Metric& each : known) names.push_back(each.name);
  mistakes.push_back({ErrorCode::unknown_name,
                      formatted("unknown metric {}{}", in_quotes(name), did_you_mean(name, names)),
                      std::string(closest(name, names))});
  return std::nullopt;
}

void reject_metrics(std::string_view option, const std::vector<ErrorReport>& mistakes,
                    std::span<const Scenario> scenarios) {
  if (mistakes.empty()) return;
  std::vector<std::string> names = names_of_metrics(nameable_metrics_of_all(scenarios));
  // The metrics of the scenario's own algorithms come last, but are the least familiar.
  const std::vector<Metric> general = nameable_metrics(Scenario{});
  std::stable_partition(names.begin(), names.end(), [&](const std::string& name) {
    return index_of(general, name) >= general.size();
  });
  std::string list = wrap("The metrics of this scenario: ",
                          "any percentile, such as p95; " + first_few(names, max_listed_names - 1) +
                              "; see `ballast list metrics --all`",
                          2);
  list.pop_back();
  InputError error{formatted("{}:\n", option), mistakes, ExitCode::usage};
  for (ErrorReport& each : error.reports) {
    each.source = option;
    error.text += formatted("  {}\n", each.message);
  }
  error.text += list;
  throw error;
}

}  // namespace

std::vector<Metric> parse_metrics(const std::string& list, std::span<const Scenario> scenarios) {
  std::vector<Metric> metrics;
  if (list.empty()) return metrics;
  std::vector<ErrorReport> mistakes;
  for (const std::string& name : names_in(list)) {
    if (const auto metric = look_up_metric(name, scenarios, mistakes))
      add_asked_metric(metrics, *metric);
  }
  reject_metrics("--metrics", mistakes, scenarios);
  return metrics;
}

std::vector<Requirement> parse_requirements(std::string_view option,
                                            const std::vector<std::string>& texts,
                                            std::span<const Scenario> scenarios) {
  std::vector<Requirement> required;
  std::vector<ErrorReport> mistakes;
  for (const std::string& written : texts) {
    std::string text = replaced(written, " ", "");
    const std::size_t at = text.find_first_of("<>=");
    if (at == std::string::npos) {
      mistakes.push_back(
          {ErrorCode::wrong_value,
           formatted(
               "got {}; expected a metric, <, <=, > or >=, and a bound, in quotes: 'p99<=200ms'",
               in_quotes(written))});
    } else if (const auto metric = look_up_metric(text.substr(0, at), scenarios, mistakes)) {
      if (text[at] == '=') text.insert(at, 1, metric->higher_is_better ? '>' : '<');
      if (const auto requirement = parse_requirement(*metric, text.substr(at))) {
        required.push_back(*requirement);
      } else {
        mistakes.push_back(
            {ErrorCode::wrong_value, formatted("{} has an invalid bound; expected {}",
                                               in_quotes(written), bound_form(metric->unit))});
      }
    }
  }
  reject_metrics(option, mistakes, scenarios);
  return required;
}

void require_bounds(Scenario& scenario, std::span<const Requirement> bounds) {
  for (const Requirement& bound : bounds) {
    if (!scenario.expect) scenario.expect = ExpectSpec{};
    ask_for_metrics(scenario, {&bound.metric, 1});
    std::vector<Requirement>& all = scenario.expect->bounds;
    const auto known = std::ranges::find(all, bound.metric.name,
                                         [](const Requirement& each) { return each.metric.name; });
    if (known == all.end()) {
      all.push_back(bound);
    } else if (bound.implies(*known)) {
      *known = bound;
    } else if (!known->implies(bound)) {
      throw UsageError{ErrorCode::conflict,
                       formatted("--require: {} has the bounds {} and {}, but takes only one",
                                 bound.metric.name, bound_text(*known), bound_text(bound))};
    }
  }
}

Ratio may_miss_of(const Arguments& arguments) {
  if (!arguments.has("--may-miss")) return {0, 1};
  const std::optional<Ratio> share = parse_ratio(arguments.text("--may-miss")).value;
  if (!share || share->numerator >= share->denominator)
    reject_value("--may-miss", arguments.text("--may-miss"), "a share below 100%, such as 5%");
  return *share;
}

std::vector<Metric> metrics_for_all(std::span<const Scenario> scenarios) {
  std::vector<Metric> all;
  for (const Scenario& each : scenarios) add_metrics(all, metrics_for(each));
  return all;
}

}  // namespace ballast
