// Verdicts on transactions against plain definitions, on small random histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "sim/base/describe.h"
#include "sim/base/random.h"
#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/transactions/dependencies.h"
#include "sim/extensions/histories/transactions/write_orders.h"
#include "tests/extensions/histories/census.h"
#include "tests/extensions/histories/transaction_oracle.h"

namespace ballast::history {
namespace {

std::uint64_t attempts() {
  const char* more = std::getenv("BALLAST_FUZZ");
  return more == nullptr ? 1500 : std::strtoull(more, nullptr, 10);
}

struct Kind {
  TransactionModel model = TransactionModel::list_append;
  bool serial = false;  // each transaction takes effect at one instant
  bool plain = true;    // no initial values, repeated writes or future reads
};

Fate random_fate(Stream& random) {
  const std::uint64_t fate = random.below(10);
  return fate == 0 ? Fate::aborted : fate == 1 ? Fate::unknown : Fate::committed;
}

// Some of the transactions that do not overlap are of one process.
void share_processes(TransactionHistory& history, Stream& random) {
  std::vector<const Transaction*> last;
  for (Transaction& transaction : history.transactions) {
    const auto free = std::find_if(last.begin(), last.end(), [&](const Transaction* before) {
      return before->returned < transaction.called;
    });
    if (free == last.end() || random.below(2) == 0) {
      last.push_back(&transaction);
    } else {
      transaction.process = (*free)->process;
      *free = &transaction;
    }
  }
}

// The time at which a micro-operation takes effect.
struct Instant {
  std::uint64_t at = 0;
  std::uint32_t micro = 0;
  std::uint32_t transaction = 0;
};

// Generates overlapping transactions whose micro-operations take effect at random instants. Some
// reads are stale.
TransactionHistory random_transactions(const Kind& kind, std::uint64_t seed) {
  Stream random(seed, Purpose::operation, 0);
  TransactionHistory history;
  constexpr std::uint64_t keys = 2;
  const bool are_short = seed % 7 < 2;
  const std::uint64_t count = are_short ? 4 : 2 + random.below(3);
  history.model = kind.model;
  history.keys = {"x", "y"};
  const bool lists = kind.model == TransactionModel::list_append;
  if (!kind.plain && random.below(3) == 0) {
    for (std::uint64_t key = 0; key < keys; ++key) {
      history.initial.push_back(lists ? history.values.extended(nil, 1) : 1);
    }
  }
  std::vector<Instant> instants;
  Word fresh = 1;
  for (std::uint32_t t = 0; t < count; ++t) {
    Transaction transaction;
    transaction.process = t;
    const std::uint64_t begin = random.below(8);
    // Short transactions make chains in real time.
    const std::uint64_t length = are_short ? 1 : 2 + random.below(8);
    transaction.invoked = Time{static_cast<std::int64_t>(begin * 10)};
    transaction.ended = Time{static_cast<std::int64_t>((begin + length) * 10)};
    transaction.first = static_cast<std::uint32_t>(history.micro_ops.size());
    transaction.count = static_cast<std::uint32_t>(1 + random.below(3));
    transaction.fate = random_fate(random);
    const std::uint64_t together = begin * 10 + random.below(length * 10);
    std::uint64_t last = begin * 10;
    for (std::uint32_t i = 0; i < transaction.count; ++i) {
      MicroOp micro;
      micro.key = KeyIndex(random.below(keys));
      micro.is_write = random.below(2) == 0;
      if (micro.is_write) {
        micro.value =
            !kind.plain && random.below(6) == 0 ? static_cast<Word>(random.below(3)) + 1 : fresh++;
      }
      last = std::min(last + random.below(length * 5), (begin + length) * 10);
      instants.push_back(
          {kind.serial ? together : last, static_cast<std::uint32_t>(history.micro_ops.size()), t});
      history.micro_ops.push_back(micro);
    }
    history.transactions.push_back(transaction);
  }
  std::stable_sort(instants.begin(), instants.end(), [](const Instant& a, const Instant& b) {
    return a.at != b.at ? a.at < b.at : a.transaction < b.transaction;
  });
  std::vector<std::vector<Word>> pasts(keys);
  for (const KeyIndex key : indexes<KeyIndex>(keys)) pasts[key] = {history.initially(key)};
  for (const Instant& instant : instants) {
    MicroOp& micro = history.micro_ops[instant.micro];
    const Fate fate = history.transactions[instant.transaction].fate;
    std::vector<Word>& past = pasts[micro.key];
    if (!micro.is_write) {
      const std::uint64_t age = random.below(12) == 0 ? random.below(past.size()) : 0;
      if (fate != Fate::committed) continue;
      micro.value = past[past.size() - 1 - age];
      if (kind.plain || random.below(12) > 0) continue;
      const MicroOp& other = history.micro_ops[random.below(history.micro_ops.size())];
      if (!other.is_write || other.key != micro.key) continue;
      micro.value = lists ? history.values.extended(micro.value, other.value) : other.value;
    } else if (fate == Fate::committed || random.below(4) == 0) {
      past.push_back(lists ? history.values.extended(past.back(), micro.value) : micro.value);
    }
  }
  put_in_order(history);
  share_processes(history, random);
  return history;
}

std::string in_lines(const TransactionHistory& history) {
  std::string text;
  for (std::uint32_t key = 0; key < history.initial.size(); ++key) {
    text += "  " + history.keys[key] + " held " + history.values.say(history.initial[key]) + "\n";
  }
  for (const Transaction& each : history.transactions) {
    text += "  " + std::to_string(each.process) + ": " + std::to_string(each.invoked.ns) + ".." +
            std::to_string(each.ended.ns) + " " +
            (each.fate == Fate::committed ? "ok: "
             : each.fate == Fate::aborted ? "fail: "
                                          : "info: ") +
            say(history, each) + "\n";
  }
  return text;
}

// Clients whose transactions read from a snapshot and commit unless another one has replaced what
// they write.
class SnapshotStore {
 public:
  SnapshotStore(TransactionModel model, std::uint64_t seed)
      : lists_(model == TransactionModel::list_append), random_(seed, Purpose::operation, 0) {
    history_.model = model;
    for (std::uint32_t key = 0; key < keys; ++key) history_.keys.push_back(std::to_string(key));
  }

  TransactionHistory run() {
    while (history_.transactions.size() < 60 || open_ > 0) {
      Client& client = clients_[random_.below(clients_.size())];
      ++now_;
      if (client.phase == 0 && history_.transactions.size() >= 60) continue;
      if (client.phase == 0) call(client);
      if (client.phase == 1) execute(client);
      if (client.phase == 2) commit(client);
      if (client.phase == 3) end(client);
      client.phase = (client.phase + 1) % 4;
    }
    put_in_order(history_);
    return std::move(history_);
  }

 private:
  static constexpr std::uint32_t keys = 4;
  struct Client {
    int phase = 0;
    std::uint32_t transaction = 0;
    std::array<Word, keys> snapshot{};
    std::array<bool, keys> writes{};
  };

  void call(Client& client) {
    client.transaction = static_cast<std::uint32_t>(history_.transactions.size());
    history_.transactions.emplace_back();
    history_.transactions.back().process = &client - clients_.data();
    history_.transactions.back().invoked = Time{now_};
    ++open_;
  }
  void execute(Client& client) {
    client.snapshot = values_;
    client.writes.fill(false);
    Transaction& t = history_.transactions[client.transaction];
    t.first = static_cast<std::uint32_t>(history_.micro_ops.size());
    t.count = static_cast<std::uint32_t>(1 + random_.below(4));
    std::array<Word, keys> own = values_;
    for (std::uint32_t i = 0; i < t.count; ++i) {
      const auto key = KeyIndex(random_.below(keys));
      const bool is_write = random_.below(2) == 0;
      history_.micro_ops.push_back({is_write ? ++fresh_ : own[key], key, is_write});
      client.writes[key] = client.writes[key] || is_write;
      if (is_write) own[key] = lists_ ? history_.values.extended(own[key], fresh_) : fresh_;
    }
  }
  void commit(const Client& client) {
    Transaction& t = history_.transactions[client.transaction];
    t.fate = Fate::committed;
    for (std::uint32_t key = 0; key < keys; ++key) {
      const bool replaced = client.writes[key] && client.snapshot[key] != values_[key];
      if (replaced) t.fate = Fate::aborted;
    }
    for (const MicroOp* m = history_.begin_of(t); m != history_.end_of(t); ++m) {
      if (!m->is_write || t.fate == Fate::aborted) continue;
      Word& value = values_[m->key];
      value = lists_ ? history_.values.extended(value, m->value) : m->value;
    }
  }
  void end(const Client& client) {
    Transaction& t = history_.transactions[client.transaction];
    t.ended = Time{now_};
    if (t.fate == Fate::committed && random_.below(20) == 0) t.fate = Fate::unknown;
    --open_;
  }

  bool lists_;
  Stream random_;
  TransactionHistory history_;
  std::array<Client, 5> clients_;
  std::array<Word, keys> values_{nil, nil, nil, nil};
  std::int64_t now_ = 0;
  Word fresh_ = 0;
  int open_ = 0;
};

// Grows a history that holds, as `grow_read_by_read` in consistency_test.cc does and for the same
// reason. It has five transactions of a few processes, which at first only write. One history in
// four has initial values and equal writes.
class GrowingHistory {
 public:
  GrowingHistory(TransactionModel model, std::uint64_t seed)
      : lists_(model == TransactionModel::list_append), random_(seed, Purpose::key, 0) {
    history_.model = model;
    history_.keys = {"x", "y", "z"};
    history_.keys.resize(2 + random_.below(2));
    std::vector<std::int64_t> free_at(1 + random_.below(4), 0);
    for (std::size_t t = 0; t < 5; ++t) {
      const std::uint64_t process = random_.below(free_at.size());
      Transaction& transaction = history_.transactions.emplace_back();
      transaction.process = static_cast<Word>(process);
      transaction.invoked = Time{free_at[process] + static_cast<std::int64_t>(random_.below(4))};
      transaction.ended = transaction.invoked + Duration{random_.below(3) == 0 ? 9 : 2};
      transaction.fate = random_fate(random_);
      free_at[process] = transaction.ended.ns + 1;
    }
    put_in_order(history_);
    const bool is_plain = random_.below(4) > 0;
    if (!is_plain)
      history_.initial.assign(history_.keys.size(), lists_ ? history_.values.extended(nil, 1) : 1);
    for (Word fresh = 3 + static_cast<Word>(random_.below(4)); fresh > 0; --fresh) {
      const Word value = is_plain ? fresh : 1 + static_cast<Word>(random_.below(3));
      const KeyIndex key = any_key();
      history_ = with({value, key, true}, any_transaction());
    }
  }

  // Adds reads with random results, and keeps those that `holds` accepts.
  template <class F>
  void grow(F holds) {
    for (int reads = 0, tries = 0; reads < 8 && tries < 40; ++tries) {
      const std::size_t t = any_transaction();
      if (history_.transactions[t].fate != Fate::committed) continue;
      const KeyIndex key = any_key();
      const Word result = any_result(key);
      TransactionHistory next = with({result, key, false}, t);
      if (!holds(next)) continue;
      history_ = std::move(next);
      ++reads;
    }
  }

 private:
  KeyIndex any_key() { return KeyIndex(random_.below(history_.keys.size())); }
  std::size_t any_transaction() { return random_.below(history_.transactions.size()); }

  Word any_result(KeyIndex key) {
    std::vector<Word> written;
    for (const MicroOp& micro : history_.micro_ops) {
      if (!micro.is_write || micro.key != key) continue;
      written.push_back(micro.value);
      if (random_.below(3) == 0) std::swap(written.back(), written[random_.below(written.size())]);
    }
    written.resize(random_.below(written.size() + 1));
    // This value may be there twice, or may never have been written.
    if (random_.below(16) == 0) written.push_back(1 + static_cast<Word>(random_.below(7)));
    Word result = random_.below(16) == 0 ? nil : history_.initially(key);
    for (const Word each : written) result = lists_ ? history_.values.extended(result, each) : each;
    return result;
  }

  // Returns the history with `micro` at a random place in transaction `t`.
  TransactionHistory with(const MicroOp& micro, std::size_t t) {
    TransactionHistory next = history_;
    Transaction& longer = next.transactions[t];
    const auto place = static_cast<std::ptrdiff_t>(longer.first + random_.below(++longer.count));
    next.micro_ops.insert(next.micro_ops.begin() + place, micro);
    for (std::size_t later = t + 1; later < next.transactions.size(); ++later)
      ++next.transactions[later].first;
    return next;
  }

  bool lists_;
  Stream random_;
  TransactionHistory history_;
};

void compare_with_definition(TransactionModel model, Isolation isolation) {
  std::uint64_t held = 0;
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    const auto compare = [&](const TransactionHistory& history) {
      const TransactionVerdict verdict = judge_transactions(history, model, isolation);
      const bool holds = TransactionOracle(history, model).allows(isolation);
      INFO("seed ", seed, "\n", in_lines(history), as_text(history, model, isolation, verdict));
      REQUIRE(verdict.answer == (holds ? Holds::yes : Holds::no));
      if (holds) REQUIRE(verdict.unchecked.empty());
      return holds;
    };
    held += compare(random_transactions({model, seed % 2 == 0, seed % 3 != 0}, seed)) ? 1 : 0;
    if (seed % 10 == 0) GrowingHistory(model, seed).grow(compare);
  }
  CHECK(held > attempts() / 20);
  CHECK(held < attempts() - attempts() / 50);
}

// Calls `f` with each history of this seed, of lists or of registers: a random one, and for every
// tenth seed those that grow under some level.
template <class F>
void each_history(std::uint64_t seed, F f) {
  const TransactionModel model =
      seed % 3 == 0 ? TransactionModel::list_append : TransactionModel::rw_register;
  f(random_transactions({model, seed % 2 == 0, seed % 5 < 3}, seed), model);
  if (seed % 10 > 0) return;
  const auto isolation = static_cast<Isolation>(seed / 10 % enumerators(Isolation{}).size());
  GrowingHistory(model, seed).grow([&](const TransactionHistory& history) {
    f(history, model);
    return judge_transactions(history, model, isolation).answer == Holds::yes;
  });
}

// Adds transactions that constrain nothing, each of a process of its own: early readers of all
// initial values, and copies of the transactions that only read.
TransactionHistory with_bystanders(TransactionHistory history, std::size_t count) {
  std::vector<Transaction> models;
  for (const Transaction& each : history.transactions) {
    const auto writes = [](const MicroOp& micro) { return micro.is_write; };
    if (std::none_of(history.begin_of(each), history.end_of(each), writes)) models.push_back(each);
  }
  models.push_back({.invoked = Time{-2},
                    .ended = Time{-1},
                    .first = static_cast<std::uint32_t>(history.micro_ops.size()),
                    .count = static_cast<std::uint32_t>(history.keys.size()),
                    .fate = Fate::committed});
  for (const KeyIndex key : history.key_indexes())
    history.micro_ops.push_back({history.initially(key), key, false});
  for (std::size_t i = 0; i < count; ++i) {
    Transaction copy = models[i % models.size()];
    const std::vector<MicroOp> reads(history.begin_of(copy), history.end_of(copy));
    copy.process = 100 + static_cast<std::int64_t>(i);
    copy.first = static_cast<std::uint32_t>(history.micro_ops.size());
    history.micro_ops.insert(history.micro_ops.end(), reads.begin(), reads.end());
    history.transactions.push_back(copy);
  }
  put_in_order(history);
  return history;
}

// --- Adya's graph by the book, for lists ---------------------------------------------------------

struct PlainGraph {
  static constexpr int ww_arc = 1;
  static constexpr int wr_arc = 2;
  static constexpr int rw_arc = 4;
  std::vector<std::vector<int>> arcs;  // from, to: a set of kinds

  // The history was made by a store, so that the longest read of a key tells the versions.
  explicit PlainGraph(const TransactionHistory& history) {
    const std::size_t n = history.transactions.size();
    arcs.assign(n, std::vector<int>(n, 0));
    std::vector<std::vector<Word>> versions(history.keys.size());
    std::map<Word, std::size_t> writer;
    for (std::size_t t = 0; t < n; ++t) {
      const Transaction& transaction = history.transactions[t];
      for (const MicroOp* m = history.begin_of(transaction); m != history.end_of(transaction);
           ++m) {
        if (m->is_write) {
          writer[m->value] = t;
        } else if (transaction.fate == Fate::committed) {
          const std::vector<Word> read = history.values.elements(m->value);
          if (read.size() > versions[m->key].size()) versions[m->key] = read;
        }
      }
    }
    const auto arc = [&](std::size_t a, std::size_t b, int kind) {
      const bool aborted = history.transactions[a].fate == Fate::aborted ||
                           history.transactions[b].fate == Fate::aborted;
      if (a != b && !aborted) arcs[a][b] |= kind;
    };
    for (const std::vector<Word>& order : versions) {
      for (std::size_t i = 0; i < order.size(); ++i) {
        for (std::size_t j = i + 1; j < order.size(); ++j) {
          arc(writer[order[i]], writer[order[j]], ww_arc);
        }
      }
    }
    for (std::size_t t = 0; t < n; ++t) {
      const Transaction& transaction = history.transactions[t];
      if (transaction.fate != Fate::committed) continue;
      std::vector<bool> touched(history.keys.size(), false);
      for (const MicroOp* m = history.begin_of(transaction); m != history.end_of(transaction);
           ++m) {
        const std::vector<Word> read = history.values.elements(m->is_write ? nil : m->value);
        for (std::size_t i = read.size(); i > 0 && writer[read[i - 1]] != t; --i) {
          arc(writer[read[i - 1]], t, wr_arc);  // those before its own are ordered by the writes
        }
        if (!m->is_write && !touched[m->key]) {
          for (std::size_t i = read.size(); i < versions[m->key].size(); ++i) {
            const std::size_t other = writer[versions[m->key][i]];
            if (other == t) break;  // its own version is the next, and others follow that
            const bool same = !read.empty() && other == writer[read.back()];
            if (!same) arc(t, other, rw_arc);
          }
        }
        touched[m->key] = true;
      }
    }
  }

  // Whether a closed walk of the kinds has an arc of `needed`.
  bool cycle(int kinds, int needed) const {
    const std::size_t n = arcs.size();
    std::vector<std::vector<bool>> reach(n, std::vector<bool>(n, false));
    for (std::size_t i = 0; i < n; ++i) {
      for (std::size_t j = 0; j < n; ++j) reach[i][j] = (arcs[i][j] & kinds) != 0 || i == j;
    }
    for (std::size_t k = 0; k < n; ++k) {
      for (std::size_t i = 0; i < n; ++i) {
        for (std::size_t j = 0; j < n; ++j) {
          if (reach[i][k] && reach[k][j]) reach[i][j] = true;
        }
      }
    }
    for (std::size_t i = 0; i < n; ++i) {
      for (std::size_t j = 0; j < n; ++j) {
        if ((arcs[i][j] & needed) != 0 && reach[j][i]) return true;
      }
    }
    return false;
  }
};

}  // namespace

TEST_CASE("an isolation holds if and only if some order that it allows explains what was read") {
  for (std::size_t i = 1; i < enumerators(Isolation{}).size(); ++i) {
    const auto isolation = static_cast<Isolation>(i);
    CAPTURE(name_of(isolation));
    compare_with_definition(TransactionModel::list_append, isolation);
    compare_with_definition(TransactionModel::rw_register, isolation);
  }
}

TEST_CASE("a verdict refutes no level that holds, and names the strongest that are left") {
  const std::size_t levels = enumerators(Isolation{}).size();
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    each_history(seed, [&](const TransactionHistory& history, TransactionModel model) {
      const Isolation wanted = Isolation::strong_snapshot_isolation;
      const TransactionVerdict verdict = judge_transactions(history, model, wanted);
      INFO("seed ", seed, "\n", in_lines(history), as_text(history, model, wanted, verdict));
      for (std::size_t i = 1; i < levels; ++i) {
        const auto level = static_cast<Isolation>(i);
        CAPTURE(name_of(level));
        const bool is_refuted = std::ranges::count(verdict.refuted, level) > 0;
        const bool holds = TransactionOracle(history, model).allows(level);
        // Equal writes leave doubts, and are only told apart if the wanted level needs that.
        if (holds || verdict.unchecked.empty()) REQUIRE(is_refuted != holds);
        const auto covers = [&](Isolation strongest) { return implies(strongest, level); };
        REQUIRE(std::ranges::any_of(verdict.strongest, covers) != is_refuted);
      }
    });
  }
}

// A large history takes other paths: its arcs lead through auxiliary nodes, and only the wanted
// level is searched.
TEST_CASE("transactions that constrain nothing change no verdict") {
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    each_history(seed, [&](const TransactionHistory& history, TransactionModel model) {
      const auto wanted = static_cast<Isolation>(seed / 7 % enumerators(Isolation{}).size());
      const bool is_large = seed % 7 == 0;
      const TransactionVerdict small = judge_transactions(history, model, wanted);
      const TransactionVerdict large =
          judge_transactions(with_bystanders(history, is_large ? 200 : 24), model, wanted);
      INFO("seed ", seed, "\n", in_lines(history), as_text(history, model, wanted, small));
      // More readers of equal writes make too many assignments to try.
      const bool has_equal_writes = !Dependencies(history, model).unchecked().empty();
      if (large.answer == Holds::unknown && has_equal_writes) return;
      REQUIRE(large.answer == small.answer);
      if (!is_large && !has_equal_writes) REQUIRE(large.refuted == small.refuted);
    });
  }
}

TEST_CASE("the verifier of serial orders accepts exactly those that explain the history") {
  std::uint64_t accepted = 0;
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    each_history(seed, [&](const TransactionHistory& history, TransactionModel model) {
      // The order of the calls, with up to two mistakes.
      Stream random(seed, Purpose::key, history.micro_ops.size());
      TransactionList order;
      for (const TransactionIndex t : history.indexes()) {
        const bool is_due = history.transactions[t].fate != Fate::aborted;
        if (is_due != (random.below(12) == 0)) order.push_back(t);
      }
      if (order.empty()) return;
      std::swap(order[random.below(order.size())], order[random.below(order.size())]);
      if (random.below(12) == 0) order.push_back(order.back());
      for (const Isolation level : {Isolation::serializable, Isolation::strong_session_serializable,
                                    Isolation::strict_serializable}) {
        const bool holds =
            TransactionOracle(history, model).allows(level, {order.begin(), order.end()});
        INFO("seed ", seed, "\n", in_lines(history));
        REQUIRE(is_serial(history, model, rules_of(level).extra, order) == holds);
        accepted += holds ? 1 : 0;
      }
    });
  }
  CHECK(accepted > attempts() / 10);
}

TEST_CASE("a census of the anomalies of transactions") {
  Census census;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    each_history(seed, [&](const TransactionHistory& history, TransactionModel model) {
      const TransactionHistory judged = seed % 8 == 0 ? with_bystanders(history, 24) : history;
      const auto wanted = static_cast<Isolation>(seed / 7 % enumerators(Isolation{}).size());
      const TransactionVerdict verdict = judge_transactions(judged, model, wanted);
      std::string levels = std::string(name_of(verdict.answer)) + " by " +
                           std::to_string(verdict.dependencies) + " dependencies, " +
                           std::to_string(verdict.anomaly_count) + " anomalies; strongest:";
      for (const Isolation each : verdict.strongest) levels += " " + std::string(name_of(each));
      for (const std::string& each : verdict.unchecked) levels += "; " + each;
      census.count(std::string(name_of(wanted)), levels, TransactionList{});
      for (const Anomaly& anomaly : verdict.anomalies) {
        INFO("seed ", seed, "\n", in_lines(history), anomaly.sentence);
        REQUIRE(std::ranges::count(anomaly.reasons, "") == 0);
        census.count(std::string(name_of(model)) + " " + to_text(anomaly.kind, anomaly.extra),
                     anomaly.sentence, anomaly.transactions);
      }
    });
  }
  census.check("extensions/histories/census_transactions");
}

TEST_CASE("no shortcut of the search for an order of writes changes its answer") {
  std::uint64_t refuted = 0;
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    const TransactionModel model = TransactionModel::rw_register;
    const auto is_allowed = [&](const TransactionHistory& history) {
      const Dependencies dependencies(history, model);
      TransactionList members;
      for (const TransactionIndex t : history.indexes()) {
        if (dependencies.happened(t)) members.push_back(t);
      }
      const auto answer = [&](bool makes_forced_choices, bool tries_order_of_calls,
                              std::uint64_t budget = 100'000'000) {
        const OrderRules rules{.snapshots = seed % 2 == 0,
                               .extra = seed % 5 == 0 ? ExtraOrder::realtime : ExtraOrder::nothing,
                               .makes_forced_choices = makes_forced_choices,
                               .tries_order_of_calls = tries_order_of_calls};
        return WriteOrders(history, dependencies, rules, members).exists(budget);
      };
      const Holds plain = answer(false, false);
      INFO("seed ", seed, "\n", in_lines(history));
      REQUIRE(plain != Holds::unknown);
      REQUIRE(answer(true, false) == plain);
      REQUIRE(answer(false, true) == plain);
      REQUIRE(answer(true, true) == plain);
      const Holds hurried = answer(true, true, seed % 64);
      REQUIRE((hurried == plain || hurried == Holds::unknown));
      if (plain == Holds::yes && !members.empty()) REQUIRE(answer(true, true, 0) == Holds::unknown);
      refuted += plain == Holds::no ? 1 : 0;
      return plain == Holds::yes;
    };
    is_allowed(random_transactions({model, false, true}, seed));
    if (seed % 3 == 0) GrowingHistory(model, seed).grow(is_allowed);
  }
  CHECK(refuted > attempts() / 100);
}

// A long history of registers is too large for the search, and gets its verdict only in this way.
TEST_CASE("the greedy order explains most histories of a serial store") {
  for (const TransactionModel model :
       {TransactionModel::list_append, TransactionModel::rw_register}) {
    std::uint64_t serial = 0;
    std::uint64_t explained = 0;
    for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
      const TransactionHistory history = random_transactions({model, true, true}, seed);
      const Isolation level =
          std::array{Isolation::serializable, Isolation::strong_session_serializable,
                     Isolation::strict_serializable}[seed % 3];
      if (!TransactionOracle(history, model).allows(level)) continue;
      const ExtraOrder extra = rules_of(level).extra;
      const TransactionList order =
          serial_order(history, model, Dependencies(history, model), extra);
      ++serial;
      explained += is_serial(history, model, extra, order) ? 1 : 0;
    }
    REQUIRE(serial > 100);
    CHECK(explained >= serial - serial / 100);
  }
}

TEST_CASE("a snapshot store always satisfies snapshot isolation") {
  for (std::uint64_t seed = 1; seed <= attempts() / 20; ++seed) {
    const TransactionModel model =
        seed % 2 == 0 ? TransactionModel::list_append : TransactionModel::rw_register;
    const TransactionHistory history = SnapshotStore(model, seed).run();
    const Isolation isolation = Isolation::strong_snapshot_isolation;
    const TransactionVerdict verdict = judge_transactions(history, model, isolation);
    INFO("seed ", seed, "\n", in_lines(history), as_text(history, model, isolation, verdict));
    REQUIRE(verdict.answer == Holds::yes);
  }
}

TEST_CASE("G0, G1c and G2-item are there exactly when the plain graph has such a cycle") {
  std::uint64_t seen[3] = {0, 0, 0};
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    const TransactionHistory history =
        random_transactions({TransactionModel::list_append, false, true}, seed);
    const TransactionVerdict verdict =
        judge_transactions(history, TransactionModel::list_append, Isolation::strict_serializable);
    const auto has = [&](AnomalyKind kind) {
      return std::any_of(verdict.anomalies.begin(), verdict.anomalies.end(),
                         [&](const Anomaly& each) {
                           return each.kind == kind && each.extra == ExtraOrder::nothing;
                         });
    };
    // The plain graph lacks unobserved and incompatible versions.
    bool all_seen = !has(AnomalyKind::incompatible_order);
    for (const Transaction& each : history.transactions) {
      if (each.fate == Fate::aborted) continue;
      std::size_t writes = 0;
      std::size_t seen_ones = 0;
      for (const MicroOp* m = history.begin_of(each); m != history.end_of(each); ++m) {
        if (!m->is_write) continue;
        ++writes;
        seen_ones +=
            std::any_of(history.micro_ops.begin(), history.micro_ops.end(),
                        [&](const MicroOp& o) {
                          if (o.is_write || o.key != m->key) return false;
                          const std::vector<Word> read = history.values.elements(o.value);
                          return std::find(read.begin(), read.end(), m->value) != read.end();
                        })
                ? 1
                : 0;
      }
      const bool none_seen = each.fate == Fate::unknown && seen_ones == 0;
      all_seen = all_seen && (seen_ones == writes || none_seen);
    }
    if (!all_seen) continue;
    const PlainGraph plain(history);
    INFO("seed ", seed, "\n", in_lines(history),
         as_text(history, TransactionModel::list_append, Isolation::serializable, verdict));
    const int w = PlainGraph::ww_arc;
    const int r = PlainGraph::wr_arc;
    const int a = PlainGraph::rw_arc;
    REQUIRE(has(AnomalyKind::g0) == plain.cycle(w, w));
    REQUIRE(has(AnomalyKind::g1c) == plain.cycle(w | r, r));
    const bool any_rw =
        has(AnomalyKind::g_single) || has(AnomalyKind::g_nonadjacent) || has(AnomalyKind::g2_item);
    REQUIRE(any_rw == plain.cycle(w | r | a, a));
    seen[0] += has(AnomalyKind::g0) ? 1 : 0;
    seen[1] += has(AnomalyKind::g1c) ? 1 : 0;
    seen[2] += any_rw ? 1 : 0;
  }
  for (const std::uint64_t each : seen) CHECK(each > attempts() / 500);
}

}  // namespace ballast::history
