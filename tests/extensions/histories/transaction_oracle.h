// Isolations, judged straight from their definitions: every order is tried, one after the
// other.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {

class TransactionOracle {
 public:
  TransactionOracle(const TransactionHistory& history, TransactionModel model)
      : history_(history), lists_(model == TransactionModel::list_append) {}

  // Whether the committed transactions and some unknown ones explain the history. REQUIRES a level
  // above read-uncommitted.
  bool allows(Isolation isolation) {
    rules_ = rules_of(isolation);
    std::vector<std::uint32_t> maybe;
    std::vector<std::uint32_t> sure;
    for (std::uint32_t t = 0; t < history_.transactions.size(); ++t) {
      const Fate fate = history_.transactions[t].fate;
      if (fate != Fate::aborted) (fate == Fate::committed ? sure : maybe).push_back(t);
    }
    for (std::uint32_t chosen = 0; chosen < 1U << maybe.size(); ++chosen) {
      members_ = sure;
      for (std::size_t i = 0; i < maybe.size(); ++i) {
        if ((chosen >> i & 1U) != 0) members_.push_back(maybe[i]);
      }
      std::sort(members_.begin(), members_.end());
      if (try_members()) return true;
    }
    return false;
  }

  // Whether this order has all committed transactions once, no aborted one, and explains the
  // history. REQUIRES a level that has serial orders.
  bool allows(Isolation isolation, const std::vector<std::uint32_t>& order) {
    rules_ = rules_of(isolation);
    for (std::uint32_t t = 0; t < history_.transactions.size(); ++t) {
      const auto times = std::ranges::count(order, t);
      if (times > 1 || at(t).fate == (times == 0 ? Fate::committed : Fate::aborted)) return false;
    }
    return in_order(order) && is_serial(order);
  }

 private:
  using Store = std::map<std::uint32_t, std::vector<Word>>;  // lists, or one value; nil is none

  const Transaction& at(std::uint32_t t) const { return history_.transactions[t]; }

  bool try_members() {
    if (rules_.snapshots && !rules_.repeatable) {
      began_.assign(history_.transactions.size(), false);
      committed_.clear();
      return try_events(initial_store());
    }
    std::vector<std::uint32_t> order = members_;
    do {
      if (rules_.repeatable ? in_order(order) && is_serial(order) : is_committed(order))
        return true;
    } while (std::next_permutation(order.begin(), order.end()));
    return false;
  }

  Store initial_store() const {
    Store store;
    for (std::uint32_t key = 0; key < history_.keys.size(); ++key) {
      store[key] = as_read(history_.initially(KeyIndex(key)));
    }
    return store;
  }
  std::vector<Word> as_read(Word value) const {
    if (lists_) return history_.values.elements(value);
    return value == nil ? std::vector<Word>{} : std::vector<Word>{value};
  }
  void write(std::vector<Word>& held, Word value) const {
    if (!lists_) held.clear();
    held.push_back(value);
  }
  // Executes the transaction and returns whether its reads match the store.
  bool execute(std::uint32_t t, Store& store) const {
    for (const MicroOp* micro = history_.begin_of(at(t)); micro != history_.end_of(at(t));
         ++micro) {
      if (micro->is_write) {
        write(store[micro->key], micro->value);
      } else if (at(t).fate == Fate::committed && store[micro->key] != as_read(micro->value)) {
        return false;
      }
    }
    return true;
  }

  // Whether the first must come before the second for the sake of sessions or time.
  bool precedes(std::uint32_t a, std::uint32_t b) const {
    if (rules_.extra == ExtraOrder::nothing) return false;
    const bool one_session = at(a).process == at(b).process && at(a).called < at(b).called;
    return one_session || (rules_.extra == ExtraOrder::realtime && at(a).returned < at(b).called);
  }
  bool in_order(const std::vector<std::uint32_t>& order) const {
    for (std::size_t i = 0; i < order.size(); ++i) {
      for (std::size_t j = i + 1; j < order.size(); ++j) {
        if (precedes(order[j], order[i])) return false;
      }
    }
    return true;
  }
  bool is_serial(const std::vector<std::uint32_t>& order) const {
    Store store = initial_store();
    return std::all_of(order.begin(), order.end(),
                       [&](std::uint32_t t) { return execute(t, store); });
  }

  // A transaction reads the state committed at its begin. It commits unless a concurrent
  // transaction has committed a write to one of the keys that it writes.
  bool try_events(const Store& store) {
    if (committed_.size() == members_.size()) return true;
    for (const std::uint32_t t : members_) {
      if (std::find(committed_.begin(), committed_.end(), t) != committed_.end()) continue;
      if (!began_[t]) {
        const bool too_early = std::any_of(members_.begin(), members_.end(), [&](std::uint32_t a) {
          return precedes(a, t) &&
                 std::find(committed_.begin(), committed_.end(), a) == committed_.end();
        });
        Store own = store;
        if (too_early || !execute(t, own)) continue;
        began_[t] = true;
        since_[t] = committed_.size();
        if (try_events(store)) return true;
        began_[t] = false;
        continue;
      }
      const auto since = committed_.begin() + static_cast<std::ptrdiff_t>(since_[t]);
      if (std::any_of(since, committed_.end(), [&](std::uint32_t a) { return collide(a, t); })) {
        return false;  // it can never commit
      }
      Store next = store;
      for (const MicroOp* m = history_.begin_of(at(t)); m != history_.end_of(at(t)); ++m) {
        if (m->is_write) write(next[m->key], m->value);
      }
      committed_.push_back(t);
      if (try_events(next)) return true;
      committed_.pop_back();
    }
    return false;
  }
  bool writes(std::uint32_t t, std::uint32_t key) const {
    return std::any_of(history_.begin_of(at(t)), history_.end_of(at(t)),
                       [&](const MicroOp& each) { return each.is_write && each.key == key; });
  }
  bool collide(std::uint32_t a, std::uint32_t b) const {
    return std::any_of(history_.begin_of(at(a)), history_.end_of(at(a)),
                       [&](const MicroOp& each) { return each.is_write && writes(b, each.key); });
  }

  // Read committed: each read returns what the earlier transactions left at some time, or what its
  // own wrote before.
  bool is_committed(const std::vector<std::uint32_t>& order) const {
    std::vector<std::vector<std::vector<Word>>> versions(history_.keys.size());
    for (const auto& [key, held] : initial_store()) versions[key].push_back(held);
    for (const std::uint32_t t : order) {
      std::vector<std::vector<std::vector<Word>>> own = versions;
      for (const MicroOp* m = history_.begin_of(at(t)); m != history_.end_of(at(t)); ++m) {
        std::vector<std::vector<Word>>& seen = own[m->key];
        if (m->is_write) {
          seen.push_back(seen.back());
          write(seen.back(), m->value);
        } else if (at(t).fate == Fate::committed &&
                   std::find(seen.begin(), seen.end(), as_read(m->value)) == seen.end()) {
          return false;
        }
      }
      for (std::uint32_t key = 0; key < versions.size(); ++key) {
        if (writes(t, key)) versions[key].push_back(own[key].back());
      }
    }
    return true;
  }

  const TransactionHistory& history_;
  bool lists_;
  IsolationRules rules_;
  std::vector<std::uint32_t> members_;
  std::vector<bool> began_;
  std::map<std::uint32_t, std::size_t> since_;  // how many had committed when it began
  std::vector<std::uint32_t> committed_;
};

}  // namespace ballast::history
