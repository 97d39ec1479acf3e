// Compares each weaker model with a brute-force form of its definition on small random histories.
#include "sim/history/weaker/consistency.h"

#include <doctest/doctest.h>

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "sim/base/describe.h"
#include "sim/history/weaker/reads_from.h"
#include "sim/history/weaker/sequential.h"
#include "tests/extensions/histories/weak_histories.h"
#include "tests/history/histories.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

// --- The definitions, by trying every order of the writes ---------------------------------------

using Set = std::set<std::size_t>;
constexpr std::size_t nothing = 1000;  // the write that was there before the first

struct Plain {
  const History& h;
  std::vector<std::size_t> writes;  // that may have happened

  explicit Plain(const History& history) : h(history) {
    for (std::size_t i = 0; i < h.operations.size(); ++i) {
      if (h.operations[i].action == Action::write) writes.push_back(i);
    }
  }
  bool is_read(std::size_t i) const {
    return h.operations[i].action == Action::read && h.operations[i].known();
  }
  // The write that the read saw. Each value is written once.
  std::optional<std::size_t> seen(std::size_t read) const {
    const RecordedOperation& r = h.operations[read];
    if (r.result == nil) return nothing;
    for (const std::size_t w : writes) {
      const RecordedOperation& op = h.operations[w];
      if (op.object == r.object && op.argument == r.result && op.called < r.returned) return w;
    }
    return std::nullopt;
  }
  bool session_before(std::size_t a, std::size_t b) const {
    return a < b && h.operations[a].process == h.operations[b].process;
  }
  template <class F>
  bool some_order(F allows) const {
    std::vector<std::size_t> order = writes;
    std::sort(order.begin(), order.end());
    do {
      std::map<std::size_t, std::size_t> place;
      for (std::size_t i = 0; i < order.size(); ++i) place[order[i]] = i + 1;
      place[nothing] = 0;
      if (allows(place)) return true;
    } while (std::next_permutation(order.begin(), order.end()));
    return false;
  }
  // Whether the read returns the last of its visible writes.
  bool returns_last(std::size_t read, const Set& visible,
                    std::map<std::size_t, std::size_t>& place) const {
    const std::size_t writer = *seen(read);
    for (const std::size_t w : visible) {
      if (w != nothing && h.operations[w].object == h.operations[read].object &&
          place[w] > place[writer]) {
        return false;
      }
    }
    return true;
  }
  bool agrees_with_time(std::map<std::size_t, std::size_t>& place) const {
    for (const std::size_t a : writes) {
      for (const std::size_t b : writes) {
        if (h.operations[a].known() && h.operations[a].returned < h.operations[b].called &&
            h.operations[a].object == h.operations[b].object && place[a] > place[b]) {
          return false;
        }
      }
    }
    return true;
  }
};

bool plainly(const Plain& plain, Consistency model, WriteOrder writes) {
  const History& h = plain.h;
  const std::size_t n = h.operations.size();
  for (std::size_t i = 0; i < n; ++i) {
    if (plain.is_read(i) && !plain.seen(i)) return false;
  }
  const bool all = model == Consistency::session;
  const bool mw = all || model == Consistency::monotonic_writes;
  const bool wfr = all || model == Consistency::writes_follow_reads;
  const bool ryw = all || model == Consistency::read_your_writes;
  const bool mr = all || model != Consistency::read_your_writes;
  const bool time = writes == WriteOrder::time && model != Consistency::monotonic_writes &&
                    model != Consistency::writes_follow_reads;
  return plain.some_order([&](std::map<std::size_t, std::size_t>& place) {
    if (time && !plain.agrees_with_time(place)) return false;
    std::vector<Set> visible(n);
    for (std::size_t i = 0; i < n; ++i) {
      if (plain.is_read(i)) visible[i].insert(*plain.seen(i));
      for (std::size_t before = 0; before < i; ++before) {
        if (!plain.session_before(before, i)) continue;
        const bool wrote = h.operations[before].action == Action::write;
        if (plain.is_read(i)) {
          if (ryw && wrote) visible[i].insert(before);
          if (mr) visible[i].insert(visible[before].begin(), visible[before].end());
        } else if (h.operations[i].action == Action::write) {
          if (mw && wrote && place[before] > place[i]) return false;
          if (!wfr || !plain.is_read(before)) continue;
          for (const std::size_t w : visible[before]) {
            if (place[w] > place[i]) return false;
          }
        }
      }
    }
    for (std::size_t i = 0; i < n; ++i) {
      if (plain.is_read(i) && !plain.returns_last(i, visible[i], place)) return false;
    }
    return true;
  });
}

bool plainly_causal(const Plain& plain) {
  const History& h = plain.h;
  const std::size_t n = h.operations.size();
  std::vector<std::vector<bool>> before(n, std::vector<bool>(n, false));
  for (std::size_t i = 0; i < n; ++i) {
    for (std::size_t j = 0; j < n; ++j) before[i][j] = before[i][j] || plain.session_before(i, j);
    if (!plain.is_read(i)) continue;
    if (!plain.seen(i)) return false;
    if (*plain.seen(i) != nothing) before[*plain.seen(i)][i] = true;
  }
  for (std::size_t k = 0; k < n; ++k) {
    for (std::size_t i = 0; i < n; ++i) {
      for (std::size_t j = 0; j < n; ++j) {
        if (before[i][k] && before[k][j]) before[i][j] = true;
      }
    }
  }
  return plain.some_order([&](std::map<std::size_t, std::size_t>& place) {
    for (const std::size_t a : plain.writes) {
      for (const std::size_t b : plain.writes) {
        if (before[a][b] && place[a] > place[b]) return false;
      }
    }
    for (std::size_t i = 0; i < n; ++i) {
      if (!plain.is_read(i)) continue;
      Set visible;
      for (const std::size_t w : plain.writes) {
        if (before[w][i]) visible.insert(w);
      }
      if (!plain.returns_last(i, visible, place)) return false;
    }
    return true;
  });
}

// Lamport's definition, by trying every interleaving.
bool plainly_sequential(const History& h, const std::vector<SequentialObject>& objects,
                        std::vector<OperationList> sessions) {
  bool over = true;
  for (std::size_t s = 0; s < sessions.size(); ++s) {
    if (sessions[s].empty()) continue;
    const RecordedOperation& op = h.operations[sessions[s].front()];
    over = over && !op.known();
    std::vector<SequentialObject> next = objects;
    if (!next[op.object].apply(op)) continue;
    std::vector<OperationList> rest = sessions;
    rest[s].erase(rest[s].begin());
    if (plainly_sequential(h, next, rest)) return true;
  }
  return over;
}

// The plain search again, where a read returns one of the last values.
bool plainly_stale(const History& h, std::vector<Word> last, std::size_t versions,
                   std::vector<bool>& taken) {
  std::uint32_t first_return = never;
  for (std::size_t i = 0; i < taken.size(); ++i) {
    if (!taken[i] && h.operations[i].known()) {
      first_return = std::min(first_return, h.operations[i].returned);
    }
  }
  if (first_return == never) return true;
  for (std::size_t i = 0; i < taken.size(); ++i) {
    const RecordedOperation& op = h.operations[i];
    if (taken[i] || op.called > first_return) continue;
    std::vector<Word> next = last;
    if (op.action == Action::read) {
      if (op.known() && std::find(last.begin(), last.end(), op.result) == last.end()) continue;
    } else if (op.action == Action::cas && op.outcome == Observed::refused) {
      if (last.front() == op.expected) continue;
    } else if (op.action == Action::delete_ && op.outcome == Observed::refused) {
      if (last.front() != nil) continue;
    } else {
      if (op.action == Action::cas && last.front() != op.expected) continue;
      if (op.action == Action::delete_ && op.result != nil && last.front() == nil) continue;
      next.insert(next.begin(), op.argument);
      if (next.size() > versions) next.pop_back();
    }
    taken[i] = true;
    const bool found = plainly_stale(h, next, versions, taken);
    taken[i] = false;
    if (found) return true;
  }
  return false;
}

// Replaces nil with an initial value.
History with_first_value(History history) {
  constexpr Word first = 777;
  history.initial.assign(history.objects.size(), first);
  for (RecordedOperation& op : history.operations) {
    if (op.action == Action::read && op.known() && op.result == nil) op.result = first;
    if (op.action == Action::cas && op.expected == nil) op.expected = first;
    if (op.action != Action::read && op.argument == nil) op.argument = first;
  }
  return history;
}

// A random history that fails has several short reasons, so a checker that overlooks a long chain
// of constraints still gets its verdict right. This function grows a history that holds. It begins
// with a few writes, tries each result for one read after the other, and keeps one that `holds`
// accepts. So a history that fails has only its newest read to blame, unless a cas or a delete
// among the writes has failed it from the start.
template <class F>
void grow_read_by_read(WeakShape shape, std::uint64_t seed, F holds) {
  shape.operations *= 2;
  History grown = weak_history(shape, seed);
  std::vector<RecordedOperation> reads;
  std::vector<RecordedOperation> writes;
  for (const RecordedOperation& op : grown.operations)
    (op.action == Action::read ? reads : writes).push_back(op);
  Stream random(seed, Purpose::key, 0);
  const auto thin_out = [&](std::vector<RecordedOperation>& list, std::size_t size) {
    while (list.size() > size)
      list.erase(list.begin() + static_cast<std::ptrdiff_t>(random.below(list.size())));
  };
  // The definitions try each order, and cannot afford more.
  thin_out(writes, 4);
  thin_out(reads, 6);
  grown.operations = writes;
  for (RecordedOperation read : reads) {
    std::set<Word> results{nil};
    for (const RecordedOperation& write : writes) {
      if (write.object == read.object) results.insert(write.argument);
    }
    std::vector<History> allowed;
    for (const Word result : results) {
      read.result = result;
      History next = grown;
      next.operations.push_back(read);
      put_in_order(next);
      if (holds(next)) allowed.push_back(std::move(next));
    }
    if (!allowed.empty()) grown = allowed[random.below(allowed.size())];
  }
}

template <class F, class G>
void both_verdicts(const WeakShape& shape, F checked, G plainly_so, bool may_be_unknown = false) {
  std::uint64_t held = 0;
  std::uint64_t decided = 0;
  for (std::uint64_t seed = 1; seed <= trials(); ++seed) {
    const auto compare = [&](const History& history) {
      const ConsistencyVerdict verdict = checked(history);
      INFO("seed ", seed, "\n", words_of(history));
      if (!shape.deletes) REQUIRE(checked(with_first_value(history)).answer == verdict.answer);
      const bool holds = plainly_so(history);
      if (verdict.answer == Holds::unknown && may_be_unknown) return holds;
      ++decided;
      held += holds ? 1 : 0;
      REQUIRE(verdict.answer == (holds ? Holds::yes : Holds::no));
      CHECK(verdict.breaches.empty() == holds);
      return holds;
    };
    compare(weak_history(shape, seed));
    if (seed % 10 == 0) grow_read_by_read(shape, seed, compare);
  }
  CHECK(held > decided / 20);
  CHECK(held < decided - decided / 20);
  CHECK(decided > trials() / 10);
}

WantedConsistency wanted(Consistency model, WriteOrder writes = WriteOrder::time) {
  WantedConsistency result;
  result.model = model;
  result.writes = writes;
  return result;
}

void against_definition(Consistency model, WriteOrder writes, const WeakShape& shape) {
  both_verdicts(
      shape, [&](const History& h) { return judge_sessions(h, wanted(model, writes)); },
      [&](const History& h) { return plainly(Plain(h), model, writes); });
}

}  // namespace

TEST_CASE("session guarantees are checked as their definitions say") {
  const WeakShape shape;
  const WeakShape one_key{6, 3, 1, true, false};
  const WeakShape long_sessions{8, 2, 1, true, false};
  for (const Consistency model :
       {Consistency::session, Consistency::monotonic_reads, Consistency::read_your_writes,
        Consistency::monotonic_writes, Consistency::writes_follow_reads}) {
    CAPTURE(name_of(model));
    against_definition(model, WriteOrder::time, shape);
    against_definition(model, WriteOrder::time, one_key);
    against_definition(model, WriteOrder::any, long_sessions);
  }
  against_definition(Consistency::session, WriteOrder::any, shape);
}

TEST_CASE("causal consistency is checked as its definition says") {
  both_verdicts(
      {8, 3, 2, true, false}, [](const History& h) { return judge_causal(h, 0); },
      [](const History& h) { return plainly_causal(Plain(h)); });
}

TEST_CASE("sequential consistency is checked as every interleaving says") {
  const auto plain = [](Model model) {
    return [model](const History& h) {
      const SequentialObject machine(model, h.values, h.initial_of(0));
      return plainly_sequential(h, std::vector<SequentialObject>(h.objects.size(), machine),
                                by_session(h));
    };
  };
  const auto checked = [](Model model) {
    return [model](const History& h) { return judge_sequential(h, model, {}); };
  };
  both_verdicts({8, 3, 2, true, false}, checked(Model::reg), plain(Model::reg));
  both_verdicts({8, 3, 2, false, false}, checked(Model::reg), plain(Model::reg));
  both_verdicts({8, 3, 2, false, true}, checked(Model::cas_register), plain(Model::cas_register));
  both_verdicts({8, 3, 2, true, true}, checked(Model::cas_register), plain(Model::cas_register));
  both_verdicts({8, 3, 2, true, true, false, true}, checked(Model::kv), plain(Model::kv));
  for (const Model model : {Model::queue, Model::lock, Model::fenced_lock, Model::counter,
                            Model::set, Model::append_list, Model::kv, Model::multi_register}) {
    CAPTURE(name_of(model));
    for (std::uint64_t seed = 1; seed <= trials() / 10; ++seed) {
      Shape shape{6, 3, 3, 4, 2, true, model == Model::fenced_lock};
      shape.initial = seed % 2 == 0;
      const History history = RandomHistory(model, shape, seed).make();
      const ConsistencyVerdict verdict = judge_sequential(history, model, {});
      INFO("seed ", seed, "\n", words_of(history));
      REQUIRE(verdict.answer == (plain(model)(history) ? Holds::yes : Holds::no));
    }
  }
}

TEST_CASE("the core of a sequential violation fails by itself and is minimal") {
  std::uint64_t failed = 0;
  std::uint64_t smaller = 0;
  for (const Model model : {Model::reg, Model::cas_register, Model::queue, Model::counter}) {
    CAPTURE(name_of(model));
    for (std::uint64_t seed = 1; seed <= 150; ++seed) {
      const History history = RandomHistory(model, {7, 3, 3, 5, 2, true}, seed).make();
      if (judge_sequential(history, model, {}).answer != Holds::no) continue;
      ++failed;
      const OperationList core = sequential_core(history, model, {});
      INFO("seed ", seed, "\n", words_of(history));
      // Relaxes everything outside the core, and optionally one operation in it.
      const auto fails = [&](OperationIndex but) {
        History part = history;
        std::vector<RecordedOperation> kept;
        for (const OperationIndex i : indexes<OperationIndex>(part.operations.size())) {
          RecordedOperation op = part.operations[i];
          const bool relaxed = !std::binary_search(core.begin(), core.end(), i) || i == but;
          if (op.known() && relaxed) {
            if (op.action == Action::read || op.outcome == Observed::refused) continue;
            op.outcome = Observed::unknown;
            op.returned = never;
            op.process = 100 + i;
            if (op.action == Action::dequeue) op.result = nil;
          }
          kept.push_back(op);
        }
        part.operations = kept;
        return !plainly_sequential(part,
                                   std::vector<SequentialObject>(
                                       part.objects.size(), SequentialObject(model, part.values)),
                                   by_session(part));
      };
      REQUIRE(!core.empty());
      REQUIRE(fails({}));
      for (const OperationIndex needed : core) REQUIRE(!fails(needed));
      smaller += core.size() < history.operations.size() ? 1 : 0;
    }
  }
  CHECK(failed > 100);
  CHECK(smaller > failed / 2);
}

TEST_CASE("two tuples have one number if and only if they are equal") {
  Stream random(1, Purpose::operation, 0);
  for (const std::size_t size : std::array<std::size_t, 5>{1, 2, 3, 8, 13}) {
    std::vector<std::uint32_t> tuple(size, 0);
    TupleId identity(tuple);
    std::map<std::vector<std::uint32_t>, std::uint32_t> numbers{{tuple, identity.number()}};
    std::set<std::uint32_t> taken{identity.number()};
    for (int step = 0; step < 3000; ++step) {
      const std::uint64_t changes = 1 + random.below(3);
      for (std::uint64_t i = 0; i < changes; ++i) {
        const std::uint64_t at = random.below(size);
        tuple[at] = static_cast<std::uint32_t>(random.below(4));
        identity.set(at, tuple[at]);
      }
      const std::uint32_t number = identity.number();
      const auto [place, fresh] = numbers.emplace(tuple, number);
      REQUIRE(place->second == number);
      REQUIRE(taken.insert(number).second == fresh);
    }
  }
}

TEST_CASE("the verifier rejects wrong sequential orders") {
  const History h = written({"0 write x 1", "0 write x 2", "1 read x 1"});
  CHECK(refute_order(h, Model::reg, numbered({0, 2, 1})).empty());
  std::string texts;
  const auto refuted = [&](std::initializer_list<std::size_t> order) {
    const std::string why = refute_order(h, Model::reg, numbered(order));
    texts += to_json(std::vector(order)) + ": " + why + "\n";
    return !why.empty();
  };
  CHECK(refuted({1, 0, 2}));  // against the order of a session
  CHECK(refuted({0, 1, 2}));  // against the model
  CHECK(refuted({0, 2}));
  CHECK(refuted({0, 2, 2, 1}));
  check_golden("extensions/histories/wrong_orders", texts);
}

TEST_CASE("states that are large count against the memory of a search") {
  // Only a search finds that the dequeue comes first; then each enqueue leaves a longer queue.
  History history;
  history.objects = {""};
  for (std::int64_t i = 1; i <= 2500; ++i) {
    RecordedOperation op;
    op.action = i == 2500 ? Action::dequeue : Action::enqueue;
    op.outcome = i == 2500 ? Observed::refused : Observed::ok;
    op.argument = i == 2500 ? nil : i;
    op.process = op.owner = i == 2500 ? 1 : 0;
    op.invoked = Time{2 * i};
    op.ended = Time{2 * i + 1};
    history.operations.push_back(op);
  }
  put_in_order(history);
  constexpr std::uint64_t megabyte = 1 << 20;
  CHECK(judge_sequential(history, Model::queue, {4 * megabyte}).answer == Holds::unknown);
  CHECK(judge_sequential(history, Model::queue, {256 * megabyte}).answer == Holds::yes);
}

TEST_CASE("bounded staleness is checked as the plain search says" * doctest::test_suite("long")) {
  for (std::uint64_t versions = 1; versions <= 3; ++versions) {
    CAPTURE(versions);
    WantedConsistency bound = wanted(Consistency::bounded_staleness);
    bound.versions = versions;
    for (const bool unique : {true, false}) {
      both_verdicts(
          {8, 4, 1, unique, !unique, !unique, versions == 2},
          [&](const History& h) { return judge_staleness(h, Model::kv, bound, {}); },
          [&](const History& h) {
            std::vector<bool> taken(h.operations.size(), false);
            return plainly_stale(h, {nil}, versions, taken);
          });
    }
  }
  WantedConsistency bound = wanted(Consistency::bounded_staleness);
  bound.age = Duration{4};
  both_verdicts(
      {8, 4, 1, true, false},
      [&](const History& h) { return judge_staleness(h, Model::reg, bound, {}); },
      [&](const History& h) {
        History earlier = h;
        for (RecordedOperation& op : earlier.operations) {
          if (op.action == Action::read) op.invoked = Time{op.invoked.ns - 4};
        }
        put_in_order(earlier);
        return plainly_linearizable(earlier, Model::reg);
      });
}

TEST_CASE("repeated values and a refused cas never cause a wrong verdict") {
  const WeakShape twice{7, 3, 2, false, false};
  both_verdicts(
      twice,
      [](const History& h) { return judge_sessions(h, wanted(Consistency::monotonic_reads)); },
      [](const History& h) {
        // Some assignment of reads to writes must work. Monotonic reads concern each key
        // separately.
        const Plain plain(h);
        History unique = h;
        for (RecordedOperation& op : unique.operations) {
          if (op.action == Action::write) {
            op.argument = 100 + static_cast<Word>(&op - unique.operations.data());
          }
        }
        const std::function<bool(std::size_t)> some = [&](std::size_t i) {
          if (i == h.operations.size()) {
            return plainly(Plain(unique), Consistency::monotonic_reads, WriteOrder::time);
          }
          if (!plain.is_read(i) || h.operations[i].result == nil) return some(i + 1);
          for (const std::size_t w : plain.writes) {
            if (h.operations[w].object != h.operations[i].object ||
                h.operations[w].argument != h.operations[i].result) {
              continue;
            }
            unique.operations[i].result = unique.operations[w].argument;
            if (some(i + 1)) return true;
          }
          return false;
        };
        return some(0);
      },
      true);
}

TEST_CASE("a census of the reasons of the weaker models") {
  const std::array shapes{WeakShape{9, 3, 2}, WeakShape{9, 3, 1}, WeakShape{9, 3, 2, false, true},
                          WeakShape{9, 3, 2, true, true, true, true}};
  Census census;
  for (const std::string name :
       {"sequential", "causal", "session", "monotonic-reads", "monotonic-writes",
        "read-your-writes", "writes-follow-reads", "bounded-staleness=1", "bounded-staleness=2",
        "bounded-staleness=2ns"}) {
    const std::optional<WantedConsistency> model = parse_consistency(name);
    REQUIRE(model);
    for (std::uint64_t seed = 1; seed <= census_size; ++seed) {
      History history = weak_history(shapes[seed % shapes.size()], seed);
      // Most of these models cannot judge a key with appends.
      if (RecordedOperation& op = history.operations[0];
          seed % 9 == 0 && op.action == Action::write)
        op.action = Action::append;
      count_verdict(census, name, judge_consistency(history, Model::kv, *model, {}));
    }
  }
  census.check("extensions/histories/census_weaker");
}

TEST_CASE("a violation names the session and the order of its reads") {
  std::string texts;
  const auto explain = [&](const History& h, Consistency model) {
    const ConsistencyVerdict verdict = judge_sessions(h, wanted(model));
    REQUIRE(verdict.answer == Holds::no);
    REQUIRE(verdict.breaches.size() == 1);
    texts += std::string(name_of(model)) + ": " + verdict.breaches[0].sentence + "\n";
  };
  const History back = written({"0 write x 5", "0 write x 7", "1 read x 7", "1 read x 5"});
  explain(back, Consistency::monotonic_reads);
  explain(back, Consistency::monotonic_writes);
  explain(written({"1 write x 1", "0 write x 2", "0 read x 1"}), Consistency::read_your_writes);
  explain(written({"0 write x 1", "0 read x null"}), Consistency::session);
  explain(written({"1 read x 9"}), Consistency::monotonic_reads);
  check_golden("extensions/histories/sessions", texts);
}

}  // namespace ballast::history
