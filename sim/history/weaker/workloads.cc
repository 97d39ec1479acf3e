// Jepsen's checkers for the workloads bank, long-fork and set-full. These need no order of all
// operations, so they suit weaker stores and very long histories.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/history/weaker/reads_from.h"

namespace ballast::history {
namespace {

bool is_number(Word w) { return w != nil && !Values::is_text(w) && !Values::is_list(w); }

// --- Bank --------------------------------------------------------------------------------------

// Transfers move money between accounts, so that every read shows the same total.
class Bank {
 public:
  Bank(const History& history, const OperationList& operations)
      : history_(history), object_(history.operations[operations.front()].object) {
    for (const OperationIndex i : operations) {
      const RecordedOperation& op = history.operations[i];
      if (op.action == Action::read && op.outcome == Observed::ok) reads_.push_back(i);
    }
    const Word first = history.initial_of(operations);
    if (is_number(first)) total_ = first;
    if (Values::is_list(first)) {
      total_ = 0;
      for (const Account& each : accounts_in(first)) {
        known_.insert(each.name);
        if (is_number(each.balance)) total_ += each.balance;
      }
    }
  }

  void judge(ConsistencyVerdict& verdict) {
    if (reads_.empty())
      verdict.unchecked.push_back(of_key(history_, object_) + "no read succeeded");
    if (total_ == nil) find_total();
    for (const OperationIndex i : reads_) {
      const std::string wrong = error_in(i);
      if (wrong.empty()) continue;
      OperationList both{i};
      if (shows_total_ != never && shows_total_ != i) both.push_back(shows_total_);
      sort_indexes(both);
      add_breach(verdict,
                 {object_, both, of_key(history_, object_) + with_process(history_, i) + wrong});
    }
  }

 private:
  struct Account {
    Word name = nil;
    Word balance = nil;
  };

  // A map of balances, or a list of them.
  std::vector<Account> accounts_in(Word balances) const {
    std::vector<Account> accounts;
    for (const Word each : history_.values.elements(balances)) {
      const std::vector<Word> pair = history_.values.elements(each);
      const auto place = static_cast<Word>(accounts.size());
      const bool is_pair = Values::is_list(each) && pair.size() == 2;  // and not two characters
      accounts.push_back(is_pair ? Account{pair[0], pair[1]} : Account{place, each});
    }
    return accounts;
  }
  Word sum_of(OperationIndex read) const {
    Word sum = 0;
    for (const Account& each : accounts_in(history_.operations[read].result)) {
      if (is_number(each.balance)) sum += each.balance;
    }
    return sum;
  }

  // Without --initial, assume the total that most reads show.
  void find_total() {
    std::map<Word, std::uint32_t> votes;
    for (const OperationIndex i : reads_) ++votes[sum_of(i)];
    std::uint32_t most = 0;
    for (const OperationIndex i : reads_) {
      if (votes[sum_of(i)] <= most) continue;
      most = votes[sum_of(i)];
      total_ = sum_of(i);
      shows_total_ = i;
    }
  }

  std::string error_in(OperationIndex read) const {
    std::set<Word> shown;
    for (const Account& each : accounts_in(history_.operations[read].result)) {
      const std::string account = "account " + history_.values.plain(each.name);
      if (!shown.insert(each.name).second) return " shows " + account + " twice";
      if (!known_.empty() && known_.count(each.name) == 0)
        return " shows " + account + ", which does not exist";
      if (!is_number(each.balance)) return " shows no balance of " + account;
    }
    const Word sum = sum_of(read);
    if (sum != total_) {
      return " shows " + std::to_string(sum) + " in all, but " +
             (shows_total_ == never
                  ? "there were " + std::to_string(total_) + " from the start"
                  : with_process(history_, shows_total_) + " shows " + std::to_string(total_));
    }
    for (const Account& each : accounts_in(history_.operations[read].result)) {
      if (each.balance < 0) {
        return " shows " + std::to_string(each.balance) + " in account " +
               history_.values.plain(each.name) + ", and no transfer may take more than there is";
      }
    }
    return "";
  }

  const History& history_;
  std::uint32_t object_;
  OperationList reads_;
  Word total_ = nil;
  OperationIndex shows_total_;  // the read that gave the total, if any
  std::set<Word> known_;        // accounts, if --initial names them
};

// --- Long fork ---------------------------------------------------------------------------------

// Each register is written once, so that reads of the same registers can be ordered: each has all
// that an earlier one has. Parallel snapshot isolation lets two writes be seen in either order.
class LongFork {
 public:
  LongFork(const History& history, const OperationList& operations)
      : history_(history), operations_(operations) {
    for (const Word pair : history.values.elements(history.initial_of(operations))) {
      const std::vector<Word> both = history.values.elements(pair);
      initial_[both[0]] = both[1];
    }
  }

  void judge(ConsistencyVerdict& verdict) {
    const std::uint32_t object = history_.operations[operations_.front()].object;
    const auto doubt = [&](const std::string& why) {
      verdict.unchecked.push_back(of_key(history_, object) + why);
    };
    std::set<Word> written;
    for (const OperationIndex i : operations_) {
      for (const Access& each : accesses(i)) {
        if (!each.is_write || written.insert(each.key).second) continue;
        return doubt("register " + history_.values.plain(each.key) +
                     " is written more than once, so that reads cannot be ordered");
      }
    }
    // Keep only one of several identical reads.
    std::map<std::vector<Word>, std::map<std::vector<Word>, OperationIndex>> groups;
    for (const OperationIndex i : operations_) {
      const RecordedOperation& op = history_.operations[i];
      const std::vector<Access> all = accesses(i);
      const bool reads =
          std::none_of(all.begin(), all.end(), [](const Access& each) { return each.is_write; });
      if (!reads || all.empty() || !op.known()) continue;
      std::map<Word, Word> seen;
      for (const Access& each : all)
        seen[each.key] = each.value == initial_of(each.key) ? nil : each.value;
      std::vector<Word> keys;
      std::vector<Word> values;
      for (const auto& [key, value] : seen) {
        keys.push_back(key);
        values.push_back(value);
      }
      groups[keys].emplace(values, i);
    }
    if (groups.empty()) doubt("no transaction that only reads succeeded");
    for (const auto& [keys, reads] : groups) {
      for (auto a = reads.begin(); a != reads.end(); ++a) {
        for (auto b = std::next(a); b != reads.end(); ++b) compare(object, keys, *a, *b, verdict);
      }
    }
  }

 private:
  using Seen = std::pair<const std::vector<Word>, OperationIndex>;

  std::vector<Access> accesses(OperationIndex i) const {
    return accesses_of(history_.operations[i].argument, history_.values);
  }
  Word initial_of(Word key) const {
    auto at = initial_.find(key);
    if (at == initial_.end()) at = initial_.find(nil);
    return at == initial_.end() ? nil : at->second;
  }

  void compare(std::uint32_t object, const std::vector<Word>& keys, const Seen& a, const Seen& b,
               ConsistencyVerdict& verdict) const {
    std::size_t only_a = keys.size();
    std::size_t only_b = keys.size();
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (a.first[i] == b.first[i]) continue;
      if (a.first[i] != nil && b.first[i] != nil) {
        verdict.unchecked.push_back(of_key(history_, object) + "register " +
                                    history_.values.plain(keys[i]) +
                                    " had more than one value, so that reads cannot be ordered");
        return;
      }
      (a.first[i] != nil ? only_a : only_b) = i;
    }
    if (only_a == keys.size() || only_b == keys.size()) return;
    OperationList both{a.second, b.second};
    sort_indexes(both);
    add_breach(verdict, {object, both,
                         of_key(history_, object) + with_process(history_, a.second) +
                             " saw the write of " + history_.values.plain(keys[only_a]) +
                             " and not that of " + history_.values.plain(keys[only_b]) + ", but " +
                             with_process(history_, b.second) + " saw them the other way round"});
  }

  const History& history_;
  const OperationList& operations_;
  std::map<Word, Word> initial_;
};

// --- Sets --------------------------------------------------------------------------------------

// An element is known once its add, or a read that contains it, has returned. The element is lost
// if the last read began after that and lacks it. No read may have an element twice.
class FullSet {
 public:
  FullSet(const History& history, const OperationList& operations)
      : history_(history), operations_(operations) {
    for (const OperationIndex i : operations) {
      const RecordedOperation& op = history.operations[i];
      if (op.action == Action::read && op.outcome == Observed::ok) reads_.push_back(i);
    }
    sort_by(reads_, [&](OperationIndex each) { return history.operations[each].returned; });
    latest_ = reads_;
    for (std::size_t i = latest_.size(); i-- > 1;) {
      if (history.operations[latest_[i]].called > history.operations[latest_[i - 1]].called) {
        latest_[i - 1] = latest_[i];
      }
    }
  }

  void judge(ConsistencyVerdict& verdict) {
    for (const OperationIndex i : operations_) {
      const RecordedOperation& op = history_.operations[i];
      if (op.action != Action::add) continue;
      Element& element = elements_[op.argument];
      if (element.add == never) element.add = i;
      if (op.known()) know(element, i);
    }
    for (const Word each : history_.values.elements(history_.initial_of(operations_))) {
      elements_[each].was_there = true;
    }
    for (const OperationIndex read : reads_) {
      for (const Word each : history_.values.elements(history_.operations[read].result)) {
        Element& element = elements_[each];
        if (std::exchange(element.last_in, read) == read) {
          report_duplicate(verdict, each, read);
          break;
        }
        know(element, read);
      }
    }
    std::size_t stable = 0;
    for (const auto& [word, element] : elements_) {
      if (!element.add.exists() && !element.was_there) continue;
      const OperationIndex read = last_read_after(element);
      if (read == never) continue;
      if (has(read, word)) {
        ++stable;
      } else if (element.was_there) {
        lose(verdict, word, read, "it was there from the start", {read});
      } else if (element.known != never &&
                 history_.operations[element.known].returned < history_.operations[read].called) {
        lose(verdict, word, read, with_process(history_, element.known) + " had returned before",
             {element.known, read});
      }
    }
    if (stable == 0 && verdict.breach_count == 0) {
      verdict.unchecked.push_back(
          of_key(history_, history_.operations[operations_.front()].object) +
          "no element was read after it had been added");
    }
  }

 private:
  struct Element {
    OperationIndex add;      // the first
    OperationIndex known;    // the first operation to confirm the element
    OperationIndex last_in;  // the last read so far that has it
    bool was_there = false;
  };

  void know(Element& element, OperationIndex by) const {
    const auto& all = history_.operations;
    if (element.known == never || all[by].returned < all[element.known].returned) {
      element.known = by;
    }
  }

  // Returns the read that began last among those that returned after the add was called.
  OperationIndex last_read_after(const Element& element) const {
    const std::uint32_t asked = element.was_there ? 0 : history_.operations[element.add].called;
    const auto at = std::partition_point(reads_.begin(), reads_.end(), [&](OperationIndex read) {
      return history_.operations[read].returned < asked;
    });
    return at == reads_.end() ? OperationIndex{}
                              : latest_[static_cast<std::size_t>(at - reads_.begin())];
  }

  bool has(OperationIndex read, Word element) {
    if (read != sorted_read_) {
      sorted_read_ = read;
      sorted_ = history_.values.elements(history_.operations[read].result);
      sort_ascending(sorted_);
    }
    return std::binary_search(sorted_.begin(), sorted_.end(), element);
  }

  void report_duplicate(ConsistencyVerdict& verdict, Word element, OperationIndex read) const {
    const std::uint32_t object = history_.operations[read].object;
    add_breach(verdict, {object,
                         {read},
                         of_key(history_, object) + with_process(history_, read) + " has " +
                             history_.values.say(element) + " twice, which no set can"});
  }

  void lose(ConsistencyVerdict& verdict, Word element, OperationIndex read, const std::string& why,
            OperationList operations) const {
    const std::uint32_t object = history_.operations[read].object;
    sort_indexes(operations);
    const RecordedOperation& op = history_.operations[read];
    add_breach(verdict,
               {object, std::move(operations),
                of_key(history_, object) + history_.values.say(element) +
                    " is lost: " + say_process(op.process, history_.values) + "'s read of " +
                    say_time(history_, op.invoked) + ", the last one, lacks it, but " + why});
  }

  const History& history_;
  const OperationList& operations_;
  OperationList reads_;   // as they returned
  OperationList latest_;  // for each suffix of reads_: the last to begin
  std::map<Word, Element> elements_;
  OperationIndex sorted_read_;
  std::vector<Word> sorted_;
};

}  // namespace

ConsistencyVerdict judge_workload(const History& history, Model model) {
  ConsistencyVerdict verdict;
  for (const OperationList& operations : by_object(history)) {
    if (operations.empty()) continue;
    if (model == Model::bank) Bank(history, operations).judge(verdict);
    if (model == Model::long_fork) LongFork(history, operations).judge(verdict);
    if (model == Model::set_full) FullSet(history, operations).judge(verdict);
  }
  conclude(verdict);
  return verdict;
}

}  // namespace ballast::history
