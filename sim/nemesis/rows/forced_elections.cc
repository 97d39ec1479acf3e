// The row `forced_elections`. The bugs of replicated logs need several leaders in a row that each
// get one or two messages through. Faults that wait for timeouts hardly ever arrange that, so these
// force the elections, and change the links as fast as messages travel.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/nemesis/fault_draws.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/offered_load.h"

namespace ballast {
namespace {

// A dense run is short, and packs many elections into that time.
// A trip is the usual time of one exchange between the nodes; see NemesisContext::trip_time.
struct DenseRunOdds {
  // Most runs shrink the store to Baseline::min_store_nodes, where fewer faults must coincide.
  static constexpr Ratio keeps_node_count{1, 3};
  // Some code needs time to start, so some runs wait until the baseline had its first answer.
  static constexpr Ratio waits_for_first_answer{1, 4};
  // If elections cannot be forced, a run is too short to replace a lost leader. So its clients
  // begin this many trips before the faults, which then have some acknowledged writes to endanger.
  static constexpr std::int64_t head_start_without_elections = 20;
  // Clients in an open loop send at this rate.
  static constexpr UniformRange requests_per_trip{1, 2};
  // Clients in a closed loop hardly think, and retry after one to two usual latencies.
  static constexpr UniformRange sessions{2, 5};
  static constexpr Ratio think_time_in_trips{1, 8};
  static constexpr std::int64_t max_latencies_before_retry = 2;
  // The run goes on after the last election, so that clients see the last leader's data.
  static constexpr std::int64_t trips_after_last_election = 12;
  // A longer run writes more keys. So a server's turn in the final reads takes this fraction of the
  // run, divided by the number of clients, plus some trips for its election.
  static constexpr Ratio turn_share_of_run{1, 2};
  static constexpr std::int64_t extra_trips_per_turn = 10;
};

struct DenseRunParams {
  std::vector<NodeId> nodes;
  Time start;
  int kind = 0;
};
struct DenseSchedule {
  std::vector<Fault> faults;
  Time end;  // The last election is forced at this time, after the rounds.
};

struct RoundOdds {
  // A run has rounds of forced elections and link faults, or else crashes nodes at one disk write
  // after another. A single node has no links to cut, so it usually gets the crashes.
  static constexpr Ratio single_node_has_rounds{1, 3};
  static constexpr Ratio write_crashes{1, 16};
  static constexpr Ratio write_crashes_with_threads{1, 4};
  static constexpr LogRange round_count{10, 70};
  static constexpr LogRange single_node_round_count{3, 12};
  // With this probability, each round of a run elects a leader and then cuts it off. Otherwise the
  // rounds are unstructured: elections and link faults overlap at random.
  static constexpr Ratio rounds_are_terms{65, 100};
  // A run draws the length of its typical round once. Several other times are multiples of it.
  static constexpr TripRange typical_length{{1, 2}, {3, 1}};
  // The last election waits for this many typical rounds, so that most faults have ended.
  static constexpr std::int64_t rounds_before_last_election = 4;
  // A program that counts ticks starts an election only if its timer fires many times in a row.
  static constexpr Ratio repeats_timer{1, 3};
  static constexpr LogRange timer_repetitions{8, 32};
};

// Swarm testing: a run picks one value from each list, as the percentage of its rounds that get
// the fault. For example, half of the runs have no restarts, and a quarter have them in 80 % of
// the rounds. Omitting a fault keeps it from masking the effects of the others.
struct RoundMixOdds {
  // Only unstructured rounds use these three. A rival is a second candidate in the same round.
  static constexpr std::array elections{50, 100, 100};
  static constexpr std::array rivals{0, 30, 80};
  static constexpr std::array cuts{0, 0, 30, 80};
  static constexpr std::array splits{0, 50, 90};
  // This is the percentage of splits and cuts that hold messages back instead of dropping them.
  static constexpr std::array clogs{0, 50, 100};
  static constexpr std::array restarts{0, 0, 20, 80};
  // Stragglers are messages that arrive several leaders later.
  static constexpr std::array stragglers{0, 0, 30, 80};
  // The messages of a term's leader are delayed or repeated, by up to the length of the term.
  static constexpr std::array late_leader_messages{0, 0, 0, 50};
  static constexpr std::array stalls{0, 0, 0, 30};
  static constexpr std::array commands{0, 30, 80};
};

// In an unstructured round, forced elections and link faults overlap at random.
struct UnstructuredRoundOdds {
  // A round is up to this many times shorter or longer than the typical round.
  static constexpr std::int64_t length_spread = 3;
  // Splits and cuts may outlast their round, and then overlap with those of the next ones.
  static constexpr std::array link_fault_rounds{1, 1, 2, 4};
  static constexpr int max_cuts = 3;
  static constexpr int max_restarts = 3;
  // A cut separates the candidate, or else any node, from some peers in one direction.
  static constexpr Ratio cuts_candidate{1, 2};
  static constexpr Ratio cuts_each_peer{60, 100};
  // The longest delay of a round's stragglers lies in this range, in typical rounds.
  static constexpr std::int64_t min_straggler_rounds = 2;
  static constexpr std::int64_t max_straggler_rounds = 12;
};

// A term is a round that elects a leader and then cuts it off. A trip is the usual time for one
// exchange of messages.
struct TermOdds {
  // A term has room for an election and a few messages. A run picks its upper bound once.
  static constexpr Ratio min_trips{3, 2};
  static constexpr std::array max_trips{4, 5, 6, 16};
  // The leader is cut off after at least this many trips, and stays so into the next term.
  static constexpr Ratio min_trips_before_cut{1, 2};
  static constexpr TripRange cut_beyond_term{{1, 2}, {3, 1}};
  static constexpr Ratio cuts_each_peer{90, 100};
  // One peer still hears the leader, so that entries reach only a minority. In a small group the
  // two would be a majority, so there it is rare.
  static constexpr Ratio spares_peer{70, 100};
  static constexpr Ratio spares_peer_in_small_group{10, 100};
  static constexpr std::size_t max_small_group = 3;
  // From the end of its term, the old leader does not hear its peers either.
  static constexpr Ratio cuts_inbound{1, 2};
  // Every term has a cut already, and gets fewer other faults than an unstructured round.
  static constexpr int split_percent_divisor = 2;
  static constexpr int max_restarts = 1;
};

// These apply to both kinds of rounds.
struct RoundFaultOdds {
  // A split gives the candidate the smallest majority, or else a random part up to that size.
  static constexpr Ratio bare_majority{80, 100};
  // A late message is the original, or else a copy of a message that arrives on time.
  static constexpr Ratio delays_original{1, 2};
  static constexpr std::int64_t stall_length_in_rounds = 2;
  // A node may restart while an operator's command takes effect.
  static constexpr Ratio restart_after_command{1, 4};
  static constexpr std::int64_t trips_from_command_to_restart = 2;
  // A node is back so soon that messages for its previous incarnation can still reach it.
  static constexpr TripRange downtime{{1, 100}, {1, 1}};
  // A prefix of the unflushed records survives. If not, a program with threads may lose only its
  // process, and not its machine.
  static constexpr Ratio crash_keeps_prefix{1, 2};
  static constexpr Ratio kills_process_only{1, 2};
};

// A run without rounds crashes all nodes, or one, at the nth write, then at write n + 1, and so on.
struct WriteCrashOdds {
  static constexpr Ratio all_nodes{1, 2};
  static constexpr LogRange first_write{1, 12};
  static constexpr LogRange crashes{2, 8};
  static constexpr std::array<std::uint64_t, 2> kept_records{0, 2};
  // A crash at the nth write is called off after the time of n message exchanges, plus this many.
  static constexpr std::uint64_t spare_trips = 4;
  static constexpr Ratio downtime_in_trips{1, 2};
};

// Generates rapid forced elections, link faults and restarts. They replace the ordinary families of
// faults, so this class can reuse the random stream of the family `leadership`.
class DenseGenerator : FaultDraws {
 public:
  DenseGenerator(const Profile& profile, const NemesisContext& context,
                 const DenseRunParams& params, std::uint64_t seed)
      : FaultDraws(profile, context, seed, NemesisStream::of(Family::leadership)),
        params_(params),
        planned_until_(params.start) {}

  DenseSchedule schedule() {
    force_election(planned_until_ + Fault::min_firing_gap, any_node());
    if (params_.kind != 2) {
      plan_rounds();
      for (auto round = rounds_.cbegin(); round != rounds_.cend(); ++round) {
        rounds_are_terms_ ? add_term(round) : add_unstructured_round(*round);
        add_node_faults(*round);
      }
    } else {
      crash_at_each_write();
    }
    const Time end =
        planned_until_ + typical_round_length_ * RoundOdds::rounds_before_last_election;
    force_election(end, any_node());
    sort_by(faults_, [](const Fault& fault) { return fault.at.ns; });
    return {std::move(faults_), end};
  }

 private:
  using Nodes = std::vector<NodeId>;

  // A short period of the run, in which `candidate` may be forced to start an election.
  struct Round {
    Time start;
    Duration length;
    NodeId candidate;
  };

  // Draws each round's length and candidate. This comes before the faults, because add_term()
  // delays messages until the same node's next election.
  void plan_rounds() {
    constexpr std::int64_t spread = UnstructuredRoundOdds::length_spread;
    const LogRange count =
        params_.nodes.size() == 1 ? RoundOdds::single_node_round_count : RoundOdds::round_count;
    for (std::uint64_t left = draw(count); left > 0; --left) {
      NodeId candidate = any_node();
      // A second draw makes the same candidate twice in a row rare, but not impossible.
      if (!rounds_.empty() && candidate == rounds_.back().candidate) candidate = any_node();
      const Duration length =
          rounds_are_terms_
              ? draw_time_between(time_of_trips(TermOdds::min_trips),
                                  context_.trip_time * max_term_trips_)
              : draw_time_between(typical_round_length_ / spread, typical_round_length_ * spread);
      rounds_.push_back(
          {std::exchange(planned_until_, planned_until_ + length), length, candidate});
    }
  }

  // Elections and changes of links overlap at random.
  void add_unstructured_round(const Round& round) {
    using Odds = UnstructuredRoundOdds;
    const auto [start, length, candidate] = round;
    const Duration lasts = length * pick(Odds::link_fault_rounds);
    if (percent_chance(split_percent_)) add_partition(candidate, start, lasts);
    for (int i = 0; i < Odds::max_cuts && percent_chance(cut_percent_); ++i) {
      Nodes from{chance(Odds::cuts_candidate) ? candidate : any_node()};
      Nodes to = random_peers(from[0], Odds::cuts_each_peer);
      if (coin_flip()) std::swap(from, to);
      add_cut_or_clog(from, to, start + draw_time_up_to(length), lasts);
    }
    if (percent_chance(election_percent_)) force_election(start + Duration{1}, candidate);
    if (percent_chance(rival_candidate_percent_)) {
      const NodeId rival = any_node();
      force_election(start + draw_time_up_to(context_.trip_time), rival);
    }
    if (percent_chance(straggler_percent_)) add_stragglers(round);
  }

  // In a term, the candidate is elected, gets a few messages through, and is cut off while its
  // successor takes over. The last replies to it may arrive only when it leads again.
  void add_term(std::vector<Round>::const_iterator round) {
    const auto [start, length, candidate] = *round;
    force_election(start + Duration{1}, candidate);
    const Time cut_at =
        start + draw_time_between(time_of_trips(TermOdds::min_trips_before_cut), length);
    const Duration lasts = start + length - cut_at + draw(TermOdds::cut_beyond_term);
    if (params_.kind == 3 && chance({3, 4})) {
      Administer change = fault_on<Administer>(Selector::of({candidate}));
      change.command = coin_flip() ? Administration::remove : Administration::add_voter;
      change.node = Selector::of({any_node()});
      add_fault(cut_at - draw_time_up_to(context_.trip_time), change);
    }
    const NodeId peer = any_node();
    Nodes peers = random_peers(candidate, TermOdds::cuts_each_peer);
    const bool is_small = params_.nodes.size() <= TermOdds::max_small_group;
    if (chance(is_small ? TermOdds::spares_peer_in_small_group : TermOdds::spares_peer))
      std::erase(peers, peer);
    if (percent_chance(split_percent_ / TermOdds::split_percent_divisor))
      add_partition(candidate, start, cut_at - start);
    if (percent_chance(late_leader_message_percent_)) {
      add_late_messages(Selector::of({candidate}), Selector::of(params_.nodes), start, length,
                        Distribution::uniform({}, length));
    }
    add_cut_or_clog({candidate}, peers, cut_at, lasts);
    if (chance(TermOdds::cuts_inbound))
      add_cut_or_clog(peers, {candidate}, start + length, cut_at + lasts - (start + length));
    const auto next_term =
        std::ranges::find(round + 1, rounds_.cend(), candidate, &Round::candidate);
    if (next_term == rounds_.cend() || peer == candidate || !percent_chance(straggler_percent_))
      return;
    const Duration until_next_term = next_term->start - cut_at;
    add_late_messages(Selector::of({peer}), Selector::of({candidate}), cut_at,
                      start + length + context_.trip_time - cut_at,
                      Distribution::uniform(until_next_term, until_next_term + next_term->length +
                                                                 context_.trip_time));
  }

  void add_node_faults(const Round& round) {
    const auto [start, length, candidate] = round;
    const int max_restarts =
        rounds_are_terms_ ? TermOdds::max_restarts : UnstructuredRoundOdds::max_restarts;
    for (int i = 0; i < max_restarts && percent_chance(restart_percent_); ++i) {
      const NodeId node = any_node();
      add_restart(node, start + draw_time_up_to(length));
    }
    if (percent_chance(stall_percent_)) {
      const Selector node = Selector::of({any_node()});
      add_fault(
          start,
          stalls_thread_instead() ? FaultAction(stalled_thread(node)) : fault_on<DiskStall>(node),
          length * RoundFaultOdds::stall_length_in_rounds);
    }
    if (percent_chance(operator_command_percent_)) {
      const Time at = start + draw_time_up_to(length);
      add_fault(at, operator_command());
      if (chance(RoundFaultOdds::restart_after_command))
        add_restart(any_node(),
                    at + context_.trip_time * RoundFaultOdds::trips_from_command_to_restart);
    }
  }

  // Partitions the nodes in two. The candidate's side is the smallest majority, or sometimes less.
  void add_partition(NodeId candidate, Time at, Duration lasts) {
    Nodes candidate_side{candidate}, other_side = params_.nodes;
    std::erase(other_side, candidate);
    const std::size_t half = params_.nodes.size() / 2;
    const std::uint64_t peers =
        chance(RoundFaultOdds::bare_majority) ? half : random_.below(half + 1);
    for (std::uint64_t i = 0; i < peers; ++i) {
      candidate_side.push_back(other_side[random_.below(other_side.size())]);
      std::erase(other_side, candidate_side.back());
    }
    if (!other_side.empty() && !percent_chance(clog_percent_)) {
      add_fault(at, Partition{{Selector::of(candidate_side), Selector::of(other_side)}}, lasts);
      return;
    }
    add_cut_or_clog(candidate_side, other_side, at, lasts);
    add_cut_or_clog(other_side, candidate_side, at, lasts);
  }

  void add_cut_or_clog(const Nodes& from, const Nodes& to, Time at, Duration lasts) {
    if (from.empty() || to.empty()) return;
    LinkClog clog;
    clog.from = Selector::of(from);
    clog.to = Selector::of(to);
    add_fault(at, percent_chance(clog_percent_) ? FaultAction(clog) : Cut{*clog.from, *clog.to},
              lasts);
  }

  // A node's messages of this round arrive several leaders later.
  void add_stragglers(const Round& round) {
    const Selector sender = Selector::of({any_node()});
    const Duration longest =
        draw_time_between(typical_round_length_ * UnstructuredRoundOdds::min_straggler_rounds,
                          typical_round_length_ * UnstructuredRoundOdds::max_straggler_rounds);
    add_late_messages(sender, Selector::of(params_.nodes), round.start, round.length,
                      Distribution::uniform({}, longest));
  }

  void add_late_messages(const Selector& from, const Selector& to, Time at, Duration lasts,
                         const Distribution& extra_delay) {
    const OnLinks links{{}, from, to};
    LinkDelay delay;
    delay.add = extra_delay;
    LinkReplay replay;
    replay.rate = {1, 1};
    replay.delay = extra_delay;
    static_cast<OnLinks&>(delay) = static_cast<OnLinks&>(replay) = links;
    add_fault(at, chance(RoundFaultOdds::delays_original) ? FaultAction(delay) : replay, lasts);
  }

  // Each incarnation of a node crashes one write later than the previous one. For a program with
  // files, each sync counts as a write.
  void crash_at_each_write() {
    CrashAtWrite crash = fault_on<CrashAtWrite>(
        Selector::of(chance(WriteCrashOdds::all_nodes) ? params_.nodes : Nodes{any_node()}));
    crash.down = time_of_trips(WriteCrashOdds::downtime_in_trips);
    crash.nth = draw(WriteCrashOdds::first_write);
    for (std::uint64_t left = draw(WriteCrashOdds::crashes); left > 0; --left, ++crash.nth) {
      const Duration lasts =
          context_.trip_time * static_cast<std::int64_t>(crash.nth + WriteCrashOdds::spare_trips);
      crash.keep = pick(WriteCrashOdds::kept_records);
      add_fault(planned_until_, crash, lasts);
      planned_until_ += lasts + context_.trip_time;
      force_election(planned_until_, any_node());
    }
  }

  void add_restart(NodeId node, Time at) {
    Crash crash = crash_of(Selector::of({node}));
    if (chance(RoundFaultOdds::crash_keeps_prefix)) crash.unflushed = Unflushed::prefix;
    crash.refuse = context_.has_threads && crash.unflushed == Unflushed::lost &&
                   chance(RoundFaultOdds::kills_process_only);
    add_fault(at, crash, draw(RoundFaultOdds::downtime));
  }

  void force_election(Time at, NodeId node) {
    add_fault(at, FireTimer{Selector::of({node}), {}, timer_repetitions_});
  }

  bool percent_chance(int share) { return static_cast<int>(random_.below(100)) < share; }
  NodeId any_node() { return params_.nodes[random_.below(params_.nodes.size())]; }
  // Includes each other node with the given probability.
  Nodes random_peers(NodeId node, Ratio probability) {
    Nodes peers;
    for (const NodeId each : params_.nodes) {
      if (each != node && chance(probability)) peers.push_back(each);
    }
    return peers;
  }

  const DenseRunParams& params_;
  Time planned_until_;
  std::vector<Round> rounds_;

  // The initialisers draw random numbers, so reordering them would give each seed other faults.
  const bool rounds_are_terms_ = params_.kind == 0 || params_.kind == 3;
  const Duration typical_round_length_ = draw(RoundOdds::typical_length);
  const int max_term_trips_ = pick(TermOdds::max_trips);
  const std::uint64_t timer_repetitions_ =
      context_.may_count_ticks && chance(RoundOdds::repeats_timer)
          ? draw(RoundOdds::timer_repetitions)
          : 1;
  // Each is the percentage of this run's rounds that get the fault, except that clog_percent_ is
  // the share of cuts that hold messages back. Stragglers are messages that arrive several leaders
  // later.
  const int election_percent_ = pick(RoundMixOdds::elections);
  const int rival_candidate_percent_ = pick(RoundMixOdds::rivals);
  const int split_percent_ = pick(RoundMixOdds::splits);
  const int cut_percent_ = pick(RoundMixOdds::cuts);
  const int clog_percent_ = pick(RoundMixOdds::clogs);
  const int restart_percent_ = pick(RoundMixOdds::restarts);
  const int straggler_percent_ = pick(RoundMixOdds::stragglers);
  const int late_leader_message_percent_ = pick(RoundMixOdds::late_leader_messages);
  const int stall_percent_ = pick(RoundMixOdds::stalls);
  const int operator_command_percent_ = context_.takes_commands ? pick(RoundMixOdds::commands) : 0;
};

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

template <int kind>
void draw_forced_elections(Scenario& scenario, const Swept& swept) {
  const Profile& profile = swept.profile;
  const Baseline& baseline = swept.baseline;
  Stream random = swarm_stream(scenario.seed, SwarmStream::run_kind);
  NodeGroup& store = scenario.groups[*baseline.store_group];
  if (!DenseRunOdds::keeps_node_count.happens(random.next()) && kind != 3)
    set_unless_pinned(scenario, "nodes." + store.name + ".count", store.count,
                      baseline.min_store_nodes);
  if (!profile.vary_options.is_zero()) vary_options(scenario, random);
  DenseRunParams params{scenario.node_groups()[*baseline.store_group].nodes,
                        Time{} + scenario.workload->earliest_start(), kind};
  // A forced election makes one group ready at once, but not a system of several.
  if (DenseRunOdds::waits_for_first_answer.happens(random.next()) || has_connected_groups(scenario))
    params.start = baseline.first_answer_at;
  const NemesisContext context = context_of(scenario, store, baseline);
  const Duration trip_time = context.trip_time;
  // Such a store must elect its leader first, which under another seed may take a timeout longer.
  if (baseline.ignores_forced_elections)
    params.start = baseline.first_answer_at + inactivity_timeout_of(scenario);
  speed_up_clients(scenario, params.start, trip_time, baseline.median_latency, random);
  if (baseline.ignores_forced_elections)
    params.start += trip_time * DenseRunOdds::head_start_without_elections;
  DenseSchedule drawn = DenseGenerator(profile, context, params, scenario.seed).schedule();
  scenario.duration = drawn.end - Time{};
  add_faults(scenario, std::move(drawn.faults), random);
  end_faults(scenario, 0);
  scenario.duration += trip_time * DenseRunOdds::trips_after_last_election;
  if (baseline.supports_fresh_keys && pins_allow_fresh_keys(scenario) &&
      profile.write_once_share.happens(random.next())) {
    const Duration read_time_per_server =
        scale_time(scenario.duration, DenseRunOdds::turn_share_of_run) / scenario.client_count() +
        trip_time * DenseRunOdds::extra_trips_per_turn;
    write_keys_once(scenario, swept, read_time_per_server, random);
  }
}

bool suits_forced_elections(const Swept& swept) {
  const Scenario& scenario = swept.scenario;
  const std::optional<std::size_t> store = swept.baseline.store_group;
  return store && !scenario.groups[*store].is_spared && !scenario.check.liveness &&
         scenario.all_have(Ability::instant_start) && pinned_against_own_pace(scenario).empty();
}

std::uint64_t cost_of_forced_elections(const Swept&) { return 2000; }

// With these busy clients, the wait for a stuck system would cost a thousand runs.
const RegisterRow terms_row({.name = "terms",
                             .share = WorkShare::dense,
                             .weight = 10,
                             .suits = suits_forced_elections,
                             .cost = cost_of_forced_elections,
                             .draw = draw_forced_elections<0>,
                             .checks_liveness = false});
// With these busy clients, the wait for a stuck system would cost a thousand runs.
const RegisterRow unstructured_row({.name = "unstructured",
                                    .share = WorkShare::dense,
                                    .weight = 5,
                                    .suits = suits_forced_elections,
                                    .cost = cost_of_forced_elections,
                                    .draw = draw_forced_elections<1>,
                                    .checks_liveness = false});
// With these busy clients, the wait for a stuck system would cost a thousand runs.
const RegisterRow each_write_row({.name = "each_write",
                                  .share = WorkShare::dense,
                                  .weight = 1,
                                  .suits = suits_forced_elections,
                                  .cost = cost_of_forced_elections,
                                  .draw = draw_forced_elections<2>,
                                  .checks_liveness = false});

const RegisterRow member_changes_row({.name = "member_changes", .share = WorkShare::dense, .weight = 2,
  .suits = [](const Swept& swept) { return suits_forced_elections(swept) && swept.context().takes_commands; }, .cost = cost_of_forced_elections, .draw = draw_forced_elections<3>, .checks_liveness = false});

}  // namespace
}  // namespace ballast
