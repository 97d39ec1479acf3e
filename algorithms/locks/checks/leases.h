// The tracker that knows each client's lease, and whether the clocks have kept its bound.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/locks/facts.h"
#include "sim/base/flat_map.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::locks {

class Leases final : public FactListener {
 public:
  struct Terms : LeaseRequested {
    NodeId client;
    Time since;
  };

  void subscribe(Subscriptions& to) override;
  void on(const LeaseRequested& request, const StatedFact& heard);
  void clock_changed(NodeId node, const ClockChange& change) override;

  // The latest lease that the client has asked for.
  const Terms& of(NodeId client);
  // Whether the lease promises nothing: since the request, the slowest rate of the client's clock
  // is more than max_drift below the fastest rate of a server's. A jump counts as an infinite rate.
  bool excused(const Terms& lease) const;
  // Whether a wait of the node may have been too short by more than max_drift.
  bool ran_fast(NodeId node, Time since, Ratio max_drift) const;

 private:
  struct Changed : ClockChange {
    NodeId node;
  };
  // In parts per billion.
  struct Rates {
    std::int64_t slowest = 0;
    std::int64_t fastest = 0;
  };
  Rates rates(NodeId node, Time since) const;

  FlatMap<NodeId, Terms> terms_;  // a change of a cell may name any number as a client
  std::vector<Changed> changes_;
};

}  // namespace ballast::locks
