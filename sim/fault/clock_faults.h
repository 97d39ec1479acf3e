// Faults of local clocks and timers.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/time.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"

namespace ballast {

struct ClockJump {
  Selector nodes;
  Duration by;
  std::string why_idle() const { return by == Duration{} ? "by is 0" : ""; }
  static constexpr std::string_view name = "clock_jump";
  static constexpr FaultProperties properties{.family = FaultFamily::clock,
                                              .hits_machine = true,
                                              .instant = true,
                                              .phrase = "{}'s clock jumped"};
  static constexpr std::string_view doc =
      "Sets the nodes' clocks forward, or back. Running timers are not affected. Has no duration.";
  static constexpr auto fields =
      Fields{field("nodes", &ClockJump::nodes, "The affected nodes.").needed(),
             field("by", &ClockJump::by, "The size of the jump; may be negative.")
                 .at_least(std::numeric_limits<std::int64_t>::min())
                 .needed()};
};

struct ClockDrift {
  Selector nodes;
  std::int64_t ppm = 0;
  static constexpr std::string_view name = "clock_drift";
  static constexpr FaultProperties properties{
      .family = FaultFamily::clock, .hits_machine = true, .phrase = "{}'s clock drifted"};
  static constexpr std::string_view doc =
      "The nodes' clocks, and the timers that they set, run fast or slow until the fault ends.";
  static constexpr auto fields =
      Fields{field("nodes", &ClockDrift::nodes, "The affected nodes.").needed(),
             field("ppm", &ClockDrift::ppm, "Parts per million; positive is fast.")
                 .at_least(-900'000)
                 .at_most(10'000'000)
                 .needed()};
};

struct ClockStrobe {
  Selector nodes;
  Duration by = 1_s;
  Duration period = 100_ms;
  std::string why_idle() const { return by == Duration{} ? "by is 0" : ""; }
  static constexpr std::string_view name = "clock_strobe";
  static constexpr FaultProperties properties{.family = FaultFamily::clock, .hits_machine = true};
  static constexpr std::string_view doc =
      "The nodes' clocks jump forward and, one period later, back again. This repeats until the "
      "fault ends, and leaves no offset.";
  static constexpr auto fields =
      Fields{field("nodes", &ClockStrobe::nodes, "The affected nodes.").needed(),
             field("by", &ClockStrobe::by,
                   "The size of the jump; if negative, the clock jumps back first.")
                 .at_least(std::numeric_limits<std::int64_t>::min()),
             field("period", &ClockStrobe::period, "The time between two jumps.").at_least(1)};
};

struct ClockFreeze {
  Selector nodes;
  bool catch_up = true;
  static constexpr std::string_view name = "clock_freeze";
  static constexpr FaultProperties properties{.family = FaultFamily::clock, .hits_machine = true};
  static constexpr std::string_view doc =
      "The nodes' clocks stop until the fault ends. Timers keep running.";
  static constexpr auto fields =
      Fields{field("nodes", &ClockFreeze::nodes, "The affected nodes.").needed(),
             field("catch_up", &ClockFreeze::catch_up,
                   "Whether the clock catches up when the fault ends, or stays behind.")};
};

struct LateTimers {
  Selector nodes;
  Distribution delay = Distribution::uniform({}, 100_ms);
  std::string why_idle() const { return delay == Distribution{} ? "delay is 0" : ""; }
  static constexpr std::string_view name = "late_timers";
  static constexpr FaultProperties properties{.hits_machine = true};
  static constexpr std::string_view doc =
      "Timers that the nodes set during the fault fire late, each by a random delay.";
  static constexpr auto fields =
      Fields{field("nodes", &LateTimers::nodes, "The affected nodes.").needed(),
             field("delay", &LateTimers::delay, "The added delay.")};
};

}  // namespace ballast
