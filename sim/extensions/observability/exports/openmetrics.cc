#include "sim/extensions/observability/exports/openmetrics.h"

#include <algorithm>
#include <map>

#include "sim/base/text.h"
#include "sim/output/files/epoch.h"
#include "sim/output/record/trace.h"

namespace ballast {
namespace {

struct MetricFamily {
  std::string_view name;
  std::string_view type;
  std::string_view help;
};

constexpr std::array<MetricFamily, 12> metric_families{{
    {"up", "gauge", "1 if the node is neither down nor paused."},
    {"clock_offset_seconds", "gauge", "The node's clock minus the true time."},
    {"boots", "counter", "Starts of the node."},
    {"messages_sent", "counter", "Messages that the node sent."},
    {"messages_received", "counter", "Messages that the node handled."},
    {"messages_dropped", "counter", "Messages from the node that did not arrive."},
    {"disk_writes", "counter", "Steps in which the server wrote records."},
    {"elections", "counter", "Elections that the server won."},
    {"requests", "counter", "Requests that the client began."},
    {"requests_failed", "counter", "Requests that ended without effect."},
    {"requests_unknown", "counter", "Requests that ended with an unknown outcome."},
    {"request_duration_seconds", "histogram", "Latency of successful requests."},
}};

std::string metric_label(std::string_view name, std::string_view value) {
  std::string text = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

// The canonical form of a bucket's bound: "0.25", "1.0".
std::string bucket_bound(std::int64_t microseconds) {
  std::string text = fixed_point(microseconds, 6);
  while (text.ends_with('0') && !text.ends_with(".0")) text.pop_back();
  return text;
}

}  // namespace

void OpenMetrics::begin(const Scenario& scenario, const World& world) {
  world_ = &world;
  label_nodes(scenario);
}

void OpenMetrics::see(const Occurrence& seen, const World&) { count(seen); }

void OpenMetrics::line(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) return count_request(op.client, std::nullopt, {});
  count_request(op.client, op.outcome, op.returned - op.invoked);
}

void OpenMetrics::read(const StoredRun& run) {
  label_nodes(run.outline());
  const StoredTrace& trace = *run.trace();
  observed_ = traced_occurrences(trace.level());
  const StoredHistory history = run.history();
  auto operation = history.operations.begin();
  std::map<std::uint64_t, Time> invoked_at_by_process;
  const std::vector<Time> times = run.sample_times();
  auto next_time = times.begin();
  // A point comes before the events of its own time. Only the last one comes after them all.
  const auto covered_until = [&] {
    return next_time + 1 == times.end() ? Time::max() : *next_time;
  };
  const auto take_points_before = [&](Time event) {
    for (; next_time != times.end() && covered_until() <= event; ++next_time) {
      for (; operation != history.operations.end() && operation->at < covered_until();
           ++operation) {
        if (!operation->outcome) invoked_at_by_process[operation->process] = operation->at;
        count_request(operation->client, operation->outcome,
                      operation->at - invoked_at_by_process[operation->process]);
      }
      observes_requests_ = !history.is_cut_short || operation != history.operations.end();
      take_points(*next_time);
    }
  };
  std::uint64_t records = 0;
  trace.for_each([&](const StoredRecord& record) {
    if (record.seq != ++records) observed_ = 0;
    take_points_before(record.seen.at);
    count(record.seen);
  });
  if (trace.left_out() > 0) observed_ = 0;
  take_points_before(Time::max());
}

void OpenMetrics::label_nodes(const Scenario& scenario) {
  servers_ = scenario.server_count();
  nodes_.resize(servers_ + scenario.client_count());
  for (const Group& group : scenario.node_groups()) {
    for (const NodeId id : group.nodes) {
      Node& node = nodes_[id.value - 1];
      node.labels = metric_label("job", group.name) + "," +
                    metric_label("instance", node_id_text(id, servers_));
      node.lines.resize(metric_families.size());
    }
  }
}

void OpenMetrics::count(const Occurrence& seen) {
  Node& node = nodes_[seen.node.value - 1];
  ++node.seen[static_cast<std::size_t>(seen.what)];
  if (seen.fact != nullptr && seen.fact->is<Elected>()) ++node.elections;
  if (seen.what == OccurrenceKind::booted || seen.what == OccurrenceKind::crashed) {
    node.is_up = seen.what == OccurrenceKind::booted;
    node.open_pauses = 0;
  }
  if (seen.what == OccurrenceKind::paused) ++node.open_pauses;
  if (seen.what == OccurrenceKind::resumed && node.open_pauses > 0) --node.open_pauses;
}

void OpenMetrics::count_request(NodeId client, std::optional<Completion> outcome,
                                Duration latency) {
  Node& node = nodes_[client.value - 1];
  ++(outcome ? node.ended[static_cast<std::size_t>(*outcome)] : node.invoked);
  if (outcome != Completion::ok) return;
  node.latency_sum = saturating_add(node.latency_sum, latency);
  for (std::size_t i = 0; i < bounds.size(); ++i) node.buckets[i] += latency.ns <= bounds[i] * 1000;
}

void OpenMetrics::take_points(Time at) {
  if (at < from_ || at > until_) return;
  // Prometheus counts milliseconds, and the last interval of a run may be shorter.
  timestamp_ms_ = std::max(timestamp_ms_ + 1, unix_nanoseconds(at) / 1'000'000);
  for (std::uint32_t id = 1; id <= nodes_.size(); ++id) sample_node({id});
}

void OpenMetrics::sample_node(NodeId id) {
  Node& node = nodes_[id.value - 1];
  const auto put = [&](std::string_view name, std::string_view suffix, const std::string& value,
                       const std::string& bound = {}) {
    std::size_t family = 0;
    while (metric_families.at(family).name != name) ++family;
    std::string& out = node.lines[family];
    out.append("ballast_").append(name).append(suffix).append("{").append(node.labels);
    if (!bound.empty()) out += "," + metric_label("le", bound);
    out += "} " + value + " " + fixed_point(timestamp_ms_, 3) + "\n";
    ++samples_;
  };
  const auto total = [&](std::string_view name, std::uint64_t count) {
    put(name, "_total", std::to_string(count));
  };
  const auto observes = [&](OccurrenceKind what) { return (observed_ & mask_of(what)) != 0; };
  const auto total_of = [&](std::string_view name, OccurrenceKind what) {
    if (observes(what)) total(name, node.seen[static_cast<std::size_t>(what)]);
  };
  const auto ended = [&](Completion how) { return node.ended[static_cast<std::size_t>(how)]; };
  if (observes(OccurrenceKind::crashed))
    put("up", "", node.is_up && node.open_pauses == 0 ? "1" : "0");
  if (world_ != nullptr)
    put("clock_offset_seconds", "", fixed_point((world_->local_time(id) - world_->now()).ns, 9));
  total_of("boots", OccurrenceKind::booted);
  total_of("messages_sent", OccurrenceKind::sent);
  total_of("messages_received", OccurrenceKind::received);
  total_of("messages_dropped", OccurrenceKind::dropped);
  if (id.value <= servers_) {
    total_of("disk_writes", OccurrenceKind::persisted);
    if (observes(OccurrenceKind::stated)) total("elections", node.elections);
    return;
  }
  if (!observes_requests_) return;
  total("requests", node.invoked);
  total("requests_failed", ended(Completion::fail));
  total("requests_unknown", ended(Completion::info));
  constexpr std::string_view latency = "request_duration_seconds";
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    put(latency, "_bucket", std::to_string(node.buckets[i]), bucket_bound(bounds[i]));
  }
  put(latency, "_bucket", std::to_string(ended(Completion::ok)), "+Inf");
  put(latency, "_count", std::to_string(ended(Completion::ok)));
  put(latency, "_sum", fixed_point(node.latency_sum.ns, 9));
}

std::string OpenMetrics::text() const {
  std::string out;
  for (std::size_t i = 0; i < metric_families.size(); ++i) {
    const MetricFamily& family = metric_families[i];
    const std::string name = " ballast_" + std::string(family.name) + " ";
    out += "# TYPE" + name + std::string(family.type) + "\n";
    if (family.name.ends_with("_seconds")) out += "# UNIT" + name + "seconds\n";
    out += "# HELP" + name + std::string(family.help) + "\n";
    for (const Node& node : nodes_) out += node.lines[i];
  }
  out += "# EOF\n";
  return out;
}

}  // namespace ballast
