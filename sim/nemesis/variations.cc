#include "sim/nemesis/variations.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "sim/base/mean.h"
#include "sim/base/sentence.h"
#include "sim/nemesis/baseline_runs.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// Returns the path of a pinned option in which `drawn` differs from `given`, or an empty string.
std::string changed_pinned_option(const Scenario& scenario, const NodeGroup& given,
                                  const NodeGroup& drawn) {
  const std::string path = "nodes." + given.name;
  if (scenario.is_pinned(path + ".variants")) return path + ".variants";
  const auto& config = given.algorithm->config;
  std::vector<const FieldSpec*> changed = config.changed(given.config, drawn.config);
  for (std::size_t i = 0; i < given.variants.size(); ++i) {
    std::ranges::copy(config.changed(given.variants[i].config, drawn.variants[i].config),
                      std::back_inserter(changed));
  }
  for (const FieldSpec* option : changed) {
    std::string full_path = formatted("{}.config.{}", path, option->name);
    if (scenario.is_pinned(full_path)) return full_path;
  }
  return {};
}

// Returns the longest one-way delay with which all groups and clients can still make progress.
Duration max_tolerated_delay(const Scenario& scenario) {
  Duration shortest_timeout =
      scenario.workload ? std::min(inactivity_timeout_of(scenario), scenario.workload->timeout)
                        : inactivity_timeout_of(scenario);
  if (has_connected_groups(scenario) || scenario.detector.algorithm != nullptr) {
    for (const NodeGroup& group : scenario.groups) {
      shortest_timeout = std::min(shortest_timeout, group.traits().inactivity_timeout);
    }
  }
  constexpr std::int64_t per_round_trip = DelayLimits::delays_per_tolerated_round_trip;
  Duration slowest = shortest_timeout / DelayLimits::delays_per_timeout;
  for (const NodeGroup& group : scenario.groups) {
    slowest = std::min(slowest, group.traits().longest_round_trip / per_round_trip);
    for (const NodeVariant& variant : group.variants) {
      slowest = std::min(slowest, group.traits(variant.config).longest_round_trip / per_round_trip);
    }
  }
  slowest = slowest / max_requests_per_request(scenario);
  return scenario.network.uses(Transport::tcp) ? slowest / DelayLimits::tcp_round_trips : slowest;
}

// Returns false, and changes nothing, if the clients do not retry or would time out before they
// have tried all servers.
bool vary_retries(Scenario& scenario, Stream& random) {
  Workload& workload = *scenario.workload;
  if (!asks_until_answered(workload)) return false;
  if (workload.timeout / (ClientOdds::attempts_per_server * scenario.server_count()) <
      *workload.retry_after)
    return false;
  if (ClientOdds::sticky.happens(random.next()))
    set_unless_pinned(scenario, "workload.sticky", workload.sticky, true);
  // Impatient clients find a new leader while the old one still serves. If they never gave up,
  // their retries would make up most of a run.
  const Duration min_retry_delay =
      std::max(round_trip(scenario) * ClientOdds::min_round_trips_before_retry,
               *workload.retry_after / ClientOdds::max_retry_speedup);
  if (ClientOdds::impatient.happens(random.next()) &&
      workload.retry_after == Workload{}.retry_after && min_retry_delay < *workload.retry_after &&
      workload.timeout < max_estimated_wait) {
    set_unless_pinned(scenario, "workload.retry_after", workload.retry_after,
                      log_uniform_time(random, min_retry_delay, *workload.retry_after));
  }
  return true;
}

// Gives messages small CPU costs, unless the scenario has costs of its own.
void vary_cpu(Scenario& scenario, Stream& random) {
  if (scenario.is_pinned("cpu")) return;
  for (const NodeGroup& group : scenario.groups) {
    if (group.cpu || scenario.cpu.has_costs()) return;
  }
  const Duration period =
      std::min(max_tolerated_delay(scenario),
               scenario.workload ? mean_gap(*scenario.workload) / max_requests_per_request(scenario)
                                 : Duration::max());
  const auto cost_limit_ns = static_cast<std::uint64_t>(period.ns) /
                             (CpuOdds::messages_per_server * scenario.server_count());
  if (cost_limit_ns < CpuOdds::min_cost_limit_ns) return;
  for (Distribution* cost : {&scenario.cpu.receive, &scenario.cpu.send}) {
    const std::uint64_t upper_limit =
        log_uniform(random, cost_limit_ns / CpuOdds::max_cost_divisor + 1, cost_limit_ns);
    *cost = Distribution::uniform({}, {static_cast<std::int64_t>(upper_limit)});
  }
  scenario.cpu.cores = CpuOdds::two_cores.happens(random.next()) ? 2 : 1;
}

// Varies those settings of the network that the scenario leaves at their defaults.
void vary_network(Scenario& scenario, Stream& random) {
  const NetworkSpec defaults;
  const Duration longest = std::max(max_tolerated_delay(scenario), DelayLimits::min_upper_bound);
  const Duration lower_limit = log_uniform_time(
      random, std::max(longest / DelayLimits::range, DelayLimits::lower_bound), longest);
  const Duration upper_limit = log_uniform_time(random, lower_limit, longest);
  const std::uint64_t loss =
      NetworkOdds::no_loss.happens(random.next()) ? 0 : NetworkOdds::loss_per_mille.draw(random);
  const std::uint64_t duplicate = NetworkOdds::no_duplicates.happens(random.next())
                                      ? 0
                                      : NetworkOdds::duplicates_per_mille.draw(random);
  const bool fifo = NetworkOdds::fifo.happens(random.next());
  if (scenario.network.latency == defaults.latency && scenario.has_template()) {
    // A template's setup and final command expect a healthy network, so the delay must be a fault.
    LinkDelay delay;
    delay.add = Distribution::uniform(lower_limit, upper_limit);
    if (!scenario.is_pinned("network.latency")) scenario.faults.emplace_back().action = delay;
  } else if (scenario.network.latency == defaults.latency) {
    set_unless_pinned(scenario, "network.latency", scenario.network.latency,
                      Distribution::uniform(lower_limit, upper_limit));
  }
  // Loss is added as a fault, so that healing removes it.
  if (scenario.network.loss.is_zero() && loss > 0 && !scenario.is_pinned("network.loss")) {
    Fault fault;
    LinkLoss lossy;
    const std::uint64_t divisor =
        scenario.network.uses(Transport::tcp) ? NetworkOdds::tcp_loss_divisor : 1;
    lossy.rate = Ratio{loss, 1000 * divisor}.reduced();
    fault.action = lossy;
    scenario.faults.push_back(std::move(fault));
  }
  if (!scenario.any_has(Ability::datagrams)) return;
  if (scenario.network.duplicate.is_zero()) {
    set_unless_pinned(scenario, "network.duplicate", scenario.network.duplicate,
                      Ratio{duplicate, 1000}.reduced());
  }
  if (fifo) set_unless_pinned(scenario, "network.fifo", scenario.network.fifo, true);
}

// Makes clients wait indefinitely, so that requests from before a fault stay open after it.
void disable_client_timeout(Scenario& scenario) {
  if (!scenario.workload || !asks_until_answered(*scenario.workload)) return;
  if (scenario.workload->timeout == Workload{}.timeout)
    set_unless_pinned(scenario, "workload.timeout", scenario.workload->timeout, max_estimated_wait);
}

// Makes the clients retry sooner, or look for stale state. Ordinary clients leave a server that
// stops answering writes, and so miss its stale reads.
void vary_clients(Scenario& scenario, Stream& random) {
  if (scenario.has_template() && !scenario.workload->script) {
    std::uint32_t& at_once = scenario.workload->test_template->at_once;
    set_unless_pinned(scenario, "workload.at_once", at_once,
                      static_cast<std::uint32_t>(log_uniform(random, 1, at_once)));
    return;
  }
  if (!may_be_shortened(scenario) || scenario.has_pinned_clients()) return;
  Workload& workload = *scenario.workload;
  if (scenario.all_have(Ability::client_retries) && !vary_retries(scenario, random)) return;
  if (workload.operations.read == 0) return;
  if (ClientOdds::spread_reads.happens(random.next()))
    set_unless_pinned(scenario, "workload.spread_reads", workload.spread_reads, true);
  if (!ClientOdds::skips_read_back.happens(random.next()))
    set_unless_pinned(scenario, "workload.read_back", workload.read_back, true);
}

}  // namespace

std::string_view first_pinned(const Scenario& scenario,
                              std::initializer_list<std::string_view> paths) {
  for (const std::string_view path : paths) {
    if (scenario.is_pinned(path)) return path;
  }
  return {};
}

std::string_view pinned_against_own_pace(const Scenario& scenario) {
  return first_pinned(scenario, {"duration", "workload.start", "workload.arrivals", "workload.load",
                                 "workload.retry_after"});
}

bool has_free_length(const Scenario& scenario) {
  return may_be_shortened(scenario) && scenario.faults.empty() &&
         !scenario.workload->has_final_reads_within_duration() && !scenario.is_pinned("duration");
}

bool has_connected_groups(const Scenario& scenario) {
  return std::any_of(scenario.groups.begin(), scenario.groups.end(), [&](const NodeGroup& group) {
    if (!group.forwards()) return group.connects();
    const std::vector<const NodeGroup*> servers = scenario.serving_groups(group);
    return std::any_of(servers.begin(), servers.end(),
                       [](const NodeGroup* each) { return !each->traits().independent_nodes; });
  });
}

std::string vary_options(Scenario& scenario, Stream& random) {
  std::string obstacle;
  const Duration slow_round_trip = round_trip(scenario);
  for (NodeGroup& group : scenario.groups) {
    std::optional<NodeGroup> given;
    if (!scenario.pinned_paths.empty()) given = group;
    for (NodeVariant& variant : group.variants) {
      Stream same_draws = random;
      group.algorithm->options(variant.config).vary(same_draws, slow_round_trip);
    }
    group.algorithm->options(group.config).vary(random, slow_round_trip);
    const std::string pinned = given ? changed_pinned_option(scenario, *given, group) : "";
    if (pinned.empty()) continue;
    group = std::move(*given);
    obstacle = pinned;
  }
  return obstacle;
}

void vary_settings(Scenario& scenario, const Profile& profile) {
  Stream random = swarm_stream(scenario.seed, SwarmStream::settings);
  if (profile.network.happens(random.next())) vary_network(scenario, random);
  if (profile.vary_options.happens(random.next())) vary_options(scenario, random);
  if (profile.cpu_share.happens(random.next())) vary_cpu(scenario, random);
  if (profile.no_timeout_share.happens(random.next())) disable_client_timeout(scenario);
  if (profile.vary_clients.happens(random.next())) vary_clients(scenario, random);
}

void use_script(Workload& workload, std::vector<ScriptedOperation> operations) {
  workload.script = std::move(operations);
  workload.arrivals = (workload.test_template ? Workload::for_template() : Workload{}).arrivals;
  workload.operations = {};
  workload.start.reset();
  workload.stop.reset();
  workload.final_reads.reset();
  workload.read_after_restart = false;
  workload.spread_reads = workload.sticky = workload.read_back = workload.write_once = false;
}

void shorten_run(Scenario& scenario, Stream& random) {
  const Duration margin = inactivity_timeout_of(scenario) * RunLengthLimits::margin_in_timeouts;
  Time earliest_end = Time{} + scenario.workload->earliest_start() + margin;
  for (const Fault& fault : scenario.faults) {
    const Time begins = saturating_add(fault.at, fault.delay);
    const Duration longest_draw = fault.random_duration ? fault.random_duration->max() : Duration{};
    const Time ends = saturating_add(begins, fault.lasts.value_or(longest_draw));
    earliest_end = std::max(earliest_end, saturating_add(ends, margin));
  }
  const Duration shortest = earliest_end - Time{};
  if (shortest < scenario.duration && !scenario.is_pinned("duration"))
    scenario.end_at(log_uniform_time(random, shortest, scenario.duration));
}

void add_slow_disks(Scenario& scenario) {
  // The first start of real servers stays quick, and may come from kept disks.
  const Duration start = scenario.workload->earliest_start();
  const NodeGroup& first = scenario.groups.front();
  const Duration slowest = max_tolerated_delay(scenario);
  if (!first_pinned(scenario, {"disk.flush", "nodes." + first.name + ".disk.flush"}).empty() ||
      start >= scenario.duration || mean_of(scenario.disk_of(first).flush) * 2 >= slowest)
    return;
  Fault& fault = scenario.faults.emplace_back();
  fault.at += start;
  fault.action = SlowDisk{Selector::all(), Distribution::uniform({}, slowest)};
  fault.lasts = scenario.duration - start;
  fault.optional = true;
}

void add_heavy_tailed_delays(Scenario& scenario) {
  if (scenario.is_pinned("network.latency")) return;
  const Duration longest = std::max(inactivity_timeout_of(scenario), DelayLimits::min_upper_bound);
  LinkDelay delay;
  delay.add =
      Distribution::pareto(DelayLimits::lower_bound, longest, NetworkOdds::heavy_tail_alpha);
  Fault fault;
  fault.action = delay;
  // Healing covers only a core of nodes, but the delays must also end for a leader outside it.
  fault.lasts = scenario.duration;
  scenario.faults.push_back(std::move(fault));
}

}  // namespace ballast
