// Measures each tier of a service from the requests and answers that enter and leave it, as a
// service mesh does. So the figures mean the same for every algorithm and program.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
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
  // The counts follow only its span of time. REQUIRES a validated scenario with a workload.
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
  struct Arrival {
    NodeId node;
    ReturnPath path;
    Time at;
  };
  // Has a bit for each of 64 successive requests of a session.
  struct SeenRequests {
    std::uint64_t arrived = 0;
    std::uint64_t good = 0;
  };
  struct Tier {
    TierReport report;
    std::vector<NodeId> nodes;
    bool is_replicated = false;  // One node may answer a request that another has received.
    TierInterval present;
    HashMap<RequestId, SeenRequests> seen_requests;
    HashMap<RequestId, std::vector<Arrival>> unanswered;  // The attempts come oldest first.

    // Sets the request's bit, and returns whether that is new.
    bool mark(RequestId request, std::uint64_t SeenRequests::* bits);
  };
  struct Server {
    std::size_t tier = SIZE_MAX;
    std::uint64_t queue_length = 0;  // TierInterval::queued is their sum for a tier.
  };
  struct Transit {
    NodeId to;
    Time sent;
    // The request reaches its machine then. A busy or frozen node receives it only later, and that
    // wait is part of its latency.
    Time due;

    Time arrival(Time now) const { return std::min(due, now); }
  };

  std::vector<TierReport> finish(const World& world);
  bool has_tags(const Occurrence& request, NodeId sender, const World& world) const;
  Tier* tier_of(NodeId node);
  void read_queue(NodeId node, const World& world);
  void see_crash(Tier& tier, NodeId node);
  void track_transit(const Occurrence& seen, const World& world);
  void see_request_received(Tier& tier, const Occurrence& seen, const World& world);
  void see_answer_sent(Tier& tier, const Occurrence& seen, const World& world);

  RequestSelection selection_;
  std::vector<Tier> tiers_;
  std::vector<Server> servers_;  // The index is the node's number.
  NodeId last_active_node_;
  HashMap<std::uint64_t, Transit> in_transit_;  // The key is the number of a request's message.
};

}  // namespace ballast
