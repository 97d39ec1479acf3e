// The metrics that a user can name, and bounds on them. Every run has the metrics of the requests
// and of the service; the others come from the scenario's meters. To add one for every algorithm,
// see sim/run/metrics/run_metric.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/error_code.h"
#include "sim/measure/metric.h"

namespace ballast {

class Continuation;
class ListeningMetric;
struct MeasuredRun;
struct Requirement;
struct RunView;
struct Scenario;

struct RequestMetric {
  MetricInfo info;
  RequestStatistic statistic = RequestStatistic::percentile;

  Metric metric() const { return metric_from(info, statistic); }
};

// Commands show or compare these by default.
inline constexpr RequestMetric failed_metric{
    {"failed", MetricUnit::share, "The share of the requests that failed."},
    RequestStatistic::failed};
inline constexpr RequestMetric p50_metric{{"p50", MetricUnit::duration, "The median latency."}};
inline constexpr RequestMetric p99_metric{
    {"p99", MetricUnit::duration,
     "The 99th percentile of latency; p95, p99.99 and every other is a metric too. A failed "
     "request "
     "ranks above every success, and a percentile that lands on one is \"failed\"."}};
inline constexpr RequestMetric throughput_metric{
    {"throughput", MetricUnit::number, "Successes per second.", {}, /*higher_is_better=*/true},
    RequestStatistic::throughput};

inline constexpr RequestMetric request_metrics[] = {
    failed_metric,
    {{"mean", MetricUnit::duration, "The mean latency of the successes."}, RequestStatistic::mean},
    p50_metric,
    p99_metric,
    {{.name = "p999",
      .unit = MetricUnit::duration,
      .summary = "The 99.9th percentile of latency.",
      .shown = MetricShown::on_request}},
    {{.name = "max",
      .unit = MetricUnit::duration,
      .summary = "The longest latency, or \"failed\" if a request has.",
      .shown = MetricShown::on_request},
     RequestStatistic::max},
    throughput_metric};

// Says what a metric needs: memory for each request of the run, or a key of the workload.
enum class MetricNeeds : std::uint8_t { nothing, tiers, latency_limit, final_reads };

// Says which tags of selection.h a metric takes. An outage, for one, is made of all outcomes.
enum class MetricTags : std::uint8_t { none, all_but_outcome, all };

// A metric whose name begins like this stands for one of each tier, such as "db.p99".
inline constexpr std::string_view any_tier_prefix = "TIER.";

// Describes a metric that every algorithm has.
struct ServiceMetric {
  MetricInfo info;
  int rank = 1000;  // Lists and files have the metrics in the order of their ranks, then by name.
  MetricNeeds needs = MetricNeeds::nothing;
  MetricTags tags = MetricTags::none;
  // Whether it is measured only if it is among Scenario::asked_metrics.
  bool is_on_demand = false;
  // Such a metric is also measured in each scenario that passes this test.
  bool (*is_called_for)(const Scenario& scenario) = nullptr;
  // Whether the metric also covers what checks do after the duration, such as their requests.
  bool covers_later_phases = false;
  // Whether the rest of a run that was cut short could only have raised the value.
  bool only_grows = false;
  // Whether it misses a group that does not show its leaders. A bound on it then gets a note.
  bool is_of_leaders = false;
  // One of these two gives the value within the run, which the result files show.
  MetricValue (*value)(const MeasuredRun& run, const Metric& metric) = nullptr;
  std::unique_ptr<ListeningMetric> (*make)(const RunView& run, const Metric& metric) = nullptr;
  // If set, this returns the value on which a bound is judged. If something that counts is under
  // way at the end of the run, it steps the copy until that has ended, or has missed the bound.
  MetricValue (*follow)(const MeasuredRun& run, Continuation& copy,
                        const Requirement& bound) = nullptr;

  bool is_measured_unasked(const Scenario& scenario) const {
    return !is_on_demand || (is_called_for != nullptr && is_called_for(scenario));
  }
};

std::span<const ServiceMetric> service_metrics();
void register_service_metric(const ServiceMetric& metric);
// Returns the descriptions of the requests' metrics, or of the service's.
std::vector<MetricInfo> request_metric_infos();
std::vector<MetricInfo> service_metric_infos();

// Returns those of Scenario::asked_metrics for which the description stands, with any selection.
std::vector<Metric> asked_instances_of(const ServiceMetric& metric, const Scenario& scenario);
// Whether the scenario asks for a metric with these needs.
bool needs_for_metrics(const Scenario& scenario, MetricNeeds needs);
// Whether asking for the metric may change the run, so that a repeat must ask for it too.
bool changes_workload(const Metric& metric, const Scenario& scenario);
// See MetricInfo.
bool needs_shared_keys(const Metric& metric, const Scenario& scenario);
// Appends the metric if it is new. The mean of a selection brings that selection's `failed` along.
void add_asked_metric(std::vector<Metric>& metrics, const Metric& metric);
// Lets the runs of a validated scenario measure these metrics too.
void ask_for_metrics(Scenario& scenario, std::span<const Metric> metrics);

// Returns the metrics that each run of the scenario measures. A meter that uses the name of a
// metric above replaces that metric.
std::vector<Metric> metrics_for(const Scenario& scenario);
// Returns those, and the metrics that are measured on demand. It leaves out a metric whose key the
// scenario lacks.
std::vector<Metric> nameable_metrics(const Scenario& scenario);
// Appends those of `more` whose names are new.
void add_metrics(std::vector<Metric>& metrics, std::span<const Metric> more);

// Without a metric and without a problem, the name is unknown.
struct NamedMetric {
  std::optional<Metric> metric = {};
  ErrorCode code = ErrorCode::wrong_value;
  std::string problem = {};  // The metric needs a key that the scenario lacks, or a tag is wrong.
};
// Takes one of nameable_metrics() or a percentile, with or without a selection of requests.
NamedMetric find_metric(std::string_view name, const Scenario& scenario);

enum class Relation : std::uint8_t { at_most, at_least, below, above, exactly };

enum class BoundStatus : std::uint8_t { met, missed, undecided };

// A bound that a metric must keep.
struct Requirement {
  Metric metric;
  Relation relation = Relation::at_most;
  std::uint64_t bound = 0;  // on the scale of MetricValue::value

  std::string_view sign() const;  // such as "<="
  Duration as_duration() const { return {static_cast<std::int64_t>(bound)}; }
  bool is_met_by(std::uint64_t value) const;
  bool implies(const Requirement& other) const;
  // A bound is decided only if all values that the observation allows give the same answer. "At
  // least 2 s" misses "<1s" and meets ">1s", but leaves "<3s" undecided.
  BoundStatus status_for(const MetricValue& observed) const;
  // Whether too high a value misses the bound, so that a lower estimate cannot show that it is met.
  bool is_limit() const { return !sign().starts_with('>'); }
};

// Whether the scenario's `expect` has a bound on the metric.
bool has_bound_on(const MetricInfo& metric, const Scenario& scenario);

// Parses a sign and a bound, as in "<50ms". Without a sign, the metric must equal the bound.
std::optional<Requirement> parse_requirement(const Metric& metric, std::string_view text);
// The text from which parse_requirement() makes the same requirement.
std::string bound_text(const Requirement& requirement);

// Returns the bound on the scale of MetricValue::value; nothing if the metric cannot have this
// value.
std::optional<std::uint64_t> parse_bound(std::string_view text, MetricUnit unit);
// The form that parse_bound() expects, for errors.
std::string_view bound_form(MetricUnit unit);

}  // namespace ballast
