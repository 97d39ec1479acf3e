// Checks what the quorum store promises in place of linearizability.

#include "algorithms/replication/checks/preceding_writes.h"
#include "algorithms/replication/checks/rings.h"
#include "sim/protocol/checking/digest_set.h"

namespace ballast::replication {
namespace {

class QuorumsOverlap final : public Checker {
 public:
  explicit QuorumsOverlap(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.algorithm != "quorum_store") continue;
      for (const NodeId node : group.nodes) stores_[node] = group.nodes.front();
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<QuorumRead>(this);
    if (stores_.size() == 0) return;
    writes_ = to.tracker<PrecedingWrites>();
    rings_ = to.tracker<Rings>();
  }

  void on(const QuorumRead& read, const StatedFact& heard) {
    if (writes_ == nullptr) return;
    const PrecedingWrites::Write write = writes_->before(read.request);
    if (read.version >= write.version || !share_ring(write, heard.node)) return;
    raise(heard, "stale_read",
          Sentence("{} returned {} for key {}, although {} was acknowledged before the read began",
                   heard.node, read.version, read.key, write.version),
          {write.event});
  }

 private:
  // Quorums overlap only if both coordinators have had one ring since the write began.
  bool share_ring(const PrecedingWrites::Write& write, NodeId reader) {
    const Rings::View& first = rings_->of(write.by);
    const Rings::View& second = rings_->of(reader);
    const NodeId store = stores_[reader];
    return stores_[write.by] == store && first.membership == second.membership &&
           std::max(first.changed, second.changed) <= write.invoked;
  }

  FlatMap<NodeId, NodeId> stores_;  // the first node of each node's group
  const PrecedingWrites* writes_ = nullptr;
  const Rings* rings_ = nullptr;
};

const RegisterCheck<QuorumsOverlap> quorums_overlap_check({
    .name = "quorums_overlap",
    .summary = "With R + W > N, a read returns no older version than any that was acknowledged "
               "before it began, unless the ring has changed in between.",
    .source = "DeCandia et al. 2007 (Dynamo), 4.5",
    .scope = CheckScope::all_groups,
});

ValueDigest identify(KeyId key, const Version& version, NodeId holder = {}) {
  return {mix(digest(VersionStored{key, version}) + holder.value)};
}

class SiblingsKept final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<VersionReplaced, VersionDropped>(this);
  }

  void on(const VersionReplaced& old, const StatedFact&) {
    replaced_.insert(identify(old.key, old.version));
  }
  void on(const VersionDropped& old, const StatedFact& heard) {
    if (!old.by_vector_clock || replaced_.contains(identify(old.key, old.version))) return;
    raise(heard, "unread_version_dropped",
          Sentence("{} dropped {} of key {}, which no later write had read", heard.node,
                   old.version, old.key));
  }

 private:
  DigestSet replaced_;
};

const RegisterCheck<SiblingsKept> siblings_kept_check({
    .name = "siblings_kept",
    .summary = "With vector clocks, a version disappears only through a write that has read it.",
    .source = "DeCandia et al. 2007 (Dynamo), 4.4",
});

class NoResurrection final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<VersionDropped, VersionStored>(this); }

  void on(const VersionDropped& old, const StatedFact& heard) {
    dropped_.insert(identify(old.key, old.version, heard.node));
  }
  void on(const VersionStored& stored, const StatedFact& heard) {
    if (!dropped_.contains(identify(stored.key, stored.version, heard.node))) return;
    raise(heard, "resurrected_version",
          Sentence("{} stored {} under key {} again, after it was overwritten or deleted there",
                   heard.node, stored.version, stored.key));
  }

 private:
  DigestSet dropped_;
};

const RegisterCheck<NoResurrection> no_resurrection_check({
    .name = "no_resurrection",
    .summary = "An overwritten or deleted version never returns to a replica.",
    .source = "Cassandra's documentation of tombstones",
});

}  // namespace
}  // namespace ballast::replication
