#include "sim/extensions/observability/diagnosis/dependencies.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

namespace ballast::diagnosis {
namespace {

std::string tier_of(const Telemetry& telemetry, NodeId node) {
  return telemetry.tier_of(telemetry.place_of(node));
}

// An exhausted thread pool hides its cause. With 32 workers, the caller lets at most 32 calls wait
// at its dependency, whose latency then stops at perhaps 100 ms. All further requests wait in the
// caller's own queue, for seconds. So the caller's symptoms are far larger than those of the
// dependency, and only what its workers do tells the two apart.
class BlockedPools {
 public:
  // Looks at the intervals of one symptom.
  BlockedPools(const Telemetry& telemetry, const Anomaly& symptom)
      : telemetry_(telemetry), symptom_(symptom) {}

  // Returns evidence against the deepest nodes that hold up this one, with the symptom's weight and
  // time. The list is empty if the node's trouble is its own, as when its pool is merely too small.
  std::vector<Anomaly> causes_behind(NodeId node) const {
    std::vector<Anomaly> causes;
    const std::optional<Anomaly> blocked = during(Signal::blocked_share, node);
    if (!blocked || blocked->sum * 2 <= blocked->count * full_weight) return causes;
    const std::set<std::string> callees = tiers_called_by(tier_of(telemetry_, node));
    for (NodeId callee{1}; callee.value <= telemetry_.servers; callee = callee.next()) {
      if (!callees.contains(tier_of(telemetry_, callee))) continue;
      // A tier in between may have workers to spare, and so show no delay of its own.
      std::vector<Anomaly> deeper = causes_behind(callee);
      if (const std::optional<Anomaly> delay = delay_at(callee); delay && deeper.empty())
        deeper.push_back(*delay);
      for (const Anomaly& each : deeper) {
        if (std::ranges::count(causes, each.metric, &Anomaly::metric) == 0) causes.push_back(each);
      }
    }
    return causes;
  }

 private:
  // A balancer only passes calls on, so the tiers behind it count as well.
  std::set<std::string> tiers_called_by(const std::string& caller) const {
    std::set<std::string> callees;
    for (const auto& [from, to] : telemetry_.dependencies) {
      if (from != caller || to == caller) continue;
      const auto balances = [&, &tier = to](const Metric& each) {
        return each.signal == Signal::open_calls && tier_of(telemetry_, each.node) == tier;
      };
      std::set<std::string> behind;
      if (std::ranges::any_of(telemetry_.metrics, balances)) behind = tiers_called_by(to);
      callees.merge(behind.empty() ? std::set{to} : behind);
    }
    return callees;
  }

  // A node holds up its callers if most of the time of their calls is not the usual: the calls wait
  // in its queue for that long, or have become that much slower.
  std::optional<Anomaly> delay_at(NodeId node) const {
    const std::optional<Anomaly> calls = during(Signal::upstream_time, node);
    if (!calls) return std::nullopt;
    const std::int64_t call_time = calls->sum / calls->count;
    if (calls->usual > 0 && call_time > 2 * calls->usual) return calls;
    const std::optional<Anomaly> queue = during(Signal::queue_time, node);
    return queue && 2 * (queue->sum / queue->count) > call_time ? queue : std::nullopt;
  }

  // Sums up a metric over the symptom's intervals. Returns nothing if it has no point there.
  std::optional<Anomaly> during(Signal signal, NodeId node) const {
    const auto metric = std::ranges::find_if(telemetry_.metrics, [&](const Metric& each) {
      return each.signal == signal && each.node == node;
    });
    if (metric == telemetry_.metrics.end()) return std::nullopt;
    Anomaly summary{.metric = &*metric,
                    .first = symptom_.first,
                    .last = symptom_.last,
                    .weight = symptom_.weight};
    std::vector<std::int64_t> before;
    for (const Point& point : metric->points) {
      if (point.interval < summary.first) before.push_back(point.mean());
      if (point.interval < summary.first || point.interval > summary.last) continue;
      summary.count += point.count;
      summary.sum += point.sum;
      summary.peak = std::max(summary.peak, point.mean());
    }
    std::stable_sort(before.begin(), before.end());
    if (!before.empty()) summary.usual = before[(before.size() - 1) / 2];
    return summary.count == 0 ? std::nullopt : std::optional(summary);
  }

  const Telemetry& telemetry_;
  const Anomaly& symptom_;
};

bool is_delay(const Anomaly& anomaly) {
  return anomaly.metric->signal == Signal::upstream_time ||
         anomaly.metric->signal == Signal::queue_time;
}

// Moves the delays of each blocked pool to the nodes that block it. A metric keeps one anomaly.
void blame_what_blocks_pools(const Telemetry& telemetry, std::vector<Anomaly>& anomalies) {
  std::vector<Anomaly> moved;
  std::erase_if(anomalies, [&](const Anomaly& symptom) {
    if (!is_delay(symptom)) return false;
    const std::vector<Anomaly> causes =
        BlockedPools(telemetry, symptom).causes_behind(symptom.metric->node);
    moved.insert(moved.end(), causes.begin(), causes.end());
    return !causes.empty();
  });
  for (const Anomaly& cause : moved) {
    const auto known = std::ranges::find(anomalies, cause.metric, &Anomaly::metric);
    if (known == anomalies.end()) {
      anomalies.push_back(cause);
    } else if (known->weight < cause.weight) {
      *known = cause;
    }
  }
}

// A caller keeps only the weight that its dependencies do not account for. It may notice the
// trouble one scrape earlier, because each call counts in the interval in which it began.
void discount_effects(const Telemetry& telemetry, const std::vector<Anomaly>& found,
                      std::vector<Anomaly>& anomalies) {
  const auto concerns_calls = [](const Anomaly& each) {
    return is_delay(each) || each.metric->signal == Signal::upstream_errors;
  };
  for (Anomaly& effect : anomalies) {
    if (!concerns_calls(effect)) continue;
    const std::string caller = tier_of(telemetry, effect.metric->node);
    std::int64_t explained = 0;
    for (const Anomaly& cause : found) {
      const std::string callee = tier_of(telemetry, cause.metric->node);
      if (concerns_calls(cause) && cause.first <= effect.first + 1 && caller != callee &&
          telemetry.dependencies.contains({caller, callee}))
        explained = std::max(explained, cause.weight);
    }
    effect.weight -= std::min(explained, effect.weight);
  }
}

}  // namespace

void follow_dependencies(const Telemetry& telemetry, std::vector<Anomaly>& anomalies) {
  if (telemetry.dependencies.empty()) return;
  const std::vector<Anomaly> found = anomalies;
  blame_what_blocks_pools(telemetry, anomalies);
  discount_effects(telemetry, found, anomalies);
}

}  // namespace ballast::diagnosis
