#include "sim/kernel/event_context.h"

namespace ballast {

namespace {

// Observers see these conditions, but the fingerprint has them only through flush times and
// `clock_set`.
bool has_no_event(const NodeCondition& what) {
  return std::holds_alternative<condition::SlowFlush>(what) ||
         std::holds_alternative<condition::Drift>(what);
}

}  // namespace

void EventContext::announce(OccurrenceKind what, NodeId id) const {
  Occurrence seen = occurrence(OccurrenceKind::impending, id, {});
  ++seen.event.value;
  seen.sentence = name_of(what);
  show(seen);
}

void EventContext::announce_condition(OccurrenceKind what, NodeId id,
                                      const NodeCondition& condition) const {
  if (!watched(OccurrenceKind::impending)) return;
  if (!has_no_event(condition)) return announce(what, id);
  Occurrence seen = occurrence(OccurrenceKind::impending, id, {});
  seen.event = {};
  seen.sentence = name_of(what);
  show(seen);
}

void EventContext::show_condition(OccurrenceKind what, NodeId id,
                                  const NodeCondition& condition) const {
  const EventId event =
      has_no_event(condition) ? EventId{} : begin_event(what, id, condition.index());
  if (!watched(what)) return;
  Occurrence seen = occurrence(what, id, event);
  seen.sentence = name_of_kind(condition);
  seen.target = std::visit([](const auto& held) { return held.target; }, condition);
  show(seen);
}

void EventContext::report_damage(NodeId id, std::uint64_t record, std::string_view how) const {
  const EventId event = begin_event(OccurrenceKind::damaged, id, record);
  if (!watched(OccurrenceKind::damaged)) return;
  Occurrence seen = occurrence(OccurrenceKind::damaged, id, event);
  seen.records = record;
  seen.sentence = how;
  show(seen);
}

void EventContext::show_log(NodeId id, EventId step, const std::vector<LogLine>& lines,
                            std::string_view state) const {
  Occurrence seen = occurrence(OccurrenceKind::logged, id, step);
  for (const LogLine& line : lines) {
    seen.sentence = line.text;
    seen.is_notable = line.is_notable;
    seen.state = line.is_notable ? state : std::string_view();
    show(seen);
  }
}

}  // namespace ballast
