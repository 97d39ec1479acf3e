// Searches for an order of writes that explains the reads, where the reads leave several possible.
//
// The order of two writes to a key is a choice. Each option adds edges, and the graph must stay
// acyclic (a polygraph: Papadimitriou, "The serializability of concurrent database updates", 1979).
// Under snapshot isolation a transaction has two events, begin and commit (Cerone and Gotsman,
// "Analysing snapshot isolation", 2016). An rw edge then leads from a begin to a commit, and every
// other edge from a commit to a begin.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {

struct OrderRules {
  bool snapshots = false;                  // transactions read from snapshots; else they are serial
  ExtraOrder extra = ExtraOrder::nothing;  // what else the order must agree with
};

class WriteOrders {
 public:
  // Considers only `members`; a contradiction among them refutes the whole history. REQUIRES the
  // history and the dependencies to outlive this object.
  WriteOrders(const TransactionHistory& history, const Dependencies& dependencies, OrderRules rules,
              const std::vector<std::uint32_t>& members);

  // Whether there is such an order. `budget` is reduced by the work; at 0 the answer is unknown.
  Holds exists(std::uint64_t& budget) const;

  // Returns a sentence for each case of the proof that no order exists, or nothing if there are too
  // many cases. Members are called T1, T2 and so on. REQUIRES few members, and that no order
  // exists.
  std::vector<std::string> contradictions() const;

 private:
  struct Edge {
    std::uint32_t from = 0;  // members, by place
    std::uint32_t to = 0;
    Dependency kind = ww;
  };
  // An order of two writes to a key, as indices into `keys_`.
  struct Choice {
    std::uint32_t key = 0;
    std::uint32_t first = 0;
    std::uint32_t second = 0;
  };
  class Reach;
  class Proof;

  std::uint32_t begin_of(std::uint32_t member) const {
    return rules_.snapshots ? member * 2 : member;
  }
  std::uint32_t end_of(std::uint32_t member) const {
    return rules_.snapshots ? member * 2 + 1 : member;
  }
  std::uint32_t from_event(const Edge& edge) const {
    return edge.kind == rw ? begin_of(edge.from) : end_of(edge.from);
  }
  std::uint32_t to_event(const Edge& edge) const {
    return edge.kind == rw ? end_of(edge.to) : begin_of(edge.to);
  }

  void add_dependencies(const std::vector<std::uint32_t>& place_of);
  void add_sessions();
  void add_real_time();
  void add_choices(const std::vector<std::uint32_t>& place_of);
  // Calls f with each edge that follows from the choice, until it returns false: the first writer
  // comes before the second, and so does each that read what the first wrote.
  template <class F>
  bool each_edge(const Choice& choice, F f) const;
  bool is_possible(const Reach& reach, const Choice& choice) const;
  bool is_given(const Reach& reach, const Choice& choice) const;
  void choose(Reach& reach, const Choice& choice, std::uint64_t& budget) const;
  std::vector<std::uint32_t> in_order(const std::vector<std::vector<std::uint32_t>>& next) const;
  bool propagate(Reach& reach, std::vector<Choice>& open, std::uint64_t& budget) const;
  bool can_follow_calls(Reach reach, const std::vector<Choice>& open, std::uint64_t& budget) const;
  Holds search(Reach& reach, std::vector<Choice> open, std::size_t held_bytes,
               std::uint64_t& budget) const;

  const TransactionHistory& history_;
  const Dependencies& dependencies_;
  OrderRules rules_;
  std::vector<std::uint32_t> members_;
  std::vector<Edge> edges_;
  std::vector<LooseWrites> keys_;  // these name a transaction by its index in members_
  std::vector<Choice> choices_;
  bool too_many_ = false;
};

template <class F>
bool WriteOrders::each_edge(const Choice& choice, F f) const {
  const LooseWrites::Write& first = keys_[choice.key].writes[choice.first];
  const std::uint32_t second = keys_[choice.key].writes[choice.second].transaction;
  if (!f(Edge{first.transaction, second, ww})) return false;
  return std::all_of(first.readers.begin(), first.readers.end(), [&](std::uint32_t reader) {
    return reader == second || f(Edge{reader, second, rw});
  });
}

// Minimises the set of conflicting transactions and explains it. REQUIRES that no order exists.
Anomaly explain_no_order(const TransactionHistory& history, const Dependencies& dependencies,
                         OrderRules rules, std::vector<std::uint32_t> members);

}  // namespace ballast::history
