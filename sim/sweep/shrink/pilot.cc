#include "sim/sweep/shrink/pilot.h"

#include <algorithm>
#include <ranges>

#include "sim/kernel/stream.h"
#include "sim/protocol/user_event.h"

namespace ballast::shrinking {

Pilot::Pilot(const Scenario& scenario, Time request_at, std::optional<SubjectEvent> subject)
    : server_count_(scenario.server_count()),
      request_at_(request_at),
      subject_(std::move(subject)) {}

OccurrenceMask Pilot::wants() const {
  return mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
         mask_of(OccurrenceKind::flushed) | mask_of(OccurrenceKind::stated);
}

void Pilot::see(const Occurrence& seen, const World& world) {
  if (seen.at < request_at_) return;
  if (seen.what == OccurrenceKind::stated) {
    if (user_event_of(*seen.fact) != nullptr || seen.fact->is<Invoked>() ||
        seen.fact->is<Returned>())
      events_.push_back({std::string(seen.fact->name()), {seen.node, seen.at}});
  } else if (seen.what == OccurrenceKind::flushed) {
    steps_.push_back({seen.node, seen.at + 1_ns});
  } else if (seen.what == OccurrenceKind::sent) {
    const auto* segment = payload_as<StreamSegment>(world.pools(), seen.payload);
    if (segment != nullptr && segment->kind == SegmentKind::Data) sent_at_[seen.message] = seen.at;
  } else if (seen.node.value <= server_count_ && sent_at_.contains(seen.message)) {
    steps_.push_back({seen.node, sent_at_.at(seen.message) + 1_ns});
  }
}

void Pilot::line(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (!line.invocation && op.invoked >= request_at_ && !answer_)
    answer_ = {op.server ? op.server : op.client, op.returned};
}

const Pilot::Event* Pilot::first_event(const std::string& name) const {
  const auto found = std::ranges::find(events_, name, &Event::name);
  return found == events_.end() ? nullptr : &*found;
}

WeakSpot Pilot::subject_spot() const {
  return subject_ ? first_event(subject_->name)->spot : *answer_;
}

std::optional<Time> Pilot::subject_at() const {
  if (!subject_) return answer_.transform([](const WeakSpot& spot) { return spot.at; });
  const Event* event = first_event(subject_->name);
  return event == nullptr ? std::nullopt : std::optional(event->spot.at);
}

// An event that must come is harmed before it has, best at the node that is to state it. Anything
// else is harmed right after it has happened: an answer may be undone, or an event repeated.
std::vector<WeakSpot> Pilot::weak_spots() const {
  const Event* awaited = subject_ ? first_event(subject_->awaited) : nullptr;
  const WeakSpot subject = subject_spot();
  const WeakSpot goal = awaited != nullptr ? awaited->spot : subject;
  std::vector<WeakSpot> earlier;
  for (const WeakSpot& each : steps_ | std::views::reverse) {
    if (each.at <= goal.at + 1_ns) earlier.push_back(each);
  }
  constexpr std::size_t spots_at_goal = 2;
  std::vector<WeakSpot> spots;
  for (const WeakSpot& each : earlier) {
    if (awaited != nullptr && each.node == goal.node && spots.size() < spots_at_goal)
      spots.push_back(each);
  }
  spots.push_back({subject.node, subject.at + 1_ns});
  // One spot for each node comes before any further ones.
  for (const bool wants_new_node : {true, false}) {
    for (const WeakSpot& each : earlier) {
      const auto is_taken = [&](const WeakSpot& spot) {
        return spot.node == each.node && (wants_new_node || spot.at == each.at);
      };
      if (std::ranges::none_of(spots, is_taken)) spots.push_back(each);
    }
  }
  return spots;
}

void Pilot::tie_to_event(std::vector<Fault>& faults) const {
  if (faults.empty()) return;
  const Time first = std::ranges::min(faults, {}, &Fault::at).at;
  const auto end =
      std::ranges::lower_bound(events_, first, {}, [](const Event& each) { return each.spot.at; });
  if (end == events_.begin()) return;
  const Event& last = *std::prev(end);
  const auto nth = std::ranges::count(events_.begin(), end, last.name, &Event::name);
  for (Fault& fault : faults) {
    fault.when = When{TriggerEvent::stated, last.name, {}, static_cast<std::uint64_t>(nth)};
    fault.delay = fault.at - last.spot.at;
    fault.at = request_at_;
  }
}

}  // namespace ballast::shrinking
