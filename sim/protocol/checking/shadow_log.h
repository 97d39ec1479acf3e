// A compact copy of a replicated log, which holds only the terms of its entries.
#pragma once

#include <cstddef>
#include <vector>

#include "sim/protocol/fact_ids.h"

namespace ballast {

// Index and term identify an entry (Raft 5.3: "a leader creates at most one entry with a given log
// index in a given term"). Terms rarely change along a log, so it is run-length encoded.
class ShadowLog {
 public:
  LogIndex last_index() const { return last_index_; }
  Term last_term() const { return last_.term; }

  // The term of an entry; 0 before the first entry and after the last one.
  Term term_at(LogIndex index) const {
    if (!index || index > last_index_) return {};
    // Most lookups are near the end of the log.
    return last_.first <= index ? last_.term : stretches_[stretch_of(index)].term;
  }

  // Puts an entry at `index`, and removes all entries from there on. If the log ends earlier, the
  // missing entries get term 0.
  void append(LogIndex index, Term term) {
    if (!try_continue(index, term)) put(index, term);
  }
  // Appends the entry only if it directly follows an entry of the same term.
  bool try_continue(LogIndex index, Term term) {
    if (index != last_index_.next() || !last_index_ || last_.term != term) return false;
    last_index_ = index;
    return true;
  }
  // Removes everything after `last_kept`.
  void truncate(LogIndex last_kept);
  // Replaces the log by the entries that a snapshot covers, the last of which has this index and
  // term. The others come from `committed`, or get term 0 if it lacks them.
  void install(LogIndex index, Term term, const ShadowLog& committed = {});
  // Adds the entries of `other` from the end of this log up to `last`.
  void extend(const ShadowLog& other, LogIndex last);

  // The first index up to `last` at which the two logs do not hold the same entry; 0 if there is
  // none.
  LogIndex first_difference(const ShadowLog& other, LogIndex last) const;

 private:
  struct Stretch {
    LogIndex first;
    Term term;
  };
  void put(LogIndex index, Term term);
  // The stretch to which an entry belongs. REQUIRES 0 < index <= last_index().
  std::size_t stretch_of(LogIndex index) const;

  LogIndex last_index_;
  Stretch last_;  // a copy of the last stretch, which saves a cache miss for each fact
  std::vector<Stretch> stretches_;
};

}  // namespace ballast
