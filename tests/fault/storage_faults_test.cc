// Each fault of disks takes effect and ends as storage_faults.h and condition.h describe.
#include <doctest/doctest.h>

#include "tests/fault/writers.h"
#include "tests/support/print.h"

using namespace ballast;

namespace {

Distribution constantly(Duration flush) { return Distribution::constant(flush); }

// Crashes n1 at `at` and restarts it a millisecond later.
Fault crash_at(Duration at) { return fault(at, Crash{only({n1})}, 1_ms); }

}  // namespace

TEST_CASE("a stalled disk completes nothing, and afterwards everything in order") {
  for (const Duration flush : {0_ms, 1_ms}) {
    Writing with({fault(35_ms, DiskStall{only({n1})}, 60_ms)}, 1, 1, constantly(flush));
    Writing without({}, 1, 1, constantly(flush));
    with.run_until(94_ms);
    without.run_until(94_ms);
    CHECK(with.heard() == 3);
    CHECK(without.heard() == 9);
    with.run_until(98_ms);
    CHECK(with.heard() == 9);
    CHECK(with.acted().flushes_stalled == 1);  // the later writes share the next one
    CHECK(with.world().machine(n1).disk.durable() == 9);
  }
}

TEST_CASE("a crash loses the writes that wait for a stalled disk") {
  Writing w({fault(35_ms, DiskStall{only({n1})}, 200_ms), crash_at(95_ms)});
  w.run_until(400_ms);
  CHECK(w.world().counters().records_lost == 6);
  CHECK(w.recovered() == up_to(3));
  CHECK(w.heard() > 9);  // after the stall everything goes on
}

TEST_CASE("stalls that overlap end with the last of them") {
  Writing w(
      {fault(35_ms, DiskStall{only({n1})}, 30_ms), fault(45_ms, DiskStall{only({n1})}, 50_ms)});
  w.run_until(94_ms);
  CHECK(w.heard() == 3);
  w.run_until(97_ms);
  CHECK(w.heard() == 9);
}

TEST_CASE("a lying disk says that a write is durable, and a crash shows that it was not") {
  const auto slow = constantly(30_ms);
  Writing lie({fault(5_ms, LyingDisk{only({n1})}, 500_ms), crash_at(95_ms)}, 1, 1, slow);
  lie.run_until(94_ms);
  CHECK(lie.heard() == 9);  // at once, whatever a flush takes
  lie.run_until(96_ms);
  CHECK(lie.recovered().empty());  // n2 relies on records that do not exist
  CHECK(lie.acted().records_lost_after_flush == 9);
  CHECK(lie.acted().flushes_faked == 9);
  CHECK(lie.fault_record().outside_model);

  Writing truth({crash_at(95_ms)}, 1, 1, slow);
  truth.run_until(96_ms);
  CHECK(truth.heard() <= truth.recovered().size());
  CHECK(truth.acted().records_lost_after_flush == 0);
  CHECK(!truth.fault_record().outside_model);

  // The acknowledged records become durable when the fault ends.
  Writing kept({fault(5_ms, LyingDisk{only({n1})}, 80_ms), crash_at(88_ms)});
  kept.run_until(89_ms);
  CHECK(kept.recovered() == up_to(8));
  CHECK(kept.acted().records_lost_after_flush == 0);
}

TEST_CASE("a write error crashes the node and loses its unflushed records") {
  for (const Duration flush : {0_ms, 15_ms}) {
    Writing w({fault(5_ms, WriteError{only({n1}), 4, 20_ms})}, 1, 1, constantly(flush));
    w.run_until(39_ms);
    CHECK(w.world().is_up(n1));
    w.run_until(40_ms);
    CHECK(!w.world().is_up(n1));
    const std::uint64_t durable = flush == 0_ms ? 3 : 1;  // 25 ms, 40 ms: the faults come first
    w.run_until(59_ms);
    CHECK(!w.world().is_up(n1));
    CHECK(w.heard() <= 3);
    w.run_until(60_ms);
    CHECK(w.world().is_up(n1));
    CHECK(w.recovered().size() >= durable);
    CHECK(w.recovered().size() <= 3);
    CHECK(w.acted().writes_failed == 1);
    w.run_until(500_ms);
    CHECK(w.acted().writes_failed == 1);  // once
    CHECK(w.heard() > 10);
  }
  Writing down({fault(5_ms, WriteError{only({n1}), 1})});
  down.run_until(5_s);
  CHECK(!down.world().is_up(n1));
  Writing never({fault(5_ms, WriteError{only({n1}), 4}, 20_ms)});
  never.run_until(100_ms);
  CHECK(never.world().is_up(n1));  // the fault ended before the fourth write
}

TEST_CASE("a crash fault cancels the automatic restart after a write error") {
  Writing w(
      {fault(5_ms, WriteError{only({n1}), 1, 20_ms}), fault(15_ms, Crash{only({n1})}, 100_ms)});
  w.run_until(114_ms);
  CHECK(!w.world().is_up(n1));
  w.run_until(115_ms);
  CHECK(w.world().is_up(n1));
  CHECK(w.world().counters().restarts == 1);
}

TEST_CASE("a full disk crashes the node at each write, and it restarts when there is room") {
  Writing w({fault(35_ms, DiskFull{only({n1})}, 100_ms), fault(60_ms, Restart{only({n1})})});
  w.run_until(40_ms);
  CHECK(!w.world().is_up(n1));
  CHECK(w.heard() == 3);
  w.run_until(60_ms);
  CHECK(w.world().is_up(n1));
  w.run_until(70_ms);
  CHECK(!w.world().is_up(n1));  // its next write
  CHECK(w.acted().writes_failed == 2);
  w.run_until(134_ms);
  CHECK(!w.world().is_up(n1));
  w.run_until(135_ms);
  CHECK(w.world().is_up(n1));
  CHECK(w.recovered() == up_to(3));
  w.run_until(150_ms);
  CHECK(w.heard() == 4);
}

TEST_CASE("a node that finds a corrupt record never starts again") {
  Writing w(
      {fault(55_ms, BitRot{only({n1})}), crash_at(95_ms), fault(200_ms, Restart{only({n1})})});
  w.run_until(94_ms);
  CHECK(w.heard() == 9);  // nobody has noticed
  CHECK(w.acted().records_unreadable == 0);
  w.run_until(300_ms);
  CHECK(!w.world().is_up(n1));
  CHECK(w.world().refuses_to_start(n1));
  CHECK(w.acted().starts_refused == 2);
  CHECK(!w.fault_record().outside_model);
  // The chosen record is recorded in the schedule.
  const auto& rot = w.fault_record().fault.action.get<BitRot>();
  REQUIRE(rot.records.size() == 1);
  CHECK(rot.records[0] < 5);
}

TEST_CASE("a corrupt record ends the journal, or comes back changed") {
  const auto rotted = [](Finding on_recovery) {
    return Writing({fault(55_ms, BitRot{only({n1}), on_recovery, {2}}), crash_at(95_ms)});
  };
  Writing truncated = rotted(Finding::truncate);
  truncated.run_until(96_ms);
  CHECK(truncated.recovered() == up_to(2));
  CHECK(truncated.acted().records_rolled_back == 7);
  CHECK(truncated.fault_record().outside_model);

  Writing changed = rotted(Finding::undetected);
  changed.run_until(96_ms);
  REQUIRE(changed.recovered().size() == 9);
  CHECK(changed.recovered()[2] != 3);
  CHECK(changed.recovered()[1] == 2);
  CHECK(changed.recovered()[3] == 4);
  CHECK(changed.acted().records_mutated == 1);
  CHECK(changed.fault_record().outside_model);
}

TEST_CASE("a corrupt record is harmless if it is lost before recovery") {
  Writing w({fault(55_ms, BitRot{only({n1}), Finding::refuse, {3}}),
             fault(60_ms, Wipe{only({n1})}, 1_ms)});
  w.run_until(70_ms);
  CHECK(w.world().is_up(n1));
  CHECK(w.acted().starts_refused == 0);
}

TEST_CASE("bit rot waits for a durable record") {
  Writing w({fault(5_ms, BitRot{only({n1, n3})})});
  w.run_until(9_ms);
  CHECK(w.fixture.injector.is_waiting());
  w.run_until(10_ms);
  REQUIRE(!w.fixture.injector.is_waiting());
  const auto& rot = w.fault_record().fault.action.get<BitRot>();
  CHECK(rot.nodes == only({n1}));
  CHECK(rot.records == std::vector<std::uint64_t>{0});
}

TEST_CASE("bounded damage hits a minority and never more in one run") {
  std::vector<Fault> schedule;
  for (const NodeId node : {n3, n4, n5, n3}) {
    const auto at = static_cast<std::int64_t>(schedule.size() + 1) * 100_ms;
    schedule.push_back(fault(at, Wipe{only({node})}, 10_ms));
  }
  schedule.push_back(fault(600_ms, LyingDisk{only({n1, n4})}, 10_ms));
  schedule.push_back(fault(700_ms, Wipe{only({n1}), false}, 10_ms));
  FaultFixture fixture(schedule);
  fixture.run_until(1_s);
  REQUIRE(fixture.injector.history().size() == 6);
  const auto& records = fixture.injector.history();
  CHECK(records[0].fired);
  CHECK(records[1].fired);
  CHECK(!records[2].fired);
  CHECK(!records[2].why_suppressed.empty());
  CHECK(fixture.world().incarnation(n5) == Incarnation{1});
  CHECK(records[3].fired);  // it is damaged already
  CHECK(records[4].fault.action.get<LyingDisk>().nodes == only({n4}));
  CHECK(records[5].fired);
  CHECK(fixture.world().incarnation(n1) == Incarnation{2});
  CHECK(fixture.injector.healed_at() == Time{} + 710_ms);
}

TEST_CASE("a slow disk is slow while the fault lasts") {
  Writing w({fault(25_ms, SlowDisk{only({n1}), constantly(100_ms)}, 40_ms)});
  w.run_until(64_ms);
  CHECK(w.heard() == 2);
  CHECK(w.acted().flushes_slowed == 1);  // it would take until 130 ms
  w.run_until(66_ms);
  CHECK(w.heard() == 6);  // but the disk is as fast as before
  w.run_until(106_ms);
  CHECK(w.heard() == 10);
}
