// Records why one operation precedes another, and describes cycles of such reasons.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/graph.h"
#include "sim/history/weaker/consistency.h"

namespace ballast::history {

// The nodes are the operations, followed by the initial value of each object. The kinds below
// describe an arc from A to B.
class OrderReasons {
 public:
  enum Kind : std::uint32_t {
    reads = 1,  // a session saw A and then B; the note names both reads
    own,        // a session wrote A and then saw B; the note names the read
    session,    // a session called A and then B
    follows,    // a session saw A and then wrote B; the note names the read
    time,       // A returned before B was called
    initial,    // A is the initial value
    seen,       // B saw A
    hidden,     // a read with A in its causal past saw B; the note names the read
    replaced,   // A saw a value that B replaced
  };

  explicit OrderReasons(const History& history) : history_(history) {}

  std::uint32_t nodes() const { return initial_node(history_.objects.size()); }
  std::uint32_t start_of(std::uint32_t object) const { return initial_node(object); }
  std::uint32_t note(std::uint32_t a, std::uint32_t b) {
    notes_.push_back({a, b});
    return static_cast<std::uint32_t>(notes_.size() - 1);
  }

  // A breach for each contradiction: a short cycle of each component.
  void report_cycles(const OrderGraph& graph, ConsistencyVerdict& verdict) const;

 private:
  struct Note {
    std::uint32_t a = 0;
    std::uint32_t b = 0;
  };

  std::uint32_t initial_node(std::size_t object) const {
    return static_cast<std::uint32_t>(history_.operations.size() + object);
  }
  std::vector<OrderGraph::Arc> between_operations(std::vector<OrderGraph::Arc> cycle) const;
  Violation breach_of(const std::vector<OrderGraph::Arc>& cycle) const;
  std::string sentence(const OrderGraph::Arc& arc) const;
  std::string name(std::uint32_t node) const;

  const History& history_;
  std::vector<Note> notes_;
};

}  // namespace ballast::history
