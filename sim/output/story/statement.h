// What a story says about single events, as data. Each statement restates records of the trace.
#pragma once

#include <tuple>
#include <vector>

#include "sim/output/record/event_log.h"

namespace ballast {

// The kind says what the `record` of a statement is. story.json has it as the `claim`.
//   fault             There is no record; see Statement::fault.
//   liveness_began    There is no record.
//   scripted_message  It is the sending of a message whose fate the scenario dictates.
//   crashed           It is a crash, a kill or an exit.
//   damaged           It is damage to a disk, or the refusal to start from such a disk.
//   restarted         It is a boot other than the first.
//   step              It begins any other step of a server.
//   happened          It is a fact or a failed assertion that is not told as part of its step.
//   logged            It is a line in the log of a real server.
//   invoked, returned It is the beginning or the end of a request, or of a template's command.
//   answered          It is the sending of the answer with which a request succeeded.
BALLAST_ENUM(StatementKind, fault, liveness_began, scripted_message, crashed, damaged, restarted,
             step, happened, logged, invoked, returned, answered);

// No fault implies such a loss, so a story always tells it.
inline bool is_random_loss(const TraceRecord& record) {
  return record.what == OccurrenceKind::dropped && record.reason == DropReason::lost;
}

// All pointers point into the EventLog, the Scenario or the RunOutcome.
struct Statement {
  static Statement about(const TraceRecord& record, StatementKind kind) {
    return {.kind = kind, .at = record.at, .event = record.event, .record = &record};
  }

  StatementKind kind;
  Time at;
  EventId event;  // A fault fires between two events, and bears the number of the earlier one.
  const TraceRecord* record = nullptr;

  // For `fault`, with its actual time and nodes. A pause does not outlast a crash: if one of its
  // nodes was down meanwhile, `crashed_node` is the first.
  const Fault* fault = nullptr;
  NodeId crashed_node = {};
  const MessageSpec* fate = nullptr;  // For `scripted_message`.
  // For `happened` and `answered`, this may be the start of the step.
  const TraceRecord* trigger = nullptr;
  // For `answered`. The invocation is null if it has left the log.
  const Invoked* invocation = nullptr;
  const Returned* result = nullptr;
  // For a step: its write, the facts and the messages that have left the node, and the messages'
  // drops.
  std::vector<const TraceRecord*> effects = {};
  // These are the sendings among the effects that were still under way at the violation.
  std::vector<const TraceRecord*> in_flight = {};
  // A timer that only counts has one statement for a series of steps. These begin the later ones.
  std::vector<const TraceRecord*> ticks = {};

  // A real server shows no state. The host only notes its role, and whether it is ready.
  bool shows_state = true;
  // Only the timeline has such a statement. An example is a step that has changed nothing.
  bool is_background = false;
  // Whether the event is one of those that together violate the property.
  bool is_witness = false;
  // Whether the violation names the request, or the statement has a key fact; see witnesses.h.
  bool is_named = false;
  // A line of a log, or a statement in a stall, also stands for so many others of its shape.
  std::uint64_t repeats = 0;

  // Orders the statements. Within an instant, a fault comes after the event whose number it bears,
  // and so does the fate of a message that this event has sent.
  auto place() const {
    return std::tuple(at.ns, event.value, kind <= StatementKind::scripted_message);
  }
  Time until() const { return ticks.empty() ? at : ticks.back()->at; }
  bool tells_fault() const { return kind <= StatementKind::restarted; }
  bool tells_request() const { return kind >= StatementKind::invoked; }
  bool is_step() const { return kind == StatementKind::step || kind == StatementKind::restarted; }
};

}  // namespace ballast
