// Linearizability of stores, counters, queues and locks: every answer against all orders, tried out
// on the machines that the algorithms replicate.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "algorithms/common/machine.h"
#include "sim/base/random.h"
#include "sim/check/linearizable.h"
#include "sim/scenario/model_option.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

namespace linearizable_machines_test {

using namespace ballast;

namespace {

using Operations = std::deque<ClientOperation>;
using Log = std::vector<std::uint64_t>;  // the digests of requests

Request request_of(const ClientOperation& op, std::uint64_t sequence) {
  return {{op.request.client, op.request.session, sequence},
          {op.operation, op.key, op.value, op.expected, 0}};
}

// The definition: some order of all known operations and some of the unknown ones keeps to real
// time, and the machine answers as the clients saw.
bool some_order(const Operations& operations, const StateMachine& machine, std::uint32_t done = 0,
                std::uint64_t sequence = 1) {
  const auto pending = [&](std::size_t i) { return (done >> i & 1) == 0; };
  bool complete = true;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    complete &= !operations[i].succeeded() || !pending(i);
  }
  if (complete) return true;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (!pending(i)) continue;
    bool may_be_next = true;
    for (std::size_t k = 0; k < operations.size(); ++k) {
      const bool before =
          operations[k].succeeded() && operations[k].returned < operations[i].invoked;
      may_be_next &= !(pending(k) && before);
    }
    if (!may_be_next) continue;
    StateMachine after = machine;
    const Response response = *after.apply(request_of(operations[i], sequence));
    if (operations[i].succeeded() && response.value != operations[i].result) continue;
    if (some_order(operations, after, done | 1u << i, sequence + 1)) return true;
  }
  return false;
}

std::int64_t below(std::int64_t n, Stream& random) {
  return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(n)));
}

// Records a real state machine and its log, and falsifies one result in half of the histories.
Operations random_history(MachineKind kind, Stream& random, Log* log = nullptr) {
  const auto served = operations_of(kind);
  Operations all;
  const std::int64_t count = 2 + below(5, random);
  for (std::int64_t i = 0; i < count; ++i) {
    ClientOperation op;
    op.operation = served[random.below(served.size())];
    op.value = kind == MachineKind::queue ? i + 1 : below(4, random);
    op.expected = below(4, random);
    op.request.client = {9};
    op.request.sequence = static_cast<std::uint64_t>(i);
    op.request.session = static_cast<std::uint32_t>(below(2, random));
    op.outcome = below(4, random) != 0 ? Completion::ok : Completion::info;
    op.invoked = {below(8, random)};
    op.returned = op.succeeded() ? op.invoked + Duration{below(5, random)} : Time::max();
    all.push_back(op);
  }
  std::vector<std::pair<std::int64_t, std::size_t>> order;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::int64_t last = all[i].succeeded() ? all[i].returned.ns : 16;
    order.emplace_back(all[i].invoked.ns + below(last - all[i].invoked.ns + 1, random), i);
  }
  std::sort(order.begin(), order.end());
  StateMachine machine(kind);
  std::uint64_t sequence = 0;
  for (const auto& [at, i] : order) {
    if (!all[i].succeeded() && below(2, random) == 0) continue;  // it never takes effect
    const std::int64_t value = machine.apply(request_of(all[i], ++sequence))->value;
    if (all[i].succeeded()) all[i].result = value;
    if (log != nullptr) log->push_back(digest(all[i].as_request()));
  }
  if (below(2, random) == 0) return all;
  ClientOperation& liar = all[random.below(all.size())];
  // The result of a write or an enqueue carries no information.
  const bool says_something =
      liar.operation != Operation::write && liar.operation != Operation::enqueue;
  const bool yes_or_no = liar.operation == Operation::cas || liar.operation == Operation::delete_ ||
                         liar.operation == Operation::release;
  if (liar.succeeded() && says_something) liar.result = below(yes_or_no ? 2 : 4, random);
  return all;
}

// Swaps two entries, or overwrites, drops or repeats one.
void damage(Log& log, Stream& random) {
  if (log.empty()) return;
  std::uint64_t& entry = log[random.below(log.size())];
  std::uint64_t& other = log[random.below(log.size())];
  const std::int64_t how = below(4, random);
  if (how == 0) std::swap(entry, other);
  if (how == 1) entry = other;
  if (how == 2) entry = 0;
  if (how == 3) log.insert(log.begin(), std::uint64_t{entry});
}

// Whether the state machine, given the log, answers as the clients saw.
bool machine_agrees(const Operations& operations, const Log& log, StateMachine machine) {
  std::uint64_t sequence = 0;
  for (const std::uint64_t entry : log) {
    const auto op = std::find_if(operations.begin(), operations.end(), [&](const auto& each) {
      return digest(each.as_request()) == entry;
    });
    const std::int64_t value = machine.apply(request_of(*op, ++sequence))->value;
    if (op->succeeded() && value != op->result) return false;
  }
  return true;
}

std::string story(const Operations& operations) {
  std::string text;
  for (const ClientOperation& o : operations) {
    text += std::string(name_of(o.operation)) + " " + std::to_string(o.value) + " over " +
            std::to_string(o.expected) + " by " + std::to_string(o.request.session) + " result " +
            std::to_string(o.result) + " from " + std::to_string(o.invoked.ns) +
            (o.succeeded() ? " to " + std::to_string(o.returned.ns) : " unknown") + "\n";
  }
  return text;
}

ClientOperation seen(Operation operation, std::int64_t value, std::int64_t result,
                     std::int64_t from, std::int64_t to, std::uint32_t session = 0) {
  ClientOperation op;
  op.operation = operation;
  op.value = value;
  op.result = result;
  op.outcome = Completion::ok;
  op.invoked = {from};
  op.returned = {to};
  op.request.client = {9};
  op.request.session = session;
  return op;
}

}  // namespace

TEST_CASE("for every machine, every answer is the one that trying all orders gives") {
  for (std::size_t i = 0; i < enumerators(MachineKind{}).size(); ++i) {
    const auto kind = static_cast<MachineKind>(i);
    CAPTURE(name_of(kind));
    const auto model = static_cast<ModelOption>(i);
    REQUIRE(name_of(kind) == name_of(model));
    Stream random(i, Purpose::choice, 1);
    int yes = 0;
    int no = 0;
    for (int trial = 0; trial < 2500; ++trial) {
      const Operations operations = random_history(kind, random);
      const bool expected = some_order(operations, StateMachine(kind));
      CAPTURE(story(operations));
      const LinearizabilityResult found =
          check_linearizable(operations, {1'000'000}, model_of(model));
      REQUIRE(found.answer == (expected ? Linearizability::yes : Linearizability::no));
      ++(expected ? yes : no);
    }
    CHECK(yes > 200);
    CHECK(no > 200);
  }
}

TEST_CASE("for every machine, a log proves only histories that have a linearization") {
  for (std::size_t i = 0; i < enumerators(MachineKind{}).size(); ++i) {
    const auto kind = static_cast<MachineKind>(i);
    CAPTURE(name_of(kind));
    const history::Model model = model_of(static_cast<ModelOption>(i));
    Stream random(i, Purpose::choice, 2);
    int proved = 0;
    for (int trial = 0; trial < 2500; ++trial) {
      Log log;
      Operations operations = random_history(kind, random, &log);
      CAPTURE(story(operations));
      REQUIRE(check_in_log_order(operations, log, model).has_value() ==
              machine_agrees(operations, log, StateMachine(kind)));

      // The log may also contradict real time.
      ClientOperation& moved = operations[random.below(operations.size())];
      moved.invoked = {below(12, random)};
      if (moved.succeeded()) moved.returned = moved.invoked;
      if (below(2, random) == 0) damage(log, random);
      if (!check_in_log_order(operations, log, model)) continue;
      REQUIRE(some_order(operations, StateMachine(kind)));
      ++proved;
    }
    CHECK(proved > 200);
  }
}

TEST_CASE("a model knows exactly what the machine of its name serves") {
  // The consensus model has no state machine.
  for (std::size_t i = 0; i < enumerators(MachineKind{}).size(); ++i) {
    for (std::size_t o = 0; o < enumerators(Operation{}).size(); ++o) {
      const auto operation = static_cast<Operation>(o);
      CHECK(knows(model_of(static_cast<ModelOption>(i)), operation) ==
            serves(static_cast<MachineKind>(i), operation));
    }
  }
}

TEST_CASE("a violation names the holder of a lock as a client") {
  const Operations both{seen(Operation::acquire, 0, 1, 0, 1, 1),
                        seen(Operation::acquire, 0, 2, 2, 3, 2)};
  NodeNames names;
  names.add_group("server", 7);
  const std::string why =
      check_linearizable(both, {1000}, history::Model::fenced_lock, names).explanation;
  CHECK(figures_in(why).include("session 1, c2, token 1"));
}

TEST_CASE("0 is a value that can be decided") {
  const auto decided = [](std::int64_t first, std::int64_t second) {
    return check_linearizable({seen(Operation::propose, 0, first, 0, 1),
                               seen(Operation::propose, 3, second, 2, 3)},
                              {1'000'000}, history::Model::consensus)
        .answer;
  };
  CHECK(decided(0, 0) == Linearizability::yes);
  CHECK(decided(0, 3) == Linearizability::no);
  CHECK(decided(3, 3) == Linearizability::no);  // nobody had proposed it yet
}

TEST_CASE("a violation is described in the terms of its model") {
  std::string texts;
  const auto explain = [&](const char* label, const Operations& operations, ModelOption model) {
    const auto result = check_linearizable(operations, {1'000'000}, model_of(model));
    CHECK(result.answer == Linearizability::no);
    texts += formatted("{}: {}\n", label, result.explanation);
  };
  explain("a wrong sum", {seen(Operation::add, 5, 5, 0, 1), seen(Operation::read, 0, 4, 2, 3)},
          ModelOption::counter);
  explain("dequeued twice",
          {seen(Operation::enqueue, 5, 0, 0, 1), seen(Operation::dequeue, 0, 5, 2, 3),
           seen(Operation::dequeue, 0, 5, 4, 5)},
          ModelOption::queue);
  explain("two holders",
          {seen(Operation::acquire, 0, 1, 0, 1, 1), seen(Operation::acquire, 0, 2, 2, 3, 2)},
          ModelOption::lock);
  explain("one holder with two tokens",
          {seen(Operation::acquire, 0, 1, 0, 1, 1), seen(Operation::acquire, 0, 2, 2, 3, 1)},
          ModelOption::lock);
  explain("a delete misses a write",
          {seen(Operation::write, 5, 0, 0, 1), seen(Operation::delete_, 0, 0, 2, 3)},
          ModelOption::kv);
  explain("deleted twice",
          {seen(Operation::write, 5, 0, 0, 1), seen(Operation::delete_, 0, 1, 2, 3),
           seen(Operation::delete_, 0, 1, 4, 5)},
          ModelOption::kv);
  check_golden("check/model_explanations", texts);
}

}  // namespace linearizable_machines_test
