// Linearizability: known histories, and every answer against a search that tries all orders.
#include "sim/check/linearizable.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "sim/base/cancellation.h"
#include "sim/base/random.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

namespace ballast::linearizable_test {

using namespace literals;

namespace {

constexpr std::uint64_t budget = 2'000'000;
using Operations = std::deque<ClientOperation>;

ClientOperation op(Operation operation, std::int64_t from, std::int64_t to, bool known = true) {
  ClientOperation o;
  o.operation = operation;
  o.outcome = known ? Completion::ok : Completion::info;
  o.invoked = {from};
  o.returned = known ? Time{to} : Time::max();
  return o;
}
ClientOperation write(std::int64_t value, std::int64_t from, std::int64_t to) {
  ClientOperation o = op(Operation::write, from, to);
  o.value = value;
  return o;
}
ClientOperation read(std::int64_t result, std::int64_t from, std::int64_t to) {
  ClientOperation o = op(Operation::read, from, to);
  o.result = result;
  return o;
}
ClientOperation cas(std::int64_t expected, std::int64_t value, bool wrote, std::int64_t from,
                    std::int64_t to) {
  ClientOperation o = op(Operation::cas, from, to);
  o.expected = expected;
  o.value = value;
  o.result = wrote ? 1 : 0;
  return o;
}
ClientOperation unknown(ClientOperation o) {
  o.outcome = Completion::info;
  o.returned = Time::max();
  o.result = 0;
  return o;
}

bool linearizable(const Operations& operations) {
  const LinearizabilityResult result = check_linearizable(operations, {budget});
  REQUIRE(result.answer != Linearizability::unknown);
  return result.answer == Linearizability::yes;
}

// Tries a log that holds the operations with these indexes. Any other index is a no-op.
std::optional<LinearizabilityResult> by_log(Operations operations,
                                            const std::vector<std::size_t>& indexes,
                                            history::Model model = history::Model::cas_register) {
  for (std::size_t i = 0; i < operations.size(); ++i) operations[i].request.sequence = i;
  std::vector<std::uint64_t> log;
  for (const std::size_t i : indexes) {
    log.push_back(i < operations.size() ? digest(operations[i].as_request()) : 0);
  }
  return check_in_log_order(operations, log, model);
}

// The definition, tried out: some order of all known operations and some of the unknown ones keeps
// to real time and is one that a register could have gone through.
class AllOrders {
 public:
  explicit AllOrders(const Operations& operations) : operations_(operations) {}

  bool any(std::uint32_t done = 0, std::int64_t state = 0) const {
    bool complete = true;
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      complete &= !operations_[i].succeeded() || (done >> i & 1) != 0;
    }
    if (complete) return true;
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      if ((done >> i & 1) != 0 || !may_be_next(i, done)) continue;
      std::int64_t after = state;
      if (takes(operations_[i], after) && any(done | 1u << i, after)) return true;
    }
    return false;
  }

 private:
  // Whether no pending operation returned before this one began.
  bool may_be_next(std::size_t i, std::uint32_t done) const {
    for (std::size_t k = 0; k < operations_.size(); ++k) {
      const bool pending = (done >> k & 1) == 0 && operations_[k].succeeded();
      if (pending && operations_[k].returned < operations_[i].invoked) return false;
    }
    return true;
  }
  static bool takes(const ClientOperation& o, std::int64_t& state) {
    if (o.operation == Operation::read) return !o.succeeded() || state == o.result;
    if (o.operation == Operation::cas) {
      const bool matches = state == o.expected;
      if (o.succeeded() && matches != (o.result != 0)) return false;
      if (matches) state = o.value;
      return true;
    }
    state = o.value;
    return true;
  }

  const Operations& operations_;
};

std::string story(const Operations& operations) {
  std::string text;
  for (const ClientOperation& o : operations) {
    text += std::string(name_of(o.operation)) + " value " + std::to_string(o.value) + " expected " +
            std::to_string(o.expected) + " result " + std::to_string(o.result) + " from " +
            std::to_string(o.invoked.ns) +
            (o.succeeded() ? " to " + std::to_string(o.returned.ns) : " unknown") + "\n";
  }
  return text;
}

struct Kind {
  bool unique = false;        // every write writes a value of its own
  bool with_cas = false;      // some of them refused
  std::int64_t unknowns = 0;  // per cent
  std::int64_t instants = 1;  // fewer: more ties
};

// A history that a real register made, in which some answers are then changed.
Operations random_history(const Kind& kind, Stream& random) {
  const auto below = [&](std::int64_t n) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(n)));
  };
  Operations all;
  const std::int64_t count = 2 + below(6);
  for (std::int64_t i = 0; i < count; ++i) {
    const std::int64_t from = below(kind.instants);
    const std::int64_t to = from + below(kind.instants / 2 + 1);
    const std::int64_t value = kind.unique ? i + 1 : 1 + below(3);
    const std::int64_t what = below(kind.with_cas ? 4 : 2);
    ClientOperation o = what == 0 ? read(0, from, to)
                        : what == 1
                            ? write(value, from, to)
                            : cas(below(kind.unique ? count + 1 : 4), value, false, from, to);
    if (below(100) < kind.unknowns) o = unknown(o);
    all.push_back(o);
  }
  // Each operation takes effect within its interval, which determines the results.
  std::vector<std::pair<std::int64_t, std::size_t>> order;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::int64_t last = all[i].succeeded() ? all[i].returned.ns : 2 * kind.instants;
    order.emplace_back(all[i].invoked.ns + below(last - all[i].invoked.ns + 1), i);
  }
  std::sort(order.begin(), order.end());
  std::int64_t state = 0;
  for (const auto& [at, i] : order) {
    ClientOperation& o = all[i];
    if (!o.succeeded() && below(2) == 0) continue;  // it never takes effect
    if (o.operation == Operation::read && o.succeeded()) o.result = state;
    if (o.operation == Operation::write) state = o.value;
    if (o.operation == Operation::cas) {
      if (o.succeeded()) o.result = state == o.expected ? 1 : 0;
      if (state == o.expected) state = o.value;
    }
  }
  // Falsify one operation in half of the histories.
  if (below(2) == 0) return all;
  ClientOperation& liar = all[random.below(all.size())];
  if (liar.succeeded() && liar.operation == Operation::read) {
    liar.result = below(kind.unique ? count + 1 : 4);
  } else if (liar.succeeded() && liar.operation == Operation::cas) {
    liar.result = 1 - liar.result;
  } else if (liar.succeeded()) {
    liar.returned = {liar.invoked.ns + below(3)};
  }
  return all;
}

}  // namespace

TEST_CASE("every answer is the one that trying all orders gives") {
  int yes = 0;
  int no = 0;
  std::uint64_t number = 0;
  for (const bool unique : {true, false}) {
    for (const bool with_cas : {true, false}) {
      for (const std::int64_t unknowns : {0, 15, 50}) {
        for (const std::int64_t instants : {3, 8, 30}) {
          Stream random(++number, Purpose::choice, 0);
          for (int i = 0; i < 1500; ++i) {
            const Operations history =
                random_history({unique, with_cas, unknowns, instants}, random);
            const bool truth = AllOrders(history).any();
            const bool answer = linearizable(history);
            if (answer != truth) {
              const std::string told = story(history);
              CAPTURE(told);
              REQUIRE(answer == truth);
            }
            (truth ? yes : no) += 1;
          }
        }
      }
    }
  }
  CHECK(yes + no == 54'000);
  CHECK(yes > 10'000);
  CHECK(no > 8'000);
}

TEST_CASE("a read sees the last write that was over, or one that is under way") {
  CHECK(linearizable({write(1, 0, 10), read(1, 20, 30)}));
  CHECK(!linearizable({write(1, 0, 10), read(0, 20, 30)}));
  CHECK(linearizable({write(1, 0, 100), read(0, 20, 30), read(1, 40, 50)}));
  CHECK(!linearizable({write(1, 0, 100), read(1, 20, 30), read(0, 40, 50)}));
}

TEST_CASE("operations that touch are concurrent, those that do not are not") {
  CHECK(linearizable({write(1, 0, 10), read(0, 10, 20)}));
  CHECK(!linearizable({write(1, 0, 10), read(0, 11, 20)}));
}

TEST_CASE("a write whose outcome is unknown may take effect at any later time, or never") {
  const ClientOperation lost = unknown(write(1, 0, 10));
  CHECK(linearizable({lost, read(0, 100, 110)}));
  CHECK(linearizable({lost, read(0, 100, 110), read(1, 120, 130)}));
  CHECK(!linearizable({lost, read(1, 100, 110), read(0, 120, 130)}));
  CHECK(!linearizable({write(2, 0, 5), unknown(write(1, 50, 0)), read(1, 20, 30)}));
}

TEST_CASE("a refused cas is an observation") {
  CHECK(linearizable({write(1, 0, 10), cas(0, 2, false, 20, 30), read(1, 40, 50)}));
  CHECK(!linearizable({write(1, 0, 10), cas(1, 2, false, 20, 30)}));
  // Only the unknown write, which nobody reads, explains the refusal.
  CHECK(linearizable({unknown(write(5, 0, 10)), cas(0, 2, false, 20, 30)}));
  CHECK(!linearizable({cas(0, 2, false, 20, 30)}));
}

TEST_CASE("each key is a separate register") {
  ClientOperation other = read(0, 20, 30);
  other.key = 1;
  CHECK(linearizable({write(1, 0, 10), other}));
}

TEST_CASE("the search in a counter's history counts all its work, and can be interrupted") {
  // No subset of even numbers has an odd sum. They are negative, because a counter that only rises
  // needs no search.
  const auto search = [](std::uint64_t keys, std::uint64_t steps) {
    Operations all;
    for (std::uint64_t key = 0; key < keys; ++key) {
      for (std::int64_t i = 1; i <= 15; ++i) {
        all.push_back(i < 15 ? op(Operation::add, i, 0, false) : read(-209, 20, 30));
        all.back().value = -2 * i;
        all.back().key = key;
      }
    }
    return check_linearizable(all, {steps}, history::Model::counter);
  };
  CHECK(search(1, budget).answer == Linearizability::no);
  // The search visits fewer configurations than this, but compares each with many others.
  const auto one_key = search(1, 130'000);
  const auto all_keys = search(20, 50'000);
  for (const auto& result : {one_key, all_keys}) {
    CHECK(result.answer == Linearizability::unknown);
  }
  CHECK(figures_in(one_key.sentence) == "key 0, budget 130,000");
  check_golden("check/search_ended",
               formatted("one key: {}\nall keys: {}", one_key.sentence, all_keys.sentence));
  // Only a search notices that it is cancelled, so these results are remembered.
  const CancelScope scope([] { return true; });
  CHECK(search(1, budget).answer == Linearizability::no);
  CHECK(search(1, 2 * budget).answer == Linearizability::no);
  CHECK(search(1, 130'000).answer == Linearizability::unknown);
  CHECK_THROWS_AS(search(1, 140'000), Cancelled);
  CHECK_THROWS_AS(search(2, budget), Cancelled);
}

TEST_CASE("a violation names the reason, the time and the client") {
  ClientOperation stale = read(1, 40, 50);
  stale.request.client = {7};
  const auto unique = check_linearizable({write(1, 0, 10), write(2, 20, 30), stale}, {budget});
  CHECK(unique.answer == Linearizability::no);
  CHECK(unique.client == NodeId{7});
  CHECK(unique.at == Time{50});
  CHECK(unique.anomaly == "stale_read");

  const auto nobody = check_linearizable({write(1, 0, 10), read(9, 20, 30)}, {budget});
  CHECK(nobody.anomaly == "garbage_read");
  check_golden("check/register_explanations",
               formatted("write 1, write 2, read 1: {}\nwrite 1, read 9: {}", unique.explanation,
                         nobody.explanation));

  // With a cas the search decides.
  const auto searched = check_linearizable(
      {write(1, 0, 10), write(2, 20, 30), stale, cas(8, 9, false, 0, 100)}, {budget});
  CHECK(searched.answer == Linearizability::no);
  CHECK(searched.client == NodeId{7});
  CHECK(searched.at == Time{50});
  CHECK(searched.sentence.text() == unique.sentence.text());
}

TEST_CASE("a violation carries its key, and the requests and clients that conflict") {
  // The operations are out of call order, and the last one plays no part.
  Operations all{read(1, 40, 50), write(1, 0, 10), write(2, 20, 30), read(0, 0, 1)};
  for (std::uint32_t i = 0; i < all.size(); ++i) {
    all[i].key = 7;
    all[i].request = {{4 + i}, 1, 10 + i};
  }
  const Sentence why = check_linearizable(all, {budget}).sentence;
  CHECK(why.mentions(KeyId{7}));
  CHECK(!why.mentions(KeyId{0}));
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool clashes = i == 0 || i == 2;  // the read, and the write that it has missed
    CHECK(why.mentions(all[i].request) == clashes);
    CHECK(why.mentions(all[i].request.client) == clashes);
  }
}

TEST_CASE("no write is blamed that may have been overwritten again") {
  // The unknown write of 1 may have come last. The cas that then finds 2 is the violation.
  const auto late = check_linearizable(
      {unknown(write(1, 0, 10)), write(2, 20, 30), read(1, 40, 50), cas(2, 9, true, 60, 70)},
      {budget});
  CHECK(late.answer == Linearizability::no);
  // 1 is written twice; the second time after 2.
  const auto twice = check_linearizable(
      {write(1, 0, 10), write(2, 20, 30), write(1, 35, 36), read(2, 40, 50)}, {budget});
  CHECK(twice.answer == Linearizability::no);
  CHECK(figures_in(twice.explanation)
            .include("write 2 0.00000002 0.00000003, write 1 0.000000035 0.000000036, read 2 "
                     "0.00000004 0.00000005"));
  const auto either = check_linearizable(
      {write(1, 0, 1), write(2, 2, 3), write(1, 4, 9), read(2, 5, 6), read(1, 5, 6), read(2, 7, 8)},
      {budget});
  CHECK(either.answer == Linearizability::no);
}

TEST_CASE("a hard key does not hide a failing key, and an exhausted budget is reported") {
  Operations hard;
  for (std::int64_t i = 0; i < 40; ++i) hard.push_back(write(1 + i % 3, 0, 1000));
  for (std::int64_t i = 0; i < 10; ++i) hard.push_back(cas(1 + i % 3, 4, true, 0, 1000));
  const auto undecided = check_linearizable(hard, {1000});
  CHECK(undecided.answer == Linearizability::unknown);
  CHECK(figures_in(undecided.sentence) == "key 0, budget 1,000");
  ClientOperation bad = read(9, 0, 1);
  bad.key = 1;
  hard.push_back(bad);
  CHECK(check_linearizable(hard, {1000}).answer == Linearizability::no);
}

TEST_CASE("no budget for the explanation moves the blame to a later operation") {
  for (std::int64_t writes = 4; writes <= 12; ++writes) {
    // The refused cas keeps the search from pruning the orders of the writes.
    Operations all;
    for (std::int64_t i = 0; i < writes; ++i) all.push_back(write(10 + i, 0, 10));
    all.insert(all.end(),
               {cas(77, 78, false, 11, 12), write(1, 20, 21), write(2, 30, 31), read(1, 40, 41)});
    const Time stale = all.back().returned;
    for (const bool goes_on : {false, true}) {
      if (goes_on) all.insert(all.end(), {write(3, 50, 51), read(3, 60, 61)});
      for (const std::uint64_t explanation : {0U, 3'000U, 12'000U}) {
        CAPTURE(writes);
        CHECK(check_linearizable(all, {budget, explanation}).at == stale);
      }
    }
  }
}

TEST_CASE("many operations that are open at once are checked") {
  Operations crowd;
  for (std::int64_t i = 0; i < 200; ++i) crowd.push_back(write(1 + i % 7, 0, 1000));
  CHECK(linearizable(crowd));
  crowd.push_back(read(8, 0, 1000));
  CHECK(!linearizable(crowd));
}

TEST_CASE("operations that failed, or that the model does not define, are left out") {
  ClientOperation failed = write(2, 20, 30);
  failed.outcome = Completion::fail;
  Operations history{write(1, 0, 10), failed, op(Operation::work, 20, 30), read(1, 40, 50)};
  CHECK(check_linearizable(history, {budget}).succeeded == 2);
  CHECK(linearizable(history));
  history.back().result = 2;
  CHECK(!linearizable(history));
}

TEST_CASE(
    "a log proves a history despite no-ops, duplicates, and operations that it need not hold") {
  ClientOperation failed = write(2, 20, 30);
  failed.outcome = Completion::fail;
  const Operations history{write(1, 0, 10),  failed,          unknown(write(3, 20, 30)),
                           write(4, 20, 30), read(4, 40, 50), op(Operation::work, 60, 70)};
  const auto result = by_log(history, {99, 0, 3, 0, 1, 99, 4});
  REQUIRE(result.has_value());
  CHECK(result->answer == Linearizability::yes);
  CHECK(result->succeeded == 3);
  CHECK(by_log(history, {0, 2, 3, 4}).has_value());
  CHECK_FALSE(by_log(history, {0, 3, 2, 4}).has_value());  // the read would see 3
}

TEST_CASE("a log proves consensus only if all clients learn its first proposal") {
  const auto propose = [](std::int64_t value, std::int64_t result, std::int64_t from) {
    ClientOperation o = op(Operation::propose, from, from + 5);
    o.key = static_cast<std::uint64_t>(value);  // consensus has one object, whatever the key
    o.value = value;
    o.result = result;
    return o;
  };
  const auto proves = [](const Operations& operations, const std::vector<std::size_t>& log) {
    return by_log(operations, log, history::Model::consensus).has_value();
  };
  CHECK(proves({propose(7, 7, 0), propose(8, 7, 1)}, {0, 1}));
  CHECK(proves({propose(0, 0, 0), propose(8, 0, 1)}, {0, 1}));
  CHECK(proves({unknown(propose(7, 0, 0)), propose(8, 7, 1)}, {0, 1}));
  CHECK_FALSE(proves({propose(7, 7, 0), propose(8, 7, 1)}, {1, 0}));
  CHECK_FALSE(proves({propose(7, 7, 0), propose(8, 8, 1)}, {0, 1}));
  CHECK_FALSE(proves({propose(7, 9, 0)}, {0}));
  // The first client cannot learn a value that is proposed after its answer.
  CHECK_FALSE(proves({propose(7, 8, 0), propose(8, 8, 9)}, {1, 0}));
}

TEST_CASE("a log proves nothing if it lacks an operation that succeeded") {
  const Operations history{write(1, 0, 10), read(7, 20, 30), write(2, 40, 50), read(7, 60, 70)};
  CHECK_FALSE(by_log({history.begin(), history.begin() + 3}, {0, 2}).has_value());
  CHECK_FALSE(by_log({history.begin() + 2, history.end()}, {0}).has_value());
  CHECK_FALSE(by_log(history, {}).has_value());
}

TEST_CASE("a log must keep to real time for each key") {
  CHECK_FALSE(by_log({write(1, 0, 10), read(0, 11, 20)}, {1, 0}).has_value());
  CHECK(by_log({write(1, 0, 10), read(0, 10, 20)}, {1, 0}).has_value());
  ClientOperation other_key = read(0, 11, 20);
  other_key.key = 1;
  CHECK(by_log({write(1, 0, 10), other_key}, {1, 0}).has_value());
  CHECK(by_log({write(1, 0, 10), other_key}, {0, 1}).has_value());
  // An operation of unknown outcome may take effect after its client has given up.
  ClientOperation late = unknown(write(1, 0, 10));
  late.returned = {10};
  CHECK(by_log({late, read(0, 20, 30), read(1, 40, 50)}, {1, 0, 2}).has_value());
}

TEST_CASE("a log proves a history with many lost requests") {
  Operations history;
  std::vector<std::size_t> logged;
  for (std::int64_t i = 1; i <= 500; ++i) {
    history.push_back(unknown(write(-i, 10 * i, 0)));
    logged.push_back(history.size());
    history.push_back(write(i, 10 * i, 10 * i + 5));
  }
  CHECK(by_log(history, logged).has_value());
}

TEST_CASE("a log that is far from the order of invocation leaves the answer to the full check") {
  for (const std::size_t count : {50u, 500u}) {
    const Operations crowd(count, write(1, 0, 10));
    std::vector<std::size_t> reversed;
    for (std::size_t i = count; i-- > 0;) reversed.push_back(i);
    CHECK(by_log(crowd, reversed).has_value() == (count == 50));
  }
}

TEST_CASE("a long history of unique writes takes few steps") {
  constexpr std::uint64_t two_for_each = 80'000;
  Operations history;
  for (std::int64_t i = 1; i <= 20'000; ++i) {
    history.push_back(write(i, 10 * i, 10 * i + 15));
    history.push_back(read(i, 10 * i + 16, 10 * i + 18));
    if (i % 50 == 0) history.push_back(unknown(write(1'000'000 + i, 10 * i, 0)));
  }
  // Each read may come after the next write has begun.
  CHECK(check_linearizable(history, {two_for_each}).answer == Linearizability::yes);
  history[20'001].result = 3;
  CHECK(check_linearizable(history, {two_for_each}).answer == Linearizability::no);
}

}  // namespace ballast::linearizable_test
