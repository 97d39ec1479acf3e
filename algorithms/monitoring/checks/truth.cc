#include "algorithms/monitoring/checks/truth.h"

#include <algorithm>

#include "algorithms/monitoring/sources.h"

namespace ballast::monitoring {

namespace {

bool among(const std::vector<NodeId>& nodes, NodeId node) {
  return std::count(nodes.begin(), nodes.end(), node) > 0;
}

// A recording rule is needed only if some rule reads its result.
std::string why_needed_rule_is_left_out(const MonitorConfig& monitor) {
  const std::vector<PlannedRule> rules = monitor.all_rules();
  const auto is_read = [&](const std::string& record) {
    for (const PlannedRule& rule : rules) {
      for (const std::span<const Matcher> selector : selectors_of(rule.expr.root)) {
        const auto name = std::ranges::find(selector, "__name__", &Matcher::label);
        if (name == selector.end() || name->accepts(record)) return true;
      }
    }
    return false;
  };
  for (const PlannedRule& rule : rules) {
    std::string why = monitor.obstacle(rule.expr);
    if (!why.empty() && (rule.record.empty() || is_read(rule.record))) return why;
  }
  return {};
}

}  // namespace

std::optional<FaultClass> class_of(const FaultPeriod& fault) {
  switch (fault.target) {
    case FaultTarget::crash:
      return FaultClass::crash;
    case FaultTarget::pause:
      return FaultClass::pause;
    case FaultTarget::link:
      return FaultClass::link;
    case FaultTarget::command:
      return std::nullopt;
    default:
      return FaultClass::node;
  }
}

GroundTruth::GroundTruth(std::span<const Group> groups) {
  for (const Group& group : groups) {
    if (group.algorithm != "monitor" && group.algorithm != "pager") continue;
    for (const NodeId node : group.nodes) {
      alerting_.push_back(node);
      const auto* monitor = group.options<MonitorConfig>(node);
      if (monitor != nullptr && why_rule_is_left_out_.empty())
        why_rule_is_left_out_ = why_needed_rule_is_left_out(*monitor);
    }
  }
}

bool GroundTruth::withholds(MetricValues& out, std::initializer_list<MetricInfo> metrics) const {
  if (why_rule_is_left_out_.empty()) return false;
  for (const MetricInfo& each : metrics) {
    out.set(each.name,
            MetricValue{}.because("rule_unsupported",
                                  "a monitor has left out a rule: " + why_rule_is_left_out_,
                                  "rewrite or remove the rule that the note names"));
  }
  return true;
}

void GroundTruth::subscribe(Subscriptions& to) {
  if (alerting_.empty()) return;
  faults_ = to.faults(this);
  to.messages(this);
}

// A steady drift is left to keeps_time().
bool GroundTruth::undisturbed_since(const std::vector<NodeId>& nodes, Time since) const {
  for (const NodeId from : nodes) {
    for (const NodeId to : nodes) {
      if (faults_ != nullptr &&
          faults_->held_since(from, from == to ? NodeId{} : to, since, "drift"))
        return false;
      const auto late = late_until_.find({from, to});
      if (late != late_until_.end() && late->second >= since) return false;
    }
  }
  return true;
}

bool GroundTruth::keeps_time(NodeId node) const { return !among(wrong_clocks_, node); }

void GroundTruth::clock_changed(NodeId node, const ClockChange& change) {
  const bool drifts = std::max(change.drift_ppb, -change.drift_ppb) > 100'000'000;
  if ((drifts || change.stopped || change.jump.ns != 0) && among(alerting_, node) &&
      keeps_time(node))
    wrong_clocks_.push_back(node);
}

void GroundTruth::sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) {
  if (!among(alerting_, from) || !among(alerting_, to)) return;
  if (arrives && *arrives - at <= slowest_) return;
  if (arrives && undisturbed_since({from, to}, at)) {
    slowest_ = *arrives - at;
  } else {
    Time& until = late_until_[{from, to}];
    until = std::max(until, arrives.value_or(at));
  }
}

}  // namespace ballast::monitoring
