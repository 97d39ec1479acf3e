#include "sim/extensions/observability/diagnosis/collector.h"

#include <algorithm>
#include <utility>

#include "sim/scenario/tiers.h"

namespace ballast::diagnosis {
namespace {

std::uint64_t key_of(NodeId node, std::uint64_t rest) { return rest << 24 | node.value; }

// Keeps sums far from overflow, whatever a clock shows.
Duration bounded_difference(Time a, Time b) {
  constexpr WideSigned limit = std::int64_t{1} << 61;
  return {static_cast<std::int64_t>(std::clamp(WideSigned{a.ns} - b.ns, -limit, limit))};
}

}  // namespace

SymptomCollector::SymptomCollector(const Scenario& scenario, Duration interval) {
  telemetry_.interval = interval;
  if (scenario.workload && scenario.workload->jobs && scenario.workload->jobs->stream_objective())
    streams_ = scenario.workload->jobs.operator->();
}

OccurrenceMask SymptomCollector::wants() const {
  return mask_of(OccurrenceKind::stated) | (streams_ ? mask_of(OccurrenceKind::received) : 0);
}

void SymptomCollector::begin(const Scenario& scenario, const World&) {
  limit_ = Time{} + scenario.length();
  telemetry_.servers = scenario.server_count();
  telemetry_.node_names = scenario.node_names();
  for (const Group& group : scenario.node_groups()) {
    for (std::size_t i = 0; i < group.nodes.size(); ++i)
      telemetry_.programs.emplace_back(group.algorithm);
  }
  if (!has_tiers(scenario)) return;
  for (const NodeGroup& group : scenario.groups)
    telemetry_.tiers.insert(telemetry_.tiers.end(), group.count, group.name);
}

void SymptomCollector::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::received) {
    if (streams_ == nullptr || world.pools()[seen.payload].message_type() != typeid(ReplyBegun))
      return;
    const auto& pool = static_cast<const Pool<ReplyBegun>&>(world.pools()[seen.payload]);
    LoggedRequest* request = logged(pool[seen.payload.slot].request);
    if (request != nullptr) request->replied = std::min(request->replied, seen.at);
    return;
  }
  const std::optional<RaisedAlert> alert = seen.fact->kind().alert(*seen.fact);
  if (!alert || seen.at >= limit_) return;
  telemetry_.alerts.push_back({seen.at, to_text(alert->name), alert->instance});
}

void SymptomCollector::line(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    if (op.invoked >= limit_) return;
    telemetry_.requests.push_back({op.invoked});
    sessions_[key_of(op.request.client, op.request.session)] = telemetry_.requests.size();
    if (streams_)
      telemetry_.requests.back().allowed_rest = streams_->allowed_rest(op.as_request().command);
  } else if (op.returned < limit_) {
    LoggedRequest& request = telemetry_.requests.at(static_cast<std::size_t>(op.number));
    request.ended = op.returned;
    request.replied = std::min(request.replied, op.returned);
    request.failed = !op.succeeded();
  }
}

void SymptomCollector::sample(const Sample& sample) {
  telemetry_.end = std::min(sample.to, limit_);
}

OccurrenceMask Collector::wants() const {
  return mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::sent) |
         mask_of(OccurrenceKind::received) | mask_of(OccurrenceKind::persisted) |
         mask_of(OccurrenceKind::flushed) | mask_of(OccurrenceKind::stated) |
         mask_of(OccurrenceKind::dropped);
}

void Collector::begin(const Scenario& scenario, const World& world) {
  SymptomCollector::begin(scenario, world);
  world_ = &world;
  hosts_.resize(world.node_count() + 1);
  for (NodeId node{1}; node.value < hosts_.size(); node = node.next()) {
    hosts_[node.value].offset = bounded_difference(world.local_time(node), world.now());
  }
  std::size_t node = 0;
  for (const NodeGroup& group : scenario.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i)
      hosts_[++node].cores = scenario.cpu_of(group).cores;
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
      host.restarts += seen.incarnation.value > 1;
      host.open_calls = 0;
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
    case OccurrenceKind::dropped:
      return dropped(seen);
    default:
      return;
  }
}

// Effects may also wait for the CPU, and a disk that lies has records that only seem flushed.
bool Collector::is_flushing(NodeId node) const {
  return world_->is_writing(node) && !world_->machine(node).is_settled();
}

// A write that takes no time has no `flushed`.
void Collector::settle_write() {
  const NodeId node = std::exchange(writer_, {});
  if (node && !is_flushing(node)) end_write(node, *hosts_[node.value].flushing);
}

void Collector::end_write(NodeId node, Time at) {
  std::optional<Time>& since = hosts_[node.value].flushing;
  if (since) observe(Signal::flush_time, node, {}, interval_, (at - *since).ns);
  since = is_flushing(node) ? std::optional(at) : std::nullopt;
}

void Collector::line(const HistoryLine& line) {
  SymptomCollector::line(line);
  load_ += line.invocation;
  if (line.failure && line.at() < limit_)
    failures_.emplace_back(line.operation->invoked, line.failure);
  // Without a balancer, only the clients can tell how the first tier answers.
  const ClientOperation& op = *line.operation;
  if (telemetry_.tiers.empty() || line.invocation || line.is_abandoned || op.returned >= limit_)
    return;
  const NodeId server = telemetry_.requests.at(static_cast<std::size_t>(op.number)).server;
  if (!server || hosts_[server.value].balances) return;
  const std::int64_t interval = interval_ == 0 ? 0 : telemetry_.interval_of(op.invoked);
  observe_call({op.invoked, interval, op.client, server}, !op.succeeded());
}

LoggedRequest* SymptomCollector::logged(const RequestId& request) {
  const std::size_t number = sessions_[key_of(request.client, request.session)];
  return number == 0 ? nullptr : &telemetry_.requests[number - 1];
}

// On a healthy link, three trips decide the fate of a message. It may wait for the two of a
// handshake before it leaves, or travel to a closed socket and come back as a reset.
Time Collector::due_on_healthy_link(const Occurrence& sent) {
  Duration& longest_trip = hosts_[sent.node.value].longest_trip;
  const Delivery& delivery = *sent.delivery;
  if (delivery.arrivals > 0 && delivery.at[0] != Time::max())
    longest_trip = std::max(longest_trip, delivery.at[0] - sent.at);
  return saturating_add(sent.at, longest_trip * 3);
}

void Collector::sent(const Occurrence& seen) {
  if (seen.peer == seen.node) return;
  while (messages_.size() < seen.message) messages_.push_back({});
  messages_.push_back({stamp(seen.node), interval_, seen.node, seen.peer});
  messages_.back().due = due_on_healthy_link(seen);
  if (seen.payload.type != Pools::request_type) return;
  const std::vector<std::string>& tiers = telemetry_.tiers;
  if (std::max(seen.node, seen.peer).value <= tiers.size())
    telemetry_.dependencies.emplace(tiers[seen.node.value - 1], tiers[seen.peer.value - 1]);
  const auto& pool = static_cast<const Pool<Request>&>(world_->pools()[seen.payload]);
  const RequestId id = pool[seen.payload.slot].id;
  LoggedRequest* request = logged(id);
  if (request == nullptr) return;
  client_retries_ += request->server && id.client == seen.node;
  if (!request->server) request->server = seen.peer;
}

// The number of the message stands for the span id that a traced message carries.
void Collector::received(const Occurrence& seen) {
  SymptomCollector::see(seen, *world_);
  if (seen.peer == seen.node) return;
  Begun& message = messages_.at(static_cast<std::size_t>(seen.message));
  const bool again = std::exchange(message.ended, true);
  observe(Signal::duplicated, seen.peer, seen.node, interval_, again);
  if (again) return;
  const Duration transit = stamp(seen.node) - message.at;
  observe(Signal::transit_time, seen.peer, seen.node, message.interval, transit.ns);
}

// A caller that times out closes its connection. A late answer or a cancellation then fails at one
// socket, or is reset by the other, and both notice that. The network has not lost it. A message
// that a bad link has held up beyond its time stays lost, because nobody sees what became of it.
void Collector::dropped(const Occurrence& seen) {
  if (seen.reason != DropReason::closed || seen.message >= messages_.size()) return;
  Begun& message = messages_[static_cast<std::size_t>(seen.message)];
  if (seen.at <= message.due) message.ended = true;
}

void Collector::stated(const Occurrence& seen) {
  SymptomCollector::see(seen, *world_);
  hosts_[seen.node.value].campaigns += seen.fact->kind().activity == FactActivity::contest;
  if (const auto* routed = seen.fact->get_if<Routed>()) {
    if (!routed->endpoint || routed->endpoint.value >= hosts_.size()) return;
    Host& host = hosts_[seen.node.value];
    // An open call makes this a retry or a hedge.
    const bool is_repeated = end_call(seen.node, routed->ticket, !routed->redirected);
    host.retries += is_repeated && !routed->redirected;
    observe(Signal::new_calls, seen.node, {}, interval_, !is_repeated);
    host.balances = true;
    ++host.open_calls;
    calls_.push_back({seen.at, interval_, seen.node, routed->endpoint});
    open_calls_[key_of(seen.node, routed->ticket.value)] = calls_.size() - 1;
    LoggedRequest* request = logged(routed->request);
    if (request != nullptr && !request->endpoint) request->endpoint = routed->endpoint;
  } else if (const auto* called = seen.fact->get_if<Called>()) {
    if (!called->server || called->server.value > telemetry_.servers) return;
    hosts_[seen.node.value].has_called = true;
    hosts_[seen.node.value].retries += called->retry > 0;
    observe(Signal::new_calls, seen.node, {}, interval_, called->retry == 0);
    open_attempts_[called->request] = {seen.at, interval_, seen.node, called->server};
  } else if (const auto* attempt = seen.fact->get_if<AttemptEnded>()) {
    if (const auto open = open_attempts_.extract(attempt->request))
      observe_call(open.mapped(), !attempt->succeeded);
  } else if (const auto* ended = seen.fact->get_if<Ended>()) {
    const bool has_outcome =
        ended->ending != Ending::forwarded && ended->ending != Ending::cancelled;
    const bool was_sent =
        end_call(seen.node, ended->ticket,
                 has_outcome ? std::optional(ended->ending != Ending::completed) : std::nullopt);
    observe(Signal::rejected, seen.node, {}, interval_,
            !was_sent && ended->ending == Ending::rejected);
  }
}

// Returns whether the request had an open call. `failed` is empty if the outcome is never seen.
bool Collector::end_call(NodeId balancer, Ticket ticket, std::optional<bool> failed) {
  const auto open = open_calls_.extract(key_of(balancer, ticket.value));
  if (!open) return false;
  --hosts_[balancer.value].open_calls;
  if (failed) observe_call(calls_[open.mapped()], *failed);
  return true;
}

void Collector::observe_call(const Begun& call, bool failed) {
  observe(Signal::upstream_time, call.peer, {}, call.interval, (world_->now() - call.at).ns);
  observe(Signal::upstream_errors, call.peer, {}, call.interval, failed);
}

// A resource that has never been used has no metric.
void Collector::scrape_resources(NodeId node, Duration interval) {
  Host& host = hosts_[node.value];
  const Usage& usage = world_->machine(node).usage;
  const std::array busy{usage.cpu.total() / host.cores, usage.nic.total(), usage.disk};
  for (std::size_t i = 0; i < busy.size(); ++i) {
    if (busy[i] == Duration{}) continue;
    // Work counts when it is taken on, so the excess of one interval fills the next.
    const Duration used = std::min(busy[i] - host.busy[i], interval);
    host.busy[i] += used;
    observe(busy_signals[i], node, {}, interval_,
            static_cast<std::int64_t>(WideSigned{used.ns} * 1000 / interval.ns));
  }
  const std::vector<NodeMetric> gauges = world_->metrics(node);
  const auto working = std::ranges::find(gauges, busy_workers, &NodeMetric::name);
  const auto blocked = std::ranges::find(gauges, blocked_workers, &NodeMetric::name);
  if (working != gauges.end() && blocked != gauges.end() && working->value > 0) {
    observe(Signal::blocked_share, node, {}, interval_,
            static_cast<std::int64_t>(blocked->value * 1000 / working->value));
  }
  for (const NodeMetric& metric : gauges) {
    if (metric.name != queued_requests || usage.requests == 0) continue;
    // Little's law, with the node's mean rate of requests so far.
    const Wide wait = Wide{metric.value} * static_cast<Wide>(world_->now().ns) / usage.requests;
    observe(Signal::queue_time, node, {}, interval_,
            static_cast<std::int64_t>(std::min(wait, Wide{1} << 52)));
  }
  if (host.balances) observe(Signal::open_calls, node, {}, interval_, host.open_calls);
  if (host.balances || host.has_called)
    observe(Signal::retries, node, {}, interval_, std::exchange(host.retries, 0));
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
    if (sample.to > sample.from) scrape_resources(node, sample.to - sample.from);
    // A write that hangs must show before it ends.
    if (host.flushing) {
      observe(Signal::flush_time, node, {}, interval_, (sample.to - *host.flushing).ns);
    }
  }
  const NodeId client{telemetry_.servers + 1};
  if (client.value < hosts_.size()) {
    // The rate before the clients have started, and in that interval, is not their usual one.
    const bool has_begun =
        !telemetry_.requests.empty() && telemetry_.requests[0].begun <= sample.from;
    if (has_begun) observe(Signal::load, client, {}, interval_, load_);
    load_ = 0;
    observe(Signal::retries, client, {}, interval_, std::exchange(client_retries_, 0));
  }
  ++interval_;
}

FailureCounts Collector::failures_between(Time from, Time until) const {
  FailureCounts counts;
  for (const auto& [begun, failure] : failures_) {
    if (from <= begun && begun <= until) ++counts[failure];
  }
  return counts;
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
