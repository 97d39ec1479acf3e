// Raft's messages, journal records and timers.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/consensus/raft/log.h"
#include "sim/base/describe.h"

namespace ballast::raft {

// --- Messages (Figure 2) -----------------------------------------------------------------------
// candidateId and leaderId are omitted: the host tells the receiver who sent a message.

struct RequestVote {
  Term term;
  LogIndex last_index;  // This and last_term identify the candidate's last log entry.
  Term last_term;
  friend constexpr auto operator<=>(const RequestVote&, const RequestVote&) = default;
  BALLAST_DESCRIBE(RequestVote, term, last_index, last_term);
};

// This is the paper's voteGranted, with the reason for a refusal.
BALLAST_ENUM(Vote, granted, stale_term, stale_log, already_voted);

struct VoteReply {
  Term term;
  Vote vote = Vote::granted;
  friend constexpr auto operator<=>(const VoteReply&, const VoteReply&) = default;
  BALLAST_DESCRIBE(VoteReply, term, vote);
};

struct AppendEntries {
  Term term;
  // This and previous_term identify the entry before the new ones.
  LogIndex previous_index;
  Term previous_term;
  std::vector<Entry> entries;
  // This is leaderCommit, limited to the last entry of this message.
  LogIndex commit_index;
  friend auto operator<=>(const AppendEntries&, const AppendEntries&) = default;
  BALLAST_DESCRIBE(AppendEntries, term, previous_index, previous_term, entries, commit_index);
};

//   matched     the follower's log agrees with the leader's up to match_index
//   conflict    the follower lacks the entry before the new ones, see conflict_*
//   stale_term  the request had an earlier term
BALLAST_ENUM(AppendResult, matched, conflict, stale_term);

struct AppendReply {
  Term term;
  AppendResult result = AppendResult::matched;
  LogIndex previous_index;  // Repeats the value from the request.
  LogIndex match_index;
  // After a conflict, these hold the term of the follower's entry at previous_index, and the first
  // index of that term. If its log is too short, they hold 0 and its last index + 1.
  Term conflict_term;
  LogIndex conflict_index;
  friend constexpr auto operator<=>(const AppendReply&, const AppendReply&) = default;
  BALLAST_DESCRIBE(AppendReply, term, result, previous_index, match_index, conflict_term,
                   conflict_index);
};

// --- Messages of options: none is sent unless its option is on ----------------------------------

// Dissertation 9.6: asks whether the receiver would vote for the sender in the sender's next term.
struct PreVote {
  Term term;
  LogIndex last_index;
  Term last_term;
  friend constexpr auto operator<=>(const PreVote&, const PreVote&) = default;
  BALLAST_DESCRIBE(PreVote, term, last_index, last_term);
};

BALLAST_ENUM(PreVoteResult, granted, stale_term, stale_log, leader_alive);

struct PreVoteReply {
  // A grant repeats the term of the request, and a refusal has the voter's term.
  Term term;
  PreVoteResult result = PreVoteResult::granted;
  friend constexpr auto operator<=>(const PreVoteReply&, const PreVoteReply&) = default;
  BALLAST_DESCRIBE(PreVoteReply, term, result);
};

// Leadership transfer (dissertation 3.10): stand for election now.
struct TimeoutNow {
  Term term;
  friend constexpr auto operator<=>(const TimeoutNow&, const TimeoutNow&) = default;
  BALLAST_DESCRIBE(TimeoutNow, term);
};

// The RequestVote that follows TimeoutNow. Its type is the "special flag" that makes voters answer
// even while they hear their leader (dissertation 4.2.3).
struct TransferVote {
  Term term;
  LogIndex last_index;
  Term last_term;
  friend constexpr auto operator<=>(const TransferVote&, const TransferVote&) = default;
  BALLAST_DESCRIBE(TransferVote, term, last_index, last_term);
};

// "A round of heartbeats" (dissertation 6.4) confirms leadership for reads. Rounds are numbered
// from 1 in each term.
struct Heartbeat {
  Term term;
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const Heartbeat&, const Heartbeat&) = default;
  BALLAST_DESCRIBE(Heartbeat, term, round);
};

struct HeartbeatReply {
  Term term;
  // Repeats the request's round, or is 0 if the request had an earlier term.
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const HeartbeatReply&, const HeartbeatReply&) = default;
  BALLAST_DESCRIBE(HeartbeatReply, term, round);
};

// A follower asks its leader for a read index (dissertation 6.4). The id of the client's request
// matches the reply to the read. A counter would restart after a crash, and a delayed reply could
// then match the wrong read.
struct ReadIndex {
  Term term;
  RequestId request;
  friend constexpr auto operator<=>(const ReadIndex&, const ReadIndex&) = default;
  BALLAST_DESCRIBE(ReadIndex, term, request);
};

struct ReadIndexReply {
  Term term;
  RequestId request;
  LogIndex index;  // The state after this entry, or a later one, is new enough.
  friend constexpr auto operator<=>(const ReadIndexReply&, const ReadIndexReply&) = default;
  BALLAST_DESCRIBE(ReadIndexReply, term, request, index);
};

// InstallSnapshot (7, Figure 13). The follower fetches the chunks of the data; see download.h.
// Without an image, the message is a heartbeat that asks what has become of the snapshot.
struct InstallSnapshot {
  Term term;
  LogIndex last_index;  // The paper calls this lastIncludedIndex.
  Term last_term;
  std::uint64_t attempt = 0;  // Counts the images sent since the follower last made progress.
  std::vector<std::uint64_t> image;
  friend auto operator<=>(const InstallSnapshot&, const InstallSnapshot&) = default;
  BALLAST_DESCRIBE(InstallSnapshot, term, last_index, last_term, attempt, image);
};

//   installed    the follower now matches the leader up to last_index
//   downloading  the follower is fetching the data of a snapshot
//   missing      the image has not arrived, or the follower has restarted since
//   stale_term   the request had an earlier term
BALLAST_ENUM(InstallResult, installed, downloading, missing, stale_term);

struct InstallReply {
  Term term;
  InstallResult result = InstallResult::installed;
  LogIndex last_index;  // This and `attempt` repeat the values from the request.
  std::uint64_t attempt = 0;
  friend constexpr auto operator<=>(const InstallReply&, const InstallReply&) = default;
  BALLAST_DESCRIBE(InstallReply, term, result, last_index, attempt);
};

// A leader's message to itself: its log is durable up to `index` (dissertation 10.2.1).
struct Written {
  Term term;
  LogIndex index;
  friend constexpr auto operator<=>(const Written&, const Written&) = default;
  BALLAST_DESCRIBE(Written, term, index);
};

// Carries a client's request to the leader (dissertation 6.2). It has no term, because any leader
// may take it, and no reply, because the node that was asked answers from its own state machine.
struct Forward {
  Request request;
  RequestId relayed_request() const { return request.id; }
  friend constexpr auto operator<=>(const Forward&, const Forward&) = default;
  BALLAST_DESCRIBE(Forward, request);
};

// With forward_requests, a leader says this to a removed node that still turns to it. The node may
// never get the entry that has removed it, and would otherwise keep its clients waiting.
struct NotMember {
  LogIndex since;  // The committed configuration at this index lacks the receiver.
  friend constexpr auto operator<=>(const NotMember&, const NotMember&) = default;
  BALLAST_DESCRIBE(NotMember, since);
};

// With strict_reconfig, a follower tells a new leader that it has only just returned. In etcd all
// members keep connections to each other, so each has seen that for itself.
struct Reconnected {
  Term term;
  Duration ago;
  friend constexpr auto operator<=>(const Reconnected&, const Reconnected&) = default;
  BALLAST_DESCRIBE(Reconnected, term, ago);
};

// --- Records: "Persistent state on all servers" (Figure 2) -------------------------------------

struct TermAndVote {
  Term term;
  NodeId voted_for;  // This is 0 if the node has not voted in this term.
  friend constexpr auto operator<=>(const TermAndVote&, const TermAndVote&) = default;
  BALLAST_DESCRIBE(TermAndVote, term, voted_for);
};

struct Append {
  LogIndex index;
  Entry entry;
  friend constexpr auto operator<=>(const Append&, const Append&) = default;
  BALLAST_DESCRIBE(Append, index, entry);
};

struct Truncate {
  LogIndex last_kept;
  friend constexpr auto operator<=>(const Truncate&, const Truncate&) = default;
  BALLAST_DESCRIBE(Truncate, last_kept);
};

// Replaces the whole journal (7). Holds term and vote, the state machine as of `last_index`, and
// the entries after that index.
struct Snapshot {
  Term term;
  NodeId voted_for;
  LogIndex last_index;
  Term last_term;
  std::vector<std::uint64_t> image;
  std::vector<Entry> rest;
  friend auto operator<=>(const Snapshot&, const Snapshot&) = default;
  BALLAST_DESCRIBE(Snapshot, term, voted_for, last_index, last_term, image, rest);
};

// With the rules of etcd: the configuration entry at this index is in force. etcd keeps its commit
// index on disk for that.
struct ChangeApplied {
  LogIndex index;
  friend constexpr auto operator<=>(const ChangeApplied&, const ChangeApplied&) = default;
  BALLAST_DESCRIBE(ChangeApplied, index);
};

BALLAST_ENUM(Timer, election, heartbeat);

}  // namespace ballast::raft
