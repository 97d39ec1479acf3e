// Raft: D. Ongaro and J. Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX
// ATC 2014 (extended version), and D. Ongaro, "Consensus: Bridging Theory and Practice", Stanford
// 2014 ("dissertation"). Sections are cited by number in comments.
//
// As in the paper: leader election (5.2), log replication (5.3), the election restriction and the
// commitment rule (5.4), and clients (8): redirection, the no-op at the start of a term, and
// commands executed exactly once. Each addition of production systems (PreVote, CheckQuorum, reads
// that bypass the log and more) is an option in config.h, off by default but for batching and
// pipelining. README.md maps the files to the sections.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/common/machine.h"
#include "algorithms/consensus/raft/config.h"
#include "algorithms/consensus/raft/follower_reads.h"
#include "algorithms/consensus/raft/log.h"
#include "algorithms/consensus/raft/messages.h"
#include "algorithms/consensus/replica.h"
#include "sim/protocol/quorum.h"
#include "sim/protocol/step.h"

namespace ballast::raft {

// --- Roles (5.1) -------------------------------------------------------------------------------
// A vector with an element for each member is indexed by the member's position in Step::members().

struct Follower {
  NodeId leader;  // This is 0 until the node has heard from the leader of its term.
};

struct Candidate {
  std::vector<bool> granted;  // Says which members have voted for this node in this term.
};

struct Leader {
  // The leader's view of one member's log.
  struct Progress {
    LogIndex next_index;   // The leader sends this entry next.
    LogIndex match_index;  // The member is known to hold the log up to this entry.
    // Entries are in flight, and the leader sends no more until they are acknowledged. If they are
    // lost, the next heartbeat repeats them, or the reply to an empty heartbeat asks for them.
    bool waiting = false;
    // While a snapshot is being sent, this is its last index, and otherwise 0.
    LogIndex snapshot = {};
    std::uint64_t attempt = 0;  // See InstallSnapshot::attempt.
    // Dissertation 10.2.2: once the logs are known to match, the leader sends without waiting for
    // replies. `in_flight` holds the last index of each unacknowledged message, oldest first.
    bool pipelined = false;
    std::vector<LogIndex> in_flight = {};
  };
  // Leadership transfer (dissertation 3.10).
  struct Transfer {
    NodeId target;    // This is 0 unless a transfer is under way.
    RequestId asked;  // The operator has asked for the transfer in this request.
    // This stays set for the rest of the term, even if the transfer is aborted.
    bool timeout_now_sent = false;
  };
  // A read that waits until the leader has confirmed its leadership (dissertation 6.4).
  struct Read {
    Request request;  // If a follower asks for a read index, only the id is set.
    NodeId follower;  // This is 0 if a client asks.
    LogIndex index;   // The dissertation calls this "readIndex".
    // The read waits for this round of heartbeats. Under a lease, it is 0.
    std::uint64_t round = 0;
  };
  struct ReadQueue {
    std::vector<Read> waiting;    // The oldest read comes first.
    std::uint64_t round = 0;      // Numbers the latest round of heartbeats.
    std::uint64_t confirmed = 0;  // Numbers the latest round that a quorum has answered.
    std::vector<bool> answered;   // Says which members have answered `round`.
    Time begun;                   // `round` began at this time, by this node's clock.
    Time leased_from;             // The round `confirmed` began at this time.
    // The first `stalled` reads are confirmed and wait only for the state machine. Scans skip them,
    // or a leader that cannot commit would need quadratic time.
    std::ptrdiff_t stalled = 0;
    bool open() const { return round > confirmed; }
  };
  std::vector<Progress> progress;  // The leader has an element too.
  // The term is durable. Until then no message of this term may overtake the disk.
  bool term_written = false;
  // This is the last entry of the leader's present write; see Config::waits_for_each_write().
  LogIndex last_in_write;
  // The index of this term's no-op. All entries committed in earlier terms precede it.
  LogIndex noop_index;
  // With check_quorum, this says which members have replied since the last check.
  std::vector<bool> heard;
  // With strict_reconfig, the leader keeps this for each member. Times are on the monotonic clock.
  struct Contact {
    Time since;  // The member has answered without a gap since then.
    Time latest;
    bool has_answered = false;     // Only answers of this term count.
    ConnectionId connection = {};  // The latest answer has come over this one.
  };
  std::vector<Contact> contacts;
  // An add_voter that waits until its node has caught up (dissertation 4.2.1). Times are on the
  // monotonic clock.
  struct CatchUp {
    Request request;
    NodeId node;
    LogIndex round_end;  // The present round ends when the node has this entry.
    Time round_began_at;
    Time heard_at;
    std::uint32_t rounds = 0;  // Counts those that took too long.
    bool is_complete = false;
  };
  std::optional<CatchUp> catch_up;
  Transfer transfer;
  ReadQueue reads;
  // The latest request of each session in the log. The leader does not append retries of that
  // request, and answers it when it is applied.
  struct Waiting {
    std::uint64_t sequence = 0;
    bool asked = false;  // The client has sent the request to this leader, in this term.
  };
  FlatMap<SessionKey, Waiting> waiting;
  // With forward_requests, this holds the commit index that each member has been told, by position.
  std::vector<LogIndex> announced_commits;
};

// Dissertation 9.6: a node that collects pre-votes and has not yet incremented its term.
struct PreCandidate {
  std::vector<bool> granted;
};

BALLAST_ENUM(Role, follower, candidate, leader, pre_candidate);

// With forward_requests, a node keeps each request of its own clients until it has answered it.
// Times are on the monotonic clock.
struct OpenRequest {
  Request request;
  Time arrived_at;
  std::optional<Time> submitted_at = {};  // This is empty while the request waits for a leader.
};

// The members that have granted a vote, hold an entry or have answered a heartbeat.
struct Supporters {
  std::size_t count = 0;
  std::uint64_t set = 0;  // This is a bit mask, like those of Configuration.
};

// The size of a set of voters, and the number of supporters in it.
struct Tally {
  std::size_t voters = 0;
  std::size_t in_favour = 0;
};
Tally tally(std::uint64_t voters, Supporters supporters, std::span<const NodeId> members);

// The state of a node as traces and searches see it.
struct State {
  Term term;
  NodeId voted_for;
  Role role = Role::follower;
  LogIndex last_index;
  Term last_term;
  LogIndex commit_index;
  LogIndex applied_index;
  // A candidate's votes, as positions among the members counted from 1; and a leader's nextIndex
  // and matchIndex for each member (Figure 2).
  std::vector<std::uint32_t> votes = {};
  std::vector<LogIndex> next_index = {};
  std::vector<LogIndex> match_index = {};
  friend auto operator<=>(const State&, const State&) = default;
  BALLAST_DESCRIBE(State, term, voted_for, role, last_index, last_term, commit_index, applied_index,
                   votes, next_index, match_index);
};

}  // namespace ballast::raft

namespace ballast {

// Each virtual function states one rule of the algorithm. A mutant (mutants.cc) overrides one of
// them, so a few take an argument or lack a `const` that the correct rule does not need.
class Raft : public WithMutants<Raft> {
 public:
  using Config = raft::Config;
  using Message =
      std::variant<raft::RequestVote, raft::VoteReply, raft::AppendEntries, raft::AppendReply,
                   raft::PreVote, raft::PreVoteReply, raft::TimeoutNow, raft::TransferVote,
                   raft::Heartbeat, raft::HeartbeatReply, raft::ReadIndex, raft::ReadIndexReply,
                   raft::InstallSnapshot, raft::InstallReply, raft::Written, GetChunk,
                   SnapshotChunk, raft::Forward, raft::NotMember, raft::Reconnected>;
  using Record = std::variant<raft::TermAndVote, raft::Append, raft::Truncate, raft::Snapshot,
                              raft::ChangeApplied>;
  using Timer = raft::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = raft::State;

  static constexpr std::string_view name = "raft";
  static constexpr std::string_view summary =
      "Raft: a replicated state machine under an elected leader (Ongaro and Ousterhout 2014, "
      "sections 5 and 8).";
  static constexpr std::array operations = {
      Operation::read,    Operation::write,     Operation::cas,     Operation::delete_,
      Operation::add,     Operation::enqueue,   Operation::dequeue, Operation::acquire,
      Operation::release, Operation::administer};
  static constexpr auto goals = raft::goals;
  static constexpr std::array<std::string_view, 6> metric_names = {
      "has_leader",        "is_leader",           "leader_changes_total", "proposals_failed_total",
      "proposals_pending", "follower_lag_entries"};

  explicit Raft(const Config& config);
  Raft(const Raft&);
  Raft& operator=(const Raft&) = default;

  void on_recover(const Record& record);
  void on_start(Step<Raft>& step);
  void on_message(NodeId from, const Message& message, Step<Raft>& step);
  void on_timer(Timer timer, Step<Raft>& step);
  void on_request(const Request& request, Step<Raft>& step);
  void on_stop(Step<Raft>& step);
  bool is_overloaded(std::uint64_t queued) const;
  State state() const;            // Traces and stories show this.
  ReportedState account() const;  // The check state_matches_facts reads this.
  std::vector<NodeMetric> metrics(std::span<const NodeId> members) const;

 protected:
  // Figure 4: the transitions between roles.
  virtual void become_follower(Term term, Step<Raft>& step);
  void become_pre_candidate(Step<Raft>& step);
  void become_candidate(bool by_transfer, Step<Raft>& step);
  void become_leader(Step<Raft>& step);
  bool has_vote_of_another(const Step<Raft>& step) const;
  virtual raft::Candidate new_candidate(const Step<Raft>& step) const;
  virtual void start_replication(Step<Raft>& step);

  // 5.1: terms.
  virtual bool ignores_later_term(const Message& message, Step<Raft>& step) const;
  virtual void refuse_stale(NodeId from, const Message& message, Step<Raft>& step);
  virtual void set_term_and_vote(Term term, NodeId voted_for, Step<Raft>& step);
  virtual NodeId durable_vote() const;

  // 5.2 and 5.4.1: elections.
  void receive(NodeId from, const raft::RequestVote& request, Step<Raft>& step);
  void receive(NodeId from, const raft::VoteReply& reply, Step<Raft>& step);
  virtual raft::Vote decide_vote(NodeId candidate, const raft::RequestVote& request) const;
  void reset_election_timer(Step<Raft>& step);
  void stand_for_election(Step<Raft>& step);
  virtual bool may_stand(NodeId self) const;
  virtual bool is_up_to_date(LogIndex last_index, Term last_term) const;
  virtual Term last_log_term() const;
  virtual bool is_elected(const raft::Candidate& candidate, const Step<Raft>& step);

  // Not in the paper: the option `ticks`.
  void draw_ticks(Step<Raft>& step);
  void tick(Step<Raft>& step);

  // Dissertation 9.6, 6.2 and 4.2.3: PreVote and CheckQuorum.
  void answer_pre_vote(NodeId from, const raft::PreVote& request, Step<Raft>& step) const;
  void receive(NodeId from, const raft::PreVoteReply& reply, Step<Raft>& step);
  void receive(NodeId, const raft::PreVote&, Step<Raft>&) {}  // See answer_pre_vote().
  void receive(NodeId from, const raft::TransferVote& request, Step<Raft>& step);
  bool hears_leader(const Step<Raft>& step) const;
  void forget_leader();
  void hear_from(NodeId member, Step<Raft>& step);
  void check_quorum(raft::Leader& leader, Step<Raft>& step);
  virtual void recognize_leader(NodeId leader, Step<Raft>& step);

  // Dissertation 3.10: leadership transfer.
  void administer(const Request& request, raft::Leader& leader, Step<Raft>& step);
  void transfer_leadership(const Request& request, raft::Leader& leader, Step<Raft>& step);
  void continue_stop(Step<Raft>& step);
  void send_timeout_now(raft::Leader& leader, Step<Raft>& step);
  void receive(NodeId from, const raft::TimeoutNow& request, Step<Raft>& step);

  // Dissertation 6.4: reads that bypass the log.
  bool bypasses_log(const Request& request) const {
    return config_.reads != raft::Reads::log && request.command.operation == Operation::read;
  }
  void read(raft::Leader::Read read, raft::Leader& leader, Step<Raft>& step);
  void begin_round(raft::Leader& leader, Step<Raft>& step);
  void ask_for_round(const raft::Leader& leader, Step<Raft>& step);
  void end_round(raft::Leader& leader, Step<Raft>& step);
  virtual LogIndex read_index(const raft::Leader& leader) const;
  virtual std::uint64_t confirming_round(const raft::Leader& leader) const;
  virtual LogIndex last_readable() const;
  void serve_reads(raft::Leader& leader, Step<Raft>& step);
  void serve_reads(Step<Raft>& step);
  bool holds_lease(const raft::Leader& leader, const Step<Raft>& step) const;
  virtual Duration lease_duration() const;
  virtual bool has_given_up_lease(const raft::Leader& leader) const;
  void ask_for_read_index(const Request& request, NodeId leader, Step<Raft>& step);
  void answer_read(const Request& request, Step<Raft>& step);
  void receive(NodeId from, const raft::Heartbeat& request, Step<Raft>& step);
  void receive(NodeId from, const raft::HeartbeatReply& reply, Step<Raft>& step);
  void receive(NodeId from, const raft::ReadIndex& request, Step<Raft>& step);
  void receive(NodeId from, const raft::ReadIndexReply& reply, Step<Raft>& step);

  // 5.3: log replication.
  void receive(NodeId from, const raft::AppendEntries& request, Step<Raft>& step);
  void receive(NodeId from, const raft::AppendReply& reply, Step<Raft>& step);
  virtual LogIndex take_entries(LogIndex previous, const std::vector<raft::Entry>& entries,
                                Step<Raft>& step);
  virtual void overwrite(LogIndex index, const raft::Entry& entry, Step<Raft>& step);
  virtual bool passes_consistency_check(const raft::AppendEntries& request) const;
  virtual void learn_commit(const raft::AppendEntries& request, LogIndex last_new,
                            Step<Raft>& step);
  virtual void acknowledge(NodeId leader, const raft::AppendReply& reply, Step<Raft>& step) const;
  raft::AppendReply conflict_at(LogIndex previous) const;
  bool record_match(NodeId from, const raft::AppendReply& reply, raft::Leader& leader,
                    Step<Raft>& step);
  virtual bool advances_match(const raft::Leader::Progress& follower, LogIndex acknowledged) const;
  void back_up(raft::Leader::Progress& follower, const raft::AppendReply& reply) const;
  bool lacks_entries(const raft::Leader::Progress& follower, const raft::AppendReply& reply,
                     const Step<Raft>& step) const;
  enum class Carry : std::uint8_t { entries, none };
  void send_entries(NodeId to, raft::Leader::Progress& follower, Step<Raft>& step,
                    Carry carry = Carry::entries) const;
  virtual raft::AppendEntries request_for(const raft::Leader::Progress& follower, Carry carry,
                                          Step<Raft>& step) const;
  virtual LogIndex commit_index_to_send(LogIndex last_sent) const;
  void send_heartbeats(raft::Leader& leader, Step<Raft>& step) const;
  void send_heartbeat(NodeId to, raft::Leader::Progress& follower, Step<Raft>& step) const;
  void send_more(NodeId to, raft::Leader::Progress& follower, Step<Raft>& step) const;
  void begin_next_write(raft::Leader& leader, Step<Raft>& step) const;
  LogIndex last_sendable() const;
  LogIndex last_released(const Step<Raft>& step) const;
  bool has_room(NodeId to, const raft::Leader::Progress& follower, const Step<Raft>& step) const;
  virtual bool take_conflict(raft::Leader::Progress& follower, const raft::AppendReply& reply,
                             Step<Raft>& step) const;
  void append(raft::Entry entry, Step<Raft>& step);
  void truncate(LogIndex last_kept, Step<Raft>& step);

  // Dissertation 4: cluster membership changes.
  struct Change {
    LogIndex index;
    raft::Configuration configuration;
  };
  // Returns null if base_configuration_ is in force; see also apply_configuration().
  const Change* change_in_force() const {
    if (changes_.empty()) return nullptr;
    if (!config_.has_rules_of_etcd() || changes_.back().index <= applied_change_)
      return &changes_.back();
    return changes_.size() > 1 ? &changes_.end()[-2] : nullptr;
  }
  const raft::Configuration& configuration() const {
    const Change* change = change_in_force();
    return change != nullptr ? change->configuration : base_configuration_;
  }
  // Whether the leader sends its log to this node.
  bool replicates_to(NodeId node, const raft::Leader& leader) const {
    return configuration().is_member(node) || (leader.catch_up && leader.catch_up->node == node);
  }
  // Returns the index of the last configuration entry in the log.
  LogIndex configured_at() const { return changes_.empty() ? LogIndex{} : changes_.back().index; }
  raft::Configuration configuration_at(LogIndex index) const;
  void configure(LogIndex index, const raft::Entry& entry);
  void forget_changes_after(LogIndex last_kept);
  void observe_configuration(Step<Raft>& step) const;
  // Whether the members at the positions for which `holds` is true form a quorum. 4.3: under a
  // joint configuration "agreement (for elections and entry commitment) requires majorities from
  // both the old and new configurations". A set of voters of 0 stands for all members.
  //
  // Not in the paper: the option `quorums` replaces majorities by flexible quorums (Howard, Malkhi
  // and Spiegelman 2016). Elections then need a quorum of phase 1. Commitment and confirmation of
  // leadership need a quorum of phase 2, which intersects every quorum of phase 1.
  template <class Holds>
  bool is_quorum(Phase phase, const Step<Raft>& step, Holds holds) const {
    const std::span<const NodeId> members = step.members();
    const raft::Configuration& c = configuration();
    if (c.voters == 0 && !std::holds_alternative<quorum::Majority>(config_.quorums)) {
      std::vector<bool> held(members.size());
      for (std::size_t i = 0; i < members.size(); ++i) held[i] = holds(i);
      return ballast::is_quorum(config_.quorums, phase, held);
    }
    raft::Supporters supporters;
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (!holds(i)) continue;
      ++supporters.count;
      supporters.set |= raft::Configuration::bit(members[i]);
    }
    return has_majority(phase, c.voters, supporters, step) &&
           (!c.is_joint() || has_majority(phase, c.outgoing, supporters, step));
  }
  bool is_quorum(Phase phase, const Step<Raft>& step, const std::vector<bool>& by_position) const;
  virtual bool has_majority(Phase phase, std::uint64_t voters, raft::Supporters supporters,
                            const Step<Raft>& step) const;
  virtual void ask_voters(const Message& message, Step<Raft>& step) const;
  virtual void change_configuration(const Request& request, raft::Leader& leader, Step<Raft>& step);
  virtual bool is_changing() const;
  bool was_last_change(const RequestId& request) const;
  bool endangers_quorum(const raft::Configuration& next, const raft::Leader& leader,
                        const Step<Raft>& step) const;
  virtual bool has_committed_in_term(const raft::Leader& leader) const;
  virtual raft::Configuration configuration_after(const Command& command,
                                                  std::span<const NodeId> members) const;
  std::string_view why_refused(const Command& command, const raft::Configuration& next,
                               const raft::Leader& leader, const Step<Raft>& step) const;
  std::string_view why_etcd_refuses(const Command& command, const raft::Configuration& next,
                                    const raft::Leader& leader, const Step<Raft>& step) const;
  bool must_catch_up(const Request& request, const raft::Leader& leader,
                     const Step<Raft>& step) const;
  void begin_catch_up(const Request& request, raft::Leader& leader, Step<Raft>& step);
  void continue_catch_up(Step<Raft>& step);
  void abort_catch_up_if_removed(const Command& command, raft::Leader& leader, Step<Raft>& step);
  void apply_configuration(LogIndex index, Step<Raft>& step);
  void finish_change(Step<Raft>& step);

  // 7: log compaction.
  virtual void recover(const raft::Snapshot& snapshot);
  void compact(Step<Raft>& step);
  virtual std::vector<std::uint64_t> image_of(const StateMachine& machine) const;
  virtual void persist_snapshot(raft::Snapshot snapshot, Step<Raft>& step) const;
  virtual bool is_sending_snapshot(const raft::Leader::Progress& follower) const;
  void send_snapshot(NodeId to, raft::Leader::Progress& follower, Step<Raft>& step) const;
  void receive(NodeId from, const raft::InstallSnapshot& request, Step<Raft>& step);
  void receive(NodeId from, const raft::InstallReply& reply, Step<Raft>& step);
  void receive(NodeId from, const GetChunk& request, Step<Raft>& step);
  void receive(NodeId from, const SnapshotChunk& chunk, Step<Raft>& step);
  virtual bool has_data(NodeId from, const raft::InstallSnapshot& request, Step<Raft>& step);
  raft::InstallResult take_snapshot_from(NodeId leader, const raft::InstallSnapshot& request,
                                         Step<Raft>& step);
  virtual bool is_obsolete(const raft::InstallSnapshot& request) const;
  virtual void install(const raft::InstallSnapshot& request, Step<Raft>& step);
  virtual void reset_to_snapshot(const raft::InstallSnapshot& request, Step<Raft>& step);

  // Dissertation 10.2.1: messages that do not wait for the leader's disk.
  void receive(NodeId from, const raft::Written& written, Step<Raft>& step);
  // Whether this node is a leader whose messages may overtake its disk. The facts that they rest on
  // must then do so too. A crash would otherwise hide commits from the checks that clients and
  // followers have seen.
  bool is_ahead_of_disk() const {
    if (!config_.overtakes_disk()) return false;
    const auto* leader = std::get_if<raft::Leader>(&role_);
    return leader != nullptr && leader->term_written;
  }
  void observe_with_messages(const auto& fact, Step<Raft>& step) const {
    is_ahead_of_disk() ? step.observe_ahead(fact) : step.observe(fact);
  }

  // 5.3 and 5.4.2: commitment.
  void propose(raft::Entry entry, raft::Leader& leader, Step<Raft>& step);
  virtual void recount_after_append(raft::Leader& leader, Step<Raft>& step);
  LogIndex held_by_quorum(const raft::Leader& leader, const Step<Raft>& step) const;
  void advance_commit(const raft::Leader& leader, Step<Raft>& step);
  virtual bool may_commit(LogIndex index) const;
  void commit(LogIndex index, Step<Raft>& step);
  virtual void apply_committed(Step<Raft>& step);

  // 8: clients.
  virtual void redirect(const Request& request, NodeId to, Step<Raft>& step);
  NodeId known_leader(const Step<Raft>& step) const;
  void propose_request(const Request& request, raft::Leader& leader, Step<Raft>& step);
  void apply(LogIndex index, Step<Raft>& step);
  void expect_retries(raft::Leader& leader) const;
  bool owes_reply(const raft::Entry& entry);
  std::uint64_t uncommitted_proposals() const;

  // Dissertation 6.2: the option `forward_requests`.
  void open_request(const Request& request, Step<Raft>& step);
  void submit(SessionKey session, Step<Raft>& step);
  bool close_request(const RequestId& id);
  void give_up(RequestId id, Step<Raft>& step);
  void receive(NodeId from, const raft::Forward& forward, Step<Raft>& step);
  void tell_if_removed(NodeId sender, Step<Raft>& step) const;
  void note_reconnection(Step<Raft>& step);
  void tell_of_reconnection(NodeId leader, Step<Raft>& step) const;
  void receive(NodeId from, const raft::Reconnected& notice, Step<Raft>& step);
  void receive(NodeId from, const raft::NotMember& notice, Step<Raft>& step);
  bool serves_clients(const Step<Raft>& step) const;
  void continue_forwarding(Step<Raft>& step);
  void submit_to_new_leader(Step<Raft>& step);
  void handle_overdue_requests(Step<Raft>& step);
  bool awaits_read_index(const raft::OpenRequest& open) const;
  void announce_commit(raft::Leader& leader, Step<Raft>& step) const;

  // Not in the paper: the option `peer_timeout`.
  void redial_silent_peers(Step<Raft>& step);

  Config config_;

  // Persistent state (Figure 2): every change is also written to the journal.
  Term term_;
  NodeId voted_for_;
  raft::Log log_;

  // Volatile state.
  LogIndex commit_index_;
  LogIndex applied_index_;
  StateMachine machine_;  // It holds the effect of all entries up to applied_index_.
  std::variant<raft::Follower, raft::Candidate, raft::Leader, raft::PreCandidate> role_;
  raft::Configuration base_configuration_;  // It is in force at snapshot_index_.
  // These are the configuration entries of the log, in order.
  std::vector<Change> changes_;
  LogIndex applied_change_;  // The changes up to here are known to be committed.
  Download<Message> download_;
  std::vector<std::uint64_t> image_;   // Holds the snapshot, which ends at snapshot_index_.
  LogIndex snapshot_index_;            // The log may reach further back; see trailing_entries.
  std::optional<Time> chunk_sent_at_;  // This time and the next are on the monotonic clock.
  Time started_at_;
  // These serve strict_reconfig, and are on the monotonic clock.
  struct Moment {
    Time at;
    Term term;
  };
  std::optional<Moment> reconnection_;  // The node restarted then, or a cut ended.
  Moment last_message_;
  std::optional<Time> heard_at_;    // The leader was last heard then, by this node's clock.
  std::int64_t elapsed_ticks_ = 0;  // Counts the ticks since the election timer was reset.
  std::int64_t timeout_ticks_ = 0;
  raft::FollowerReads follower_reads_;
  enum class Stopping : std::uint8_t { no, finishing_requests, handing_over };
  Stopping stopping_ = Stopping::no;

  // These only serve forward_requests.
  std::map<SessionKey, raft::OpenRequest> open_requests_;
  std::vector<raft::Forward> held_forwards_;  // They came while this node knew no leader.
  std::pair<Term, NodeId> last_known_leader_;
  Time next_timeout_check_;
  LogIndex removed_at_;  // A leader has said that the configuration at this index lacks this node.
  // With peer_timeout, this holds when each member was last heard or dialled, by position.
  std::vector<Time> last_contacts_;

  // These only serve metrics().
  std::uint64_t leader_changes_ = 0;
  std::uint64_t failed_proposals_ = 0;
};

}  // namespace ballast
