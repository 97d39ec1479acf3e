// The metrics that a user can name, and bounds on them. Every run has the metrics of the lists
// below; the others come from the scenario's meters.
//
// To add a metric for every algorithm, list it in `service_metrics` and set it in
// sim/run/metrics.cc.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/measure/metric.h"

namespace ballast {

struct Scenario;

// See Requests::value().
inline constexpr MetricInfo request_metrics[] = {
    {"failed", MetricUnit::share, "Requests that failed."},
    {"mean", MetricUnit::duration, "The mean latency."},
    {"p50", MetricUnit::duration, "The median latency."},
    {"p99", MetricUnit::duration,
     "The 99th percentile of latency. Every other percentile is a metric too, such as p95 or "
     "p99.99."},
    {"p999", MetricUnit::duration, "The 99.9th percentile of latency."},
    {"max", MetricUnit::duration, "The longest latency."},
    {"throughput", MetricUnit::number, "Answers per second.", {}, /*higher_is_better=*/true}};

inline constexpr MetricInfo service_metrics[] = {
    {"longest_outage", MetricUnit::duration,
     "The longest downtime: clients asked, and no request succeeded. An outage lasts at least 100 "
     "ms, and twice as long as clients usually wait."},
    {"availability",
     MetricUnit::share,
     "The share of the workload's time without an outage.",
     {},
     /*higher_is_better=*/true},
    {"failover_time", MetricUnit::duration,
     "The longest time from the loss of a leader to the next election in its group, or to the end "
     "of the run. The election at boot does not count."},
    {"lost_writes", MetricUnit::count,
     "Acknowledged writes that a later read missed, and that no read returned after that."},
    {"messages_per_operation", MetricUnit::number,
     "All messages, heartbeats included, per successful operation."}};

// A meter that uses the name of a metric above replaces that metric.
std::vector<Metric> metrics_for(const Scenario& scenario);
// Appends those of `more` whose names are new.
void add_metrics(std::vector<Metric>& metrics, std::span<const Metric> more);
// Looks among the known metrics, and then among the percentiles.
std::optional<Metric> find_metric(std::string_view name, std::span<const Metric> known);

enum class Relation : std::uint8_t { at_most, at_least, below, above, exactly };

// A bound that a metric must keep. A run that has no value for the metric misses it.
struct Requirement {
  Metric metric;
  Relation relation = Relation::at_most;
  std::uint64_t bound = 0;  // on the scale of MetricValue::value

  std::string_view sign() const;  // such as "<="
  bool is_met_by(std::uint64_t value) const;
};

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
