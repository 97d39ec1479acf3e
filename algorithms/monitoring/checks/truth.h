// Tracks the faults that really happened, for comparison with what monitors report.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "algorithms/monitoring/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/world_watcher.h"

namespace ballast::monitoring {

class Truth final : public FactListener, public WorldWatcher {
 public:
  struct Episode {
    FaultClass fault;
    NodeId node;
    NodeId peer;  // the receiving end of a link
    Time began;
    Time ended = Time::max();
    Time recurred = Time::max();  // when such a fault next began at the same place
  };

  explicit Truth(std::span<const Group> groups);
  void subscribe(Subscriptions& to) override;

  // In the order of their beginnings.
  const std::vector<Episode>& episodes() const { return episodes_; }
  // All monitors and pagers.
  const std::vector<NodeId>& alerting() const { return alerting_; }
  // Whether these nodes and the links between them have had no fault and no loss since then.
  bool calm(const std::vector<NodeId>& nodes, Time since) const;
  // The longest delay so far on a calm link between monitors and pagers.
  Duration slowest() const { return slowest_; }
  // Whether the node's clock has always run within 10% of the true rate, without a jump.
  bool keeps_time(NodeId node) const;

  void crashed(NodeId node, Time at) override;
  void clock_changed(NodeId node, const ClockChange& change) override;
  void booted(NodeId node, Time at) override;
  void paused(NodeId node, bool begins, Time at) override;
  void node_fault(NodeId node, bool begins, Time at) override;
  void link_fault(NodeId from, NodeId to, bool begins, Time at) override;
  void sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) override;

 private:
  // A node or a directed link. The lists hold indices of episodes.
  struct Place {
    std::vector<std::size_t> open;
    std::vector<std::size_t> ended;  // and not yet recurred
    Time disturbed_until = {std::numeric_limits<std::int64_t>::min()};
  };

  // Returns false if there was nothing to change.
  bool change(const Episode& episode, bool begins);

  std::vector<NodeId> alerting_;
  std::vector<NodeId> wrong_clocks_;
  std::vector<Episode> episodes_;
  std::map<std::pair<NodeId, NodeId>, Place> places_;
  Duration slowest_;
};

}  // namespace ballast::monitoring
