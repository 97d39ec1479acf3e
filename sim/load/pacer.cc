#include "sim/load/pacer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "sim/base/fixed_math.h"

namespace ballast {
namespace {

constexpr std::uint64_t max_rate = std::numeric_limits<std::uint64_t>::max();

// All clients draw the rate changes from the same stream, whose id lies above any client's number.
constexpr std::uint64_t shared_stream_id = std::uint64_t{1} << 32;

// Returns one client's share of a rate, in arrivals per nanosecond in Q64. The result saturates
// just below one arrival per nanosecond.
std::uint64_t rate_per_client(const Rate& rate, std::uint32_t clients) {
  const Wide per = static_cast<Wide>(static_cast<std::uint64_t>(rate.per.ns)) * clients;
  if (rate.count >= per) return max_rate;
  return static_cast<std::uint64_t>((static_cast<Wide>(rate.count) << 64) / per);
}

}  // namespace

namespace pacing {

// --- Segments ------------------------------------------------------------------------------------

std::uint64_t Segment::rate_at(Duration offset) const {
  if (start_rate == end_rate || length.ns == 0) return start_rate;
  const auto x = static_cast<std::uint64_t>(offset.ns);
  const auto whole = static_cast<std::uint64_t>(length.ns);
  const std::uint64_t change =
      start_rate < end_rate ? end_rate - start_rate : start_rate - end_rate;
  const auto part = static_cast<std::uint64_t>(static_cast<Wide>(change) * x / whole);
  return start_rate < end_rate ? start_rate + part : start_rate - part;
}

Wide Segment::expected_arrivals(Duration from, Duration to) const {
  const auto width = static_cast<std::uint64_t>((to - from).ns);
  if (start_rate == end_rate) return static_cast<Wide>(start_rate) * width;
  return (static_cast<Wide>(rate_at(from)) + rate_at(to)) / 2 * width;
}

Duration Segment::time_to_reach(Duration from, Wide arrivals) const {
  if (start_rate == end_rate) {
    const Wide steps = (arrivals + start_rate - 1) / start_rate;
    return from + Duration{std::max<std::int64_t>(1, static_cast<std::int64_t>(steps))};
  }
  Duration low = from + Duration{1};
  Duration high = length;
  while (low < high) {
    const Duration middle = low + (high - low) / 2;
    if (expected_arrivals(from, middle) >= arrivals) {
      high = middle;
    } else {
      low = middle + Duration{1};
    }
  }
  return low;
}

}  // namespace pacing

using pacing::Curve;
using pacing::RandomRateStates;

// --- Arrival processes ---------------------------------------------------------------------------

Pacer::Pacer(const Bursts& process, std::uint32_t clients)
    : rate_schedule_(RandomRateStates{
          {rate_per_client(process.rate, clients), rate_per_client(process.base_rate, clients)},
          {process.on, process.off}}) {}

Pacer::Pacer(const RateCurve& process, std::uint32_t clients)
    : rate_schedule_(curve_through(process.points, process.repeat, clients)) {}

Curve Pacer::curve_through(const std::vector<RatePoint>& points, bool repeat,
                           std::uint32_t clients) {
  Curve curve;
  curve.repeat = repeat;
  const auto rate = [&](const RatePoint& point) { return rate_per_client(point.rate, clients); };
  const auto add = [&](Duration length, std::uint64_t start_rate, std::uint64_t end_rate) {
    if (length > Duration{}) curve.segments.push_back({length, start_rate, end_rate});
  };
  add(points.front().at, rate(points.front()), rate(points.front()));
  for (std::size_t i = 1; i < points.size(); ++i) {
    add(points[i].at - points[i - 1].at, rate(points[i - 1]), rate(points[i]));
  }
  if (!repeat) add(Duration::max() - points.back().at, rate(points.back()), rate(points.back()));
  return curve;
}

// --- Time ----------------------------------------------------------------------------------------

void Pacer::reseed(std::uint64_t seed) {
  holding_time_seed_ = stream_key(seed, Purpose::arrival, shared_stream_id);
  // The first segment may have a random length, so it has to wait for the first seed.
  if (segment_.length == Duration{}) load_segment();
}

void Pacer::load_segment() {
  if (const auto* curve = std::get_if<Curve>(&rate_schedule_)) {
    segment_ = curve->segments[segment_number_ % curve->segments.size()];
    return;
  }
  const auto& states = std::get<RandomRateStates>(rate_schedule_);
  const std::size_t state = segment_number_ % states.rates.size();
  const Duration holding_time =
      states.holding_times[state].at(draw(holding_time_seed_, segment_number_));
  segment_ = {std::max(holding_time, min_holding_time), states.rates[state], states.rates[state]};
}

bool Pacer::advance_segment() {
  const auto* curve = std::get_if<Curve>(&rate_schedule_);
  if (curve != nullptr && !curve->repeat && segment_number_ + 1 == curve->segments.size())
    return false;
  segment_start_ = saturating_add(Time{} + segment_start_, segment_.length) - Time{};
  ++segment_number_;
  load_segment();
  return segment_start_ < Duration::max();
}

std::optional<Duration> Pacer::next(Duration from, std::uint64_t random_word,
                                    const Ratio& rate_factor) {
  if (rate_factor.is_zero()) return std::nullopt;
  // -ln(u) of a uniform u is exponential with mean 1. The next request arrives when the expected
  // arrivals since `from` add up to that number, which `remaining` holds in Q64.
  const Wide minus_log2_u = fixed::minus_log2_of_uniform(~random_word);
  Wide remaining =
      (minus_log2_u * fixed::ln_2 >> 56) / rate_factor.numerator * rate_factor.denominator;
  while (true) {
    if (from - segment_start_ < segment_.length) {
      const Wide rest = segment_.expected_arrivals(from - segment_start_, segment_.length);
      if (remaining <= rest && rest > 0)
        return segment_start_ + segment_.time_to_reach(from - segment_start_, remaining);
      remaining -= rest;
      from = segment_start_ + segment_.length;
    }
    if (!advance_segment()) return std::nullopt;
  }
}

}  // namespace ballast
