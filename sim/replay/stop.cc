#include "sim/replay/stop.h"

#include <algorithm>
#include <utility>

#include "sim/output/record/trace_record.h"

namespace ballast {
namespace {

bool is_boot(const Occurrence& seen) {
  return seen.what == OccurrenceKind::impending && seen.sentence == name_of(OccurrenceKind::booted);
}

// Returns the handler of a C++ node that runs right after this occurrence; empty if none does.
std::string_view handler_after(const Occurrence& seen, const World& world) {
  if (is_boot(seen)) return world.process(seen.node).journal_size() > 0 ? "on_recover" : "on_start";
  if (seen.what == OccurrenceKind::fired) return "on_timer";
  if (seen.what == OccurrenceKind::lifted && seen.sentence == sigterm_command) return "on_stop";
  if (seen.what != OccurrenceKind::received) return {};
  if (seen.payload.type == Pools::request_type) return "on_request";
  if (seen.payload.type == Pools::answer_type) return "on_answer";
  const bool is_error = world.pools()[seen.payload].message_type() == typeid(ConnectionError);
  return is_error ? "on_connection_error" : "on_message";
}

// The kernel counts each packet that TCP handles by itself as an event of the kind `retransmitted`.
std::string event_text(const Occurrence& seen, const World& world, const Names& names) {
  if (seen.what != OccurrenceKind::impending) return occurrence_text(seen, world, names);
  if (seen.sentence == name_of(OccurrenceKind::retransmitted)) return "handled a packet of TCP";
  if (seen.sentence == name_of(OccurrenceKind::imposed)) return "got a fault";
  if (seen.sentence == name_of(OccurrenceKind::lifted)) return "came out of a fault";
  return std::string(seen.sentence);
}

}  // namespace

void Stopper::see(const Occurrence& seen, const World& world) {
  if (!has_stopped_ && (point_.event ? seen.event >= point_.event : seen.at > point_.after)) {
    const bool is_impending = seen.what == OccurrenceKind::impending;
    // A command or a condition may come without an event, and then has the number of the last one.
    const bool begins_event = is_impending || seen.what == OccurrenceKind::received ||
                              seen.what == OccurrenceKind::fired ||
                              seen.what == OccurrenceKind::dropped;
    if (!begins_event) return;
    stop({.at = point_.event ? seen.at : point_.after,
          .next_at = seen.at,
          .event = seen.event ? seen.event : world.last_event().next(),
          .node = seen.node,
          .what = event_text(seen, world, names_),
          .prefixes = {}},
         world);
    if (!is_boot(seen) || seen.node != debugged_) hand_over_program(world);
  }
  if (debugged_ && seen.node == debugged_) hand_over_step(seen, world);
}

void Stopper::end(const World& world, const ViolationEvidence&) {
  if (has_stopped_) return;
  const Time at = point_.event ? world.now() : std::min(world.now(), point_.after);
  stop({at, world.now(), {}, {}, {}, {}}, world);
  hand_over_program(world);
}

void Stopper::stop(Stop here, const World& world) {
  has_stopped_ = true;
  here.prefixes = PrefixHasher(prefixes_).take();
  const NodeId node = look_(here, world);
  if (debugger_ != nullptr) debugged_ = node;
}

void Stopper::hand_over_program(const World& world) {
  const ProgramView* program = debugged_ ? world.process(debugged_).program() : nullptr;
  if (program == nullptr) return;
  const DebugTarget target = program->debug_target();
  if (target.processes.empty()) return;
  debugged_ = {};
  debugger_->attach(target);
}

void Stopper::hand_over_step(const Occurrence& seen, const World& world) {
  if (world.process(seen.node).program() != nullptr) {
    if (!is_boot(seen)) return;
    debugged_ = {};
    debugger_->await_program();
  } else if (!debugger_->has_handed_over()) {
    if (const std::string_view handler = handler_after(seen, world); !handler.empty())
      debugger_->break_at(handler);
  } else if (seen.what == OccurrenceKind::handled) {
    debugged_ = {};
    debugger_->end_step();
  }
}

}  // namespace ballast
