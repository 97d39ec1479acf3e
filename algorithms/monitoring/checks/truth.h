// Tracks whether monitors and pagers can do their work: their faults, their links and their clocks.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "algorithms/monitoring/facts.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::monitoring {

// A fault explains alerts until this long after its end.
constexpr Duration aftermath{600'000'000'000};

class GroundTruth final : public FactListener {
 public:
  explicit GroundTruth(std::span<const Group> groups);
  void subscribe(Subscriptions& to) override;

  // The faults of the whole world, in the order of their beginnings.
  std::span<const FaultPeriod> faults() const {
    return faults_ == nullptr ? std::span<const FaultPeriod>() : faults_->periods();
  }
  // All monitors and pagers.
  const std::vector<NodeId>& alerting() const { return alerting_; }
  // Whether these nodes and the links between them have had no fault and no loss since then.
  bool undisturbed_since(const std::vector<NodeId>& nodes, Time since) const;
  // The longest delay so far on an undisturbed link between monitors and pagers.
  Duration slowest() const { return slowest_; }
  // Whether the node's clock has always run within 10% of the true rate, without a jump.
  bool keeps_time(NodeId node) const;

  // If a monitor has left out a rule that it cannot evaluate, nobody knows which alerts would have
  // fired. This then sets these metrics as not observed, and returns true.
  bool withholds(MetricValues& out, std::initializer_list<MetricInfo> metrics) const;
  const std::string& why_rule_is_left_out() const { return why_rule_is_left_out_; }

  void clock_changed(NodeId node, const ClockChange& change) override;
  void sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) override;
  void held_up(NodeId from, NodeId to, Time until) override { sent(from, to, until, std::nullopt); }

 private:
  const FaultTimeline* faults_ = nullptr;  // null without monitors and pagers
  std::vector<NodeId> alerting_;
  std::vector<NodeId> wrong_clocks_;
  std::map<std::pair<NodeId, NodeId>, Time> late_until_;  // by link: its last late or lost message
  Duration slowest_;
  std::string why_rule_is_left_out_;
};

// Nothing for a command, which is no fault that a monitor should report.
std::optional<FaultClass> class_of(const FaultPeriod& fault);

}  // namespace ballast::monitoring
