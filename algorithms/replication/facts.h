// The facts of replication; facts.cc explains each. Replicas also state the shared facts of logs.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/replication/quorum/object.h"
#include "sim/base/sentence.h"
#include "sim/protocol/fact.h"

namespace ballast::replication {

struct ViewChosen {
  Term epoch;
  NodeId primary;
  std::uint64_t in_sync = 0;  // one bit per node, with n1 as the lowest
  bool unclean = false;

  std::vector<NodeId> in_sync_nodes() const;
  friend bool operator==(const ViewChosen&, const ViewChosen&) = default;
  BALLAST_DESCRIBE_AS("view_chosen", ViewChosen, epoch, primary, in_sync, unclean);
};

struct ReadLocally {
  KeyId key;
  RequestId request;
  LogIndex applied;
  Term epoch;
  BALLAST_DESCRIBE_AS("read_locally", ReadLocally, key, request, applied, epoch);
};

struct UnflushedLost {
  LogIndex last_kept;
  BALLAST_DESCRIBE_AS("unflushed_lost", UnflushedLost, last_kept);
};

struct SemiSyncSwitched {
  bool on = false;
  BALLAST_DESCRIBE_AS("semi_sync_switched", SemiSyncSwitched, on);
};

// The times of these two are on the replica's monotonic clock.
struct LockRenewed {
  Time asked;
  Duration hold_limit;
  BALLAST_DESCRIBE_AS("lock_renewed", LockRenewed, asked, hold_limit);
};

struct ServedUnderLock {
  Time at;
  BALLAST_DESCRIBE_AS("served_under_lock", ServedUnderLock, at);
};

// --- The quorum store ---------------------------------------------------------------------------

Sentence to_sentence(const Version& version);

struct VersionStored {
  KeyId key;
  Version version;
  std::uint64_t siblings = 0;  // the digest of all versions of the key that the replica now holds
  BALLAST_DESCRIBE_AS("version_stored", VersionStored, key, version, siblings);
};

struct VersionDropped {
  KeyId key;
  Version version;
  bool by_vector_clock = false;
  BALLAST_DESCRIBE_AS("version_dropped", VersionDropped, key, version, by_vector_clock);
};

struct VersionReplaced {
  KeyId key;
  Version version;
  BALLAST_DESCRIBE_AS("version_replaced", VersionReplaced, key, version);
};

struct QuorumWritten {
  KeyId key;
  RequestId request;
  Version version;
  BALLAST_DESCRIBE_AS("quorum_written", QuorumWritten, key, request, version);
};

struct QuorumRead {
  KeyId key;
  RequestId request;
  Version version;
  BALLAST_DESCRIBE_AS("quorum_read", QuorumRead, key, request, version);
};

struct MemberChanged {
  NodeId member;
  std::uint32_t changes = 0;  // see Membership
  bool joined = false;
  BALLAST_DESCRIBE_AS("member_changed", MemberChanged, member, changes, joined);
};

struct AntiEntropy {
  NodeId peer;
  std::uint64_t tag = 0;
  bool finished = false;
  BALLAST_DESCRIBE_AS("anti_entropy", AntiEntropy, peer, tag, finished);
};

}  // namespace ballast::replication
