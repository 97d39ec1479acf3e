// Validates Raft's options and varies them for sweeps.
#include "algorithms/consensus/raft/config.h"

#include "algorithms/consensus/replica.h"
#include "sim/protocol/quorum_intersection.h"

namespace ballast::raft {

std::string Config::problem() const {
  if (heartbeat >= election_timeout.min) {
    return "heartbeat must be shorter than every election_timeout, or followers will not hear of "
           "their leader in time";
  }
  // The first tick may come at once, and nodes with one timeout could split the vote for ever.
  if (ticks && (min_ticks() < 3 || max_ticks() <= min_ticks())) {
    return "ticks needs an election_timeout that begins at three heartbeats or more and spans at "
           "least two, such as [\"1s\", \"2s\"] with a heartbeat of \"100ms\"";
  }
  if (reads == Reads::lease && !check_quorum) {
    return "reads: lease needs check_quorum, without which followers vote while the lease runs";
  }
  if (follower_reads && reads == Reads::log) {
    return "follower_reads needs reads: read_index or lease";
  }
  if (voters > 0 && quorums != QuorumSystem{}) {
    return "voters needs quorums: majority, since other quorums are of all members";
  }
  return {};
}

// With pre_vote and check_quorum a node outside the majority can neither depose a working leader
// nor remain leader itself. Independent heartbeats break this: a leader whose disk hangs keeps its
// followers.
Traits Config::traits() const {
  return {.inactivity_timeout = election_timeout.max,
          .election_timeout = election_timeout,
          .tolerates_disruptive_servers = pre_vote && check_quorum && !heartbeats_are_independent(),
          .removed_nodes_leave = has_rules_of_etcd(),
          .quorums = quorums,
          .removes_duplicates = deduplicate,
          .replicates_log = true,
          .uses_tcp = is_product,
          .has_retrying_clients = !is_product,
          .reports_errors_without_redirect = forward_requests,
          .takes_commands = quorums == QuorumSystem{},
          .states_voters = true};
}

// A forwarded request takes a round trip to the leader, and one from there to a quorum.
std::vector<TimeoutOption> Config::timeouts(const Peers& peers) const {
  std::vector<TimeoutOption> all = AlgorithmConfig::timeouts(peers);
  if (forward_requests) all.push_back({"request_timeout", longest_request(), 2});
  return all;
}

// Unlike a Paxos ballot, a term has no owner, so any two election quorums must also intersect.
std::string Config::validate(const Peers& peers) const {
  const std::size_t members = peers.members().size();
  if (std::string why = quorum_problem(quorums, members, unsafe_quorums); !why.empty()) return why;
  const std::string apart = why_phase1_disjoint(quorums, members);
  if (apart.empty() || unsafe_quorums) return {};
  return "quorums: " + apart + "; \"unsafe_quorums\": true shows what then happens";
}

Support Config::support(Operation operation) const {
  return operation == Operation::administer ? Support{} : support_by(machine, operation);
}

Duration Config::lease() const {
  const Ratio slowest{clock_drift.denominator - clock_drift.numerator,
                      clock_drift.denominator + clock_drift.numerator};
  const auto shortest = static_cast<std::uint64_t>(election_timeout.min.ns);
  return {static_cast<std::int64_t>(slowest.of(shortest))};
}

bool Config::can_reach(std::size_t goal) const {
  switch (static_cast<Goal>(goal)) {
    case Goal::pre_vote_refused_leader_alive:
    case Goal::pre_vote_lost:
      return pre_vote;
    case Goal::vote_ignored_leader_alive:
    case Goal::stepped_down_without_quorum:
      return check_quorum;
    case Goal::leadership_transferred:
    case Goal::transfer_given_up:
      return false;  // depends on the requests of the scenario, not on an option
    case Goal::read_waited_for_own_commit:
      return reads != Reads::log;
    case Goal::read_confirmed:
      return reads == Reads::read_index;
    case Goal::read_under_lease:
      return reads == Reads::lease;
    case Goal::read_by_follower:
      return follower_reads || (forward_requests && reads != Reads::log);
    case Goal::snapshot_recovered:
    case Goal::snapshot_installed:
    case Goal::snapshot_superfluous:
    case Goal::snapshot_send_began_anew:
      return snapshot_after > 0;
    case Goal::change_committed:
    case Goal::change_refused_own_commit:
    case Goal::change_refused_overlap:
    case Goal::change_rolled_back:
    case Goal::leader_removed:
      return voters > 0;
    case Goal::joint_left_by_another_leader:
      return voters > 0 && !has_rules_of_etcd();
    case Goal::committed_before_own_write:
      return parallel_writes && !waits_for_each_write();
    case Goal::retry_answered_from_session:
      return deduplicate;
    case Goal::pipelined:
    case Goal::pipeline_broken:
      return max_in_flight > 1;
    case Goal::entries_asked_for:
      return heartbeats_are_empty();
    case Goal::heartbeat_overtook_disk:
      return heartbeats_are_independent() && !parallel_writes;
    default:
      return true;
  }
}

void Config::vary(Stream& random, Duration round_trip) {
  vary_timing(heartbeat, {10'000'000}, election_timeout, random, round_trip);
  if (ticks) {
    // Rounding down and an early first tick each take up to a heartbeat from a timeout.
    election_timeout.min += heartbeat * 2;
    election_timeout.max = election_timeout.min * 2;
  }
  // Figure 8 needs an earlier term's entry to travel without the new leader's no-op.
  max_batch = random.below(2) == 0 ? 1 : log_uniform(random, 1, 64);
  // Options that the scenario has enabled stay enabled.
  if (random.below(4) == 0) pre_vote = true;
  if (random.below(4) == 0) check_quorum = true;
  const std::uint64_t after = log_uniform(random, 1, 100);
  if (random.below(4) == 0) snapshot_after = after;
  const std::uint64_t window = log_uniform(random, 2, 16);
  const std::uint64_t pipelining = random.below(4);
  if (pipelining < 3) max_in_flight = pipelining == 0 ? window : 1;
  if (random.below(4) == 0) empty_heartbeats = true;
  const std::uint64_t trailing = log_uniform(random, 4, 64);
  if (random.below(4) == 0) trailing_entries = trailing;
  if (random.below(4) == 0) parallel_writes = true;
  // No leases: they rely on clocks, which a sweep's faults change.
  if (random.below(4) == 0 && reads == Reads::log) reads = Reads::read_index;
  if (random.below(2) == 0 && reads != Reads::log) follower_reads = true;
  vary_admission(random);
}

void Config::notes(const Peers& peers, Notes notes) const {
  if (!deduplicate && peers.gets_retried_updates)
    notes.add("writes_may_repeat", "deduplicate",
              "is off, so a write that a client retries may take effect twice; with "
              "workload.retry_after: null, clients send each write once, as etcd's Go client does");
  note_slow_catch_up(commands_per_batch(peers.value_size), "election_timeout", election_timeout.min,
                     peers, notes);
  if (is_product && peers.has_slow_disk)
    notes.add("product_syncs_database", "like",
              "differs from etcd on a slow disk: etcd also syncs its database, so its slowest "
              "answers take up to four times as long");
}

}  // namespace ballast::raft
