// Reduces a history that is not linearizable to a minimal counterexample, and names the reason.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/history/linearizability/check.h"

namespace ballast::history {

struct Explanation {
  std::uint32_t object = 0;
  // The operation whose return ends the shortest failing prefix.
  OperationIndex stuck;
  // If so, the budget has not sufficed to tell whether that operation or an earlier one is at
  // fault.
  bool may_fail_earlier = false;
  // Operations that no order explains together. If `irreducible`, relaxing any one of them removes
  // the failure. For queues and registers without cas, operations on other values are dropped.
  OperationList core;
  // Operations of unknown outcome whose values occur in the core.
  OperationList maybe;
  bool irreducible = true;   // This is false if any attempt to shrink the core was undecided.
  std::string headline;      // set by judge() if the anomaly has a name; see headline.h
  std::string_view anomaly;  // judge() sets this code together with the headline.
  std::string sentence;
  OperationList named;  // the operations that the sentence names, by call
  // A linearization of the prefix before that return, and up to eight states possible at its end.
  OperationList order;
  std::vector<std::string> states;
  std::uint64_t steps = 0;  // This much of the budget was spent.
};

// This ends each sentence that blames `stuck` although the history may fail earlier.
constexpr std::string_view earlier_failure_text =
    "; the search could not tell whether the fault lies with an earlier operation";

// Explains a verdict of `no`. `budget` limits the configurations and operations visited in finding
// the prefix, beyond a few times the cost of the verdict, and again in minimising the core.
// Operations that are open at the end of a prefix count as unknown.
Explanation explain(const History& history, Model model, const ObjectVerdict& verdict,
                    std::uint64_t budget = 2'000'000);

// The sentence, and the operations that it names.
struct Because {
  std::string sentence;
  OperationList operations;
};
// Describes the contradiction in the explanation's core. `all` lists the object's operations.
Because reason(const History& history, Model model, const OperationList& all,
               const Explanation& explanation);

}  // namespace ballast::history
