// The metrics that a user can name, and bounds on them. Every run has the metrics of the lists
// below; the others come from the scenario's meters.
//
// To add a metric for every algorithm, list it in `service_metrics` and set it in
// sim/run/metrics/metrics.cc.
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
     "The longest downtime: a period in which requests waited or failed, and none succeeded. A "
     "pause of all clients after its last failure, or after the crash of a client, does not "
     "count."},
    {"write_outage", MetricUnit::duration,
     "The same as longest_outage, for the operations that change data."},
    {"last_failure",
     MetricUnit::duration,
     "The simulated time at which the last request failed, or 0 if none did. It is the end of the "
     "run if a request that is open then fails later.",
     {},
     /*higher_is_better=*/false,
     /*is_heavy_tailed=*/true},
    {"availability",
     MetricUnit::share,
     "The share of requests that succeeded, within workload.latency_limit if that is given. In a "
     "closed loop, a request weighs as much as its duration and the mean think time. Requests that "
     "end because their own client crashed do not count, and open ones count as they would end.",
     {},
     /*higher_is_better=*/true},
    {"failover_time", MetricUnit::duration,
     "The longest time for which a group had no working leader, after it had had one. A leader is "
     "lost when it crashes, freezes or cannot reach a quorum. One that steps down or is replaced "
     "was lost when the clients' ongoing outage began, or at the latest when its successor stood."},
    // In one run of fifty, a replica may wait hundreds of times as long as usual for an entry.
    {"catch_up_time",
     MetricUnit::duration,
     "The longest time for which a running member of a replicated log lacked a committed entry. A "
     "snapshot that leaves the member behind does not end that time; the next entry that it gets "
     "from the log does.",
     {},
     /*higher_is_better=*/false,
     /*is_heavy_tailed=*/true},
    {"elections", MetricUnit::count,
     "How often a node became the leader, the first time included. A node shows that by the fact "
     "elected, by its role, or in its log."},
    {"lost_writes", MetricUnit::count,
     "Acknowledged writes that a later read missed, and that no read returned after that."},
    {"messages_per_operation", MetricUnit::number,
     "All messages of the service, heartbeats included, per successful operation."}};

// Whether tables show a metric only if the user names it, because other lines say what matters.
constexpr bool is_shown_on_request(std::string_view metric) {
  return metric == "write_outage" || metric == "last_failure" || metric == "elections" ||
         metric == "catch_up_time";
}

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
  // Whether too high a value misses the bound, so that a lower estimate cannot show that it is met.
  bool is_limit() const { return !sign().starts_with('>'); }
  bool limits(std::string_view name) const { return metric.name == name && is_limit(); }
};

// Whether the scenario's `expect` has a bound on the metric.
bool has_bound_on(std::string_view metric, const Scenario& scenario);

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
