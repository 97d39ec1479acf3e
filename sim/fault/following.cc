#include "sim/fault/following.h"

#include <algorithm>
#include <ranges>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/fault/act.h"
#include "sim/kernel/world.h"

namespace ballast {
namespace {

constexpr OccurrenceMask clock_occurrences = mask_of(OccurrenceKind::imposed) |
                                             mask_of(OccurrenceKind::lifted) |
                                             mask_of(OccurrenceKind::clock_set);

// Returns when the last copy of a sent message arrives, or nothing if it is lost or held up. A
// message that only waits for a crashed receiver counts as arriving at once, because the network is
// not to blame.
std::optional<Time> last_arrival(const Occurrence& seen, const World& world) {
  const Delivery& delivery = *seen.delivery;
  if (delivery.at[0] == Time::max())
    return world.is_up(seen.peer) ? std::nullopt : std::optional(seen.at);
  if (delivery.arrivals == 0) return std::nullopt;
  return *std::max_element(delivery.at.begin(), delivery.at.begin() + delivery.arrivals);
}

// Whether the checks must learn of a change to the node's clock: it boots with a drift, is set,
// freezes or thaws.
bool changes_clock(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::booted) return world.machine(seen.node).clock.drift_ppb() != 0;
  if ((clock_occurrences & mask_of(seen.what)) == 0) return false;
  return seen.what == OccurrenceKind::clock_set || seen.sentence == condition::FrozenClock::name;
}

// Without a network, no pair counts as routed.
void update_fault_timeline(FaultTimeline& timeline, const Occurrence& seen, const Network* network,
                           std::vector<FaultPeriod>& changed) {
  const auto report = [&](const FaultPeriod* period) {
    if (period != nullptr) changed.push_back(*period);
  };
  const auto begin_or_end = [&](const FaultPeriod& fault, bool begins) {
    report(begins ? timeline.begin(fault, seen.at) : timeline.end(fault, seen.at));
  };
  const auto update_routed_pairs = [&](const FaultPeriod& link, bool begins) {
    const LinkSet pairs = network != nullptr ? network->routed_over(link.links) : LinkSet();
    if (!pairs.empty())
      begin_or_end({FaultTarget::link, link.name, {}, pairs, /*routed=*/true}, begins);
  };
  const auto update_link_fault = [&](std::string_view name, bool begins) {
    const FaultPeriod link{FaultTarget::link, name, {}, *seen.links};
    const std::size_t before = changed.size();
    begin_or_end(link, begins);
    if (changed.size() > before) update_routed_pairs(link, begins);
  };
  if (is_rerouting(seen)) {
    const std::vector<FaultPeriod> open = timeline.open_periods();
    for (const FaultPeriod& each : open) {
      if (each.routed) report(timeline.end(each, seen.at, /*all_overlapping=*/true));
    }
    for (const FaultPeriod& each : open) {
      if (!each.node && !each.routed) update_routed_pairs(each, true);
    }
  }
  const auto add_instant_fault = [&](FaultTarget target) {
    for (const bool begins : {true, false})
      begin_or_end({target, name_of(seen.what), seen.node}, begins);
  };
  const FaultPeriod down{FaultTarget::crash, "down", seen.node};
  const FaultPeriod paused{FaultTarget::pause, "paused", seen.node};
  switch (seen.what) {
    case OccurrenceKind::crashed:
      report(timeline.end(paused, seen.at, /*all_overlapping=*/true));
      return begin_or_end(down, true);
    case OccurrenceKind::booted:
      return begin_or_end(down, false);
    case OccurrenceKind::paused:
    case OccurrenceKind::resumed:
      return begin_or_end(paused, seen.what == OccurrenceKind::paused);
    case OccurrenceKind::cut:
    case OccurrenceKind::healed:
      return update_link_fault("cut", seen.what == OccurrenceKind::cut);
    case OccurrenceKind::imposed:
    case OccurrenceKind::lifted: {
      const bool begins = seen.what == OccurrenceKind::imposed;
      if (seen.condition != nullptr) return update_link_fault(name_of(*seen.condition), begins);
      return begin_or_end({seen.target, seen.sentence, seen.node}, begins);
    }
    case OccurrenceKind::clock_set:
      // A step of zero means that only the drift has changed.
      if (seen.step != Duration{}) add_instant_fault(FaultTarget::clock);
      return;
    case OccurrenceKind::damaged:
      return add_instant_fault(FaultTarget::disk);
    default:
      return;
  }
}

}  // namespace

std::vector<FaultPeriod> follow_faults(FaultTimeline& timeline, const Occurrence& seen,
                                       const World& world) {
  std::vector<FaultPeriod> changed;
  if ((fault_occurrences & mask_of(seen.what)) != 0)
    update_fault_timeline(timeline, seen, &world.network(), changed);
  return changed;
}

std::vector<FaultPeriod> follow_faults(FaultTimeline& timeline, const Occurrence& seen) {
  std::vector<FaultPeriod> changed;
  update_fault_timeline(timeline, seen, nullptr, changed);
  return changed;
}

// Narrows a staggered crash to the nodes that it has reached, from the first of them on.
static void narrow_to_crashed_nodes(Crash& crash, Fault& fault) {
  std::vector<NodeId> crashed;
  for (const auto& [node, offset] : std::views::zip(nodes_of(crash.nodes), crash.offsets)) {
    if (!fault.lasts || offset < *fault.lasts) crashed.push_back(node);
  }
  crash.nodes = Selector::of(crashed);
  if (crashed.empty()) return;
  const Duration first = std::ranges::min(crash.offsets);
  fault.at += first;
  if (fault.lasts) *fault.lasts -= first;
}

std::string describe_fault(Fault fault, const NodeNames& names) {
  auto* const crash = fault.action.get_if<Crash>();
  const bool is_staggered = crash != nullptr && !crash->offsets.empty();
  if (is_staggered) narrow_to_crashed_nodes(*crash, fault);
  std::vector<std::vector<NodeId>> targets;
  for_each_selector(fault.action, [&](Selector& each) { targets.push_back(nodes_of(each)); });
  constexpr std::size_t max_named_nodes = 3;  // A longer list would swamp the sentence.
  const bool names_targets =
      targets.size() == 1 && !targets[0].empty() && targets[0].size() <= max_named_nodes;
  std::string place = names_targets ? Sentence(" of {}", targets[0]).brief(names) : "";
  if (is_staggered && targets[0].size() != 1)
    place += targets[0].empty() ? " of no node" : " one by one, beginning";
  if (const auto* stop = fault.action.get_if<GracefulStop>(); stop && !stop->version.empty())
    place += formatted(" (back as {})", in_quotes(stop->version));
  if (const auto* link = fault.action.get_if<LinkDown>())
    place = formatted(" between {} and {}", in_quotes(link->between.at(0)),
                      in_quotes(link->between.at(1)));
  return formatted("{}{} at {}{}{}", name_of(fault.action), place, to_brief_text(fault.at),
                   fault.lasts ? " for " + rounded(*fault.lasts) : "",
                   crash != nullptr && crash->refuse ? ", refusing" : "");
}

OccurrenceMask occurrences_wanted_by(const Checks& checks) {
  return clock_occurrences | mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted) |
         (checks.follows_faults() ? fault_occurrences : 0) |
         (checks.message_watchers().empty()
              ? 0
              : mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::held_up));
}

void notify_checks(Checks& checks, std::size_t group, const Occurrence& seen, const World& world) {
  checks.guarded({nullptr, seen.event, seen.cause, seen.at, seen.node, seen.incarnation}, [&] {
    if (seen.what == OccurrenceKind::sent) {
      for (FactListener* watcher : checks.message_watchers()) {
        watcher->sent(seen.node, seen.peer, seen.at, last_arrival(seen, world));
      }
      return;
    }
    if (seen.what == OccurrenceKind::held_up) {
      if (!world.is_up(seen.peer)) return;
      for (FactListener* watcher : checks.message_watchers())
        watcher->held_up(seen.node, seen.peer, seen.at);
      return;
    }
    if (checks.follows_faults()) {
      for (const FaultPeriod& period : follow_faults(checks.faults(), seen, world))
        checks.fault_changed(period, seen.at);
    }
    if (seen.what == OccurrenceKind::crashed) checks.crashed(group, seen.node, seen.at);
    if (changes_clock(seen, world)) {
      checks.clock_changed(group, seen.node,
                           {seen.at, seen.step, world.machine(seen.node).clock.drift_ppb(),
                            world.machine(seen.node).has_frozen_clock()});
    }
  });
}

}  // namespace ballast
