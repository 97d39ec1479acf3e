#include "sim/report/outages.h"

#include <algorithm>

namespace ballast {
namespace {

std::string condition_name(const Occurrence& seen) {
  if (seen.condition == nullptr) return {};
  return std::string(link_condition_names[seen.condition->index()]);
}

}  // namespace

void OutageLog::see(const Occurrence& seen) {
  // StallEvidence lists the conditions of nodes, because observers do not see all of them.
  if (seen.what == OccurrenceKind::imposed && seen.condition == nullptr) return;
  const OccurrenceKind what = seen.what;
  if (what == OccurrenceKind::crashed || what == OccurrenceKind::paused ||
      what == OccurrenceKind::cut || what == OccurrenceKind::imposed) {
    begin(what, seen);
  }
  if (what == OccurrenceKind::booted) end(OccurrenceKind::crashed, seen);
  if (what == OccurrenceKind::resumed || what == OccurrenceKind::crashed)
    end(OccurrenceKind::paused, seen);
  if (what == OccurrenceKind::healed) end(OccurrenceKind::cut, seen);
  if (what == OccurrenceKind::lifted) end(OccurrenceKind::imposed, seen);
}

void OutageLog::begin(OccurrenceKind what, const Occurrence& seen) {
  const std::string name = condition_name(seen);
  const auto [open, is_new] =
      open_.try_emplace({what, name, seen.node, seen.peer}, outages_.size());
  if (is_new) {
    outages_.push_back({what, name, seen.node, seen.peer, seen.at});
  } else {
    ++outages_[open->second].depth;
  }
}

void OutageLog::end(OccurrenceKind what, const Occurrence& seen) {
  const auto open = open_.find({what, condition_name(seen), seen.node, seen.peer});
  if (open == open_.end()) return;
  Outage& outage = outages_[open->second];
  if (--outage.depth > 0 && seen.what != OccurrenceKind::crashed)
    return;  // a crash ends all pauses
  outage.until = seen.at;
  open_.erase(open);
}

// Of the links that broke together with the first one, describes and removes those of the node that
// has the most.
Sentence OutageLog::take_links(std::vector<const Outage*>& links) {
  const Outage& first = *links.front();
  const auto touches = [&](const Outage* link, NodeId node) {
    return link->from == first.from && link->condition == first.condition &&
           (link->node == node || link->peer == node);
  };
  int lead = 0;
  for (const Outage* link : links) lead += touches(link, first.node) - touches(link, first.peer);
  const NodeId node = lead >= 0 ? first.node : first.peer;
  std::vector<NodeId> to;
  std::vector<NodeId> from;
  for (const Outage* link : links) {
    if (!touches(link, node)) continue;
    if (link->node == node) to.push_back(link->peer);
    if (link->peer == node) from.push_back(link->node);
  }
  std::erase_if(links, [&](const Outage* link) { return touches(link, node); });
  std::stable_sort(to.begin(), to.end());
  std::stable_sort(from.begin(), from.end());
  const bool cut = first.what == OccurrenceKind::cut;
  if (cut && to == from) return {"{} has been cut off from {} since {}", node, to, first.from};
  const Sentence which = to == from     ? Sentence("of {} with {}", node, to)
                         : from.empty() ? Sentence("from {} to {}", node, to)
                         : to.empty()
                             ? Sentence("from {} to {}", from, node)
                             : Sentence("from {} to {}, and to it from {},", node, to, from);
  if (cut) return {"The links {} have been cut since {}", which, first.from};
  return {"The links {} have had the fault \"{}\" since {}", which, first.condition, first.from};
}

std::vector<Sentence> OutageLog::in_force(Time at) const {
  std::vector<Sentence> all;
  std::vector<const Outage*> cuts;
  std::vector<const Outage*> degraded;
  for (const Outage& each : outages_) {
    if (each.from > at || each.until <= at) continue;
    if (each.peer) {
      (each.what == OccurrenceKind::cut ? cuts : degraded).push_back(&each);
    } else {
      all.push_back({"{} has been {} since {}", each.node,
                     each.what == OccurrenceKind::crashed ? "down" : "paused", each.from});
    }
  }
  while (!cuts.empty()) all.push_back(take_links(cuts));
  while (!degraded.empty()) all.push_back(take_links(degraded));
  return all;
}

}  // namespace ballast
