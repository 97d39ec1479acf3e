// Checks the views and the local reads of a replicated log. sim/check has the checks of the log.
#include <algorithm>
#include <utility>
#include <vector>

#include "algorithms/replication/checks/preceding_writes.h"
#include "algorithms/replication/checks/stores.h"
#include "sim/protocol/checking/node_logs.h"

namespace ballast::replication {
namespace {

class OneViewPerEpoch final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<ViewChosen>(this); }

  void on(const ViewChosen& view, const StatedFact& heard) {
    auto& [first, event] = views_[view.epoch];
    if (first.epoch && first != view) {
      raise(heard, "two_views",
            Sentence("{} announced a second, different view for epoch {}", heard.node, view.epoch),
            {event});
    }
    first = view;
    event = heard.event;
  }

 private:
  FlatMap<Term, std::pair<ViewChosen, EventId>> views_;
};

const RegisterCheck<OneViewPerEpoch> one_view_per_epoch_check({
    .name = "one_view_per_epoch",
    .summary = "The monitors agree on the primary and the in-sync set of each epoch.",
    .source = "Lamport, Malkhi and Zhou 2009 (Vertical Paxos)",
});

class InSyncComplete final : public Checker {
 public:
  explicit InSyncComplete(std::span<const Group> groups) : stores_(groups) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<ViewChosen>(this);
    if (!stores_.has_replicas()) return;
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<Committed, Truncated>(this);
  }

  void on(const ViewChosen& view, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    if (view.epoch <= store.epoch) return;
    store.epoch = view.epoch;
    store.in_sync = view.in_sync_nodes();
    check(store, heard);
  }
  void on(const Committed& committed, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    if (committed.index <= store.index || !store.has(heard.node)) return;
    store.index = committed.index;
    store.written_in = logs_->stated_term(heard.node, committed.index);
    store.committed_in = heard.event;
    check(store, heard);
  }
  void on(const Truncated&, const StatedFact& heard) { check(stores_.of(heard.node), heard); }

 private:
  struct Store : ReplicaGroup {
    // The latest view.
    Term epoch;
    std::vector<NodeId> in_sync;
    // The last committed entry.
    LogIndex index;
    Term written_in;
    EventId committed_in;
  };

  // By log matching, comparing the last committed entry is enough.
  void check(const Store& store, const StatedFact& heard) const {
    for (const NodeId node : store.in_sync) {
      if (!store.index || logs_->stated_term(node, store.index) == store.written_in) continue;
      return raise(heard, "in_sync_lacks_entry",
                   Sentence("{} is in sync in epoch {}, but its disk lacks the committed entry {}",
                            node, store.epoch, store.index),
                   {store.committed_in == heard.event ? EventId{} : store.committed_in});
    }
  }

  Stores<Store> stores_;
  NodeLogs* logs_ = nullptr;
};

const RegisterCheck<InSyncComplete> in_sync_complete_check({
    .name = "in_sync_complete",
    .summary = "Every member of the in-sync set or chain holds all committed entries durably.",
    .source = "KIP-320, the invariant StrongIsr",
    .scope = CheckScope::all_groups,
});

class LossDeclared final : public Checker {
 public:
  explicit LossDeclared(std::span<const Group> groups) : stores_(groups) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<ViewChosen>(this);
    if (!stores_.has_replicas()) return;
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<WriteAcknowledged, Elected>(this);
  }

  void on(const ViewChosen& view, const StatedFact& heard) {
    stores_.of(heard.node).epochs[view.epoch].clean = view.in_sync != 0 && !view.unclean;
  }
  void on(const WriteAcknowledged& write, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    if (store.options != nullptr && store.options->acks != Acks::all) return;  // promises nothing
    Reign& reign = store.epochs[write.epoch];
    if (write.index > reign.last_write.index) reign = {reign.clean, write, heard.event};
  }
  // By log matching, comparing the last acknowledged write is enough.
  void on(const Elected& elected, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    if (!store.has(heard.node)) return;
    for (Term epoch = elected.term; store.epochs[epoch].clean; --epoch.value) {
      const Reign earlier = store.epochs[{epoch.value - 1}];
      const WriteAcknowledged& write = earlier.last_write;
      if (!write.index) continue;
      if (logs_->stated_term(heard.node, write.index) == write.written_in) return;
      return raise(heard, "primary_lacks_entry",
                   Sentence("{} became the primary of epoch {} by a clean election, but lacks "
                            "entry {}, a write that was acknowledged in epoch {}",
                            heard.node, elected.term, write.index, write.epoch),
                   {earlier.event});
    }
  }

 private:
  struct Reign {
    bool clean = false;  // the primary comes from the previous in-sync set
    WriteAcknowledged last_write;
    EventId event;
  };
  struct Store : ReplicaGroup {
    FlatMap<Term, Reign> epochs;
  };

  Stores<Store> stores_;
  NodeLogs* logs_ = nullptr;
};

const RegisterCheck<LossDeclared> loss_declared_check({
    .name = "loss_declared",
    .summary = "An in-sync set or chain loses acknowledged writes only in an election that the "
               "monitors declare unclean.",
    .source = "KIP-966",
    .scope = CheckScope::all_groups,
});

class LocalReads final : public Checker {
 public:
  explicit LocalReads(std::span<const Group> groups) : stores_(groups) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<ReadLocally>(this);
    if (!stores_.has_replicas()) return;
    writes_ = to.tracker<PrecedingWrites>();
    to.subscribe<Committed>(this);
  }

  void on(const Committed& committed, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    if (store.has(heard.node)) store.committed = std::max(store.committed, committed.index);
  }
  void on(const ReadLocally& read, const StatedFact& heard) {
    if (writes_ == nullptr) return;
    const Store& store = stores_.of(heard.node);
    if (read.applied > store.committed) {
      return raise(
          heard, "uncommitted_read",
          Sentence("{} read key {} as of entry {}, which is not committed: a failover can undo it",
                   heard.node, read.key, read.applied));
    }
    const PrecedingWrites::Write write = writes_->before(read.request);
    if (!store.has(write.by) || read.applied >= write.index || read.epoch < write.epoch) return;
    raise(heard, "stale_read",
          Sentence("{} read key {} as of entry {}, although the write in entry {} was acknowledged "
                   "before the read began",
                   heard.node, read.key, read.applied, write.index),
          {write.event});
  }

 private:
  struct Store : ReplicaGroup {
    LogIndex committed;
  };

  Stores<Store> stores_;
  const PrecedingWrites* writes_ = nullptr;
};

const RegisterCheck<LocalReads> local_reads_check({
    .name = "local_reads",
    .summary = "A replica's local read sees only committed writes, and misses an acknowledged "
               "write only if a later epoch acknowledged it.",
    .source = "Terrace and Freedman 2009 (CRAQ), 2.3",
    .scope = CheckScope::all_groups,
});

}  // namespace
}  // namespace ballast::replication
