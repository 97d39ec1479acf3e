// Raft's options and coverage goals.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "algorithms/common/flow_control.h"
#include "algorithms/common/machine.h"
#include "algorithms/consensus/download.h"
#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/random.h"
#include "sim/base/ratio.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"

namespace ballast::raft {

// Coverage goals: situations that a sweep should reach.
enum class Goal : std::uint8_t {
  vote_refused_stale_log,
  vote_refused_already_voted,
  vote_recovered,
  split_vote,
  elected_with_uncommitted_entries,
  deposed_with_uncommitted_entries,
  entries_overwritten,
  conflict_skipped_a_term,
  prior_term_not_counted,
  prior_term_committed,
  stale_leader_refused,
  late_append_ignored,
  retry_answered_from_session,
  pre_vote_refused_leader_alive,
  pre_vote_lost,
  vote_ignored_leader_alive,
  stepped_down_without_quorum,
  leadership_transferred,
  transfer_given_up,
  read_waited_for_own_commit,
  read_confirmed,
  read_under_lease,
  read_by_follower,
  snapshot_recovered,
  snapshot_installed,
  snapshot_superfluous,
  snapshot_send_began_anew,
  change_committed,
  change_refused_own_commit,
  change_refused_overlap,
  change_rolled_back,
  joint_left_by_another_leader,
  leader_removed,
  committed_before_own_write,
  pipelined,
  pipeline_broken,
  entries_asked_for,
  heartbeat_overtook_disk
};
inline constexpr std::array<GoalInfo, 38> goals{{
    {"vote_refused_stale_log",
     "A vote was refused because the candidate's log was behind (5.4.1)."},
    {"vote_refused_already_voted", "A vote was refused because the node had voted already (5.2)."},
    {"vote_recovered", "A node restarted in a term in which it had voted (5.1)."},
    {"split_vote", "A candidate's election timeout passed without a winner (5.2)."},
    {"elected_with_uncommitted_entries",
     "A leader was elected that held entries it did not know to be committed (5.4.2)."},
    {"deposed_with_uncommitted_entries", "A leader was deposed before it had committed its log."},
    {"entries_overwritten", "A follower deleted entries that conflicted with the leader's (5.3)."},
    {"conflict_skipped_a_term", "A leader backed up over a whole term of a follower's log (5.3)."},
    {"prior_term_not_counted",
     "A majority held an entry of an earlier term, and the leader did not commit it by counting "
     "(5.4.2, Figure 8)."},
    {"prior_term_committed",
     "An entry of the current term committed earlier ones with it (5.4.2)."},
    {"stale_leader_refused", "A request of a leader of an earlier term was refused (5.1)."},
    {"late_append_ignored", "An AppendEntries came for entries that had been committed already."},
    {"retry_answered_from_session",
     "A repeated request was answered without being executed again (8)."},
    {"pre_vote_refused_leader_alive",
     "A pre-vote was refused because the leader had been heard (dissertation 9.6); needs "
     "pre_vote."},
    {"pre_vote_lost",
     "A node's pre-vote found no majority, and its term stayed (dissertation 9.6); needs "
     "pre_vote."},
    {"vote_ignored_leader_alive",
     "A candidate of a later term was ignored because the leader had been heard (dissertation "
     "4.2.3); needs check_quorum."},
    {"stepped_down_without_quorum",
     "A leader stepped down because it had not heard from a majority (dissertation 6.2); needs "
     "check_quorum."},
    {"leadership_transferred",
     "A node stood for election because its leader had told it to (dissertation 3.10)."},
    {"transfer_given_up", "A leadership transfer took too long and was aborted (3.10)."},
    {"read_waited_for_own_commit",
     "A read had to wait for the first entry of its leader's term to be committed (6.4).",
     {},
     Operation::read},
    {"read_confirmed",
     "A read was answered after a round of heartbeats (6.4); needs read_index.",
     {},
     Operation::read},
    {"read_under_lease",
     "A read was answered under a lease (6.4.1); needs reads: lease.",
     {},
     Operation::read},
    {"read_by_follower",
     "A follower answered a read (6.4); needs follower_reads.",
     {},
     Operation::read},
    {"snapshot_recovered", "A node restarted from a snapshot (7); needs snapshot_after."},
    {"snapshot_installed",
     "A follower replaced its log with the leader's snapshot (7); needs snapshot_after."},
    {"snapshot_superfluous",
     "A follower was sent a snapshot whose entries it held already (7); needs snapshot_after."},
    {"snapshot_send_began_anew",
     "A snapshot was sent again, because it was lost or the follower had restarted; needs "
     "snapshot_after."},
    {"change_committed", "A change of the configuration was committed (4.1); needs administer."},
    {"change_refused_own_commit",
     "A leader refused to change the configuration before it had committed an entry of its term "
     "(raft-dev 2015); needs administer."},
    {"change_refused_overlap",
     "A leader refused to change the configuration while an earlier change was under way (4.1); "
     "needs administer."},
    {"change_rolled_back",
     "A node removed an entry that had changed the configuration (4.1); needs administer."},
    {"joint_left_by_another_leader",
     "A leader left a joint configuration that an earlier leader had entered (4.3); needs "
     "administer."},
    {"leader_removed",
     "A leader stepped down because it had been removed (4.2.2); needs administer."},
    {"committed_before_own_write",
     "A majority of followers held an entry before its leader's disk did (dissertation 10.2.1); "
     "needs parallel_writes."},
    {"pipelined",
     "A leader sent entries while earlier ones were unacknowledged (dissertation 10.2.2); needs "
     "max_in_flight."},
    {"pipeline_broken",
     "A pipelined message was lost or reordered, and the leader resent its entries (dissertation "
     "10.2.2); needs max_in_flight."},
    {"entries_asked_for",
     "The reply to an empty heartbeat made the leader resend missing entries; needs "
     "empty_heartbeats."},
    {"heartbeat_overtook_disk",
     "A leader sent heartbeats while its entries still waited for its disk; needs "
     "independent heartbeats."},
}};

// When a leader's heartbeat leaves.
//   after_flush  when the leader's earlier records are durable, like every other message
//   independent  at once and without entries, as in hashicorp/raft
BALLAST_ENUM(Heartbeats, after_flush, independent);

// How a read gets its answer (dissertation 6.4).
//   log         the read passes through the log like a write
//   read_index  the leader confirms its leadership with a round of heartbeats
//   lease       the leader relies on clocks for a limited time after such a round
BALLAST_ENUM(Reads, log, read_index, lease);

// Whose rules a change of members follows.
//   paper  a configuration is in force once it is in the log, and a new voter first catches up
//   etcd   it is in force once it is applied, and a new voter counts at once
BALLAST_ENUM(MembershipRules, paper, etcd);

enum class Product : std::uint8_t { etcd, etcd_3_4, etcd_3_5, etcd_3_6, etcd_3_7 };
constexpr auto enumerators(Product) {
  return std::array<std::string_view, 5>{"etcd", "etcd 3.4", "etcd 3.5", "etcd 3.6", "etcd 3.7"};
}

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig, FlowControl, SnapshotData {
  DurationRange election_timeout{{150'000'000}, {300'000'000}};
  Duration heartbeat{50'000'000};
  bool empty_heartbeats = false;
  std::optional<Heartbeats> heartbeats = {};
  bool pre_vote = false;
  bool check_quorum = false;
  bool ignore_stale_candidates = false;
  Reads reads = Reads::log;
  bool follower_reads = false;
  bool forward_requests = false;
  std::optional<Duration> request_timeout = {};
  std::optional<Duration> peer_timeout = {};
  Ratio clock_drift{1, 100};
  std::uint64_t snapshot_after = 0;
  Duration compaction_pause = {};
  std::uint32_t voters = 0;
  MembershipRules membership_rules = MembershipRules::paper;
  bool strict_reconfig = false;
  bool deduplicate = true;
  bool parallel_writes = false;
  QuorumSystem quorums;
  bool unsafe_quorums = false;
  // `like` was given. A written scenario loses this, so no step of a node may depend on it.
  bool is_product = false;
  MachineKind machine = MachineKind::register_;
  Bug bug = {};
  bool ticks = false;
  std::optional<Product> like = {};  // only while the options are read; see products.cc

  std::string problem() const override;

  std::string validate(const Peers& peers) const override;
  Support support(Operation operation) const override;

  // How long a leader's lease lasts on its own clock, from the start of a round of heartbeats:
  // followers refuse votes for the shortest election timeout on their clocks. The bound allows for
  // a slow leader clock and a fast follower clock (dissertation 6.4.1).
  Duration lease() const;

  // With ticks: the shortest and the longest election timeout, in heartbeats. As in etcd, the upper
  // end of election_timeout is never drawn.
  std::int64_t min_ticks() const { return election_timeout.min.ns / heartbeat.ns; }
  std::int64_t max_ticks() const { return election_timeout.max.ns / heartbeat.ns - 1; }

  // The default is etcd's: five seconds for queues and disks, and the time of an election.
  Duration longest_request() const {
    return request_timeout.value_or(std::min(election_timeout.max, Duration::max() - 5_s) + 5_s);
  }

  bool can_reach(std::size_t goal) const override;

  bool has_rules_of_etcd() const { return membership_rules == MembershipRules::etcd; }

  bool heartbeats_are_independent() const {
    return heartbeats ? *heartbeats == Heartbeats::independent : empty_heartbeats;
  }
  bool heartbeats_are_empty() const { return empty_heartbeats || heartbeats_are_independent(); }

  // Whether some messages of a leader do not wait for its disk. The leader then tracks its own
  // writes with the message Written.
  bool overtakes_disk() const { return parallel_writes || heartbeats_are_independent(); }

  // The leader of etcd sends entries while it writes them, but then waits for its disk before it
  // sends or commits anything else. So fast followers do not hide its slow disk, and they replace
  // it if that disk hangs.
  bool waits_for_each_write() const {
    return parallel_writes && heartbeats == Heartbeats::after_flush;
  }

  Traits traits() const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;
  void adapt_defaults(const CpuCosts& cpu) override { adapt_flow(cpu); }
  void vary(Stream& random, Duration round_trip) override;
  void notes(const Peers& peers, Notes notes) const override;

  static constexpr std::string_view name = "raft";
  static constexpr Applies with_snapshots{&Config::snapshot_after,
                                          "snapshot_after is 0, so no node takes a snapshot"};
  static constexpr Applies with_compaction{
      [](auto& c) { return c.snapshot_after > 0 || c.is_product; }, with_snapshots.why_not};
  static constexpr auto fields =
      Fields{
          field("election_timeout", &Config::election_timeout,
                "How long a node waits for a message from a leader before it starts an election. "
                "Each "
                "timeout is drawn from this range (5.2).")
              .at_least(1'000'000),
          field("heartbeat", &Config::heartbeat,
                "The interval at which a leader sends AppendEntries to each follower, with any "
                "unacknowledged entries (5.2); see empty_heartbeats.")
              .at_least(1'000'000),
          field("ticks", &Config::ticks,
                "Whether nodes count time in ticks of one heartbeat, each with a phase of its own, "
                "as in etcd. A timeout is then a whole number of ticks below the upper end of "
                "election_timeout, and is drawn anew only when the node's term or role changes.")
              .under("Timing"),
          field(
              "like", &Config::like,
              "Gives the other options the defaults of this product; etcd is version 3.7. All "
              "versions have ticks, a heartbeat of 100ms, timeouts from 1s to 2s, check_quorum, "
              "ignore_stale_candidates, membership_rules: etcd, strict_reconfig, parallel_writes, "
              "forward_requests, no deduplicate, reads: read_index, empty "
              "heartbeats that wait for the disk, a peer_timeout of 5s, and 512 messages of 1 "
              "MiB in flight; 3.5 and later have pre_vote. A single election_timeout stands for "
              "up to twice as much. The group's clients do not retry, unless the workload sets "
              "retry_after."),
          field("forward_requests", &Config::forward_requests,
                "Whether a follower passes a request on to its leader, and answers once it has "
                "applied the entry, instead of redirecting the client (dissertation 6.2). Without "
                "a leader, requests wait. This includes follower_reads.")
              .group_wide(),
          field("request_timeout", &Config::request_timeout,
                "With forward_requests, the time after which a node gives up a request, at its "
                "next message or timer; null: 5s more than the longest election timeout.")
              .under("Timing")
              .at_least(1'000'000)
              .only_if(&Config::forward_requests, "forward_requests is off"),
          field("peer_timeout", &Config::peer_timeout,
                "Over TCP, a node replaces a stalled connection once that peer has been silent for "
                "this long; null to wait for TCP's retransmissions.")
              .under("Timing")
              .at_least(1'000'000),
          field(
              "empty_heartbeats", &Config::empty_heartbeats,
              "Whether heartbeats carry no entries and start upon election (Figure 2). The leader "
              "resends missing entries when a follower replies.")
              .under("Timing"),
          field(
              "heartbeats", &Config::heartbeats,
              "Whether heartbeats wait for the leader's disk. Independent heartbeats are empty and "
              "leave at once: a leader whose disk hangs keeps its followers and commits nothing. "
              "Default: independent with empty_heartbeats, else after_flush. With parallel_writes, "
              "they wait only if after_flush is given.")
              .under("Timing"),
          field("pre_vote", &Config::pre_vote,
                "Whether a node checks that it could win an election before it increments its term "
                "(dissertation 9.6)."),
          field(
              "check_quorum", &Config::check_quorum,
              "Whether a leader steps down if it has not heard from a majority for the shortest "
              "election timeout (dissertation 6.2). Nodes that have heard their leader within that "
              "time also ignore candidates (4.2.3)."),
          field("ignore_stale_candidates", &Config::ignore_stale_candidates,
                "Whether a node drops a request for its vote in an earlier term, as etcd does. In "
                "the paper it answers with its own term (5.1), so that the candidate catches up at "
                "once.")
              .under("Timing"),
          field(
              "reads", &Config::reads,
              "How reads are served: through the log; at a read_index that a round of heartbeats "
              "confirms (dissertation 6.4); or under a lease (6.4.1). Leases assume that no clock "
              "jumps, stops or drifts by more than clock_drift.")
              .group_wide(),
          field("follower_reads", &Config::follower_reads,
                "Whether followers answer reads, at a read index that they ask their leader for "
                "(dissertation 6.4).")
              .under("Throughput")
              .only_if([](const Peers& peers) { return peers.may_be_asked(Operation::read); },
                       "the clients do not read"),
          field("clock_drift", &Config::clock_drift,
                "The largest clock drift that reads: lease tolerates, as a share of true time. A "
                "larger value shortens the lease.")
              .under("Timing")
              .at_most(1)
              .only_if([](auto& c) { return c.reads == Reads::lease; },
                       "only reads: lease relies on clocks"),
          field("snapshot_after", &Config::snapshot_after,
                "The number of applied entries after which a node takes a snapshot (7); 0 for "
                "never.")
              .under("Snapshots")
              .at_most(1'000'000'000),
          field("compaction_pause", &Config::compaction_pause,
                "For how long a node drops no entries after it has sent a chunk of a snapshot. "
                "With like, this is etcd's 30s, and trailing_entries is 5000.")
              .under("Snapshots")
              .applies(with_compaction)
              .only_if(
                  [](auto& c, const Peers& peers) {
                    return c.is_product || c.has_data(peers.value_size);
                  },
                  "a snapshot has no chunks; set snapshot_size"),
          field("voters", &Config::voters,
                "The number of initial voters, counted from the first member; 0 for all. The other "
                "members wait to be added (dissertation 4).")
              .under("Membership")
              .group_wide()
              .at_most(63),
          field("membership_rules", &Config::membership_rules,
                "paper: a configuration is in force once it is in the log, and a new voter first "
                "catches up (dissertation 4.1, 4.2.1). etcd: the old voters must commit a change, "
                "a new voter counts even if it has never run, and there is at most one learner, "
                "which serves no clients and needs 90 % of the log to be promoted.")
              .under("Membership")
              .group_wide(),
          field("strict_reconfig", &Config::strict_reconfig,
                "Whether the leader refuses a change that endangers the quorum, like etcd's "
                "--strict-reconfig-check. It adds a member only if all voters have been connected "
                "for 5s, and removes a live one only if a quorum of such voters remains.")
              .under("Membership"),
          field("deduplicate", &Config::deduplicate,
                "Whether the state machine recognises a client's retry (8). Without sessions, a "
                "retried write may take effect twice.")
              .group_wide(),
          field(
              "parallel_writes", &Config::parallel_writes,
              "Whether a leader sends entries while its own disk is still writing them. The leader "
              "counts itself once the write is durable; if a quorum of followers is faster, it "
              "commits and answers without waiting for its disk (dissertation 10.2.1). With "
              "heartbeats: after_flush, it instead waits for that write before it commits, and "
              "before it sends later entries, as etcd does.")
              .under("Throughput"),
          field(
              "quorums", &Config::quorums,
              "The quorums that elect a leader (phase 1) and that commit (phase 2). Every election "
              "quorum must intersect every other quorum of both phases. Only majorities support "
              "membership changes.")
              .under("Membership")
              .group_wide(),
          field("unsafe_quorums", &Config::unsafe_quorums,
                "Allows quorums that do not intersect, to show the consequences.")
              .under("Membership")
              .group_wide()
              .only_if([](auto& c) { return c.quorums != QuorumSystem{}; },
                       "majorities always intersect"),
          field("machine", &Config::machine, "The state machine that the log drives (8).")
              .group_wide(),
          field("bug", &Config::bug, "The mutant to run; none for the algorithm as published.")
              .only_if(
                  [](auto& c, const Peers& peers) {
                    return !c.bug.name.starts_with("read_") ||
                           (c.reads != Reads::log && peers.may_be_asked(Operation::read));
                  },
                  "no read bypasses the log; set reads, and let the workload read")} +
      flow_fields() + snapshot_fields(with_snapshots, with_compaction);
};

bool read(const Value& v, Config& out, Reader& r, const Limits& limits = {});

}  // namespace ballast::raft
