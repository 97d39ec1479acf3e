// Conditions: temporary degradations of a node. A condition holds from when it is imposed until it
// is lifted. Any conditions can hold together, so faults can overlap freely. Where only one value
// can apply (flush time, clock rate, request rate), the newest condition wins. Among slowdowns and
// shares of errors the largest does, so that a mild fault does not cure a severe one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/ids.h"
#include "sim/base/random.h"
#include "sim/base/time.h"
#include "sim/protocol/checking/fault_timeline.h"
#include "sim/protocol/degradation.h"

namespace ballast {

namespace condition {

// Changes the flush time. When this is lifted, pending writes are rescheduled at the new speed.
struct SlowFlush {
  static constexpr std::string_view name = "slow_flush";
  static constexpr FaultTarget target = FaultTarget::disk;
  Distribution flush;
};

// Flushes block. When the last stall is lifted, they complete in order.
struct Stall {
  static constexpr std::string_view name = "stall";
  static constexpr FaultTarget target = FaultTarget::disk;
};

// A flush reports success at once, but nothing becomes durable until the lie is lifted. A crash
// before that loses records that the node had relied on.
struct LyingFlush {
  static constexpr std::string_view name = "lying_flush";
  static constexpr FaultTarget target = FaultTarget::disk;
};

// Every write fails, and the node crashes itself at it, as databases do when a flush fails (Rebello
// et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020). It starts again when
// the disk has room, unless it was restarted before.
struct FullDisk {
  static constexpr std::string_view name = "full_disk";
  static constexpr FaultTarget target = FaultTarget::disk;
};

// The node crashes at its `nth` step that writes, counted from 1, and the step sends nothing. The
// step's first `keep` records and all earlier records become durable. Without `keep` the write
// fails, and all unflushed records are lost.
struct CrashOnWrite {
  static constexpr std::string_view name = "crash_on_write";
  static constexpr FaultTarget target = FaultTarget::disk;
  std::uint64_t nth = 1;
  std::optional<std::uint64_t> keep;
  std::optional<Duration> down;  // until it restarts by itself
  std::string of = {};           // If set, only steps with this kind of write count.
  std::uint64_t counted = 0;     // So many steps have counted so far.
};

// Each step waits for a service time, one step after the other. The CPU's costs and the work on
// jobs grow by a factor. The disk is not affected.
struct SlowSteps {
  static constexpr std::string_view name = "slow_steps";
  static constexpr FaultTarget target = FaultTarget::cpu;
  Distribution service;
  Ratio factor{1, 1};
};

// Timers that are set while this holds fire late, never early.
struct LateTimers {
  static constexpr std::string_view name = "late_timers";
  static constexpr FaultTarget target = FaultTarget::cpu;
  Distribution late;
};

// The clock runs at another rate, which also applies to newly set timers.
struct Drift {
  static constexpr std::string_view name = "drift";
  static constexpr FaultTarget target = FaultTarget::clock;
  std::int64_t ppb = 0;
};

// The clock stops; timers are not affected. When this is lifted, the clock catches up or continues
// from where it stopped.
struct FrozenClock {
  static constexpr std::string_view name = "frozen_clock";
  static constexpr FaultTarget target = FaultTarget::clock;
  bool catches_up = true;
};

// Multiplies a client's request rate.
struct RateMultiplier {
  static constexpr std::string_view name = "pace";
  static constexpr FaultTarget target = FaultTarget::load;
  Ratio factor{1, 1};
};

// A client sends this share of its requests twice, with the same sequence number. The duplicate
// goes to the same server or to the next one.
struct DoubleSubmit {
  static constexpr std::string_view name = "double_submit";
  static constexpr FaultTarget target = FaultTarget::load;
  Ratio share;
  bool elsewhere = true;
};

// One thread of a program stops after a system call.
struct StalledThread {
  static constexpr std::string_view name = "stalled_thread";
  static constexpr FaultTarget target = FaultTarget::cpu;
  std::uint64_t call = 1;  // see ThreadStall
};

// A server of jobs answers with errors.
struct FailingRequests : RequestErrors {
  static constexpr std::string_view name = "failing_requests";
  static constexpr FaultTarget target = FaultTarget::answers;
};

}  // namespace condition

using NodeCondition =
    std::variant<condition::SlowFlush, condition::Stall, condition::LyingFlush, condition::FullDisk,
                 condition::CrashOnWrite, condition::SlowSteps, condition::LateTimers,
                 condition::Drift, condition::FrozenClock, condition::RateMultiplier,
                 condition::DoubleSubmit, condition::StalledThread, condition::FailingRequests>;

// Identifies an imposed condition. The number 0 means none.
struct ConditionId {
  NodeId node;
  std::uint64_t number = 0;
  explicit operator bool() const { return number != 0; }
};

// A condition that is in force.
struct ActiveCondition {
  ConditionId id;
  std::string_view name;
  NodeCondition what;
  Time since;
};

// The unflushed records that survive a crash.
//   lost    none
//   prefix  the oldest n, for a uniformly random n
//   subset  each with probability 1/2; the journal, being checksummed, ends at the first that is
//           missing
//   all     every one: the disk was done and had not said so
BALLAST_ENUM(Unflushed, lost, prefix, subset, all);

// Whether the oldest record lost in a crash is a torn write. If a checksum detects it, the journal
// ends before the record. If not, the record is recovered with one field changed.
BALLAST_ENUM(Torn, no, detected, undetected);

struct CrashStyle {
  Unflushed unflushed = Unflushed::lost;
  Torn torn = Torn::no;
  bool refuses = false;  // only the process dies: its machine closes and refuses connections
  bool is_exit = false;  // The process has ended by itself or after SIGTERM, without a kill.
  // The process has handled SIGTERM before its exit. It then sends no reset as a datagram, which
  // could overtake its last answers.
  bool is_orderly = false;
};

// The reaction of a recovering node to a damaged record.
//   refuse      it notices, and stays down: a fail-stop
//   truncate    it notices, and truncates the journal there
//   undetected  it does not notice, and recovers a record with one of its fields changed
BALLAST_ENUM(Finding, refuse, truncate, undetected);

// Counts how often node faults took effect, as opposed to how often they were imposed.
struct NodeFaultCounts {
  std::uint64_t records_survived = 0;     // unflushed, but survived a crash
  std::uint64_t records_torn = 0;         // detected or not
  std::uint64_t records_mutated = 0;      // recovered with a changed field
  std::uint64_t records_unreadable = 0;   // found damaged by a recovery
  std::uint64_t records_rolled_back = 0;  // durable, but lost by a wipe, rollback or truncation
  std::uint64_t records_lost_after_flush = 0;  // reported durable by a lying flush, and lost
  std::uint64_t starts_refused = 0;
  std::uint64_t writes_failed = 0;
  std::uint64_t crashes_on_write = 0;
  std::uint64_t flushes_stalled = 0;
  std::uint64_t flushes_faked = 0;
  std::uint64_t flushes_slowed = 0;
  std::uint64_t steps_slowed = 0;
  std::uint64_t timers_late = 0;
  std::uint64_t timers_forced = 0;
  std::uint64_t clocks_frozen = 0;  // steps that ran with a frozen clock
  std::uint64_t clocks_set = 0;
  std::uint64_t pauses = 0;
  std::uint64_t submitted_twice = 0;
  static constexpr std::string_view name = "fault_counts";
  static constexpr auto fields =
      Fields{field("records_survived", &NodeFaultCounts::records_survived),
             field("records_torn", &NodeFaultCounts::records_torn),
             field("records_mutated", &NodeFaultCounts::records_mutated),
             field("records_unreadable", &NodeFaultCounts::records_unreadable),
             field("records_rolled_back", &NodeFaultCounts::records_rolled_back),
             field("records_lost_after_flush", &NodeFaultCounts::records_lost_after_flush),
             field("starts_refused", &NodeFaultCounts::starts_refused),
             field("writes_failed", &NodeFaultCounts::writes_failed),
             field("crashes_on_write", &NodeFaultCounts::crashes_on_write),
             field("flushes_stalled", &NodeFaultCounts::flushes_stalled),
             field("flushes_faked", &NodeFaultCounts::flushes_faked),
             field("flushes_slowed", &NodeFaultCounts::flushes_slowed),
             field("steps_slowed", &NodeFaultCounts::steps_slowed),
             field("timers_late", &NodeFaultCounts::timers_late),
             field("timers_forced", &NodeFaultCounts::timers_forced),
             field("clocks_frozen", &NodeFaultCounts::clocks_frozen),
             field("clocks_set", &NodeFaultCounts::clocks_set),
             field("pauses", &NodeFaultCounts::pauses),
             field("submitted_twice", &NodeFaultCounts::submitted_twice)};
};

}  // namespace ballast
