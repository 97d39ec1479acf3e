// Random histories and the plain search that judges them.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <utility>
#include <vector>

#include "sim/base/random.h"
#include "sim/history/linearizability/check.h"
#include "sim/history/linearizability/verify.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {

// Wing and Gong's search as it stands in their paper, without a memory and without a shortcut:
// tries every order in which each operation comes after all that had returned when it was called.
inline bool plain_search(const History& history, const SequentialObject& machine,
                         std::vector<bool>& taken) {
  const std::vector<RecordedOperation>& all = history.operations;
  std::uint32_t first_return = never;
  bool over = true;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (taken[i] || !all[i].known()) continue;
    over = false;
    first_return = std::min(first_return, all[i].returned);
  }
  if (over) return true;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (taken[i] || all[i].called > first_return) continue;
    SequentialObject next = machine;
    if (!next.apply(all[i])) continue;
    taken[i] = true;
    const bool found = plain_search(history, next, taken);
    taken[i] = false;
    if (found) return true;
  }
  return false;
}

inline bool plainly_linearizable(const History& history, Model model) {
  std::vector<bool> taken(history.operations.size(), false);
  return plain_search(history, SequentialObject(model, history.values, history.initial_of(0)),
                      taken);
}

// The number of histories of each kind. Nightly runs use more.
inline std::uint64_t rounds() {
  const char* more = std::getenv("BALLAST_FUZZ");
  return more == nullptr ? 2000 : std::strtoull(more, nullptr, 10);
}

inline Linearizability judge(const History& history, Model model) {
  LinearizabilityCheck check(history, model, {});
  check.finish();
  return check.answer();
}

// Returns the indexes with these numbers.
template <class I = OperationIndex>
std::vector<I> numbered(std::initializer_list<std::size_t> numbers) {
  return {numbers.begin(), numbers.end()};
}

inline std::string to_text(const History& history) {
  std::string text;
  for (const RecordedOperation& op : history.operations) {
    text += "  " + std::to_string(op.invoked.ns) + ".." +
            (op.known() ? std::to_string(op.ended.ns) : "") + " by " + std::to_string(op.owner) +
            ": " + say(op, history.values) + "\n";
  }
  return text;
}

// Uses the search even where a direct algorithm would decide. The answer is `unknown` if the
// verifier rejects the order that it has found.
inline Linearizability searched(const History& history, Model model, Pruning pruning = {}) {
  if (model == Model::set) return judge(history, model);
  const OperationList all = by_object(history).front();
  const std::unique_ptr<AnySearch> search = make_search(history, model, all, {.pruning = pruning});
  if (search->run(~std::uint64_t{0} >> 1, std::uint64_t{1} << 30) == SearchStatus::no)
    return Linearizability::no;
  std::vector<std::uint8_t> marks;
  const bool is_verified = refute_witness(history, model, all, search->witness(), marks).empty();
  return is_verified ? Linearizability::yes : Linearizability::unknown;
}

struct Shape {
  std::uint64_t operations = 8;
  std::uint64_t clients = 4;
  std::uint64_t values = 3;   // how many distinct ones; 0 for all different
  std::uint64_t unknown = 4;  // one in n; 0 for none
  std::uint64_t wrong = 2;    // one result in n is falsified; 0 for none
  bool refusals = true;
  bool answers = false;     // additions tell the sum, deletes what they found, locks give tokens
  std::uint64_t pause = 0;  // between two operations of a client, at least
  bool initial = false;     // whether the object held something before
};

// Operations with times drawn at random, each applied at a random instant of its interval to the
// sequential object; then results are falsified now and then, so that verdicts differ.
class RandomHistory {
 public:
  RandomHistory(Model model, const Shape& shape, std::uint64_t seed)
      : model_(model), shape_(shape), random_(seed, Purpose::operation, 0) {
    if (shape.initial) begin_with_something(Stream(seed, Purpose::key, 1));
  }

  History make() {
    history_.objects = {""};
    struct Taking {
      std::int64_t at = 0;
      std::size_t index = 0;
    };
    std::vector<Taking> takings;
    std::vector<std::int64_t> free_at(shape_.clients, 0);
    std::vector<std::int64_t> process(shape_.clients, 0);
    for (std::size_t i = 0; i < shape_.operations; ++i) {
      const std::size_t client = random_.below(shape_.clients);
      RecordedOperation op = call(i);
      op.owner = static_cast<Word>(client);
      op.process = static_cast<Word>(client);
      op.invoked =
          Time{free_at[client] + static_cast<std::int64_t>(shape_.pause + random_.below(6))};
      op.ended = Time{op.invoked.ns + 1 + static_cast<std::int64_t>(random_.below(12))};
      op.outcome = Observed::ok;
      const auto length = static_cast<std::uint64_t>(op.ended.ns - op.invoked.ns);
      takings.push_back({op.invoked.ns + static_cast<std::int64_t>(random_.below(length + 1)), i});
      if (shape_.unknown > 0 && random_.below(shape_.unknown) == 0) {
        op.outcome = Observed::unknown;
        takings.back().at += static_cast<std::int64_t>(random_.below(20));
      }
      free_at[client] = op.ended.ns;
      history_.operations.push_back(op);
    }
    std::stable_sort(takings.begin(), takings.end(),
                     [](const Taking& a, const Taking& b) { return a.at < b.at; });
    std::uint32_t effects = 0;
    for (const Taking& taking : takings) {
      RecordedOperation& op = history_.operations[taking.index];
      if (take_effect(op)) op.slot = effects++;
    }
    std::erase_if(history_.operations, [this](const RecordedOperation& op) {
      return op.known() && op.outcome == Observed::refused && !shape_.refusals;
    });
    put_in_order(history_);
    return std::move(history_);
  }

 private:
  void begin_with_something(Stream random) {
    const Word drawn = static_cast<Word>(random.below(5)) + 1;
    // The initial value may or may not also be written.
    const Word other = random.below(2) == 0 ? drawn : drawn + 100;
    Word word = other;
    switch (model_) {
      case Model::reg:
      case Model::cas_register:
      case Model::consensus:
        held_ = other;
        break;
      case Model::kv:
      case Model::append_list:
        word = held_ = history_.values.list(std::vector<Word>(random.below(2) + 1, other));
        break;
      case Model::counter:
        total_ = word = drawn - 3;
        break;
      case Model::queue:
        queue_ = {other, other + 1 - static_cast<Word>(random.below(2))};
        word = history_.values.list(std::vector<Word>(queue_.begin(), queue_.end()));
        break;
      case Model::set:
        members_ = {drawn, other + 10};
        word = history_.values.list(members_);
        break;
      case Model::lock:
      case Model::fenced_lock:
        owned_ = random.below(3) > 0;
        owner_ = static_cast<Word>(random.below(shape_.clients + 1));
        token_ = drawn;
        word = history_.values.list(
            std::array{owned_ ? owner_ : nil, shape_.answers || !owned_ ? token_ : nil});
        if (!owned_ && model_ == Model::lock) word = nil;
        break;
      case Model::multi_register:
        registers_ = {drawn, other};
        word = history_.values.list(std::array{
            history_.values.list(std::array{Word{0}, drawn}),
            history_.values.list(std::array{random.below(2) == 0 ? Word{1} : nil, other})});
        break;
      case Model::bank:
      case Model::long_fork:
      case Model::set_full:
        break;
    }
    history_.initial = {word};
  }

  // Makes one or two accesses to two registers.
  Word transaction(std::size_t i) {
    std::vector<Access> all;
    for (std::uint64_t count = random_.below(2) + 1; count > 0; --count) {
      const bool writes = random_.below(2) == 0;
      all.push_back({writes, static_cast<Word>(random_.below(2)), writes ? value(i) : nil});
    }
    return word_of(all, history_.values);
  }
  void run_transaction(RecordedOperation& op) {
    std::vector<Access> all = accesses_of(op.argument, history_.values);
    for (Access& each : all) {
      Word& held = registers_[static_cast<std::size_t>(each.key)];
      if (each.is_write) {
        held = each.value;
      } else if (op.known()) {
        const bool lies = shape_.wrong > 0 && random_.below(shape_.wrong) == 0;
        each.value = lies ? value(random_.below(shape_.operations)) : held;
      }
    }
    op.argument = word_of(all, history_.values);
  }

  Word value(std::size_t i) {
    if (shape_.values == 0) return static_cast<Word>(i) + 1;
    const Word drawn = static_cast<Word>(random_.below(shape_.values)) + 1;
    return drawn;
  }

  RecordedOperation call(std::size_t i) {
    RecordedOperation op;
    const std::uint64_t kind = random_.below(8);
    switch (model_) {
      case Model::reg:
        op.action = kind < 4 ? Action::read : Action::write;
        break;
      case Model::cas_register:
        op.action = kind < 3 ? Action::read : kind < 5 ? Action::write : Action::cas;
        break;
      case Model::kv:
        op.action = kind < 3   ? Action::read
                    : kind < 5 ? Action::append
                    : kind < 6 ? Action::write
                    : kind < 7 ? Action::delete_
                               : Action::cas;
        break;
      case Model::queue:
        op.action = kind < 4 ? Action::enqueue : Action::dequeue;
        break;
      case Model::lock:
      case Model::fenced_lock:
        op.action = kind < 4 ? Action::acquire : Action::release;
        break;
      case Model::counter:
      case Model::set:
        op.action = kind < 4 ? Action::add : Action::read;
        break;
      case Model::consensus:
        op.action = Action::propose;
        break;
      case Model::append_list:
        op.action = kind < 4 ? Action::append : Action::read;
        break;
      case Model::multi_register:
        op.action = Action::txn;
        op.argument = transaction(i);
        return op;
      case Model::bank:
      case Model::long_fork:
      case Model::set_full:
        break;
    }
    op.argument = value(i);
    if (op.action == Action::cas) op.expected = value(i == 0 ? 0 : random_.below(i));
    // The target of an append must be a list.
    if (model_ == Model::kv && (op.action == Action::write || op.action == Action::cas)) {
      op.argument = history_.values.list(std::array{op.argument});
      if (op.action == Action::cas) op.expected = history_.values.list(std::array{op.expected});
    }
    if (op.action == Action::read || op.action == Action::dequeue || op.action == Action::delete_ ||
        op.action == Action::acquire || op.action == Action::release) {
      op.argument = nil;
    }
    return op;
  }

  // Applies the operation and records its result. An illegal operation is refused or becomes
  // unknown. Returns false if an unknown operation did not happen.
  bool take_effect(RecordedOperation& op) {
    const bool unknown = op.outcome == Observed::unknown;
    const bool happens = !unknown || random_.below(2) == 0;
    if (!happens) return false;
    if (op.action == Action::txn) {
      run_transaction(op);
      return true;
    }
    if (op.action == Action::read) {
      op.result = seen();
    } else if (op.action == Action::propose) {
      if (held_ == nil) held_ = op.argument;
      op.result = held_;
    } else if (op.action == Action::dequeue && !queue_.empty()) {
      op.result = queue_.front();
    }
    if (!unknown && shape_.wrong > 0 && random_.below(shape_.wrong) == 0) falsify(op);
    const bool dequeues_nothing = op.action == Action::dequeue && queue_.empty();
    if (!dequeues_nothing && perform(op)) {
      if (unknown) op.result = nil;
      return true;
    }
    op.result = nil;
    const bool must_succeed = op.action == Action::release && !shape_.answers;
    if (!unknown) op.outcome = must_succeed ? Observed::unknown : Observed::refused;
    return op.known();
  }

  // Replaces the result with that of an earlier or later state, or with nil.
  void falsify(RecordedOperation& op) {
    if (op.action == Action::read) {
      op.result =
          pasts_.empty() || random_.below(3) == 0 ? nil : pasts_[random_.below(pasts_.size())];
    } else if (op.action == Action::dequeue || op.action == Action::propose) {
      op.result = value(random_.below(shape_.operations));
    }
    counterfeit_ = true;
  }

  Word seen() {
    if (model_ == Model::set) {
      std::vector<Word> sorted = members_;
      return history_.values.list(sorted);
    }
    if (model_ == Model::counter) return total_;
    return held_;
  }

  bool perform(RecordedOperation& op) {
    const bool lie = std::exchange(counterfeit_, false);
    switch (op.action) {
      case Action::read:
      case Action::propose:
        return true;
      case Action::cas:
        if (held_ != op.expected) return lie && op.known();
        held_ = op.argument;
        break;
      case Action::write:
        held_ = op.argument;
        break;
      case Action::append: {
        std::vector<Word> elements = history_.values.elements(held_);
        if (held_ != nil && elements.empty()) return true;
        elements.push_back(op.argument);
        held_ = history_.values.list(elements);
        break;
      }
      case Action::delete_:
        if (shape_.answers) {
          op.result = 1;
          if ((held_ == nil) != (lie && op.known())) return false;
        }
        held_ = nil;
        break;
      case Action::enqueue:
        queue_.push_back(op.argument);
        return true;
      case Action::dequeue:
        queue_.pop_front();
        return true;
      case Action::acquire:
        if (owned_ && shape_.answers && owner_ == op.owner) {
          op.result = token_ + (lie ? 1 : 0);
          return true;
        }
        if (owned_) return lie && op.known();
        owned_ = true;
        owner_ = op.owner;
        ++token_;
        if (shape_.answers) op.result = token_ - (lie ? 1 : 0);
        return true;
      case Action::release:
        if (!owned_ || owner_ != op.owner) return lie && op.known();
        owned_ = false;
        return true;
      case Action::add:
        total_ += op.argument;
        if (shape_.answers && model_ == Model::counter) op.result = total_ + (lie ? 1 : 0);
        if (std::find(members_.begin(), members_.end(), op.argument) == members_.end()) {
          members_.push_back(op.argument);
          std::sort(members_.begin(), members_.end());
        }
        break;
      case Action::txn:
      case Action::transfer:
        return true;
    }
    pasts_.push_back(seen());
    return true;
  }

  Model model_;
  Shape shape_;
  Stream random_;
  History history_;
  std::array<Word, 2> registers_{nil, nil};
  Word held_ = nil;
  Word total_ = 0;
  bool owned_ = false;
  Word owner_ = 0;
  Word token_ = 0;
  bool counterfeit_ = false;
  std::vector<Word> members_;
  std::deque<Word> queue_;
  std::vector<Word> pasts_;
};

}  // namespace ballast::history
