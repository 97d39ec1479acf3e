// Handles equal writes to one key, where a read does not show which of them it saw.
//
// The inference of dependencies needs each read to name its write. Here T3 may have seen either:
//
//   T1: write x 5        T2: write x 5        T3: read x 5
//
// So each such write gets a value of its own, such as "5 of line 2", and each read gets one of
// those values. A choice for all reads is an assignment; the example has two. The history keeps an
// isolation level if it does so under some assignment, and breaks it only if it does so under all.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/extensions/histories/transaction.h"

namespace ballast::history {

class EqualWrites {
 public:
  // REQUIRES the history to outlive this object, and each list read to be a prefix of the longest.
  EqualWrites(const TransactionHistory& history, TransactionModel model);

  // Returns 0 if there are too many to try.
  std::size_t assignments() const { return assignments_.size(); }
  // Returns the history under one assignment, counted from 0.
  TransactionHistory told_apart(std::size_t assignment) const;

 private:
  using KeyAndValue = std::pair<KeyIndex, Word>;
  struct Write {
    TransactionIndex transaction;
    MicroIndex micro;
    Word name = nil;      // This value takes the place of the written one.
    bool is_last = true;  // Its transaction does not write the key again.
  };
  // A value that was read, and whose write must be chosen.
  struct Ambiguity {
    KeyAndValue value;
    std::vector<Word> candidates;   // These are names of writes, or the initial value.
    std::vector<MicroIndex> reads;  // For a register, all these must have seen the same write.
    std::size_t place = 0;          // For a list, this is the position of the element.
  };

  bool is_list() const { return model_ == TransactionModel::list_append; }
  void find_equal_writes();
  void name_writes();
  std::vector<Word> candidates_for(const KeyAndValue& value, TransactionIndex reader) const;
  void find_ambiguous_reads_of(TransactionIndex reader);
  void find_ambiguous_elements();
  void find_assignments(std::vector<Word>& chosen, std::size_t limit);

  const TransactionHistory& history_;
  TransactionModel model_;
  Values values_;  // These are the history's values, and the names.
  std::map<KeyAndValue, std::vector<Write>> equal_writes_;
  std::map<KeyIndex, std::vector<Word>> longest_lists_;
  std::vector<Ambiguity> ambiguities_;
  std::vector<std::vector<Word>> assignments_;  // Each has a candidate for each ambiguity.
};

}  // namespace ballast::history
