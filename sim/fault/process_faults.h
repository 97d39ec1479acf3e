// Faults of processes: nodes crash, restart, pause or slow down.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"
#include "sim/kernel/condition.h"
#include "sim/protocol/request.h"
#include "sim/protocol/step.h"

namespace ballast {

struct Crash {
  Selector nodes;
  Unflushed unflushed = Unflushed::lost;
  Torn torn = Torn::no;
  Duration stagger{};  // The nodes crash at random times within this interval.
  std::vector<Duration> offsets{};
  bool keep_memory = false;  // Spares nodes, so that a majority keeps its state.
  bool refuse = false;       // Only the process dies, and its machine refuses connections.
  std::optional<Duration> power_loss_after{};
  static constexpr std::string_view name = "crash";
  static constexpr FaultProperties properties{
      .family = FaultFamily::restart, .hits_machine = true, .phrase = "{} crashed"};
  static constexpr std::string_view doc =
      "The nodes go down and lose their volatile state and their unflushed records. With a "
      "duration, they then restart from their durable records, unless another fault keeps them "
      "down. Without one, they stay down until a restart.";
  static constexpr Applies with_power_loss{
      [](auto& c) { return !c.refuse; },
      "a kill keeps all that was written; remove \"refuse\" for a power loss"};
  static constexpr auto fields = Fields{
      field("nodes", &Crash::nodes, "The nodes to crash.").needed(),
      field("unflushed", &Crash::unflushed,
            "The unflushed records that survive: none (lost), a random prefix, a random subset up "
            "to its first gap, or all.")
          .applies(with_power_loss),
      field("torn", &Crash::torn,
            "Whether the first lost record is a torn write: no; detected (its checksum fails); or "
            "undetected (it is recovered with a changed field, which is outside the fault model).")
          .applies(with_power_loss)
          .only_if(
              [](auto& c, const FaultFacts& facts) {
                return c.unflushed != Unflushed::all || facts.is_recorded;
              },
              "all unflushed records survive"),
      field("stagger", &Crash::stagger,
            "Each node crashes at a random time within this interval, unless the fault has ended "
            "by then; 0s crashes all at once.")
          .at_least(0)
          .only_if([](auto& c,
                      const FaultFacts& facts) { return c.offsets.empty() || facts.is_recorded; },
                   "offsets gives the times"),
      field("offsets", &Crash::offsets,
            "The delay of each node's crash, in ascending order of the nodes. Random by default; "
            "runs record the delays for replay."),
      field("keep_memory", &Crash::keep_memory,
            "Whether to spare nodes so that a majority of their group keeps its state. An "
            "algorithm without a disk needs such a majority to recover."),
      field("refuse", &Crash::refuse,
            "Whether only the process is killed, as by kill -9. Its machine then keeps all that it "
            "has written, whatever `unflushed` and `torn` say, closes its connections and refuses "
            "new ones. Otherwise the machine loses power, and is silent."),
      field("power_loss_after", &Crash::power_loss_after,
            "With `refuse`: this long after the kill, the machine loses power too, unless the node "
            "has restarted.")
          .at_least(1)};
  std::string problem() const {
    return power_loss_after && !refuse ? R"(power_loss_after needs "refuse": true)" : "";
  }
  bool is_outside_fault_model() const { return torn == Torn::undetected && !refuse; }
};

struct CrashAtWrite {
  Selector nodes;
  std::uint64_t nth = 1;
  std::uint64_t keep = 0;  // This many of the step's records become durable.
  std::optional<Duration> down{};
  std::string of{};
  static constexpr std::string_view name = "crash_at_write";
  static constexpr FaultProperties properties{
      .family = FaultFamily::restart, .hits_machine = true, .ability = Ability::disk};
  static constexpr std::string_view doc =
      "Each node crashes during a step that writes, before the step's messages are sent. Records "
      "of earlier steps are durable. The fault stays armed until it fires or ends.";
  static constexpr auto fields = Fields{
      field("nodes", &CrashAtWrite::nodes, "The nodes to crash.").needed(),
      field("nth", &CrashAtWrite::nth,
            "Crash at the nth step that writes, counted from the start of the fault.")
          .at_least(1),
      field("keep", &CrashAtWrite::keep,
            "How many of the step's records become durable: 0 for none, a large number for all."),
      field("down", &CrashAtWrite::down,
            "The time until the node restarts; by default it stays down.")
          .at_least(0),
      field("of", &CrashAtWrite::of,
            "Count only the steps with this kind of write: the type of a record, or \"replace\" "
            "for any record that replaces the journal. For files, the kinds are \"create\", "
            "\"rename\", \"remove\", \"truncate\" (any change of the size) and \"write\", and a "
            "step writes them when it syncs them. By default every write counts.")};
};

struct CrashLoop {
  Selector nodes;
  std::uint64_t times = 5;
  Duration down = 50_ms;
  Duration up = 5_ms;
  bool keep_memory = false;  // Spares nodes, so that a majority keeps its state.
  static constexpr std::string_view name = "crash_loop";
  static constexpr FaultProperties properties{.family = FaultFamily::restart, .hits_machine = true};
  static constexpr std::string_view doc =
      "A restart storm: the nodes repeatedly crash, restart and soon crash again. They stay up "
      "after the last restart, or when the fault ends.";
  static constexpr auto fields = Fields{
      field("nodes", &CrashLoop::nodes, "The nodes to crash.").needed(),
      field("times", &CrashLoop::times, "The number of crashes.").at_least(1).at_most(100'000),
      field("down", &CrashLoop::down, "The downtime after each crash.").at_least(1),
      field("up", &CrashLoop::up, "The uptime between crashes.")
          .at_least(1)
          .only_if([](auto& c) { return c.times > 1; }, "times is 1"),
      field("keep_memory", &CrashLoop::keep_memory, "As for `crash`.")};
};

struct GracefulStop {
  Selector nodes;
  Duration grace = default_grace_period;
  std::string version = {};
  static constexpr std::string_view name = "stop";
  static constexpr FaultProperties properties{
      .family = FaultFamily::restart, .hits_machine = true, .phrase = "{} got SIGTERM"};
  static constexpr std::string_view doc =
      "A graceful stop: the nodes get SIGTERM. A node without a handler ends at once. Its machine "
      "keeps all that it has written, and refuses connections. The nodes restart when the fault "
      "ends; one that is still stopping then is killed first.";
  static constexpr auto fields =
      Fields{field("nodes", &GracefulStop::nodes, "The nodes to stop.").needed(),
             field("grace", &GracefulStop::grace,
                   "A node that still runs after this time is killed; 0s kills it without SIGTERM.")
                 .at_least(0),
             field("version", &GracefulStop::version,
                   "For real servers: the member of their group's `versions` that the nodes run "
                   "from their next start on. By default each keeps its version.")};
};

BALLAST_ENUM(RestartOrder, ascending, descending, leader_last, leader_first);
BALLAST_ENUM(RestartGate, started, ready, caught_up);

struct RollingRestart {
  Selector nodes;
  RestartOrder order = RestartOrder::ascending;
  Duration grace = default_grace_period;
  Duration down = 1_s;
  RestartGate wait_until = RestartGate::ready;
  Duration wait{};
  std::string version = {};
  static constexpr std::string_view name = "rolling_restart";
  static constexpr FaultProperties properties{
      .family = FaultFamily::restart, .hits_machine = true, .instant = true};
  static constexpr std::string_view doc =
      "Stops the nodes gracefully and starts them again, one at a time. A run records one `stop` "
      "for each node. The fault ends after the wait for the last node. Has no duration.";
  static constexpr auto fields = Fields{
      field("nodes", &RollingRestart::nodes, "The nodes to restart, such as a group.").needed(),
      field("order", &RollingRestart::order,
            "Which of the remaining nodes is next: the one with the lowest or the highest number, "
            "one that does not lead at that moment, or one that does."),
      field("grace", &RollingRestart::grace, "As for `stop`.").at_least(0),
      field("down", &RollingRestart::down, "The time from the end of a process to its new start.")
          .at_least(1),
      field("wait_until", &RollingRestart::wait_until,
            "The next stop waits until the node has started; is ready (a real server meets its "
            "`ready`, a node without a disk has recovered); or has also caught up (it has the "
            "entries that were committed more than a round trip ago, and needs no snapshot)."),
      field("wait", &RollingRestart::wait, "A fixed wait that follows `wait_until`.").at_least(0),
      field("version", &RollingRestart::version,
            "As for `stop`. This makes it a rolling upgrade.")};
  bool asks_for_leader() const {
    return order == RestartOrder::leader_last || order == RestartOrder::leader_first;
  }
};

struct Restart {
  Selector nodes;
  static constexpr std::string_view name = "restart";
  static constexpr FaultProperties properties{.family = FaultFamily::restart,
                                              .hits_machine = true,
                                              .needs = FaultNeeds::down_nodes,
                                              .instant = true};
  static constexpr std::string_view doc =
      "Boots crashed nodes again; nodes that are up are left alone. Has no duration.";
  static constexpr auto fields =
      Fields{field("nodes", &Restart::nodes, "The nodes to restart.").needed()};
};

struct Pause {
  Selector nodes;
  bool clock_jump = true;
  static constexpr std::string_view name = "pause";
  static constexpr FaultProperties properties{.hits_machine = true, .phrase = "{} paused"};
  static constexpr std::string_view doc =
      "The nodes pause, as in a long garbage collection: they handle no events and complete no "
      "flushes, but their clocks keep running. They handle the queued events in order when they "
      "resume.";
  static constexpr auto fields =
      Fields{field("nodes", &Pause::nodes, "The nodes to pause.").needed(),
             field("clock_jump", &Pause::clock_jump,
                   "Whether the clock shows the elapsed time after the pause; false models a "
                   "migrated virtual machine.")};
};

struct StallThread {
  Selector nodes;
  std::uint64_t call = 1;
  static constexpr std::string_view name = "stall_thread";
  static constexpr FaultProperties properties{.hits_machine = true, .ability = Ability::threads};
  static constexpr std::string_view doc =
      "One thread of each node's program stops after a system call, as if the kernel had taken its "
      "CPU. The other threads go on. Needs a program that runs under the host.";
  static constexpr auto fields =
      Fields{field("nodes", &StallThread::nodes, "The affected nodes.").needed(),
             field("call", &StallThread::call,
                   "The call since the fault began whose thread stops, counted from 1.")
                 .at_least(1)
                 .at_most(1'000'000'000)};
};

struct SlowNode {
  Selector nodes;
  std::optional<Distribution> service = {};
  std::optional<Ratio> factor = {};
  static constexpr std::string_view name = "slow_node";
  static constexpr FaultProperties properties{
      .hits_machine = true, .limits_throughput = true, .phrase = "{} ran slowly"};
  static constexpr std::string_view doc =
      "The nodes take more time for each message and timer; later events queue up in order. When "
      "the fault ends, the remaining queue is handled at the usual speed. For the time that a "
      "healthy node takes, see `cpu`.";
  static constexpr auto fields = Fields{
      field("nodes", &SlowNode::nodes, "The nodes to slow down.").needed(),
      field("service", &SlowNode::service,
            "The time that is added before each step; null for 10ms without a factor, and "
            "for none with one."),
      field("factor", &SlowNode::factor,
            "Multiplies the costs of the nodes' `cpu`, and the service times of endpoints. The "
            "speed changes as the fault begins and ends, also for queued and running requests.")
          .at_least(1)
          .at_most(1'000'000)};
};

struct FailRequests {
  Selector nodes;
  Ratio share{1, 1};
  bool after_work = false;
  bool probes = false;
  std::string why_idle() const { return share.is_zero() ? "share is 0" : ""; }
  static constexpr std::string_view name = "fail_requests";
  static constexpr FaultProperties properties{
      .hits_machine = true, .ability = Ability::gray_failures, .phrase = "{} answered with errors"};
  static constexpr std::string_view doc =
      "The endpoints answer with an error, such as 503. This also hits the requests that they have "
      "queued or begun, if those end during the fault.";
  static constexpr auto fields = Fields{
      field("nodes", &FailRequests::nodes, "The endpoints that fail.").needed(),
      field("share", &FailRequests::share, "The share of the requests that fail.").at_most(1),
      field("after_work", &FailRequests::after_work,
            "Whether a request is served before it fails. Otherwise it fails at once, so that the "
            "endpoint looks idle and may attract more requests: a black hole."),
      field("probes", &FailRequests::probes, "Whether the same share of health checks fails too.")};
};

struct Wipe {
  Selector nodes;
  bool bounded = true;  // The run damages the disks of at most a minority.
  static constexpr std::string_view name = "wipe";
  static constexpr FaultProperties properties{.family = FaultFamily::restart, .hits_machine = true};
  static constexpr std::string_view doc =
      "The nodes crash and lose all durable state, but keep their identity. They restart as after "
      "a crash. Outside the model of algorithms that rely on their disks.";
  static constexpr auto fields =
      Fields{field("nodes", &Wipe::nodes, "The affected nodes.").needed(),
             field("bounded", &Wipe::bounded,
                   "Whether to spare nodes so that a run damages at most a minority.")};
  bool is_outside_fault_model() const { return true; }
};

struct Rollback {
  Selector nodes;
  Ratio share{1, 2};
  std::optional<std::uint64_t> records{};
  bool bounded = true;  // The run damages the disks of at most a minority.
  static constexpr std::string_view name = "rollback";
  static constexpr FaultProperties properties{.family = FaultFamily::restart, .hits_machine = true};
  static constexpr std::string_view doc =
      "The nodes crash, and their disks revert to an older state, as if restored from a backup. "
      "They restart as after a crash. Outside the model of algorithms that rely on their disks.";
  static constexpr auto fields = Fields{
      field("nodes", &Rollback::nodes, "The affected nodes.").needed(),
      field("share", &Rollback::share, "The share of durable records that is lost, newest first.")
          .at_most(1)
          .only_if([](auto& c) { return !c.records; }, "records replaces it"),
      field("records", &Rollback::records, "The number of lost records, instead of a share."),
      field("bounded", &Rollback::bounded,
            "Whether to spare nodes so that a run damages at most a minority.")};
  bool is_outside_fault_model() const { return records ? *records > 0 : !share.is_zero(); }
};

struct FireTimer {
  Selector nodes;
  std::string timer{};
  std::uint64_t times = 1;
  static constexpr std::string_view name = "fire_timer";
  static constexpr FaultProperties properties{
      .hits_machine = true, .ability = Ability::named_timers, .instant = true};
  static constexpr std::string_view doc =
      "Fires a timer of each node early; on a Raft follower this starts a needless election. Waits "
      "for a node whose timer is set. Has no duration.";
  static constexpr auto fields =
      Fields{field("nodes", &FireTimer::nodes, "The affected nodes.").needed(),
             field("timer", &FireTimer::timer,
                   "The name of the timer; by default the timer that is due last."),
             field("times", &FireTimer::times,
                   "How often to fire the timer, a microsecond apart. A node that counts ticks "
                   "needs many to time out.")
                 .at_least(1)
                 .at_most(10'000)};
};

struct Administer {
  Selector nodes;
  Administration command = Administration::transfer_leadership;
  std::optional<Selector> node{};
  // Returns Command::value. REQUIRES that `node` has been resolved.
  std::int64_t value() const;
  static constexpr std::string_view name = "administer";
  static constexpr FaultProperties properties{.family = FaultFamily::command,
                                              .hits_machine = true,
                                              .ability = Ability::commands,
                                              .instant = true};
  static constexpr std::string_view doc =
      "An operator's action: each node handles an administrative command, as if a client had sent "
      "it. A real server gets it from the first client. The result says what became of it. Unless "
      "the fault is optional, the run is "
      "inconclusive if the command is refused or never takes effect. Has no duration.";
  static constexpr std::string_view example =
      R"({"nodes": "leader", "command": "remove", "node": 3})";
  static constexpr auto fields =
      Fields{field("nodes", &Administer::nodes, "The nodes that receive the command.").needed(),
             field("command", &Administer::command, "The command."),
             field("node", &Administer::node,
                   "The node that the command refers to. For set_voters: all new voters, up to "
                   "n63. For transfer_leadership: by default the leader chooses.")};
};

}  // namespace ballast
