// Computes a client's next arrival time when the arrival rate varies.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "sim/base/random.h"
#include "sim/base/ratio.h"
#include "sim/base/wide.h"
#include "sim/load/arrivals.h"

namespace ballast {

namespace pacing {

// Within a segment, the rate changes linearly. Rates are arrivals of one client per nanosecond in
// Q64, that is, multiplied by 2^64. Times count from the start of the segment.
struct Segment {
  Duration length;
  std::uint64_t start_rate = 0;
  std::uint64_t end_rate = 0;

  std::uint64_t rate_at(Duration offset) const;
  // Returns the integral of the rate, in Q64.
  Wide expected_arrivals(Duration from, Duration to) const;
  // Returns the first time after `from` at which expected_arrivals() reaches `arrivals`. REQUIRES
  // that this time lies in the segment.
  Duration time_to_reach(Duration from, Wide arrivals) const;
};

// The segments of a RateCurve are known in advance.
struct Curve {
  std::vector<Segment> segments;
  bool repeat = false;
};

// Bursts alternate between two states. Each visit to a state is a segment with a constant rate and
// a random length. Both vectors have an entry for each state.
struct RandomRateStates {
  std::vector<std::uint64_t> rates;
  std::vector<Distribution> holding_times;
};

}  // namespace pacing

// Generates a Poisson process with a changing rate, by inversion: the integral of the rate from one
// arrival to the next is exponential with mean 1, so each arrival needs one random word. A random
// segment depends only on the seed and its number, so all clients see the same bursts. Times count
// from the start of the workload.
class Pacer {
 public:
  // The clients share the rate equally.
  Pacer(const Bursts& process, std::uint32_t clients);
  Pacer(const RateCurve& process, std::uint32_t clients);

  // Uses this seed for all segments that have not begun yet. Call it before the first next().
  void reseed(std::uint64_t seed);
  // Returns the first arrival after `from` for a uniform random word, or nothing if no more arrive.
  // `rate_factor` multiplies the rate. REQUIRES that `from` never decreases.
  std::optional<Duration> next(Duration from, std::uint64_t random_word, const Ratio& rate_factor);

 private:
  static pacing::Curve curve_through(const std::vector<RatePoint>& points, bool repeat,
                                     std::uint32_t clients);
  void load_segment();
  bool advance_segment();  // Returns false if there is no further segment.

  std::variant<pacing::Curve, pacing::RandomRateStates> rate_schedule_;
  std::uint64_t holding_time_seed_ = 0;
  std::uint64_t segment_number_ = 0;
  Duration segment_start_;
  pacing::Segment segment_;
};

}  // namespace ballast
