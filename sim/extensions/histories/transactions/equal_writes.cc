#include "sim/extensions/histories/transactions/equal_writes.h"

#include <algorithm>

namespace ballast::history {

EqualWrites::EqualWrites(const TransactionHistory& history, TransactionModel model)
    : history_(history), model_(model), values_(history.values) {
  constexpr std::size_t max_copied = 4'000'000;  // micro-operations of all ways
  constexpr std::size_t max_tried = 4096;
  max_ways_ = std::clamp<std::size_t>(max_copied / (history.micro_ops.size() + 1), 1, max_tried);
  find_writes();
  if (is_list()) {
    open_lists();
  } else {
    for (std::uint32_t t = 0; t < history.transactions.size(); ++t) open_registers(t);
  }
  std::vector<Word> chosen;
  find_ways(chosen);
  if (ways_.size() > max_ways_) ways_.clear();
}

void EqualWrites::find_writes() {
  for (std::uint32_t t = 0; t < history_.transactions.size(); ++t) {
    const Transaction& transaction = history_.transactions[t];
    for (std::uint32_t i = transaction.first; i < transaction.first + transaction.count; ++i) {
      const MicroOp& micro = history_.micro_ops[i];
      taken_.insert(micro.value);
      if (!micro.is_write) continue;
      const bool last =
          std::none_of(&micro + 1, history_.end_of(transaction),
                       [&](const MicroOp& m) { return m.is_write && m.key == micro.key; });
      writes_[{micro.key, micro.value}].push_back({t, i, nil, last});
    }
  }
  std::erase_if(writes_, [this](const auto& each) {
    const auto& [value, writes] = each;
    const bool was_there = !is_list() && history_.initially(value.first) == value.second;
    return writes.size() == 1 && !was_there;
  });
  for (auto& [value, writes] : writes_) {
    for (Write& write : writes) {
      write.name =
          name_for(history_.micro_ops[write.micro], history_.transactions[write.transaction]);
    }
  }
}

Word EqualWrites::name_for(const MicroOp& micro, const Transaction& transaction) {
  std::string name = values_.plain(micro.value) + " of ";
  name += transaction.line > 0 ? "line " + std::to_string(transaction.line)
                               : say_process(transaction.process, history_.values);
  Word word = values_.text(name);
  while (!taken_.insert(word).second) word = values_.text(name += "'");
  return word;
}

// Prefers legal sources of a read. Falls back to aborted or intermediate writes, and last to the
// reader's own writes.
std::vector<Word> EqualWrites::candidates_for(const Value& value, std::uint32_t reader) const {
  std::vector<Word> good;
  std::vector<Word> bad;
  std::vector<Word> own;
  if (!is_list() && history_.initially(value.first) == value.second) good.push_back(value.second);
  for (const Write& write : writes_.at(value)) {
    const bool aborted = history_.transactions[write.transaction].fate == Fate::aborted;
    const bool is_good = !aborted && (write.last || is_list());
    (write.transaction == reader ? own : is_good ? good : bad).push_back(write.name);
  }
  return !good.empty() ? good : !bad.empty() ? bad : own;
}

void EqualWrites::open_registers(std::uint32_t reader) {
  const Transaction& transaction = history_.transactions[reader];
  if (transaction.fate != Fate::committed) return;
  const std::size_t before = open_.size();
  for (std::uint32_t i = transaction.first; i < transaction.first + transaction.count; ++i) {
    const MicroOp& read = history_.micro_ops[i];
    const Value value{read.key, read.value};
    if (read.is_write || !writes_.contains(value)) continue;
    // The transaction itself may have read or written it just before.
    std::uint32_t last = i;
    while (last > transaction.first && history_.micro_ops[last - 1].key != read.key) --last;
    const bool knows = last > transaction.first && history_.micro_ops[last - 1].value == read.value;
    if (knows && history_.micro_ops[last - 1].is_write) {
      const std::vector<Write>& writes = writes_.at(value);
      const auto own = std::find_if(writes.begin(), writes.end(),
                                    [&](const Write& write) { return write.micro == last - 1; });
      open_.push_back({value, {own->name}, {i}, 0});
      continue;
    }
    const auto same = std::find_if(open_.begin() + static_cast<std::ptrdiff_t>(before), open_.end(),
                                   [&](const Open& open) { return open.reads.back() == last - 1; });
    if (knows && same != open_.end()) {
      same->reads.push_back(i);
    } else {
      open_.push_back({value, candidates_for(value, reader), {i}, 0});
    }
  }
}

void EqualWrites::open_lists() {
  for (const Transaction& transaction : history_.transactions) {
    if (transaction.fate != Fate::committed) continue;
    for (const MicroOp* m = history_.begin_of(transaction); m != history_.end_of(transaction);
         ++m) {
      if (m->is_write) continue;
      std::vector<Word> read = history_.values.elements(m->value);
      std::vector<Word>& longest = lists_[m->key];
      if (read.size() > longest.size()) longest = std::move(read);
    }
  }
  for (const auto& [key, list] : lists_) {
    const std::size_t initial = history_.values.elements(history_.initially(key)).size();
    for (std::size_t place = initial; place < list.size(); ++place) {
      const Value value{key, list[place]};
      if (!writes_.contains(value)) continue;
      const auto nobody = static_cast<std::uint32_t>(history_.transactions.size());
      open_.push_back({value, candidates_for(value, nobody), {}, place});
    }
  }
}

// An element of a list is there once for each time that it was appended.
void EqualWrites::find_ways(std::vector<Word>& chosen) {
  if (ways_.size() > max_ways_) return;
  if (chosen.size() == open_.size()) return ways_.push_back(chosen);
  const std::vector<Word>& candidates = open_[chosen.size()].candidates;
  bool any = false;
  for (const Word candidate : candidates) {
    const bool used =
        is_list() && std::find(chosen.begin(), chosen.end(), candidate) != chosen.end();
    if (used) continue;
    any = true;
    chosen.push_back(candidate);
    find_ways(chosen);
    chosen.pop_back();
  }
  if (any) return;
  chosen.push_back(candidates.front());
  find_ways(chosen);
  chosen.pop_back();
}

TransactionHistory EqualWrites::told_apart(std::size_t way) const {
  TransactionHistory history = history_;
  history.values = values_;
  for (const auto& [value, writes] : writes_) {
    for (const Write& write : writes) history.micro_ops[write.micro].value = write.name;
  }
  std::map<std::uint32_t, std::vector<Word>> lists = lists_;
  for (std::size_t i = 0; i < open_.size(); ++i) {
    for (const std::uint32_t read : open_[i].reads) history.micro_ops[read].value = ways_[way][i];
    if (is_list()) lists[open_[i].value.first][open_[i].place] = ways_[way][i];
  }
  for (const auto& [key, list] : lists) {
    std::vector<Word> beginnings{nil};
    for (const Word element : list) {
      beginnings.push_back(history.values.extended(beginnings.back(), element));
    }
    for (MicroOp& micro : history.micro_ops) {
      if (micro.is_write || micro.key != key) continue;
      micro.value = beginnings[history_.values.elements(micro.value).size()];
    }
  }
  return history;
}

}  // namespace ballast::history
