#include "sim/scenario/metrics.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/load/dialect.h"
#include "sim/scenario/defaults.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/selection.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

constexpr std::array<std::string_view, 5> signs{"<=", ">=", "<", ">", "="};  // by Relation

// The list is sorted on insertion, so that nothing depends on the link order.
std::vector<ServiceMetric>& all_service_metrics() {
  static std::vector<ServiceMetric> all;
  return all;
}

std::vector<Metric> instances_of(const ServiceMetric& metric, const Scenario& scenario) {
  const std::string_view name = metric.info.name;
  if (!name.starts_with(any_tier_prefix)) return {metric_from(metric.info)};
  std::vector<Metric> of_tiers;
  if (!has_tiers(scenario)) return of_tiers;
  for (const NodeGroup& group : scenario.groups)
    of_tiers.emplace_back(metric_from(metric.info)).name =
        formatted("{}.{}", group.name, name.substr(any_tier_prefix.size()));
  return of_tiers;
}

// Returns null for a metric of the requests or of a meter.
const ServiceMetric* description_of(std::string_view figure, const Scenario& scenario) {
  for (const ServiceMetric& each : service_metrics()) {
    if (std::ranges::contains(instances_of(each, scenario), figure, &Metric::name)) return &each;
  }
  return nullptr;
}

std::string problem_of_tags(const Metric& metric, const Scenario& scenario) {
  if (!metric.name.ends_with('}')) return "the closing brace is missing";
  const ServiceMetric* description = description_of(metric.figure(), scenario);
  const MetricTags tags = metric.is_share_of_failures() ? MetricTags::all_but_outcome
                          : metric.is_pooled()          ? MetricTags::all
                          : description != nullptr      ? description->tags
                                                        : MetricTags::none;
  if (tags == MetricTags::none)
    return formatted("{} is no metric of single requests, and takes no tags", metric.figure());
  if (std::string problem = problem_of_selection(metric.selection(), scenario); !problem.empty())
    return problem;
  if (tags == MetricTags::all_but_outcome && has_outcome_tag(metric.selection()))
    return formatted("{} is made of all outcomes, and takes no tag outcome", metric.figure());
  return {};
}

}  // namespace

std::span<const ServiceMetric> service_metrics() { return all_service_metrics(); }

void register_service_metric(const ServiceMetric& metric) {
  std::vector<ServiceMetric>& all = all_service_metrics();
  const auto key = [](const ServiceMetric& each) { return std::pair(each.rank, each.info.name); };
  all.insert(std::ranges::upper_bound(all, key(metric), {}, key), metric);
}

std::vector<MetricInfo> request_metric_infos() {
  std::vector<MetricInfo> all;
  for (const RequestMetric& each : request_metrics) all.push_back(each.info);
  return all;
}

std::vector<MetricInfo> service_metric_infos() {
  std::vector<MetricInfo> all;
  for (const ServiceMetric& each : service_metrics()) all.push_back(each.info);
  return all;
}

std::vector<Metric> asked_instances_of(const ServiceMetric& metric, const Scenario& scenario) {
  std::vector<Metric> asked;
  if (scenario.asked_metrics.empty()) return asked;
  const std::vector<Metric> instances = instances_of(metric, scenario);
  for (const Metric& each : scenario.asked_metrics) {
    if (index_of(instances, each.figure()) < instances.size()) asked.push_back(each);
  }
  return asked;
}

bool needs_for_metrics(const Scenario& scenario, MetricNeeds needs) {
  return std::ranges::any_of(service_metrics(), [&](const ServiceMetric& each) {
    return each.needs == needs && !asked_instances_of(each, scenario).empty();
  });
}

bool changes_workload(const Metric& metric, const Scenario& scenario) {
  const auto needs_final_reads = [&](const ServiceMetric& each) {
    return each.needs == MetricNeeds::final_reads && each.info.name == metric.figure();
  };
  return needs_for_metrics(scenario, MetricNeeds::final_reads) &&
         (std::ranges::any_of(service_metrics(), needs_final_reads) ||
          needs_shared_keys(metric, scenario));
}

bool needs_shared_keys(const Metric& metric, const Scenario& scenario) {
  return std::ranges::any_of(meter_metrics(scenario.node_groups()), [&](const MetricInfo& each) {
    return each.needs_shared_keys && each.name == metric.name;
  });
}

void add_asked_metric(std::vector<Metric>& metrics, const Metric& metric) {
  add_metrics(metrics, {&metric, 1});
  const std::string tags = metric.selection();
  if (metric.statistic != RequestStatistic::mean || tags.empty() || has_outcome_tag(tags)) return;
  Metric failed = failed_metric.metric();
  failed.name += "{" + tags + "}";
  add_metrics(metrics, {&failed, 1});
}

void ask_for_metrics(Scenario& scenario, std::span<const Metric> metrics) {
  for (const Metric& each : metrics) add_asked_metric(scenario.asked_metrics, each);
  if (needs_for_metrics(scenario, MetricNeeds::final_reads)) turn_on_final_reads(scenario);
}

std::vector<Metric> metrics_for(const Scenario& scenario) {
  std::vector<Metric> all;
  for (const RequestMetric& each : request_metrics) all.push_back(each.metric());
  // A session that is frozen sends nothing, so no percentile shows its wait. The mean does.
  all[index_of(all, "mean")].is_guardrail =
      scenario.workload && scenario.workload->is_closed_loop();
  const auto add = [&](std::span<const MetricInfo> list) {
    for (const MetricInfo& info : list) {
      const std::size_t place = index_of(all, info.name);
      all.resize(std::max(all.size(), place + 1));
      all[place] = metric_from(info);
    }
  };
  for (const ServiceMetric& each : service_metrics()) {
    if (each.is_measured_unasked(scenario)) all.push_back(metric_from(each.info));
  }
  add(meter_metrics(scenario.node_groups()));
  if (const ClientDialect* dialect = scenario.dialect()) add(dialect->metrics());
  add_metrics(all, scenario.asked_metrics);
  return all;
}

std::vector<Metric> nameable_metrics(const Scenario& scenario) {
  std::vector<Metric> all = metrics_for(scenario);
  for (const ServiceMetric& each : service_metrics())
    add_metrics(all, instances_of(each, scenario));
  if (scenario.workload && !scenario.workload->latency_limit && !scenario.has_template())
    std::erase_if(all, [&](const Metric& each) {
      const ServiceMetric* description = description_of(each.name, scenario);
      return description != nullptr && description->needs == MetricNeeds::latency_limit;
    });
  return all;
}

void add_metrics(std::vector<Metric>& metrics, std::span<const Metric> more) {
  for (const Metric& each : more) {
    if (index_of(metrics, each.name) == metrics.size()) metrics.push_back(each);
  }
}

NamedMetric find_metric(std::string_view name, const Scenario& scenario) {
  const std::string_view figure = name.substr(0, name.find('{'));
  const std::vector<Metric> known = nameable_metrics(scenario);
  Metric metric{{}, MetricUnit::duration, false, RequestStatistic::percentile};
  if (const std::size_t place = index_of(known, figure); place < known.size()) {
    metric = known[place];
  } else if (description_of(figure, scenario) != nullptr) {
    return {.code = ErrorCode::missing_key,
            .problem = formatted("{} needs workload.latency_limit, the time within which a good "
                                 "request succeeds; \"failed\" counts only the failures",
                                 figure)};
  } else if (!percentile_of(figure)) {
    return {};
  }
  metric.name = name;
  const std::string problem = name == figure ? "" : problem_of_tags(metric, scenario);
  if (!problem.empty()) return {.problem = formatted("in {}, {}", in_quotes(name), problem)};
  // A higher rate is better only if it counts the successes.
  if (metric.unit == MetricUnit::number)
    metric.higher_is_better &= selection_of(metric.selection(), scenario).has_outcome({});
  return {metric};
}

std::string_view Requirement::sign() const { return signs[static_cast<std::size_t>(relation)]; }

bool Requirement::is_met_by(std::uint64_t value) const {
  if (is_failed_latency(metric.unit, value)) return false;
  const char found = value < bound ? '<' : value > bound ? '>' : '=';
  return sign().contains(found);
}

// The answer of a bound changes only next to it.
bool Requirement::implies(const Requirement& other) const {
  for (const std::uint64_t near : {bound, other.bound}) {
    for (const std::uint64_t value : {std::max<std::uint64_t>(near, 1) - 1, near, near + 1}) {
      if (is_met_by(value) && !other.is_met_by(value)) return false;
    }
  }
  return true;
}

BoundStatus Requirement::status_for(const MetricValue& observed) const {
  if (!observed.is_observed()) return BoundStatus::undecided;
  const bool is_met = is_met_by(observed.value);
  // Whether each higher value gives the same answer.
  const bool is_settled = is_limit() ? !is_met && observed.value >= bound : is_met;
  if (!observed.is_exact() && !is_settled) return BoundStatus::undecided;
  return is_met ? BoundStatus::met : BoundStatus::missed;
}

bool has_bound_on(const MetricInfo& metric, const Scenario& scenario) {
  const auto is_on_metric = [&](const Requirement& bound) {
    return bound.metric.name == metric.name;
  };
  return scenario.expect && std::ranges::any_of(scenario.expect->bounds, is_on_metric);
}

std::optional<Requirement> parse_requirement(const Metric& metric, std::string_view text) {
  std::string rest(text);
  std::erase(rest, ' ');
  Relation relation = Relation::exactly;
  for (std::size_t i = 0; i < signs.size(); ++i) {
    if (!rest.starts_with(signs[i])) continue;
    relation = static_cast<Relation>(i);
    rest.erase(0, signs[i].size());
    break;
  }
  const std::optional<std::uint64_t> bound = parse_bound(rest, metric.unit);
  if (!bound) return std::nullopt;
  return Requirement{metric, relation, *bound};
}

std::string bound_text(const Requirement& requirement) {
  const auto bound = static_cast<std::int64_t>(requirement.bound);
  const std::string sign(requirement.sign());
  const MetricUnit unit = requirement.metric.unit;
  if (unit == MetricUnit::count) return sign + std::to_string(bound);
  if (unit == MetricUnit::duration) return sign + to_text(Duration{bound});
  std::string digits = fixed_point(bound, unit == MetricUnit::share ? 4 : 6);
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.ends_with('.')) digits.pop_back();
  return sign + digits + (unit == MetricUnit::share ? "%" : "");
}

std::string_view bound_form(MetricUnit unit) {
  constexpr std::array<std::string_view, 4> forms{// by MetricUnit
                                                  "a whole number", "a duration, such as 500ms",
                                                  "a number, such as 39.5", "a share, such as 99%"};
  return forms[static_cast<std::size_t>(unit)];
}

std::optional<std::uint64_t> parse_bound(std::string_view text, MetricUnit unit) {
  if (unit == MetricUnit::duration) {
    const std::optional<Duration> time = text == "0" ? Duration{} : parse_duration(text).value;
    if (!time || time->ns < 0) return std::nullopt;
    return static_cast<std::uint64_t>(time->ns);
  }
  if (unit == MetricUnit::number && text.ends_with("/s")) text.remove_suffix(2);
  const std::optional<Ratio> ratio = parse_ratio(text).value;
  if (!ratio || (unit != MetricUnit::share && text.ends_with('%'))) return std::nullopt;
  const Wide scaled = Wide{ratio->numerator} * scale_of(unit);
  const Wide most =
      unit == MetricUnit::share && !text.ends_with('%') ? scale_of(unit) : MetricValue::most - 1;
  if (scaled % ratio->denominator != 0 || scaled / ratio->denominator > most) return std::nullopt;
  return static_cast<std::uint64_t>(scaled / ratio->denominator);
}

}  // namespace ballast
