// A history of transactions, each a list of reads and writes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

enum class Fate : std::uint8_t {
  committed,
  aborted,
  unknown,  // it may have committed; what it read is not known
};

// These are positions in the vectors of a TransactionHistory.
using TransactionIndex = Index<struct TransactionTag>;
using MicroIndex = Index<struct MicroTag>;
using KeyIndex = Index<struct KeyTag>;
using TransactionList = std::vector<TransactionIndex>;

// A read or a write of one key.
struct MicroOp {
  Word value = nil;  // of a read: what it returned, nil for nothing at all
  KeyIndex key;
  bool is_write = false;
};

struct Transaction {
  std::int64_t process = 0;
  Time invoked;
  Time ended = Time::max();
  std::uint32_t called = 0;  // ranks among all calls and returns; see RecordedOperation
  std::uint32_t returned = never;
  std::uint32_t first = 0;  // of its micro-operations
  std::uint32_t count = 0;
  std::uint32_t line = 0;
  Fate fate = Fate::unknown;
};

struct TransactionHistory {
  std::vector<Transaction> transactions;  // in the order of their calls
  std::vector<MicroOp> micro_ops;
  Values values;
  std::vector<std::string> keys;
  // The initial value of each key; empty if all keys start as nil. For list-append, these are
  // lists.
  std::vector<Word> initial;
  TransactionModel model = TransactionModel::list_append;  // as given to the reader
  std::uint32_t events = 0;
  TimeUnit unit = TimeUnit::nanosecond;
  bool one_instant = false;     // whether all times are equal
  std::string untested_faults;  // A sentence on the faults during which nothing succeeded.

  Word initially(KeyIndex key) const { return initial.empty() ? nil : initial[key]; }
  IndexRange<TransactionIndex> indexes() const {
    return history::indexes<TransactionIndex>(transactions.size());
  }
  IndexRange<MicroIndex> micro_indexes(const Transaction& t) const {
    return {MicroIndex(t.first), MicroIndex(t.first + t.count)};
  }
  IndexRange<KeyIndex> key_indexes() const { return history::indexes<KeyIndex>(keys.size()); }
  const MicroOp* begin_of(const Transaction& t) const { return micro_ops.data() + t.first; }
  const MicroOp* end_of(const Transaction& t) const { return micro_ops.data() + t.first + t.count; }
};

// Sorts the transactions by call and sets `called`, `returned` and `events` from the times.
void put_in_order(TransactionHistory& history);

}  // namespace ballast::history
