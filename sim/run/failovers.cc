#include "sim/run/failovers.h"

#include <algorithm>

namespace ballast {

void Failovers::elected(std::size_t group, NodeId node, Term term, Time stood, Time at) {
  Leader& leader = leaders_[group];
  if (term < leader.term && !leader.lost) return;  // the votes of an old term came late
  if (leader.node && leader.node != node) left_office(group, leader.node, stood);
  if (leader.lost) complete_.push_back({{*leader.lost, at}, leader.node});
  leader = {node, term, at};
}

void Failovers::left_office(std::size_t group, NodeId node, Time at) {
  Leader& leader = leaders_[group];
  if (leader.node != node || leader.lost) return;
  // The periods are ordered by their start, and the latest fault is the likeliest cause.
  std::optional<Time> silenced, hindered;
  std::optional<LinkSet> intact;  // the leader's links that no earlier fault has cut
  for (const FaultPeriod& each : faults_.periods()) {
    if (each.from > at || each.until < leader.worked || !each.touches(node)) continue;
    bool silences = each.target == FaultTarget::pause || each.target == FaultTarget::crash;
    if (each.name == "cut" && each.until >= at) {
      if (!intact) intact = LinkSet::between(node, NodeSet::first(1U << 31));
      silences = intact->intersects(each.links);
      intact = *intact - each.links;
    }
    if (silences && each.until >= at) silenced = each.from;
    if (each.until > leader.worked)
      hindered = std::max(each.from, clients_.waiting_since().value_or(at));
  }
  leader.lost = std::min(std::max(leader.worked, silenced.value_or(hindered.value_or(at))), at);
}

std::vector<Failover> Failovers::until(Time now) const {
  std::vector<Failover> all = complete_;
  for (const Leader& leader : leaders_) {
    if (leader.lost) all.push_back({{*leader.lost, now}, leader.node, /*is_complete=*/false});
  }
  return all;
}

}  // namespace ballast
