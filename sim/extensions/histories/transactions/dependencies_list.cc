// Lists to which transactions append: each read tells the order of all the writes before it.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {

// Lists are numbered after the shorter ones that they continue.
void Dependencies::measure_lists() {
  const Values& values = history_.values;
  length_.resize(values.size());
  for (std::size_t i = 0; i < length_.size(); ++i) {
    const Word parent = values.parent(Values::list_of(i));
    length_[i] = 1 + (parent == nil ? 0 : length_[Values::number(parent)]);
  }
}

void Dependencies::find_paths() {
  std::vector<Word> longest(history_.keys.size(), nil);
  for (const KeyIndex key : history_.key_indexes()) longest[key] = history_.initially(key);
  paths_.resize(history_.keys.size());
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (micro->is_write || length_of(micro->value) <= length_of(longest[micro->key])) continue;
      if (!begins_as_key(*micro)) continue;
      longest[micro->key] = micro->value;
      paths_[micro->key].reader = t;
    }
  }
  first_aborted_.resize(history_.keys.size(), none);
  for (const KeyIndex key : history_.key_indexes()) {
    Path& path = paths_[key];
    path.begin = static_cast<std::uint32_t>(path_list_.size());
    path.length = length_of(longest[key]);
    path_list_.resize(path_list_.size() + path.length);
    path_write_.resize(path_list_.size());
    const std::uint32_t initial = length_of(history_.initially(key));
    Word list = longest[key];
    for (std::uint32_t place = path.length; place > 0; --place) {
      const bool written = place > initial;
      const WriteIndex write = written ? find_write(key, history_.values.last(list)) : WriteIndex{};
      path_list_[path.begin + place - 1] = list;
      path_write_[path.begin + place - 1] = write;
      if (write.exists() && aborted(write)) first_aborted_[key] = place - 1;
      list = history_.values.parent(list);
    }
    for (std::uint32_t place = initial; place < path.length; ++place) {
      const WriteIndex write = path_write_[path.begin + place];
      const Word element = history_.values.last(path_list_[path.begin + place]);
      const std::string what = history_.values.say(element);
      if (!write.exists()) {
        add(AnomalyKind::garbage_read, {path.reader},
            "T1 saw " + what + " in key " + history_.keys[key] + ", which nobody wrote");
      } else if (writes_[write].place != none && writes_[write].ambiguous) {
        path_write_[path.begin + place] = {};  // it was appended several times
      } else if (writes_[write].place != none) {
        add(AnomalyKind::duplicate_elements, {path.reader},
            "T1 saw " + what + " in key " + history_.keys[key] + " twice, in places " +
                std::to_string(writes_[write].place + 1) + " and " + std::to_string(place + 1));
        path_write_[path.begin + place] = {};
      } else {
        writes_[write].place = place;
        writes_[write].observed = true;
      }
    }
  }
}

// The values that a transaction appended are in the list in the order of its appends.
void Dependencies::check_order_of_own() {
  for (const KeyIndex key : history_.key_indexes()) {
    for (std::size_t i = 1; i < by_key_[key].size(); ++i) {
      const Write& first = writes_[by_key_[key][i - 1]];
      const Write& second = writes_[by_key_[key][i]];
      const bool fits = first.transaction != second.transaction || second.place == none ||
                        first.place < second.place || first.ambiguous || second.ambiguous;
      if (fits) continue;
      add(AnomalyKind::incompatible_order, {paths_[key].reader, second.transaction},
          "T1 saw " + history_.values.say(second.value) + " in key " + history_.keys[key] +
              ", but not before it the " + history_.values.say(first.value) +
              " that T2 had appended first");
    }
  }
}

// Whether the list that was read begins with what its key held from the start.
bool Dependencies::begins_as_key(const MicroOp& micro) const {
  const Word initial = history_.initially(micro.key);
  if (initial == nil) return true;
  Word list = micro.value;
  while (length_of(list) > length_of(initial)) list = history_.values.parent(list);
  return list == initial;
}

bool Dependencies::on_path(KeyIndex key, Word list) const {
  const std::uint32_t length = length_of(list);
  return length == 0 ||
         (length <= paths_[key].length && path_list_[paths_[key].begin + length - 1] == list);
}

// Whether the list that was read of the key has the element of that write.
bool Dependencies::holds(KeyIndex key, Word list, WriteIndex write) const {
  if (on_path(key, list)) return writes_[write].place < length_of(list);
  const std::uint32_t initial = length_of(history_.initially(key));
  while (length_of(list) > initial && history_.values.last(list) != writes_[write].value) {
    list = history_.values.parent(list);
  }
  return length_of(list) > initial;
}

void Dependencies::walk_paths() {
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (!micro->is_write) check_list_read(t, micro);
    }
  }
}

void Dependencies::check_list_read(TransactionIndex t, const MicroOp* micro) {
  const Path& path = paths_[micro->key];
  if (!begins_as_key(*micro)) {
    return add(AnomalyKind::garbage_read, {t},
               "T1 read key " + history_.keys[micro->key] + " as " +
                   history_.values.say(micro->value) + ", without the " +
                   history_.values.say(history_.initially(micro->key)) +
                   " that it held from the start");
  }
  if (micro->value == nil) return;
  if (!on_path(micro->key, micro->value)) return check_fork(t, micro);
  const std::uint32_t length = length_of(micro->value);
  const std::uint32_t bad = first_aborted_[micro->key];
  if (bad < length) observe(t, path_write_[path.begin + bad], false);
  const WriteIndex last = path_write_[path.begin + length - 1];
  if (last.exists() && !aborted(last)) observe(t, last, true);
}

void Dependencies::check_fork(TransactionIndex t, const MicroOp* micro) {
  Path& path = paths_[micro->key];
  path.forked = true;
  const bool alone = path.reader == t;
  add(AnomalyKind::incompatible_order, alone ? std::vector{t} : std::vector{path.reader, t},
      "of key " + history_.keys[micro->key] + " T1 read " +
          history_.values.say(path_list_[path.begin + path.length - 1]) +
          (alone ? " and " : " and T2 ") + history_.values.say(micro->value) +
          ": neither begins with the other");
  std::vector<Word> seen;
  for (Word list = micro->value; list != nil && !on_path(micro->key, list);
       list = history_.values.parent(list)) {
    const Word element = history_.values.last(list);
    const WriteIndex write = find_write(micro->key, element);
    if (!write.exists()) {
      add(AnomalyKind::garbage_read, {t},
          "T1 saw " + history_.values.say(element) + " in key " + history_.keys[micro->key] +
              ", which nobody wrote");
    } else {
      observe(t, write, list == micro->value);
    }
    seen.push_back(element);
  }
  sort_ascending(seen);
  const auto twice = std::adjacent_find(seen.begin(), seen.end(), [&](Word a, Word b) {
    const WriteIndex write = find_write(micro->key, a);
    return a == b && (!write.exists() || !writes_[write].ambiguous);
  });
  if (twice != seen.end()) {
    add(AnomalyKind::duplicate_elements, {t},
        "T1 saw " + history_.values.say(*twice) + " in key " + history_.keys[micro->key] +
            " twice");
  }
}

// Returns the last write in the list that is unambiguous and not aborted.
Dependencies::WriteIndex Dependencies::last_usable(KeyIndex key, Word list) const {
  const Word initial = history_.initially(key);
  for (; list != nil && list != initial; list = history_.values.parent(list)) {
    const WriteIndex write = find_write(key, history_.values.last(list));
    if (usable(write)) return write;
  }
  return {};
}

// The place of the next write that is known to have taken effect.
std::uint32_t Dependencies::next_on_path(KeyIndex key, std::uint32_t place) const {
  const Path& path = paths_[key];
  while (place < path.length && !usable(path_write_[path.begin + place])) ++place;
  return place;
}

// Returns the place of the next write after the list, skipping the transaction that wrote its last
// element. An intermediate read has no anti-dependency on that writer.
std::uint32_t Dependencies::next_of_others(KeyIndex key, Word list) const {
  const std::uint32_t length = length_of(list);
  TransactionIndex last;
  if (length > 0) {
    const WriteIndex write = path_write_[paths_[key].begin + length - 1];
    if (write.exists()) last = writes_[write].transaction;
  }
  std::uint32_t next = next_on_path(key, length);
  while (next < paths_[key].length && writer_at(key, next) == last) {
    next = next_on_path(key, next + 1);
  }
  return next;
}

void Dependencies::link_lists() {
  ByIndex<KeyIndex, TransactionList> last_readers(paths_.size());
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (micro->is_write || repeats(transaction(t), micro)) continue;
      const KeyIndex key = micro->key;
      const WriteIndex write = last_usable(key, micro->value);
      if (write.exists()) link(writes_[write].transaction, t, wr);
      if (!external(transaction(t), micro) || !on_path(key, micro->value)) continue;
      const std::uint32_t next = next_of_others(key, micro->value);
      if (next == paths_[key].length) {
        last_readers[key].push_back(t);
      } else {
        link(t, writer_at(key, next), rw);
      }
    }
  }
  for (const KeyIndex key : history_.key_indexes()) {
    TransactionIndex last;
    for (std::uint32_t place = next_on_path(key, 0); place < paths_[key].length;
         place = next_on_path(key, place + 1)) {
      if (last.exists()) link(last, writer_at(key, place), ww);
      last = writer_at(key, place);
    }
    if (paths_[key].forked) continue;
    // A write that happened but was never read follows the longest list.
    TransactionList unseen;
    for (const WriteIndex write : by_key_[key]) {
      const TransactionIndex writer = writes_[write].transaction;
      if (writes_[write].observed || !usable(write) || !happened_[writer]) continue;
      unseen.push_back(writer);
      const bool told = transaction(writer).fate == Fate::committed;
      if (last.exists()) link(last, writer, told ? ww : ww_later);
    }
    if (unseen.empty()) continue;
    link_all(last_readers[key], unseen);
    unseen.erase(std::unique(unseen.begin(), unseen.end()), unseen.end());
    if (unseen.size() < 2) continue;
    loose_.push_back({key, {}});
    for (const TransactionIndex writer : unseen) loose_.back().writes.push_back({writer, {}});
  }
}

void Dependencies::check_internal(TransactionIndex t) {
  const MicroOp* const begin = history_.begin_of(transaction(t));
  const MicroOp* const end = history_.end_of(transaction(t));
  for (const MicroOp* micro = begin; micro != end; ++micro) {
    if (micro->is_write) continue;
    // Walk back through the transaction's accesses to the key, as far as its previous read.
    Word rest = micro->value;
    bool known = false;
    bool fits = true;
    bool appended = false;
    for (const MicroOp* before = micro; before != begin && fits && !known;) {
      --before;
      if (before->key != micro->key) continue;
      if (!before->is_write) {
        known = true;
        fits = before->value == rest;
      } else if (model_ == TransactionModel::rw_register) {
        known = true;
        fits = before->value == rest;
      } else {
        appended = true;
        fits = Values::is_list(rest) && history_.values.last(rest) == before->value;
        if (fits) rest = history_.values.parent(rest);
      }
    }
    // The transaction's own appends do not stand for what the key held from the start.
    if (fits && !known && appended) fits = begins_as_key({rest, micro->key, false});
    if (fits) continue;
    add(AnomalyKind::internal, {t},
        "T1 read key " + history_.keys[micro->key] + " as " + history_.values.say(micro->value) +
            ", which is not what it had read and written itself");
  }
}

std::string Dependencies::list_reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                                      const Names& names) const {
  const Values& values = history_.values;
  const Transaction& first = transaction(a);
  const Transaction& second = transaction(b);
  const auto key_name = [&](KeyIndex key) { return "key " + history_.keys[key]; };
  const auto next_is = [&](KeyIndex key, std::uint32_t next, Word& element) {
    if (next < paths_[key].length) {
      const Write& write = writes_[path_write_[paths_[key].begin + next]];
      element = write.value;
      return write.transaction == b;
    }
    for (const MicroOp* micro = history_.begin_of(second); micro != history_.end_of(second);
         ++micro) {
      if (!micro->is_write || micro->key != key) continue;
      const WriteIndex write = find_write(key, micro->value);
      if (!write.exists() || writes_[write].observed) continue;
      element = micro->value;
      return true;
    }
    return false;
  };
  if (kind == wr) {
    for (const MicroOp* micro = history_.begin_of(second); micro != history_.end_of(second);
         ++micro) {
      if (micro->is_write || micro->value == nil || repeats(second, micro)) continue;
      const WriteIndex write = last_usable(micro->key, micro->value);
      if (!write.exists() || writes_[write].transaction != a) continue;
      return names.it + " appended " + values.say(writes_[write].value) + " to " +
             key_name(micro->key) + ", which " + names.other + " read as " +
             values.say(micro->value);
    }
    return "";
  }
  for (const MicroOp* micro = history_.begin_of(first); micro != history_.end_of(first); ++micro) {
    if (micro->is_write != (kind == ww)) continue;
    Word element = nil;
    if (kind == rw) {
      if (!external(first, micro) || !on_path(micro->key, micro->value)) continue;
      if (!next_is(micro->key, next_of_others(micro->key, micro->value), element)) continue;
      return names.it + " read " + key_name(micro->key) + " as " + values.say(micro->value) +
             ", without the " + values.say(element) + " that " + names.other + " appended";
    }
    const WriteIndex write = find_write(micro->key, micro->value);
    if (!write.exists() || writes_[write].place == none) continue;
    if (!next_is(micro->key, next_on_path(micro->key, writes_[write].place + 1), element)) continue;
    return names.it + " appended " + values.say(micro->value) + " to " + key_name(micro->key) +
           " before " + names.other + " appended " + values.say(element);
  }
  return "";
}

}  // namespace ballast::history
