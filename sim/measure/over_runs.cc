#include "sim/measure/over_runs.h"

#include <algorithm>
#include <numeric>

#include "sim/base/assert.h"
#include "sim/base/fixed_math.h"
#include "sim/measure/student.h"

namespace ballast {
namespace {

// The shares of requests that bound a percentile are multiples of 1 / whole_share.
constexpr std::uint64_t whole_share = std::uint64_t{1} << 40;

WideSigned mean_of_values(std::span<const WideSigned> values) {
  return std::accumulate(values.begin(), values.end(), WideSigned{0}) / std::ssize(values);
}

// The margin that a share of so many requests would have if they were independent.
WideSigned binomial_margin(WideSigned share, std::uint64_t requests, StandardErrors reach) {
  SIM_ASSERT(requests > 0, "a share is one of some requests");
  const auto variance = static_cast<Wide>(share * (whole_share - share)) / requests;
  return WideSigned{fixed::square_root(variance)} * reach >> standard_error_bits;
}

// Turns the margin of a share into that of an error by a factor, which never takes all of it.
WideSigned margin_by_factor(WideSigned share, WideSigned margin) {
  return share * margin / (share + margin + 1);
}

std::pair<std::uint64_t, std::uint64_t> bucket_at(const Histogram& all, WideSigned rank) {
  return Histogram::bucket_around(all.quantile({static_cast<std::uint64_t>(rank), whole_share}));
}

// In a steady queue, the slowest requests come in a few bursts. If all runs have missed the large
// ones, their tail looks too short. But the true tail goes on as it has begun. So this goes down by
// the margin and by the missed bursts, and reaches as many times above the percentile. Without
// one independent request beyond the percentile, nothing bounds it.
std::optional<WideSigned> extrapolated_end(const Histogram& all, WideSigned rank, WideSigned margin,
                                           std::uint64_t independent) {
  const WideSigned beyond = whole_share - rank;
  if ((beyond + 1) * independent < whole_share) return std::nullopt;
  margin += missed_bursts * std::max<WideSigned>(rank - beyond, 0) / independent;
  const WideSigned value = bucket_at(all, rank).second;
  const WideSigned lower = bucket_at(all, rank - margin_by_factor(rank, margin)).first;
  return std::min<WideSigned>(value * value / std::max<WideSigned>(lower, 1), Duration::max().ns);
}

}  // namespace

std::vector<WideSigned> linearised(std::span<const Quotient> parts) {
  WideSigned total = 0, weight = 0;
  for (const Quotient& each : parts) {
    total += static_cast<WideSigned>(each.total << fine_bits);
    weight += each.weight;
  }
  SIM_ASSERT(weight > 0, "a ratio needs some weight");
  const WideSigned mean = total / weight;
  std::vector<WideSigned> values;
  for (const Quotient& each : parts) {
    const WideSigned residual =
        static_cast<WideSigned>(each.total << fine_bits) - mean * each.weight;
    values.push_back(mean + residual * std::ssize(parts) / weight);
  }
  return values;
}

Margins margins_of(std::span<const WideSigned> values, Ratio confidence) {
  SIM_ASSERT(!values.empty(), "margins lie around some values");
  // estimate() takes 64 bits, and needs some of them for a wide interval.
  const auto [least, greatest] = std::ranges::minmax(values);
  const WideSigned unit = ((greatest - least) >> 48) + 1;
  std::vector<std::int64_t> scaled;
  for (const WideSigned each : values)
    scaled.push_back(static_cast<std::int64_t>((each - least) / unit));
  Estimate e = estimate(scaled, confidence);
  Margins margins{e.half_width * unit, e.half_width * unit, e.standard_error * unit};
  const std::int64_t skewness = skewness_milli(scaled);
  if (values.size() > 2) widen_for_skewness(e, skewness);
  (skewness > 0 ? margins.above : margins.below) = e.half_width * unit;
  return margins;
}

MetricEstimate estimate_mean(std::span<const WideSigned> values, Ratio confidence,
                             std::uint64_t min_runs) {
  SIM_ASSERT(!values.empty(), "a mean needs a value");
  MetricEstimate mean{values.size(), mean_of_values(values)};
  if (values.size() < min_runs) return mean;
  const Margins margins = margins_of(values, confidence);
  if (margins.standard_error == 0) return mean;
  mean.low = std::max<WideSigned>(mean.value - margins.below, 0);  // No metric is negative.
  mean.high = mean.value + margins.above;
  return mean;
}

// --- Accumulating --------------------------------------------------------------------------------

void OverRuns::RunGroup::add(std::size_t metric, const Sum& more) {
  if (metric >= sums.size()) sums.resize(metric + 1);
  sums[metric].total += more.total;
  sums[metric].weight += more.weight;
  sums[metric].runs += more.runs;
}

void OverRuns::RunGroup::add(const std::vector<Histogram::Bucket>& more) {
  auto place = latencies.begin();
  for (const Histogram::Bucket& each : more) {
    place =
        std::ranges::lower_bound(place, latencies.end(), each.up_to, {}, &Histogram::Bucket::up_to);
    if (place == latencies.end() || place->up_to != each.up_to)
      place = latencies.insert(place, {each.up_to, 0});
    place->count += each.count;
  }
}

void OverRuns::add_value(std::uint64_t run, std::size_t metric, Quotient value) {
  groups_[run % groups_.size()].add(metric, {value, 1});
}

void OverRuns::add_latencies(std::uint64_t run, const Histogram& latencies) {
  groups_[run % groups_.size()].add(latencies.used_buckets());
}

void OverRuns::add(const OverRuns& other) {
  SIM_ASSERT(groups_.size() == other.groups_.size(), "both put each run into the same group");
  for (std::size_t g = 0; g < groups_.size(); ++g) {
    const RunGroup& more = other.groups_[g];
    for (std::size_t metric = 0; metric < more.sums.size(); ++metric)
      groups_[g].add(metric, more.sums[metric]);
    groups_[g].add(more.latencies);
  }
}

// --- Estimating ----------------------------------------------------------------------------------

std::uint64_t OverRuns::runs(std::size_t metric) const {
  std::uint64_t count = 0;
  for (const RunGroup& group : groups_)
    count += metric < group.sums.size() ? group.sums[metric].runs : 0;
  return count;
}

std::vector<Quotient> OverRuns::parts(std::size_t metric) const {
  std::vector<Quotient> all;
  for (const RunGroup& group : groups_) {
    if (metric < group.sums.size() && group.sums[metric].weight > 0)
      all.push_back(group.sums[metric]);
  }
  return all;
}

std::vector<Quotient> OverRuns::shares_above(std::uint64_t nanoseconds) const {
  std::vector<Quotient> all;
  for (const RunGroup& group : groups_) {
    Quotient share;
    for (const auto& [up_to, count] : group.latencies) {
      share.weight += count;
      if (up_to > nanoseconds) share.total += Wide{count} * (whole_share >> fine_bits);
    }
    if (share.weight > 0) all.push_back(share);
  }
  return all;
}

// Woodruff's method ("Confidence intervals for medians and other position measures", JASA 47, 1952)
// takes an interval for the share of requests beyond the percentile, and reads off the latencies at
// its ends. If that share may be 1 % larger, then the true p95 may be the measured p96.
void OverRuns::bound_percentile(const Histogram& all, Ratio share, Ratio confidence,
                                std::optional<std::uint64_t> independent,
                                MetricEstimate& estimate) const {
  // Many requests may have the very latency of the percentile, as all failures have. They count as
  // slower for the lower end, and as faster for the upper end.
  const auto [first, last] = Histogram::bucket_around(all.quantile(share));
  const std::vector<Quotient> slower = shares_above(last);
  const std::vector<Quotient> no_faster = shares_above(std::max<std::uint64_t>(first, 1) - 1);
  if (slower.size() < (independent ? min_steady_runs : min_runs_for_interval) || all.count() == 0)
    return;

  const WideSigned rank = WideSigned{whole_share} * share.numerator / share.denominator;
  const WideSigned beyond = whole_share - rank;
  const std::uint64_t degrees = independent ? *independent : slower.size() - 1;
  const WideSigned least_margin = binomial_margin(rank, independent.value_or(all.count()),
                                                  student_quantile(confidence, degrees));
  const WideSigned below =
      std::max(margins_of(linearised(no_faster), confidence).below, least_margin);
  const WideSigned above = std::max(margins_of(linearised(slower), confidence).above, least_margin);
  const WideSigned low = rank - (independent ? margin_by_factor(rank, below) : below);
  const WideSigned high = rank + (independent ? margin_by_factor(beyond, above) : above);
  estimate.low = low <= 0 ? 0 : WideSigned{bucket_at(all, low).first} << fine_bits;
  const std::optional<WideSigned> least_end =
      independent ? extrapolated_end(all, rank, below, *independent) : 0;
  if (high < whole_share && least_end)
    estimate.high = std::max<WideSigned>(bucket_at(all, high).second, *least_end) << fine_bits;
}

// --- Saving --------------------------------------------------------------------------------------

// Each group has the numbers of its sums and its buckets, and then those.
std::vector<std::uint64_t> OverRuns::state() const {
  std::vector<std::uint64_t> all;
  for (const RunGroup& group : groups_) {
    all.insert(all.end(), {group.sums.size(), group.latencies.size()});
    for (const Sum& sum : group.sums) {
      all.insert(all.end(), {static_cast<std::uint64_t>(sum.total >> 64),
                             static_cast<std::uint64_t>(sum.total), sum.weight, sum.runs});
    }
    for (const auto& [up_to, count] : group.latencies) all.insert(all.end(), {up_to, count});
  }
  return all;
}

std::optional<OverRuns> OverRuns::from(const std::vector<std::uint64_t>& state) {
  OverRuns all;
  std::span rest(state);
  for (RunGroup& group : all.groups_) {
    if (rest.size() < 2 || 2 + Wide{rest[0]} * 4 + Wide{rest[1]} * 2 > rest.size())
      return std::nullopt;
    const std::uint64_t sums = rest[0], buckets = rest[1];
    for (rest = rest.subspan(2); group.sums.size() < sums; rest = rest.subspan(4))
      group.sums.push_back({{Wide{rest[0]} << 64 | rest[1], rest[2]}, rest[3]});
    for (; group.latencies.size() < buckets; rest = rest.subspan(2))
      group.latencies.push_back({rest[0], rest[1]});
  }
  return rest.empty() ? std::optional(all) : std::nullopt;
}

void write_json(JsonWriter& w, const OverRuns& runs) { write_compactly(w, runs.state()); }

bool read(const Value& v, OverRuns& out, Reader& r, const Limits&) {
  const std::optional<OverRuns> made = OverRuns::from(compact_state(v));
  if (made) out = *made;
  return made || r.wrong(v, "the sums of runs");
}

}  // namespace ballast
