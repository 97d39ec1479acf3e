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

void compare_with_definition(TransactionModel model, Isolation isolation) {
  std::uint64_t held = 0;
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    const Kind kind{model, seed % 2 == 0, seed % 3 != 0};
    const TransactionHistory history = random_transactions(kind, seed);
    const TransactionVerdict verdict = judge_transactions(history, model, isolation);
    const bool holds = TransactionOracle(history, model).allows(isolation);
    INFO("seed ", seed, "\n", in_lines(history), as_text(history, model, isolation, verdict));
    held += holds ? 1 : 0;
    REQUIRE(verdict.answer == (holds ? Holds::yes : Holds::no));
  }
  CHECK(held > attempts() / 20);
  CHECK(held < attempts() - attempts() / 50);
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

TEST_CASE("no shortcut of the search for an order of writes changes its answer") {
  std::uint64_t refuted = 0;
  for (std::uint64_t seed = 1; seed <= attempts(); ++seed) {
    const TransactionModel model = TransactionModel::rw_register;
    const TransactionHistory history = random_transactions({model, false, true}, seed);
    const Dependencies dependencies(history, model);
    TransactionList members;
    for (const TransactionIndex t : history.indexes()) {
      if (dependencies.happened(t)) members.push_back(t);
    }
    const auto answer = [&](bool makes_forced_choices, bool tries_order_of_calls) {
      const OrderRules rules{.snapshots = seed % 2 == 0,
                             .extra = seed % 5 == 0 ? ExtraOrder::nothing : ExtraOrder::realtime,
                             .makes_forced_choices = makes_forced_choices,
                             .tries_order_of_calls = tries_order_of_calls};
      std::uint64_t budget = 100'000'000;
      return WriteOrders(history, dependencies, rules, members).exists(budget);
    };
    const Holds plain = answer(false, false);
    INFO("seed ", seed, "\n", in_lines(history));
    REQUIRE(plain != Holds::unknown);
    REQUIRE(answer(true, false) == plain);
    REQUIRE(answer(false, true) == plain);
    REQUIRE(answer(true, true) == plain);
    refuted += plain == Holds::no ? 1 : 0;
  }
  CHECK(refuted > attempts() / 100);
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
