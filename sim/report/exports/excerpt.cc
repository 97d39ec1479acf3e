#include "sim/report/exports/excerpt.h"

#include <algorithm>
#include <utility>

#include "sim/report/divergence.h"

namespace ballast {
namespace {

std::string imposed_name(const Occurrence& seen) {
  return std::string(seen.condition == nullptr ? seen.sentence : name_of(*seen.condition));
}

}  // namespace

std::size_t Excerpt::end_of_step(std::size_t first) const {
  std::size_t end = first;
  while (end < records.size() && records[end].event == records[first].event &&
         records[end].node == records[first].node) {
    ++end;
  }
  return end;
}

ExcerptRecorder::ExcerptRecorder(const Scenario& scenario, ExcerptOptions options)
    : options_(std::move(options)), excerpt_{Names(scenario)} {}

void ExcerptRecorder::begin(const Scenario&, const World& world) {
  world_ = &world;
  excerpt_.nodes = world.node_count();
  ++pass_;
  if (last_ - first_ <= options_.limit) return;
  excerpt_.beyond_limit = last_ - first_ - options_.limit;
  if (!options_.keeps_first) first_ += excerpt_.beyond_limit;
  last_ = first_ + options_.limit;
}

bool ExcerptRecorder::matches(const Occurrence& seen) const {
  if ((options_.occurrences & mask_of(seen.what)) == 0) return false;
  if (options_.nodes.empty()) return true;
  // A loss, or a fault of a link, concerns both ends but has only one record.
  const bool of_both = seen.what != OccurrenceKind::sent && seen.what != OccurrenceKind::received;
  for (const NodeId node : options_.nodes) {
    if (node == seen.node || (of_both && node == seen.peer)) return true;
  }
  return false;
}

void ExcerptRecorder::see(const Occurrence& seen, const World&) {
  if (pass_ == 1) {
    if (!matches(seen)) return;
    first_ += seen.at.ns < options_.from.ns;
    last_ += seen.at.ns <= options_.until.ns;
    return;
  }
  if (next_ > last_) return;
  note_state();
  if (next_ < last_) note_periods(seen);
  if (!matches(seen)) return;
  if (next_ + 1 == first_) excerpt_.earlier = seen.at;
  if (next_ == last_) excerpt_.later = seen.at;
  if (next_ >= first_ && next_ < last_) keep(seen);
  ++next_;
}

void ExcerptRecorder::keep(const Occurrence& seen) {
  Excerpt::Record record{seen.what, seen.event, seen.cause,  seen.at,
                         seen.node, seen.peer,  seen.message};
  record.text = occurrence_in_words(seen, *world_, excerpt_.names);
  if (seen.passage != nullptr) record.arrivals = seen.passage->arrivals;
  JsonWriter w(record.fields);
  if (seen.what == OccurrenceKind::stated) {
    record.name = seen.fact->name();
    seen.fact->kind().write(w, *seen.fact);
  } else if (seen.message != 0) {
    const AnyPool& pool = world_->pools()[seen.payload];
    record.name = pool.message_name(seen.payload.slot);
    pool.write_members(seen.payload.slot, w.begin_object());
    w.end_object();
  } else if (seen.what == OccurrenceKind::fired) {
    record.name = world_->process(seen.node).timer_name(seen.timer);
  } else if (seen.what == OccurrenceKind::imposed || seen.what == OccurrenceKind::lifted) {
    record.name = imposed_name(seen);
  }
  excerpt_.records.push_back(std::move(record));
  awaits_state_ = seen.what == OccurrenceKind::received || seen.what == OccurrenceKind::fired ||
                  seen.what == OccurrenceKind::booted;
}

// A step is announced before its handler runs, so its result is read at the next opportunity.
void ExcerptRecorder::note_state() {
  if (!awaits_state_) return;
  awaits_state_ = false;
  Excerpt::Record& step = excerpt_.records.back();
  if (!world_->is_up(step.node)) return;
  JsonWriter w(step.state);
  world_->process(step.node).write_state(w.begin_object());
  w.end_object();
}

// Returns the open period of that name, or one of depth 0 that may begin now.
Excerpt::Period& ExcerptRecorder::period(const Occurrence& seen, Excerpt::Period::Kind kind,
                                         std::string name) {
  if (seen.peer != NodeId{}) name += " to " + excerpt_.names.of(seen.peer);
  std::vector<Excerpt::Period>& all = excerpt_.periods;
  std::size_t& index =
      latest_.try_emplace(to_text(seen.node) + " " + name, all.size()).first->second;
  if (index < all.size() && all[index].depth > 0) return all[index];
  // A period that ended before the excerpt gives up its place.
  if (index == all.size() || all[index].last > 0) {
    index = all.size();
    all.emplace_back();
  }
  return all[index] = {kind, seen.node, name, excerpt_.records.size(), 0, seen.at, seen.at};
}

void ExcerptRecorder::set_depth(Excerpt::Period& open, std::uint32_t depth, Time at) {
  if (open.depth > 0) open.last = excerpt_.records.size();
  open.depth = depth;
  open.to = at;
}

void ExcerptRecorder::note_periods(const Occurrence& seen) {
  using enum Excerpt::Period::Kind;
  switch (seen.what) {
    case OccurrenceKind::cut:
    case OccurrenceKind::healed:
    case OccurrenceKind::imposed:
    case OccurrenceKind::lifted: {
      const bool of_cut = seen.what == OccurrenceKind::cut || seen.what == OccurrenceKind::healed;
      const bool begins = seen.what == OccurrenceKind::cut || seen.what == OccurrenceKind::imposed;
      Excerpt::Period& open = period(seen, condition, of_cut ? "cut" : imposed_name(seen));
      if (begins || open.depth > 0)
        set_depth(open, begins ? open.depth + 1 : open.depth - 1, seen.at);
      return;
    }
    case OccurrenceKind::stated:
      if (!seen.fact->is<Elected>() && !seen.fact->is<SteppedDown>()) return;
      roles_.hear({seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.life});
      break;
    case OccurrenceKind::crashed:
      roles_.crashed(seen.node);
      break;
    case OccurrenceKind::booted:
    case OccurrenceKind::paused:
    case OccurrenceKind::resumed:
      break;
    default:
      return;
  }
  set_depth(period(seen, leader, "leader"), roles_.leads(seen.node), seen.at);
  set_depth(period(seen, paused, "paused"), world_->is_paused(seen.node), seen.at);
  set_depth(period(seen, down, "down"), !world_->is_up(seen.node), seen.at);
}

// A slow disk leaves no record, so its periods come from the fault.
void ExcerptRecorder::add_slow_disk(const Fault& fault) {
  const SlowDisk* slow = fault.action.get_if<SlowDisk>();
  if (slow == nullptr) return;
  const Time end = saturating_add(fault.at, fault.lasts.value_or(Duration::max()));
  Excerpt::Period slowed{Excerpt::Period::Kind::slow_disk, {}, "slow_disk", 0, 0, fault.at, end};
  for (const Excerpt::Record& record : excerpt_.records) {
    slowed.first += record.at.ns < fault.at.ns;
    slowed.last += record.at.ns < end.ns;
  }
  if (slowed.last > 0) slowed.to = std::min(end, excerpt_.records.back().at);
  for (const Selector::Part& part : slow->nodes.parts) {
    slowed.node = part.node;
    excerpt_.periods.push_back(slowed);
  }
}

Excerpt ExcerptRecorder::take(RunOutcome outcome) {
  for (const FiredFault& each : outcome.faults) {
    if (each.fired) add_slow_disk(each.fault);
  }
  std::vector<Excerpt::Period> all;
  all.swap(excerpt_.periods);
  if (excerpt_.records.empty()) all.clear();
  for (Excerpt::Period& each : all) {
    if (each.depth > 0)
      set_depth(
          each, 0,
          excerpt_.later ? excerpt_.records.back().at : std::min(outcome.ended, options_.until));
    each.from = std::max(each.from, excerpt_.records.front().at);
    if (each.first < each.last) excerpt_.periods.push_back(std::move(each));
  }
  excerpt_.outcome = std::move(outcome);
  return std::move(excerpt_);
}

}  // namespace ballast
