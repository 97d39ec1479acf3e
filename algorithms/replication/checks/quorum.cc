// Checks what the quorum store promises in place of linearizability.

#include "algorithms/replication/checks/preceding_writes.h"
#include "sim/protocol/checking/digest_set.h"

namespace ballast::replication {
namespace {

class QuorumsOverlap final : public Checker {
 public:
  explicit QuorumsOverlap(std::span<const Group> groups)
      : applies_(!nodes_running("quorum_store", groups).empty()) {}

  void subscribe(Subscriptions& to) override {
    if (applies_) writes_ = to.tracker<PrecedingWrites>();
    to.subscribe<QuorumRead>(this);
  }

  void on(const QuorumRead& read, const StatedFact& heard) {
    if (!applies_) return;
    const PrecedingWrites::Write write = writes_->before(read.request);
    if (read.version >= write.version) return;
    raise(heard,
          Sentence("{} returned {} for key {}, although {} was acknowledged before the read began",
                   heard.node, read.version, read.key, write.version),
          {write.event});
  }

 private:
  bool applies_;
  const PrecedingWrites* writes_ = nullptr;
};

const RegisterCheck<QuorumsOverlap> quorums_overlap_check({
    .name = "quorums_overlap",
    .summary = "With R + W > N, a read returns no older version than any that was acknowledged "
               "before it began.",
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
    raise(heard, Sentence("{} dropped {} of key {}, which no later write had read", heard.node,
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
    raise(heard,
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
