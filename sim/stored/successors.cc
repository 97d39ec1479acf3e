#include "sim/stored/successors.h"

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/base/wide.h"
#include "sim/kernel/topology.h"
#include "sim/load/arrivals.h"
#include "sim/stored/edit.h"

namespace ballast::stored {
namespace {

// Rates are added and scaled as counts in this time, which keeps six decimals of a rate per second.
constexpr Duration rate_unit = 1'000'000_s;

Wide nanoseconds(Duration duration) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(duration.ns, 0));
}

Wide count_of(const Rate& rate) {
  return std::min<Wide>(Wide{rate.count} * nanoseconds(rate_unit) / nanoseconds(rate.per),
                        std::numeric_limits<std::int64_t>::max());
}

Rate rate_of(Wide count) { return Rate{static_cast<std::uint64_t>(count), rate_unit}.reduced(); }

template <class T>
Value alternative(const T& options) {
  return json(formatted("{{}: {}}", to_json(T::name), to_json(options)));
}

constexpr std::size_t points_per_day = 96;
constexpr int cosine_bits = 20;

// Returns (1 + amplitude * cos(2 pi point / 96)) * mean. The table has the sines of 0, 3.75, ... 90
// degrees, and symmetry gives the other three quarters of the circle.
Wide count_after_peak(std::size_t point, Wide mean, const Ratio& amplitude) {
  constexpr std::size_t quarter_day = points_per_day / 4;
  constexpr std::array<std::uint64_t, quarter_day + 1> sines{
      0,      68580,  136867,  204567,  271391,  337054,  401273, 463773, 524288,
      582558, 638333, 691374,  741455,  788361,  831891,  871859, 908093, 940439,
      968758, 992928, 1012847, 1028428, 1039605, 1046331, 1048576};
  const std::size_t quarter = point / quarter_day % 4;
  const std::size_t rest = point % quarter_day;
  const std::uint64_t size = quarter % 2 == 0 ? sines[quarter_day - rest] : sines[rest];
  const Wide deviation = Wide{amplitude.of(static_cast<std::uint64_t>(mean))} * size >> cosine_bits;
  return quarter == 1 || quarter == 2 ? mean - deviation : mean + deviation;
}

}  // namespace

Value bursts_for_mmpp(const Value& mmpp) {
  const Value* const listed = mmpp.find("states");
  if (listed == nullptr || listed->children.size() < 2) return mmpp;
  const std::vector<Value>& states = listed->children;
  const auto holding_time = [](const Value& state) { return read_at(state, "holding_time", 1_s); };
  // The process visits all states equally often, so each other state comes once between two bursts.
  Time between;
  for (std::size_t i = 1; i < states.size(); ++i)
    between = saturating_add(between, holding_time(states[i]));
  Wide base_count = 0;
  for (std::size_t i = 1; i < states.size() && between > Time{}; ++i) {
    base_count += count_of(read_at(states[i], "rate", Rate{})) *
                  nanoseconds(holding_time(states[i])) / nanoseconds(between - Time{});
  }
  return alternative(Bursts{
      .rate = read_at(states[0], "rate", Rate{}),
      .base_rate = states.size() == 2 ? read_at(states[1], "rate", Rate{}) : rate_of(base_count),
      .on = Distribution::exponential(holding_time(states[0])),
      .off = Distribution::exponential(between - Time{})});
}

Value curve_for_diurnal(const Value& diurnal) {
  const Wide mean = count_of(read_at(diurnal, "mean", Rate{100, 1_s}));
  const Ratio amplitude = read_at(diurnal, "amplitude", Ratio{1, 2});
  const Wide period = std::max<Wide>(nanoseconds(read_at(diurnal, "period", 24 * 3600_s)), 1);
  const Wide peak = nanoseconds(read_at(diurnal, "peak", 12 * 3600_s)) % period;
  RateCurve day{.points = {}, .repeat = true};
  for (std::size_t point = 0; point <= points_per_day; ++point) {
    const Wide at = period * point / points_per_day;
    // In general, this time lies between two points of the table.
    const Wide place = (at + period - peak) % period * points_per_day;
    const auto before = static_cast<std::size_t>(place / period);
    const Wide count = (count_after_peak(before, mean, amplitude) * (period - place % period) +
                        count_after_peak(before + 1, mean, amplitude) * (place % period)) /
                       period;
    day.points.push_back({Duration{static_cast<std::int64_t>(at)}, rate_of(count)});
  }
  return alternative(day);
}

Value edges_for_tree(const Value& tree, std::uint32_t nodes) {
  const std::uint32_t arity = std::max(read_at(tree, "arity", 2U), 1U);
  EdgeList list;
  for (std::uint32_t node = 2; node <= nodes; ++node)
    list.edges.push_back({{(node - 2) / arity + 1}, {node}, {}});
  return alternative(list);
}

Value edges_for_grid(const Value& grid, std::uint32_t nodes) {
  const std::uint32_t columns = std::max(read_at(grid, "columns", 3U), 1U);
  EdgeList list;
  for (std::uint32_t node = 1; node <= nodes; ++node) {
    if (node % columns != 0 && node < nodes) list.edges.push_back({{node}, {node + 1}, {}});
    if (columns <= nodes - node) list.edges.push_back({{node}, {node + columns}, {}});
  }
  return alternative(list);
}

Value tokens_for_leaky(const Value& leaky) {
  const Wide reserve = read_at(leaky, "min_per_second", 10U) *
                       nanoseconds(read_at(leaky, "ttl", 10_s)) / nanoseconds(1_s);
  const Wide cap = std::clamp<Wide>(reserve, 1, std::numeric_limits<std::uint32_t>::max());
  Value tokens = json(formatted(R"({"cap": {}})", static_cast<std::uint64_t>(cap)));
  const Value* const percent = leaky.find("percent");
  put(tokens, "per_request", percent != nullptr ? *percent : json(R"("1/5")"));
  Value budget = json("{}");
  put(budget, "tokens", tokens);
  return budget;
}

}  // namespace ballast::stored
