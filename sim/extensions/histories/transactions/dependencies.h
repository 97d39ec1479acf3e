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
    std::uint32_t transaction = 0;
    std::vector<std::uint32_t> readers;  // that read this version
  };
  std::uint32_t key = 0;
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
  bool happened(std::uint32_t transaction) const { return happened_[transaction]; }
  const std::vector<LooseWrites>& loose_writes() const { return loose_; }
  // The names that reason() uses when it explains why `a` precedes `b`.
  struct Names {
    std::string it = "it";
    std::string other = "the other";
  };
  std::string reason(std::uint32_t a, std::uint32_t b, Dependency kind, const Names& names) const;

 private:
  static constexpr std::uint32_t none = 0xFFFFFFFF;
  struct Write {
    std::uint32_t transaction = 0;
    std::uint32_t key = 0;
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
    std::uint32_t reader = none;
    bool forked = false;  // another read does not fit it
  };

  const Transaction& transaction(std::uint32_t t) const { return history_.transactions[t]; }
  bool aborted(std::uint32_t write) const {
    return transaction(writes_[write].transaction).fate == Fate::aborted;
  }
  bool usable(std::uint32_t write) const {
    return write != none && !writes_[write].ambiguous && !aborted(write);
  }
  std::uint32_t find_write(std::uint32_t key, Word value) const {
    return write_of_.find(key, static_cast<std::uint64_t>(value));
  }
  // Whether this is the transaction's first access to the key.
  bool external(const Transaction& t, const MicroOp* micro) const;
  // Whether this read repeats the result of the transaction's previous read of the key.
  bool repeats(const Transaction& t, const MicroOp* micro) const;
  bool writes_key(const Transaction& t, std::uint32_t key) const;
  std::string locate(std::uint32_t t) const;

  void add(AnomalyKind kind, std::vector<std::uint32_t> transactions, std::string reason);
  void collect_writes();
  void check_internal(std::uint32_t t);
  void check_future(std::uint32_t t);
  void check_lost_updates();
  void observe(std::uint32_t reader, std::uint32_t write, bool last);
  void infer_commits();
  void link(std::uint32_t a, std::uint32_t b, Dependency kind);
  void link_all(std::vector<std::uint32_t> readers, std::vector<std::uint32_t> writers);
  void add_session_order();
  void add_real_time();

  // Lists.
  void measure_lists();
  void find_paths();
  void check_order_of_own();
  void walk_paths();
  bool begins_as_key(const MicroOp& micro) const;
  void check_list_read(std::uint32_t t, const MicroOp* micro);
  void check_fork(std::uint32_t t, const MicroOp* micro);
  void link_lists();
  std::uint32_t length_of(Word list) const {
    return list == nil ? 0 : length_[Values::number(list)];
  }
  bool on_path(std::uint32_t key, Word list) const;
  bool holds(std::uint32_t key, Word list, std::uint32_t write) const;
  std::uint32_t last_usable(std::uint32_t key, Word list) const;
  std::uint32_t next_on_path(std::uint32_t key, std::uint32_t place) const;
  std::uint32_t next_of_others(std::uint32_t key, Word list) const;
  std::uint32_t writer_at(std::uint32_t key, std::uint32_t place) const {
    return writes_[path_write_[paths_[key].begin + place]].transaction;
  }
  std::string list_reason(std::uint32_t a, std::uint32_t b, Dependency kind,
                          const Names& names) const;

  // Registers.
  void check_register_reads();
  void link_registers();
  // The readers of each version of a key, by write.
  using Readers = std::vector<std::vector<std::uint32_t>>;
  std::vector<std::uint32_t> versions_of(std::uint32_t key) const;
  void link_by_session(const std::vector<std::uint32_t>& versions, const Readers& readers);
  void link_by_time(const std::vector<std::uint32_t>& versions, const Readers& readers);
  bool is_replaced_later(std::uint32_t write, std::uint32_t by, Dependency kind) const;
  std::string register_reason(std::uint32_t a, std::uint32_t b, Dependency kind,
                              const Names& names) const;

  const TransactionHistory& history_;
  TransactionModel model_;
  OrderGraph graph_;
  std::vector<Write> writes_;
  PairTable write_of_;                              // by key and value
  std::vector<std::vector<std::uint32_t>> by_key_;  // writes
  std::vector<bool> happened_;
  std::vector<Anomaly> anomalies_;
  std::uint64_t anomaly_count_ = 0;
  std::array<std::uint32_t, enumerators(AnomalyKind{}).size()> of_kind_{};
  std::vector<std::string> unchecked_;
  std::vector<LooseWrites> loose_;  // by key, where there are two or more

  std::vector<std::uint32_t> length_;  // of lists, by their numbers
  std::vector<Path> paths_;            // by key
  std::vector<Word> path_list_;
  std::vector<std::uint32_t> path_write_;
  std::vector<std::uint32_t> first_aborted_;  // by key: a place
};

// Adds the cycles of the dependency graph to the verdict's anomalies.
void find_cycles(const TransactionHistory& history, const Dependencies& dependencies,
                 TransactionVerdict& verdict);
// Greedily looks for a serial order that explains all reads and respects `extra`. An empty result
// does not prove that none exists.
std::vector<std::uint32_t> serial_order(const TransactionHistory& history, TransactionModel model,
                                        const Dependencies& dependencies, ExtraOrder extra);
// Verifies a serial order by executing it, without the graph.
bool is_serial(const TransactionHistory& history, TransactionModel model, ExtraOrder extra,
               const std::vector<std::uint32_t>& order);

}  // namespace ballast::history
