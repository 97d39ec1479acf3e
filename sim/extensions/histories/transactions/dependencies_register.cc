// Dependencies of registers, where a read reveals only one write. The initial value precedes all
// writes. A transaction that reads one version and writes another writes the later one; the
// opposite would be a G1c cycle. Sessions and real time also order writes if the level requires it.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {

void Dependencies::check_register_reads() {
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      const Word initial = history_.initially(micro->key);
      if (micro->is_write || micro->value == initial) continue;
      const WriteIndex write =
          micro->value == nil ? WriteIndex{} : find_write(micro->key, micro->value);
      if (write.exists()) {
        observe(t, write, true);
        continue;
      }
      const std::string key = "key " + history_.keys[micro->key];
      add(AnomalyKind::garbage_read, {t},
          micro->value == nil ? "T1 saw nothing in " + key + ", which held " +
                                    history_.values.say(initial) + " from the start"
                              : "T1 saw " + history_.values.say(micro->value) + " in " + key +
                                    ", which nobody wrote");
    }
  }
}

void Dependencies::link_registers() {
  // A version is a write or a key's initial value. Its successors are the readers that also wrote
  // the key.
  const std::size_t versions = writes_.size() + history_.keys.size();
  Readers readers(versions);
  std::vector<TransactionList> successors(versions);
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (micro->is_write || repeats(transaction(t), micro)) continue;
      const bool is_first = external(transaction(t), micro);
      std::size_t version = writes_.size() + micro->key;
      const bool is_initial = micro->value == history_.initially(micro->key);
      if (!is_initial) {
        const WriteIndex write = find_write(micro->key, micro->value);
        if (!usable(write)) continue;
        version = write;
        link(writes_[write].transaction, t, wr);
      } else if (micro->value != nil && find_write(micro->key, micro->value).exists()) {
        continue;  // ambiguous: the initial value was also written
      }
      if (!is_first) continue;
      readers[version].push_back(t);
      if (!is_initial && writes_key(transaction(t), micro->key)) successors[version].push_back(t);
    }
  }
  for (const KeyIndex key : history_.key_indexes()) {
    const std::vector<WriteIndex> written = versions_of(key);
    for (const WriteIndex write : written) {
      successors[writes_.size() + key].push_back(writes_[write].transaction);
    }
    if (written.size() < 2) continue;
    link_by_session(written, readers);
    link_by_time(written, readers);
    loose_.push_back({key, {}});
    for (const WriteIndex write : written) {
      loose_.back().writes.push_back({writes_[write].transaction, readers[write]});
    }
  }
  for (std::size_t version = 0; version < versions; ++version) {
    if (readers[version].empty() || successors[version].empty()) continue;
    // The writer of the version may have written it again: a read of the first is intermediate.
    if (version < writes_.size()) {
      std::erase(successors[version], writes_[WriteIndex(version)].transaction);
    }
    link_all(readers[version], successors[version]);
  }
}

// The final write of each transaction to the key, in call order.
std::vector<Dependencies::WriteIndex> Dependencies::versions_of(KeyIndex key) const {
  std::vector<WriteIndex> versions;
  for (const WriteIndex write : by_key_[key]) {
    const bool there = happened_[writes_[write].transaction] && !aborted(write);
    if (there && writes_[write].final) versions.push_back(write);
  }
  return versions;
}

// A reader of a version comes before the next write of the session that wrote it.
void Dependencies::link_by_session(const std::vector<WriteIndex>& versions,
                                   const Readers& readers) {
  WordTable processes;
  std::vector<WriteIndex> last;  // version, by process
  for (const WriteIndex write : versions) {
    const TransactionIndex writer = writes_[write].transaction;
    const std::uint32_t process = processes.number(transaction(writer).process);
    if (process < last.size()) {
      for (const TransactionIndex reader : readers[last[process]])
        link(reader, writer, rw_in_session);
      last[process] = write;
    } else {
      last.push_back(write);
    }
  }
}

// A reader of a version comes before all writes of transactions that were called after the writer
// of the version had returned: through a node for these and all later ones.
void Dependencies::link_by_time(const std::vector<WriteIndex>& versions, const Readers& readers) {
  const auto called = [&](std::size_t i) {
    return transaction(writes_[versions[i]].transaction).called;
  };
  std::vector<std::uint32_t> nodes(versions.size());
  for (std::size_t i = versions.size(); i > 0; --i) {
    nodes[i - 1] = graph_.add_node();
    graph_.add(nodes[i - 1], writes_[versions[i - 1]].transaction, OrderGraph::pass);
    if (i < versions.size()) graph_.add(nodes[i - 1], nodes[i], OrderGraph::pass);
  }
  std::size_t next = 0;
  std::vector<WriteIndex> by_return = versions;
  sort_by(by_return,
          [this](WriteIndex each) { return transaction(writes_[each].transaction).returned; });
  for (const WriteIndex write : by_return) {
    const std::uint32_t returned = transaction(writes_[write].transaction).returned;
    while (next < versions.size() && called(next) < returned) ++next;
    if (next == versions.size()) break;
    for (const TransactionIndex reader : readers[write]) {
      // A transaction does not come before itself: if it is one of the later ones, it is linked
      // with the first two.
      const bool among = transaction(reader).called > returned &&
                         writes_key(transaction(reader), writes_[write].key);
      if (!among) graph_.add(reader, nodes[next], rw_in_time);
      for (std::size_t i = next; among && i < std::min(next + 2, versions.size()); ++i) {
        link(reader, writes_[versions[i]].transaction, rw_in_time);
      }
    }
  }
}

bool Dependencies::is_replaced_later(WriteIndex write, TransactionIndex by, Dependency kind) const {
  const Transaction& first = transaction(writes_[write].transaction);
  const Transaction& second = transaction(by);
  return kind == rw_in_time ? first.returned < second.called
                            : first.process == second.process && first.called < second.called;
}

std::string Dependencies::register_reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                                          const Names& names) const {
  const Values& values = history_.values;
  const Transaction& first = transaction(a);
  const Transaction& second = transaction(b);
  const auto read_of = [&](const Transaction& t, KeyIndex key) {
    for (const MicroOp* micro = history_.begin_of(t); micro != history_.end_of(t); ++micro) {
      if (micro->key == key) return micro->is_write ? nullptr : micro;
    }
    return static_cast<const MicroOp*>(nullptr);
  };
  const Transaction& reader = kind == wr ? second : first;
  for (const MicroOp* micro = history_.begin_of(reader); micro != history_.end_of(reader);
       ++micro) {
    if (micro->is_write || repeats(reader, micro)) continue;
    const std::string name = "key " + history_.keys[micro->key];
    const bool is_initial = micro->value == history_.initially(micro->key);
    const WriteIndex write = is_initial ? WriteIndex{} : find_write(micro->key, micro->value);
    if (kind == wr) {
      if (!write.exists() || writes_[write].transaction != a) continue;
      return names.it + " wrote " + values.say(micro->value) + " to " + name + ", which " +
             names.other + " read";
    }
    if (!external(reader, micro) || !writes_key(second, micro->key)) continue;
    if (kind == rw && !is_initial) {
      const MicroOp* const other = read_of(second, micro->key);
      const bool replaces =
          other != nullptr && second.fate == Fate::committed && other->value == micro->value;
      if (!replaces) continue;
    } else if (kind != rw && (!write.exists() || !is_replaced_later(write, b, kind))) {
      continue;
    }
    const std::string read = names.it + " read " + name + " as " + values.say(micro->value);
    if (kind == rw) {
      return read + ", which " + names.other + (micro->value == nil ? " wrote" : " replaced");
    }
    return read + ", which " +
           say_process(transaction(writes_[write].transaction).process, values) +
           " had written before " + names.other + " replaced it";
  }
  return "";
}

}  // namespace ballast::history
