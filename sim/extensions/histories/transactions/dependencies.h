// Infers the dependencies between transactions from the values that they read.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/extensions/histories/transactions/isolation.h"
#include "sim/history/graph.h"

namespace ballast::history {

// The kinds of arcs between transactions. `ww_later` is a ww to a transaction of unknown outcome
// whose writes were seen; under read-uncommitted, that transaction may have aborted. The last two
// kinds are rw arcs where session order or real time orders the two writes.
enum Dependency : std::uint32_t {
  ww = 1,
  wr,
  rw,
  session_order,
  real_time,
  ww_later,
  rw_in_session,
  rw_in_time,
};

// The writers of a key whose order no read reveals. Each transaction appears once.
struct LooseWrites {
  struct Write {
    TransactionIndex transaction;
    TransactionList readers;  // that read this version
  };
  KeyIndex key;
  std::vector<Write> writes;
};

// The dependency graph of a history, and the anomalies that need no cycle.
class Dependencies {
 public:
  Dependencies(const TransactionHistory& history, TransactionModel model);

  const OrderGraph& graph() const { return graph_; }
  const std::vector<Anomaly>& anomalies() const { return anomalies_; }
  std::uint64_t anomaly_count() const { return anomaly_count_; }
  const std::vector<std::string>& unchecked() const { return unchecked_; }
  // Whether the transaction committed or one of its writes was observed.
  bool happened(TransactionIndex transaction) const { return happened_[transaction]; }
  const std::vector<LooseWrites>& loose_writes() const { return loose_; }
  // The names that reason() uses when it explains why `a` precedes `b`.
  struct Names {
    std::string it = "it";
    std::string other = "the other";
  };
  std::string reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                     const Names& names) const;

 private:
  static constexpr std::uint32_t none = 0xFFFFFFFF;
  using WriteIndex = Index<struct WriteTag>;
  struct Write {
    TransactionIndex transaction;
    KeyIndex key;
    Word value = nil;
    std::uint32_t place = none;  // in the path of its key, if it was observed there
    bool final = true;           // its transaction's last write to the key
    bool ambiguous = false;      // of a value that was written twice
    bool observed = false;
  };
  // The longest list that was read of a key: each element, and the list up to it.
  struct Path {
    std::uint32_t begin = 0;
    std::uint32_t length = 0;
    TransactionIndex reader;
    bool forked = false;  // another read does not fit it
  };

  const Transaction& transaction(TransactionIndex t) const { return history_.transactions[t]; }
  bool aborted(WriteIndex write) const {
    return transaction(writes_[write].transaction).fate == Fate::aborted;
  }
  bool usable(WriteIndex write) const {
    return write.exists() && !writes_[write].ambiguous && !aborted(write);
  }
  WriteIndex find_write(KeyIndex key, Word value) const {
    return WriteIndex(write_of_.find(key, static_cast<std::uint64_t>(value)));
  }
  // Whether this is the transaction's first access to the key.
  bool external(const Transaction& t, const MicroOp* micro) const;
  // Whether this read repeats the result of the transaction's previous read of the key.
  bool repeats(const Transaction& t, const MicroOp* micro) const;
  bool writes_key(const Transaction& t, KeyIndex key) const;
  std::string locate(TransactionIndex t) const;

  void add(AnomalyKind kind, TransactionList transactions, std::string reason);
  void collect_writes();
  void check_internal(TransactionIndex t);
  void check_future(TransactionIndex t);
  void check_lost_updates();
  void observe(TransactionIndex reader, WriteIndex write, bool last);
  void infer_commits();
  void link(TransactionIndex a, TransactionIndex b, Dependency kind);
  void link_all(TransactionList readers, TransactionList writers);
  void add_session_order();
  void add_real_time();

  // Lists.
  void measure_lists();
  void find_paths();
  void check_order_of_own();
  void walk_paths();
  bool begins_as_key(const MicroOp& micro) const;
  void check_list_read(TransactionIndex t, const MicroOp* micro);
  void check_fork(TransactionIndex t, const MicroOp* micro);
  void link_lists();
  std::uint32_t length_of(Word list) const {
    return list == nil ? 0 : length_[Values::number(list)];
  }
  bool on_path(KeyIndex key, Word list) const;
  bool holds(KeyIndex key, Word list, WriteIndex write) const;
  WriteIndex last_usable(KeyIndex key, Word list) const;
  std::uint32_t next_on_path(KeyIndex key, std::uint32_t place) const;
  std::uint32_t next_of_others(KeyIndex key, Word list) const;
  TransactionIndex writer_at(KeyIndex key, std::uint32_t place) const {
    return writes_[path_write_[paths_[key].begin + place]].transaction;
  }
  std::string list_reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                          const Names& names) const;

  // Registers.
  void check_register_reads();
  void link_registers();
  // The readers of each version of a key, by write.
  using Readers = std::vector<TransactionList>;
  std::vector<WriteIndex> versions_of(KeyIndex key) const;
  void link_by_session(const std::vector<WriteIndex>& versions, const Readers& readers);
  void link_by_time(const std::vector<WriteIndex>& versions, const Readers& readers);
  bool is_replaced_later(WriteIndex write, TransactionIndex by, Dependency kind) const;
  std::string register_reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                              const Names& names) const;

  const TransactionHistory& history_;
  TransactionModel model_;
  OrderGraph graph_;
  ByIndex<WriteIndex, Write> writes_;
  PairTable write_of_;  // by key and value
  ByIndex<KeyIndex, std::vector<WriteIndex>> by_key_;
  ByIndex<TransactionIndex, bool> happened_;
  std::vector<Anomaly> anomalies_;
  std::uint64_t anomaly_count_ = 0;
  std::array<std::uint32_t, enumerators(AnomalyKind{}).size()> of_kind_{};
  std::vector<std::string> unchecked_;
  std::vector<LooseWrites> loose_;  // by key, where there are two or more

  std::vector<std::uint32_t> length_;  // of lists, by their numbers
  ByIndex<KeyIndex, Path> paths_;
  std::vector<Word> path_list_;
  std::vector<WriteIndex> path_write_;
  ByIndex<KeyIndex, std::uint32_t> first_aborted_;  // This is a place in the path.
};

// Adds the cycles of the dependency graph to the verdict's anomalies.
void find_cycles(const TransactionHistory& history, const Dependencies& dependencies,
                 TransactionVerdict& verdict);
// Greedily looks for a serial order that explains all reads and respects `extra`. An empty result
// does not prove that none exists.
TransactionList serial_order(const TransactionHistory& history, TransactionModel model,
                             const Dependencies& dependencies, ExtraOrder extra);
// Verifies a serial order by executing it, without the graph.
bool is_serial(const TransactionHistory& history, TransactionModel model, ExtraOrder extra,
               const TransactionList& order);

}  // namespace ballast::history
