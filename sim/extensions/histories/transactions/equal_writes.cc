#include "sim/extensions/histories/transactions/equal_writes.h"

#include <algorithm>
#include <set>

#include "sim/base/assert.h"

namespace ballast::history {

EqualWrites::EqualWrites(const TransactionHistory& history, TransactionModel model)
    : history_(history), model_(model), values_(history.values) {
  find_equal_writes();
  name_writes();
  if (is_list()) {
    find_ambiguous_elements();
  } else {
    for (const TransactionIndex each : history.indexes()) find_ambiguous_reads_of(each);
  }
  // Each assignment costs a copy of the history, and a whole check of it.
  constexpr std::size_t max_copied_micro_ops = 4'000'000;
  constexpr std::size_t max_assignments = 4096;
  const std::size_t limit = std::clamp<std::size_t>(
      max_copied_micro_ops / (history.micro_ops.size() + 1), 1, max_assignments);
  std::vector<Word> chosen;
  find_assignments(chosen, limit);
  // A violation must hold under every assignment, so some of them prove nothing.
  if (assignments_.size() > limit) assignments_.clear();
}

// A register's initial value counts like a write of that value.
void EqualWrites::find_equal_writes() {
  for (const TransactionIndex t : history_.indexes()) {
    const Transaction& transaction = history_.transactions[t];
    for (const MicroIndex i : history_.micro_indexes(transaction)) {
      const MicroOp& micro = history_.micro_ops[i];
      if (!micro.is_write) continue;
      const bool is_last =
          std::none_of(&micro + 1, history_.end_of(transaction),
                       [&](const MicroOp& m) { return m.is_write && m.key == micro.key; });
      equal_writes_[{micro.key, micro.value}].push_back({t, i, nil, is_last});
    }
  }
  std::erase_if(equal_writes_, [this](const auto& each) {
    const auto& [value, writes] = each;
    const bool is_initial = !is_list() && history_.initially(value.first) == value.second;
    return writes.size() == 1 && !is_initial;
  });
}

// Users read these names in the report. Primes keep one apart from all other values.
void EqualWrites::name_writes() {
  std::set<Word> taken;
  for (const MicroOp& micro : history_.micro_ops) taken.insert(micro.value);
  for (auto& [value, writes] : equal_writes_) {
    for (Write& write : writes) {
      const Transaction& writer = history_.transactions[write.transaction];
      std::string name = values_.plain(value.second) + " of ";
      name += writer.line > 0 ? "line " + std::to_string(writer.line)
                              : say_process(writer.process, history_.values);
      write.name = values_.text(name);
      while (!taken.insert(write.name).second) write.name = values_.text(name += "'");
    }
  }
}

// A read of an aborted or an intermediate write is an anomaly by itself, and so is a read of the
// reader's own later write. Those are candidates only if there is no better one. For example, if T1
// has aborted in the header's example, T3 has seen T2: nobody may claim the anomaly G1a there.
std::vector<Word> EqualWrites::candidates_for(const KeyAndValue& value,
                                              TransactionIndex reader) const {
  std::vector<Word> legal;
  std::vector<Word> uncommitted;
  std::vector<Word> own;
  if (!is_list() && history_.initially(value.first) == value.second) legal.push_back(value.second);
  for (const Write& write : equal_writes_.at(value)) {
    const bool is_aborted = history_.transactions[write.transaction].fate == Fate::aborted;
    const bool is_legal = !is_aborted && (write.is_last || is_list());
    (write.transaction == reader ? own : is_legal ? legal : uncommitted).push_back(write.name);
  }
  return !legal.empty() ? legal : !uncommitted.empty() ? uncommitted : own;
}

// A read that repeats the value of its transaction's previous access to the key is no new choice.
// After `write x 5` it has seen that write, and after `read x 5` it has seen what that read has.
void EqualWrites::find_ambiguous_reads_of(TransactionIndex reader) {
  const Transaction& transaction = history_.transactions[reader];
  if (transaction.fate != Fate::committed) return;
  const auto first_own = std::ssize(ambiguities_);
  std::map<KeyIndex, MicroIndex> last_access;
  for (const MicroIndex i : history_.micro_indexes(transaction)) {
    const MicroOp& read = history_.micro_ops[i];
    const MicroIndex previous = std::exchange(last_access[read.key], i);
    const KeyAndValue value{read.key, read.value};
    if (read.is_write || !equal_writes_.contains(value)) continue;
    if (!previous.exists() || history_.micro_ops[previous].value != read.value) {
      ambiguities_.push_back({value, candidates_for(value, reader), {i}});
    } else if (history_.micro_ops[previous].is_write) {
      const auto own = std::ranges::find(equal_writes_.at(value), previous, &Write::micro);
      ambiguities_.push_back({value, {own->name}, {i}});
    } else {
      const auto same =
          std::find_if(ambiguities_.begin() + first_own, ambiguities_.end(),
                       [&](const Ambiguity& each) { return each.reads.back() == previous; });
      SIM_ASSERT(same != ambiguities_.end(), "the previous read of this value was ambiguous too");
      same->reads.push_back(i);
    }
  }
}

// All reads of a list are prefixes of the longest, so its elements are the only choices.
void EqualWrites::find_ambiguous_elements() {
  for (const Transaction& transaction : history_.transactions) {
    if (transaction.fate != Fate::committed) continue;
    for (const MicroIndex i : history_.micro_indexes(transaction)) {
      const MicroOp& micro = history_.micro_ops[i];
      if (micro.is_write) continue;
      std::vector<Word> read = history_.values.elements(micro.value);
      std::vector<Word>& longest = longest_lists_[micro.key];
      if (read.size() > longest.size()) longest = std::move(read);
    }
  }
  for (const auto& [key, list] : longest_lists_) {
    const std::size_t initial = history_.values.elements(history_.initially(key)).size();
    for (std::size_t place = initial; place < list.size(); ++place) {
      const KeyAndValue value{key, list[place]};
      if (equal_writes_.contains(value))
        ambiguities_.push_back({value, candidates_for(value, /*reader=*/{}), {}, place});
    }
  }
}

// Extends the choices in every way, until there are more assignments than the limit. Each append
// puts one element into its list, so it is chosen at most once. If a list has an element more often
// than it was appended, as [5 5 5] after two appends, a name repeats, and the check reports the
// duplicate.
void EqualWrites::find_assignments(std::vector<Word>& chosen, std::size_t limit) {
  if (assignments_.size() > limit) return;
  if (chosen.size() == ambiguities_.size()) return assignments_.push_back(chosen);
  const std::vector<Word>& all = ambiguities_[chosen.size()].candidates;
  SIM_ASSERT(!all.empty(), "an ambiguous value has a write");
  std::vector<Word> candidates = all;
  if (is_list())
    std::erase_if(candidates, [&](Word each) { return std::ranges::count(chosen, each) > 0; });
  if (candidates.empty()) candidates = {all.front()};
  for (const Word candidate : candidates) {
    chosen.push_back(candidate);
    find_assignments(chosen, limit);
    chosen.pop_back();
  }
}

TransactionHistory EqualWrites::told_apart(std::size_t assignment) const {
  TransactionHistory history = history_;
  history.values = values_;
  for (const auto& [value, writes] : equal_writes_) {
    for (const Write& write : writes) history.micro_ops[write.micro].value = write.name;
  }
  std::map<KeyIndex, std::vector<Word>> lists = longest_lists_;
  for (std::size_t i = 0; i < ambiguities_.size(); ++i) {
    const Ambiguity& ambiguity = ambiguities_[i];
    const Word name = assignments_[assignment][i];
    for (const MicroIndex read : ambiguity.reads) history.micro_ops[read].value = name;
    if (is_list()) lists[ambiguity.value.first][ambiguity.place] = name;
  }
  // Each read of a list becomes the prefix of the same length of the renamed list.
  for (const auto& [key, list] : lists) {
    std::vector<Word> prefixes{nil};
    for (const Word element : list)
      prefixes.push_back(history.values.extended(prefixes.back(), element));
    for (MicroOp& micro : history.micro_ops) {
      if (micro.is_write || micro.key != key) continue;
      const std::size_t length = history_.values.elements(micro.value).size();
      SIM_ASSERT(length < prefixes.size(), "no read is longer than the longest");
      micro.value = prefixes[length];
    }
  }
  return history;
}

}  // namespace ballast::history
