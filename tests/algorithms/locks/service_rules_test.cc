// The rules of the lock service on the bench: each test compares a mutant with the correct node.
#include <doctest/doctest.h>

#include <optional>
#include <utility>
#include <vector>

#include "algorithms/locks/service.h"
#include "tests/support/bench.h"

namespace service_rules_test {

using namespace ballast;
using namespace ballast::literals;
using namespace ballast::locks;
using Bug = ServiceBug;

constexpr NodeId self{1}, rival{2}, store{3}, client{4};
constexpr KeyId key{7};
const Change rival_elected{ChangeKind::elect, {rival.value}};
const Change client_opened{ChangeKind::open, {client.value}};
constexpr SessionId inherited{2};  // the session of a log that begins with these two changes

// A master with Chubby's defaults: a lease of 12 s and a lock-delay of 60 s. The fixture plays the
// store and the clients.
struct Cell {
  explicit Cell(Bug bug, const std::vector<Change>& history = {})
      : bench(self, {self, rival}, config(bug)) {
    for (const Change& change : history) put_in_store(change);
    keep(bench.start());
    pass(6_s);                        // the standby reads the log
    if (!history.empty()) pass(6_s);  // the master that it has found there stays silent
    REQUIRE(bench.state().master);
  }
  static ServiceConfig config(Bug bug) {
    ServiceConfig result;
    result.bug = bug;
    result.store_nodes = {store};
    return result;
  }

  SessionId open() {
    ++number;
    receive(KeepAlive{{}, number, number, now, true});
    return replies.at(replies.size() - 1).session;
  }
  void keep_alive(SessionId session, std::uint64_t last_event = 0) {
    receive(KeepAlive{session, 0, ++number, now, true, bench.state().epoch, last_event});
  }
  Call call(SessionId session, Method method, std::int64_t value = 0) {
    ++number;
    const Call made{session, bench.state().epoch, number, method, key, value, {client, 1, number}};
    receive(made);
    return made;
  }
  void receive(const Service::Message& message) {
    keep(bench.receive(client, message));
    run_store();
  }
  void pass(Duration time) {
    pass_without_store(time);
    run_store();
  }
  void pass_without_store(Duration time) {
    bench.set_clock(now += time);
    while (const auto step = bench.fire_due()) keep(*step);
  }

  // Answers the node's requests until it has no more.
  void run_store() {
    while (const std::optional<Request> request = std::exchange(asked, std::nullopt)) {
      const Command& command = request->command;
      const bool empty = command.key > words.size();
      Response response;
      if (command.operation == Operation::cas && empty) {
        words.push_back(static_cast<std::uint64_t>(command.value));
        response.value = 1;
      } else if (command.operation == Operation::read && !empty) {
        response.value = static_cast<std::int64_t>(words[command.key - 1]);
      }
      keep(bench.answer(store, {request->id, response}));
    }
  }
  void put_in_store(const Change& change) {
    for (const std::uint64_t word : encode(change)) words.push_back(word);
  }
  Database stored() const {
    Database database;
    for (const std::uint64_t word : words) database.apply(word);
    return database;
  }
  bool holds(SessionId session) const { return is_among(session, stored().locks[key].holders); }
  std::int64_t file() const { return stored().files[key].value; }

  void keep(const Bench<Service>::Result& step) {
    REQUIRE(step.broken.empty());
    if (!step.forward.empty()) asked = step.forward.back().request;
    for (std::size_t i = 0; i < step.messages<Reply>(); ++i) {
      replies.push_back(step.message<Reply>(i));
    }
  }

  Bench<Service> bench;
  Time now;
  std::uint32_t number = 0;          // of the latest KeepAlive or call
  std::vector<std::uint64_t> words;  // the store's registers
  std::optional<Request> asked;      // the request that the store has yet to answer
  std::vector<Reply> replies;
};

TEST_CASE("lock service: a waiter whose session has expired does not get the lock") {
  for (const Bug bug : {Bug{}, Bug{"grant_to_expired_waiter"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId holder = cell.open();
    const SessionId waiter = cell.open();
    cell.call(holder, Method::lock);
    cell.call(waiter, Method::lock);
    cell.pass(8_s);
    cell.keep_alive(holder);
    cell.pass(8_s);
    REQUIRE_FALSE(cell.stored().is_alive(waiter));
    cell.call(holder, Method::unlock);
    CHECK_FALSE(cell.holds(holder));
    CHECK(cell.holds(waiter) == (bug != Bug{}));
  }
}

TEST_CASE("lock service: a deposed master drops the expiries that it has not written") {
  for (const Bug bug : {Bug{}, Bug{"deposed_master_expires"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId session = cell.open();
    cell.pass(11999_ms);
    cell.put_in_store(rival_elected);
    cell.pass_without_store(1_ms);
    REQUIRE(cell.asked.value().command.operation == Operation::cas);
    cell.run_store();
    CHECK_FALSE(cell.bench.state().master);
    CHECK(cell.stored().is_alive(session) == (bug == Bug{}));
  }
}

TEST_CASE("lock service: a new master waits for every session, also for one without a lock") {
  for (const Bug bug : {Bug{}, Bug{"readers_forgotten"}}) {
    CAPTURE(bug.name);
    Cell cell(bug, {rival_elected, client_opened});
    // The correct master tells the session of the failover.
    CHECK(cell.replies.empty() == (bug != Bug{}));
    const Call write = cell.call(cell.open(), Method::write, 5);
    CHECK(cell.file() == (bug == Bug{} ? 0 : 5));
    cell.keep_alive(inherited, 1);
    cell.receive(write);
    CHECK(cell.file() == 5);
  }
}

TEST_CASE("lock service: a new master gives each session a whole lease") {
  for (const Bug bug : {Bug{}, Bug{"leases_not_extended"}}) {
    CAPTURE(bug.name);
    Cell cell(bug, {rival_elected, client_opened});
    cell.pass(11999_ms);
    CHECK(cell.stored().is_alive(inherited) == (bug == Bug{}));
    cell.pass(1_ms);
    CHECK_FALSE(cell.stored().is_alive(inherited));
  }
}

TEST_CASE("lock service: neither an early timer nor a clock that is set back moves an expiry") {
  Cell cell(Bug{});
  const SessionId session = cell.open();
  cell.keep(cell.bench.fire(ServiceTimer::expiry, session.value));
  cell.bench.set_clock(cell.now = Time{} - 60_s);
  cell.pass(11999_ms);
  CHECK(cell.stored().is_alive(session));
  cell.pass(1_ms);
  CHECK_FALSE(cell.stored().is_alive(session));
}

TEST_CASE("lock service: the master renews a lease only after the store has confirmed it") {
  for (const Bug bug : {Bug{}, Bug{"replies_unconfirmed"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId session = cell.open();
    cell.put_in_store(rival_elected);
    cell.replies.clear();
    cell.keep_alive(session);
    CHECK(cell.replies.size() == (bug == Bug{} ? 0U : 1U));
    // The mutant does not ask the store, and so does not notice its successor.
    CHECK(cell.bench.state().master == (bug != Bug{}));
  }
}

TEST_CASE("lock service: a repeated unlock does not free the lock of the next holder") {
  for (const Bug bug : {Bug{}, Bug{"unlock_by_anyone"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId first = cell.open();
    const SessionId second = cell.open();
    cell.call(first, Method::lock);
    cell.call(second, Method::lock);
    const Call unlock = cell.call(first, Method::unlock);
    REQUIRE(cell.holds(second));
    cell.receive(unlock);
    CHECK(cell.holds(second) == (bug == Bug{}));
  }
}

TEST_CASE("lock service: the master ignores a call that a later one has overtaken") {
  for (const Bug bug : {Bug{}, Bug{"stale_call_executed"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId session = cell.open();
    cell.call(session, Method::lock);
    const Call unlock = cell.call(session, Method::unlock);
    cell.call(session, Method::lock);
    REQUIRE(cell.holds(session));
    cell.receive(unlock);
    CHECK(cell.holds(session) == (bug == Bug{}));
  }
}

TEST_CASE("lock service: the lock of an expired holder stays blocked for the lock-delay") {
  for (const Bug bug : {Bug{}, Bug{"lock_delay_skipped"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    cell.call(cell.open(), Method::lock);
    cell.pass(12_s);
    cell.pass(59999_ms);
    const SessionId next = cell.open();
    cell.call(next, Method::lock);
    CHECK(cell.holds(next) == (bug != Bug{}));
    cell.pass(1_ms);
    CHECK(cell.holds(next));
  }
}

TEST_CASE("lock service: a reader also waits for the lock-delay of an expired writer") {
  for (const Bug bug : {Bug{}, Bug{"reader_joins_failed_writer"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId writer = cell.open();
    cell.call(writer, Method::lock);
    cell.pass(12_s);
    const SessionId reader = cell.open();
    cell.call(reader, Method::lock_shared);
    CHECK(cell.holds(writer));
    CHECK(cell.holds(reader) == (bug != Bug{}));
  }
}

TEST_CASE("lock service: a write waits until each cache has acknowledged the invalidation") {
  for (const Bug bug : {Bug{}, Bug{"write_before_invalidation"}}) {
    CAPTURE(bug.name);
    Cell cell(bug);
    const SessionId reader = cell.open();
    cell.call(reader, Method::read);
    cell.call(cell.open(), Method::write, 5);
    CHECK(cell.file() == (bug == Bug{} ? 0 : 5));
    cell.keep_alive(reader, 1);
    CHECK(cell.file() == 5);
  }
}

TEST_CASE("lock service: an ephemeral file ends with its session, also under a later master") {
  for (const Bug bug : {Bug{}, Bug{"ephemeral_survives_failover"}}) {
    CAPTURE(bug.name);
    Cell cell(bug, {rival_elected, client_opened, {ChangeKind::write, key, inherited, 5}});
    REQUIRE(cell.file() == 5);
    cell.pass(12_s);
    CHECK_FALSE(cell.stored().is_alive(inherited));
    CHECK(cell.file() == (bug == Bug{} ? 0 : 5));
  }
}

}  // namespace service_rules_test
