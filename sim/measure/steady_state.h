// Steady-state latencies with confidence intervals, in constant memory.
//
// Operations are ordered by start time; in completion order, slow ones would be missing at the end.
// Each cell counts 5 * 2^k operations, and cells merge in pairs when 1,024 are full. The analysis
// covers the cells before the oldest unfinished operation:
//
//   warm-up    the cells that MSER-5 discards, if they differ significantly from the rest, but at
//              least five correlation times of the number of operations in flight. That time is
//              measured; for an M/M/1 queue at load rho the result is about 20 / (1 - rho)^2
//              service times. It is no shorter than an operation's stay, which by Little's law
//              lasts for as many arrivals as there are operations in flight.
//   batches    20 to 30 of equal size, as short as they can be while successive means are nearly
//              uncorrelated (lag 1 below 0.2), and Student's interval around their mean, widened
//              for their skewness.
//   length     at least 200 correlation times, and up to 600 where batches are skewed.
//   quantiles  from the histogram of all measured operations. The share of values below a quantile
//              varies between batches; its interval is mapped back to latencies (Woodruff, J. Amer.
//              Statist. Assoc. 47, 1952). The wider side is reported for both sides.
//
// The report names each reason not to trust the interval: a warm-up that does not end, a run that
// is too short, batches that are correlated, and a tail so heavy that a mean has no interval.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/time.h"
#include "sim/base/wide.h"
#include "sim/measure/estimate.h"
#include "sim/measure/histogram.h"
#include "sim/measure/statistics.h"

namespace ballast {

struct StatisticsReport {
  StatisticsSpec spec;
  std::uint64_t began = 0;     // operations, up to max_requests
  std::uint64_t cut = 0;       // operations discarded as warm-up
  Time cut_until;              // the start of the first measured operation
  bool cut_by_mser = false;    // rather than by the correlation time or by the scenario
  std::uint64_t measured = 0;  // successful operations in the batches
  std::uint64_t not_ok = 0;    // failed operations in the batches; excluded from means
  std::int64_t lag_1_milli = 0;
  std::int64_t skewness_milli = 0;         // of many short batches
  std::uint64_t needed = 0;                // operations needed for a reliable interval
  std::uint64_t greatest_batch_milli = 0;  // the largest batch's share of the total latency
  std::uint64_t hill_index_milli = 0;      // of the top 1 %; 0: unknown
  // By LatencyStatistic, in 1024ths of a nanosecond. Nothing where there were too few values.
  std::array<std::optional<Estimate>, 5> estimates{};
  std::vector<std::string> problems;  // why the interval of the metric cannot be trusted
  // Whether the requested precision was reached; true if none was requested.
  bool converged = false;

  const std::optional<Estimate>& of(LatencyStatistic metric) const {
    return estimates[static_cast<std::size_t>(metric)];
  }
  // Explains why the estimate has not converged; empty if it has.
  std::string shortfall() const;
};

class SteadyState {
 public:
  explicit SteadyState(const StatisticsSpec& spec);

  // Records the start of an operation while `others` are in flight.
  void began(Time at, std::uint64_t others);
  // Records the end of an operation, numbered from 0 in start order. A failed operation ranks above
  // all others in the quantiles, and does not count in the means.
  void ended(std::uint64_t number, bool ok, Duration latency);

  // Whether the run can stop: max_requests operations have ended, or the interval was narrow enough
  // at three consecutive checks. Stopping at the first narrow interval would be biased. A check
  // runs only after a fifth more operations have ended, so calls are cheap.
  bool enough();
  StatisticsReport report() const;
  // Whether the warm-up has ended within the first half of the operations so far.
  bool has_warmed_up() const { return find_warmup(full_cells()).has_ended; }

 private:
  static constexpr std::size_t max_cells = 1024;
  static constexpr std::size_t cells_per_segment = 8;  // a segment has a histogram
  struct Cell {
    Time at;                  // when its first operation began
    std::uint64_t found = 0;  // sum of the operations in flight at each start
    Wide found_squared = 0;
    std::uint64_t ended = 0;
    std::uint64_t ok = 0;
    Wide sum = 0;  // of latencies
  };
  // The measured cells, grouped into batches of equal size.
  struct Batches {
    std::size_t first = 0;  // cell
    std::size_t cells = 1;  // of each batch
    std::size_t count = 0;
    std::vector<std::int64_t> means;
  };

  struct FoundWarmup {
    std::size_t cells = 0;
    bool is_from_mser = true;  // Otherwise the correlation time has made it longer.
    bool has_ended = false;
  };

  std::uint64_t cell_size() const { return std::uint64_t{5} << doublings_; }
  std::size_t cell_of(std::uint64_t number) const {
    return static_cast<std::size_t>(number / 5 >> doublings_);
  }
  void double_cells();
  std::size_t full_cells() const;
  std::vector<std::int64_t> cell_means(std::size_t count) const;
  std::size_t cut_by_scenario(std::size_t full) const;
  FoundWarmup find_warmup(std::size_t full) const;
  std::uint64_t mean_in_flight(std::size_t full) const;
  std::uint64_t correlation_time(const Batches& batches) const;
  Batches batches_of(std::size_t first, std::size_t full) const;
  Batches batches_of_size(std::size_t first, std::size_t full, std::size_t cells) const;
  void add_mean(const Batches& batches, StatisticsReport& report) const;
  void add_quantiles(std::size_t first, std::size_t full, StatisticsReport& report) const;
  void add_quantile(LatencyStatistic metric, std::size_t begin, std::size_t end,
                    const Histogram& all, StatisticsReport& report) const;
  void add_needed(const Batches& batches, std::size_t full, StatisticsReport& report) const;
  void add_problems(bool settled, std::size_t batches, StatisticsReport& report) const;

  StatisticsSpec spec_;
  std::uint64_t most_ = ~std::uint64_t{0};  // max_requests
  std::uint64_t began_ = 0;
  std::uint64_t ended_ = 0;
  unsigned doublings_ = 0;
  std::vector<Cell> cells_;
  std::vector<Histogram> segments_;
  std::uint64_t next_check_ = 5'000;
  unsigned in_a_row_ = 0;  // consecutive checks that met the precision
};

}  // namespace ballast
