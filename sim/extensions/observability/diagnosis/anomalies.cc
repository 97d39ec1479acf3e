#include "sim/extensions/observability/diagnosis/anomalies.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "sim/base/fixed_math.h"

namespace ballast::diagnosis {
namespace {

constexpr std::int64_t upstream_weight = 600;  // the most for a balancer's slow calls

bool is_share(Signal signal) {
  return signal == Signal::lost || signal == Signal::duplicated ||
         signal == Signal::upstream_errors || signal == Signal::rejected;
}

// Nodes that run the same program should agree in these signals, whatever their roles.
bool compares_with_peers(Signal signal) {
  return signal == Signal::upstream_errors || signal == Signal::upstream_time ||
         signal == Signal::flush_time;
}

// Rises from 0 towards the full weight, and reaches half of it at `half`.
std::int64_t saturated(std::int64_t size, std::int64_t half) {
  if (size <= 0) return 0;
  return static_cast<std::int64_t>(WideSigned{size} * full_weight / (WideSigned{size} + half));
}

// Four standard deviations above the mean of a Poisson count; both are in thousandths.
std::int64_t poisson_bound(std::int64_t mean) {
  return mean + 4 * static_cast<std::int64_t>(fixed::square_root(static_cast<Wide>(mean) * 1000));
}

// The usual values of a metric. Shares are in thousandths.
struct MetricBaseline {
  std::vector<std::int64_t> values;  // sorted
  std::int64_t at(std::size_t percent) const {
    return values.empty() ? 0 : values[(values.size() - 1) * percent / 100];
  }
};

class AnomalySearch {
 public:
  AnomalySearch(const Telemetry& telemetry, const Objective& objective, const Incident& incident)
      : telemetry_(telemetry),
        objective_(objective),
        latency_(objective.latency.ns),
        lags_(!incident.alert.empty()),
        onset_(telemetry.interval_of(incident.from)),
        evident_(telemetry.interval_of(incident.evident)),
        intervals_(telemetry.interval_of(telemetry.end) + 1),
        // Without a healthy beginning, only a comparison with the peers is left.
        baseline_end_(onset_ < 5 ? intervals_
                      : lags_    ? onset_ / 2
                                 : onset_ - 1),
        absent_(cell({static_cast<std::uint32_t>(telemetry.programs.size()) + 1}, 0)),
        clock_steps_(absent_.size()) {
    for (const Metric& metric : telemetry.metrics) {
      add_baseline_values(metric, peers_[peer_key(metric)]);
      if (metric.signal == Signal::clock_step) mark(metric, clock_steps_);
      if (metric.signal == Signal::down || metric.signal == Signal::restarts) mark(metric, absent_);
    }
    for (auto& each : peers_) {
      std::vector<std::int64_t>& values = each.second.values;
      std::stable_sort(values.begin(), values.end());
    }
  }

  Anomaly weightiest(const Metric& metric) const {
    MetricBaseline own;
    add_baseline_values(metric, own);
    std::vector<std::int64_t>& values = own.values;
    std::stable_sort(values.begin(), values.end());
    const bool has_history = onset_ >= 5 && values.size() >= 5;
    const MetricBaseline& all = peers_.at(peer_key(metric));
    // A rejection is never usual.
    if (metric.signal == Signal::rejected) return weightiest(metric, {});
    if (!compares_with_peers(metric.signal)) return weightiest(metric, has_history ? own : all);
    MetricBaseline others;
    std::ranges::set_difference(all.values, own.values, std::back_inserter(others.values));
    const Anomaly change = has_history ? weightiest(metric, own) : Anomaly{};
    if (others.values.empty()) return has_history ? change : weightiest(metric, own);
    // An endpoint that is slow all along shows in its median, although its single points scatter.
    if (metric.signal == Signal::upstream_time && own.at(50) > 3 * others.at(50) &&
        has_most_bad_requests(metric.node)) {
      return {.metric = &metric,
              .first = metric.points.front().interval,
              .last = intervals_,
              .peak = own.at(50),
              .usual = others.at(50),
              .weight = upstream_weight,
              .among_peers = true};
    }
    Anomaly state = weightiest(metric, others);
    state.among_peers = true;
    // A difference that begins only with the incident is a change, which the history judges better.
    const bool is_standing = !has_history || state.first + 5 <= baseline_end_;
    return is_standing && state.weight > change.weight ? state : change;
  }

 private:
  Anomaly weightiest(const Metric& metric, const MetricBaseline& usual) const {
    const bool needs_baseline =
        metric.signal == Signal::transit_time || metric.signal == Signal::load;
    if (usual.values.empty() && needs_baseline) return {};
    Anomaly best;
    Anomaly open;
    std::int64_t previous = -1;
    int normal = 0;  // points since the last unusual one
    for (const Point& point : metric.points) {
      // A restart after missed scrapes only ends that outage.
      const bool is_back = point.interval > std::exchange(previous, point.interval) + 1;
      if (is_explained(metric, point) || (is_back && metric.signal == Signal::restarts)) continue;
      if (!is_unusual(metric.signal, point, usual)) {
        ++normal;
        continue;
      }
      const bool extends =
          open.metric != nullptr && normal <= 3 && point.interval - open.last <= 15;
      if (!extends) open = {&metric, point.interval};
      normal = 0;
      open.last = point.interval;
      open.count += point.count;
      open.sum += point.sum;
      open.peak = std::max(open.peak, point.mean());
      open.usual = usual.at(50);
      open.weight = size(open) * timing(open) / full_weight;
      if (open.weight > best.weight || open.first == best.first) best = open;
    }
    return best;
  }

  // More than three in four of the whole run.
  bool has_most_bad_requests(NodeId endpoint) const {
    std::int64_t lead = 0;
    for (const LoggedRequest& request : telemetry_.requests) {
      if (objective_.is_missed(request, telemetry_.end))
        lead += request.endpoint == endpoint ? 1 : -3;
    }
    return lead > 0;
  }

  std::size_t cell(NodeId node, std::int64_t interval) const {
    return static_cast<std::size_t>(node.value * (intervals_ + 3) + interval + 1);
  }

  // Spreads each value over the neighbouring intervals, which it may have touched.
  void mark(const Metric& metric, std::vector<std::int64_t>& cells) const {
    for (const Point& point : metric.points) {
      if (point.sum == 0) continue;
      for (const int step : {-1, 0, 1})
        cells[cell(metric.node, point.interval + step)] += point.sum;
    }
  }

  std::string peer_key(const Metric& metric) const {
    return std::to_string(static_cast<int>(metric.signal)) + " " +
           telemetry_.programs[metric.node.value - 1] +
           telemetry_.tier_of(telemetry_.place_of(metric.node));
  }

  void add_baseline_values(const Metric& metric, MetricBaseline& baseline) const {
    Point batch;  // a share needs more observations than an interval may have
    for (const Point& point : metric.points) {
      if (point.interval >= baseline_end_) break;
      batch.count += point.count;
      batch.sum += is_share(metric.signal) ? point.sum * 1000 : point.sum;
      if (is_share(metric.signal) && batch.count < 20) continue;
      baseline.values.push_back(batch.mean());
      batch = {};
    }
  }

  // A node that is down also seems to lose or delay messages, and so does a clock that jumps.
  bool is_explained(const Metric& metric, const Point& point) const {
    const std::size_t here = cell(metric.node, point.interval);
    if (metric.signal == Signal::flush_time) return absent_[here] > 0;
    if (!metric.peer) return false;
    const std::size_t there = cell(metric.peer, point.interval);
    if (absent_[there] > 0) return true;
    return metric.signal == Signal::transit_time &&
           2 * (clock_steps_[here] + clock_steps_[there]) > point.mean();
  }

  bool is_unusual(Signal signal, const Point& point, const MetricBaseline& usual) const {
    if (point.sum == 0 || signal == Signal::retries || signal == Signal::new_calls ||
        signal == Signal::blocked_share)
      return false;
    if (signal == Signal::queue_time || std::ranges::count(busy_signals, signal) > 0)
      return is_saturated(signal, point, objective_);
    if (signal == Signal::open_calls) return point.sum > 2 * usual.at(75) + 2;
    if (signal == Signal::down || signal == Signal::restarts) return true;
    if (is_share(signal)) {
      const std::int64_t expected = usual.at(75) * point.count;
      return expected == 0 || (point.sum - 1) * 1000 > poisson_bound(expected);
    }
    if (signal == Signal::campaigns) return usual.at(75) == 0;
    if (signal == Signal::load) return point.sum * 1000 > poisson_bound((usual.at(50) + 1) * 1000);
    // The mean of few durations scatters more.
    const std::int64_t spread = usual.at(75) - usual.at(25);
    return point.mean() > 2 * usual.at(50) + 4 * spread + 8 * spread / point.count;
  }

  // A delay counts by its relation to the objective. Signals that are often mere effects, or often
  // harmless, have a lower ceiling.
  std::int64_t size(const Anomaly& anomaly) const {
    const std::int64_t excess = anomaly.peak - anomaly.usual;
    switch (anomaly.metric->signal) {
      case Signal::down:
      case Signal::restarts:
        return full_weight;
      case Signal::lost:
        return saturated(anomaly.sum * 2, 1);
      case Signal::flush_time:
      case Signal::transit_time:
        return saturated(excess, latency_ / 8);
      case Signal::load:
        return saturated(anomaly.count - 1, 1);  // a single burst may be chance
      case Signal::upstream_time:
        return saturated(excess, latency_ / 2) * upstream_weight / full_weight;
      case Signal::upstream_errors:
        return saturated(anomaly.sum, 2) * 6 / 10;
      case Signal::clock_step:
        return saturated(excess, telemetry_.interval.ns / 20) * 5 / 10;
      case Signal::duplicated:
        return saturated(anomaly.sum, 2) * 3 / 10;
      case Signal::rejected:
        return saturated(anomaly.sum, 1) * 95 / 100;
      case Signal::cpu_busy:
      case Signal::nic_busy:
      case Signal::disk_busy:
        return saturated(anomaly.count - 1, 1) * 7 / 10;
      case Signal::queue_time:
        return saturated(anomaly.count - 1, 2) * 6 / 10;
      case Signal::campaigns:
      case Signal::open_calls:
      case Signal::retries:
      case Signal::new_calls:
      case Signal::blocked_share:
        break;
    }
    return full_weight / 5;
  }

  // A cause begins shortly before its effect and lasts until then. An alert lags far behind.
  std::int64_t timing(const Anomaly& anomaly) const {
    const std::int64_t late = anomaly.first - evident_;
    if (late > 0) return full_weight * 2 / (2 + late);
    const std::int64_t patience = lags_ ? 40 : 4;
    const std::int64_t early = saturated(onset_ - 1 - anomaly.first, 2 * patience);
    const std::int64_t over = saturated(onset_ - 1 - anomaly.last, patience);
    return (full_weight - early * 7 / 10) * (full_weight - over) / full_weight;
  }

  const Telemetry& telemetry_;
  const Objective& objective_;
  std::int64_t latency_;
  bool lags_;
  std::int64_t onset_;
  std::int64_t evident_;
  std::int64_t intervals_;
  std::int64_t baseline_end_;         // The intervals before this one make the baselines.
  std::vector<std::int64_t> absent_;  // by cell()
  std::vector<std::int64_t> clock_steps_;
  std::map<std::string, MetricBaseline> peers_;  // A key names a signal and a program.
};

}  // namespace

// A queue is at its limit if the wait in it takes half of the objective's latency.
bool is_saturated(Signal signal, const Point& point, const Objective& objective) {
  if (signal == Signal::queue_time) return point.mean() > objective.latency.ns / 2;
  return std::ranges::count(busy_signals, signal) > 0 && point.mean() >= 900;
}

std::vector<Anomaly> find_anomalies(const Telemetry& telemetry, const Objective& objective,
                                    const Incident& incident) {
  const AnomalySearch search(telemetry, objective, incident);
  std::vector<Anomaly> found;
  for (const Metric& metric : telemetry.metrics) {
    const Anomaly anomaly = search.weightiest(metric);
    if (anomaly.weight >= full_weight / 20) found.push_back(anomaly);
  }
  return found;
}

}  // namespace ballast::diagnosis
