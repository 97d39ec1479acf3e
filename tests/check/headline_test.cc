// The headline of a history that is not linearizable: each name needs its proof.
#include <doctest/doctest.h>

#include "sim/check/linearizable.h"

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

std::string headline(const std::deque<ClientOperation>& operations,
                     Model model = Model::cas_register, const std::vector<Downtime>& down = {}) {
  return check_linearizable(operations, 100'000, model, 3, down).sentence.text(3);
}

const ClientOperation write_1 = op(1, Operation::write, 1, 0, 10, 1);
const ClientOperation read_0 = op(2, Operation::read, 0, 0, 255, 3);

}  // namespace

TEST_CASE("a read that misses a write is stale, unless the write cannot come back") {
  const std::string stale =
      "Stale read: c2 read 0 from n3, 243 ms after n1 had acknowledged write 1";
  const std::string lost =
      "Lost write: n1 acknowledged write 1, but 243 ms later c2 read 0 from n3, and nobody saw the "
      "write again";
  const auto with_crash = [](std::uint32_t node, std::int64_t ms,
                             const std::deque<ClientOperation>& operations) {
    return headline(operations, Model::cas_register,
                    {{{node}, {ms * 1'000'000}, {(ms + 5) * 1'000'000}}});
  };
  CHECK(headline({write_1, read_0}) == stale);
  CHECK(with_crash(1, 20, {write_1, read_0}) == stale);  // n1 may still have the write
  CHECK(with_crash(1, 20, {write_1, op(2, Operation::read, 0, 0, 255, 1)}).starts_with("Stale"));
  CHECK(with_crash(1, 20, {write_1, read_0, op(1, Operation::read, 0, 0, 400, 3)}) == lost);
  CHECK(with_crash(2, 20, {write_1, read_0}) == stale);
  CHECK(with_crash(1, 0, {write_1, read_0}) == stale);
  CHECK(with_crash(1, 300, {write_1, read_0}) == stale);
  CHECK(with_crash(1, 20, {write_1, read_0, op(1, Operation::read, 0, 1, 400, 1)}) == stale);
  CHECK(headline({write_1, read_0, op(1, Operation::read, 0, 0, 400, 3)}) == stale);
  const std::deque confirmed{write_1, read_0, op(1, Operation::read, 0, 0, 400, 2)};
  CHECK(headline(confirmed) == lost);
  // Shrinking cuts the run at this time, which must keep the proof.
  CHECK(check_linearizable(confirmed, 1000).at == confirmed.back().returned);
  CHECK(headline({write_1, op(2, Operation::cas, 5, 1, 255, 3)}).starts_with("Lost write"));
}

TEST_CASE("a cas shows a missed write, and overlapping writes have an older value") {
  CHECK(headline({op(1, Operation::cas, 7, 1, 10, 1), op(2, Operation::cas, 14, 1, 11, 3)}) ==
        "Lost write: a cas to 7 and a cas to 14 both replaced 0: c1 replaced 0 by 7 at n1, and c2 "
        "replaced 0 by 14 at n3");
  ClientOperation refused = op(2, Operation::cas, 5, 0, 255, 3);
  refused.expected = 1;
  CHECK(headline({write_1, refused}).starts_with("Stale read: c2 was refused a cas from 1 by n3"));
  CHECK(headline({write_1, op(2, Operation::write, 2, 0, 11, 2),
                  op(3, Operation::read, 0, 2, 20, 2), op(1, Operation::read, 0, 1, 21, 1)})
            .ends_with("n2 had acknowledged write 2; 1 is the older value"));
}

TEST_CASE("a list names the append that is lost, repeated or misplaced") {
  const auto reading = [](std::int64_t list) {
    return headline({op(1, Operation::append, 1, 0, 10, 1), op(1, Operation::append, 2, 0, 20, 1),
                     op(2, Operation::read, 0, list, 30, 3)},
                    Model::append_list);
  };
  CHECK(reading(121) == "Duplicate execution: c2 read [1 2 1] from n3, which holds 1 twice");
  CHECK(reading(21).starts_with("Reordered writes: c2 read [2 1] from n3"));
  CHECK(reading(2).starts_with("Lost write: n1 acknowledged append 1"));
  CHECK(reading(1).starts_with("Stale read: c2 read [1] from n3"));
  CHECK(reading(125).starts_with("Garbage read"));
}

TEST_CASE("other anomalies of a register") {
  const ClientOperation open = ending(write_1, Completion::info, 100);
  const ClientOperation read_1 = op(3, Operation::read, 0, 1, 20, 1);
  CHECK(headline({open, read_1, read_0}) ==
        "Non-monotonic read: c2 read 0 from n3, 233 ms after c3 read 1 from n1");
  CHECK(headline({read_1}) == "Garbage read: c3 read 1 from n1, which no write has stored");
  CHECK(headline({ending(write_1, Completion::fail, 12), read_1}) ==
        "Aborted read: c3 read 1 from n1, whose write had failed");
  CHECK(headline({read_1, op(1, Operation::write, 1, 0, 50, 1)}) ==
        "Not linearizable: c3 read 1 from n1, which no order of the operations explains");
  const auto again = [&](const ClientOperation& first, std::uint32_t server) {
    return headline({first, read_1, op(2, Operation::write, 2, 0, 30, 1),
                     op(3, Operation::read, 0, 1, 200, server)});
  };
  CHECK(again(open, 1) ==
        "Duplicate execution: write 1 of c1 took effect before and again after write 2, so c3 read "
        "1 from n1");
  CHECK(again(open, 2).starts_with("Stale read"));
  CHECK(again(write_1, 1).starts_with("Stale read"));
}

TEST_CASE("the anomalies of a counter") {
  const ClientOperation add_5 = op(1, Operation::add, 5, 5, 10, 1);
  const auto then = [&](const ClientOperation& next) {
    return headline({add_5, next}, Model::counter);
  };
  CHECK(then(op(2, Operation::read, 0, 10, 20, 2)) ==
        "Duplicate execution: c2 read 10 from n2, which counts add 5 twice");
  CHECK(then(op(2, Operation::add, 3, 11, 20, 2)) ==
        "Duplicate execution: c2 added 3 and got the sum 11 from n2, which counts add 3 twice");
  CHECK(headline({add_5, ending(op(3, Operation::add, 2, 0, 13, 1), Completion::fail, 15),
                  op(2, Operation::read, 0, 7, 20, 2)},
                 Model::counter) ==
        "Aborted read: c2 read 7 from n2, which counts the failed add 2");
  CHECK(headline({add_5, ending(op(3, Operation::add, 2, 0, 13, 1), Completion::fail, 15),
                  op(2, Operation::read, 0, 10, 20, 2)},
                 Model::counter)
            .starts_with("Not linearizable"));
  CHECK(then(op(2, Operation::read, 0, 15, 20, 2)) ==
        "Duplicate execution: c2 read 15 from n2, at least 10 more than the additions explain");
  CHECK(then(op(2, Operation::read, 0, 7, 20, 2)).starts_with("Not linearizable"));
  CHECK(then(op(2, Operation::read, 0, 0, 20, 2)).starts_with("Stale read"));
  CHECK(then(op(2, Operation::add, 3, 3, 20, 2))
            .starts_with("Lost write: n1 acknowledged add 5 (sum 5)"));
}

TEST_CASE("the anomalies of locks and queues") {
  const ClientOperation grant = op(1, Operation::acquire, 0, 1, 10, 1);
  CHECK(headline({grant, op(2, Operation::acquire, 0, 2, 30, 2)}, Model::fenced_lock) ==
        "Two lock holders: c2 got the lock with token 2 from n2, although c1 got the lock with "
        "token 1 from n1 and had not released it");
  CHECK(headline(
            {grant, op(1, Operation::release, 0, 1, 20, 1), op(2, Operation::acquire, 0, 1, 30, 2)},
            Model::fenced_lock)
            .starts_with("Stale fencing token"));
  CHECK(headline({op(1, Operation::enqueue, 5, 0, 10, 1), op(1, Operation::dequeue, 0, 5, 20, 1),
                  op(2, Operation::dequeue, 0, 5, 30, 2)},
                 Model::queue)
            .starts_with("Duplicate delivery"));
}

TEST_CASE("shrinking may sharpen the name of an anomaly, but not blunt or change it") {
  CHECK(is_sharper_anomaly("stale_read", "non_monotonic_read"));
  CHECK_FALSE(is_sharper_anomaly("lost_write", "stale_read"));
  CHECK_FALSE(is_sharper_anomaly("duplicate_execution", "not_linearizable"));
  CHECK_FALSE(is_sharper_anomaly("stale_read", "lost_write"));
  CHECK_FALSE(is_sharper_anomaly("duplicate_execution", "stale_read"));
}

}  // namespace ballast::headline_test
