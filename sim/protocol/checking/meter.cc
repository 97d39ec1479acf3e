#include "sim/protocol/checking/meter.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// The list is sorted on insertion, so that nothing depends on the link order.
std::vector<MeterInfo>& all_meters() {
  static std::vector<MeterInfo> all;
  return all;
}

}  // namespace

MetricValue MetricValue::exact(Duration length) {
  SIM_ASSERT(length.ns >= 0, "a metric is not negative");
  return exact(static_cast<std::uint64_t>(length.ns));
}

MetricValue MetricValue::quotient(MetricUnit unit, Wide total, Wide divisor) {
  if (divisor == 0) return {};
  const Wide rounded = (total * scale_of(unit) + divisor / 2) / divisor;
  return exact(static_cast<std::uint64_t>(std::min<Wide>(rounded, most)));
}

void MetricValues::set(const MetricInfo& metric, Wide total, Wide divisor) {
  set(metric.name, MetricValue::quotient(metric.unit, total, divisor));
}

void MetricValues::set(const MetricInfo& metric, Duration total, Wide divisor) {
  set(metric, MetricValue::exact(total).value, divisor);
}

void MetricValues::set(const MetricInfo& metric, Duration total, Wide divisor,
                       std::string_view why_unfinished) {
  set(metric, total, divisor);
  MetricValue& value = all_.back().value;
  if (why_unfinished.empty() || !value.is_observed()) return;
  value = MetricValue::at_least(value.value)
              .because("period_unfinished", std::string(why_unfinished), "let it run for longer");
}

void MetricValues::set(std::string_view name, MetricValue value) {
  SIM_ASSERT(!has(name), "a metric is set once in a run");
  all_.push_back({std::string(name), std::move(value)});
}

bool MetricValues::has(std::string_view name) const {
  return std::ranges::find(all_, name, &Entry::name) != all_.end();
}

MetricValue MetricValues::of(std::string_view name) const {
  const auto found = std::ranges::find(all_, name, &Entry::name);
  return found == all_.end() ? MetricValue{} : found->value;
}

Note& Findings::add(NoteCode code, const Sentence& sentence) {
  return all_.emplace_back(code, sentence.brief(names_));
}

std::string Findings::name_of(NodeId node) const { return names_.id(node); }

std::vector<std::string> Findings::names_of(const std::vector<NodeId>& nodes) const {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId node : nodes) names.push_back(name_of(node));
  return names;
}

bool MeterInfo::measures(std::span<const Group> groups) const {
  for (const Group& group : groups) {
    for (const std::string_view algorithm : algorithms) {
      if (algorithm == group.algorithm || algorithm == group.detector) return true;
    }
  }
  return algorithms.empty();
}

std::span<const MeterInfo> meters() { return all_meters(); }

std::vector<MetricInfo> meter_metrics(std::span<const Group> groups) {
  std::vector<MetricInfo> all;
  for (const MeterInfo& meter : meters()) {
    if (!meter.measures(groups)) continue;
    for (const MetricInfo& metric : meter.metrics) all.push_back(metric);
  }
  return all;
}

void register_meter(std::initializer_list<std::string_view> algorithms,
                    std::initializer_list<MetricInfo> metrics, const ListenerFactory& factory,
                    std::string_view narrator) {
  const MeterInfo meter{algorithms, metrics, &factory, narrator};
  const auto key = [](const MeterInfo& each) {
    if (!each.narrator.empty()) return std::pair(0, each.narrator);
    return std::pair(1, each.metrics.empty() ? each.algorithms.front() : each.metrics.front().name);
  };
  std::vector<MeterInfo>& all = all_meters();
  auto place = all.begin();
  while (place != all.end() && key(*place) < key(meter)) ++place;
  all.insert(place, meter);
}

}  // namespace ballast
