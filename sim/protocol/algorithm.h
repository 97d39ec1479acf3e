// An algorithm is a copyable class that derives from Algorithm. Each handler gets one event and a
// Step. The same state and the same input always give the same effects.
//
//   on_recover(record)              after a crash, for each durable record of the journal
//   on_start(step)                  at each boot, after the recovery
//   on_request(request, step)       for a client's request
//   on_message(from, message, step) for a message from a node
//   on_timer(timer, step)           when a timer fires; see also Step::timer_key()
//   on_answer(from, answer, step)   for an answer to Step::call() or Step::proxy()
//   on_write_error(records, step)   if the disk refuses the records of a handler
//   on_connection_error(error, step) if a peer's process is killed, or a TCP connection fails
//   on_stop(step)                   at a graceful stop (SIGTERM)
//   on_degradation(degradation, now) optional, for a server of jobs; see degradation.h
//
// on_stop() is optional: without it, the process ends at once. With it, the node goes on until it
// calls Step::exit(), or is killed at the end of the grace period.
//
// Without on_write_error(), a failed write crashes the node. With it, the handler follows the one
// that wrote, in the same step. The records are lost, and so are the messages, replies and facts
// that would have waited for them; fields and timers stay as they are. If the handler writes and
// the disk is still full, the node crashes.
//
// The class has a `name` for scenarios, a `summary` with its source, and a constructor that takes
// its Config. Its types and lists are optional: a member of the class hides that of Algorithm.
//
// The class must name each handler whose event can reach it, so that a misspelt handler does not
// compile. A Message, Record or Timer needs its handler, and so does a call. The class either
// defines each of the other handlers, or lists it in one line (on_write_error only with a Record):
//
//   enum Unhandled { on_start, on_request, on_write_error, on_connection_error };
//
// These further functions, if present, tell the simulator about a node:
//
//   ReportedState account() const             the state that its facts must add up to
//   bool is_overloaded(uint64_t queued) const whether to refuse a new request, given that this many
//                                             wait for the CPU already. The reports name the
//                                             option in Config::admission_option as the cause.
//   bool wants_connection_errors() const      whether its options need on_connection_error()
//   bool remembers() const                    without a disk: whether it has recovered its state
//   bool has_declared_failed(NodeId) const    makes it a failure detector (host/sidecar.h)
//   uint64_t bytes_held() const               the rough size of a large state that no journal
//                                             holds, for budget.megabytes
//   vector<NodeMetric> metrics(members) const what a monitor scrapes beyond its state (metric.h)
//   uint64_t queue_length() const             the metric queued_requests, without making that list
//   Ratio busy_share() const                  of its workers, for workers_utilisation
//   uint64_t priming_steps() const            see AlgorithmConfig::begin_settled()
#pragma once

#include <array>
#include <variant>

#include "sim/protocol/config.h"
#include "sim/protocol/degradation.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/step.h"

namespace ballast {

// The types of an algorithm that has no options, messages, records, timers or visible state.
struct NoConfig : AlgorithmConfig {
  BALLAST_DESCRIBE(NoConfig);
};
struct NoMessage {
  BALLAST_DESCRIBE(NoMessage);
};
struct NoRecord {
  BALLAST_DESCRIBE(NoRecord);
};
struct NoState {
  BALLAST_DESCRIBE(NoState);
};
BALLAST_ENUM(NoTimer);

struct Algorithm {
  using Config = NoConfig;                  // described options with defaults (config.h)
  using Message = std::variant<NoMessage>;  // described structs (sim/base/describe.h)
  using Record = std::variant<NoRecord>;    // described structs
  using Timer = NoTimer;                    // an enumeration of BALLAST_ENUM
  // The requests that it serves.
  static constexpr std::array<Operation, 0> operations{};
  // If this is false, the algorithm never reads its members, and a scenario may not name any.
  static constexpr bool uses_members = true;
  // The situations that sweeps should reach.
  static constexpr std::array<GoalInfo, 0> goals{};
  // The names of its user events; see Step::observe().
  static constexpr std::array<std::string_view, 0> events{};
  // The names that metrics() returns.
  static constexpr std::array<std::string_view, 0> metric_names{};

  void on_recover(const Record&) {}
  void on_message(NodeId, const Message&, auto& /*step*/) {}
  void on_timer(Timer, auto& /*step*/) {}
  // The described part of the node that traces, monitors and searches can see. Its members `role`
  // and `term` aim faults at the leader, and are checked; see Traits::term_field.
  NoState state() const { return {}; }
};

}  // namespace ballast
