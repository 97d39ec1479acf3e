// The client: requests, redirects, retries, timeouts and facts. The test acts as its world.
#include "sim/load/client.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "tests/load/fixture.h"
#include "tests/support/print.h"

namespace client_test {

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, me{9};

Workload workload(Arrivals arrivals, OperationMix mix = {1, 1, 0, 0, 0}) {
  Workload w;
  w.arrivals = std::move(arrivals);
  w.operations = mix;
  w.timeout = 1_s;
  w.retry_after = 250_ms;
  return w;
}
Workload closed(OperationMix mix = {1, 1, 0, 0, 0}) {
  return workload(Closed{1, Distribution::constant(10_ms)}, mix);
}

}  // namespace

TEST_CASE("an operation is invoked when it is due, and returns when it is answered") {
  ClientFixture fixture(closed());
  CHECK(fixture.asked().empty());
  fixture.run_until(10_ms);
  const auto asked = fixture.asked();
  const auto invoked = fixture.invoked();
  REQUIRE(asked.size() == 1);
  REQUIRE(invoked.size() == 1);
  CHECK(invoked[0].request == asked[0].request.id);
  CHECK(invoked[0].operation == asked[0].request.command.operation);
  CHECK(asked[0].request.id == RequestId{me, 0, 1});
  fixture.run_until(14_ms);
  fixture.ok(asked[0].request.id, 42);
  const auto returned = fixture.returned();
  REQUIRE(returned.size() == 1);
  CHECK(returned[0].request == asked[0].request.id);
  CHECK(returned[0].outcome == Completion::ok);
  CHECK(returned[0].value == 42);
  // After 10 ms of think time, the client sends to the server that answered.
  fixture.run_until(24_ms - 1_ns);
  CHECK(fixture.asked().empty());
  fixture.run_until(24_ms);
  CHECK(fixture.asked().at(0).request.id == RequestId{me, 0, 2});
}

TEST_CASE("after a restart, a client reads each key that it has changed before it changes any") {
  Workload w = closed({.read = 1, .write = 1000});
  w.keys = 50;
  w.read_after_restart = true;
  ClientFixture fixture(w);
  const auto next = [&](Outcome outcome) {
    fixture.run_until(fixture.now - Time{} + 10_ms);
    const Request request = fixture.asked().at(0).request;
    fixture.answer(request.id, {outcome, 0, {}});
    return request.command;
  };
  std::set<std::uint64_t> written;
  for (int restart = 0; restart < 2; ++restart) {
    for (int i = 0; i < 10; ++i) {
      const Command command = next(Outcome::ok);
      REQUIRE(command.operation == Operation::write);
      written.insert(command.key);
    }
    ++fixture.restarts;
    for (int i = 0; i < 30; ++i) CHECK(next(Outcome::failed).operation == Operation::read);
    std::set<std::uint64_t> read;
    for (std::size_t i = 0; i < written.size(); ++i) {
      const Command command = next(Outcome::ok);
      if (command.operation == Operation::read) read.insert(command.key);
    }
    CHECK(read == written);
  }
}

TEST_CASE("a session without think time still leaves a nanosecond between operations") {
  ClientFixture fixture(workload(Closed{1, {}}));
  fixture.run_until(1_ns);
  fixture.ok(fixture.asked().at(0).request.id);
  fixture.run_until(1_ns);
  CHECK(fixture.asked().empty());
  fixture.run_until(2_ns);
  CHECK(fixture.asked().size() == 1);
}

TEST_CASE("an answer counts once, and only for the request that is open") {
  ClientFixture fixture(closed());
  fixture.run_until(10_ms);
  const RequestId first = fixture.asked().at(0).request.id;
  fixture.ok({me, 0, 2});  // nobody asked that
  fixture.ok({me, 7, 1});  // there is no such session
  CHECK(fixture.returned().empty());
  fixture.ok(first);
  fixture.ok(first);
  CHECK(fixture.returned().size() == 1);
  fixture.run_until(20_ms);
  fixture.ok(first);  // a late copy
  CHECK(fixture.returned().empty());
}

TEST_CASE("a failed answer ends the operation as failed") {
  ClientFixture fixture(closed());
  fixture.run_until(10_ms);
  fixture.answer(fixture.asked().at(0).request.id, {Outcome::failed, 0, {}});
  CHECK(fixture.returned().at(0).outcome == Completion::fail);
  fixture.run_until(20_ms);
  CHECK(fixture.asked().size() == 1);
}

TEST_CASE("a redirection is followed at once, under the same id") {
  ClientFixture fixture(closed());
  fixture.run_until(10_ms);
  const Asked first = fixture.asked().at(0);
  CHECK(first.of == n1);
  fixture.answer(first.request.id, {Outcome::redirect, 0, n3});
  const Asked second = fixture.asked().at(0);
  CHECK(second.of == n3);
  CHECK(second.request == first.request);
  CHECK(fixture.invoked().size() == 1);
  fixture.ok(first.request.id, 0, n3);
  fixture.run_until(1_s);
  CHECK(fixture.asked().at(0).of == n3);  // the server that answered is tried first
}

TEST_CASE("a redirect loop between two servers is cut short") {
  ClientFixture fixture(closed());
  fixture.run_until(10_ms);
  RequestId id = fixture.asked().at(0).request.id;
  int sent = 0;
  for (int i = 0; i < 100; ++i) {
    fixture.answer(id, {Outcome::redirect, 0, i % 2 == 0 ? n2 : n1});
    sent += static_cast<int>(fixture.asked().size());
  }
  CHECK(sent == 4);
  fixture.run_until(260_ms);
  CHECK(fixture.asked().size() == 1);  // the retry
  fixture.answer(id, {Outcome::redirect, 0, n2});
  CHECK(fixture.asked().size() == 1);  // and it may be redirected again
}

TEST_CASE("after a redirect without a leader, the retry goes to the next server") {
  ClientFixture fixture(closed(), {n1, n2, n3, n4});
  fixture.run_until(10_ms);
  Asked asked = fixture.asked().at(0);
  std::vector<NodeId> in_turn{asked.of};
  for (int i = 1; i <= 3; ++i) {
    fixture.answer(asked.request.id, {Outcome::redirect, 0, {}});
    CHECK(fixture.asked().empty());
    fixture.run_until(10_ms + i * 250_ms);
    in_turn.push_back(fixture.asked().at(0).of);
  }
  CHECK(in_turn == std::vector<NodeId>{n1, n2, n3, n4});
}

TEST_CASE("a request without an answer is repeated elsewhere until the client gives up") {
  ClientFixture fixture(closed());
  fixture.run_until(10_ms + 999_ms);
  const auto asked = fixture.asked();
  std::vector<NodeId> in_turn;
  for (const Asked& each : asked) {
    in_turn.push_back(each.of);
    CHECK(each.request == asked[0].request);
  }
  CHECK(in_turn == std::vector<NodeId>{n1, n2, n3, n1});
  CHECK(fixture.invoked().size() == 1);
  CHECK(fixture.returned().empty());
  fixture.run_until(10_ms + 1_s);
  CHECK(fixture.returned().at(0).outcome == Completion::info);
  fixture.run_until(20_ms + 1_s);
  CHECK(fixture.asked().at(0).request.id == RequestId{me, 0, 2});
  // An answer after the timeout returns nothing.
  fixture.ok({me, 0, 1});
  CHECK(fixture.returned().empty());
}

TEST_CASE("an answer to an earlier attempt sets the preferred server") {
  ClientFixture fixture(closed());
  fixture.run_until(300_ms);  // asked n1, then n2
  const RequestId id = fixture.asked().at(0).request.id;
  fixture.ok(id, 0, n1);
  fixture.run_until(400_ms);
  CHECK(fixture.asked().at(0).of == n1);
}

TEST_CASE("jobs are never repeated, nor is anything if retries are off") {
  ClientFixture worker(closed({0, 0, 0, 0, 1}));
  worker.run_until(1_s);
  CHECK(worker.asked().size() == 1);
  Workload once = closed();
  once.retry_after = {};
  ClientFixture fixture(once);
  fixture.run_until(1_s);
  CHECK(fixture.asked().size() == 1);
  fixture.run_until(10_ms + 1_s);
  CHECK(fixture.returned().at(0).outcome == Completion::info);
}

TEST_CASE("an open loop sends without waiting for answers, and adds sessions as needed") {
  ClientFixture fixture(workload(Periodic{{10, 1_s}}));
  fixture.run_until(500_ms);
  const auto invoked = fixture.invoked();
  REQUIRE(invoked.size() == 5);
  for (std::uint32_t i = 0; i < 5; ++i) CHECK(invoked[i].request == RequestId{me, i, 1});
  fixture.ok(invoked[3].request);
  fixture.run_until(600_ms);
  CHECK(fixture.invoked().at(0).request == RequestId{me, 3, 2});
  fixture.run_until(700_ms);
  CHECK(fixture.invoked().at(0).request == RequestId{me, 5, 1});
}

TEST_CASE("requests of all clients together come at equal intervals") {
  std::vector<Time> times;
  for (std::uint32_t number = 0; number < 3; ++number) {
    Workload w = workload(Periodic{{30, 1_s}});
    w.clients = 3;
    ClientFixture fixture(w, {n1}, 1, number);
    for (std::int64_t ns = 0; ns < 1'000'000'000; ns += 1'000'000) {
      fixture.run_until({ns});
      if (!fixture.invoked().empty()) times.push_back({ns});
    }
  }
  std::sort(times.begin(), times.end());
  REQUIRE(times.size() == 29);
  for (std::size_t i = 1; i < times.size(); ++i) {
    CHECK(times[i] - times[i - 1] >= 33_ms);
    CHECK(times[i] - times[i - 1] <= 34_ms);
  }
}

TEST_CASE("Poisson arrivals come at the rate of all clients together") {
  std::size_t count = 0;
  for (std::uint32_t number = 0; number < 4; ++number) {
    Workload w = workload(Poisson{{1000, 1_s}});
    w.clients = 4;
    ClientFixture fixture(w, {n1}, 1, number);
    fixture.run_until(10_s);
    count += fixture.invoked().size();
  }
  // 10,000 expected, with a standard deviation of 100.
  CHECK(count > 9500);
  CHECK(count < 10'500);
}

TEST_CASE("arrivals start and stop when the workload says so") {
  Workload w = workload(Periodic{{10, 1_s}});
  w.start = 1_s;
  w.stop = 2_s;
  ClientFixture fixture(w);
  fixture.run_until(1_s);
  CHECK(fixture.invoked().empty());
  fixture.run_until(10_s);
  CHECK(fixture.invoked().size() == 9);  // 1.1 to 1.9 s
  // A client that restarts in the middle does not start from the beginning.
  ClientFixture late(w);
  late.run_until(1500_ms);
  late.crash();
  late.start();
  late.invoked();
  late.run_until(10_s);
  CHECK(late.invoked().size() == 4);
}

TEST_CASE("a crashed client comes back with sessions that were never used") {
  ClientFixture fixture(workload(Periodic{{10, 1_s}}));
  fixture.run_until(300_ms);
  CHECK(fixture.invoked().size() == 3);
  fixture.crash();
  fixture.start();
  fixture.run_until(500_ms);
  const auto invoked = fixture.invoked();
  REQUIRE(invoked.size() == 2);
  CHECK(invoked[0].request == RequestId{me, 3, 1});
  CHECK(invoked[1].request == RequestId{me, 4, 1});
  fixture.ok({me, 0, 1});  // asked in the earlier incarnation
  CHECK(fixture.returned().empty());
  fixture.run_until(20_s);
  for (const Returned& over : fixture.returned()) CHECK(over.request.session >= 3);

  ClientFixture loop(closed());
  loop.run_until(10_ms);
  loop.crash();
  loop.start();
  loop.run_until(20_ms);
  CHECK(loop.invoked().back().request == RequestId{me, 1, 1});
}

TEST_CASE("no two writes of any client carry the same value, and none carries 0") {
  std::vector<std::int64_t> values;
  for (std::uint32_t number = 0; number < 3; ++number) {
    Workload w = workload(Periodic{{1000, 1_s}}, {1, 1, 1, 1, 0});
    w.clients = 3;
    ClientFixture fixture(w, {n1}, 1, number);
    fixture.run_until(1_s);
    fixture.crash();
    fixture.start();
    fixture.run_until(2_s);
    for (const Invoked& begun : fixture.invoked()) {
      if (begun.operation != Operation::read) values.push_back(begun.value);
    }
  }
  CHECK(values.size() > 1000);
  std::sort(values.begin(), values.end());
  CHECK(values.front() > 0);
  CHECK(std::adjacent_find(values.begin(), values.end()) == values.end());
}

TEST_CASE("operations are chosen in proportion, and the mix leaves keys as they are") {
  ClientFixture mixed(workload(Periodic{{1000, 1_s}}, {3, 1, 0, 0, 4}));
  mixed.run_until(10_s);
  std::array<int, 5> count{};
  for (const Invoked& begun : mixed.invoked()) ++count[static_cast<std::size_t>(begun.operation)];
  // 10,000 draws: within five standard deviations.
  CHECK(std::abs(count[0] - 3750) < 243);
  CHECK(std::abs(count[1] - 1250) < 166);
  CHECK(std::abs(count[4] - 5000) < 250);
  CHECK(count[2] + count[3] == 0);

  const auto keys = [](ClientFixture fixture) {
    fixture.run_until(10_s);
    std::vector<std::uint64_t> all;
    for (const Invoked& begun : fixture.invoked()) all.push_back(begun.key);
    return all;
  };
  Workload reads = workload(Periodic{{100, 1_s}}, {1, 0, 0, 0, 0});
  reads.keys = 10;
  Workload both = reads;
  both.operations = {1, 2, 0, 0, 0};
  CHECK(keys(ClientFixture(reads)) == keys(ClientFixture(both)));
}

TEST_CASE("cas expects what this client last saw at the key") {
  Workload w = closed({0, 1, 1, 0, 0});
  ClientFixture fixture(w, {n1});
  std::int64_t last = 0;
  int cas = 0;
  for (int i = 0; i < 100; ++i) {
    fixture.run_until(fixture.now - Time{} + 10_ms);
    const Command command = fixture.asked().at(0).request.command;
    const Invoked begun = fixture.invoked().at(0);
    const bool refused = i % 3 == 0;
    if (command.operation == Operation::cas) {
      ++cas;
      CHECK(command.expected == last);
    }
    fixture.ok(begun.request, command.operation == Operation::cas && !refused ? 1 : 0);
    if (command.operation == Operation::write || !refused) last = command.value;
  }
  CHECK(cas > 20);
}

TEST_CASE("requests depend on the seed and on the client") {
  const auto times = [](std::uint64_t seed, std::uint32_t number) {
    Workload w = workload(Poisson{{100, 1_s}});
    w.clients = 2;
    ClientFixture fixture(w, {n1}, seed, number);
    std::vector<std::uint64_t> all;
    for (std::int64_t ms = 0; ms < 1000; ++ms) {
      fixture.run_until(ms * 1_ms);
      all.push_back(fixture.invoked().size());
    }
    return all;
  };
  CHECK(times(1, 0) == times(1, 0));
  CHECK(times(1, 0) != times(2, 0));
  CHECK(times(1, 0) != times(1, 1));
}

TEST_CASE("sending a client anything but an answer breaks a rule") {
  ClientFixture fixture(closed());
  Pools pools;
  Effects effects;
  StepContext context{me, {}, {}, nullptr, &pools, &effects};
  fixture.client.deliver(n1, {Pools::request_type, pools.requests().put({})}, context);
  CHECK(effects.broken_rule.value().rule.code == "message_to_client");
}

TEST_CASE("a redirection past the targets is followed, once, and only to a server") {
  Workload w = workload(Periodic{{1, 10_s}}, {0, 1, 0, 0, 0});
  w.timeout = 5_s;
  ClientFixture fixture(w, {n1}, 1, 0, 4);
  fixture.run_until(10_s);
  const RequestId request = fixture.asked().at(0).request.id;
  fixture.answer(request, {Outcome::redirect, 0, n3});
  const auto followed = fixture.asked();
  REQUIRE(followed.size() == 1);
  CHECK(followed[0].of == n3);
  CHECK(followed[0].request.id == request);
  // A retry goes to the targets again, and a redirect to a non-server is ignored.
  fixture.run_until(10300_ms);
  CHECK(fixture.asked().at(0).of == n1);
  fixture.answer(request, {Outcome::redirect, 0, me});
  CHECK(fixture.asked().empty());
}

TEST_CASE("a clone sends the same requests as the original") {
  ClientFixture fixture(workload(Poisson{{100, 1_s}}));
  fixture.run_until(1_s);
  ClientFixture copy = fixture;
  fixture.asked();
  copy.asked();
  fixture.run_until(2_s);
  copy.run_until(2_s);
  const auto a = fixture.asked();
  const auto b = copy.asked();
  REQUIRE(a.size() == b.size());
  for (std::size_t i = 0; i < a.size(); ++i) CHECK(a[i].request == b[i].request);
}

TEST_CASE("after a timeout the client tries another server first") {
  // The timeout comes before the first retry.
  Workload w = closed();
  w.timeout = 200_ms;
  ClientFixture fixture(w, {n1, n2, n3});
  std::vector<NodeId> asked;
  for (int i = 0; i < 4; ++i) {
    fixture.run_until((i + 1) * 10_ms + i * 200_ms);
    const auto now = fixture.asked();
    REQUIRE(now.size() == 1);
    asked.push_back(now[0].of);
    if (i == 3) fixture.ok(now[0].request.id);
  }
  CHECK(asked == std::vector<NodeId>{n1, n2, n3, n1});
  // The client stays with a server that answers.
  fixture.run_until(700_ms);
  CHECK(fixture.asked().at(0).of == n1);
}

// Found by a sweep of correct code: n1 cannot be reached, n2 names n3, and n3 answers just after
// the client has given up. It began with n1 again, each time, and no request was answered.
TEST_CASE("a server that answers late is tried first the next time") {
  Workload w = closed();
  w.timeout = 300_ms;
  ClientFixture fixture(w, {n1, n2, n3});
  fixture.run_until(260_ms);
  const auto asked = fixture.asked();
  REQUIRE(asked.size() == 2);
  CHECK(asked[1].of == n2);
  const RequestId request = asked[1].request.id;
  fixture.answer(request, {Outcome::redirect, 0, n3}, n2);
  fixture.run_until(315_ms);
  fixture.ok(request, 0, n3);
  fixture.asked();
  fixture.run_until(325_ms);
  CHECK(fixture.asked().at(0).of == n3);
}

TEST_CASE("after retries and a timeout the client continues with an untried server") {
  Workload w = closed();
  w.timeout = 400_ms;  // time for one retry
  ClientFixture fixture(w, {n1, n2, n3, n4});
  std::vector<NodeId> asked;
  for (std::int64_t ms = 0; ms < 800; ms += 10) {
    fixture.run_until(ms * 1_ms);
    for (const auto& each : fixture.asked()) asked.push_back(each.of);
  }
  CHECK(asked == std::vector<NodeId>{n1, n2, n3, n4});
}

TEST_CASE("a client that is redirected to a silent server tries another one") {
  Workload w = closed();
  w.timeout = 200_ms;
  ClientFixture fixture(w, {n1, n2, n3});
  fixture.run_until(10_ms);
  fixture.answer(fixture.asked().at(0).request.id, {Outcome::redirect, 0, n2});
  CHECK(fixture.asked().at(0).of == n2);
  fixture.run_until(220_ms);
  CHECK(fixture.asked().at(0).of == n3);
}

TEST_CASE("a sticky client moves only when its server redirects it") {
  Workload w = closed();
  w.sticky = true;
  ClientFixture f(w);
  f.run_until(260_ms);
  const std::vector<Asked> attempts = f.asked();
  REQUIRE(attempts.size() == 2);
  f.ok(attempts[1].request.id, 0, n2);
  f.run_until(270_ms);
  const Asked second = f.asked().at(0);
  CHECK(second.of == n1);
  f.answer(second.request.id, {Outcome::redirect, 0, n3}, n1);
  f.ok(second.request.id, 0, n3);
  f.asked();
  f.run_until(280_ms);
  CHECK(f.asked().at(0).of == n3);
}

TEST_CASE("a client reads a new value back from every server, once") {
  for (const bool is_closed : {true, false}) {
    Workload w =
        is_closed ? closed({1, 1'000'000}) : workload(Periodic{{1, 10_ms}}, {1, 1'000'000});
    w.read_back = true;
    w.keys = 100;
    ClientFixture f(w);
    f.run_until(10_ms);
    const Request write = f.asked().at(0).request;
    f.ok(write.id);
    CHECK(f.asked().empty());  // they would be concurrent with the write
    f.run_until(10_ms + 1_ns);
    std::vector<NodeId> servers;
    for (const Asked& read : f.asked()) {
      CHECK(read.request.command == Command{Operation::read, write.command.key});
      servers.push_back(read.of);
      f.ok(read.request.id, 100 + read.of.value, read.of);
    }
    CHECK(servers == std::vector{n2, n3, n1});
    f.run_until(25_ms);
    const std::vector<Asked> later = f.asked();
    REQUIRE(later.size() == 1);
    CHECK(later[0].of == n1);
  }
}

TEST_CASE("a script sends an operator's command as written, to the server that it names") {
  Workload w = closed();
  w.script = {{Time{} + 1_ms, 1, scripted::Administer{Administration::remove, 2}, n3}};
  ClientFixture f(w);
  f.run_until(1_ms);
  const Asked asked = f.asked().at(0);
  CHECK(asked.of == n3);
  CHECK(static_cast<Administration>(asked.request.command.key) == Administration::remove);
}

}  // namespace client_test
