// Tests the log positions of client requests, which let the history check skip its search.
#include "sim/check/decided_log.h"

#include <doctest/doctest.h>

#include <vector>

#include "sim/nemesis/random_faults.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;
using namespace literals;

namespace {

ClientOperation client_operation(std::uint64_t sequence) {
  ClientOperation op;
  op.request = {{4}, 1, sequence};
  op.operation = Operation::add;
  op.value = 1;
  return op;
}

ValueDigest value_of(const ClientOperation& op) {
  return {digest(Request{op.request, {op.operation, op.key, op.value, op.expected, 0}})};
}

ClientOperation seen(bool known, Time invoked, std::uint32_t slot, std::uint32_t session = 1) {
  ClientOperation op;
  op.outcome = known ? Completion::ok : Completion::info;
  op.invoked = invoked;
  op.slot = slot;
  op.request.session = session;
  return op;
}

std::uint32_t slot_in(const DecidedLog& log, const ClientOperation& op) {
  std::deque<ClientOperation> operations{op};
  log.assign_slots(operations);
  return operations[0].slot;
}

}  // namespace

TEST_CASE("a request that is decided or executed twice takes effect the first time") {
  DecidedLog decided;
  decided.decide({{2}, value_of(client_operation(1))});
  decided.decide({{1}, value_of(client_operation(2))});
  decided.decide({{3}, value_of(client_operation(2))});
  CHECK(slot_in(decided, client_operation(1)) == 2);
  CHECK(slot_in(decided, client_operation(2)) == 1);
  CHECK(slot_in(decided, client_operation(3)) == 0);

  DecidedLog executed;
  for (const std::uint64_t sequence : {3U, 1U, 3U, 2U, 1U}) {
    executed.execute(value_of(client_operation(sequence)));
  }
  CHECK(slot_in(executed, client_operation(3)) == 1);
  CHECK(slot_in(executed, client_operation(1)) == 2);
  CHECK(slot_in(executed, client_operation(2)) == 3);
}

TEST_CASE("a request that comes after a later one of its session has no place") {
  const Time early = Time{} + 1_s;
  const Time late = Time{} + 2_s;
  std::deque<ClientOperation> operations = {seen(false, early, 5),    seen(true, late, 3),
                                            seen(false, early, 4, 2), seen(false, late, 6, 2),
                                            seen(true, early, 8, 3),  seen(true, late, 7, 3)};
  clear_superseded_slots(operations);
  CHECK(operations[0].slot == 0);
  CHECK(operations[1].slot == 3);
  CHECK(operations[2].slot == 4);
  CHECK(operations[3].slot == 6);
  CHECK(operations[4].slot == 8);  // it was answered: for a search to decide
  CHECK(operations[5].slot == 7);
}

TEST_CASE("a protocol without a log is checked by the order of execution" * needs({"epaxos"})) {
  // A search spent its 2,000,000 steps on the sums of 136 operations of unknown outcome.
  const Scenario scenario = scenario_from(R"({ "name": "counters", "duration": "10s",
    "nodes": { "server": { "count": 5, "algorithm": "epaxos",
      "config": { "machine": "counter", "recovery_timeout": ["100ms", "150ms"] } } },
    "workload": { "clients": 1, "arrivals": { "poisson": "20/s" }, "keys": 2 } })");
  for (const std::uint64_t seed : {956'360U, 956'361U}) {
    const RunOutcome outcome = run(with_random_faults(scenario, *find_profile("default"), seed));
    CHECK(outcome.reasons.empty());
  }
}
