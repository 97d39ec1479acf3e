// The facts of replication; facts.cc explains each. Replicas also state the shared facts of logs.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "algorithms/replication/quorum/object.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/sentence.h"

namespace ballast::replication {

struct ViewChosen {
  Term epoch;
  NodeId primary;
  std::uint64_t in_sync = 0;  // one bit per node, with n1 as the lowest
  bool unclean = false;

  std::vector<NodeId> in_sync_nodes() const;
  friend bool operator==(const ViewChosen&, const ViewChosen&) = default;
  static constexpr std::string_view name = "view_chosen";
  static constexpr auto fields =
      Fields{field("epoch", &ViewChosen::epoch), field("primary", &ViewChosen::primary),
             field("in_sync", &ViewChosen::in_sync), field("unclean", &ViewChosen::unclean)};
};

struct WriteAcknowledged {
  KeyId key;
  RequestId request;
  LogIndex index;
  Term written_in;
  Term epoch;
  static constexpr std::string_view name = "write_acknowledged";
  static constexpr auto fields =
      Fields{field("key", &WriteAcknowledged::key), field("request", &WriteAcknowledged::request),
             field("index", &WriteAcknowledged::index),
             field("written_in", &WriteAcknowledged::written_in),
             field("epoch", &WriteAcknowledged::epoch)};
};

struct ReadLocally {
  KeyId key;
  RequestId request;
  LogIndex applied;
  Term epoch;
  static constexpr std::string_view name = "read_locally";
  static constexpr auto fields =
      Fields{field("key", &ReadLocally::key), field("request", &ReadLocally::request),
             field("applied", &ReadLocally::applied), field("epoch", &ReadLocally::epoch)};
};

struct UnflushedLost {
  LogIndex last_kept;
  static constexpr std::string_view name = "unflushed_lost";
  static constexpr auto fields = Fields{field("last_kept", &UnflushedLost::last_kept)};
};

struct SemiSyncSwitched {
  bool on = false;
  static constexpr std::string_view name = "semi_sync_switched";
  static constexpr auto fields = Fields{field("on", &SemiSyncSwitched::on)};
};

// --- The quorum store ---------------------------------------------------------------------------

Sentence in_words(const Version& version);
Sentence in_words(const Arc& arc);

struct VersionStored {
  KeyId key;
  Version version;
  std::uint64_t siblings = 0;  // the digest of all versions of the key that the replica now holds
  Arc replicas = {};
  static constexpr std::string_view name = "version_stored";
  static constexpr auto fields = Fields{
      field("key", &VersionStored::key), field("version", &VersionStored::version),
      field("siblings", &VersionStored::siblings), field("replicas", &VersionStored::replicas)};
};

struct VersionDropped {
  KeyId key;
  Version version;
  bool by_vector_clock = false;
  static constexpr std::string_view name = "version_dropped";
  static constexpr auto fields =
      Fields{field("key", &VersionDropped::key), field("version", &VersionDropped::version),
             field("by_vector_clock", &VersionDropped::by_vector_clock)};
};

struct VersionReplaced {
  KeyId key;
  Version version;
  static constexpr std::string_view name = "version_replaced";
  static constexpr auto fields =
      Fields{field("key", &VersionReplaced::key), field("version", &VersionReplaced::version)};
};

struct QuorumWritten {
  KeyId key;
  RequestId request;
  Version version;
  static constexpr std::string_view name = "quorum_written";
  static constexpr auto fields =
      Fields{field("key", &QuorumWritten::key), field("request", &QuorumWritten::request),
             field("version", &QuorumWritten::version)};
};

struct QuorumRead {
  KeyId key;
  RequestId request;
  Version version;
  static constexpr std::string_view name = "quorum_read";
  static constexpr auto fields =
      Fields{field("key", &QuorumRead::key), field("request", &QuorumRead::request),
             field("version", &QuorumRead::version)};
};

struct AntiEntropy {
  NodeId peer;
  std::uint64_t tag = 0;
  bool finished = false;
  static constexpr std::string_view name = "anti_entropy";
  static constexpr auto fields =
      Fields{field("peer", &AntiEntropy::peer), field("tag", &AntiEntropy::tag),
             field("finished", &AntiEntropy::finished)};
};

}  // namespace ballast::replication
