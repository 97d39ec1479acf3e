#include "sim/trials/steady_window.h"

#include <algorithm>
#include <numeric>

#include "sim/base/mean.h"

namespace ballast {
namespace {

Duration median_of(const Distribution& times) { return times.at(std::uint64_t{1} << 63); }
bool is_constant(const Distribution& times) { return times.min() == times.max(); }

using Gaps = std::vector<std::pair<Duration, bool>>;  // Each says whether it is constant.

// `gaps` are those of all else that recurs.
std::optional<Duration> cycle_with_faults(const Scenario& scenario, Gaps gaps) {
  if (!scenario.open_keys.duration || scenario.until || !scenario.workload) return std::nullopt;
  for (const Fault& fault : scenario.faults) {
    if (fault.when || fault.after || stands_for_good(fault) == fault.every.has_value())
      return std::nullopt;
    if (fault.every) gaps.emplace_back(median_of(*fault.every), is_constant(*fault.every));
    const Duration latest = fault.every ? gaps.back().first : scenario.workload->earliest_start();
    if (fault.at - Time{} > latest) return std::nullopt;
  }
  // Random gaps have no cycle, and several periods may have a very long one. But a stretch of four
  // of the longest gaps is much like the next.
  Duration period = 1_ns, longest;
  bool has_period = true;
  for (const auto& [gap, is_exact] : gaps) longest = std::max(longest, gap);
  if (longest > max_steady_length) return std::nullopt;
  for (const auto& [gap, is_exact] : gaps) {
    if (gap == Duration{}) continue;
    const std::int64_t factor = period.ns / std::gcd(period.ns, gap.ns);
    has_period = has_period && is_exact && factor <= longest * 4 / gap;
    if (has_period) period = gap * factor;
  }
  return has_period ? in_whole_cycles(longest, period) : longest * 4;
}

std::vector<const AlgorithmConfig*> all_options_of(const Scenario& s) {
  std::vector<const AlgorithmConfig*> all;
  for (const NodeGroup& group : s.groups) {
    all.push_back(&group.algorithm->options(group.config));
    for (const NodeVariant& each : group.variants)
      all.push_back(&group.algorithm->options(each.config));
  }
  return all;
}

std::uint64_t rarity_of_long_jobs(const Scenario& s) {
  std::uint64_t rarest = 1;
  for (const AlgorithmConfig* each : all_options_of(s))
    rarest = std::max(rarest, each->rarity_of_long_jobs());
  for (const NodeGroup& group : s.groups) {
    const CpuSpec& cpu = s.cpu_of(group);
    for (const Distribution* cost :
         {&cpu.receive, &cpu.send, &cpu.apply, &cpu.request, &s.disk_of(group).flush})
      rarest = std::max(rarest, is_constant(*cost) ? 1 : rarity_of_tail({{{*cost}}}));
  }
  return rarest;
}

// Sums up the keys of all caches, and takes the longest time.
StartUp start_up_of(const Scenario& s) {
  StartUp all;
  for (const NodeGroup& group : s.groups) {
    StartUp most = group.algorithm->options(group.config).start_up();
    for (const NodeVariant& each : group.variants) {
      const StartUp own = group.algorithm->options(each.config).start_up();
      most = {std::max(most.keys, own.keys), std::max(most.time, own.time)};
    }
    all.keys += std::min<std::uint64_t>(most.keys, s.workload ? s.workload->keys : 0) * group.count;
    all.time = std::max(all.time, std::min(most.time, max_steady_length));
  }
  return all;
}

// The warm-up is a third as long as the window. It must outlast the start of the nodes, and bring
// four requests for each key that a cache can hold.
constexpr std::int64_t window_per_warmup = 3;
constexpr std::uint64_t requests_per_cached_key = 4;

std::uint64_t shortfall_of_cycles(const Scenario& scenario, Duration window) {
  const Duration needed = std::max({cycle_of(scenario).value_or(Duration{}) * 2,
                                    start_up_of(scenario).time * window_per_warmup, 1_ns});
  return static_cast<std::uint64_t>((needed - 1_ns) / std::max(window, 1_ns)) + 1;
}

}  // namespace

bool stands_for_good(const Fault& fault) {
  return !fault.lasts && !fault.random_duration && !fault.until && !own_duration(fault.action) &&
         has_duration(fault.action);
}

std::optional<Duration> cycle_of_faults(const Scenario& scenario) {
  return cycle_with_faults(scenario, {});
}

std::optional<Duration> cycle_of(const Scenario& scenario) {
  if (!scenario.workload) return std::nullopt;
  Gaps gaps;
  if (const auto* bursts = std::get_if<Bursts>(&scenario.workload->arrivals)) {
    gaps.emplace_back(median_of(bursts->on) + median_of(bursts->off),
                      is_constant(bursts->on) && is_constant(bursts->off));
  } else if (const auto* curve = std::get_if<RateCurve>(&scenario.workload->arrivals)) {
    if (!curve->repeat) return std::nullopt;
    gaps.emplace_back(curve->points.back().at, true);
  }
  for (const AlgorithmConfig* each : all_options_of(scenario)) {
    if (each->traits().schedules_incident) return std::nullopt;
    gaps.emplace_back(std::min(each->start_up().period, max_steady_length), true);
  }
  return cycle_with_faults(scenario, std::move(gaps));
}

Duration in_whole_cycles(Duration time, Duration cycle) {
  return cycle == Duration{} ? time : cycle * ((time.ns + cycle.ns - 1) / cycle.ns);
}

std::uint64_t shortfall_of(const Scenario& scenario, Duration window, std::uint64_t requests) {
  const std::uint64_t needed =
      std::max(2 * rarity_of_long_jobs(scenario),
               start_up_of(scenario).keys * requests_per_cached_key * window_per_warmup);
  return std::max(shortfall_of_cycles(scenario, window), needed / (requests + 1) + 1);
}

bool has_rare_retries(const Scenario& scenario, const Histogram& latencies) {
  constexpr std::uint64_t many_retries = 1000;
  const Workload& workload = *scenario.workload;
  const bool clients_retry =
      !workload.has_retries_off() && (workload.attempts > 1 || !workload.draws_only_jobs());
  Duration wait = clients_retry ? *workload.retry_after : Duration::max();
  for (const AlgorithmConfig* each : all_options_of(scenario))
    wait = std::min(wait, each->wait_before_retry());
  return scenario.faults.empty() && latencies.quantile({1, 2}) < wait / 4 &&
         latencies.max() > wait / 2 &&
         latencies.count() - latencies.count_up_to(wait) < many_retries;
}

void doubt_window(const Scenario& scenario, Duration window, RunMetrics& metrics) {
  const Requests& requests = metrics.requests;
  for (const SteadinessMeter& waits : metrics.tier_waits) {
    const Steadiness tier = waits.of_window(window, /*has_stuck_request=*/false);
    metrics.steadiness = std::ranges::min(metrics.steadiness, tier, {}, [](const Steadiness& each) {
      return std::pair(each.level(), ~each.long_batch_variance);
    });
  }
  const bool outlasts_warmup = requests.answered.quantile({1, 2}) > window / window_per_warmup;
  if (outlasts_warmup || shortfall_of(scenario, window, requests.count()) > 1)
    metrics.steadiness.brief_runs = 1;
  if (shortfall_of_cycles(scenario, window) > 1) metrics.steadiness.falling_runs = 1;
  metrics.steadiness.collapsed_runs = 10 * requests.failed > 9 * requests.count();
}

}  // namespace ballast
