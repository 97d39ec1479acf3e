#include "sim/nemesis/random_faults.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sim/base/assert.h"
#include "sim/base/mean.h"
#include "sim/base/sentence.h"
#include "sim/nemesis/episodes/episodes.h"
#include "sim/nemesis/restart_runs.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/spared.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

Stream swarm_stream(std::uint64_t seed, SwarmStream stream) {
  return Stream(seed, Purpose::swarm, static_cast<std::uint64_t>(stream));
}

// Returns the first of the paths that the command line has pinned, or an empty string.
std::string_view first_pinned(const Scenario& scenario,
                              std::initializer_list<std::string_view> paths) {
  for (const std::string_view path : paths) {
    if (scenario.is_pinned(path)) return path;
  }
  return {};
}

// TCP absorbs duplicates and reordering, so such a fault resets a connection on its links instead.
// A network with both transports gets both kinds.
void adapt_to_tcp(Fault& fault, const Scenario& scenario, Stream& random) {
  const OnLinks* links = fault.action.get_if<LinkDuplicate>();
  if (links == nullptr) links = fault.action.get_if<LinkReplay>();
  if (links == nullptr) links = fault.action.get_if<LinkReorder>();
  if (links == nullptr) return;
  if (scenario.any_has(Ability::datagrams) &&
      NetworkOdds::keeps_datagram_fault.happens(random.next()))
    return;
  const bool resets_all = NetworkOdds::resets_all_connections.happens(random.next());
  fault.action = ResetConnection{*links, resets_all};
  fault.lasts.reset();
  fault.until.reset();
}

// Whether the fault stops a node for good although the first group needs every node, or may need it
// after an operator's change. A check that heals everything could not be judged after it either.
bool destroys_quorum(const Fault& fault, const Scenario& scenario, bool has_operator) {
  const auto* rot = fault.action.get_if<BitRot>();
  if (rot == nullptr || rot->on_recovery != Finding::refuse) return false;
  if (has_operator || scenario.has_template() || scenario.check.heals(Heal::all) ||
      std::ranges::any_of(scenario.check.events, is_eventually))
    return true;
  const Group group = scenario.node_groups().front();
  // The injector damages only a minority, and one or two nodes have none.
  if (group.nodes.size() < 3) return false;
  return std::none_of(group.nodes.begin(), group.nodes.end(), [&](NodeId lost) {
    std::vector<NodeId> others = group.nodes;
    std::erase(others, lost);
    return group.is_quorum(Phase::one, others) && group.is_quorum(Phase::two, others);
  });
}

// Ends the faults, and lets the run go on for so many timeouts. This stands in for the healing of
// the liveness check, where that cannot run. If the duration is pinned, the time is a part of it,
// but leaves at least half to the faults.
void add_quiet_period(Scenario& scenario, std::size_t first_random_fault, std::int64_t timeouts) {
  Duration quiet_period = std::min(inactivity_timeout_of(scenario), max_estimated_wait) * timeouts;
  if (scenario.is_pinned("duration")) {
    quiet_period = std::min(quiet_period, scenario.duration / 2);
    scenario.duration -= quiet_period;
    const auto is_late = [&](const Fault& fault) { return fault.at > Time{} + scenario.duration; };
    const auto drawn = scenario.faults.begin() + static_cast<std::ptrdiff_t>(first_random_fault);
    scenario.faults.erase(std::remove_if(drawn, scenario.faults.end(), is_late),
                          scenario.faults.end());
  }
  end_faults(scenario, first_random_fault);
  scenario.duration += quiet_period;
}

// A short baseline misses the rarest writes, so the kinds that need no knowledge of the node are
// always among them.
std::vector<std::string> rare_writes_of(const NodeGroup& group, const Baseline& baseline) {
  if (!group.algorithm->writes) return {};
  std::vector<std::string> kinds = baseline.rare_writes;
  const auto add = [&](std::string_view kind) {
    if (std::ranges::count(kinds, kind) == 0) kinds.emplace_back(kind);
  };
  if (group.abilities.has(Ability::visible_steps)) add(WriteKinds::replace);
  if (!group.abilities.has(Ability::threads)) return kinds;
  for (const std::string_view kind : WriteKinds::rare_in_files) add(kind);
  return kinds;
}

// A run without faults lacks the messages of repairs, such as a snapshot or a transfer of state. So
// only a program, which declares no messages, has to make do with those of the baseline.
std::vector<std::string> message_kinds_of(const NodeGroup& group, const Baseline& baseline) {
  const std::span<const std::string_view> declared = group.algorithm->messages;
  if (declared.empty()) return baseline.message_kinds;
  return {declared.begin(), declared.end()};
}

// Whether the clients test the first group, and all other groups are spared. Faults on the links of
// those would only thin out the faults among the members.
bool has_only_auditors(const Scenario& scenario) {
  return scenario.client_count() > 0 && &scenario.workload_target() == &scenario.groups.front() &&
         scenario.groups.size() > 1 &&
         std::all_of(scenario.groups.begin() + 1, scenario.groups.end(),
                     [](const NodeGroup& each) { return each.is_spared; });
}

NemesisContext nemesis_context_of(const Scenario& scenario, const NodeGroup& first,
                                  const Baseline& baseline) {
  NemesisContext context;
  context.members = first.count;
  context.servers = scenario.server_count();
  context.clients = scenario.client_count();
  context.inactivity_timeout = inactivity_timeout_of(scenario);
  // round_trip() estimates a slow exchange, and a request takes about two exchanges, so both are
  // halved. The measured latency matters for code that replicates only with its heartbeats.
  context.trip_time =
      std::max({round_trip(scenario) / 2, baseline.median_latency / 2, DenseRunOdds::min_trip});
  context.duration = scenario.duration;
  context.rare_writes = rare_writes_of(first, baseline);
  context.record_kinds = baseline.record_kinds;
  context.message_kinds = message_kinds_of(first, baseline);
  context.forms_quorums = baseline.forms_quorums;
  context.is_diskless =
      first.algorithm->forgets || std::ranges::any_of(scenario.groups, [&](const NodeGroup& each) {
        return each.algorithm->forgets && is_called(scenario, each);
      });
  context.targets_all_groups = has_connected_groups(scenario) && !has_only_auditors(scenario);
  context.has_stated_leader = std::ranges::any_of(scenario.groups, &NodeGroup::states_leader);
  NodeId node;
  for (const NodeGroup& group : scenario.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      node = node.next();
      if (scenario.has(group, Ability::gray_failures)) context.endpoints.push_back(node);
    }
  }
  context.timers.assign(first.algorithm->timers.begin(), first.algorithm->timers.end());
  context.may_count_ticks = !first.abilities.has(Ability::timeout_timers);
  context.has_threads = first.abilities.has(Ability::threads);
  context.survives_damaged_files = first.abilities.has(Ability::damaged_files);
  context.takes_commands = first.takes_commands() && scenario.has(first, Ability::commands) &&
                           why_no_commands(scenario).empty();
  return context;
}

// A real server refuses connections while it starts, and its clients do not retry.
Duration restart_time(const Scenario& scenario) {
  return !scenario.all_have(Ability::instant_start) ? inactivity_timeout_of(scenario)
                                                    : Fault::min_firing_gap;
}

// A follower sends its readers to the leader, so its own data shows only once it leads. The data on
// its disk shows only after a restart.
void add_faults_for_final_reads(Scenario& scenario, const Profile& profile, std::size_t store,
                                Stream& random) {
  const FinalReads& reads = *scenario.workload->final_reads;
  const std::vector<NodeId> nodes = scenario.node_groups()[store].nodes;
  const auto add = [&](Family family, Time at, FaultAction action) {
    if (!profile.has(family) || at > Time{} + scenario.duration) return;
    Fault& fault = scenario.faults.emplace_back();
    fault.at = at;
    fault.optional = true;
    if (has_duration(action)) fault.lasts = Fault::min_firing_gap;
    fault.action = std::move(action);
  };
  if (nodes.size() == 1 || WriteOnceOdds::restarts_all.happens(random.next())) {
    add(Family::crash, reads.at.value() - restart_time(scenario),
        Crash{.nodes = Selector::of(nodes),
              .keep_memory = scenario.groups[store].algorithm->forgets});
  }
  for (std::size_t i = 0;
       i < nodes.size() && nodes.size() > 1 && scenario.all_have(Ability::named_timers); ++i)
    add(Family::leadership, reads.turn(i), FireTimer{Selector::of({nodes[i]})});
}

// Custom operations keep their share, and the scenario's own keys.
OperationMix mix_for_fresh_keys(const OperationMix& given, bool writes_once) {
  constexpr std::uint32_t parts = 1 + WriteOnceOdds::writes_per_read;
  OperationMix mix{.read = 1, .custom = given.custom};
  if (!given.custom.empty()) {
    mix.read = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
        given.built_in_total() / parts, 1, OperationMix::max_weight / parts));
  }
  (writes_once ? mix.write : mix.append) = mix.read * WriteOnceOdds::writes_per_read;
  return mix;
}

// An overwrite hides the loss of an earlier write. So these clients write each key once, or append
// to lists, and in the end read everything from every server. Those final reads lengthen the run by
// `read_time_per_server` for each server.
void write_keys_once(Scenario& scenario, const Profile& profile, const Baseline& baseline,
                     Duration read_time_per_server, Stream& random) {
  const NodeGroup& store = scenario.groups[*baseline.store_group];
  Workload& workload = *scenario.workload;
  const NodeGroup& target = scenario.workload_target();
  const bool has_lists = store.support(Operation::append).served &&
                         target.support(Operation::append).served &&
                         !scenario.check.linearizable->as_promised;
  if (workload.operations.append == 0) {
    workload.write_once = !has_lists || WriteOnceOdds::ignores_lists.happens(random.next());
    workload.operations = mix_for_fresh_keys(workload.operations, workload.write_once);
    if (!workload.write_once) scenario.check.linearizable->model = ModelOption::list;
  }
  workload.read_back = false;
  const Duration recovery = scale_time(read_time_per_server, WriteOnceOdds::recovery_share_of_turn);
  workload.final_reads = {Time{} + scenario.duration + recovery + restart_time(scenario),
                          read_time_per_server};
  end_faults(scenario, 0);
  scenario.duration = workload.final_reads->turn(target.count) - Time{};
  add_faults_for_final_reads(scenario, profile, *baseline.store_group, random);
}

// Requests must reach leaders that last for only one round, so the clients retry quickly in a
// closed loop. If the scenario fixes their retries, one lost request would block a session for the
// whole run. Such clients get an open loop.
void speed_up_clients(Scenario& scenario, Time start, Duration trip_time, Duration latency,
                      Stream& random) {
  Workload& workload = *scenario.workload;
  workload.start = start - Time{};
  if (!asks_until_answered(workload) || workload.retry_after != Workload{}.retry_after) {
    workload.arrivals = Poisson{Rate{DenseRunOdds::requests_per_trip.draw(random), trip_time}};
    return;
  }
  const Duration usual_latency = std::max(trip_time, latency);
  const Duration retry_delay = log_uniform_time(
      random, usual_latency, usual_latency * DenseRunOdds::max_latencies_before_retry);
  workload.retry_after = std::min(*workload.retry_after, retry_delay);
  const Duration think = scale_time(trip_time, DenseRunOdds::think_time_in_trips);
  const auto sessions = static_cast<std::uint32_t>(DenseRunOdds::sessions.draw(random));
  workload.arrivals = Closed{.think = Distribution::constant(think), .total = sessions};
}

// A built-in follower ignores a command, whereas a real server would pass it on. So real servers
// get only one copy, and only of a command that their client has.
void adapt_command(Administer& order, const NodeGroup& group, Stream& random) {
  const Traits traits = group.traits();
  if (traits.black_box)
    order.nodes = Selector::of(group.states_leader() ? Role::leader : Role::any);
  if (traits.commands.empty() || std::ranges::count(traits.commands, order.command) > 0) return;
  order.command = traits.commands[random.below(traits.commands.size())];
  order.node = Selector::of(Role::any);
}

// Adds those of the drawn faults that suit the scenario, which the nemesis does not see.
void add_faults(Scenario& scenario, std::vector<Fault> drawn, Stream& random) {
  const bool has_operator =
      std::ranges::any_of(drawn, [](const Fault& fault) { return fault.action.is<Administer>(); });
  for (Fault& fault : drawn) {
    if (fault.action.is<DoubleSubmit>() && scenario.workload->has_retries_off()) continue;
    if (fault.action.is<FireTimer>() && !scenario.all_have(Ability::named_timers)) continue;
    if (auto* order = fault.action.get_if<Administer>())
      adapt_command(*order, scenario.groups.front(), random);
    if (scenario.network.uses(Transport::tcp)) adapt_to_tcp(fault, scenario, random);
    if (!destroys_quorum(fault, scenario, has_operator))
      scenario.faults.push_back(std::move(fault));
  }
}

// A dense run is short, and packs many elections into it; see sim/nemesis/dense_runs.cc.
void draw_dense_run(Scenario& scenario, const Profile& profile, const Baseline& baseline,
                    Stream& random) {
  NodeGroup& store = scenario.groups[*baseline.store_group];
  if (!DenseRunOdds::keeps_node_count.happens(random.next()))
    set_unless_pinned(scenario, "nodes." + store.name + ".count", store.count,
                      baseline.min_store_nodes);
  if (!profile.vary_options.is_zero()) vary_options(scenario, random);
  DenseRunParams params{scenario.node_groups()[*baseline.store_group].nodes,
                        Time{} + scenario.workload->earliest_start()};
  // A forced election makes one group ready at once, but not a system of several.
  if (DenseRunOdds::waits_for_first_answer.happens(random.next()) || has_connected_groups(scenario))
    params.start = baseline.first_answer_at;
  const NemesisContext context = nemesis_context_of(scenario, store, baseline);
  const Duration trip_time = context.trip_time;
  // Such a store must elect its leader first, which under another seed may take a timeout longer.
  if (baseline.ignores_forced_elections)
    params.start = baseline.first_answer_at + inactivity_timeout_of(scenario);
  speed_up_clients(scenario, params.start, trip_time, baseline.median_latency, random);
  if (baseline.ignores_forced_elections)
    params.start += trip_time * DenseRunOdds::head_start_without_elections;
  DenseSchedule drawn = dense_faults(profile, context, params, scenario.seed);
  scenario.duration = drawn.end - Time{};
  add_faults(scenario, std::move(drawn.faults), random);
  end_faults(scenario, 0);
  scenario.duration += trip_time * DenseRunOdds::trips_after_last_election;
  if (baseline.supports_fresh_keys && pins_allow_fresh_keys(scenario) &&
      profile.write_once_share.happens(random.next())) {
    const Duration read_time_per_server =
        scale_time(scenario.duration, DenseRunOdds::turn_share_of_run) / scenario.client_count() +
        trip_time * DenseRunOdds::extra_trips_per_turn;
    write_keys_once(scenario, profile, baseline, read_time_per_server, random);
  }
}

// Returns the schedule of the nemesis, shifted for servers that start slowly; see StartupOdds.
std::vector<Fault> family_faults(const Scenario& scenario, const Profile& profile,
                                 const Baseline& baseline) {
  NemesisContext context = nemesis_context_of(scenario, scenario.groups.front(), baseline);
  if (scenario.all_have(Ability::instant_start) || !scenario.workload ||
      scenario.workload->earliest_start() >= context.duration)
    return draw_fault_schedule(profile, context, scenario.seed);
  Stream random = swarm_stream(scenario.seed, SwarmStream::server_startup);
  const bool is_early =
      StartupOdds::early_faults.happens(random.next()) && !scenario.has_template();
  const Duration fault_offset = is_early ? Duration{} : scenario.workload->earliest_start();
  context.duration -= fault_offset;
  std::vector<Fault> faults = draw_fault_schedule(profile, context, scenario.seed);
  for (Fault& fault : faults) fault.at += fault_offset;
  if (is_early && profile.has(Family::crash)) {
    const Duration mean_flush_time = mean_of(scenario.disk_of(scenario.groups.front()).flush);
    const std::uint64_t window_ns =
        static_cast<std::uint64_t>(mean_flush_time.ns) * StartupOdds::crash_window_syncs +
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

// Whether a run may take any time that its faults need, longer or shorter than the scenario says.
bool has_free_length(const Scenario& scenario) {
  return may_be_shortened(scenario) && scenario.faults.empty() &&
         !scenario.workload->has_final_reads_within_duration() && !scenario.is_pinned("duration");
}

// Without a baseline, the first election is taken to be over after a timeout.
Time start_of_service(const Scenario& scenario, const Baseline& baseline) {
  if (baseline.events > 0) return baseline.first_answer_at;
  const Duration workload_start =
      scenario.workload ? scenario.workload->earliest_start() : Duration{};
  return Time{} + std::max(workload_start, inactivity_timeout_of(scenario));
}

Duration max_length_with_episodes(const Scenario& scenario) {
  if (!has_free_length(scenario)) return scenario.duration;
  return std::min(scenario.duration, max_estimated_wait) * EpisodeRunOdds::max_length_in_durations;
}

// A run that ends before its first episode would hold without a test.
bool has_room_for_episodes(const Scenario& scenario, const Baseline& baseline) {
  return max_length_with_episodes(scenario) - (start_of_service(scenario, baseline) - Time{}) >=
         inactivity_timeout_of(scenario) * EpisodeRunOdds::min_room_in_timeouts;
}

// Returns the faults of a run of episodes. If `free_length` is set, the run then ends after the
// last one, but lasts at most that long.
std::vector<Fault> episode_faults(Scenario& scenario, const Profile& profile,
                                  const Baseline& baseline, std::optional<Duration> free_length) {
  Stream random = swarm_stream(scenario.seed, SwarmStream::episodes);
  NemesisContext context = nemesis_context_of(scenario, scenario.groups.front(), baseline);
  const Duration timeout = context.inactivity_timeout;
  const Time start =
      start_of_service(scenario, baseline) +
      Duration{static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(timeout.ns) + 1))};
  if (free_length) {
    const auto timeouts =
        static_cast<std::int64_t>(EpisodeRunOdds::length_in_timeouts.draw(random));
    context.duration = std::min(start - Time{} + timeout * timeouts, *free_length);
  }
  EpisodeSchedule drawn = draw_episodes(profile, context, start, scenario.seed);
  if (free_length) {
    const Duration rest = scale_time(timeout, EpisodeRunOdds::timeouts_after_last_episode);
    scenario.duration = std::min(drawn.end - Time{} + rest, *free_length);
    context.duration = scenario.duration;
  }
  // Episodes do not wait for a server's start, and so their company must not come earlier.
  const Duration offset = scenario.all_have(Ability::instant_start) ? Duration{} : start - Time{};
  context.duration -= std::min(offset, context.duration);
  for (Fault& fault :
       faults_of_families(extra_family(profile, random), profile, context, scenario.seed)) {
    fault.at += offset;
    drawn.faults.push_back(std::move(fault));
  }
  std::erase_if(drawn.faults,
                [&](const Fault& fault) { return fault.at >= Time{} + scenario.duration; });
  return std::move(drawn.faults);
}

// Returns the probability that a run with these kinds of episodes writes each key once. Stale reads
// need keys that are read all the time, and a rotating quorum aims at lost writes.
Ratio write_once_odds(const Profile& profile, const std::vector<EpisodeKind>& kinds) {
  const auto hunts_stale_reads = [](EpisodeKind kind) {
    return kind == EpisodeKind::failover || kind == EpisodeKind::late_wakeup;
  };
  if (profile.write_once_share.is_zero() || std::ranges::all_of(kinds, hunts_stale_reads))
    return {0, 1};
  return kinds == std::vector{EpisodeKind::rotating_quorum} ? Ratio{1, 1}
                                                            : profile.write_once_share;
}

// A wide run has episodes or families. It keeps the scenario's nodes and the pace of its
// clients, and spreads episodes or the profile's families over its duration.
void draw_wide_run(Scenario& scenario, const Profile& profile, const Baseline& baseline,
                   RunStyle style, Stream& run_kind_random) {
  const bool is_episodic = style == RunStyle::episodes;
  // This comes first, because the variations below may add faults.
  std::optional<Duration> free_length;
  if (has_free_length(scenario)) free_length = max_length_with_episodes(scenario);
  const std::uint64_t seed = scenario.seed;
  const auto full_duration_ns = static_cast<std::uint64_t>(scenario.duration.ns);
  Stream random = swarm_stream(seed, SwarmStream::network_and_options);
  const bool varies_options = profile.vary_options.happens(random.next());
  const bool varies_network = profile.network.happens(random.next());
  if (varies_network) vary_network(scenario, random);
  if (varies_options) vary_options(scenario, random);
  Stream cpu_random = swarm_stream(seed, SwarmStream::cpu);
  if (profile.cpu_share.happens(cpu_random.next())) vary_cpu(scenario, cpu_random);
  Stream length_random = swarm_stream(seed, SwarmStream::run_length);
  if (profile.short_run_share.happens(length_random.next()) && may_be_shortened(scenario) &&
      !is_episodic)
    shorten_run(scenario, length_random);
  Stream clients_random = swarm_stream(seed, SwarmStream::clients);
  if (profile.no_timeout_share.happens(clients_random.next())) disable_client_timeout(scenario);
  if (profile.vary_clients.happens(clients_random.next())) vary_clients(scenario, clients_random);
  Stream delivery_random = swarm_stream(seed, SwarmStream::delivery);
  std::vector<Fault> faults = is_episodic ? episode_faults(scenario, profile, baseline, free_length)
                                          : family_faults(scenario, profile, baseline);
  if (profile.asynchronous_share.happens(delivery_random.next())) add_heavy_tailed_delays(scenario);
  add_faults(scenario, std::move(faults), delivery_random);
  const Ratio kept_share{static_cast<std::uint64_t>(scenario.duration.ns), full_duration_ns};
  // The final reads of a server get a timeout for each so many requests that the run expects.
  const std::uint64_t timeouts_to_read =
      1 + kept_share.of(baseline.requests) / WriteOnceOdds::requests_per_timeout;
  const Ratio writes_once =
      !is_episodic
          ? profile.write_once_share
          : write_once_odds(
                profile,
                enabled_episodes(profile,
                                 nemesis_context_of(scenario, scenario.groups.front(), baseline),
                                 seed));
  if (baseline.supports_fresh_keys && pins_allow_fresh_keys(scenario) && !writes_once.is_zero() &&
      timeouts_to_read <= (is_episodic ? WriteOnceOdds::max_timeouts_after_episodes : 1) &&
      writes_once.happens(run_kind_random.next())) {
    write_keys_once(scenario, profile, baseline,
                    inactivity_timeout_of(scenario) * static_cast<std::int64_t>(timeouts_to_read),
                    run_kind_random);
  } else if (baseline.events > 0 &&
             first_pinned(scenario, {"duration", "budget.duration_events"}).empty() &&
             profile.event_cap_share.happens(run_kind_random.next())) {
    const std::uint64_t usual_events = std::max(baseline.events, kept_share.of(baseline.events));
    const std::uint64_t cap =
        RunLengthLimits::event_cap_factor * usual_events + RunLengthLimits::event_cap_allowance;
    scenario.budget.duration_events = scenario.budget.duration_events.value_or(cap);
  }
}

// Only a run of restarts needs `restarts`.
Scenario draw_run(Scenario scenario, const Profile& profile, const Baseline& baseline,
                  RunStyle style, std::uint64_t seed, const RestartBaseline* restarts = nullptr) {
  Stream random = swarm_stream(seed, SwarmStream::run_kind);
  scenario.seed = seed;
  scenario.has_random_faults = true;
  scenario.kept_disks = baseline.kept_disks;
  start_clients_at_once(scenario);
  scenario.has_fixed_keys |= scenario.check.linearizable && (profile.write_once_share.is_zero() ||
                                                             !pins_allow_fresh_keys(scenario) ||
                                                             !baseline.why_no_fresh_keys.empty());
  const std::size_t own_faults = scenario.faults.size();
  if (style == RunStyle::dense) {
    draw_dense_run(scenario, profile, baseline, random);
  } else if (style == RunStyle::restarts) {
    draw_restart_run(scenario, profile, baseline, *restarts,
                     !scenario.has_template() && !scenario.has_pinned_clients() &&
                         pinned_against_dense_runs(scenario).empty());
  } else {
    draw_wide_run(scenario, profile, baseline, style, random);
  }
  // One fault during a template's setup would delay all others; see FaultInjector::resume().
  for (std::size_t i = own_faults; i < scenario.faults.size() && scenario.has_template(); ++i) {
    Fault& fault = scenario.faults[i];
    if (!fault.after)
      fault.at = std::max(
          fault.at, Time{} + std::min(scenario.workload->earliest_start(), scenario.duration));
  }
  spare_groups(scenario, own_faults, random);
  return scenario;
}

// Returns the events of the run, at its own pace, in the duration of the original scenario.
std::uint64_t extrapolated_events(Scenario drawn, const Scenario& original) {
  drawn.until.reset();
  drawn.budget.events = RunCostSamples::max_events_of_dense_run;
  drawn.budget.megabytes = std::max(drawn.budget.megabytes, BudgetSpec{}.megabytes);
  const RunOutcome outcome = run(drawn, demands_of(drawn).for_measuring());
  const Ratio extrapolation{static_cast<std::uint64_t>(original.duration.ns),
                            static_cast<std::uint64_t>(outcome.ended.ns) + 1};
  return extrapolation.of(outcome.counters.events);
}

// Estimates the events that a run of this style would have in the scenario's own duration. A dense
// run has other clients than the baseline, but is cheap enough to be tried. One storm of retries
// would dominate the mean of so few runs, so the median counts.
std::uint64_t events_in_full_duration(const Scenario& original, const Profile& profile,
                                      const Baseline& baseline, RunStyle style) {
  if (style != RunStyle::dense) return baseline.events * RunCostSamples::fault_factor;
  std::vector<std::uint64_t> events;
  for (std::uint64_t seed = 1; seed <= RunCostSamples::dense_runs; ++seed) {
    events.push_back(
        extrapolated_events(draw_run(original, profile, baseline, style, seed), original));
  }
  std::ranges::stable_sort(events);
  return events[events.size() / 2];
}

// Estimates the mean number of events in a run of this style, from its pace and its mean length.
// REQUIRES a baseline.
std::uint64_t events_per_run(const Scenario& original, const Profile& profile,
                             const Baseline& baseline, RunStyle style) {
  const std::uint64_t pace = events_in_full_duration(original, profile, baseline, style);
  std::uint64_t events = 0;
  for (std::uint64_t seed = 1; seed <= RunCostSamples::drawn_runs; ++seed) {
    const Scenario drawn = draw_run(original, profile, baseline, style, seed);
    const Ratio length{static_cast<std::uint64_t>(drawn.duration.ns),
                       static_cast<std::uint64_t>(original.duration.ns) + 1};
    events += length.of(pace);
  }
  return events / RunCostSamples::drawn_runs;
}

// The share of dense runs that a scenario cannot use goes to episodes, which need nothing from the
// nodes. What episodes cannot use goes to the families.
RunMix estimate_run_mix(const Scenario& scenario, const Profile& profile,
                        const Baseline& baseline) {
  constexpr std::uint64_t whole = RunMix::all_events;
  const std::uint64_t offered = profile.dense_share.of(whole);
  const bool may_be_dense = baseline.store_group &&
                            !scenario.groups[*baseline.store_group].is_spared &&
                            !scenario.check.liveness && scenario.all_have(Ability::instant_start) &&
                            pinned_against_dense_runs(scenario).empty();
  const std::uint64_t dense = !may_be_dense ? 0
                              : baseline.ignores_forced_elections
                                  ? DenseRunOdds::kept_share_without_elections.of(offered)
                                  : offered;
  const bool may_have_episodes =
      !profile.episode_share.is_zero() && why_no_episodes(scenario, profile, baseline).empty();
  const std::uint64_t episodes =
      may_have_episodes ? profile.episode_share.of(whole) + offered - dense : 0;
  const auto style_with = [&](RunStyle style, std::uint64_t share) -> RunMix::Style {
    const bool cost_matters = share > 0 && share < whole && baseline.events > 0;
    return {share, cost_matters ? events_per_run(scenario, profile, baseline, style) : 1};
  };
  return RunMix({style_with(RunStyle::families, whole - episodes - dense),
                 style_with(RunStyle::episodes, episodes), style_with(RunStyle::dense, dense)});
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

void end_faults(Scenario& scenario, std::size_t first) {
  for (std::size_t i = first; i < scenario.faults.size(); ++i) {
    Fault& fault = scenario.faults[i];
    if (!has_duration(fault.action) || (fault.when && fault.when->repeated)) continue;
    const Duration left = std::max(Time{} + scenario.duration - fault.at, Duration{1});
    fault.lasts = std::min(fault.lasts.value_or(left), left);
  }
}

bool adds_liveness(const Profile& profile, const Scenario& scenario) {
  // A pinned list of checks does not count, because all of its checks still run.
  const bool pins_liveness = std::ranges::any_of(
      scenario.pinned_paths,
      [](const std::string& path) { return path.starts_with("check.liveness"); });
  return scenario.client_count() > 0 && profile.liveness > 0 &&
         (!scenario.check.liveness || scenario.check.heals(Heal::scheduled)) &&
         !scenario.check.excepts(Liveness::name) && !pins_liveness;
}

std::string_view why_no_commands(const Scenario& scenario) {
  if (scenario.groups.size() > 1 && !has_only_auditors(scenario))
    return "other groups may rely on its members";
  // A command names the voters in a bit mask.
  constexpr std::uint32_t voter_mask_bits = 64;
  if (scenario.groups.front().count >= voter_mask_bits) return "it has more than 63 nodes";
  return {};
}

std::string_view why_no_episodes(const Scenario& scenario, const Profile& profile,
                                 const Baseline& baseline) {
  if (profile.episode_share.is_zero()) return {};
  if (!has_episodes(profile, nemesis_context_of(scenario, scenario.groups.front(), baseline)))
    return "none of their kinds suits these nodes, so other faults took their place";
  if (has_room_for_episodes(scenario, baseline)) return {};
  return "the duration is too short for an episode with these timeouts; lengthen it";
}

bool pins_allow_fresh_keys(const Scenario& scenario) {
  return first_pinned(scenario, {"duration", "workload.operations", "workload.write_once",
                                 "workload.keys", "workload.popularity", "workload.read_back",
                                 "workload.final_reads", "check.linearizable"})
      .empty();
}

std::string_view pinned_against_dense_runs(const Scenario& scenario) {
  return first_pinned(scenario, {"duration", "workload.start", "workload.arrivals", "workload.load",
                                 "workload.retry_after"});
}

RunStyle style_of_run(const Scenario& original, const Profile& profile, std::uint64_t seed,
                      const BaselineRuns& baseline_runs) {
  if (allows_restart_runs(profile, baseline_runs.of(original, profile)) &&
      profile.restart_share.happens(swarm_stream(seed, SwarmStream::restart_style).next()))
    return RunStyle::restarts;
  Stream random = swarm_stream(seed, SwarmStream::style);
  return baseline_runs.mix(original, profile, estimate_run_mix).draw(random);
}

Scenario with_random_faults(const Scenario& original, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs) {
  const RunStyle style = style_of_run(original, profile, seed, baseline_runs);
  Scenario scenario =
      draw_run(original, profile, baseline_runs.of(original, profile), style, seed,
               style == RunStyle::restarts ? &baseline_runs.restarts(original, profile) : nullptr);
  if (StartupOdds::starts_from_nothing(seed) || attacks_first_start(scenario))
    scenario.kept_disks.reset();
  if (original.is_pinned("kept_disks")) scenario.kept_disks = original.kept_disks;
  if (!scenario.workload && profile.liveness > 0 &&
      scenario.groups.front().algorithm->operations.empty()) {
    add_quiet_period(scenario, original.faults.size(), RunLengthLimits::quiet_period_in_timeouts);
  }
  const bool may_end_broken = style != RunStyle::dense && style != RunStyle::restarts;
  if (may_end_broken && scenario.client_count() > 0 && scenario.check.excepts(Liveness::name) &&
      !scenario.workload->is_finite() && !scenario.is_pinned("duration")) {
    add_quiet_period(scenario, original.faults.size(), RunLengthLimits::last_requests_in_timeouts);
  }
  // With the busy clients of a dense run, the wait for a stuck system would cost a thousand runs.
  if (style != RunStyle::dense && adds_liveness(profile, scenario)) {
    scenario.check.liveness = Liveness{};
    scenario.check.liveness->timeout_multiple = profile.liveness;
    scenario.check.liveness->optional = scenario.workload->is_finite();
  }
  return scenario;
}

std::string pinned_against_varied_options(const Scenario& scenario) {
  // An option that one draw in four changes shows in so many draws, but for a chance of 1 in
  // 10,000.
  constexpr std::uint64_t draws = 32;
  for (std::uint64_t seed = 0; seed < draws && !scenario.pinned_paths.empty(); ++seed) {
    Scenario varied = scenario;
    Stream random(seed, Purpose::fault, 0);
    if (std::string pinned = vary_options(varied, random); !pinned.empty()) return pinned;
  }
  return {};
}

// Only a few kinds of faults make a setting matter that has no effect without them.
std::vector<Note> notes_of(const Scenario& scenario, const Profile& profile) {
  const std::pair<Family, FaultAction> samples[] = {{Family::bandwidth, LinkBandwidth{}},
                                                    {Family::flapping, Flap{}},
                                                    {Family::pause, Pause{}},
                                                    {Family::slow, SlowDisk{}}};
  std::vector<FaultAction> drawn;
  for (const auto& [family, action] : samples) {
    if (std::ranges::count(profile.families, family) > 0) drawn.push_back(action);
  }
  return notes_with_more_faults(scenario, drawn);
}

}  // namespace ballast
