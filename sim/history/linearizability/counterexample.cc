#include "sim/history/linearizability/counterexample.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/sort.h"
#include "sim/history/linearizability/direct.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {
namespace {

constexpr std::uint64_t max_nodes_per_search = 100'000;  // This is for one search.

// The operations on one object, some of them relaxed. Relaxing drops a read, or makes the outcome
// of another operation unknown. This only removes constraints, so a relaxed history that fails
// proves that the original fails. Deleting a completed write would not prove that.
class Relaxed {
 public:
  Relaxed(const History& history, Model model, const OperationList& operations)
      : model_(model), original_(operations) {
    part_.values = history.values;
    part_.objects = {""};
    part_.initial = history.initial;
    first_ = history.initial_of(operations);
    part_.events = history.events;
    for (const OperationIndex index : operations)
      part_.operations.push_back(history.operations[index]);
    alive_.assign(operations.size(), true);
  }

  // From now on, the checks may take so many steps together, beyond sixty passes over the history.
  void set_budget(std::uint64_t steps) {
    budget_ = steps + 60 * original_.size();
    limit_ = spent_ + budget_;
  }

  // Truncates the history after the event of this rank.
  void cut(std::uint32_t rank) {
    for (const OperationIndex i : part_.indexes()) {
      RecordedOperation& op = part_.operations[i];
      if (op.called > rank) {
        alive_[i] = false;
      } else if (op.known() && op.returned > rank) {
        relax(i);
      }
    }
  }
  void relax(OperationIndex i) {
    RecordedOperation& op = part_.operations[i];
    if (op.action == Action::read || op.outcome == Observed::refused) {
      alive_[i] = false;
      return;
    }
    op.outcome = Observed::unknown;
    op.returned = never;
    if (op.action == Action::dequeue || op.action == Action::propose) op.result = nil;
  }

  // The result of one check. The answer is `running` if the budget was too small.
  struct Judgement {
    SearchStatus answer = SearchStatus::running;
    OperationList order;              // if it can be linearized
    std::vector<std::string> states;  // otherwise: the states in which a search got stuck
    OperationIndex stuck;
    OperationList because;  // the likely culprits; see Direct
  };
  Judgement judge(bool track, std::uint64_t nodes) {
    Judgement judgement;
    if (exhausted()) return judgement;
    OperationList rest = alive();
    // Dropping an operation may make others unobservable, so repeat.
    for (std::size_t before = 0; before != rest.size();) {
      before = rest.size();
      spent_ += before + 1;
      rest = without_unobserved(part_, model_, rest);
    }
    Direct quick = decide_directly(part_, model_, rest);
    if (quick.answer != SearchStatus::running) {
      return {quick.answer, std::move(quick.witness), {}, {}, std::move(quick.because)};
    }
    const std::unique_ptr<AnySearch> search = make_search(part_, model_, rest, {.explains = track});
    judgement.answer = search->run(std::min(nodes, limit_ - std::min(limit_, spent_)), max_bytes);
    spent_ += search->nodes();
    if (judgement.answer == SearchStatus::yes) judgement.order = search->witness();
    if (judgement.answer == SearchStatus::no && track) {
      Stuck stuck = search->stuck();
      judgement.states = std::move(stuck.states);
      judgement.stuck = stuck.operation;
      if (stuck.awaited != never) judgement.because = {stuck.awaited};
    }
    return judgement;
  }
  // Whether the history is proved not linearizable within the budget.
  bool fails() {
    const SearchStatus answer =
        judge(false, std::min(max_nodes_per_search, budget_ / min_attempts)).answer;
    has_given_up_ |= answer != SearchStatus::yes && answer != SearchStatus::no;
    return answer == SearchStatus::no;
  }
  // Whether fails() has ever returned false for want of a proof either way.
  bool has_given_up() const { return has_given_up_; }
  std::uint64_t spent() const { return spent_; }
  bool exhausted() const { return spent_ >= limit_; }

  // The state that operations leave, in this order.
  std::string left_by(const OperationList& order) const {
    SequentialObject machine(model_, part_.values, first_);
    for (const OperationIndex i : order) machine.apply(part_.operations[i]);
    return machine.say();
  }

  // Relaxes all operations except `on` and drops those on other values where that is sound. Keeps
  // the change and returns true if the history still fails.
  bool focus(const OperationList& on) {
    Saved saved = save();
    const auto named = [&](OperationIndex i) {
      return std::find(on.begin(), on.end(), original_[i]) != on.end();
    };
    std::vector<Word> spoken_of;
    for (const OperationIndex i : part_.indexes()) {
      if (named(i)) spoken_of.push_back(value(part_.operations[i]));
    }
    for (const OperationIndex i : part_.indexes()) {
      const RecordedOperation& op = part_.operations[i];
      if (!alive_[i] || !op.known() || named(i)) continue;
      const bool other = !was_there(value(op)) && std::find(spoken_of.begin(), spoken_of.end(),
                                                            value(op)) == spoken_of.end();
      if (by_value() && other) {
        alive_[i] = false;
      } else {
        relax(i);
      }
    }
    const bool enough = fails();
    if (enough) {
      compact();
    } else {
      restore(std::move(saved));
    }
    return enough;
  }

  // Whether dropping all operations on one value keeps a legal history legal. This holds for queues
  // and for registers without cas, except for initial values.
  bool by_value() const { return model_ == Model::queue || model_ == Model::reg; }
  // The values whose operations may be dropped.
  std::vector<Word> values() const {
    std::vector<Word> all;
    if (!by_value()) return all;
    for (const OperationIndex i : known()) {
      const Word each = value(part_.operations[i]);
      if (!was_there(each)) all.push_back(each);
    }
    sort_ascending(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    return all;
  }

  // Drops each group of `size` values that the failure does not need.
  void drop_values(std::size_t size) {
    const std::vector<Word> all = values();
    for (std::size_t from = 0; from < all.size() && !exhausted(); from += size) {
      const auto begin = all.begin() + static_cast<std::ptrdiff_t>(from);
      const auto end = begin + static_cast<std::ptrdiff_t>(std::min(size, all.size() - from));
      Saved saved = save();
      for (const OperationIndex i : part_.indexes()) {
        if (std::binary_search(begin, end, value(part_.operations[i]))) alive_[i] = false;
      }
      if (fails()) {
        compact();
      } else {
        restore(std::move(saved));
      }
    }
  }

  // Relaxes each group of `size` known operations that the failure does not need.
  void relax_pieces(std::size_t size) {
    OperationList needed = known();  // become history indices, which are stable
    sort_by(needed, [this](OperationIndex each) { return value(part_.operations[each]); });
    for (OperationIndex& i : needed) i = original_[i];
    for (std::size_t from = 0; from < needed.size() && !exhausted(); from += size) {
      Saved saved = save();
      for (std::size_t i = from; i < std::min(from + size, needed.size()); ++i) {
        const auto at = std::lower_bound(original_.begin(), original_.end(), needed[i]);
        relax(OperationIndex(static_cast<std::size_t>(at - original_.begin())));
      }
      if (fails()) {
        compact();
      } else {
        restore(std::move(saved));
      }
    }
  }

  struct Saved {
    std::vector<RecordedOperation> operations;
    OperationList original;
    std::vector<std::uint8_t> alive;
  };
  Saved save() const { return {part_.operations, original_, alive_}; }
  void restore(Saved saved) {
    part_.operations = std::move(saved.operations);
    original_ = std::move(saved.original);
    alive_ = std::move(saved.alive);
  }
  // Removes dropped and unobservable operations, which makes later checks cheaper.
  void compact() {
    const OperationList kept = without_unobserved(part_, model_, alive());
    for (std::size_t i = 0; i < kept.size(); ++i) {
      part_.operations[i] = part_.operations[kept[i]];
      original_[i] = original_[kept[i]];
    }
    part_.operations.resize(kept.size());
    original_.resize(kept.size());
    alive_.assign(kept.size(), true);
  }

  OperationList alive() const {
    OperationList rest(alive_.size());
    std::size_t count = 0;
    for (const OperationIndex i : part_.indexes()) {
      if (alive_[i]) rest[count++] = i;
    }
    rest.resize(count);
    return rest;
  }
  OperationList known() const {
    OperationList rest = alive();
    std::erase_if(rest, [this](OperationIndex i) { return !part_.operations[i].known(); });
    return rest;
  }
  const RecordedOperation& operation(OperationIndex i) const { return part_.operations[i]; }
  OperationIndex original(OperationIndex i) const { return original_[i]; }

 private:
  bool was_there(Word value) const {
    if (value == nil || value == first_) return true;
    if (model_ != Model::queue) return false;
    const std::vector<Word> all = part_.values.elements(first_);
    return std::find(all.begin(), all.end(), value) != all.end();
  }
  static Word value(const RecordedOperation& op) {
    return op.action == Action::read || op.action == Action::dequeue ? op.result : op.argument;
  }

  // One hopeless attempt to shrink the core must leave budget for the others.
  static constexpr std::uint64_t min_attempts = 20;
  static constexpr std::uint64_t max_bytes = std::uint64_t{1} << 29;

  Model model_;
  Word first_ = nil;  // what the object held before all operations
  History part_;
  OperationList original_;
  std::vector<std::uint8_t> alive_;
  std::uint64_t budget_ = 0;
  std::uint64_t limit_ = 0;  // The budget ends when `spent_` reaches this.
  std::uint64_t spent_ = 0;
  bool has_given_up_ = false;
};

// The shortest failing prefix, with the results of checking it before and at its last return.
// Linearizability is prefix-closed, so binary search finds it. If a check runs out of budget, the
// prefix still fails, but a shorter one may fail too.
struct Prefix {
  OperationIndex last;
  Relaxed::Judgement before;
  Relaxed::Judgement at;
  OperationList because;  // the likely culprits in the whole history

  // Whether the last operation is known to be at fault, and does not merely follow one that is.
  bool blames_last() const {
    return before.answer == SearchStatus::yes || at.stuck == last ||
           std::ranges::count(at.because, last) > 0;
  }
};

class ShortestPrefix {
 public:
  // `nodes` limits each single search.
  ShortestPrefix(Relaxed& relaxed, const Relaxed::Saved& whole, std::uint64_t nodes)
      : relaxed_(relaxed), whole_(whole), nodes_(nodes) {
    for (const OperationIndex i : relaxed.alive()) {
      if (relaxed.operation(i).known()) returns_.push_back({relaxed.operation(i).returned, i});
    }
    sort_by(returns_, [](const Return& each) { return each.rank; });
    fails_ = returns_.size();
  }

  // Finds the prefix and truncates the history to it.
  Prefix find() {
    if (returns_.empty()) return {};
    // A search of the whole history gives two hints. The prefix before the point where it got stuck
    // holds, and the operation that it waited for is often the one that fails.
    Relaxed::Judgement whole = relaxed_.judge(true, nodes_);
    if (whole.stuck != never) holds_ = index_of(whole.stuck);
    if (!whole.because.empty() && relaxed_.operation(whole.because[0]).known()) {
      const std::size_t count = index_of(whole.because[0]) + 1;
      if ((count == fails_ || try_prefix(count)) && count > 1) try_prefix(count - 1);
    }
    prefix_.because = std::move(whole.because);
    for (std::size_t step = 1; holds_ + step < fails_ && !failed_; step *= 2) {
      try_prefix(holds_ + step);
    }
    while (fails_ - holds_ > 1) try_prefix(holds_ + (fails_ - holds_) / 2);
    if (!held_ && fails_ > 1) judge_prefix(fails_ - 1, prefix_.before);
    if (fails_ == 1) prefix_.before.answer = SearchStatus::yes;
    if (!failed_) judge_prefix(fails_, prefix_.at);
    SIM_ASSERT(holds_ + 1 == fails_, "the prefix is the shortest that fails");
    relaxed_.cut(returns_[fails_ - 1].rank);
    prefix_.last = returns_[fails_ - 1].operation;
    return std::move(prefix_);
  }

 private:
  struct Return {
    std::uint32_t rank = 0;
    OperationIndex operation;
  };

  std::size_t index_of(OperationIndex operation) const {
    const std::uint32_t rank = relaxed_.operation(operation).returned;
    return static_cast<std::size_t>(
        std::lower_bound(returns_.begin(), returns_.end(), rank,
                         [](const Return& each, std::uint32_t at) { return each.rank < at; }) -
        returns_.begin());
  }

  void judge_prefix(std::size_t count, Relaxed::Judgement& judgement) {
    relaxed_.cut(returns_[count - 1].rank);
    judgement = relaxed_.judge(true, nodes_);
    relaxed_.restore(whole_);
  }
  // Whether the prefix with `count` returns is proved to fail.
  bool try_prefix(std::size_t count) {
    SIM_ASSERT(count < fails_, "a prefix that is known to fail is not tried again");
    Relaxed::Judgement judgement;
    judge_prefix(count, judgement);
    const bool failed = judgement.answer == SearchStatus::no;
    (failed ? failed_ : held_) = true;
    (failed ? fails_ : holds_) = count;
    (failed ? prefix_.at : prefix_.before) = std::move(judgement);
    return failed;
  }

  Relaxed& relaxed_;
  const Relaxed::Saved& whole_;
  std::uint64_t nodes_;
  std::vector<Return> returns_;  // by rank
  std::size_t holds_ = 0;        // A prefix with this many returns holds, or is undecided.
  std::size_t fails_ = 0;
  bool held_ = false;  // whether prefix_.before is set
  bool failed_ = false;
  Prefix prefix_;
};

// Tries groups of half the pieces, then a quarter, and so on down to single pieces.
template <class Try>
void in_ever_smaller(std::size_t pieces, const Relaxed& relaxed, const Try& try_pieces_of) {
  for (std::size_t size = pieces / 2; !relaxed.exhausted(); size /= 2) {
    size = std::max<std::size_t>(size, 1);
    try_pieces_of(size);
    if (size == 1) return;
  }
}

// Minimises the failing history, treating the operations on one value together. Relaxing is
// monotonic: an operation that is needed once stays needed, so one pass for each size is enough.
void reduce(Relaxed& relaxed) {
  relaxed.compact();
  in_ever_smaller(relaxed.values().size(), relaxed,
                  [&](std::size_t size) { relaxed.drop_values(size); });
  in_ever_smaller(relaxed.known().size(), relaxed,
                  [&](std::size_t size) { relaxed.relax_pieces(size); });
}

// The whole history may have a smaller core than the prefix. Operations that are open at the end of
// the prefix could have done anything, whereas the whole history knows their results.
void reduce_whole(Relaxed& relaxed, const Relaxed::Saved& whole, const OperationList& because) {
  constexpr std::size_t few = 3;
  const std::size_t size = relaxed.known().size();
  if (size <= few || because.empty()) return;
  Relaxed::Saved least = relaxed.save();
  relaxed.restore(whole);
  OperationList on;
  for (const OperationIndex i : because) on.push_back(relaxed.original(i));
  const bool enough = relaxed.focus(on);
  if (enough) reduce(relaxed);
  if (!enough || relaxed.known().size() >= size) relaxed.restore(std::move(least));
}

void list_core(const Relaxed& relaxed, Explanation& explanation) {
  std::vector<Word> spoken_of;
  for (const OperationIndex i : relaxed.alive()) {
    const RecordedOperation& op = relaxed.operation(i);
    if (!op.known()) continue;
    explanation.core.push_back(relaxed.original(i));
    spoken_of.push_back(op.action == Action::cas ? op.expected : op.result);
  }
  sort_ascending(spoken_of);
  for (const OperationIndex i : relaxed.alive()) {
    const RecordedOperation& op = relaxed.operation(i);
    const Word leaves = op.action == Action::delete_ ? nil : op.argument;
    if (op.known() || op.action == Action::read) continue;
    if (std::binary_search(spoken_of.begin(), spoken_of.end(), leaves)) {
      explanation.maybe.push_back(relaxed.original(i));
    }
  }
}

}  // namespace

Explanation explain(const History& history, Model model, const ObjectVerdict& verdict,
                    std::uint64_t budget) {
  Explanation explanation;
  explanation.object = verdict.object;
  Relaxed relaxed(history, model, verdict.operations);
  const Relaxed::Saved whole = relaxed.save();
  // The prefix decides which operation is blamed, so it matters more than a small core. It mostly
  // takes three searches, and each may cost what the verdict has.
  constexpr std::uint64_t searches = 8;
  relaxed.set_budget(budget + searches * verdict.nodes);
  const Prefix prefix =
      ShortestPrefix(relaxed, whole, max_nodes_per_search + 2 * verdict.nodes).find();
  relaxed.set_budget(budget);
  if (prefix.last != never) {
    explanation.stuck = relaxed.original(prefix.last);
    explanation.may_fail_earlier = !prefix.blames_last();
    for (const OperationIndex i : prefix.before.order) {
      explanation.order.push_back(relaxed.original(i));
    }
    // The states are useful only if the search got stuck at that very return.
    if (prefix.at.stuck == prefix.last) explanation.states = prefix.at.states;
    if (explanation.states.empty() && !explanation.order.empty()) {
      explanation.states = {relaxed.left_by(prefix.before.order)};
    }
    // Try the operations that the sentence names first: they are often the whole core.
    explanation.core = {explanation.stuck};
    relaxed.focus(reason(history, model, verdict.operations, explanation).operations);
    explanation.core.clear();
  }
  reduce(relaxed);
  reduce_whole(relaxed, whole, prefix.because);
  explanation.irreducible = !relaxed.exhausted() && !relaxed.has_given_up();
  explanation.steps = relaxed.spent();
  list_core(relaxed, explanation);
  Because because = reason(history, model, verdict.operations, explanation);
  explanation.sentence = std::move(because.sentence);
  if (explanation.may_fail_earlier) explanation.sentence += earlier_failure_text;
  explanation.named = std::move(because.operations);
  sort_indexes(explanation.named);
  return explanation;
}

}  // namespace ballast::history
