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
#include "sim/scenario/scenario.h"

namespace ballast {

class TierMeter {
 public:
  static constexpr OccurrenceMask wants =
      mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
      mask_of(OccurrenceKind::held_up) | mask_of(OccurrenceKind::dropped) |
      mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::fired);

  // REQUIRES a validated scenario with a workload.
  explicit TierMeter(const Scenario& scenario);

  // Ignores the occurrences that it does not want.
  void see(const Occurrence& seen, const World& world);
  // Ends the present interval, and looks at the queues.
  void end_interval(const World& world);
  // Ends the last interval. The workload's target comes first, and each tier after its first
  // caller.
  std::vector<TierReport> finish(const World& world);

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

  Tier* tier_of(NodeId node);
  void read_queue(NodeId node, const World& world);
  void track_transit(const Occurrence& seen);
  void see_request_received(Tier& tier, const Occurrence& seen, const World& world);
  void see_answer_sent(Tier& tier, const Occurrence& seen, const World& world);

  std::vector<Tier> tiers_;
  HashMap<NodeId, std::size_t> tier_indices_;
  HashMap<NodeId, std::uint64_t> queue_lengths_;  // TierInterval::queued is their sum for a tier.
  NodeId last_active_node_;
  std::map<std::uint64_t, Transit> in_transit_;  // The key is the number of a request's message.
  // Holds the attempts without an answer, by the tier's first node and the request, oldest first.
  std::multimap<std::pair<NodeId, RequestId>, Arrival> unanswered_;
};

}  // namespace ballast
