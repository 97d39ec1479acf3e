// The log of a Raft node (5.3): entries numbered from 1, the first of which a snapshot may have
// replaced (7).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/paged_list.h"
#include "sim/protocol/fact.h"

namespace ballast::raft {

// "Each entry contains command for state machine, and term when entry was received by leader"
// (Figure 2). An entry without a request is the no-op with which a leader opens its term (8).
struct Entry {
  Term term;
  std::optional<Request> request;
  friend constexpr auto operator<=>(const Entry&, const Entry&) = default;
  BALLAST_DESCRIBE(Entry, term, request);
};

// The digest by which facts name an entry's content. No-ops of different terms differ.
inline ValueDigest value_of(const Entry& entry) {
  return {entry.request ? digest(*entry.request) : digest(entry.term)};
}

// The voters and learners (dissertation 4). Each set has one bit per node, with n1 as the lowest.
// An empty set of voters means that all members of the group vote.
struct Configuration {
  std::uint64_t voters = 0;
  std::uint64_t outgoing = 0;  // joint consensus: C_old
  std::uint64_t learners = 0;
  friend constexpr auto operator<=>(const Configuration&, const Configuration&) = default;
  BALLAST_DESCRIBE(Configuration, voters, outgoing, learners);

  static constexpr std::uint32_t most = 63;  // the highest node id that a set can hold
  static constexpr std::uint64_t bit(NodeId node) {
    return node && node.value <= most ? std::uint64_t{1} << (node.value - 1) : 0;
  }
  static constexpr bool has(std::uint64_t set, NodeId node) { return (set & bit(node)) != 0; }
  bool is_joint() const { return outgoing != 0; }
  bool is_voter(NodeId node) const { return voters == 0 || has(voters | outgoing, node); }
  bool is_member(NodeId node) const { return is_voter(node) || has(learners, node); }
};

// A configuration entry encodes the new configuration as an administrative request. No other
// administrative request enters the log.
inline bool is_configuration(const Entry& entry) {
  return entry.request && entry.request->command.operation == Operation::administer;
}
inline Configuration configuration_of(const Entry& entry) {
  const Command& command = entry.request->command;
  return {static_cast<std::uint64_t>(command.value), static_cast<std::uint64_t>(command.expected),
          command.work};
}
inline Request to_request(const RequestId& id, const Configuration& c) {
  Command command{Operation::administer, static_cast<std::uint64_t>(Administration::set_voters),
                  static_cast<std::int64_t>(c.voters), static_cast<std::int64_t>(c.outgoing),
                  c.learners};
  return {id, command};
}

class Log {
 public:
  // The last entry that was dropped in favour of a snapshot; 0 if there is none (7).
  LogIndex base_index() const { return base_index_; }
  LogIndex last_index() const { return {base_index_.value + entries_.size()}; }
  Term last_term() const { return term_at(last_index()); }

  // The term of an entry; 0 for index 0, the place before the first entry.
  // REQUIRES base_index() <= index <= last_index().
  Term term_at(LogIndex index) const {
    return index == base_index_ ? base_term_ : (*this)[index].term;
  }
  // REQUIRES base_index() < index <= last_index().
  const Entry& operator[](LogIndex index) const { return entries_[place(index)]; }

  // True if the log holds an entry of this term at this index. Index 0 matches in every log.
  // Compacted entries match too, because they are committed.
  bool contains(LogIndex index, Term term) const {
    return index <= last_index() && (index < base_index_ || term_at(index) == term);
  }

  // Up to `most` entries from `first` on. REQUIRES first > base_index().
  std::vector<Entry> from(LogIndex first, std::uint64_t most) const {
    const std::uint64_t count = std::min(most, last_index().value - first.value + 1);
    return entries_.slice(place(first), place(first) + count);
  }

  // The first index after all entries of terms below `term`. Terms never decrease along a log, so
  // this is the first entry of `term` if the log holds one.
  LogIndex begin_of(Term term) const {
    std::size_t low = 0, high = entries_.size();
    while (low < high) {
      const std::size_t middle = (low + high) / 2;
      if (entries_[middle].term < term) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return {base_index_.value + low + 1};
  }

  void append(Entry entry) { entries_.tail().push_back(std::move(entry)); }

  // Removes everything after `last_kept`.
  void truncate(LogIndex last_kept) { entries_.truncate(place(last_kept.next())); }
  // Drops the entries up to `index`, which a snapshot replaces. REQUIRES an entry at `index`.
  void compact(LogIndex index) {
    base_term_ = term_at(index);
    entries_.drop_front(place(index.next()));
    base_index_ = index;
  }
  // Discards all entries and continues after a snapshot that ends at `index`.
  void reset(LogIndex index, Term term) {
    entries_.truncate(0);
    base_index_ = index;
    base_term_ = term;
  }

 private:
  std::size_t place(LogIndex index) const { return index.value - base_index_.value - 1; }

  PagedList<Entry> entries_;
  LogIndex base_index_;
  Term base_term_;
};

}  // namespace ballast::raft
