#include "sim/load/pacer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "sim/base/fixed_math.h"

namespace ballast {
namespace {

constexpr std::uint64_t max_rate = std::numeric_limits<std::uint64_t>::max();

// All clients draw the rate changes from the same streams, whose ids lie above any client's number.
constexpr std::uint64_t shared_stream_id = std::uint64_t{1} << 32;

// Returns one client's share of a rate, in arrivals per nanosecond in Q64. The result saturates
// just below one arrival per nanosecond.
std::uint64_t rate_per_client(const Rate& rate, std::uint32_t clients) {
  const Wide per = static_cast<Wide>(static_cast<std::uint64_t>(rate.per.ns)) * clients;
  if (rate.count >= per) return max_rate;
  return static_cast<std::uint64_t>((static_cast<Wide>(rate.count) << 64) / per);
}

// Returns cos(2 pi n / 96) times 2^20. The table holds the sines of 0, 3.75, ... 90 degrees, and
// symmetry gives the other three quarters of the circle.
constexpr std::int64_t cosine(std::size_t n) {
  constexpr std::int64_t sines[25] = {0,       68580,   136867,  204567, 271391, 337054, 401273,
                                      463773,  524288,  582558,  638333, 691374, 741455, 788361,
                                      831891,  871859,  908093,  940439, 968758, 992928, 1012847,
                                      1028428, 1039605, 1046331, 1048576};
  const std::size_t quarter = n / 24 % 4;
  const std::size_t rest = n % 24;
  const std::int64_t size = quarter % 2 == 0 ? sines[24 - rest] : sines[rest];
  return quarter == 1 || quarter == 2 ? -size : size;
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
using pacing::Segment;

// --- Arrival processes ---------------------------------------------------------------------------

Pacer::Pacer(const Bursts& process, std::uint32_t clients)
    : rate_schedule_(RandomRateStates{
          {rate_per_client(process.rate, clients), rate_per_client(process.base_rate, clients)},
          {process.on, process.off}}) {}

Pacer::Pacer(const Mmpp& process, std::uint32_t clients) {
  RandomRateStates states;
  for (const MmppState& state : process.states) {
    states.rates.push_back(rate_per_client(state.rate, clients));
    states.holding_times.push_back(Distribution::exponential(state.holding_time));
  }
  rate_schedule_ = std::move(states);
}

Pacer::Pacer(const RateCurve& process, std::uint32_t clients)
    : rate_schedule_(curve_through(process.points, process.repeat, clients)) {}

Pacer::Pacer(const Diurnal& process, std::uint32_t clients) {
  constexpr std::size_t points = 96;  // This must match the resolution of cosine().
  const auto period = static_cast<std::uint64_t>(process.period.ns);
  const Rate mean = process.mean;
  // Returns the rate at n / 96 of a period after the peak.
  const auto rate_at = [&](std::size_t n) {
    const std::uint64_t mean_rate = rate_per_client(mean, clients);
    const std::int64_t scaled_cosine = cosine(n % points);
    const auto magnitude =
        static_cast<std::uint64_t>(scaled_cosine < 0 ? -scaled_cosine : scaled_cosine);
    const auto deviation = static_cast<std::uint64_t>(
        static_cast<Wide>(process.amplitude.of(mean_rate)) * magnitude >> 20);
    return scaled_cosine < 0 ? mean_rate - std::min(deviation, mean_rate)
                             : mean_rate + std::min(deviation, max_rate - mean_rate);
  };
  const auto offset = [&](std::size_t n) {
    return Duration{static_cast<std::int64_t>(static_cast<Wide>(period) * n / points)};
  };
  Curve day;
  day.repeat = true;
  for (std::size_t n = 0; n < points; ++n) {
    day.segments.push_back({offset(n + 1) - offset(n), rate_at(n), rate_at(n + 1)});
  }
  // The table begins at the peak. Rotate it to begin at the start of the workload, and split the
  // segment that contains the start.
  const auto peak = static_cast<std::uint64_t>(process.peak.ns) % period;
  Duration start_offset{static_cast<std::int64_t>((period - peak) % period)};
  std::size_t start_segment = 0;
  while (start_offset >= day.segments[start_segment].length)
    start_offset = start_offset - day.segments[start_segment++].length;
  const Segment whole = day.segments[start_segment];
  std::rotate(day.segments.begin(),
              day.segments.begin() + static_cast<std::ptrdiff_t>(start_segment),
              day.segments.end());
  day.segments.front() = {whole.length - start_offset, whole.rate_at(start_offset), whole.end_rate};
  if (start_offset > Duration{})
    day.segments.push_back({start_offset, whole.start_rate, whole.rate_at(start_offset)});
  rate_schedule_ = std::move(day);
}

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
  next_rate_seed_ = stream_key(seed, Purpose::arrival, shared_stream_id + 1);
  // The first segment may have a random length, so it has to wait for the first seed.
  if (segment_.length == Duration{}) load_segment();
}

void Pacer::load_segment() {
  if (const auto* curve = std::get_if<Curve>(&rate_schedule_)) {
    segment_ = curve->segments[segment_number_ % curve->segments.size()];
    return;
  }
  const auto& states = std::get<RandomRateStates>(rate_schedule_);
  const Duration holding_time =
      states.holding_times[states.state].at(draw(holding_time_seed_, segment_number_));
  segment_ = {std::max(holding_time, min_holding_time), states.rates[states.state],
              states.rates[states.state]};
}

bool Pacer::advance_segment() {
  if (const auto* curve = std::get_if<Curve>(&rate_schedule_)) {
    if (!curve->repeat && segment_number_ + 1 == curve->segments.size()) return false;
  } else {
    auto& states = std::get<RandomRateStates>(rate_schedule_);
    // Every state but the current one is equally likely to come next.
    const std::uint64_t jump =
        scale(draw(next_rate_seed_, segment_number_), states.rates.size() - 1);
    states.state = (states.state + 1 + static_cast<std::size_t>(jump)) % states.rates.size();
  }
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
