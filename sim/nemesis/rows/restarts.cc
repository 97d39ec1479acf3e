// The row `restarts` is for nodes that keep files. Most bugs of real servers lie in their
// recovery from those files, and show only in a store that has some history: overwritten and
// deleted keys, several segments, a compaction. The other rows have many faults, but end after a
// few dozen writes, and a healthy peer repairs a node before its files decide anything.
//
// So here busy clients work on a healthy network, and on a single node if possible. Again and again
// the node is killed, stopped or loses power, and starts again at once. The clients then read
// everything. The run lasts as long as its requests and recoveries take, whatever the timeouts are.
#include <algorithm>

#include "sim/nemesis/episode.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/variations.h"
#include "sim/scenario/network.h"

namespace ballast {
namespace {

struct RestartClientOdds {
  // A run's usual round has this many requests, apart from reading everything. Damage is often
  // overwritten soon, so only the requests shortly before a restart can show it.
  static constexpr LogRange requests_per_round{4, 63};
  // Few keys are overwritten all the time, while the others lie untouched in old segments. The
  // baseline has tried more keys than this.
  static constexpr LogRange keys{4, 64};
  static constexpr Ratio zipf_exponent{3, 2};
  // The sessions begin together and think equally long, so their requests overlap.
  static constexpr UniformRange sessions{2, 6};
  // Updates become this many times as frequent as in the scenario, because only they build state.
  static constexpr std::uint32_t update_factor = 3;
};

struct RestartOdds {
  // Each restart of a cluster starts several processes, so it gets fewer.
  static constexpr UniformRange rounds_of_one_node{6, 16};
  static constexpr UniformRange rounds_of_cluster{2, 5};
  // A round has up to this many times the usual requests. Some rounds have none, so that only the
  // recovery itself can have made its result durable. A few are long, and fill segments.
  static constexpr std::array<std::uint64_t, 8> round_factors{0, 2, 2, 2, 2, 2, 2, 16};
  // No round begins after this many requests, which bounds the cost of a run.
  static constexpr std::uint64_t max_requests = 2000;
  // If several groups keep files, the store gets this share of the runs, and any group the rest.
  static constexpr Ratio hits_store{1, 2};
  // All nodes of a cluster go down together, so that no peer can repair another from its memory.
  static constexpr Ratio hits_all_nodes{3, 4};
  // A group that promises to cope with such a fault gets it in this share of the runs, and then in
  // this share of the rounds.
  static constexpr Ratio promised_fault{1, 2};
  // Some answers get lost shortly before each restart, so that their retries arrive after it.
  static constexpr Ratio loses_answers{1, 2};

  // Swarm testing: a run omits each kind with this probability. So a server that is known to lose
  // data in a power loss is still tested with kills and stops.
  enum class Kind : std::uint8_t { kill, stop, power_loss };
  static constexpr Ratio omits_kind{1, 3};
  // Most crashes wait for a sync. The kind of its file is drawn evenly, so that a snapshot, the
  // output of a compaction or a new name is hit as often as the log. Such a sync often begins a
  // longer job, so the crash may follow up to a request's latency later.
  static constexpr Ratio waits_for_sync{3, 4};
  static constexpr Ratio follows_sync{1, 2};
  static constexpr Duration downtime = 1_ms;
  // A stop lasts this long. A node that needs longer is killed in the middle of its shutdown.
  static constexpr Duration shortest_stop = 10_ms;
  static constexpr Duration longest_stop = 1_s;
};

// Says how much time the rounds have. A round is a recovery, the reads of all keys, some more
// requests, and a restart.
struct RoundPlan {
  std::vector<NodeId> nodes;
  Time start;
  std::uint64_t rounds = 0;
  Duration recovery_time;
  Duration request_gap;  // This is the time between two requests of any clients.
  std::uint64_t requests_per_round = 0;
  std::uint64_t max_reads_per_round = 0;
  Duration latency;
  std::vector<std::string> record_kinds;
  // Clients that retry may lose this share of their answers, for the time until their retry.
  Ratio lost_answers;
  Duration retry_after;
  bool damages_files = false;
  bool fails_syncs = false;
};

class RestartGenerator : FaultDraws {
 public:
  RestartGenerator(const Profile& profile, const RoundPlan& plan, std::uint64_t seed)
      : FaultDraws(profile, no_context, seed, NemesisStream::restarts), plan_(plan) {
    while (kinds_.empty()) {
      for (const Kind kind : {Kind::kill, Kind::stop, Kind::power_loss}) {
        if (!chance(RestartOdds::omits_kind)) kinds_.push_back(kind);
      }
    }
  }

  // Adds the faults. Returns the time at which the clients should have read everything once more.
  Time add_rounds(std::vector<Fault>& faults) {
    Time at = plan_.start;
    std::uint64_t requests = 0, reads = 0;
    for (std::uint64_t round = 0; round < plan_.rounds; ++round) {
      if (requests > RestartOdds::max_requests) break;
      const std::uint64_t factor = pick(RestartOdds::round_factors);
      const std::uint64_t more = draw(UniformRange{0, plan_.requests_per_round * factor});
      requests += reads + more;
      at = add_restart(at, at + time_of(reads + more)) + plan_.recovery_time;
      reads = std::min(reads + more, plan_.max_reads_per_round);
    }
    std::ranges::move(faults_, std::back_inserter(faults));
    return at + time_of(reads + plan_.requests_per_round);
  }

 private:
  using Kind = RestartOdds::Kind;

  // No time of this row derives from a timeout or from a round trip.
  static inline const NemesisContext no_context;

  Duration time_of(std::uint64_t requests) const {
    return plan_.request_gap * static_cast<std::int64_t>(requests);
  }
  Selector any_node() { return Selector::of({plan_.nodes[random_.below(plan_.nodes.size())]}); }

  // Adds the faults of the round from `begin` to `end`. Returns when the nodes start again.
  Time add_restart(Time begin, Time end) {
    const bool damages = plan_.damages_files && chance(RestartOdds::promised_fault);
    if (damages) add_fault(end, file_damage(damaged_node_));
    const Selector nodes = hits_all_nodes_ ? Selector::of(plan_.nodes)
                           : damages       ? damaged_node_
                                           : any_node();
    if (plan_.fails_syncs && chance(RestartOdds::promised_fault))
      add_fault(begin + draw_time_up_to(end - begin), fault_on<WriteError>(nodes), end - begin);
    if (!plan_.lost_answers.is_zero())
      add_lost_answers(nodes, std::max(begin, end - plan_.retry_after), end);
    const Kind kind = kinds_[random_.below(kinds_.size())];
    if (kind == Kind::stop) {
      const Duration lasts =
          draw_time_between(RestartOdds::shortest_stop, RestartOdds::longest_stop);
      add_fault(end, GracefulStop{nodes, lasts}, lasts);
      return end + lasts;
    }
    Crash crash = fault_on<Crash>(nodes);
    crash.refuse = kind == Kind::kill;
    Fault& fault = add_fault(end, crash, RestartOdds::downtime);
    if (!plan_.record_kinds.empty() && chance(RestartOdds::waits_for_sync)) {
      const std::string& record = plan_.record_kinds[random_.below(plan_.record_kinds.size())];
      fault.when = When{TriggerEvent::persisted, record, nodes};
      if (chance(RestartOdds::follows_sync)) fault.delay = draw_time_up_to(plan_.latency);
    }
    return end + RestartOdds::downtime;
  }

  void add_lost_answers(const Selector& nodes, Time begin, Time end) {
    LinkLoss loss;
    loss.from = nodes;
    loss.to = Selector::group("client");
    loss.rate = plan_.lost_answers;
    add_fault(begin, loss, end - begin);
  }

  const RoundPlan& plan_;
  std::vector<Kind> kinds_;
  // The initialisers draw random numbers, so reordering them would give each seed other faults.
  const bool hits_all_nodes_ = chance(RestartOdds::hits_all_nodes) && !profile_.all_down.is_zero();
  const Selector damaged_node_ = any_node();
};

std::size_t choose_group(const Baseline& baseline, Stream& random) {
  const std::vector<std::size_t>& groups = baseline.groups_with_files;
  const std::size_t any = groups[random.below(groups.size())];
  const bool store_has_files = std::ranges::count(groups, baseline.store_group) > 0;
  return RestartOdds::hits_store.happens(random.next()) && store_has_files ? *baseline.store_group
                                                                           : any;
}

// A custom operation may know only the scenario's keys, as a transfer knows only its accounts.
void draw_keys(Scenario& scenario, const Baseline& baseline, Stream& random) {
  const std::uint64_t keys = RestartClientOdds::keys.draw(random);
  Workload& workload = *scenario.workload;
  if (!baseline.supports_fresh_keys || scenario.has_fixed_keys || workload.has_fresh_keys() ||
      !workload.operations.custom.empty() ||
      !std::holds_alternative<UniformKeys>(workload.popularity))
    return;
  if (keys <= workload.keys) return;
  workload.keys = keys;
  workload.popularity = ZipfKeys{RestartClientOdds::zipf_exponent};
}

void prefer_updates(OperationMix& mix) {
  constexpr std::uint32_t factor = RestartClientOdds::update_factor;
  if (mix.total() * factor > OperationMix::max_weight) return;
  for (std::uint32_t* weight : {&mix.write, &mix.cas, &mix.delete_, &mix.add, &mix.append})
    *weight *= factor;
  for (auto& [operation, weight] : mix.custom) weight *= factor;
}

// A power loss is silent, so a session may wait for its timeout or its retry before it notices. The
// requests of a usual round take as long as that and the recovery together. A recovery that is
// quicker than planned then adds at most one round's requests to the cost.
void make_clients_busy(Scenario& scenario, const Profile& profile, RoundPlan& plan,
                       Stream& random) {
  Workload& workload = *scenario.workload;
  const Duration wait = std::min(workload.timeout, workload.retry_after.value_or(workload.timeout));
  plan.recovery_time += std::min(wait, max_estimated_wait);
  const auto sessions = static_cast<std::uint32_t>(
      std::max<std::uint64_t>(RestartClientOdds::sessions.draw(random), workload.clients));
  const Duration turn =
      std::max(plan.recovery_time * sessions / static_cast<std::int64_t>(plan.requests_per_round),
               plan.latency + Duration{1});
  plan.request_gap = turn / sessions;
  workload.arrivals =
      Closed{.think = Distribution::constant(turn - plan.latency), .total = sessions};
  if (!scenario.is_pinned("workload.operations")) prefer_updates(workload.operations);
  if (RestartOdds::loses_answers.happens(random.next()) && asks_until_answered(workload) &&
      profile.has(Family::loss)) {
    // About half of the sessions lose an answer, and the others go on.
    plan.lost_answers =
        Ratio{sessions, 2 * std::max<std::uint64_t>(plan.requests_per_round, sessions)}.reduced();
    plan.retry_after = wait;
  }
}

// Leaves at least half of the time to the requests, and one round's time to the last reads.
void fit_into_duration(const Scenario& scenario, RoundPlan& plan) {
  const Duration room = std::max(Time{} + scenario.duration - plan.start, Duration{});
  const auto fitting = static_cast<std::uint64_t>(room.ns / (plan.recovery_time.ns * 2 + 1));
  plan.rounds = std::clamp<std::uint64_t>(fitting, 1, plan.rounds);
  const auto rounds = static_cast<std::int64_t>(plan.rounds);
  plan.max_reads_per_round = 0;
  plan.request_gap = std::max(room - plan.recovery_time * rounds, room / 2) /
                     ((rounds + 1) * static_cast<std::int64_t>(plan.requests_per_round));
}

// The run chooses its duration and its clients' pace if it may, and otherwise fits the restarts
// into the scenario's own. It may make a short trial run.
void draw_restarts(Scenario& scenario, const Swept& swept) {
  const Profile& profile = swept.profile;
  const Baseline& baseline = swept.baseline;
  const RestartBaseline& restarts = swept.baseline_runs.restarts(swept.scenario, profile);
  const bool may_set_pace = !scenario.has_template() && !scenario.has_pinned_clients() &&
                            pinned_against_own_pace(scenario).empty();
  Stream random = swarm_stream(scenario.seed, SwarmStream::of_row);
  const std::size_t index = choose_group(baseline, random);
  const Abilities abilities = scenario.groups[index].abilities;
  const auto draws_promised = [&](Ability promise) {
    return RestartOdds::promised_fault.happens(random.next()) && abilities.has(promise) &&
           profile.has(Family::disk);
  };
  RoundPlan plan;
  plan.damages_files = draws_promised(Ability::damaged_files) && scenario.groups[index].count > 2;
  plan.fails_syncs = draws_promised(Ability::failed_syncs);
  if (!profile.vary_options.is_zero()) vary_options(scenario, random);

  // Only a minority may be damaged, so such a run keeps its cluster.
  RestartTimes times = restarts.times;
  if (index == baseline.store_group && !plan.damages_files &&
      shrink_store(scenario, baseline, restarts))
    times = *restarts.times_alone;
  plan.nodes = scenario.node_groups()[index].nodes;
  plan.start = times.first_answer_at;
  plan.recovery_time = times.recovery_time;
  plan.rounds =
      (plan.nodes.size() == 1 ? RestartOdds::rounds_of_one_node : RestartOdds::rounds_of_cluster)
          .draw(random);
  plan.requests_per_round = RestartClientOdds::requests_per_round.draw(random);
  plan.latency = times.median_latency;
  if (index == 0) plan.record_kinds = baseline.steady_record_kinds;

  Workload& workload = *scenario.workload;
  if (workload.operations.read > 0 && !scenario.has_pinned_clients())
    set_unless_pinned(scenario, "workload.read_after_restart", workload.read_after_restart, true);
  if (may_set_pace) {
    draw_keys(scenario, baseline, random);
    plan.max_reads_per_round =
        workload.has_fresh_keys() ? RestartOdds::max_requests : workload.keys * workload.clients;
    make_clients_busy(scenario, profile, plan, random);
  } else {
    fit_into_duration(scenario, plan);
  }
  const Time end = RestartGenerator(profile, plan, scenario.seed).add_rounds(scenario.faults);
  if (may_set_pace) scenario.duration = end - Time{};
  std::erase_if(scenario.faults,
                [&](const Fault& fault) { return fault.at >= Time{} + scenario.duration; });
}

// Its cost lies in the starts of processes, which events do not count. It is taken to be that of a
// run of episodes.
const RegisterRow restarts_row(
    {.name = "restarts",
     .share = WorkShare::restarts,
     .needed_family = Family::crash,
     .suits = [](const Swept& swept) { return !swept.baseline.groups_with_files.empty(); },
     .cost = cost_of_episodes,
     .draw = draw_restarts});

}  // namespace
}  // namespace ballast
