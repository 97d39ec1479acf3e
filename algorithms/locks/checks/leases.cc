#include "algorithms/locks/checks/leases.h"

#include <algorithm>
#include <limits>

namespace ballast::locks {

void Leases::subscribe(Subscriptions& to) { to.subscribe<LeaseRequested>(this); }

void Leases::on(const LeaseRequested& request, const StatedFact& heard) {
  terms_[heard.node] = {request, heard.node, heard.at};
}

void Leases::clock_changed(NodeId node, const ClockChange& change) {
  changes_.push_back({change, node});
}

const Leases::Terms& Leases::of(NodeId client) { return terms_[client]; }

[[gnu::cold]] Leases::Rates Leases::rates(NodeId node, Time since) const {
  constexpr std::int64_t infinite = std::numeric_limits<std::int64_t>::max();
  Rates seen{true_rate, true_rate};
  for (const Changed& change : changes_) {
    if (change.node != node) continue;
    const std::int64_t rate = true_rate + change.drift_ppb;
    const Rates next = change.stopped ? Rates{0, infinite} : Rates{rate, rate};
    if (change.at < since) {
      seen = next;
    } else {
      seen.slowest = change.jump < Duration{} ? 0 : std::min(seen.slowest, next.slowest);
      seen.fastest = change.jump > Duration{} ? infinite : std::max(seen.fastest, next.fastest);
    }
  }
  return seen;
}

bool Leases::excused(const Terms& lease) const {
  if (!lease.excuse_clock_faults) return false;
  const std::int64_t slowest = rates(lease.client, lease.since).slowest;
  for (NodeId server = lease.first_server; server <= lease.last_server; ++server.value) {
    if (falls_behind(slowest, rates(server, lease.since).fastest, lease.max_drift)) return true;
  }
  return false;
}

bool Leases::ran_fast(NodeId node, Time since, Ratio max_drift) const {
  return falls_behind(true_rate, rates(node, since).fastest, max_drift);
}

}  // namespace ballast::locks
