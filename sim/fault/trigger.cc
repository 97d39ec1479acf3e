#include "sim/fault/trigger.h"

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Whether the occurrence is a step whose last record writes to a file with this end of its path.
bool writes_file(const Occurrence& seen, const World& world, std::string_view pattern) {
  if (seen.what != OccurrenceKind::persisted) return false;
  const std::string_view path =
      world.process(seen.node).written_file(world.machine(seen.node).disk.written() - 1);
  if (pattern.starts_with('/')) pattern.remove_prefix(1);
  return !path.empty() && matches_wildcards(formatted("*/{}", pattern), formatted("/{}", path));
}

}  // namespace

bool selects(const Selector& selector, NodeId node, const std::vector<Group>& groups,
             const RoleTracker& roles) {
  for (const Selector::Part& part : selector.parts) {
    if (part.node) {
      if (part.node == node) return true;
    } else if (part.group.empty()) {
      const std::vector<NodeId>& members = roles.scope_of(part, groups);
      // The nodes of a group, unlike those of a zone, are consecutive.
      const bool is_member = members.front() <= node && node <= members.back();
      if (is_member && roles.has_role(part.role, node, members)) return true;
    } else {
      for (const Group& group : groups) {
        if (group.name == part.group && std::ranges::binary_search(group.nodes, node)) return true;
      }
    }
  }
  return false;
}

OccurrenceMask Trigger::occurrences() const {
  switch (when_.what) {
    case TriggerEvent::booted:
      return mask_of(OccurrenceKind::booted);
    case TriggerEvent::received:
      return mask_of(OccurrenceKind::received);
    case TriggerEvent::fired:
      return mask_of(OccurrenceKind::fired);
    case TriggerEvent::persisted:
      return mask_of(OccurrenceKind::persisted);
    case TriggerEvent::stated:
      return mask_of(OccurrenceKind::stated);
    case TriggerEvent::sent:
      return mask_of(OccurrenceKind::sent);
    case TriggerEvent::dropped:
      return mask_of(OccurrenceKind::dropped);
    case TriggerEvent::flushed:
      return mask_of(OccurrenceKind::flushed);
    case TriggerEvent::crashed:
      return mask_of(OccurrenceKind::crashed);
    case TriggerEvent::any:
      return mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::received) |
             mask_of(OccurrenceKind::fired) | mask_of(OccurrenceKind::persisted) |
             mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::sent);
    case TriggerEvent::uncommitted:
    case TriggerEvent::leaderless:
    case TriggerEvent::two_leaders:
    case TriggerEvent::candidates:
      return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed);
  }
  return 0;
}

FactSet Trigger::facts() const {
  return awaits_event() && !when_.node ? FactSet{} : RoleTracker::all_role_facts();
}

bool Trigger::see(const Occurrence& seen, const World& world, const std::vector<Group>& groups,
                  const RoleTracker& roles) {
  if (seen.at < armed_from_ || (watched_occurrences_ & mask_of(seen.what)) == 0) return false;
  if (awaits_event()) {
    if (seen.what == OccurrenceKind::stated && seen.fact == nullptr) return false;
    if (!when_.of.empty() && subject_name(seen, world) != when_.of &&
        !writes_file(seen, world, when_.of))
      return false;
    if (when_.node && !selects(*when_.node, seen.node, groups, roles)) return false;
  } else {
    const bool held_before = state_held_;
    state_held_ = state_holds(groups[roles.leader_group()].nodes, roles);
    if (held_before || !state_held_) return false;
  }
  ++match_count_;
  return when_.repeated ? match_count_ % when_.nth == 0 : match_count_ == when_.nth;
}

bool Trigger::state_holds(const std::vector<NodeId>& members, const RoleTracker& roles) const {
  const NodeId leader = roles.leader(members);
  const auto count_members = [&](auto&& is) {
    return std::count_if(members.begin(), members.end(), is);
  };
  switch (when_.what) {
    case TriggerEvent::uncommitted:
      return leader && roles.log_length(leader) > roles.commit_index(leader);
    case TriggerEvent::leaderless:
      return !leader;
    case TriggerEvent::two_leaders:
      return count_members([&](NodeId node) { return roles.leads(node); }) >= 2;
    case TriggerEvent::candidates:
      return count_members([&](NodeId node) { return roles.is_candidate(node); }) >= 2;
    case TriggerEvent::booted:
    case TriggerEvent::received:
    case TriggerEvent::fired:
    case TriggerEvent::persisted:
    case TriggerEvent::stated:
    case TriggerEvent::sent:
    case TriggerEvent::dropped:
    case TriggerEvent::flushed:
    case TriggerEvent::crashed:
    case TriggerEvent::any:
      break;
  }
  return false;
}

// The name of the event's message, timer, record or fact, for comparison with `of`.
std::string_view Trigger::subject_name(const Occurrence& seen, const World& world) const {
  switch (when_.what) {
    case TriggerEvent::received:
    case TriggerEvent::sent:
    case TriggerEvent::dropped:
      return world.pools()[seen.payload].message_name(seen.payload.slot);
    case TriggerEvent::fired:
      return world.process(seen.node).timer_name(seen.timer);
    case TriggerEvent::persisted:
      return world.process(seen.node).record_name(world.machine(seen.node).disk.written() - 1);
    case TriggerEvent::stated:
      return seen.fact->name();
    case TriggerEvent::booted:
    case TriggerEvent::flushed:
    case TriggerEvent::crashed:
    case TriggerEvent::any:
    case TriggerEvent::uncommitted:
    case TriggerEvent::leaderless:
    case TriggerEvent::two_leaders:
    case TriggerEvent::candidates:
      break;
  }
  return {};
}

}  // namespace ballast
