// Finds out, before a run, which series can exist and which rules can have a result.
#pragma once

#include "algorithms/monitoring/config.h"

namespace ballast::monitoring {

// Refers to its arguments. REQUIRES that the targets of `config` are known.
class Sources {
 public:
  Sources(const MonitorConfig& config, const Peers& peers);

  // Whether a target or a recording rule may have a series that the matchers select.
  bool can_select(std::span<const Matcher> matchers) const;
  // Whether a query can have a result that rests on a series. A query without selectors can.
  bool can_yield(const Expression& e) const;
  // The names of all metrics, without the gauges of the targets' state.
  Names metric_names() const;
  // The names of those gauges.
  Names state_gauges() const;

  // The rules in the order of their evaluation. Those of files and maps are left out if they cannot
  // yield, and any rule that has an obstacle.
  std::vector<PlannedRule> rules;

 private:
  const AlgorithmInfo& algorithm_of(NodeId node) const;
  bool may_have_result(const Expression& e) const;

  const MonitorConfig& config_;
  const Peers& peers_;
};

// Whether the matchers on one label accept this value.
bool accept(std::span<const Matcher> matchers, std::string_view label, std::string_view value);

// The matchers of each selector in an expression.
std::vector<std::span<const Matcher>> selectors_of(const Expression& e);

}  // namespace ballast::monitoring
