// Tracks the log of each replica. A crash erases a log, but the old log counts until the replica
// has recovered, because until then it takes part in nothing.
//
// The checks in this folder have the names of Vanlightly's specification (vsr-tlaplus). Two more of
// its invariants are shared checks: NoAppStateDivergence is checkpoints_agree, and
// CommitNumberMatchesAppState is gap_free_apply.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <vector>

#include "algorithms/consensus/viewstamped_replication/facts.h"
#include "sim/base/random.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {

// A log as the digests of its prefixes. Two logs with equal digests at a slot agree up to that
// slot.
class ReplicaLog {
 public:
  Slot last() const { return {base_.value + digests_.size() - 1}; }
  // The digest of the prefix up to this slot; 0 if the log does not hold the slot.
  std::uint64_t digest(Slot slot) const {
    return slot < base_ || slot > last() ? 0 : digests_[slot.value - base_.value];
  }

  std::uint64_t bytes_held() const { return digests_.size() * 8; }

  // Appends a value. Returns false if this slot is not the next one.
  bool append(Slot slot, ValueDigest value) {
    if (slot != last().next()) return false;
    digests_.push_back(mix(digests_.back() ^ mix(value.value)));
    return true;
  }
  // Appends an entry, given the digest of the resulting log.
  void extend(std::uint64_t digest) { digests_.push_back(digest); }
  void cut(Slot last_kept) {
    if (last_kept < base_) {
      *this = {};
    } else if (last_kept < last()) {
      digests_.resize(last_kept.value - base_.value + 1);
    }
  }
  // Replaces the log by a prefix up to `slot` that has this digest.
  void take_over(Slot slot, std::uint64_t digest) {
    base_ = slot;
    digests_.assign(1, digest);
  }

 private:
  static constexpr std::uint64_t nothing = 1;  // the digest of the empty log
  Slot base_;
  std::vector<std::uint64_t> digests_{nothing};  // from base_ on
};

// The logs of a group, and which of their entries are known to be committed.
class ReplicaLogs final : public FactListener {
 public:
  // Up to `slot` everything was committed by the end of `view`, as `node` stated.
  struct Mark {
    Term view;
    Slot slot;
    EventId event;
    Time at;
    NodeId node;
  };

  // How the fact that is being heard has changed the log of its replica.
  struct Change {
    Slot old_last;
    std::uint64_t first_removed = 0;  // the digest at the first removed slot; 0 for none
  };

  void subscribe(Subscriptions& to) override { to.subscribe<Logged, LogCut, CommitAdvanced>(this); }

  void on(const Logged& logged, const StatedFact& heard) {
    ReplicaLog& log = logs_[heard.node];
    change_ = {log.last(), 0};
    log.append(logged.slot, logged.value);
  }
  void on(const LogCut& cut, const StatedFact& heard) {
    ReplicaLog& log = logs_[heard.node];
    change_ = {log.last(), log.digest(cut.last_kept.next())};
    if (cut.taken_over) {
      log.take_over(cut.last_kept, committed_.digest(cut.last_kept));
    } else {
      log.cut(cut.last_kept);
    }
  }
  void on(const CommitAdvanced& advanced, const StatedFact& heard) {
    learn(advanced, heard, logs_[heard.node]);
  }

  std::uint64_t bytes_held() const override {
    std::uint64_t bytes = committed_.bytes_held() + marks_.size() * 40;
    for (const ReplicaLog& log : logs_) bytes += log.bytes_held();
    return bytes;
  }

  const Change& change() const { return change_; }
  ReplicaLog& of(NodeId node) { return logs_[node]; }
  // The committed prefix, from the log of the first replica that stated it.
  const ReplicaLog& committed() const { return committed_; }
  // The commitment that reaches furthest among those of views up to this one; null for none.
  const Mark* committed_by(Term view) const {
    const auto later = std::upper_bound(marks_.begin(), marks_.end(), view,
                                        [](Term of, const Mark& mark) { return of < mark.view; });
    return later == marks_.begin() ? nullptr : &*std::prev(later);
  }

 private:
  void learn(const CommitAdvanced& advanced, const StatedFact& heard, const ReplicaLog& log) {
    // A view includes all earlier commitments, so both views and slots rise along the marks.
    const bool is_news = marks_.empty() || (advanced.slot > marks_.back().slot &&
                                            advanced.view >= marks_.back().view);
    if (is_news)
      marks_.push_back({advanced.view, advanced.slot, heard.event, heard.at, heard.node});
    while (committed_.last() < advanced.slot && committed_.last() < log.last()) {
      const Slot next = committed_.last().next();
      const std::uint64_t digest = log.digest(next);
      if (digest == 0) return;
      committed_.extend(digest);
    }
  }

  PerNode<ReplicaLog> logs_;
  Change change_;
  ReplicaLog committed_;
  std::vector<Mark> marks_;
};

}  // namespace ballast
