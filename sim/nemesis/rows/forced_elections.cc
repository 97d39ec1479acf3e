// The row `forced_elections`. The bugs of replicated logs need several leaders in a row that each
// get one or two messages through. Faults that wait for timeouts hardly ever arrange that, so these
// force the elections, and change the links as fast as messages travel.
#include <algorithm>

#include "sim/nemesis/busy_run.h"

namespace ballast {
namespace {

struct RoundOdds {
  static constexpr LogRange round_count{10, 70};
  // The last election waits until most faults have ended.
  static constexpr TripRange time_before_last_election{{2, 1}, {12, 1}};
};

// Swarm testing: a run picks one value from each list, as the percentage of its rounds that get
// the fault. For example, half of the runs have no restarts, and a quarter have them in 80 % of
// the rounds. Omitting a fault keeps it from masking the effects of the others.
struct RoundMixOdds {
  static constexpr std::array splits{0, 25, 45};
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
};

struct RoundFaultOdds {
  // A split gives the candidate the smallest majority, or else a random part up to that size.
  static constexpr Ratio bare_majority{80, 100};
  static constexpr std::int64_t stall_length_in_rounds = 2;
  // A node may restart while an operator's command takes effect.
  static constexpr Ratio restart_after_command{1, 4};
  static constexpr std::int64_t trips_from_command_to_restart = 2;
  // A node is back so soon that messages for its previous incarnation can still reach it.
  static constexpr TripRange downtime{{1, 100}, {1, 1}};
};

class TermGenerator : FaultDraws {
 public:
  explicit TermGenerator(const BusySlot& slot)
      : FaultDraws(slot.profile, slot.context, slot.seed, NemesisStream::of(Family::leadership)),
        slot_(slot),
        planned_until_(slot.start) {}

  DrawnFaults generate() {
    force_election(planned_until_ + Fault::min_firing_gap, any_node());
    plan_rounds();
    for (auto round = rounds_.cbegin(); round != rounds_.cend(); ++round) {
      add_term(round);
      add_node_faults(*round);
    }
    const Time end = planned_until_ + draw(RoundOdds::time_before_last_election);
    force_election(end, any_node());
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
    for (std::uint64_t left = draw(RoundOdds::round_count); left > 0; --left) {
      NodeId candidate = any_node();
      // A second draw makes the same candidate twice in a row rare, but not impossible.
      if (!rounds_.empty() && candidate == rounds_.back().candidate) candidate = any_node();
      const Duration length = draw_time_between(time_of_trips(TermOdds::min_trips),
                                                context_.trip_time * max_term_trips_);
      rounds_.push_back(
          {std::exchange(planned_until_, planned_until_ + length), length, candidate});
    }
  }

  // In a term, the candidate is elected, gets a few messages through, and is cut off while its
  // successor takes over. The last replies to it may arrive only when it leads again.
  void add_term(std::vector<Round>::const_iterator round) {
    const auto [start, length, candidate] = *round;
    force_election(start + Duration{1}, candidate);
    const Time cut_at =
        start + draw_time_between(time_of_trips(TermOdds::min_trips_before_cut), length);
    const Duration lasts = start + length - cut_at + draw(TermOdds::cut_beyond_term);
    const NodeId peer = any_node();
    Nodes peers = random_peers(candidate, TermOdds::cuts_each_peer);
    const bool is_small = slot_.nodes.size() <= TermOdds::max_small_group;
    if (chance(is_small ? TermOdds::spares_peer_in_small_group : TermOdds::spares_peer))
      std::erase(peers, peer);
    if (percent_chance(split_percent_)) add_partition(candidate, start, cut_at - start);
    if (percent_chance(late_leader_message_percent_)) {
      add_late_messages(Selector::of({candidate}), Selector::of(slot_.nodes), start, length,
                        Distribution::uniform({}, length));
    }
    add_cut_or_clog({candidate}, peers, cut_at, lasts);
    // From the end of its term, the old leader may not hear its peers either.
    if (coin_flip())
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
    if (percent_chance(restart_percent_)) {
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
    Nodes candidate_side{candidate}, other_side = slot_.nodes;
    std::erase(other_side, candidate);
    const std::size_t half = slot_.nodes.size() / 2;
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
    const auto clog = on_links<LinkClog>(Selector::of(from), Selector::of(to));
    add_fault(at, percent_chance(clog_percent_) ? FaultAction(clog) : Cut{*clog.from, *clog.to},
              lasts);
  }

  void add_late_messages(const Selector& from, const Selector& to, Time at, Duration lasts,
                         const Distribution& extra_delay) {
    auto delay = on_links<LinkDelay>(from, to);
    delay.add = extra_delay;
    auto replay = on_links<LinkReplay>(from, to);
    replay.rate = {1, 1};
    replay.delay = extra_delay;
    add_fault(at, coin_flip() ? FaultAction(delay) : replay, lasts);
  }

  void add_restart(NodeId node, Time at) {
    Crash crash = power_loss_of(Selector::of({node}));
    crash.refuse = context_.has_threads && crash.unflushed == Unflushed::lost && coin_flip();
    add_fault(at, crash, draw(RoundFaultOdds::downtime));
  }

  void force_election(Time at, NodeId node) {
    add_fault(at, FireTimer{Selector::of({node}), {}, timer_repetitions_});
  }

  bool percent_chance(int share) { return static_cast<int>(random_.below(100)) < share; }
  NodeId any_node() { return slot_.nodes[random_.below(slot_.nodes.size())]; }
  // Includes each other node with the given probability.
  Nodes random_peers(NodeId node, Ratio probability) {
    Nodes peers;
    for (const NodeId each : slot_.nodes) {
      if (each != node && chance(probability)) peers.push_back(each);
    }
    return peers;
  }

  const BusySlot& slot_;
  Time planned_until_;
  std::vector<Round> rounds_;

  // The initialisers draw random numbers, so reordering them would give each seed other faults.
  const int max_term_trips_ = pick(TermOdds::max_trips);
  const std::uint64_t timer_repetitions_ =
      context_.may_count_ticks && coin_flip() ? draw(ProgramOdds::timer_repetitions) : 1;
  // Each is the percentage of this run's rounds that get the fault, except that clog_percent_ is
  // the share of cuts that hold messages back.
  const int split_percent_ = pick(RoundMixOdds::splits);
  const int clog_percent_ = pick(RoundMixOdds::clogs);
  const int restart_percent_ = pick(RoundMixOdds::restarts);
  const int straggler_percent_ = pick(RoundMixOdds::stragglers);
  const int late_leader_message_percent_ = pick(RoundMixOdds::late_leader_messages);
  const int stall_percent_ = pick(RoundMixOdds::stalls);
  const int operator_command_percent_ = context_.takes_commands ? pick(RoundMixOdds::commands) : 0;
};

bool suits_forced_elections(const Swept& swept) {
  return suits_busy_run(swept) && swept.scenario.groups[*swept.baseline.store_group].count > 1;
}

void draw_forced_elections(Scenario& scenario, const Swept& swept) {
  draw_busy_run(scenario, swept,
                [](const BusySlot& slot) { return TermGenerator(slot).generate(); });
}

const RegisterRow forced_elections_row({.name = "forced_elections",
                                        .share = WorkShare::dense,
                                        .weight = 3,
                                        .suits = suits_forced_elections,
                                        .cost = cost_of_busy_run,
                                        .draw = draw_forced_elections,
                                        .checks_liveness = false});

}  // namespace
}  // namespace ballast
