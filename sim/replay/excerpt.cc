#include "sim/replay/excerpt.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/fault/following.h"

namespace ballast {
namespace {

Excerpt::Period::Kind kind_of(const FaultPeriod& fault) {
  using enum Excerpt::Period::Kind;
  if (fault.target == FaultTarget::crash) return down;
  if (fault.target == FaultTarget::pause) return paused;
  return fault.name == ballast::condition::SlowFlush::name ? slow_disk
                                                           : Excerpt::Period::Kind::condition;
}

}  // namespace

std::size_t Excerpt::end_of_step(std::size_t first) const {
  std::size_t end = first;
  while (end < records.size() && records[end].event == records[first].event &&
         records[end].node == records[first].node && records[end].at == records[first].at) {
    ++end;
  }
  return end;
}

ExcerptRecorder::ExcerptRecorder(const Scenario& scenario, ExcerptOptions options)
    : options_(std::move(options)), excerpt_{Names(scenario)} {}

void ExcerptRecorder::begin(const Scenario&, const World& world) {
  world_ = &world;
  excerpt_.nodes = world.node_count();
  begin_pass();
}

void ExcerptRecorder::read(const StoredTrace& trace) {
  excerpt_.nodes = trace.node_count();
  while (pass_ < 2) {
    begin_pass();
    trace.for_each([&](const StoredRecord& record) {
      if (record.seen.what != OccurrenceKind::handled && selects(record.seen))
        excerpt_.records.push_back(record.worded(excerpt_.names));
    });
  }
}

void ExcerptRecorder::begin_pass() {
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
    if (node == seen.node || (of_both && node == seen.peer) ||
        (seen.links != nullptr && seen.links->touches(node)))
      return true;
  }
  return false;
}

bool ExcerptRecorder::selects(const Occurrence& seen) {
  if (pass_ == 1) {
    if (!matches(seen)) return false;
    first_ += seen.at.ns < options_.from.ns;
    last_ += seen.at.ns <= options_.until.ns;
    return false;
  }
  if (next_ > last_) return false;
  note_state();
  if (next_ < last_) note_periods(seen);
  if (!matches(seen)) return false;
  const std::uint64_t number = next_++;
  if (number + 1 == first_) excerpt_.earlier = seen.at;
  if (number == last_) excerpt_.later = seen.at;
  return number >= first_ && number < last_;
}

void ExcerptRecorder::see(const Occurrence& seen, const World&) {
  if (!selects(seen)) return;
  TraceRecord record = TraceRecord::of(seen, *world_);
  record.text = occurrence_text(seen, *world_, excerpt_.names);
  if (JsonWriter w(record.json); seen.fact != nullptr) seen.fact->kind().write(w, *seen.fact);
  excerpt_.records.push_back(std::move(record));
  awaits_state_ = seen.what == OccurrenceKind::received || seen.what == OccurrenceKind::fired ||
                  seen.what == OccurrenceKind::booted;
}

// A step is announced before its handler runs, so its result is read at the next opportunity.
void ExcerptRecorder::note_state() {
  if (!awaits_state_) return;
  awaits_state_ = false;
  TraceRecord& step = excerpt_.records.back();
  if (!world_->is_up(step.node)) return;
  JsonWriter w(step.state);
  world_->process(step.node).write_state(w.begin_object());
  w.end_object();
}

void ExcerptRecorder::set_period(Excerpt::Period::Kind kind, NodeId node, std::string name,
                                 bool holds, Time at) {
  std::vector<Excerpt::Period>& all = excerpt_.periods;
  constexpr std::size_t none = ~std::size_t{0};
  std::size_t& index = latest_.try_emplace(to_text(node) + " " + name, none).first->second;
  const bool is_open = index != none && all[index].is_open;
  if (is_open && !holds) close(all[index], at);
  if (is_open || !holds) return;
  // A period that ended before the excerpt gives up its place.
  if (index == none || all[index].last > 0) {
    index = all.size();
    all.emplace_back();
  }
  all[index] = {kind, node, std::move(name), excerpt_.records.size(), 0, at, at};
}

void ExcerptRecorder::close(Excerpt::Period& period, Time at) const {
  period.last = excerpt_.records.size();
  period.to = at;
  period.is_open = false;
}

// Each link has a period of its own, unless the fault has too many.
void ExcerptRecorder::note_links(const FaultPeriod& fault, Time at) {
  constexpr std::uint32_t max_peers = 16;
  const std::vector<FaultPeriod> open = faults_.open_periods();
  const auto set = [&](NodeId node, NodeId peer, const std::string& label) {
    const bool holds = std::ranges::any_of(open, [&](const FaultPeriod& each) {
      return each.name == fault.name && each.links.contains(node, peer);
    });
    set_period(kind_of(fault), node, formatted("{} to {}", fault.name, label),
               peer ? holds : fault.is_open(), at);
  };
  for (const LinkBlock& block : fault.links.blocks()) {
    const std::vector<NodeId> peers = block.to.nodes();
    for (const NodeId node : block.from.nodes()) {
      if (peers.size() > max_peers) {
        set(node, {}, counted(peers.size(), "node"));
      } else {
        for (const NodeId peer : peers) set(node, peer, excerpt_.names.of(peer));
      }
    }
  }
}

void ExcerptRecorder::note_periods(const Occurrence& seen) {
  for (const FaultPeriod& fault : follow_faults(faults_, seen)) {
    const Excerpt::Period::Kind kind = kind_of(fault);
    const std::string name(kind == Excerpt::Period::Kind::slow_disk ? "slow_disk" : fault.name);
    if (fault.node) set_period(kind, fault.node, name, fault.is_open(), seen.at);
    if (!fault.node) note_links(fault, seen.at);
  }
  if (seen.what == OccurrenceKind::crashed) {
    leaders_.crashed(seen.node, seen.at);
  } else if (seen.fact != nullptr && (seen.fact->is<Elected>() || seen.fact->is<SteppedDown>())) {
    leaders_.hear({seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation});
  } else {
    return;
  }
  set_period(Excerpt::Period::Kind::leader, seen.node, "leader",
             leaders_.tenure_of(seen.node) != nullptr, seen.at);
}

Excerpt ExcerptRecorder::take(RunOutcome outcome) {
  std::vector<Excerpt::Period> all;
  all.swap(excerpt_.periods);
  if (excerpt_.records.empty()) all.clear();
  for (Excerpt::Period& each : all) {
    if (each.is_open) {
      close(each,
            excerpt_.later ? excerpt_.records.back().at : std::min(outcome.ended, options_.until));
    }
    each.from = std::max(each.from, excerpt_.records.front().at);
    if (each.first < each.last) excerpt_.periods.push_back(std::move(each));
  }
  excerpt_.outcome = std::move(outcome);
  return std::move(excerpt_);
}

}  // namespace ballast
