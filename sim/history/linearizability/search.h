// The interface of a search for a linearization. rule_search.h has the algorithm.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/history/linearizability/pruning.h"
#include "sim/history/operation.h"

namespace ballast::history {

enum class SearchStatus : std::uint8_t { running, yes, no, out_of_memory };

// The furthest point of a failed search: the operation that could not return, the order that led
// there, and the states that were possible.
struct Stuck {
  OperationIndex operation;
  OperationList order;
  std::vector<std::string> states;
  // A later operation that prevented leaving one of these states, and so the likely culprit. It may
  // be missing.
  OperationIndex awaited;
};

// A resumable search for any model.
class AnySearch {
 public:
  virtual ~AnySearch() = default;
  // Goes on until nodes() has grown by this much, within `bytes` of memory.
  virtual SearchStatus run(std::uint64_t nodes, std::uint64_t bytes) = 0;
  // Returns the order in which the operations took effect. REQUIRES the answer yes.
  virtual OperationList witness() const = 0;
  // REQUIRES the answer no, and SearchOptions::explains.
  virtual Stuck stuck() const = 0;
  // Measures the work so far. The unit is about the cost of a visit to one configuration.
  virtual std::uint64_t nodes() const = 0;
  // Counts the configurations at which the search has looked for operations to try.
  virtual std::uint64_t explored() const = 0;
  virtual std::uint64_t bytes() const = 0;
};

struct SearchOptions {
  bool explains = false;  // Whether the search notes where it gets stuck.
  Pruning pruning = {};
};

// REQUIRES the operations of one object in the order of their calls, a model that is not always
// decided directly, and the history to outlive the search.
std::unique_ptr<AnySearch> make_search(const History& history, Model model,
                                       const OperationList& operations, SearchOptions options = {});

// Removes the operations that a search ignores; see Rule::unobserved_unknown.
OperationList without_unobserved(const History& history, Model model,
                                 const OperationList& operations);

}  // namespace ballast::history
