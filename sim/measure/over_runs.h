// Confidence intervals from independent runs.
//
// The requests of one run are not independent: a single failover delays hundreds. So all intervals
// come from the variation between runs, by the method of random groups (Wolter, Introduction to
// Variance Estimation, chapter 2). The runs are dealt into ten groups, which takes constant memory
// and lets shards be merged. tests/measure/calibration_test.py counts how often the intervals
// cover.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sim/measure/estimate.h"
#include "sim/measure/histogram.h"

namespace ballast {

// Five runs all lie on one side of their median in 1 case out of 16. Without knowing their
// distribution, nothing can then be claimed with 95 % confidence.
inline constexpr std::uint64_t min_runs_for_interval = 6;
// The figures of runs that have settled are nearly normal, so fewer are enough.
inline constexpr std::uint64_t min_steady_runs = 3;
// The upper end of a steady latency allows for so many more independent slow requests than were
// seen.
inline constexpr std::int64_t missed_bursts = 12;

// A value in 1024ths of MetricValue::value, with its confidence interval.
struct MetricEstimate {
  std::uint64_t runs = 0;  // The runs that have a value. With 0, the other members mean nothing.
  WideSigned value = 0;
  // Both ends are missing if the runs are too few, or show no variation. `high` alone is missing if
  // the runs have too few slow requests to bound a percentile from above.
  std::optional<WideSigned> low = {};
  std::optional<WideSigned> high = {};
  bool lacks_lost_leader = false;  // There is no interval, because all runs may have been lucky.
  std::uint64_t limited_runs = 0;  // These runs gave only a lower limit, and so does the estimate.
  std::optional<std::uint64_t> of_successes = {};  // This stands beside a latency that has failed.
  // If the runs were too short for the steady state, there is no `high`. Only a figure that is
  // still rising keeps `low`, which is then all that is known of it.
  bool is_settled = true;

  bool is_one_sided() const { return limited_runs > 0 || !is_settled; }
};

// A part of a weighted mean, such as the latencies of a run and the number of its requests. `total`
// is on the scale of MetricValue::value.
struct Quotient {
  Wide total = 0;
  std::uint64_t weight = 0;
};

// Returns a value in 1024ths for each part, such that their plain mean is the weighted mean of the
// parts and varies as that does (Taylor linearisation). REQUIRES some weight.
std::vector<WideSigned> linearised(std::span<const Quotient> parts);

// How far the interval of a mean reaches, in the unit of the values.
struct Margins {
  WideSigned below = 0;
  WideSigned above = 0;
  WideSigned standard_error = 0;
};
// Student's interval, widened on the side to which the values are skewed. REQUIRES two values.
Margins margins_of(std::span<const WideSigned> values, Ratio confidence);

// The mean of one value for each run. REQUIRES a value.
MetricEstimate estimate_mean(std::span<const WideSigned> values, Ratio confidence,
                             std::uint64_t min_runs = min_runs_for_interval);

// Accumulates the metrics and the latencies of runs. Metrics are identified by an index.
class OverRuns {
 public:
  // `run` is the place of the run's seed in the list of seeds, which decides its group.
  void add_value(std::uint64_t run, std::size_t metric, Quotient value);
  void add_latencies(std::uint64_t run, const Histogram& latencies);
  void add(const OverRuns& other);

  // The number of runs that have a value.
  std::uint64_t runs(std::size_t metric) const;
  // The sums of those groups that have a value.
  std::vector<Quotient> parts(std::size_t metric) const;
  // Sets the ends of the interval of a percentile. `all` holds the latencies of all runs. Runs in
  // the steady state also say how many `independent` requests those are worth.
  void bound_percentile(const Histogram& all, Ratio share, Ratio confidence,
                        std::optional<std::uint64_t> independent, MetricEstimate& estimate) const;

  // Serialises the accumulator. from() is the inverse, and returns nothing for an invalid state.
  std::vector<std::uint64_t> state() const;
  static std::optional<OverRuns> from(const std::vector<std::uint64_t>& state);

 private:
  struct Sum : Quotient {
    std::uint64_t runs = 0;
  };
  struct RunGroup {
    std::vector<Sum> sums;                     // by metric
    std::vector<Histogram::Bucket> latencies;  // ascending

    void add(std::size_t metric, const Sum& more);
    void add(const std::vector<Histogram::Bucket>& more);
  };

  std::vector<Quotient> shares_above(std::uint64_t nanoseconds) const;

  std::array<RunGroup, 10> groups_;
};

void write_json(JsonWriter& w, const OverRuns& runs);
bool read(const Value& v, OverRuns& out, Reader& r, const Limits& limits = {});

}  // namespace ballast
