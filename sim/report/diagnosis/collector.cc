#include "sim/report/diagnosis/collector.h"

#include <algorithm>
#include <utility>

namespace ballast::diagnosis {
namespace {

std::uint64_t key_of(NodeId node, std::uint64_t rest) { return rest << 24 | node.value; }

// Keeps sums far from overflow, whatever a clock shows.
Duration bounded_difference(Time a, Time b) {
  constexpr WideSigned limit = std::int64_t{1} << 61;
  return {static_cast<std::int64_t>(std::clamp(WideSigned{a.ns} - b.ns, -limit, limit))};
}

}  // namespace

void SymptomCollector::begin(const Scenario& scenario, const World&) {
  limit_ = Time{} + scenario.length();
  telemetry_.servers = scenario.server_count();
  for (const Group& group : scenario.node_groups()) {
    for (std::size_t i = 0; i < group.nodes.size(); ++i) telemetry_.jobs.push_back(group.name);
  }
}

void SymptomCollector::see(const Occurrence& seen, const World&) {
  const std::optional<RaisedAlert> alert = seen.fact->kind().alert(*seen.fact);
  if (!alert || seen.at >= limit_) return;
  telemetry_.alerts.push_back({seen.at, to_text(alert->name), alert->instance});
}

void SymptomCollector::line(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    if (op.invoked < limit_) telemetry_.requests.push_back({op.invoked});
  } else if (op.returned < limit_) {
    LoggedRequest& request = telemetry_.requests.at(static_cast<std::size_t>(op.number));
    request.ended = op.returned;
    request.failed = !op.succeeded();
  }
}

void SymptomCollector::sample(const Sample& sample) {
  telemetry_.end = std::min(sample.to, limit_);
}

OccurrenceMask Collector::wants() const {
  return mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::sent) |
         mask_of(OccurrenceKind::received) | mask_of(OccurrenceKind::persisted) |
         mask_of(OccurrenceKind::flushed) | mask_of(OccurrenceKind::stated);
}

void Collector::begin(const Scenario& scenario, const World& world) {
  SymptomCollector::begin(scenario, world);
  world_ = &world;
  hosts_.resize(world.node_count() + 1);
  for (NodeId node{1}; node.value < hosts_.size(); node = node.next()) {
    hosts_[node.value].offset = bounded_difference(world.local_time(node), world.now());
  }
}

void Collector::observe(Signal signal, NodeId node, NodeId peer, std::int64_t interval,
                        std::int64_t value) {
  std::size_t& number = metrics_[key_of(node, key_of(peer, static_cast<std::uint64_t>(signal)))];
  if (number == 0) {
    telemetry_.metrics.push_back({signal, node, peer, {}});
    number = telemetry_.metrics.size();
  }
  std::vector<Point>& points = telemetry_.metrics[number - 1].points;
  std::size_t at = points.size();
  while (at > 0 && points[at - 1].interval > interval) --at;
  if (at == 0 || points[at - 1].interval != interval) {
    points.insert(points.begin() + static_cast<std::ptrdiff_t>(at++), Point{interval});
  }
  Point& point = points[at - 1];
  ++point.count;
  point.sum = std::clamp<std::int64_t>(point.sum + value, 0, std::int64_t{1} << 52);
}

// The node's own clock, corrected by the offset that the last scrape found.
Time Collector::stamp(NodeId node) const {
  return Time{} + bounded_difference(world_->local_time(node), Time{} + hosts_[node.value].offset);
}

void Collector::see(const Occurrence& seen, const World&) {
  if (seen.at >= limit_) return;
  if (seen.what == OccurrenceKind::flushed && seen.node == writer_) writer_ = {};
  settle_write();
  Host& host = hosts_[seen.node.value];
  switch (seen.what) {
    case OccurrenceKind::booted:
      host.restarts += seen.life.value > 1;
      return host.flushing.reset();
    case OccurrenceKind::persisted:
      if (!host.flushing) host.flushing = seen.at;
      writer_ = seen.node;
      return;
    case OccurrenceKind::flushed:
      return end_write(seen.node, seen.at);
    case OccurrenceKind::sent:
      return sent(seen);
    case OccurrenceKind::received:
      return received(seen);
    case OccurrenceKind::stated:
      return stated(seen);
    default:
      return;
  }
}

// A write that takes no time has no `flushed`.
void Collector::settle_write() {
  const NodeId node = std::exchange(writer_, {});
  if (node && world_->is_settled(node)) end_write(node, *hosts_[node.value].flushing);
}

void Collector::end_write(NodeId node, Time at) {
  std::optional<Time>& since = hosts_[node.value].flushing;
  if (since) observe(Signal::flush_time, node, {}, interval_, (at - *since).ns);
  since = world_->is_settled(node) ? std::nullopt : std::optional(at);
}

void Collector::line(const HistoryLine& line) {
  SymptomCollector::line(line);
  if (!line.invocation) return;
  ++load_;
  const RequestId& request = line.operation->request;
  sessions_[key_of(request.client, request.session)] = telemetry_.requests.size();
}

LoggedRequest* Collector::logged(const RequestId& request) {
  const std::size_t number = sessions_[key_of(request.client, request.session)];
  return number == 0 ? nullptr : &telemetry_.requests[number - 1];
}

void Collector::sent(const Occurrence& seen) {
  if (seen.peer == seen.node) return;
  while (messages_.size() < seen.message) messages_.push_back({});
  messages_.push_back({stamp(seen.node), interval_, seen.node, seen.peer});
  if (seen.payload.type != Pools::request_type) return;
  const auto& pool = static_cast<const Pool<Request>&>(world_->pools()[seen.payload]);
  LoggedRequest* request = logged(pool[seen.payload.slot].id);
  if (request != nullptr && !request->server) request->server = seen.peer;
}

// The number of the message stands for the span id that a traced message carries.
void Collector::received(const Occurrence& seen) {
  if (seen.peer == seen.node) return;
  Begun& message = messages_.at(static_cast<std::size_t>(seen.message));
  const bool again = std::exchange(message.ended, true);
  observe(Signal::duplicated, seen.peer, seen.node, interval_, again);
  if (again) return;
  const Duration transit = stamp(seen.node) - message.at;
  observe(Signal::transit_time, seen.peer, seen.node, message.interval, transit.ns);
}

void Collector::stated(const Occurrence& seen) {
  SymptomCollector::see(seen, *world_);
  hosts_[seen.node.value].campaigns += seen.fact->kind().activity == FactActivity::contest;
  if (const auto* routed = seen.fact->get_if<Routed>()) {
    if (!routed->endpoint || routed->endpoint.value >= hosts_.size()) return;
    end_call(seen.node, routed->ticket, !routed->redirected);  // a retry or a hedge
    calls_.push_back({seen.at, interval_, seen.node, routed->endpoint});
    open_calls_[key_of(seen.node, routed->ticket.value)] = calls_.size() - 1;
    LoggedRequest* request = logged(routed->request);
    if (request != nullptr && !request->endpoint) request->endpoint = routed->endpoint;
  } else if (const auto* ended = seen.fact->get_if<Ended>()) {
    if (ended->ending == Ending::forwarded || ended->ending == Ending::cancelled) {
      open_calls_.erase(key_of(seen.node, ended->ticket.value));  // the outcome is never seen
    }
    end_call(seen.node, ended->ticket, ended->ending != Ending::completed);
  }
}

void Collector::end_call(NodeId balancer, Ticket ticket, bool failed) {
  const auto open = open_calls_.find(key_of(balancer, ticket.value));
  if (open == open_calls_.end()) return;
  const Begun& call = calls_[open->second];
  observe(Signal::upstream_time, call.peer, {}, call.interval, (world_->now() - call.at).ns);
  observe(Signal::upstream_errors, call.peer, {}, call.interval, failed);
  open_calls_.erase(open);
}

void Collector::sample(const Sample& sample) {
  if (sample.from >= limit_) return;
  SymptomCollector::sample(sample);
  if (interval_ == 0) telemetry_.interval = sample.to - sample.from;
  settle_write();
  for (NodeId node{1}; node.value < hosts_.size(); node = node.next()) {
    // A scrape cannot tell a crash from a pause, and learns nothing else about such a node.
    const bool down = !world_->is_up(node) || world_->is_paused(node);
    observe(Signal::down, node, {}, interval_, down);
    if (down) continue;
    Host& host = hosts_[node.value];
    observe(Signal::restarts, node, {}, interval_, std::exchange(host.restarts, 0));
    observe(Signal::campaigns, node, {}, interval_, std::exchange(host.campaigns, 0));
    const Duration offset = bounded_difference(world_->local_time(node), sample.to);
    const Duration step = offset - std::exchange(host.offset, offset);
    observe(Signal::clock_step, node, {}, interval_, std::max(step, -step).ns);
    // A write that hangs must show before it ends.
    if (host.flushing) {
      observe(Signal::flush_time, node, {}, interval_, (sample.to - *host.flushing).ns);
    }
  }
  const NodeId client{telemetry_.servers + 1};
  if (client.value < hosts_.size()) {
    observe(Signal::load, client, {}, interval_, std::exchange(load_, 0));
  }
  ++interval_;
}

void Collector::finish() {
  if (interval_ == 0) telemetry_.interval = {1};
  for (const Begun& message : messages_) {
    // The messages of the last two intervals may still be on their way.
    if (!message.node || message.interval + 2 >= interval_) continue;
    observe(Signal::lost, message.node, message.peer, message.interval, !message.ended);
  }
}

}  // namespace ballast::diagnosis
