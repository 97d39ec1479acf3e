// Triggered, chained and recurring faults.
#include <doctest/doctest.h>

#include "sim/base/read.h"
#include "sim/scenario/json.h"
#include "tests/fault/fixture.h"
#include "tests/support/errors.h"

using namespace ballast;

namespace {

Fault when(When cause, FaultAction action, std::optional<Duration> lasts = {}) {
  Fault f;
  f.when = std::move(cause);
  f.lasts = lasts;
  f.action = std::move(action);
  return f;
}

When moment(TriggerEvent what, std::string of = {}, std::uint64_t nth = 1, bool repeated = false) {
  When cause;
  cause.what = what;
  cause.of = std::move(of);
  cause.nth = nth;
  cause.repeated = repeated;
  return cause;
}

std::size_t fire_count(const FaultFixture& fixture) {
  std::size_t count = 0;
  for (const FaultRecord& each : fixture.injector.history()) count += each.fired;
  return count;
}

}  // namespace

TEST_CASE("a drawn gap of zero becomes a microsecond") {
  Fault often;
  often.every = Distribution::exponential({1});
  often.lasts = 1_us;
  often.action = Pause{only({n1})};
  FaultFixture fixture({often});
  fixture.run_until(100_us);
  CHECK(fire_count(fixture) >= 99);
  CHECK(fire_count(fixture) <= 100);
}

TEST_CASE("gaps that are always below a microsecond are rejected, with their position") {
  const auto mistake = [](const std::string& every) {
    Problems problems;
    const auto value = parse_json(R"({"pause":"any","every":)" + every + "}", "f", problems);
    REQUIRE(value);
    Reader reader(problems, "fault");
    Fault read_back;
    const bool good = read(*value, read_back, reader);
    CHECK(good == problems.empty());
    return codes_of(problems, ErrorPlaces::shown);
  };
  CHECK(mistake("\"1us\"") == "");
  CHECK(mistake(R"({"exponential":"1ms"})") == "");
  for (const std::string never : {"\"0s\"", "\"999ns\"", R"({"uniform":["0s","1ns"]})",
                                  R"({"exponential":"0s"})", R"({"recorded":["0s"]})"}) {
    CAPTURE(never);
    CHECK(mistake(never) == "1:24 wrong_value");
  }
}

TEST_CASE("a trigger fires once, at the nth occurrence") {
  FaultFixture fixture(
      {when(moment(TriggerEvent::stated, "elected", 2), Pause{only({n1})}, 10_ms)});
  fixture.happen(n1, Elected{{1}});
  fixture.happen(n2, SteppedDown{{1}});
  CHECK(fire_count(fixture) == 0);
  fixture.happen(n2, Elected{{2}});
  CHECK(fire_count(fixture) == 1);
  fixture.happen(n3, Elected{{3}});
  CHECK(fire_count(fixture) == 1);
}

TEST_CASE("a repeated trigger fires every nth time, and only for the nodes that it names") {
  When second = moment(TriggerEvent::stated, "campaigned", 2, true);
  second.node = only({n1});
  FaultFixture fixture({when(second, Pause{only({n5})}, 1_ms)});
  for (std::uint64_t term = 1; term <= 5; ++term) {
    fixture.happen(n1, Campaigned{{term}});
    fixture.happen(n2, Campaigned{{term}});
  }
  CHECK(fire_count(fixture) == 2);
}

TEST_CASE("occurrences before the fault's start time do not count") {
  Fault late = when(moment(TriggerEvent::stated, "elected"), Pause{only({n1})}, 1_ms);
  late.at = Time{} + 1_s;
  FaultFixture fixture({late});
  fixture.happen(n1, Elected{{1}});
  CHECK(fire_count(fixture) == 0);
  fixture.run_until(2_s);
  fixture.happen(n1, Elected{{2}});
  CHECK(fire_count(fixture) == 1);
}

TEST_CASE("a state triggers when it becomes true") {
  FaultFixture fixture({when(moment(TriggerEvent::uncommitted, {}, 2), Pause{only({n1})}, 1_ms)});
  fixture.happen(n1, Elected{{1}});
  fixture.happen(n1, Appended{{1}, {1}, {7}});
  fixture.happen(n1, Appended{{2}, {1}, {8}});
  CHECK(fire_count(fixture) == 0);  // it still holds for the first time
  fixture.happen(n1, Committed{{2}, {1}});
  fixture.happen(n1, Appended{{3}, {1}, {9}});
  CHECK(fire_count(fixture) == 1);
}

TEST_CASE("two leaders, two candidates and no leader are states of the group") {
  FaultFixture leaders({when(moment(TriggerEvent::two_leaders), Pause{only({n5})}, 1_ms)});
  leaders.happen(n1, Elected{{1}});
  CHECK(fire_count(leaders) == 0);
  leaders.happen(n2, Elected{{2}});
  CHECK(fire_count(leaders) == 1);
  FaultFixture candidates({when(moment(TriggerEvent::candidates), Pause{only({n5})}, 1_ms)});
  candidates.happen(n1, Campaigned{{1}});
  CHECK(fire_count(candidates) == 0);
  candidates.happen(n2, Campaigned{{1}});
  CHECK(fire_count(candidates) == 1);
  FaultFixture leaderless({when(moment(TriggerEvent::leaderless, {}, 2), Pause{only({n5})}, 1_ms)});
  leaderless.happen(n1, Campaigned{{1}});
  leaderless.happen(n1, Elected{{1}});
  CHECK(fire_count(leaderless) == 0);
  leaderless.happen(n1, SteppedDown{{1}});
  CHECK(fire_count(leaderless) == 1);
}

TEST_CASE("a fault can target the node of its triggering event") {
  Fault triggered =
      when(moment(TriggerEvent::stated, "elected", 2), Crash{by_role({Role::trigger})}, 100_ms);
  triggered.delay = 30_ms;
  triggered.id = "blow";
  Fault next;
  next.after = After{"blow", FaultBoundary::end};
  next.lasts = 10_ms;
  next.action = Pause{by_role({Role::trigger})};
  FaultFixture fixture({triggered, next});
  fixture.happen(n1, Elected{{1}});
  fixture.happen(n4, Elected{{2}});
  fixture.happen(n2, Elected{{3}});  // leads when the fault fires
  fixture.run_until(1_s);
  REQUIRE(fixture.injector.history().size() == 2);
  CHECK(crashed_by(fixture.injector.history()[0]) == Nodes{n4});
  CHECK(nodes_of(fixture.injector.history()[1].fault.action.get<Pause>().nodes) == Nodes{n4});
}

TEST_CASE("the role trigger is valid only in a triggered fault") {
  const auto mistake = [](const std::string& text) {
    Problems problems;
    const auto value = parse_json(text, "f", problems);
    REQUIRE(value);
    Reader reader(problems, "fault");
    Fault fault;
    const bool good = read(*value, fault, reader);
    CHECK(good == problems.empty());
    return codes_of(problems, ErrorPlaces::shown);
  };
  CHECK(mistake(R"({"when":"crashed","crash":"trigger"})") == "");
  CHECK(mistake(R"({"at":"1s","crash":"trigger"})") == "1:20 conflict");
  CHECK(mistake(R"({"when":{"what":"sent","node":"trigger"},"crash":1})") == "1:31 conflict");
}

TEST_CASE("a fault follows another one's end, or its start, after a delay") {
  Fault first = fault(1_s, Pause{only({n1})}, 100_ms);
  first.id = "first";
  Fault second;
  second.after = After{"first", FaultBoundary::end};
  second.delay = 50_ms;
  second.lasts = 1_ms;
  second.action = Pause{only({n2})};
  Fault third = second;
  third.after->point = FaultBoundary::start;
  third.action = Pause{only({n3})};
  FaultFixture fixture({first, second, third});
  fixture.run_until(3_s);
  const auto& records = fixture.injector.history();
  REQUIRE(records.size() == 3);
  CHECK(records[1].fault.action.get<Pause>().nodes == only({n3}));
  CHECK(records[1].fault.at == Time{} + 1050_ms);
  CHECK(records[2].fault.action.get<Pause>().nodes == only({n2}));
  CHECK(records[2].fault.at == Time{} + 1150_ms);
}

TEST_CASE("a recurring fault fires after each gap from its start time on, indefinitely") {
  Fault recurring = fault(1_s, Pause{only({n1})}, 10_ms);
  recurring.every = Distribution::constant(500_ms);
  FaultFixture fixture({recurring});
  fixture.run_until(3_s);
  REQUIRE(fixture.injector.history().size() == 4);
  CHECK(fixture.injector.history()[0].fault.at == Time{} + 1500_ms);
  CHECK(fixture.injector.history()[3].fault.at == Time{} + 3_s);
  CHECK_FALSE(fixture.injector.healed_at().has_value());
}

TEST_CASE("the recorded schedule has fixed times instead of triggers") {
  Fault recurring = fault(1_s, Pause{by_role({Role::any})}, 10_ms);
  recurring.id = "again";
  recurring.every = Distribution::constant(700_ms);
  FaultFixture fixture({recurring});
  fixture.run_until(3_s);
  for (const FaultRecord& each : fixture.injector.history()) {
    CHECK_FALSE(each.fault.has_trigger());
    CHECK(each.fault.after_event.has_value());
    CHECK(each.fault.action.get<Pause>().nodes.parts.front().node);
  }
}

TEST_CASE("a fault whose trigger never occurs counts as not fired") {
  FaultFixture fixture({when(moment(TriggerEvent::crashed), Pause{only({n1})}, 1_ms)});
  fixture.run_until(1_s);
  fixture.injector.finish();
  REQUIRE(fixture.injector.history().size() == 1);
  CHECK_FALSE(fixture.injector.history()[0].fired);
  CHECK_FALSE(fixture.injector.healed_at().has_value());
}
