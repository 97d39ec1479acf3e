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
  // The search has two shortcuts. Only tests switch them off.
  //
  // If one order of two writes would close a cycle, the other is chosen at once, without a branch:
  //
  //   T1: write x 1, write y 1        T2: read y 1, write x 2        T3: read x 2
  //
  // T2 has read from T1, so its write of x cannot come first. The search adds that T1's comes
  // first, which may force further choices. Edges are only ever added, so that cycle would be in
  // every order below this point of the search.
  bool makes_forced_choices = true;
  // Before it branches, the search tries to put all open writes into the order of their calls, as
  // most stores do. Only a success counts, and it is a complete order without a cycle.
  bool tries_order_of_calls = true;
};

class WriteOrders {
 public:
  // Considers only `members`; a contradiction among them refutes the whole history. REQUIRES the
  // history and the dependencies to outlive this object.
  WriteOrders(const TransactionHistory& history, const Dependencies& dependencies, OrderRules rules,
              const TransactionList& members);

  // Whether there is such an order. `budget` is reduced by the work; at 0 the answer is unknown.
  Holds exists(std::uint64_t& budget) const;

  // Returns a sentence for each case of the proof that no order exists, or nothing if there are too
  // many cases. Members are called T1, T2 and so on. REQUIRES few members, and that no order
  // exists.
  std::vector<std::string> contradictions() const;

 private:
  using Member = Index<struct MemberTag>;
  using Event = Index<struct OrderEventTag>;
  using MemberOf = ByIndex<TransactionIndex, Member>;  // Other transactions have none.
  struct Edge {
    Member from;
    Member to;
    Dependency kind = ww;
  };
  // This is LooseWrites among the members.
  struct OpenKey {
    struct Write {
      Member writer;
      std::vector<Member> readers;
    };
    using WriteIndex = Index<struct OpenWriteTag>;
    KeyIndex key;
    ByIndex<WriteIndex, Write> writes;
  };
  using OpenKeyIndex = Index<struct OpenKeyTag>;
  // An order of two writes to a key.
  struct Choice {
    OpenKeyIndex key;
    OpenKey::WriteIndex first;
    OpenKey::WriteIndex second;

    Choice reversed() const { return {key, second, first}; }
  };
  class Reach;
  class Proof;

  Event begin_of(Member member) const { return Event(member * (rules_.snapshots ? 2 : 1)); }
  Event end_of(Member member) const {
    return rules_.snapshots ? begin_of(member).next() : begin_of(member);
  }
  Event from_event(const Edge& edge) const {
    return edge.kind == rw ? begin_of(edge.from) : end_of(edge.from);
  }
  Event to_event(const Edge& edge) const {
    return edge.kind == rw ? end_of(edge.to) : begin_of(edge.to);
  }

  void add_dependencies(const MemberOf& member_of);
  void add_sessions();
  void add_real_time();
  void add_choices(const MemberOf& member_of);
  // Calls f with each edge that follows from the choice, until it returns false: the first writer
  // comes before the second, and so does each that read what the first wrote.
  template <class F>
  bool each_edge(const Choice& choice, F f) const;
  bool is_possible(const Reach& reach, const Choice& choice) const;
  bool is_given(const Reach& reach, const Choice& choice) const;
  void choose(Reach& reach, const Choice& choice, std::uint64_t& budget) const;
  static std::vector<Event> in_order(const ByIndex<Event, std::vector<Event>>& next);
  bool propagate(Reach& reach, std::vector<Choice>& open, std::uint64_t& budget) const;
  bool can_follow_calls(Reach reach, const std::vector<Choice>& open, std::uint64_t& budget) const;
  Holds search(Reach& reach, std::vector<Choice> open, std::size_t held_bytes,
               std::uint64_t& budget) const;

  const TransactionHistory& history_;
  const Dependencies& dependencies_;
  OrderRules rules_;
  ByIndex<Member, TransactionIndex> members_;
  std::vector<Edge> edges_;
  ByIndex<OpenKeyIndex, OpenKey> keys_;
  std::vector<Choice> choices_;
  bool too_many_ = false;
};

template <class F>
bool WriteOrders::each_edge(const Choice& choice, F f) const {
  const OpenKey::Write& first = keys_[choice.key].writes[choice.first];
  const Member second = keys_[choice.key].writes[choice.second].writer;
  if (!f(Edge{first.writer, second, ww})) return false;
  return std::all_of(first.readers.begin(), first.readers.end(), [&](Member reader) {
    return reader == second || f(Edge{reader, second, rw});
  });
}

// Minimises the set of conflicting transactions and explains it. REQUIRES that no order exists.
Anomaly explain_no_order(const TransactionHistory& history, const Dependencies& dependencies,
                         OrderRules rules, TransactionList members);

}  // namespace ballast::history
