// Reduces a history that is not linearizable to a minimal counterexample, and names the reason.
#pragma once

#include <string>
#include <vector>

#include "sim/history/linearizability/check.h"

namespace ballast::history {

struct Explanation {
  std::uint32_t object = 0;
  // The operation whose return ends the shortest failing prefix.
  std::uint32_t stuck = never;
  // Operations that no order explains together. If `irreducible`, relaxing any one of them removes
  // the failure. For queues and registers without cas, operations on other values are dropped.
  std::vector<std::uint32_t> core;
  // Operations of unknown outcome whose values occur in the core.
  std::vector<std::uint32_t> maybe;
  bool irreducible = true;   // This is false if any attempt to shrink the core was undecided.
  std::string headline;      // set by judge() if the anomaly has a name; see headline.h
  std::string_view anomaly;  // judge() sets this code together with the headline.
  std::string sentence;
  std::vector<std::uint32_t> named;  // the operations that the sentence names, by call
  // A linearization of the prefix before that return, and up to eight states possible at its end.
  std::vector<std::uint32_t> order;
  std::vector<std::string> states;
};

// Explains a verdict of `no`. `budget` limits the configurations and operations visited, beyond
// sixty passes over the history. Operations that are open at the end of a prefix count as unknown.
Explanation explain(const History& history, Model model, const ObjectVerdict& verdict,
                    std::uint64_t budget = 2'000'000);

// The sentence, and the operations that it names.
struct Because {
  std::string sentence;
  std::vector<std::uint32_t> operations;
};
// Describes the contradiction in the explanation's core. `all` lists the object's operations.
Because reason(const History& history, Model model, const std::vector<std::uint32_t>& all,
               const Explanation& explanation);

}  // namespace ballast::history
