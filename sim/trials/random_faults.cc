#include "sim/trials/random_faults.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sim/base/assert.h"
#include "sim/base/mean.h"
#include "sim/run/round_trip.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
#include "sim/scenario/offered_load.h"
#include "sim/trials/scenario_odds.h"

namespace ballast {
namespace {

Stream swarm_stream(std::uint64_t seed, SwarmStream stream) {
  return Stream(seed, Purpose::swarm, static_cast<std::uint64_t>(stream));
}

// Variants get the same draws as their group, because its nodes may have to agree on an option,
// such as the length of a lease.
void vary_options(Scenario& s, Stream& random) {
  const Duration usual = round_trip(s);
  for (NodeGroup& group : s.groups) {
    for (NodeVariant& variant : group.variants) {
      Stream same = random;
      group.algorithm->options(variant.config).vary(same, usual);
    }
    group.algorithm->options(group.config).vary(random, usual);
  }
}

// Whether some group calls another, so that all groups form one system. A balancer and its
// independent endpoints do not count.
bool has_connected_groups(const Scenario& s) {
  return std::any_of(s.groups.begin(), s.groups.end(), [&](const NodeGroup& group) {
    if (!group.forwards()) return group.algorithm->connects;
    const std::vector<const NodeGroup*> servers = s.serving_groups(group);
    return std::any_of(servers.begin(), servers.end(),
                       [](const NodeGroup* each) { return !each->traits().independent_nodes; });
  });
}

// Returns the longest one-way delay with which all groups and clients can still make progress.
Duration slowest_delay(const Scenario& s) {
  Duration shortest = s.workload ? std::min(inactivity_timeout_of(s), s.workload->timeout)
                                 : inactivity_timeout_of(s);
  if (has_connected_groups(s) || s.detector.algorithm != nullptr) {
    for (const NodeGroup& group : s.groups) {
      shortest = std::min(shortest, group.traits().inactivity_timeout);
    }
  }
  constexpr std::int64_t per_round_trip = DelayLimits::delays_per_tolerated_round_trip;
  Duration slowest = shortest / DelayLimits::delays_per_timeout;
  for (const NodeGroup& group : s.groups) {
    slowest = std::min(slowest, group.traits().longest_round_trip / per_round_trip);
    for (const NodeVariant& variant : group.variants) {
      slowest = std::min(slowest, group.traits(variant.config).longest_round_trip / per_round_trip);
    }
  }
  return s.network.uses(Transport::tcp) ? slowest / DelayLimits::tcp_round_trips : slowest;
}

// Gives messages small CPU costs, unless the scenario has costs of its own.
void vary_cpu(Scenario& s, Stream& random) {
  for (const NodeGroup& group : s.groups) {
    if (group.cpu || s.cpu.has_costs()) return;
  }
  const Duration period =
      std::min(slowest_delay(s), s.workload ? mean_gap(*s.workload) : Duration::max());
  const auto longest =
      static_cast<std::uint64_t>(period.ns) / (CpuOdds::messages_per_server * s.server_count());
  if (longest < CpuOdds::min_limit_ns) return;
  for (Distribution* cost : {&s.cpu.receive, &s.cpu.send}) {
    const std::uint64_t most = log_uniform(random, longest / CpuOdds::cost_spread + 1, longest);
    *cost = Distribution::uniform({}, {static_cast<std::int64_t>(most)});
  }
  s.cpu.cores = CpuOdds::two_cores.happens(random.next()) ? 2 : 1;
}

// Varies only the settings that the scenario leaves at their defaults.
void vary_network(Scenario& s, Stream& random) {
  const NetworkSpec usual;
  const Duration longest = std::max(slowest_delay(s), DelayLimits::min_upper_bound);
  const Duration least = log_uniform_time(random, DelayLimits::lower_bound, longest);
  const Duration most = log_uniform_time(random, least, longest);
  const std::uint64_t loss =
      NetworkOdds::no_loss.happens(random.next()) ? 0 : NetworkOdds::loss_per_mille.draw(random);
  const std::uint64_t duplicate = NetworkOdds::no_duplicates.happens(random.next())
                                      ? 0
                                      : NetworkOdds::duplicates_per_mille.draw(random);
  const bool fifo = NetworkOdds::fifo.happens(random.next());
  if (s.network.latency == usual.latency) {
    s.network.latency = Distribution::uniform(least, most);
  }
  // Loss is added as a fault, so that healing removes it.
  if (s.network.loss.is_zero() && loss > 0) {
    Fault fault;
    LinkLoss lossy;
    const std::uint64_t divisor =
        s.network.uses(Transport::tcp) ? NetworkOdds::tcp_loss_divisor : 1;
    lossy.rate = Ratio{loss, 1000 * divisor}.reduced();
    fault.action = lossy;
    s.faults.push_back(std::move(fault));
  }
  if (!s.network.uses(Transport::datagram)) return;
  if (s.network.duplicate.is_zero()) s.network.duplicate = Ratio{duplicate, 1000}.reduced();
  if (!s.network.fifo) s.network.fifo = fifo;
}

// TCP absorbs duplicates and reordering, so such a fault resets a connection on its links instead.
// A network with both transports gets both kinds.
void adapt_to_tcp(Fault& fault, const NetworkSpec& network, Stream& random) {
  const OnLinks* links = fault.action.get_if<LinkDuplicate>();
  if (links == nullptr) links = fault.action.get_if<LinkReplay>();
  if (links == nullptr) links = fault.action.get_if<LinkReorder>();
  if (links == nullptr) return;
  if (network.uses(Transport::datagram) && NetworkOdds::keeps_datagram_fault.happens(random.next()))
    return;
  const bool resets_all = NetworkOdds::resets_all_connections.happens(random.next());
  fault.action = ResetConnection{*links, resets_all};
  fault.lasts.reset();
  fault.until.reset();
}

// Whether the fault stops a node for good although the first group needs every node, or may need it
// after an operator's change. Liveness could not be judged after it.
bool destroys_quorum(const Fault& fault, const Scenario& s, bool has_operator) {
  const auto* rot = fault.action.get_if<BitRot>();
  if (rot == nullptr || rot->on_recovery != Finding::refuse) return false;
  if (has_operator) return true;
  const Group group = s.node_groups().front();
  // The injector damages only a minority, and one or two nodes have none.
  if (group.nodes.size() < 3) return false;
  return std::none_of(group.nodes.begin(), group.nodes.end(), [&](NodeId lost) {
    std::vector<NodeId> others = group.nodes;
    std::erase(others, lost);
    return group.is_quorum(Phase::one, others) && group.is_quorum(Phase::two, others);
  });
}

// Makes clients wait indefinitely, so that requests from before a fault stay open after it.
void disable_client_timeout(Scenario& s) {
  if (!s.workload || !asks_until_answered(*s.workload)) return;
  if (s.workload->timeout == Workload{}.timeout) s.workload->timeout = longest_wait;
}

// Returns false, and changes nothing, if the clients do not retry or would time out before they
// have tried all servers.
bool vary_retries(Scenario& s, Stream& random) {
  Workload& workload = *s.workload;
  if (!asks_until_answered(workload)) return false;
  if (workload.timeout / (ClientOdds::attempts_per_server * s.server_count()) <
      *workload.retry_after)
    return false;
  if (ClientOdds::sticky.happens(random.next())) workload.sticky = true;
  // Impatient clients find a new leader while the old one still serves. If they never gave up,
  // their retries would make up most of a run.
  const Duration soonest = std::max(round_trip(s) * ClientOdds::min_round_trips_before_retry,
                                    *workload.retry_after / ClientOdds::max_retry_speedup);
  if (ClientOdds::impatient.happens(random.next()) &&
      workload.retry_after == Workload{}.retry_after && soonest < *workload.retry_after &&
      workload.timeout < longest_wait) {
    workload.retry_after = log_uniform_time(random, soonest, *workload.retry_after);
  }
  return true;
}

// Ordinary clients leave a server that stops answering writes, and so miss its stale reads.
void vary_clients(Scenario& s, Stream& random) {
  if (!may_be_shortened(s) || s.has_pinned_clients()) return;
  Workload& workload = *s.workload;
  if (s.all_have(Ability::client_retries) && !vary_retries(s, random)) return;
  if (workload.operations.read == 0) return;
  if (ClientOdds::spread_reads.happens(random.next())) workload.spread_reads = true;
  if (!ClientOdds::skips_read_back.happens(random.next())) workload.read_back = true;
}

// Most bugs appear within an election or two, so short runs find them with fewer events. The run
// still covers the start of the workload and the scenario's own faults.
void shorten(Scenario& s, Stream& random) {
  const Duration margin = inactivity_timeout_of(s) * RunLengthLimits::min_timeouts;
  Time earliest_end = Time{} + s.workload->start + margin;
  for (const Fault& fault : s.faults) {
    const Time begins = saturating_add(fault.at, fault.delay);
    const Time ends = saturating_add(begins, fault.lasts.value_or(Duration{}));
    earliest_end = std::max(earliest_end, saturating_add(ends, margin));
  }
  const Duration shortest = earliest_end - Time{};
  if (shortest < s.duration) s.end_at(log_uniform_time(random, shortest, s.duration));
}

// Approximates an asynchronous scheduler with heavy-tailed delays on all links. The delays are a
// fault, so shrinking can remove them.
void add_heavy_tailed_delays(Scenario& s) {
  const Duration longest = std::max(inactivity_timeout_of(s), DelayLimits::min_upper_bound);
  LinkDelay delay;
  delay.add =
      Distribution::pareto(DelayLimits::lower_bound, longest, NetworkOdds::heavy_tail_alpha);
  Fault fault;
  fault.action = delay;
  // Healing covers only a core of nodes, but the delays must also end for a leader outside it.
  fault.lasts = s.duration;
  s.faults.push_back(std::move(fault));
}

// The liveness check needs clients. An algorithm that serves none gets time to converge instead.
void add_quiet_period(Scenario& s, std::size_t first_random_fault) {
  end_faults(s, first_random_fault);
  s.duration += std::min(inactivity_timeout_of(s), longest_wait) * RunLengthLimits::quiet_timeouts;
}

NemesisContext context_of(const Scenario& s, const NodeGroup& first) {
  NemesisContext context;
  context.members = first.count;
  context.servers = s.server_count();
  context.clients = s.client_count();
  context.inactivity_timeout = inactivity_timeout_of(s);
  context.duration = s.length();
  context.is_diskless = first.algorithm->forgets;
  context.targets_all_groups = has_connected_groups(s);
  context.timers.assign(first.algorithm->timers.begin(), first.algorithm->timers.end());
  context.may_count_ticks = !first.abilities.has(Ability::timeout_timers);
  context.has_threads = first.abilities.has(Ability::threads);
  // Only a lone group gets commands, because other groups may rely on its members or send commands
  // themselves. A command names the voters in a bit mask, which limits their number.
  constexpr std::uint32_t voter_mask_bits = 64;
  context.takes_commands =
      first.traits().takes_commands && s.groups.size() == 1 && first.count < voter_mask_bits;
  return context;
}

// A real server refuses connections while it starts, and its clients do not retry.
Duration restart_time(const Scenario& s) {
  return !s.all_have(Ability::instant_start) ? inactivity_timeout_of(s) : Fault::min_firing_gap;
}

// A follower sends its readers to the leader, so its own data shows only once it leads. The data on
// its disk shows only after a restart.
void expose_each_replica(Scenario& s, const Profile& profile, std::size_t store, Stream& random) {
  const FinalReads& reads = *s.workload->final_reads;
  const std::vector<NodeId> nodes = s.node_groups()[store].nodes;
  const auto add = [&](Family family, Time at, FaultAction action) {
    if (std::ranges::count(profile.families, family) == 0 || at > Time{} + s.duration) return;
    Fault& fault = s.faults.emplace_back();
    fault.at = at;
    fault.optional = true;
    if (has_duration(action)) fault.lasts = Fault::min_firing_gap;
    fault.action = std::move(action);
  };
  if (nodes.size() == 1 || WriteOnceOdds::restarts_all.happens(random.next())) {
    add(Family::crash, reads.at - restart_time(s),
        Crash{.nodes = Selector::of(nodes), .keep_memory = s.groups[store].algorithm->forgets});
  }
  for (std::size_t i = 0; i < nodes.size() && nodes.size() > 1 && s.all_have(Ability::named_timers);
       ++i)
    add(Family::leadership, reads.turn(i), FireTimer{Selector::of({nodes[i]})});
}

// An overwrite hides the loss of an earlier write. So these clients write each key once, or append
// to lists, and in the end read everything from every server. Those final reads lengthen the run by
// one `turn` for each server.
void write_keys_once(Scenario& s, const Profile& profile, const Baseline& baseline, Duration turn,
                     Stream& random) {
  const NodeGroup& store = s.groups[*baseline.store];
  Workload& workload = *s.workload;
  const NodeGroup& target = *std::ranges::find(s.groups, workload.target, &NodeGroup::name);
  const bool has_lists = store.support(Operation::append).served &&
                         target.support(Operation::append).served &&
                         !s.check.linearizable->as_promised;
  if (workload.operations.append == 0) {
    workload.write_once = !has_lists || WriteOnceOdds::ignores_lists.happens(random.next());
    workload.operations = {.read = 1};
    (workload.write_once ? workload.operations.write : workload.operations.append) =
        WriteOnceOdds::writes_per_read;
    if (!workload.write_once) s.check.linearizable->model = ModelOption::list;
  }
  workload.read_back = false;
  const Duration recovery = scale_time(turn, WriteOnceOdds::recovery_time);
  workload.final_reads = {Time{} + s.duration + recovery + restart_time(s), turn};
  end_faults(s, 0);
  s.duration = workload.final_reads->turn(target.count) - Time{};
  expose_each_replica(s, profile, *baseline.store, random);
}

// Requests must reach leaders that last for only one round, so the clients retry quickly in a
// closed loop. If the scenario fixes their retries, one lost request would block a session for the
// whole run. Such clients get an open loop.
void speed_up_clients(Scenario& s, const DenseRunParams& params, Duration latency, Stream& random) {
  Workload& workload = *s.workload;
  workload.start = params.start - Time{};
  if (!asks_until_answered(workload) || workload.retry_after != Workload{}.retry_after) {
    workload.arrivals =
        Poisson{Rate{DenseRunOdds::requests_per_trip.draw(random), params.trip_time}};
    return;
  }
  const Duration usual = std::max(params.trip_time, latency);
  const Duration soon =
      log_uniform_time(random, usual, usual * DenseRunOdds::max_latencies_before_retry);
  workload.retry_after = std::min(*workload.retry_after, soon);
  const Duration think = scale_time(params.trip_time, DenseRunOdds::think_time_in_trips);
  const auto sessions = static_cast<std::uint32_t>(DenseRunOdds::sessions.draw(random));
  workload.arrivals = Closed{.think = Distribution::constant(think), .total = sessions};
}

// Adds those of the drawn faults that suit the scenario, which the nemesis does not see.
void add_faults(Scenario& s, std::vector<Fault> drawn, Stream& random) {
  const bool has_operator =
      std::ranges::any_of(drawn, [](const Fault& fault) { return fault.action.is<Administer>(); });
  for (Fault& fault : drawn) {
    if (fault.action.is<DoubleSubmit>() && s.workload->has_retries_off()) continue;
    if (fault.action.is<FireTimer>() && !s.all_have(Ability::named_timers)) continue;
    if (s.network.uses(Transport::tcp)) adapt_to_tcp(fault, s.network, random);
    if (!destroys_quorum(fault, s, has_operator)) s.faults.push_back(std::move(fault));
  }
}

// A dense run is short, and packs many elections into it; see sim/fault/nemesis_dense.cc.
void draw_dense_run(Scenario& s, const Profile& profile, const Baseline& baseline, Stream& random) {
  NodeGroup& store = s.groups[*baseline.store];
  if (!DenseRunOdds::keeps_node_count.happens(random.next())) store.count = baseline.fewest_nodes;
  if (!profile.vary_options.is_zero()) vary_options(s, random);
  DenseRunParams params{s.node_groups()[*baseline.store].nodes, Time{} + s.workload->start, {}};
  if (DenseRunOdds::waits_for_first_answer.happens(random.next()))
    params.start = baseline.first_answer;
  // round_trip() estimates a slow exchange, and a request takes about two exchanges, so both are
  // halved. The measured latency matters for code that replicates only with its heartbeats.
  params.trip_time =
      std::max({round_trip(s) / 2, baseline.median_latency / 2, DenseRunOdds::min_trip});
  speed_up_clients(s, params, baseline.median_latency, random);
  DenseSchedule drawn = dense_faults(profile, context_of(s, store), params, s.seed);
  s.duration = drawn.end - Time{};
  add_faults(s, std::move(drawn.faults), random);
  end_faults(s, 0);
  s.duration += params.trip_time * DenseRunOdds::trips_after_last_election;
  if (baseline.takes_fresh_keys && profile.write_once_share.happens(random.next())) {
    const Duration turn =
        scale_time(s.duration, DenseRunOdds::turn_share_of_run) / s.client_count() +
        params.trip_time * DenseRunOdds::extra_trips_per_turn;
    write_keys_once(s, profile, baseline, turn, random);
  }
}

// Returns the schedule of the nemesis, shifted for servers that start slowly; see StartupOdds.
std::vector<Fault> wide_faults(const Scenario& s, const Profile& profile) {
  NemesisContext context = context_of(s, s.groups.front());
  if (s.all_have(Ability::instant_start) || !s.workload || s.workload->start >= context.duration)
    return draw_fault_schedule(profile, context, s.seed);
  Stream random = swarm_stream(s.seed, SwarmStream::server_startup);
  const bool is_early = StartupOdds::early_faults.happens(random.next());
  const Duration ready = is_early ? Duration{} : s.workload->start;
  context.duration -= ready;
  std::vector<Fault> faults = draw_fault_schedule(profile, context, s.seed);
  for (Fault& fault : faults) fault.at += ready;
  if (is_early && std::ranges::count(profile.families, Family::crash) > 0) {
    const Duration sync = mean_of(s.disk_of(s.groups.front()).flush);
    const std::uint64_t window_ns =
        static_cast<std::uint64_t>(sync.ns) * StartupOdds::crash_window_syncs +
        StartupOdds::crash_window_margin.ns;
    Fault& crash = faults.emplace_back();
    crash.at = std::min(Time{static_cast<std::int64_t>(random.below(window_ns))},
                        Time{} + context.duration);
    crash.action = Crash{
        Selector::of({NodeId{static_cast<std::uint32_t>(1 + random.below(context.servers))}})};
    crash.lasts = scale_time(context.inactivity_timeout, StartupOdds::downtime_in_timeouts);
    crash.optional = true;
  }
  return faults;
}

// A wide run is any run that is not dense. It spreads the profile's families over its duration.
void draw_wide_run(Scenario& s, const Profile& profile, const Baseline& baseline, Stream& style) {
  const std::uint64_t seed = s.seed;
  const auto full_duration_ns = static_cast<std::uint64_t>(s.duration.ns);
  Stream random = swarm_stream(seed, SwarmStream::network_and_options);
  const bool varies_options = profile.vary_options.happens(random.next());
  const bool varies_network = profile.network.happens(random.next());
  if (varies_network) vary_network(s, random);
  if (varies_options) vary_options(s, random);
  Stream costs = swarm_stream(seed, SwarmStream::cpu);
  if (profile.cpu_share.happens(costs.next())) vary_cpu(s, costs);
  Stream length = swarm_stream(seed, SwarmStream::run_length);
  if (profile.short_run_share.happens(length.next()) && may_be_shortened(s)) shorten(s, length);
  Stream clients = swarm_stream(seed, SwarmStream::clients);
  if (profile.no_timeout_share.happens(clients.next())) disable_client_timeout(s);
  if (profile.vary_clients.happens(clients.next())) vary_clients(s, clients);
  Stream delivery = swarm_stream(seed, SwarmStream::delivery);
  if (profile.asynchronous_share.happens(delivery.next())) add_heavy_tailed_delays(s);
  add_faults(s, wide_faults(s, profile), delivery);
  const Ratio kept_share{static_cast<std::uint64_t>(s.duration.ns), full_duration_ns};
  // The family `combined` hunts stale reads, which need keys that are read all the time.
  const bool is_combined =
      std::ranges::count(enabled_families(profile, seed), Family::combined) > 0;
  if (baseline.takes_fresh_keys && !is_combined &&
      kept_share.of(baseline.requests) <= WriteOnceOdds::max_requests &&
      profile.write_once_share.happens(style.next())) {
    write_keys_once(s, profile, baseline, inactivity_timeout_of(s), style);
  } else if (baseline.events > 0 && profile.event_cap_share.happens(style.next())) {
    const std::uint64_t cap =
        RunLengthLimits::event_cap_factor * baseline.events + RunLengthLimits::event_cap_allowance;
    s.budget.duration_events = s.budget.duration_events.value_or(cap);
  }
}

}  // namespace

std::optional<Profile> read_profile(const Value& value, Problems& problems) {
  Reader reader(problems, "profile");
  Profile profile;
  if (!read(value, profile, reader)) return std::nullopt;
  return profile;
}

std::optional<Profile> find_profile(std::string_view name) {
  for (const NamedProfile& known : built_in_profiles()) {
    if (known.name != name) continue;
    Problems problems;
    const std::optional<Value> value =
        parse_json(std::string(known.text), std::string(name), problems);
    const std::optional<Profile> profile = value ? read_profile(*value, problems) : std::nullopt;
    SIM_ASSERT(profile, "the profiles that come with the tool can be read");
    return profile;
  }
  return std::nullopt;
}

void end_faults(Scenario& s, std::size_t first) {
  for (std::size_t i = first; i < s.faults.size(); ++i) {
    Fault& fault = s.faults[i];
    if (!has_duration(fault.action) || (fault.when && fault.when->repeated)) continue;
    const Duration left = std::max(Time{} + s.duration - fault.at, Duration{1});
    fault.lasts = std::min(fault.lasts.value_or(left), left);
  }
}

bool adds_liveness(const Profile& profile, const Scenario& s) {
  return s.workload && profile.liveness > 0 &&
         (!s.check.liveness || s.check.heals(Heal::scheduled)) && !s.check.excepts(Liveness::name);
}

Scenario with_random_faults(const Scenario& scenario, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs) {
  Scenario s = scenario;
  s.seed = seed;
  s.has_random_faults = true;
  const Baseline& baseline = baseline_runs.of(scenario, profile);
  Stream style = swarm_stream(seed, SwarmStream::style);
  const bool is_dense = profile.dense_share.happens(style.next()) && baseline.store &&
                        !s.check.liveness && s.all_have(Ability::instant_start);
  is_dense ? draw_dense_run(s, profile, baseline, style)
           : draw_wide_run(s, profile, baseline, style);
  if (!s.workload && profile.liveness > 0 && s.groups.front().algorithm->operations.empty()) {
    add_quiet_period(s, scenario.faults.size());
  }
  // With the busy clients of a dense run, the wait for a stuck system would cost a thousand runs.
  if (!is_dense && adds_liveness(profile, s)) {
    s.check.liveness = Liveness{};
    s.check.liveness->timeout_multiple = profile.liveness;
    s.check.liveness->optional = s.until || s.workload->is_finite();
  }
  return s;
}

}  // namespace ballast
