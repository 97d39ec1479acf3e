// The part of the inference that lists and registers share. See dependencies_list.cc and
// dependencies_register.cc for the rest.
#include "sim/extensions/histories/transactions/dependencies.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/describe.h"
#include "sim/base/sort.h"

namespace ballast::history {
namespace {

constexpr std::uint32_t max_of_a_kind = 8;  // anomalies that are kept

std::string place_of(const Transaction& t, const Values& values) {
  return t.line > 0 ? "line " + std::to_string(t.line)
                    : say_process(t.process, values) + " at " + to_text(t.invoked);
}

}  // namespace

Dependencies::Dependencies(const TransactionHistory& history, TransactionModel model)
    : history_(history),
      model_(model),
      graph_(static_cast<std::uint32_t>(history.transactions.size())) {
  by_key_.resize(history.keys.size());
  happened_.resize(history.transactions.size());
  for (const TransactionIndex t : history_.indexes()) {
    happened_[t] = transaction(t).fate == Fate::committed;
  }
  collect_writes();
  if (model == TransactionModel::list_append) measure_lists();
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate == Fate::committed) check_internal(t);
  }
  if (model == TransactionModel::list_append) {
    find_paths();
    check_order_of_own();
    walk_paths();
    infer_commits();
    link_lists();
  } else {
    check_register_reads();
    infer_commits();
    link_registers();
  }
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate == Fate::committed) check_future(t);
  }
  check_lost_updates();
  add_session_order();
  add_real_time();
  graph_.finish();
}

void Dependencies::add(AnomalyKind kind, TransactionList transactions, std::string reason) {
  ++anomaly_count_;
  if (of_kind_[static_cast<std::size_t>(kind)]++ >= max_of_a_kind) return;
  anomalies_.push_back({kind, ExtraOrder::nothing, std::move(transactions), {reason}, {}, reason});
}

std::string Dependencies::locate(TransactionIndex t) const {
  return place_of(transaction(t), history_.values);
}

bool Dependencies::external(const Transaction& t, const MicroOp* micro) const {
  return std::none_of(history_.begin_of(t), micro,
                      [&](const MicroOp& before) { return before.key == micro->key; });
}

bool Dependencies::repeats(const Transaction& t, const MicroOp* micro) const {
  for (const MicroOp* before = micro; before != history_.begin_of(t);) {
    --before;
    if (before->key == micro->key) return !before->is_write && before->value == micro->value;
  }
  return false;
}

bool Dependencies::writes_key(const Transaction& t, KeyIndex key) const {
  return std::any_of(history_.begin_of(t), history_.end_of(t),
                     [&](const MicroOp& each) { return each.is_write && each.key == key; });
}

void Dependencies::collect_writes() {
  std::vector<bool> doubted(history_.keys.size(), false);
  for (const TransactionIndex t : history_.indexes()) {
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (!micro->is_write) continue;
      const WriteIndex fresh = writes_.fresh();
      const WriteIndex at(
          write_of_.insert(micro->key, static_cast<std::uint64_t>(micro->value), fresh));
      Write write{t, micro->key, micro->value, none, true, false, false};
      write.final = std::none_of(micro + 1, end, [&](const MicroOp& later) {
        return later.is_write && later.key == micro->key;
      });
      const bool lists = model_ == TransactionModel::list_append;
      if (!lists && at == fresh && micro->value == history_.initially(micro->key)) {
        write.ambiguous = true;
        unchecked_.push_back("key " + history_.keys[micro->key] + " held " +
                             history_.values.say(micro->value) + " from the start, and " +
                             locate(t) + " wrote it, so it is unknown which of them a read saw");
        doubted[micro->key] = true;
      }
      if (at != fresh) {
        write.ambiguous = writes_[at].ambiguous = true;
        if (!doubted[micro->key]) {
          unchecked_.push_back("key " + history_.keys[micro->key] + ": " +
                               history_.values.say(micro->value) + " was written twice (" +
                               locate(writes_[at].transaction) + ", " + locate(t) +
                               "), so it is unknown which of them a read saw");
        }
        doubted[micro->key] = true;
      }
      writes_.add(write);
      by_key_[micro->key].push_back(fresh);
    }
  }
}

void Dependencies::observe(TransactionIndex reader, WriteIndex write, bool last) {
  SIM_ASSERT(transaction(reader).fate == Fate::committed, "only a committed read is known");
  Write& seen = writes_[write];
  seen.observed = true;
  if (seen.ambiguous || seen.transaction == reader) return;
  const std::string what = history_.values.say(seen.value) + " in key " + history_.keys[seen.key];
  if (aborted(write)) {
    add(AnomalyKind::aborted_read, {seen.transaction, reader},
        "T2 saw " + what + ", which T1 had written, and T1 aborted");
  } else if (last && !seen.final) {
    add(AnomalyKind::intermediate_read, {seen.transaction, reader},
        "T2 saw " + what + ", which T1 had written and replaced before it committed");
  }
}

// A transaction whose writes were seen has committed, whatever its client was told.
void Dependencies::infer_commits() {
  for (const Write& write : writes_) {
    if (write.observed && !write.ambiguous &&
        transaction(write.transaction).fate == Fate::unknown) {
      happened_[write.transaction] = true;
    }
  }
}

// Reports a read of a value that the same transaction writes only later.
void Dependencies::check_future(TransactionIndex t) {
  const MicroOp* const end = history_.end_of(transaction(t));
  for (const MicroOp* read = history_.begin_of(transaction(t)); read != end; ++read) {
    if (read->is_write || read->value == nil) continue;
    const MicroOp* const later = std::find_if(read + 1, end, [&](const MicroOp& each) {
      if (!each.is_write || each.key != read->key) return false;
      const WriteIndex write = find_write(each.key, each.value);
      if (writes_[write].ambiguous) return false;
      return model_ == TransactionModel::list_append ? holds(read->key, read->value, write)
                                                     : read->value == each.value;
    });
    if (later == end) continue;
    add(AnomalyKind::future_read, {t},
        "T1 read key " + history_.keys[read->key] + " as " + history_.values.say(read->value) +
            " before it " +
            (model_ == TransactionModel::list_append
                 ? "appended the " + history_.values.say(later->value) + " itself"
                 : "wrote that itself"));
  }
}

// Reports two transactions that read the same version of a key and both wrote the key.
void Dependencies::check_lost_updates() {
  PairTable first_of;
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate != Fate::committed) continue;
    const MicroOp* const end = history_.end_of(transaction(t));
    for (const MicroOp* micro = history_.begin_of(transaction(t)); micro != end; ++micro) {
      if (micro->is_write || !external(transaction(t), micro)) continue;
      if (!writes_key(transaction(t), micro->key)) continue;
      const TransactionIndex other(
          first_of.insert(micro->key, static_cast<std::uint64_t>(micro->value), t));
      if (other == t) continue;
      const bool lists = model_ == TransactionModel::list_append;
      const WriteIndex write =
          micro->value == nil ? WriteIndex{} : find_write(micro->key, micro->value);
      if (!lists && write.exists() && writes_[write].ambiguous) continue;
      add(AnomalyKind::lost_update, {other, t},
          "T1 and T2 both read key " + history_.keys[micro->key] + " as " +
              history_.values.say(micro->value) + " and then wrote it");
    }
  }
}

void Dependencies::link(TransactionIndex a, TransactionIndex b, Dependency kind) {
  if (a != b) graph_.add(a, b, kind);
}

// Orders each reader before each writer other than itself. Auxiliary nodes avoid a quadratic number
// of arcs. Transactions that both read and write are linked in a ring.
void Dependencies::link_all(TransactionList readers, TransactionList writers) {
  for (TransactionList* each : {&readers, &writers}) {
    sort_indexes(*each);
    each->erase(std::unique(each->begin(), each->end()), each->end());
  }
  constexpr std::size_t few = 16;
  if (readers.size() * writers.size() <= few || readers.size() <= 1 || writers.size() <= 1) {
    for (const TransactionIndex reader : readers) {
      for (const TransactionIndex writer : writers) link(reader, writer, rw);
    }
    return;
  }
  TransactionList both;
  std::set_intersection(readers.begin(), readers.end(), writers.begin(), writers.end(),
                        std::back_inserter(both));
  const std::uint32_t for_all = graph_.add_node();
  const std::uint32_t for_others = graph_.add_node();
  for (const TransactionIndex writer : writers) {
    const bool reads = std::binary_search(both.begin(), both.end(), writer);
    graph_.add(for_all, writer, OrderGraph::pass);
    if (!reads) graph_.add(for_others, writer, OrderGraph::pass);
  }
  for (const TransactionIndex reader : readers) {
    const bool writes = std::binary_search(both.begin(), both.end(), reader);
    graph_.add(reader, writes ? for_others : for_all, rw);
  }
  for (std::size_t i = 0; both.size() > 1 && i < both.size(); ++i) {
    const TransactionIndex next = both[(i + 1) % both.size()];
    link(both[i], next, rw);
    if (both.size() > 2) link(next, both[i], rw);
  }
}

void Dependencies::add_session_order() {
  WordTable processes;
  TransactionList last;
  for (const TransactionIndex t : history_.indexes()) {
    if (!happened_[t]) continue;
    const std::uint32_t process = processes.number(transaction(t).process);
    if (process == last.size()) {
      last.push_back(t);
      continue;
    }
    graph_.add(last[process], t, session_order);
    last[process] = t;
  }
}

// Orders a transaction before all that were called after it returned. Transactions that return
// between the same two calls share an auxiliary node.
void Dependencies::add_real_time() {
  TransactionList returns;
  for (const TransactionIndex t : history_.indexes()) {
    if (transaction(t).fate == Fate::committed) returns.push_back(t);
  }
  sort_by(returns, [this](TransactionIndex each) { return transaction(each).returned; });
  std::size_t next = 0;
  std::uint32_t now = none;
  for (const TransactionIndex t : history_.indexes()) {
    if (!happened_[t]) continue;
    const std::uint32_t called = transaction(t).called;
    if (next < returns.size() && transaction(returns[next]).returned < called) {
      const std::uint32_t node = graph_.add_node();
      if (now != none) graph_.add(now, node, OrderGraph::pass);
      now = node;
      for (; next < returns.size() && transaction(returns[next]).returned < called; ++next) {
        graph_.add(returns[next], now, real_time);
      }
    }
    if (now != none) graph_.add(now, t, OrderGraph::pass);
  }
}

std::string Dependencies::reason(TransactionIndex a, TransactionIndex b, Dependency kind,
                                 const Names& names) const {
  switch (kind) {
    case session_order:
      return say_process(transaction(a).process, history_.values) + " called " + names.it +
             " before " + names.other;
    case real_time:
      return names.it + " had returned at " + say_time(history_.unit, transaction(a).ended) +
             ", before " + names.other + " began at " +
             say_time(history_.unit, transaction(b).invoked);
    case ww_later:
      kind = ww;
      break;
    case ww:
    case wr:
    case rw:
    case rw_in_session:
    case rw_in_time:
      break;
  }
  return model_ == TransactionModel::list_append ? list_reason(a, b, kind, names)
                                                 : register_reason(a, b, kind, names);
}

}  // namespace ballast::history
