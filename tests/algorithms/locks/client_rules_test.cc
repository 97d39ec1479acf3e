// The rules of the lock client on the bench: each test compares a mutant with the correct node.
#include <doctest/doctest.h>

#include <vector>

#include "algorithms/locks/client.h"
#include "tests/support/bench.h"

namespace client_rules_test {

using namespace ballast;
using namespace ballast::literals;
using namespace ballast::locks;
using Bug = ClientBug;

constexpr NodeId self{1}, master{2}, caller{3};
constexpr KeyId key{7};
constexpr std::uint32_t token = 9;

// A client whose session began at time 0. The master's lease lasts 12 s, and the client's 11.88 s.
// The client misses an answer after 10.88 s. The fixture plays the master and the caller.
struct App {
  explicit App(Bug bug) : bench(self, {self}, config(bug)) {
    keep(bench.start());
    renew();
    REQUIRE(status() == SessionState::safe);
  }
  static ClientConfig config(Bug bug) {
    ClientConfig result;
    result.bug = bug;
    result.cell_nodes = {master};
    return result;
  }

  void ask(Operation operation) {
    answers.clear();
    keep(bench.ask({{caller, 1, ++requests}, {operation, key.value}}));
  }
  void pass(Duration time) {
    bench.set_clock(now += time);
    while (const auto step = bench.fire_due()) keep(*step);
  }
  // Answers the latest KeepAlive.
  void renew() {
    receive({.session = session, .lease = {keep_alive.number, keep_alive.sent, 12_s}});
  }
  // Ends the session, and opens the next one.
  void replace_session() {
    receive({.session = session, .expired = true});
    ++session.value;
    renew();
  }
  void raise(EventKind kind) {
    receive({.session = session, .last_event = 1, .events = {{1, kind, key, now}}});
  }
  // These two answer the latest call, as a master that has raised no event yet.
  void name_holder(SessionId holder) {
    receive({.session = session, .result = {call.number, key, 0, false, holder, token}});
  }
  void send_file(std::int64_t value) {
    receive({.session = session, .result = {call.number, key, value, true, {}}});
  }
  void receive(Reply reply) {
    reply.nonce = keep_alive.nonce;
    reply.epoch = epoch;
    keep(bench.receive(master, reply));
  }
  SessionState status() const { return bench.state().status; }

  void keep(const Bench<LockClient>::Result& step) {
    REQUIRE(step.broken.empty());
    if (step.messages<KeepAlive>() > 0) keep_alive = step.message<KeepAlive>();
    if (step.messages<Call>() > 0) call = step.message<Call>();
    for (const Answer& answer : step.replies) answers.push_back(answer.response.value);
    uses += step.stated<LockUsed>();
  }

  Bench<LockClient> bench;
  Time now;
  Revision epoch = 1;
  SessionId session{2};
  std::uint64_t requests = 0;
  KeepAlive keep_alive;               // the latest one
  Call call;                          // the latest one
  std::vector<std::int64_t> answers;  // to the latest request
  std::size_t uses = 0;               // of a lock
};

using Values = std::vector<std::int64_t>;

TEST_CASE("lock client: the lock of an earlier session is not the client's own") {
  for (const Bug bug : {Bug{}, Bug{"old_session_lock_adopted"}}) {
    CAPTURE(bug.name);
    App app(bug);
    const SessionId earlier = app.session;
    app.ask(Operation::work);
    app.replace_session();
    REQUIRE(app.call.session == app.session);
    app.name_holder(earlier);
    CHECK(app.uses == (bug == Bug{} ? 0U : 1U));
  }
}

TEST_CASE("lock client: a missed answer does not extend the lease") {
  for (const Bug bug : {Bug{}, Bug{"lease_from_disconnect"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.pass(11_s);
    REQUIRE(app.keep_alive.urgent);
    app.pass(880_ms);
    CHECK(app.status() == (bug == Bug{} ? SessionState::jeopardy : SessionState::safe));
  }
}

TEST_CASE("lock client: after a missed answer the client keeps its session and asks again") {
  for (const Bug bug : {Bug{}, Bug{"gives_up_at_first_error"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.pass(11_s);
    CHECK(app.keep_alive.urgent);
    CHECK(app.keep_alive.session == (bug == Bug{} ? app.session : SessionId{}));
    CHECK(app.status() == (bug == Bug{} ? SessionState::safe : SessionState::expired));
  }
}

TEST_CASE("lock client: a job begins no step while the session is in jeopardy") {
  for (const Bug bug : {Bug{}, Bug{"holder_ignores_jeopardy"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.ask(Operation::work);
    app.name_holder(app.session);
    app.pass(12_s);
    REQUIRE(app.status() == SessionState::jeopardy);
    CHECK(app.uses == (bug == Bug{} ? 1U : 2U));
    app.renew();
    CHECK(app.uses == 2);
  }
}

TEST_CASE("lock client: the locks of a session end with it") {
  for (const Bug bug : {Bug{}, Bug{"session_replaced_silently"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.ask(Operation::acquire);
    app.name_holder(app.session);
    REQUIRE(app.answers == Values{token});
    app.replace_session();
    app.ask(Operation::acquire);
    // The correct client asks the master. The mutant repeats the old token.
    CHECK((app.call.session == app.session) == (bug == Bug{}));
    CHECK(app.answers == (bug == Bug{} ? Values{} : Values{token}));
  }
}

TEST_CASE("lock client: a lease counts from the sending of its KeepAlive") {
  for (const Bug bug : {Bug{}, Bug{"lease_from_reply"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.pass(5_s);
    REQUIRE(app.keep_alive.sent == Time{});
    app.renew();
    app.pass(6880_ms);
    CHECK(app.status() == (bug == Bug{} ? SessionState::jeopardy : SessionState::safe));
  }
}

TEST_CASE("lock client: a value that an invalidation has overtaken is not cached") {
  for (const Bug bug : {Bug{}, Bug{"overtaken_read_cached"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.ask(Operation::read);
    app.raise(EventKind::file_changed);
    app.send_file(5);
    CHECK(app.answers == Values{5});
    app.ask(Operation::read);
    CHECK(app.answers == (bug == Bug{} ? Values{} : Values{5}));
  }
}

TEST_CASE("lock client: a failover empties the cache") {
  for (const Bug bug : {Bug{}, Bug{"watches_lost_at_failover"}}) {
    CAPTURE(bug.name);
    App app(bug);
    app.ask(Operation::read);
    app.send_file(5);
    app.ask(Operation::read);
    REQUIRE(app.answers == Values{5});
    app.epoch = 3;
    app.raise(EventKind::master_failed_over);
    app.ask(Operation::read);
    CHECK(app.answers == (bug == Bug{} ? Values{} : Values{5}));
  }
}

TEST_CASE("lock client: neither an early timer nor a clock that is set back moves the lease") {
  App app(Bug{});
  app.keep(app.bench.fire(ClientTimer::lease));
  app.bench.set_clock(app.now = Time{} - 60_s);
  app.pass(11879_ms);
  CHECK(app.status() == SessionState::safe);
  app.pass(1_ms);
  CHECK(app.status() == SessionState::jeopardy);
}

}  // namespace client_rules_test
