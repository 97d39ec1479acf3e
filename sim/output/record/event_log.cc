#include "sim/output/record/event_log.h"

#include <algorithm>
#include <utility>

#include "sim/fault/following.h"
#include "sim/kernel/world.h"

namespace ballast {

EventLog::EventLog(const Scenario& scenario)
    : dialect_(scenario.dialect()),
      knows_answers_(scenario.all_have(Ability::visible_steps)),
      checks_(scenario.node_groups(), scenario.groups.size(), checks()) {
  checks_.follow_faults();
  const std::vector<Group> groups = scenario.node_groups();
  std::size_t nodes = 0;
  for (const Group& group : groups) nodes += group.nodes.size();
  group_of_.resize(nodes + 1, groups.size());
  records_.resize(nodes + 1);
  states_.resize(nodes + 1);
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (const NodeId node : groups[g].nodes) group_of_[node.value] = g;
  }
}

void EventLog::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::handled) return end_step(seen);
  notify_checks(checks_, group_of_[seen.node.value], seen, world);
  TraceRecord& logged = entries_.emplace_back(TraceRecord::of(seen, world, state_style()));
  logged.number = forgotten_ + entries_.size() - 1;
  if (seen.what == OccurrenceKind::received || seen.what == OccurrenceKind::fired)
    logged.state = seen.state;
  if (seen.fact != nullptr) {
    judge_fact(seen);
  } else if (seen.what == OccurrenceKind::sent || seen.what == OccurrenceKind::received) {
    if (const auto message = client_message(dialect_, seen, world)) {
      logged.request = message->request.id;
      logged.response = message->response;
    }
    if (seen.what == OccurrenceKind::sent) sendings_[seen.message] = logged.number;
    if (seen.payload.type == Pools::answer_type || dialect_ != nullptr) {
      logged.state = seen.state;
    }
  } else {
    keep_records(logged, seen, world);
  }
  if (entries_.size() > most) {
    const TraceRecord& oldest = entries_.front();
    if (oldest.what == OccurrenceKind::sent) sendings_.erase(oldest.message);
    entries_.pop_front();
    ++forgotten_;
  }
}

// A boot and a signal show no state before their step, so they get the last one that the node had.
void EventLog::end_step(const Occurrence& handled) {
  std::string before = std::exchange(states_[handled.node.value], std::string(handled.state));
  const TraceRecord* start = start_of(handled.cause);
  if (start == nullptr) return;
  TraceRecord& step = entries_[start->number - forgotten_];
  if (step.state.empty()) step.state = std::move(before);
  step.state_after = handled.state;
}

// A crash reports only how many records it loses. Those of a step that was still on the CPU have
// never been shown, so the crash lists fewer.
void EventLog::keep_records(TraceRecord& logged, const Occurrence& seen, const World& world) {
  const Process& process = world.process(seen.node);
  std::map<std::uint64_t, std::string>& newest = records_[seen.node.value];
  JsonWriter w(logged.json, state_style());
  if (seen.what == OccurrenceKind::booted) {
    w.raw(seen.state);
  } else if (seen.what == OccurrenceKind::persisted) {
    w.begin_array();
    for (std::uint64_t i = world.machine(seen.node).disk.written() - seen.records;
         i < world.machine(seen.node).disk.written(); ++i) {
      std::string record;
      JsonWriter one(record, state_style());
      one.begin_object().key(process.record_name(i)).begin_object();
      process.write_record(i, one);
      one.end_object().end_object();
      w.raw(record);
      newest[i] = std::move(record);
      if (newest.size() > max_records) newest.erase(newest.begin());
    }
    w.end_array();
  } else if (seen.what == OccurrenceKind::crashed) {
    const std::uint64_t durable = world.machine(seen.node).disk.durable();
    w.begin_array();
    for (const auto& [position, record] : newest) {
      if (position >= durable && position < durable + seen.records) w.raw(record);
    }
    w.end_array();
    newest.erase(newest.lower_bound(durable), newest.end());
  }
}

void EventLog::judge_fact(const Occurrence& seen) {
  const StatedFact heard{seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation};
  checks_.hear(group_of_[seen.node.value], heard);
  const Violations violations = std::exchange(checks_.violations(), {});
  for (const Violation& violation : violations.all()) {
    const bool known =
        std::any_of(first_violations_.begin(), first_violations_.end(),
                    [&](const Violation& other) { return other.property == violation.property; });
    if (!known) first_violations_.push_back(violation);
  }
}

std::vector<const TraceRecord*> EventLog::of(EventId event) const {
  std::vector<const TraceRecord*> found;
  auto at = std::lower_bound(entries_.begin(), entries_.end(), event,
                             [](const TraceRecord& m, EventId wanted) { return m.event < wanted; });
  for (; at != entries_.end() && at->event == event; ++at) found.push_back(&*at);
  return found;
}

const TraceRecord* EventLog::start_of(EventId step) const {
  for (const TraceRecord* logged : of(step)) {
    if (logged->begins_step()) return logged;
  }
  return nullptr;
}

const TraceRecord* EventLog::sending(std::uint64_t message) const {
  const auto found = sendings_.find(message);
  return found == sendings_.end() ? nullptr : &(*this)[found->second];
}

}  // namespace ballast
