// Finds and verifies serial orders by executing the transactions.
#include <algorithm>
#include <functional>

#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {
namespace {

// The values of all keys. An append that produces a list which no read contains makes the key
// unreadable.
class Store {
 public:
  Store(const TransactionHistory& history, TransactionModel model)
      : history_(history), model_(model), values_(history.keys.size(), nil) {
    for (const KeyIndex key : history.key_indexes()) values_[key] = history.initially(key);
  }

  // Executes the transaction and returns whether its reads match the store.
  bool execute(const Transaction& transaction) {
    bool fits = true;
    for (const MicroOp* micro = history_.begin_of(transaction);
         micro != history_.end_of(transaction); ++micro) {
      Word& value = values_[micro->key];
      if (!micro->is_write) {
        fits = fits && (transaction.fate != Fate::committed || value == micro->value);
      } else if (model_ == TransactionModel::rw_register) {
        value = micro->value;
      } else {
        value = value == unreadable ? value : history_.values.extension(value, micro->value);
      }
    }
    return fits;
  }
  Word value(KeyIndex key) const { return values_[key]; }

 private:
  const TransactionHistory& history_;
  TransactionModel model_;
  std::vector<Word> values_;
};

// Executes transactions in topological order. A write to a register waits until all readers of the
// current value have run.
class SerialOrder {
 public:
  SerialOrder(const TransactionHistory& history, TransactionModel model,
              const Dependencies& dependencies, ExtraOrder extra)
      : history_(history),
        graph_(dependencies.graph()),
        extra_(extra),
        dependencies_(dependencies),
        store_(history, model),
        registers_(model == TransactionModel::rw_register) {}

  TransactionList run() {
    prepare();
    TransactionList order;
    std::size_t executed = none;  // at the last retry of blocked_
    while (!ready_.empty() || !blocked_.empty()) {
      if (ready_.empty()) {
        if (executed == order.size()) return {};
        executed = order.size();
        for (const std::uint32_t node : blocked_) push(node);
        blocked_.clear();
      }
      const std::uint32_t node = pop();
      if (node < history_.transactions.size()) {
        const TransactionIndex transaction(node);
        if (registers_ && must_wait(transaction)) {
          blocked_.push_back(node);
          continue;
        }
        execute(transaction);
        order.push_back(transaction);
      }
      release(node);
    }
    return order;
  }

 private:
  static constexpr std::size_t none = ~std::size_t{0};

  void prepare() {
    begin_.assign(graph_.nodes() + 1, 0);
    waits_.assign(graph_.nodes(), 0);
    for (const OrderGraph::Arc& arc : graph_.arcs()) {
      ++begin_[arc.from + 1];
      waits_[arc.to] += counts(arc) ? 1 : 0;
    }
    for (std::uint32_t node = 0; node < graph_.nodes(); ++node) begin_[node + 1] += begin_[node];
    for (std::uint32_t node = 0; node < graph_.nodes(); ++node) {
      if (waits_[node] == 0 && takes_part(node)) push(node);
    }
    if (!registers_) return;
    each_external_read([this](TransactionIndex, const MicroOp& micro) {
      const std::uint32_t at = number(micro);
      ++unread_[at];
    });
  }
  // Auxiliary nodes come first, then transactions in call order.
  void push(std::uint32_t node) {
    const auto transactions = static_cast<std::uint32_t>(history_.transactions.size());
    const std::uint32_t others = graph_.nodes() - transactions;
    ready_.push_back(node < transactions ? node + others : node - transactions);
    std::push_heap(ready_.begin(), ready_.end(), std::greater<>());
  }
  std::uint32_t pop() {
    std::pop_heap(ready_.begin(), ready_.end(), std::greater<>());
    const std::uint32_t rank = ready_.back();
    ready_.pop_back();
    const auto transactions = static_cast<std::uint32_t>(history_.transactions.size());
    const std::uint32_t others = graph_.nodes() - transactions;
    return rank < others ? rank + transactions : rank - others;
  }
  bool takes_part(std::uint32_t node) const {
    return node >= history_.transactions.size() || dependencies_.happened(TransactionIndex(node));
  }
  bool counts(const OrderGraph::Arc& arc) const {
    if (arc.kind == session_order || arc.kind == rw_in_session)
      return extra_ != ExtraOrder::nothing;
    if (arc.kind == real_time || arc.kind == rw_in_time) return extra_ == ExtraOrder::realtime;
    return true;
  }
  void release(std::uint32_t node) {
    for (std::uint32_t i = begin_[node]; i < begin_[node + 1]; ++i) {
      const std::uint32_t to = graph_.arcs()[i].to;
      if (!counts(graph_.arcs()[i])) continue;
      if (--waits_[to] == 0 && takes_part(to)) push(to);
    }
  }

  template <class F>
  void each_external_read_of(TransactionIndex t, F f) {
    const Transaction& transaction = history_.transactions[t];
    if (transaction.fate != Fate::committed) return;
    const MicroOp* const begin = history_.begin_of(transaction);
    for (const MicroOp* micro = begin; micro != history_.end_of(transaction); ++micro) {
      const bool first = std::none_of(
          begin, micro, [&](const MicroOp& before) { return before.key == micro->key; });
      if (!micro->is_write && first) f(t, *micro);
    }
  }
  template <class F>
  void each_external_read(F f) {
    for (const TransactionIndex t : history_.indexes()) each_external_read_of(t, f);
  }
  std::uint32_t number(const MicroOp& micro) {
    const auto fresh = static_cast<std::uint32_t>(unread_.size());
    const std::uint32_t at =
        versions_.insert(micro.key, static_cast<std::uint64_t>(micro.value), fresh);
    if (at == fresh) unread_.push_back(0);
    return at;
  }

  bool must_wait(TransactionIndex t) {
    const Transaction& transaction = history_.transactions[t];
    bool waits = false;
    each_external_read_of(t, [&](TransactionIndex, const MicroOp& micro) {
      waits = waits || store_.value(micro.key) != micro.value;
    });
    for (const MicroOp* micro = history_.begin_of(transaction);
         micro != history_.end_of(transaction) && !waits; ++micro) {
      if (!micro->is_write) continue;
      const std::uint32_t at = number({store_.value(micro->key), micro->key, false});
      std::uint32_t own = 0;
      each_external_read_of(
          t, [&](TransactionIndex, const MicroOp& read) { own += read.key == micro->key ? 1 : 0; });
      waits = unread_[at] > own;
    }
    return waits;
  }
  void execute(TransactionIndex t) {
    if (registers_) {
      each_external_read_of(
          t, [&](TransactionIndex, const MicroOp& micro) { --unread_[number(micro)]; });
    }
    store_.execute(history_.transactions[t]);
  }

  const TransactionHistory& history_;
  const OrderGraph& graph_;
  ExtraOrder extra_;
  const Dependencies& dependencies_;
  Store store_;
  bool registers_;
  std::vector<std::uint32_t> begin_;
  std::vector<std::uint32_t> waits_;
  std::vector<std::uint32_t> ready_;    // a heap of ranks, see push()
  std::vector<std::uint32_t> blocked_;  // waiting for a read or a value
  PairTable versions_;
  std::vector<std::uint32_t> unread_;  // by version: reads that are still to come
};

}  // namespace

bool is_serial(const TransactionHistory& history, TransactionModel model, ExtraOrder extra,
               const TransactionList& order) {
  Store store(history, model);
  std::vector<bool> there(history.transactions.size(), false);
  std::uint32_t latest_call = 0;
  WordTable processes;
  std::vector<std::uint32_t> last_of;  // call, by process
  for (const TransactionIndex t : order) {
    const Transaction& transaction = history.transactions[t];
    if (there[t] || transaction.fate == Fate::aborted) return false;
    there[t] = true;
    if (extra == ExtraOrder::realtime && transaction.returned < latest_call) return false;
    latest_call = std::max(latest_call, transaction.called);
    if (extra != ExtraOrder::nothing) {
      const std::uint32_t process = processes.number(transaction.process);
      if (process == last_of.size()) last_of.push_back(0);
      if (transaction.called < last_of[process]) return false;
      last_of[process] = transaction.called;
    }
    if (!store.execute(transaction)) return false;
  }
  for (const TransactionIndex t : history.indexes()) {
    if (history.transactions[t].fate == Fate::committed && !there[t]) return false;
  }
  return true;
}

TransactionList serial_order(const TransactionHistory& history, TransactionModel model,
                             const Dependencies& dependencies, ExtraOrder extra) {
  return SerialOrder(history, model, dependencies, extra).run();
}

}  // namespace ballast::history
