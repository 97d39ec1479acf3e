// Guesses initial values from values that were observed before any write of them began.
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "sim/base/json_writer.h"
#include "sim/base/sort.h"
#include "sim/extensions/histories/reading/initial.h"

namespace ballast::history {
namespace {

class Guess {
 public:
  Guess(const History& history, const OperationList& operations, Values& values)
      : history_(history), operations_(operations), values_(values) {
    for (const OperationIndex i : operations) {
      if (op(i).known()) returns_.push_back(i);
      if (op(i).outcome == Observed::refused || op(i).argument == nil) continue;
      const auto fresh = static_cast<std::uint32_t>(puts_.size());
      const std::uint32_t at = put_numbers_.insert(
          number(op(i).action), static_cast<std::uint64_t>(op(i).argument), fresh);
      if (at == fresh) puts_.emplace_back();
      Put& put = puts_[at];
      if (put.first == never) {
        put.first = i;
      } else if (put.second == never) {
        put.second = i;
      }
    }
    sort_by(returns_, [&](OperationIndex each) { return history.operations[each].returned; });
  }

  Word of(Model model) {
    switch (model) {
      case Model::reg:
      case Model::cas_register:
      case Model::kv:
      case Model::append_list:
        return value();
      case Model::queue:
        return elements(Action::dequeue, Action::enqueue);
      case Model::set:
        return elements(Action::read, Action::add);
      case Model::counter:
        return sum();
      case Model::consensus:
        return decision();
      case Model::lock:
      case Model::fenced_lock:
        return holder();
      case Model::multi_register:
      case Model::bank:
      case Model::long_fork:
      case Model::set_full:
        break;
    }
    return nil;
  }

 private:
  const RecordedOperation& op(OperationIndex i) const { return history_.operations[i]; }

  // The first two operations that put a value there.
  struct Put {
    OperationIndex first;
    OperationIndex second;
  };
  // A cas writes.
  static std::uint64_t number(Action action) {
    return static_cast<std::uint64_t>(action == Action::cas ? Action::write : action);
  }

  // Whether another operation, which had begun when this one returned, may have put the value
  // there.
  bool was_put(Action action, Word value, OperationIndex seer) const {
    const std::uint32_t at = put_numbers_.find(number(action), static_cast<std::uint64_t>(value));
    if (at == PairTable::none) return false;
    const OperationIndex by = puts_[at].first == seer ? puts_[at].second : puts_[at].first;
    return by != never && op(by).called < op(seer).returned;
  }

  // The first value that was seen and not written, without what was appended to it.
  Word value() {
    for (const OperationIndex i : returns_) {
      if (!looks(op(i)) || seen_by(op(i)) == nil || was_put(Action::write, seen_by(op(i)), i)) {
        continue;
      }
      Word seen = seen_by(op(i));
      while (Values::is_list(seen) && was_put(Action::append, values_.last(seen), i)) {
        seen = values_.parent(seen);
      }
      return seen;
    }
    return nil;
  }

  Word elements(Action looks, Action puts) {
    std::vector<Word> found;
    std::set<Word> known;
    for (const OperationIndex i : returns_) {
      if (op(i).action != looks || op(i).outcome != Observed::ok) continue;
      std::vector<Word> seen{op(i).result};
      if (looks == Action::read) seen = values_.elements(op(i).result);
      for (const Word each : seen) {
        if (!was_put(puts, each, i) && known.insert(each).second) found.push_back(each);
      }
    }
    if (looks == Action::read) sort_ascending(found);
    return values_.list(found);
  }

  // The result of the first read, without what had been added by then.
  Word sum() const {
    for (const OperationIndex i : returns_) {
      if (op(i).action != Action::read) continue;
      Word first = op(i).result == nil ? 0 : op(i).result;
      for (const OperationIndex other : operations_) {
        if (op(other).action == Action::add && op(other).returned < op(i).called) {
          first -= op(other).argument;
        }
      }
      return first == 0 ? nil : first;
    }
    return nil;
  }

  Word decision() const {
    for (const OperationIndex i : returns_) {
      if (op(i).argument == op(i).result) continue;
      if (!was_put(Action::propose, op(i).result, i)) return op(i).result;
    }
    return nil;
  }

  // Guesses the holder from a release without an acquire, or the token from the first one issued.
  Word holder() {
    if (returns_.empty()) return nil;
    const RecordedOperation& first = op(returns_.front());
    if (first.outcome != Observed::ok) return nil;
    if (first.action == Action::release) return values_.list(std::array{first.owner, Word{1}});
    const bool counts = first.result != nil && first.result > 1 && !Values::is_text(first.result);
    return counts ? values_.list(std::array{nil, first.result - 1}) : nil;
  }

  const History& history_;
  const OperationList& operations_;
  Values& values_;
  OperationList returns_;  // known operations, as they returned
  PairTable put_numbers_;  // by action and value
  std::vector<Put> puts_;
};

}  // namespace

std::vector<Word> guess_initial(const History& history, Model model, Values& values) {
  std::vector<Word> words;
  for (const OperationList& operations : by_object(history)) {
    words.push_back(Guess(history, operations, values).of(model));
  }
  const bool found = std::any_of(words.begin(), words.end(), [](Word each) { return each != nil; });
  return found ? words : std::vector<Word>{};
}

std::string guess_initial(const TransactionHistory& read) {
  const bool lists = read.model == TransactionModel::list_append;
  std::set<std::pair<std::uint32_t, Word>> written;
  for (const MicroOp& each : read.micro_ops) {
    if (each.is_write) written.insert({each.key, each.value});
  }
  std::map<std::uint32_t, Word> first;
  for (const MicroOp& each : read.micro_ops) {
    Word seen = each.is_write ? nil : each.value;
    while (lists && seen != nil && written.count({each.key, read.values.last(seen)}) > 0) {
      seen = read.values.parent(seen);
    }
    if (seen != nil && written.count({each.key, seen}) == 0) first.emplace(each.key, seen);
  }
  if (first.empty()) return "";
  std::string text;
  JsonWriter w(text);
  w.begin_object();
  for (const auto& [key, value] : first) w.key(read.keys[key]).raw(read.values.json(value));
  w.end_object();
  return text;
}

std::string initial_as_json(const History& history) {
  const std::vector<Word>& words = history.initial;
  const bool same =
      std::adjacent_find(words.begin(), words.end(), std::not_equal_to<>()) == words.end();
  if (same) return words.empty() ? "null" : history.values.json(words.front());
  std::string text;
  JsonWriter w(text);
  w.begin_object();
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] != nil) w.key(history.objects[i]).raw(history.values.json(words[i]));
  }
  w.end_object();
  return text;
}

}  // namespace ballast::history
