// The causal order of operations: program order, reads-from, and the arcs derived from them.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/history/table.h"
#include "sim/history/weaker/order_reasons.h"
#include "sim/history/weaker/reads_from.h"

namespace ballast::history {

// Keeps a vector clock for each operation. Omits unknown operations that no read observed, since
// they need not have happened.
class Causality {
 public:
  Causality(const History& history, const ReadsFrom& reads);

  // The memory that the clocks need.
  std::uint64_t bytes() const { return std::uint64_t{count_} * sessions_.size() * 4; }

  // Computes the vector clocks from program order and all arcs. Returns false on a cycle.
  bool count();

  // Adds "hidden" arcs: every other write in a read's causal past precedes the write that it saw.
  // REQUIRES count() after the last arc was added.
  bool add_hidden();
  // Adds "replaced" arcs: a read precedes every write that follows the write that it saw. Both
  // functions return whether they added an arc.
  bool add_replaced();

  // The graph of all known constraints, for reporting cycles.
  OrderGraph graph() const;
  const OrderReasons& words() const { return words_; }
  const std::vector<OperationList>& sessions() const { return sessions_; }

  // All constraints except program order.
  const std::vector<OrderGraph::Arc>& arcs() const { return arcs_; }

 private:
  // The writes of one session to one object, in its order.
  struct WritesOf {
    std::uint32_t session = 0;
    std::vector<std::uint32_t> writes;
  };

  std::uint32_t count_of(std::uint32_t operation, std::uint32_t session) const {
    return clocks_[std::size_t{slot_[operation]} * sessions_.size() + session];
  }
  bool before(std::uint32_t a, std::uint32_t b) const {
    return a == b || count_of(b, session_[a]) > place_[a];
  }
  bool add(std::uint32_t from, std::uint32_t to, OrderReasons::Kind kind, std::uint32_t read);

  const History& history_;
  const ReadsFrom& reads_;
  OrderReasons words_;
  std::vector<OperationList> sessions_;
  std::uint32_t count_ = 0;
  // By operation.
  std::vector<std::uint32_t> slot_;  // row of its clock, or never
  std::vector<std::uint32_t> session_;
  std::vector<std::uint32_t> place_;           // in its session
  std::vector<std::vector<WritesOf>> writes_;  // by object
  std::vector<OrderGraph::Arc> arcs_;
  PairTable known_;  // arcs
  std::vector<std::uint32_t> clocks_;
};

}  // namespace ballast::history
