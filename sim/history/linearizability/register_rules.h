// Search rules for registers, keys of a key-value store and append-only lists.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sim/history/linearizability/object.h"

namespace ballast::history {

// Each value that a read or a cas observes has its own state. All other values share state 0.
class RegisterRules {
 public:
  RegisterRules(const History& history, const std::vector<std::uint32_t>& operations);

  // Whether the search may ignore an unknown operation: a read, or a write of a value that is never
  // observed. A refused cas or a delete that found something observes every value by contrast; then
  // no write may be dropped, merged or absorbed.
  bool drops(const RecordedOperation& operation) const;
  void prepare(const Object& object);

  std::uint32_t initial() const { return state_of(initial_); }
  bool pure(std::uint32_t step) const { return facts_[step].pure; }
  bool apply(std::uint32_t step, std::uint32_t& state) const;
  // Maps a state to 0 if no operation that returns at `position` or later observes it.
  std::uint32_t canonical(std::uint32_t state, std::uint32_t position) const {
    return last_observed_[state] < position ? 0 : state;
  }
  // The leave rule prunes transitions. A value that occurs only once must stay until all its
  // observers have been called, and only the cas known to replace it may do so. An append-only list
  // must stay readable while a read is still to come.
  bool may_go(std::uint32_t from, std::uint32_t to, std::uint32_t step,
              std::uint32_t position) const {
    if (from == to) return true;
    if (to == 0 && grows_only_ && last_read_called_ > position) return false;
    if (!entered_once_[from]) return true;
    return last_called_[from] <= position && (leaver_[from] == never || leaver_[from] == step);
  }
  // Unobserved writes can take effect just before an overwrite, without any branching.
  bool overwrites(std::uint32_t step) const { return facts_[step].overwrites && !contrasts_; }
  bool absorbed(std::uint32_t step, std::uint32_t position) const {
    return overwrites(step) && canonical(facts_[step].target, position) == 0;
  }
  // Whether it is pointless to try this step before the operation that returns.
  bool useless(std::uint32_t step, std::uint32_t to) const {
    return to == 0 && !contrasts_ && (facts_[step].overwrites || !facts_[step].known);
  }
  // The last position at which the unknown operation may be of use.
  std::uint32_t useful_until(std::uint32_t step) const;
  // Operations are tried in the order of their returns, the one that must return now first.
  std::uint32_t urgency(std::uint32_t step, std::uint32_t returning) const {
    return step == returning ? 0 : facts_[step].returned;
  }
  bool only_itself(std::uint32_t) const { return false; }
  // The first operation to return of those called after `position` that observe the state.
  std::uint32_t awaited(std::uint32_t state, std::uint32_t position) const;
  // A history may have hundreds of appends of unknown outcome. kinds_at() lists only those that
  // lead from a state to a list that was read, and the search skips the others. knows_kinds() says
  // whether this applies: the history has only reads and appends of single elements, and each
  // unknown append has a unique element.
  bool knows_kinds() const { return knows_kinds_; }
  std::span<const std::uint32_t> kinds_at(std::uint32_t state) const {
    return std::span(kinds_).subspan(kinds_begin_[state],
                                     kinds_begin_[state + 1] - kinds_begin_[state]);
  }
  std::uint64_t bytes() const {
    return words_.bytes() + facts_.capacity() * sizeof(Facts) + last_observed_.capacity() * 18 +
           kinds_.capacity() * 4;
  }
  std::string say(std::uint32_t state) const {
    return state == 0 ? "a value that nobody reads" : history_.values.say(words_.word(state - 1));
  }

 private:
  struct Facts {
    Action action = Action::read;
    bool pure = false;
    bool contrasts = false;  // a cas that was refused, a delete that found something
    bool known = false;
    bool overwrites = false;
    std::uint32_t wanted = 0;  // the required state; with `contrasts`, the forbidden state
    std::uint32_t target = 0;  // the state that a write or a cas leaves
    Word tail = nil;           // of an append
    std::uint32_t called = 0;
    std::uint32_t returned = never;
  };

  std::uint32_t state_of(Word word) const { return words_.find(word) + 1; }  // none + 1 is 0
  void observe(Word word);
  Facts facts_of(const RecordedOperation& operation) const;
  void count_entries();
  void spread_to_parents();
  bool contains(Word list, Word element) const;
  void index_kinds(const Object& object);

  const History& history_;
  Word initial_;
  WordTable words_;           // observed values, and their prefixes if there are appends
  WordTable elements_;        // last elements of observed lists and texts
  std::vector<Facts> facts_;  // by step
  // By state.
  std::vector<std::uint32_t> last_observed_;
  std::vector<std::uint32_t> last_called_;
  std::vector<std::uint32_t> leaver_;
  std::vector<bool> entered_once_;
  std::vector<std::uint32_t> element_observed_;  // by last element: until when
  std::vector<std::uint32_t> kinds_;             // of all states, one after the other
  std::vector<std::uint32_t> kinds_begin_;       // by state: offset into kinds_
  std::uint32_t last_read_called_ = 0;
  bool contrasts_ = false;
  bool appends_ = false;
  bool grows_only_ = true;
  bool knows_kinds_ = false;
};

}  // namespace ballast::history
