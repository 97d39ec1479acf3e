// Recognises common patterns of violation and describes each in a sentence. Without a pattern, the
// sentence lists the possible states and the operation that none of them allows.
#include <algorithm>
#include <map>

#include "sim/history/linearizability/counterexample.h"
#include "sim/history/linearizability/sets.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {
namespace {

constexpr std::size_t max_core = 100;  // operations

class Reason {
 public:
  Reason(const History& history, Model model, const OperationList& all,
         const Explanation& explanation)
      : history_(history),
        model_(model),
        first_(history.initial_of(all)),
        all_(all),
        explanation_(explanation) {
    // Matching patterns in a large core costs too much, so use only the failing operation.
    if (explanation.core.size() <= max_core) {
      for (const OperationIndex index : explanation.core) {
        core_.push_back(&history.operations[index]);
      }
    } else if (explanation.stuck != never) {
      core_.push_back(&history.operations[explanation.stuck]);
    }
  }

  Because find() {
    std::string sentence;
    switch (model_) {
      case Model::reg:
      case Model::cas_register:
      case Model::kv:
      case Model::append_list:
        sentence = of_values();
        break;
      case Model::queue:
        sentence = of_queue();
        break;
      case Model::lock:
      case Model::fenced_lock:
        sentence = of_lock();
        break;
      case Model::counter:
        sentence = of_counter();
        break;
      case Model::consensus:
        sentence = of_consensus();
        break;
      case Model::multi_register:
      case Model::bank:
      case Model::long_fork:
      case Model::set_full:
        break;
      case Model::set:
        sentence = check_set(history_, all_).sentence;
        break;
    }
    if (sentence.empty()) sentence = by_states();
    return {std::move(sentence), std::move(named_)};
  }

 private:
  // "read -> 3 (1.204 s to 1.210 s)"
  std::string name(const RecordedOperation& op) {
    named_.push_back(OperationIndex(static_cast<std::size_t>(&op - history_.operations.data())));
    const std::string end = op.known() ? say_time(history_, op.ended) : "unknown";
    return say(op, history_.values) + " (" + say_time(history_, op.invoked) + " to " + end + ")";
  }
  std::string when(Time at) const { return say_time(history_, at); }
  std::string value(Word word) const { return history_.values.say(word); }

  // --- Registers -----------------------------------------------------------------------------

  // Whether the operation can leave this value in the object.
  bool leaves(const RecordedOperation& op, Word word) const {
    switch (op.action) {
      case Action::write:
        return op.argument == word;
      case Action::cas:
        return op.argument == word && op.outcome != Observed::refused;
      case Action::delete_:
        return word == nil && op.outcome != Observed::refused;
      case Action::append:
        if (!Values::is_list(word) && !Values::is_text(word)) return false;
        return Values::is_list(op.argument) || Values::is_text(op.argument) ||
               history_.values.last(word) == op.argument;
      case Action::read:
      case Action::enqueue:
      case Action::dequeue:
      case Action::acquire:
      case Action::release:
      case Action::add:
      case Action::propose:
      case Action::txn:
      case Action::transfer:
        break;
    }
    return false;
  }
  std::vector<const RecordedOperation*> writers(Word word) const {
    std::vector<const RecordedOperation*> found;
    for (const OperationIndex index : all_) {
      if (leaves(history_.operations[index], word)) found.push_back(&history_.operations[index]);
    }
    return found;
  }
  // Whether the operation certainly replaces this value.
  bool overwrites(const RecordedOperation& op, Word word) const {
    const bool changes = op.action == Action::write || op.action == Action::delete_ ||
                         op.action == Action::append || op.action == Action::cas;
    return changes && op.outcome == Observed::ok && !leaves(op, word);
  }

  std::string of_values() {
    for (const RecordedOperation* op : core_) {
      // A delete that found nothing counts as a read of nil.
      const bool reads = op->action == Action::read ||
                         (op->action == Action::delete_ && op->outcome == Observed::refused);
      if (!reads) continue;
      const std::string sentence = of_read(*op);
      if (!sentence.empty()) return sentence;
    }
    return of_zones();
  }

  std::string of_read(const RecordedOperation& read) {
    const std::vector<const RecordedOperation*> all = writers(read.result);
    std::vector<const RecordedOperation*> before;
    for (const RecordedOperation* writer : all) {
      if (writer->called < read.returned) before.push_back(writer);
    }
    const bool initial = read.result == first_;
    if (before.empty() && !initial) {
      // A write that failed is no part of the history, and one to another key is none of this
      // object.
      if (all.empty())
        return name(read) +
               " returned a value that no successful or pending write gave this object";
      return name(read) + " was over before " + name(*all.front()) +
             ", the first write of this value, began";
    }
    // Look for an overwrite between the last write of the value and the start of the read.
    const RecordedOperation* last = nullptr;
    for (const RecordedOperation* writer : before) {
      if (!writer->known()) return "";
      if (last == nullptr || writer->returned > last->returned) last = writer;
    }
    for (const OperationIndex index : all_) {
      const RecordedOperation& other = history_.operations[index];
      if (!overwrites(other, read.result) || other.returned > read.called) continue;
      if (last != nullptr && other.called < last->returned) continue;
      const std::string completed = " had completed before the read began at " + when(read.invoked);
      if (last == nullptr) {
        return name(read) + " misses " + name(other) + ", which" + completed +
               (first_ == nil ? ", and which nothing had deleted"
                              : "; nothing had restored the initial value");
      }
      return name(read) + " is stale: " + name(*last) + " was the last write of this value, and " +
             name(other) + " came after that and" + completed;
    }
    return "";
  }

  // Gibbons and Korach: a value with one writer must be present from the first return to the last
  // call among its write and its reads.
  struct Zone {
    const RecordedOperation* first_over = nullptr;
    const RecordedOperation* last_begun = nullptr;
    bool unique = false;
    bool is_forward() const { return first_over->returned < last_begun->called; }
  };
  std::map<Word, Zone> zones() const {
    std::map<Word, Zone> zones;
    for (const RecordedOperation* op : core_) {
      const bool reads = op->action == Action::read;
      if (!reads && op->action != Action::write) continue;
      const Word word = reads ? op->result : op->argument;
      Zone& zone = zones[word];
      if (zone.first_over == nullptr) zone.unique = word != first_ && writers(word).size() == 1;
      if (zone.first_over == nullptr || op->returned < zone.first_over->returned) {
        zone.first_over = op;
      }
      if (zone.last_begun == nullptr || op->called > zone.last_begun->called) zone.last_begun = op;
    }
    return zones;
  }
  std::string of_zones() {
    const std::map<Word, Zone> all = zones();
    for (const auto& [word, held] : all) {
      if (!held.unique || !held.is_forward()) continue;
      for (const auto& [other_word, other] : all) {
        if (word == other_word || !other.unique) continue;
        const bool inside = held.first_over->returned < other.last_begun->called &&
                            other.first_over->returned < held.last_begun->called;
        if (!inside) continue;
        std::string because = name(*other.first_over);
        if (other.last_begun != other.first_over) because += " and " + name(*other.last_begun);
        return name(*held.last_begun) + " says that the value was still " + value(word) +
               ", as it was by the end of " + name(*held.first_over) +
               "; but in between it must have been " + value(other_word) + ", because of " +
               because;
      }
    }
    return "";
  }

  // --- Other objects -------------------------------------------------------------------------

  std::string of_queue() {
    const auto with = [&](Action action, Word word) {
      std::vector<const RecordedOperation*> found;
      for (const OperationIndex index : all_) {
        const RecordedOperation& op = history_.operations[index];
        const Word of = action == Action::enqueue ? op.argument : op.result;
        const bool seen = action == Action::enqueue || op.outcome == Observed::ok;
        if (op.action == action && seen && of == word) found.push_back(&op);
      }
      return found;
    };
    for (const RecordedOperation* op : core_) {
      if (op->action == Action::dequeue && op->outcome == Observed::refused) {
        const std::string sentence = of_nothing(*op);
        if (!sentence.empty()) return sentence;
      }
      if (op->action != Action::dequeue || op->outcome != Observed::ok) continue;
      const auto enqueues = with(Action::enqueue, op->result);
      const auto dequeues = with(Action::dequeue, op->result);
      // A value that was there from the start may be taken once more often than it was enqueued.
      const std::vector<Word> there = history_.values.elements(first_);
      if (std::find(there.begin(), there.end(), op->result) != there.end()) continue;
      if (enqueues.empty()) return name(*op) + " returned what nobody enqueued";
      if (enqueues.front()->called > op->returned) {
        return name(*op) + " was over before " + name(*enqueues.front()) + " began";
      }
      if (dequeues.size() > enqueues.size()) {
        return name(*dequeues[0]) + " and " + name(*dequeues[1]) + " both took " +
               value(op->result) + ", which was enqueued " +
               (enqueues.size() == 1 ? "once" : "less often");
      }
      for (const RecordedOperation* first : core_) {
        if (first->action != Action::enqueue || enqueues.size() != 1) continue;
        const auto taken = with(Action::dequeue, first->argument);
        const bool before = first->returned < enqueues.front()->called;
        if (before && taken.size() == 1 && op->returned < taken.front()->called) {
          return name(*first) + " was over before " + name(*enqueues.front()) + " began, but " +
                 name(*op) + " was over before " + name(*taken.front()) + " began";
        }
        if (before && !may_be_taken(first->argument, op->returned)) {
          return name(*op) + " took " + value(op->result) + ", but " + name(*first) +
                 " was over before " + name(*enqueues.front()) +
                 " began, and no dequeue that took " + value(first->argument) + " had begun by " +
                 when(op->ended);
        }
      }
    }
    return "";
  }

  // Whether a dequeue that took the value, or may have, began before that.
  bool may_be_taken(Word word, std::uint32_t before) const {
    return std::any_of(all_.begin(), all_.end(), [&](OperationIndex index) {
      const RecordedOperation& op = history_.operations[index];
      return op.action == Action::dequeue && op.called < before &&
             (!op.known() || (op.outcome == Observed::ok && op.result == word));
    });
  }

  // A dequeue that found nothing, although one value was there all the time.
  std::string of_nothing(const RecordedOperation& nothing) {
    for (const RecordedOperation* enqueue : core_) {
      if (enqueue->action != Action::enqueue || enqueue->returned > nothing.called) continue;
      if (may_be_taken(enqueue->argument, nothing.returned)) continue;
      return name(nothing) + " found nothing, but " + name(*enqueue) +
             " was over before it began, and no dequeue that took " + value(enqueue->argument) +
             " had begun by " + when(nothing.ended);
    }
    return "";
  }

  std::string of_lock() {
    for (const RecordedOperation* a : core_) {
      if (a->action != Action::acquire || a->outcome != Observed::ok) continue;
      for (const RecordedOperation* b : core_) {
        if (b == a || b->action != Action::acquire || b->outcome != Observed::ok) continue;
        if (a->returned > b->returned || a->owner == b->owner) continue;
        const bool released = std::any_of(all_.begin(), all_.end(), [&](OperationIndex index) {
          const RecordedOperation& op = history_.operations[index];
          return op.action == Action::release && op.owner == a->owner && op.called < b->returned &&
                 op.returned > a->called;
        });
        if (!released) {
          return name(*b) + " by " + value(b->owner) + " got the lock, but " + value(a->owner) +
                 " had it since " + name(*a) + " and had not begun to release it by " +
                 when(b->ended);
        }
      }
    }
    return model_ == Model::fenced_lock ? of_tokens() : "";
  }

  // Tokens count the grants from 1, or go on from the one before the history began.
  std::string of_tokens() {
    for (const RecordedOperation* a : core_) {
      if (a->action != Action::acquire || a->outcome != Observed::ok) continue;
      const Word before = std::max<Word>(holder_of(first_, history_.values).token, 0);
      Word most = before;
      for (const OperationIndex index : all_) {
        const RecordedOperation& op = history_.operations[index];
        const bool grants = op.action == Action::acquire && op.outcome != Observed::refused;
        most += grants && op.called < a->returned ? 1 : 0;
      }
      if (a->result > most) {
        return name(*a) + " was given token " + value(a->result) + ", but by " + when(a->ended) +
               " the lock can have been granted no more than " + std::to_string(most - before) +
               (most - before == 1 ? " time" : " times") +
               (before > 0 ? " after token " + std::to_string(before) : "");
      }
      for (const OperationIndex index : all_) {
        const RecordedOperation& b = history_.operations[index];
        const bool granted = b.action == Action::acquire && b.outcome == Observed::ok;
        if (granted && b.result == a->result && b.owner != a->owner) {
          return name(b) + " by " + value(b.owner) + " and " + name(*a) + " by " + value(a->owner) +
                 " were both given token " + value(a->result);
        }
      }
    }
    return "";
  }

  static Word sum_of(const RecordedOperation& read) { return read.result == nil ? 0 : read.result; }

  // Explains a read that the additions since `earlier` (or since the start) cannot account for.
  std::string of_sums(const RecordedOperation* earlier, const RecordedOperation& read) {
    if (earlier != nullptr && earlier->returned > read.called) return "";
    Word least = 0;
    Word most = 0;
    for (const OperationIndex index : all_) {
      const RecordedOperation& op = history_.operations[index];
      if (op.action != Action::add || op.called > read.returned) continue;
      if (earlier != nullptr && op.returned < earlier->called) continue;
      const bool certain = op.known() && op.returned < read.called &&
                           (earlier == nullptr || op.called > earlier->returned);
      if (certain || op.argument < 0) least += op.argument;
      if (certain || op.argument > 0) most += op.argument;
    }
    const Word first = first_ == nil ? 0 : first_;
    const Word before = earlier == nullptr ? first : sum_of(*earlier);
    if (sum_of(read) >= before + least && sum_of(read) <= before + most) return "";
    const std::string added =
        std::to_string(least) + (least == most ? "" : " to " + std::to_string(most));
    std::string sentence = name(read) + " is impossible: ";
    if (earlier == nullptr) {
      return sentence + (first == 0 ? "" : "it was " + std::to_string(first) + " at first, and ") +
             "the additions until then sum to " + added;
    }
    sentence +=
        name(*earlier) + " was over before it began, and the additions in between sum to " + added;
    return sentence;
  }

  std::string of_counter() {
    for (const RecordedOperation* read : core_) {
      if (read->action != Action::read) continue;
      for (const RecordedOperation* earlier : core_) {
        if (earlier == read || earlier->action != Action::read) continue;
        const std::string sentence = of_sums(earlier, *read);
        if (!sentence.empty()) return sentence;
      }
      const std::string sentence = of_sums(nullptr, *read);
      if (!sentence.empty()) return sentence;
    }
    return "";
  }

  std::string of_consensus() {
    for (const RecordedOperation* op : core_) {
      for (const RecordedOperation* other : core_) {
        if (op->result == other->result || other->returned > op->returned) continue;
        return name(*op) + " was told that " + value(op->result) + " is decided, and " +
               name(*other) + " had been told " + value(other->result);
      }
      if (first_ != nil && op->result != first_) {
        return name(*op) + " was told that " + value(op->result) + " is decided, but " +
               value(first_) + " was from the start";
      }
      const RecordedOperation* first = nullptr;
      for (const OperationIndex index : all_) {
        const RecordedOperation& each = history_.operations[index];
        if (each.argument == op->result && (first == nullptr || each.called < first->called)) {
          first = &each;
        }
      }
      if (first_ != nil) continue;
      if (first == nullptr) return name(*op) + " was told what nobody proposed";
      if (first->called > op->returned) {
        return name(*op) + " was over before " + name(*first) + ", the first of that value, began";
      }
    }
    return "";
  }

  // --- No pattern ----------------------------------------------------------------------------

  std::string by_states() {
    if (explanation_.stuck == never) return "no order of the operations explains it";
    std::string text = name(history_.operations[explanation_.stuck]) +
                       " cannot be explained by any order of the operations around it";
    if (explanation_.states.empty()) return text;
    text += "; before it the object could be ";
    for (std::size_t i = 0; i < explanation_.states.size(); ++i) {
      if (i > 0) text += i + 1 == explanation_.states.size() ? " or " : ", ";
      text += explanation_.states[i];
    }
    return text;
  }

  const History& history_;
  Model model_;
  Word first_;  // what the object held before all operations
  const OperationList& all_;
  const Explanation& explanation_;
  std::vector<const RecordedOperation*> core_;
  OperationList named_;
};

}  // namespace

Because reason(const History& history, Model model, const OperationList& all,
               const Explanation& explanation) {
  return Reason(history, model, all, explanation).find();
}

}  // namespace ballast::history
