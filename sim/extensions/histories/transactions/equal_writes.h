// Handles equal writes to one key, where a read does not identify its source. If there are few ways
// to assign reads to writes, the checker tries each.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/extensions/histories/transaction.h"

namespace ballast::history {

class EqualWrites {
 public:
  // REQUIRES the history to outlive this object, and each list read to be a prefix of the longest.
  EqualWrites(const TransactionHistory& history, TransactionModel model);

  // The number of assignments, or 0 if there are too many.
  std::size_t ways() const { return ways_.size(); }
  // Returns the history under one assignment. Each equal write gets a unique value, such as "1 of
  // line 5".
  TransactionHistory told_apart(std::size_t way) const;

 private:
  using Value = std::pair<std::uint32_t, Word>;  // of a key
  struct Write {
    std::uint32_t transaction = 0;
    std::uint32_t micro = 0;
    Word name = nil;
    bool last = true;  // of its transaction to the key
  };
  // A value that was read and has several possible sources.
  struct Open {
    Value value;
    std::vector<Word> candidates;      // names
    std::vector<std::uint32_t> reads;  // of a register: micro-operations
    std::size_t place = 0;             // in a list
  };

  bool is_list() const { return model_ == TransactionModel::list_append; }
  void find_writes();
  Word name_for(const MicroOp& micro, const Transaction& transaction);
  std::vector<Word> candidates_for(const Value& value, std::uint32_t reader) const;
  void open_registers(std::uint32_t reader);
  void open_lists();
  void find_ways(std::vector<Word>& chosen);

  const TransactionHistory& history_;
  TransactionModel model_;
  Values values_;                               // with the names
  std::map<Value, std::vector<Write>> writes_;  // where there are several
  std::set<Word> taken_;
  std::vector<Open> open_;
  std::map<std::uint32_t, std::vector<Word>> lists_;  // the longest, by key
  std::size_t max_ways_ = 0;
  std::vector<std::vector<Word>> ways_;  // a candidate for each entry of open_
};

}  // namespace ballast::history
