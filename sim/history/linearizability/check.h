// Linearizability of a history (Herlihy and Wing, 1990), object by object: the property is local.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/history/linearizability/search.h"
#include "sim/history/linearizability/workers.h"
#include "sim/history/operation.h"

namespace ballast::history {

struct ObjectVerdict {
  std::uint32_t object = 0;
  Linearizability answer = Linearizability::unknown;
  OperationList operations;  // on this object, by call
  OperationList witness;     // yes: a linearization, which was verified
  std::uint64_t nodes = 0;   // configurations that the search went through
};

// Checks a history incrementally. Objects are searched in turns of growing length, so a hard object
// cannot hide a failing one. Verdicts depend only on the limits, never on the number of workers:
// each object gets an equal share of the free memory, and an object that needs more is deferred
// until it can have all of it. REQUIRES the history to outlive the check.
class LinearizabilityCheck {
 public:
  // `bytes` bounds the memory of the searches, `nodes` the configurations of each object; 0 for no
  // bound.
  struct Limits {
    std::uint64_t bytes = std::uint64_t{1} << 30;
    std::uint64_t nodes = 0;
  };

  LinearizabilityCheck(const History& history, Model model, Limits limits);

  // Visits at least `nodes` configurations. Returns false when the check is finished.
  bool advance(std::uint64_t nodes, Workers& workers);
  bool advance(std::uint64_t nodes) {
    Workers alone;
    return advance(nodes, alone);
  }
  void finish() {
    while (advance(std::uint64_t{1} << 20)) {
    }
  }

  Linearizability answer() const;
  const std::vector<ObjectVerdict>& objects() const { return verdicts_; }
  std::uint64_t nodes() const;
  std::uint64_t max_bytes() const { return max_bytes_; }  // peak of all searches together

 private:
  struct Pending {
    std::uint32_t object = 0;
    std::unique_ptr<AnySearch> search;  // null before the first turn and after the last
    std::uint64_t bytes = 0;            // memory held after the last turn
    std::uint64_t peak = 0;             // in that turn
    std::uint64_t spent = 0;            // configurations of that turn
    bool over = false;
    bool starved = false;  // its share of the memory was not enough
  };
  // The size of a batch of turns. It does not depend on the number of workers.
  static constexpr std::size_t max_at_once = 64;
  static constexpr std::uint64_t longest_turn = std::uint64_t{1} << 18;  // keeps deadlines accurate

  class Turns;
  void conclude(std::uint32_t object, SearchStatus answer, OperationList witness,
                std::vector<std::uint8_t>& marks);
  bool accept(std::uint32_t object, OperationList witness, std::vector<std::uint8_t>& marks);
  bool without_search(std::uint32_t object, std::vector<std::uint8_t>& marks);
  bool by_log(std::uint32_t object, std::vector<std::uint8_t>& marks);
  void turn(Pending& pending, std::uint64_t share, std::vector<std::uint8_t>& marks);
  std::uint64_t turns(Workers& workers);
  bool next_round();

  const History& history_;
  Model model_;
  Limits limits_;
  std::vector<ObjectVerdict> verdicts_;
  std::vector<Pending> pending_;
  std::vector<Pending> deferred_;
  std::size_t next_ = 0;              // index into pending_
  std::uint64_t turn_length_ = 4096;  // configurations in this round of turns
  std::uint64_t held_bytes_ = 0;      // by the searches that are not over
  std::uint64_t max_bytes_ = 0;
  std::vector<std::vector<std::uint8_t>> marks_;  // by worker
  bool logged_ = false;                           // whether any log position is known
};

}  // namespace ballast::history
