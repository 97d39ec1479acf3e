// The headline of a history that is not linearizable: each name needs its proof.
#include <doctest/doctest.h>

#include "sim/check/linearizable.h"
#include "tests/support/golden.h"

namespace ballast::headline_test {
namespace {

using history::Model;

// An operation of 2 ms that begins at `ms`. There are three servers.
ClientOperation op(std::uint32_t client, Operation operation, std::int64_t value,
                   std::int64_t result, std::int64_t ms, std::uint32_t server) {
  ClientOperation o;
  o.request = {{3 + client}, 0, static_cast<std::uint64_t>(ms)};
  o.operation = operation;
  o.outcome = Completion::ok;
  o.value = value;
  o.result = result;
  o.invoked = {ms * 1'000'000};
  o.returned = {(ms + 2) * 1'000'000};
  o.server = {server};
  return o;
}
ClientOperation ending(ClientOperation o, Completion outcome, std::int64_t ms) {
  o.outcome = outcome;
  o.returned = {ms * 1'000'000};
  return o;
}

// Collects the headlines of a test case, each below its history.
struct Headlines {
  std::string anomaly(const std::deque<ClientOperation>& operations,
                      Model model = Model::cas_register, const std::vector<Downtime>& down = {}) {
    NodeNames names;
    names.add_group("server", 3);
    const LinearizabilityResult result =
        check_linearizable(operations, {100'000}, model, names, down);
    for (const ClientOperation& o : operations) {
      texts += Sentence("  {}: {} to {}, {} {} -> {} {}\n", o.invoked, o.request.client, o.server,
                        o.operation, o.value, o.outcome, o.result)
                   .text(3);
    }
    for (const Downtime& each : down) texts += formatted("  {}: {} down\n", each.from, each.node);
    texts += result.sentence.text(3) + "\n";
    return std::string(result.anomaly);
  }
  std::string texts;
};

const ClientOperation write_1 = op(1, Operation::write, 1, 0, 10, 1);
const ClientOperation read_0 = op(2, Operation::read, 0, 0, 255, 3);

}  // namespace

TEST_CASE_FIXTURE(Headlines,
                  "a read that misses a write is stale, unless the write cannot come back") {
  const auto with_crash = [&](std::uint32_t node, std::int64_t ms,
                              const std::deque<ClientOperation>& operations) {
    return anomaly(operations, Model::cas_register,
                   {{{node}, {ms * 1'000'000}, {(ms + 5) * 1'000'000}}});
  };
  CHECK(anomaly({write_1, read_0}) == "stale_read");
  CHECK(with_crash(1, 20, {write_1, read_0}) == "stale_read");  // n1 may still have the write
  CHECK(with_crash(1, 20, {write_1, op(2, Operation::read, 0, 0, 255, 1)}) == "stale_read");
  CHECK(with_crash(1, 20, {write_1, read_0, op(1, Operation::read, 0, 0, 400, 3)}) == "lost_write");
  CHECK(with_crash(2, 20, {write_1, read_0}) == "stale_read");
  CHECK(with_crash(1, 0, {write_1, read_0}) == "stale_read");
  CHECK(with_crash(1, 300, {write_1, read_0}) == "stale_read");
  CHECK(with_crash(1, 20, {write_1, read_0, op(1, Operation::read, 0, 1, 400, 1)}) == "stale_read");
  CHECK(anomaly({write_1, read_0, op(1, Operation::read, 0, 0, 400, 3)}) == "stale_read");
  const std::deque confirmed{write_1, read_0, op(1, Operation::read, 0, 0, 400, 2)};
  CHECK(anomaly(confirmed) == "lost_write");
  // Shrinking cuts the run at this time, which must keep the proof.
  CHECK(check_linearizable(confirmed, {1000}).at == confirmed.back().returned);
  CHECK(anomaly({write_1, op(2, Operation::cas, 5, 1, 255, 3)}) == "lost_write");
  check_golden("check/headlines/missed_write", texts);
}

TEST_CASE_FIXTURE(Headlines,
                  "a cas shows a missed write, and overlapping writes have an older value") {
  CHECK(anomaly({op(1, Operation::cas, 7, 1, 10, 1), op(2, Operation::cas, 14, 1, 11, 3)}) ==
        "lost_write");
  ClientOperation refused = op(2, Operation::cas, 5, 0, 255, 3);
  refused.expected = 1;
  CHECK(anomaly({write_1, refused}) == "stale_read");
  CHECK(anomaly({write_1, op(2, Operation::write, 2, 0, 11, 2), op(3, Operation::read, 0, 2, 20, 2),
                 op(1, Operation::read, 0, 1, 21, 1)}) == "stale_read");
  check_golden("check/headlines/cas", texts);
}

TEST_CASE_FIXTURE(Headlines, "a list names the append that is lost, repeated or misplaced") {
  const auto reading = [&](std::int64_t list) {
    return anomaly({op(1, Operation::append, 1, 0, 10, 1), op(1, Operation::append, 2, 0, 20, 1),
                    op(2, Operation::read, 0, list, 30, 3)},
                   Model::append_list);
  };
  CHECK(reading(121) == "duplicate_execution");
  CHECK(reading(21) == "reordered_writes");
  CHECK(reading(2) == "lost_write");
  CHECK(reading(1) == "stale_read");
  CHECK(reading(125) == "garbage_read");
  check_golden("check/headlines/list", texts);
}

TEST_CASE_FIXTURE(Headlines, "other anomalies of a register") {
  const ClientOperation open = ending(write_1, Completion::info, 100);
  const ClientOperation read_1 = op(3, Operation::read, 0, 1, 20, 1);
  CHECK(anomaly({open, read_1, read_0}) == "non_monotonic_read");
  CHECK(anomaly({read_1}) == "garbage_read");
  CHECK(anomaly({ending(write_1, Completion::fail, 12), read_1}) == "aborted_read");
  CHECK(anomaly({read_1, op(1, Operation::write, 1, 0, 50, 1)}) == "not_linearizable");
  const auto again = [&](const ClientOperation& first, std::uint32_t server) {
    return anomaly({first, read_1, op(2, Operation::write, 2, 0, 30, 1),
                    op(3, Operation::read, 0, 1, 200, server)});
  };
  CHECK(again(open, 1) == "duplicate_execution");
  CHECK(again(open, 2) == "stale_read");
  CHECK(again(write_1, 1) == "stale_read");
  check_golden("check/headlines/register", texts);
}

TEST_CASE_FIXTURE(Headlines, "the anomalies of a counter") {
  const ClientOperation add_5 = op(1, Operation::add, 5, 5, 10, 1);
  const auto then = [&](const ClientOperation& next) {
    return anomaly({add_5, next}, Model::counter);
  };
  CHECK(then(op(2, Operation::read, 0, 10, 20, 2)) == "duplicate_execution");
  CHECK(then(op(2, Operation::add, 3, 11, 20, 2)) == "duplicate_execution");
  CHECK(anomaly({add_5, ending(op(3, Operation::add, 2, 0, 13, 1), Completion::fail, 15),
                 op(2, Operation::read, 0, 7, 20, 2)},
                Model::counter) == "aborted_read");
  CHECK(anomaly({add_5, ending(op(3, Operation::add, 2, 0, 13, 1), Completion::fail, 15),
                 op(2, Operation::read, 0, 10, 20, 2)},
                Model::counter) == "not_linearizable");
  CHECK(then(op(2, Operation::read, 0, 15, 20, 2)) == "duplicate_execution");
  CHECK(then(op(2, Operation::read, 0, 7, 20, 2)) == "not_linearizable");
  CHECK(then(op(2, Operation::read, 0, 0, 20, 2)) == "stale_read");
  CHECK(then(op(2, Operation::add, 3, 3, 20, 2)) == "lost_write");
  check_golden("check/headlines/counter", texts);
}

TEST_CASE_FIXTURE(Headlines, "the anomalies of locks and queues") {
  const ClientOperation grant = op(1, Operation::acquire, 0, 1, 10, 1);
  CHECK(anomaly({grant, op(2, Operation::acquire, 0, 2, 30, 2)}, Model::fenced_lock) ==
        "two_holders");
  CHECK(anomaly(
            {grant, op(1, Operation::release, 0, 1, 20, 1), op(2, Operation::acquire, 0, 1, 30, 2)},
            Model::fenced_lock) == "stale_token");
  CHECK(anomaly({op(1, Operation::enqueue, 5, 0, 10, 1), op(1, Operation::dequeue, 0, 5, 20, 1),
                 op(2, Operation::dequeue, 0, 5, 30, 2)},
                Model::queue) == "duplicate_delivery");
  check_golden("check/headlines/lock_and_queue", texts);
}

}  // namespace ballast::headline_test
