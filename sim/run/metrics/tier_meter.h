// Measures each tier of a service from the requests and answers that enter and leave it, as a
// service mesh does. So the figures mean the same for every algorithm and program.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/base/hash_map.h"
#include "sim/kernel/world.h"
#include "sim/run/metrics/tier_report.h"
#include "sim/run/run_listener.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/selection.h"

namespace ballast {

class TierMeter final : public RunListener {
 public:
  // The selection picks attempts by their operation, their sender, and the time of their arrival.
  // Only the latencies are valid then. REQUIRES a validated scenario with a workload.
  explicit TierMeter(const Scenario& scenario, RequestSelection selection = {});

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
           mask_of(OccurrenceKind::held_up) | mask_of(OccurrenceKind::dropped) |
           mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::fired);
  }
  void see(const Occurrence& seen, const World& world) override;
  // Ends the present interval, and looks at the queues.
  void end_interval(const World& world);
  // The workload's target comes first, and each tier after its first caller.
  std::vector<TierReport> reports(const World& world) const {
    return TierMeter(*this).finish(world);
  }

 private:
  struct Tier {
    TierReport report;
    std::vector<NodeId> nodes;
    bool is_replicated = false;  // One node may answer a request that another has received.
    TierInterval present;
    // Says for each request that has arrived whether it has counted as good.
    HashMap<RequestId, bool> seen_requests;
  };
  struct Arrival {
    NodeId node;
    ReturnPath path;
    Time at;
  };
  struct Transit {
    NodeId to;
    Time sent;
    // The request reaches its machine then. A busy or frozen node receives it only later, and that
    // wait is part of its latency.
    Time due;
  };

  std::vector<TierReport> finish(const World& world);
  bool selects(const Occurrence& request, NodeId sender, const World& world) const;
  Tier* tier_of(NodeId node);
  void read_queue(NodeId node, const World& world);
  void track_transit(const Occurrence& seen, const World& world);
  void see_request_received(Tier& tier, const Occurrence& seen, const World& world);
  void see_answer_sent(Tier& tier, const Occurrence& seen, const World& world);

  RequestSelection selection_;
  std::vector<Tier> tiers_;
  HashMap<NodeId, std::size_t> tier_indices_;
  HashMap<NodeId, std::uint64_t> queue_lengths_;  // TierInterval::queued is their sum for a tier.
  NodeId last_active_node_;
  std::map<std::uint64_t, Transit> in_transit_;  // The key is the number of a request's message.
  // Holds the attempts without an answer, by the tier's first node and the request, oldest first.
  std::multimap<std::pair<NodeId, RequestId>, Arrival> unanswered_;
};

}  // namespace ballast
