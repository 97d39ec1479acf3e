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

namespace ballast {
namespace {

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

// Delays stay far below the timeouts, or no algorithm could make progress.
Duration slowest_delay(const Scenario& s) {
  Duration shortest = s.workload ? std::min(inactivity_timeout_of(s), s.workload->timeout)
                                 : inactivity_timeout_of(s);
  if (has_connected_groups(s) || s.detector.algorithm != nullptr) {
    for (const NodeGroup& group : s.groups) {
      shortest = std::min(shortest, group.traits().inactivity_timeout);
    }
  }
  Duration slowest = shortest / 20;
  for (const NodeGroup& group : s.groups) {
    slowest = std::min(slowest, group.traits().longest_round_trip / 4);
    for (const NodeVariant& variant : group.variants) {
      slowest = std::min(slowest, group.traits(variant.config).longest_round_trip / 4);
    }
  }
  return s.network.uses(Transport::tcp) ? slowest / 2 : slowest;  // for the handshake
}

// The costs reorder steps but must not overload a node, which may handle several messages of each
// server for each request and each timeout.
void vary_cpu(Scenario& s, Stream& random) {
  for (const NodeGroup& group : s.groups) {
    if (group.cpu || s.cpu.has_costs()) return;
  }
  const Duration period =
      std::min(slowest_delay(s), s.workload ? mean_gap(*s.workload) : Duration::max());
  const auto longest =
      static_cast<std::uint64_t>(period.ns) / (std::uint64_t{40} * s.server_count());
  if (longest < 2) return;
  for (Distribution* cost : {&s.cpu.receive, &s.cpu.send}) {
    const std::uint64_t most = log_uniform(random, longest / 100 + 1, longest);
    *cost = Distribution::uniform({}, {static_cast<std::int64_t>(most)});
  }
  s.cpu.cores = random.below(4) == 0 ? 2 : 1;
}

// Varies only the settings that the scenario leaves at their defaults.
void vary_network(Scenario& s, Stream& random) {
  const NetworkSpec usual;
  const Duration slowest = slowest_delay(s);
  const auto longest = static_cast<std::uint64_t>(std::max<std::int64_t>(slowest.ns, 2'000));
  const auto least = static_cast<std::int64_t>(log_uniform(random, 1'000, longest));
  const auto most =
      static_cast<std::int64_t>(log_uniform(random, static_cast<std::uint64_t>(least), longest));
  const std::uint64_t loss = random.below(2) == 0 ? 0 : log_uniform(random, 1, 400);
  const std::uint64_t duplicate = random.below(2) == 0 ? 0 : log_uniform(random, 1, 100);
  const bool fifo = random.below(4) == 0;
  if (s.network.latency == usual.latency) {
    s.network.latency = Distribution::uniform({least}, {most});
  }
  // Loss is added as a fault, so that healing removes it. Over TCP it is at most 10 %.
  if (s.network.loss.is_zero() && loss > 0) {
    Fault fault;
    LinkLoss lossy;
    lossy.rate = Ratio{loss, s.network.uses(Transport::tcp) ? 4000U : 1000U}.reduced();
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
  if (links == nullptr || (network.uses(Transport::datagram) && random.below(2) == 0)) return;
  fault.action = ResetConnection{*links, /*all=*/random.below(4) == 0};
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
  if (group.nodes.size() < 3) return false;  // damage is bounded to a minority anyway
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

// Returns whether the clients have the time to try all servers, if they begin at a dead one.
bool vary_retries(Scenario& s, Stream& random) {
  Workload& workload = *s.workload;
  if (!asks_until_answered(workload)) return false;
  if (workload.timeout / (2 * s.server_count()) < *workload.retry_after) return false;
  if (random.below(2) == 0) workload.sticky = true;
  // Impatient clients find a new leader while the old one still serves. If they never gave up,
  // their retries would make up most of a run.
  const Duration soonest = std::max(round_trip(s) * 4, *workload.retry_after / 16);
  if (random.below(2) == 0 && workload.retry_after == Workload{}.retry_after &&
      soonest < *workload.retry_after && workload.timeout < longest_wait) {
    workload.retry_after = Duration{static_cast<std::int64_t>(
        log_uniform(random, static_cast<std::uint64_t>(soonest.ns),
                    static_cast<std::uint64_t>(workload.retry_after->ns)))};
  }
  return true;
}

// Ordinary clients leave a server that stops answering writes, and so miss its stale reads.
void vary_clients(Scenario& s, Stream& random) {
  if (!may_end_early(s) || s.has_pinned_clients()) return;
  Workload& workload = *s.workload;
  if (!s.has_real_servers() && !vary_retries(s, random)) return;
  if (workload.operations.read == 0) return;
  if (random.below(2) == 0) workload.spread_reads = true;
  if (random.below(3) != 0) workload.read_back = true;
}

// Most bugs appear within an election or two, so short runs find them with fewer events. The run
// still covers the start of the workload and the scenario's own faults.
void shorten(Scenario& s, Stream& random) {
  Time least = Time{} + s.workload->start + inactivity_timeout_of(s) * 2;
  for (const Fault& fault : s.faults) {
    const Time begins = saturating_add(fault.at, fault.delay);
    const Time ends = saturating_add(begins, fault.lasts.value_or(Duration{}));
    least = std::max(least, saturating_add(ends, inactivity_timeout_of(s) * 2));
  }
  if (least - Time{} >= s.duration) return;
  s.end_at({static_cast<std::int64_t>(log_uniform(random,
                                                  static_cast<std::uint64_t>((least - Time{}).ns),
                                                  static_cast<std::uint64_t>(s.duration.ns)))});
}

// Approximates an asynchronous scheduler with heavy-tailed delays on all links. The delays are a
// fault, so shrinking can remove them.
void add_heavy_tailed_delays(Scenario& s) {
  const Duration longest{std::max<std::int64_t>(inactivity_timeout_of(s).ns, 2'000)};
  LinkDelay delay;
  delay.add = Distribution::pareto({1'000}, longest, {1, 50});
  Fault fault;
  fault.action = delay;
  fault.lasts = s.duration;  // also ends for a leader outside the healed core
  s.faults.push_back(std::move(fault));
}

// The liveness check needs clients. An algorithm that serves none gets time to converge instead.
void add_quiet_period(Scenario& s, std::size_t first) {
  constexpr std::int64_t timeouts = 10;
  end_faults(s, first);
  s.duration += std::min(inactivity_timeout_of(s), longest_wait) * timeouts;
}

NemesisContext context_of(const Scenario& s, const NodeGroup& first) {
  NemesisContext context;
  context.members = first.count;
  context.servers = s.server_count();
  context.clients = s.client_count();
  context.inactivity_timeout = inactivity_timeout_of(s);
  context.duration = s.length();
  context.forgets = first.algorithm->forgets;
  context.all_groups = has_connected_groups(s);
  context.timers.assign(first.algorithm->timers.begin(), first.algorithm->timers.end());
  context.may_count_ticks = first.program.has_value();
  context.has_threads = first.program && first.program->is_hosted;
  // Other groups may rely on the members, or be their operator. A command has a bit for each voter.
  context.takes_commands =
      first.traits().takes_commands && s.groups.size() == 1 && first.count < 64;
  return context;
}

// A real server refuses connections while it starts, and its clients do not retry.
Duration restart_time(const Scenario& s) {
  return s.has_real_servers() ? inactivity_timeout_of(s) : Fault::least_gap;
}

// A follower sends its readers to the leader, so its own data shows only once it leads. The data on
// its disk shows only after a restart.
void expose_each_copy(Scenario& s, const Profile& profile, std::size_t store, Stream& random) {
  const FinalReads& reads = *s.workload->final_reads;
  const std::vector<NodeId> nodes = s.node_groups()[store].nodes;
  const auto add = [&](Family family, Time at, FaultAction action) {
    if (std::ranges::count(profile.families, family) == 0 || at > Time{} + s.duration) return;
    Fault& fault = s.faults.emplace_back();
    fault.at = at;
    fault.optional = true;
    if (has_duration(action)) fault.lasts = Fault::least_gap;
    fault.action = std::move(action);
  };
  if (nodes.size() == 1 || random.below(4) == 0) {
    add(Family::crash, reads.at - restart_time(s),
        Crash{.nodes = Selector::of(nodes), .keep_memory = s.groups[store].algorithm->forgets});
  }
  for (std::size_t i = 0; i < nodes.size() && nodes.size() > 1 && !s.has_real_servers(); ++i)
    add(Family::leadership, reads.turn(i), FireTimer{Selector::of({nodes[i]})});
}

// Registers that are overwritten all the time forget most damage. Here every write stays visible.
// The final reads follow the duration, and lengthen it by a `turn` for each server.
void write_once(Scenario& s, const Profile& profile, const Baseline& baseline, Duration turn,
                Stream& random) {
  const NodeGroup& store = s.groups[*baseline.store];
  Workload& workload = *s.workload;
  const NodeGroup& target = *std::ranges::find(s.groups, workload.target, &NodeGroup::name);
  const bool has_lists = store.support(Operation::append).served &&
                         target.support(Operation::append).served &&
                         !s.check.linearizable->as_promised;
  if (workload.operations.append == 0) {
    workload.write_once = !has_lists || random.below(4) == 0;
    workload.operations = {.read = 1};
    (workload.write_once ? workload.operations.write : workload.operations.append) = 3;
    if (!workload.write_once) s.check.linearizable->model = ModelOption::list;
  }
  workload.read_back = false;
  workload.final_reads = {Time{} + s.duration + turn / 4 + restart_time(s), turn};
  end_faults(s, 0);
  s.duration = workload.final_reads->turn(target.count) - Time{};
  expose_each_copy(s, profile, *baseline.store, random);
}

// Requests must reach leaders that last for one round. Clients that may not retry sooner would wait
// for a lost request through the whole run, so they keep an open loop.
void hurry_clients(Scenario& s, const DenseStage& stage, Duration latency, Stream& random) {
  Workload& workload = *s.workload;
  workload.start = stage.start - Time{};
  if (!asks_until_answered(workload) || workload.retry_after != Workload{}.retry_after) {
    workload.arrivals = Poisson{Rate{1 + random.below(2), stage.trip}};
    return;
  }
  const auto least = static_cast<std::uint64_t>(std::max(stage.trip, latency).ns);
  const Duration soon{static_cast<std::int64_t>(log_uniform(random, least, least * 2))};
  workload.retry_after = std::min(*workload.retry_after, soon);
  workload.arrivals = Closed{1, Distribution::constant(stage.trip / 8),
                             static_cast<std::uint32_t>(2 + random.below(4))};
}

void add_faults(Scenario& s, std::vector<Fault> drawn, Stream& random) {
  const bool has_operator =
      std::ranges::any_of(drawn, [](const Fault& fault) { return fault.action.is<Administer>(); });
  for (Fault& fault : drawn) {
    if (fault.action.is<DoubleSubmit>() && s.workload->has_retries_off()) continue;
    if (fault.action.is<FireTimer>() && s.has_real_servers()) continue;
    if (s.network.uses(Transport::tcp)) adapt_to_tcp(fault, s.network, random);
    if (!destroys_quorum(fault, s, has_operator)) s.faults.push_back(std::move(fault));
  }
}

void draw_dense_run(Scenario& s, const Profile& profile, const Baseline& baseline, Stream& random) {
  NodeGroup& store = s.groups[*baseline.store];
  if (random.below(3) != 0) store.count = baseline.fewest_nodes;
  if (!profile.vary_options.is_zero()) vary_options(s, random);
  DenseStage stage{s.node_groups()[*baseline.store].nodes, Time{} + s.workload->start, {}};
  // Some code needs time to start, or replicates only with its heartbeats.
  if (random.below(4) == 0) stage.start = baseline.first_answer;
  stage.trip = std::max({round_trip(s) / 2, baseline.latency / 2, Duration{10'000}});
  hurry_clients(s, stage, baseline.latency, random);
  DenseSchedule drawn = dense_faults(profile, context_of(s, store), stage, s.seed);
  s.duration = drawn.end - Time{};
  add_faults(s, std::move(drawn.faults), random);
  end_faults(s, 0);
  s.duration += stage.trip * 12;  // for the last leader to show what it has
  if (baseline.takes_fresh_keys && profile.write_once_share.happens(random.next()))
    write_once(s, profile, baseline, s.duration / (2 * s.client_count()) + stage.trip * 10, random);
}

// Real servers need time to start, and the faults wait for them. But first starts have bugs too, so
// some runs strike earlier, and crash a server during its first syncs.
std::vector<Fault> wide_faults(const Scenario& s, const Profile& profile) {
  NemesisContext context = context_of(s, s.groups.front());
  if (!s.has_real_servers() || !s.workload || s.workload->start >= context.duration)
    return nemesis(profile, context, s.seed);
  Stream random(s.seed, Purpose::swarm, 6);
  const bool is_early = random.below(6) == 0;
  const Duration ready = is_early ? Duration{} : s.workload->start;
  context.duration -= ready;
  std::vector<Fault> faults = nemesis(profile, context, s.seed);
  for (Fault& fault : faults) fault.at += ready;
  if (is_early && std::ranges::count(profile.families, Family::crash) > 0) {
    const auto syncs =
        static_cast<std::uint64_t>(mean_of(s.disk_of(s.groups.front()).flush).ns) * 24;
    Fault& crash = faults.emplace_back();
    crash.at = std::min(Time{static_cast<std::int64_t>(random.below(syncs + 1'000'000))},
                        Time{} + context.duration);
    crash.action = Crash{
        Selector::of({NodeId{static_cast<std::uint32_t>(1 + random.below(context.servers))}})};
    crash.lasts = context.inactivity_timeout / 10;
    crash.optional = true;
  }
  return faults;
}

void draw_wide_run(Scenario& s, const Profile& profile, const Baseline& baseline, Stream& style) {
  const std::uint64_t seed = s.seed;
  const auto whole = static_cast<std::uint64_t>(s.duration.ns);
  Stream random(seed, Purpose::swarm, 0);
  const bool other_options = profile.vary_options.happens(random.next());
  const bool other_network = profile.network.happens(random.next());
  if (other_network) vary_network(s, random);
  if (other_options) vary_options(s, random);
  Stream costs(seed, Purpose::swarm, 4);
  if (profile.cpu_share.happens(costs.next())) vary_cpu(s, costs);
  Stream length(seed, Purpose::swarm, 2);
  if (profile.short_run_share.happens(length.next()) && may_end_early(s)) shorten(s, length);
  Stream clients(seed, Purpose::swarm, 3);
  if (profile.no_timeout_share.happens(clients.next())) disable_client_timeout(s);
  if (profile.vary_clients.happens(clients.next())) vary_clients(s, clients);
  Stream schedule(seed, Purpose::swarm, 1);
  if (profile.asynchronous_share.happens(schedule.next())) add_heavy_tailed_delays(s);
  add_faults(s, wide_faults(s, profile), schedule);
  // The final reads must fit into their time.
  constexpr std::uint64_t max_requests = 200;
  const Ratio part{static_cast<std::uint64_t>(s.duration.ns), whole};
  // The family `combined` hunts stale reads, which need keys that are read all the time.
  const bool is_combined = std::ranges::count(swarm(profile, seed), Family::combined) > 0;
  if (baseline.takes_fresh_keys && !is_combined && part.of(baseline.requests) <= max_requests &&
      profile.write_once_share.happens(style.next())) {
    write_once(s, profile, baseline, inactivity_timeout_of(s), style);
  } else if (baseline.events > 0 && profile.event_cap_share.happens(style.next())) {
    s.budget.duration_events = s.budget.duration_events.value_or(3 * baseline.events + 1000);
  }
}

}  // namespace

std::optional<Profile> read_profile(const Value& value, Problems& problems) {
  Reader r(problems, "profile");
  Profile profile;
  if (!read(value, profile, r)) return std::nullopt;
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
  Stream style(seed, Purpose::swarm, 5);
  const bool is_dense = profile.dense_share.happens(style.next()) && baseline.store &&
                        !s.check.liveness && !s.has_real_servers();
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
