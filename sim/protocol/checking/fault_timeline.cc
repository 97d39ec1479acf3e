#include "sim/protocol/checking/fault_timeline.h"

#include "sim/base/assert.h"

namespace ballast {

std::vector<FaultPeriod> FaultTimeline::open_periods() const {
  std::vector<FaultPeriod> open;
  for (const auto& [place, latest] : latest_) {
    if (latest.overlapping > 0) open.push_back(periods_[latest.period]);
  }
  return open;
}

bool FaultTimeline::held_since(NodeId node, NodeId peer, Time since,
                               std::string_view only_ends_of) const {
  const NodeId place = peer ? NodeId{} : node;
  for (auto at = latest_.lower_bound({place, 0, {}, false}); at != latest_.end(); ++at) {
    const FaultPeriod& period = periods_[at->second.period];
    if (period.node != place) break;
    const bool is_steady = period.is_open() && period.name == only_ends_of;
    if ((is_steady ? period.from : period.until) >= since &&
        (!peer || period.links.contains(node, peer)))
      return true;
  }
  return false;
}

const FaultPeriod* FaultTimeline::begin(const FaultPeriod& fault, Time at) {
  SIM_ASSERT(periods_.empty() || periods_.back().from <= at, "faults begin in the order of time");
  const auto [entry, is_first] =
      latest_.try_emplace({fault.node, fault.links.digest(), fault.name, fault.routed});
  Latest& latest = entry->second;
  if (latest.overlapping++ > 0) return nullptr;
  if (!is_first) periods_[latest.period].recurred = at;
  latest.period = periods_.size();
  periods_.push_back({fault.target, fault.name, fault.node, fault.links, fault.routed, at});
  return &periods_.back();
}

const FaultPeriod* FaultTimeline::end(const FaultPeriod& fault, Time at, bool all_overlapping) {
  const auto entry = latest_.find({fault.node, fault.links.digest(), fault.name, fault.routed});
  if (entry == latest_.end() || entry->second.overlapping == 0) return nullptr;
  Latest& latest = entry->second;
  latest.overlapping = all_overlapping ? 0 : latest.overlapping - 1;
  if (latest.overlapping > 0) return nullptr;
  FaultPeriod& period = periods_[latest.period];
  SIM_ASSERT(period.is_open() && period.from <= at, "a period ends once, after it began");
  period.until = at;
  return &period;
}

}  // namespace ballast
