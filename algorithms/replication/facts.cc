#include "algorithms/replication/facts.h"

#include <cstdint>
#include <vector>

#include "sim/protocol/register_fact.h"

namespace ballast::replication {

std::vector<NodeId> ViewChosen::in_sync_nodes() const {
  std::vector<NodeId> nodes;
  for (std::uint32_t bit = 0; bit < 64; ++bit) {
    if ((in_sync >> bit) & 1) nodes.push_back({bit + 1});
  }
  return nodes;
}

Sentence to_sentence(const Version& version) {
  if (!version.coordinator) return "nothing";
  return Sentence("{} (stamped {} by {})",
                  version.value == 0 ? "a tombstone" : Sentence("value {}", version.value),
                  Time{version.stamp}, version.coordinator);
}

namespace {

const RegisterFact<ViewChosen> view_chosen_fact({
    .summary = "The monitors have chosen the primary and the in-sync set of an epoch.",
    .words =
        [](const ViewChosen& f) {
          if (!f.primary) return Sentence("fenced the primary with epoch {}", f.epoch);
          Sentence words("made {} the primary of epoch {}", f.primary, f.epoch);
          if (f.in_sync != 0) words += Sentence(", with {} in sync", f.in_sync_nodes());
          if (f.unclean) words += Sentence(", by an unclean election that may lose writes");
          return words;
        },
    .topics = [](const ViewChosen&) { return Topics{}; },
    .is_milestone = true,
});

const RegisterFact<LockRenewed> lock_renewed_fact({
    .summary = "A replica has got or kept the primary's lock.",
    .words =
        [](const LockRenewed& f) {
          return Sentence("had the primary's lock for {} from {} by its clock", f.hold_limit,
                          f.asked);
        },
    .in_stories = InStories::never,
});

const RegisterFact<ServedUnderLock> served_under_lock_fact({
    .summary = "A primary that needs a lock has taken a request.",
    .words = [](const ServedUnderLock&) { return Sentence("took a request as the primary"); },
    .in_stories = InStories::never,
});

const RegisterFact<ReadLocally> read_locally_fact({
    .summary = "A replica of a lossless scheme has answered a read without the log.",
    .words =
        [](const ReadLocally& f) {
          return Sentence("read key {} as of entry {} in epoch {}", f.key, f.applied, f.epoch);
        },
    .topics = [](const ReadLocally& f) { return Topics{f.request}; },
});

const RegisterFact<UnflushedLost> unflushed_lost_fact({
    .summary = "A replica that acknowledges from memory has restarted from its disk.",
    .words =
        [](const UnflushedLost& f) {
          return Sentence("had flushed {} entries before its crash, and lost any others",
                          f.last_kept);
        },
    .topics = [](const UnflushedLost&) { return Topics{}; },
});

const RegisterFact<SemiSyncSwitched> semi_sync_switched_fact({
    .summary = "A semi-synchronous primary has stopped or resumed waiting for a backup.",
    .words =
        [](const SemiSyncSwitched& f) {
          return Sentence("switched to {} replication", f.on ? "semi-synchronous" : "asynchronous");
        },
    .is_milestone = true,
});

const RegisterFact<VersionStored> version_stored_fact({
    .summary = "A replica of the quorum store holds a version durably.",
    .words =
        [](const VersionStored& f) { return Sentence("stored {} under key {}", f.version, f.key); },
});

const RegisterFact<VersionDropped> version_dropped_fact({
    .summary = "A replica of the quorum store has discarded a version as overwritten.",
    .words =
        [](const VersionDropped& f) { return Sentence("dropped {} of key {}", f.version, f.key); },
});

const RegisterFact<VersionReplaced> version_replaced_fact({
    .summary = "A write with vector clocks has read the version that it overwrites.",
    .words =
        [](const VersionReplaced& f) {
          return Sentence("read {} of key {} to overwrite it", f.version, f.key);
        },
});

const RegisterFact<QuorumWritten> quorum_written_fact({
    .summary = "A coordinator has acknowledged a write that W replicas have received.",
    .words =
        [](const QuorumWritten& f) {
          return Sentence("acknowledged {} for key {}", f.version, f.key);
        },
});

const RegisterFact<QuorumRead> quorum_read_fact({
    .summary = "A coordinator has answered a read from R replicas, where R + W > N.",
    .words =
        [](const QuorumRead& f) { return Sentence("returned {} for key {}", f.version, f.key); },
});

const RegisterFact<MemberChanged> member_changed_fact({
    .summary = "A node of the quorum store has learnt that a node has joined or left the ring.",
    .words =
        [](const MemberChanged& f) {
          return Sentence("learnt that {} has {} the ring", f.member, f.joined ? "joined" : "left");
        },
    .topics = [](const MemberChanged&) { return Topics{}; },
    .is_milestone = true,
});

const RegisterFact<AntiEntropy> anti_entropy_fact({
    .summary = "A replica of the quorum store has begun or finished copying what a peer holds.",
    .words =
        [](const AntiEntropy& f) {
          return Sentence("{} anti-entropy with {}", f.finished ? "finished" : "began", f.peer);
        },
});

}  // namespace

}  // namespace ballast::replication
