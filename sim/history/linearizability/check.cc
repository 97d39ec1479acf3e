#include "sim/history/linearizability/check.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/history/linearizability/direct.h"
#include "sim/history/linearizability/verify.h"
#include "sim/history/linearizability/witness.h"

namespace ballast::history {

LinearizabilityCheck::LinearizabilityCheck(const History& history, Model model, Limits limits)
    : history_(history), model_(model), limits_(limits) {
  logged_ = std::any_of(history.operations.begin(), history.operations.end(),
                        [](const RecordedOperation& op) { return op.slot != never; });
  std::vector<OperationList> operations = by_object(history);
  for (std::uint32_t object = 0; object < operations.size(); ++object) {
    ObjectVerdict verdict;
    verdict.object = object;
    verdict.operations = std::move(operations[object]);
    verdicts_.push_back(std::move(verdict));
    Pending pending;
    pending.object = object;
    pending_.push_back(std::move(pending));
  }
}

void LinearizabilityCheck::conclude(std::uint32_t object, SearchStatus answer,
                                    OperationList witness, std::vector<std::uint8_t>& marks) {
  ObjectVerdict& verdict = verdicts_[object];
  if (answer == SearchStatus::no) verdict.answer = Linearizability::no;
  if (answer != SearchStatus::yes) return;
  const bool holds = accept(object, std::move(witness), marks);
  SIM_ASSERT(holds, "the witness of a linearizable history replays");
}

// Declares the object linearizable if the verifier accepts the witness. No other code does so.
bool LinearizabilityCheck::accept(std::uint32_t object, OperationList witness,
                                  std::vector<std::uint8_t>& marks) {
  ObjectVerdict& verdict = verdicts_[object];
  if (!refute_witness(history_, model_, verdict.operations, witness, marks).empty()) return false;
  verdict.answer = Linearizability::yes;
  verdict.witness = std::move(witness);
  return true;
}

// Whether the order of the log, where there is one, is a linearization.
bool LinearizabilityCheck::by_log(std::uint32_t object, std::vector<std::uint8_t>& marks) {
  if (!logged_) return false;
  std::optional<OperationList> witness =
      witness_by_log(history_, model_, verdicts_[object].operations);
  if (!witness) return false;
  return accept(object, std::move(*witness), marks);
}

bool LinearizabilityCheck::without_search(std::uint32_t object, std::vector<std::uint8_t>& marks) {
  if (by_log(object, marks)) return true;
  Direct direct = decide_directly(history_, model_, verdicts_[object].operations);
  if (direct.answer == SearchStatus::running) return false;
  conclude(object, direct.answer, std::move(direct.witness), marks);
  return true;
}

// Searches one object for one turn, with `share` more bytes. Frees a search that has finished.
void LinearizabilityCheck::turn(Pending& pending, std::uint64_t share,
                                std::vector<std::uint8_t>& marks) {
  ObjectVerdict& verdict = verdicts_[pending.object];
  pending.spent = 1;
  pending.peak = 0;
  if (!pending.search) {
    pending.over = without_search(pending.object, marks);
    if (pending.over) return;
    pending.search = make_search(history_, model_, verdict.operations);
  }
  const std::uint64_t budget = limits_.bytes == 0 ? ~std::uint64_t{0} : pending.bytes + share;
  const std::uint64_t before = pending.search->nodes();
  std::uint64_t nodes = turn_length_;
  if (limits_.nodes > 0) nodes = std::min(nodes, limits_.nodes - before);
  SIM_ASSERT(nodes > 0, "each turn may take a step");
  const SearchStatus answer = pending.search->run(nodes, budget);
  pending.peak = pending.search->bytes();
  pending.bytes = pending.peak;
  verdict.nodes = pending.search->nodes();
  pending.spent += verdict.nodes - before;
  const bool used_up = limits_.nodes > 0 && verdict.nodes >= limits_.nodes;
  pending.starved = answer == SearchStatus::out_of_memory;
  pending.over = answer != SearchStatus::running || used_up;
  if (!pending.over) return;
  conclude(pending.object, answer,
           answer == SearchStatus::yes ? pending.search->witness() : OperationList{}, marks);
  pending.search.reset();
  pending.bytes = 0;
}

class LinearizabilityCheck::Turns final : public Work {
 public:
  Turns(LinearizabilityCheck& check, std::uint64_t share) : check_(check), share_(share) {}
  void piece(std::size_t index, std::size_t worker) override {
    check_.turn(check_.pending_[check_.next_ + index], share_, check_.marks_[worker]);
  }

 private:
  LinearizabilityCheck& check_;
  std::uint64_t share_;
};

// Gives the next few objects a turn each. Returns the number of configurations visited.
std::uint64_t LinearizabilityCheck::turns(Workers& workers) {
  const std::size_t many = std::min(max_at_once, pending_.size() - next_);
  const std::uint64_t left = limits_.bytes > held_bytes_ ? limits_.bytes - held_bytes_ : 0;
  SIM_ASSERT(many > 0, "a round has an object left");
  const bool alone = pending_.size() == 1 && held_bytes_ == pending_[0].bytes;
  marks_.resize(std::max(marks_.size(), workers.count()));
  Turns work(*this, left / many);
  for (std::size_t i = next_; i < next_ + many; ++i) held_bytes_ -= pending_[i].bytes;
  workers.all(many, work);
  std::uint64_t spent = 0;
  std::uint64_t peak = held_bytes_;
  for (const std::size_t end = next_ + many; next_ < end; ++next_) {
    Pending& pending = pending_[next_];
    spent += pending.spent;
    peak += pending.peak;
    held_bytes_ += pending.bytes;
    if (!pending.starved || alone) continue;
    Pending later;
    later.object = pending.object;
    deferred_.push_back(std::move(later));
  }
  max_bytes_ = std::max(max_bytes_, peak);
  return spent;
}

// Starts a round of turns of twice the length. Returns false if all objects are finished.
bool LinearizabilityCheck::next_round() {
  std::erase_if(pending_, [](const Pending& each) { return each.over; });
  next_ = 0;
  turn_length_ = std::min(turn_length_ * 2, longest_turn);
  if (pending_.empty() && !deferred_.empty()) {
    pending_.push_back(std::move(deferred_.front()));
    deferred_.erase(deferred_.begin());
    turn_length_ = longest_turn;
  }
  return !pending_.empty();
}

bool LinearizabilityCheck::advance(std::uint64_t nodes, Workers& workers) {
  for (std::uint64_t spent = 0; spent < nodes; spent += turns(workers)) {
    if (next_ == pending_.size() && !next_round()) return false;
  }
  return true;
}

Linearizability LinearizabilityCheck::answer() const {
  Linearizability worst = Linearizability::yes;
  for (const ObjectVerdict& verdict : verdicts_) {
    if (verdict.answer == Linearizability::no) return Linearizability::no;
    if (verdict.answer == Linearizability::unknown) worst = Linearizability::unknown;
  }
  return worst;
}

std::uint64_t LinearizabilityCheck::nodes() const {
  std::uint64_t all = 0;
  for (const ObjectVerdict& verdict : verdicts_) all += verdict.nodes;
  return all;
}

}  // namespace ballast::history
