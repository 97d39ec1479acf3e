#include "algorithms/monitoring/sources.h"

#include <algorithm>

#include "algorithms/monitoring/exporter.h"

namespace ballast::monitoring {

namespace {
constexpr Number max_subquery_steps = 100'000;

void add_name(Names& names, std::string name) {
  if (std::ranges::count(names, name) == 0) names.push_back(std::move(name));
}
}  // namespace

bool accept(std::span<const Matcher> matchers, std::string_view label, std::string_view value) {
  return std::ranges::all_of(
      matchers, [&](const Matcher& m) { return m.label != label || m.accepts(value); });
}

std::vector<std::span<const Matcher>> selectors_of(const Expression& e) {
  std::vector<std::span<const Matcher>> all;
  if (!e.matchers.empty()) all.emplace_back(e.matchers);
  for (const Expression& operand : e.operands) {
    for (const std::span<const Matcher> each : selectors_of(operand)) all.push_back(each);
  }
  return all;
}

// A rule may read what a later one records, so the search repeats until it finds no more.
Sources::Sources(const MonitorConfig& config, const Peers& peers)
    : rules(config.all_rules()), config_(config), peers_(peers) {
  for (PlannedRule& rule : rules) rule.is_left_out = true;
  for (bool found = true; std::exchange(found, false);) {
    for (PlannedRule& rule : rules) {
      if (!rule.is_left_out || !config_.obstacle(rule.expr).empty()) continue;
      rule.is_left_out = rule.origin != Origin::rules && !can_yield(rule.expr.root);
      found = found || (!rule.is_left_out && !rule.record.empty());
    }
  }
}

const AlgorithmInfo& Sources::algorithm_of(NodeId node) const {
  const auto holds = [&](const PeerGroup& group) { return node <= group.nodes.back(); };
  return *std::ranges::find_if(peers_.groups, holds)->algorithm;
}

// The labels of a recorded series depend on the run. A metric under another name keeps its job.
bool Sources::can_select(std::span<const Matcher> matchers) const {
  const auto has_job = [&](const auto& target) {
    return accept(matchers, "job", target.labels["job"]);
  };
  for (const PlannedRule& rule : rules) {
    if (rule.is_left_out || rule.record.empty() || !accept(matchers, metric_label, rule.record))
      continue;
    const bool keeps_job = rule.origin == Origin::metrics_like;
    if (!keeps_job || std::ranges::any_of(config_.scraped, has_job)) return true;
  }
  return std::ranges::any_of(config_.scraped, [&](const MonitorConfig::Target& target) {
    return can_export(algorithm_of(target.node), target, config_.dialect, matchers);
  });
}

// absent() of a metric that is not simulated would be true for ever, so it counts as no result.
bool Sources::may_have_result(const Expression& e) const {
  if (e.kind == Expression::Kind::selector) return can_select(e.matchers);
  const auto has_result = [&](const Expression& each) { return may_have_result(each); };
  if (e.kind == Expression::Kind::set && e.word != "and")
    return has_result(e.operands[0]) || (e.word == "or" && has_result(e.operands[1]));
  return std::ranges::all_of(e.operands, has_result);
}

bool Sources::can_yield(const Expression& e) const {
  const auto selectors = selectors_of(e);
  const auto selects = [&](std::span<const Matcher> each) { return can_select(each); };
  return selectors.empty() || (std::ranges::any_of(selectors, selects) && may_have_result(e));
}

std::string MonitorConfig::obstacle(const Query& query) const {
  if (query.root.subquery_steps(interval) > max_subquery_steps)
    return "its subqueries have more than 100,000 steps";
  return query.unsupported;
}

Names Sources::metric_names() const {
  Names names = exported_metrics();
  for (const MonitorConfig::Target& target : config_.scraped) {
    for (const std::string_view name : algorithm_of(target.node).metrics)
      add_name(names, std::string(name));
  }
  for (const PlannedRule& rule : rules) {
    if (!rule.is_left_out && !rule.record.empty()) add_name(names, rule.record);
  }
  return names;
}

Names Sources::state_gauges() const {
  Names gauges;
  for (const MonitorConfig::Target& target : config_.scraped) {
    const AlgorithmInfo& algorithm = algorithm_of(target.node);
    if (algorithm.state_scalars == nullptr) continue;
    for (const StateScalar& member : algorithm.state_scalars())
      add_name(gauges, std::string(state_prefix) + std::string(member.name));
  }
  return gauges;
}

}  // namespace ballast::monitoring
