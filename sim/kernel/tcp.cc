#include "sim/kernel/tcp.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/protocol/handshake.h"

namespace ballast {
namespace {

using Kind = Tcp::Packet::Kind;

// Linux's defaults, from tcp(7) and ip-sysctl.rst.
constexpr Duration min_timeout{208'000'000};      // TCP_RTO_MIN, and two ticks of its timer
constexpr Duration max_timeout{120'000'000'000};  // TCP_RTO_MAX
constexpr std::uint32_t orphan_retries = 8;

Duration doubled(Duration timeout, std::uint32_t times) {
  return std::min(timeout * (std::int64_t{1} << std::min(times, 10U)), max_timeout);
}

}  // namespace

Tcp::Connection* Tcp::find(ConnectionId id) {
  const std::uint32_t* slot = slots_.find(id);
  return slot == nullptr ? nullptr : &connections_[*slot];
}

Tcp::Flow* Tcp::find(NodeId self, ConnectionId id) {
  return by_node_[self.value].contains(id) ? &find(id)->flow_of(self) : nullptr;
}

std::uint32_t* Tcp::room_for(const Connection& connection) {
  for (const Port port : {connection.port, Port{0}}) {
    const auto found = listeners_.find({connection.flows[0].path.to, port});
    if (found != listeners_.end()) return &found->second;
  }
  return nullptr;
}

// --- Processes -----------------------------------------------------------------------------------

ConnectionId Tcp::connect(NodeId self, NodeId peer, Duration timeout) {
  if (!joins(self, peer)) return {};
  const ConnectionId id = last_id_ = last_id_.next();
  SIM_ASSERT(id, "a run has fewer than 2^32 connections");
  Connection& connection = connections_[slots_[id] = connections_.acquire()] = {};
  connection.flows[0].path = {id, self, peer};
  connection.flows[1].path = {id, peer, self};
  connection.connect_timeout =
      std::min(timeout > Duration{} ? timeout : timeout_, max_connect_time);
  for (const NodeId node : {self, peer}) by_node_[node.value].insert(id);
  return id;
}

void Tcp::close(NodeId self, ConnectionId connection) {
  if (by_node_[self.value].contains(connection)) closings_.emplace_back(self, connection);
}

void Tcp::reconnect(NodeId self, NodeId peer) {
  const auto backs_off = [&](NodeId from, NodeId to) {
    const ConnectionId* id = shared_.find(key_of(from, to));
    return id != nullptr && find(*id)->flow_of(from).timeouts > 0;
  };
  const ConnectionId* own = shared_.find(key_of(self, peer));
  if (own != nullptr && (backs_off(self, peer) || backs_off(peer, self))) close(self, *own);
}

std::optional<Duration> Tcp::connect_time(ConnectionId connection) const {
  const std::uint32_t* slot = slots_.find(connection);
  return slot == nullptr ? std::nullopt : connections_[*slot].handshake;
}

void Tcp::listen(NodeId self, Port port, std::optional<std::uint32_t> room) {
  listeners_[{self, port}] = room.value_or(0);
  if (!room) listeners_.erase({self, port});
}

ConnectionId Tcp::dial(NodeId self, NodeId peer, Port port) {
  SIM_ASSERT(joins(self, peer) && port != 0, "a process dials a port that TCP can reach");
  const ConnectionId id = connect(self, peer, {});
  find(id)->port = port;
  return id;
}

void Tcp::close_after(NodeId self, ConnectionId connection, PayloadRef last, bool aborts) {
  if (Flow* flow = find(self, connection)) {
    flow->last = last;
    flow->aborts = aborts;
  }
}

void Tcp::set_timeouts(NodeId self, ConnectionId connection, const SocketTimeouts& timeouts) {
  Flow* flow = find(self, connection);
  if (flow == nullptr) return;
  flow->options = timeouts;
  if (flow->state == State::idle && timeouts.user_timeout > Duration{})
    find(connection)->connect_timeout = std::min(timeouts.user_timeout, max_connect_time);
  new_timeouts_.emplace_back(self, connection);
}

void Tcp::finish_step(Host& host) {
  for (const auto& [node, id] : new_timeouts_) {
    if (Flow* flow = find(node, id)) await_keep_alive(host, *flow);
  }
  new_timeouts_.clear();
  for (const auto& [node, id] : closings_) {
    if (Connection* connection = find(id)) shut(host, *connection, connection->flow_of(node));
  }
  closings_.clear();
}

std::optional<Time> Tcp::write(Host& host, Path path, const Write& write) {
  if (!path.connection) {
    ConnectionId& shared = shared_[key_of(path.from, path.to)];
    if (!shared) {
      find(shared = connect(path.from, path.to, {}))->is_shared = true;
      ++egress_[path.from.value].peers;
    }
    path.connection = shared;
  }
  Connection* connection = find(path.connection);
  if (connection == nullptr) return std::nullopt;
  Flow& flow = connection->flow_of(path.from);
  if (flow.state > State::open || flow.path.from != path.from || flow.path.to != path.to)
    return std::nullopt;
  const bool is_last =
      flow.last && flow.last->type == write.payload.type && flow.last->slot == write.payload.slot;
  if (is_last && (flow.state < State::open || (flow.aborts && !flow.waiting.empty()))) {
    abort(host, *connection, flow);
    return std::nullopt;
  }
  if (!connection->is_shared && &flow == connection->flows.data())
    connection->last_request = host.error_about(write);
  if (flow.state == State::idle) {
    flow.state = State::connecting;
    flow.is_held = true;
    connection->dialled = host.now();
    flow.gives_up = saturating_add(host.now(), connection->connect_timeout);
    signal(host, flow, Kind::syn);
    set_timer(host, *connection, flow, host.now());
  }
  append(host, *connection, flow, write);
  if (is_last) leave(flow, State::closed);
  if (flow.segments.back().write.was_sent && flow.waiting.empty() &&
      connection->flow_of(path.to).state == State::open)
    flow.segments.back().announced = flow.last_arrival;
  return flow.segments.back().announced;
}

Time Tcp::write_alone(Host& host, Path path, const Write& write) {
  Connection& connection = *find(path.connection = connect(path.from, path.to, {}));
  connection.flows[0].state = State::open;
  connection.flows[1].state =
      host.machine(path.to) == Machine::listening ? State::open : State::gone;
  const Time due = *this->write(host, path, write);
  connection.flows[0].state = State::closed;  // without a FIN, which would reveal a loss early
  return due;
}

// --- Sending -------------------------------------------------------------------------------------

void Tcp::append(Host& host, Connection& connection, Flow& flow, const Write& write) {
  flow.segments.push_back({write, flow.bytes_written});
  flow.bytes_written += write.bytes;
  ++segments_;
  admit(host, connection, flow);
}

// Returns whether the packet is on its way. A packet that overtook another would wait for it, so it
// arrives just after it.
bool Tcp::send(Host& host, Flow& flow, Packet packet, const Passage& passage) {
  if (!passage.arrives) return false;
  flow.last_arrival = std::max(*passage.arrives, saturating_add(flow.last_arrival, {1}));
  host.schedule(flow.last_arrival, packet);
  return true;
}

bool Tcp::signal(Host& host, Flow& flow, Kind kind) {
  return send(host, flow, {kind, flow.path}, host.carry(flow.path, nullptr, host.now()));
}

// Sends a segment over the links, once the NIC has taken its last byte.
void Tcp::transmit(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence,
                   Time leaves) {
  Segment& segment = flow[sequence];
  if (segment.write.was_sent) host.note_retransmission(flow.path);
  const Passage passage =
      host.carry(flow.path, segment.write.message == 0 ? nullptr : &segment.write, leaves);
  segment.write.was_sent = true;
  segment.left = leaves;
  segment.passed = 0;
  segment.serial = ++flow.serials;
  if (!send(host, flow, {Kind::data, flow.path, sequence, segment.serial}, passage))
    lose(host, connection, flow, sequence);
  // In place of congestion control, a flow that has filled a queue sends as fast as that drains.
  if (passage.is_blocked) {
    flow.is_held = true;
    segment.serial = 0;
    flow.waiting.merge(flow.queued);
    flow.bytes_queued = 0;
  }
}

void Tcp::lose(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence) {
  if (sequence < flow.next || sequence >= flow.end()) return;
  flow.waiting.insert(sequence);
  set_timer(host, connection, flow, flow[sequence].left);
}

// An acknowledgement shows that the segments before its own are lost (RACK, RFC 8985). So a busy
// connection repairs a loss within a round trip, and only its last segments wait for the timer.
void Tcp::resume(Host& host, Connection& connection, Flow& flow, std::uint64_t serial) {
  flow.stop_timer();
  flow.is_held = false;
  for (auto at = flow.waiting.begin(); at != flow.waiting.end() && !flow.is_held;) {
    const std::uint64_t sequence = *at++;
    if (flow[sequence].serial <= serial) enqueue(host, connection, flow, sequence);
  }
  admit(host, connection, flow);
  if (flow.needs_ack()) set_timer(host, connection, flow, host.now());
}

// --- The timer (RFC 6298) ------------------------------------------------------------------------

void Tcp::Flow::stop_timer() {
  due = gives_up = Time::max();
  timeouts = 0;
  has_probed = false;
}

// Leaves a timer that is set already as it is.
void Tcp::set_timer(Host& host, Connection& connection, Flow& flow, Time from) {
  if (flow.due != Time::max() || flow.state == State::gone) return;
  const Duration wait = flow.state == State::connecting
                            ? syn_timeout(flow.timeouts)
                            : doubled(min_timeout + connection.round_trip, flow.timeouts);
  flow.due = std::max(std::min(saturating_add(from, wait), flow.gives_up), host.now());
  host.schedule(flow.due, {Kind::timer, flow.path});
}

void Tcp::expire(Host& host, Connection& connection, Flow& flow) {
  const bool connects = flow.state == State::connecting;
  if (host.now() >= flow.gives_up ||
      (flow.state == State::closed && flow.timeouts >= orphan_retries))
    return fail(host, connection, flow, SocketChange::timed_out);
  flow.due = Time::max();
  // A lone segment first gets a tail loss probe (RFC 8985), which is no timeout.
  if (connects || flow.end() - flow.next != 1 || std::exchange(flow.has_probed, true)) {
    ++flow.timeouts;
    flow.is_held = flow.has_probed = true;
    const Duration own = flow.options.user_timeout;
    if (flow.gives_up == Time::max())
      flow.gives_up = saturating_add(host.now(), own > Duration{} ? own : timeout_);
  }
  retransmit(host, connection, flow);
  set_timer(host, connection, flow, host.now());
}

// If only an acknowledgement is missing, the packet repeats data that the receiver has.
void Tcp::retransmit(Host& host, Connection& connection, Flow& flow) {
  const bool connects = flow.state == State::connecting;
  if (!connects && !flow.waiting.empty() && flow[*flow.waiting.begin()].write.was_sent) {
    enqueue(host, connection, flow, *flow.waiting.begin());
    return;
  }
  host.note_retransmission(flow.path);
  constexpr std::uint64_t no_segment = ~std::uint64_t{0};
  send(host, flow, {connects ? Kind::syn : Kind::data, flow.path, no_segment, ++flow.serials},
       host.carry(flow.path, nullptr, host.now()));
}

// --- Keep-alive (RFC 1122, 4.2.3.6) --------------------------------------------------------------

void Tcp::await_keep_alive(Host& host, Flow& flow) {
  const SocketTimeouts& options = flow.options;
  if (!options.keeps_alive || flow.state != State::open) return;
  const Duration silence = options.idle + options.interval * flow.keep_alives;
  const Time due = std::max(saturating_add(flow.heard, silence), host.now());
  if (due < flow.keep_alive_due)
    host.schedule(flow.keep_alive_due = due, {Kind::keep_alive_timer, flow.path});
}

void Tcp::keep_alive(Host& host, Connection& connection, Flow& flow) {
  const SocketTimeouts& options = flow.options;
  flow.keep_alive_due = Time::max();
  if (!options.keeps_alive || flow.state != State::open) return;
  if (flow.due != Time::max()) flow.heard = host.now();  // retransmissions take the place of probes
  const Duration silence = host.now() - flow.heard;
  if (silence >= options.idle + options.interval * flow.keep_alives) {
    if (options.user_timeout > Duration{} ? flow.keep_alives > 0 && silence >= options.user_timeout
                                          : flow.keep_alives >= options.probes) {
      signal(host, flow, Kind::reset);
      return fail(host, connection, flow, SocketChange::timed_out);
    }
    if (flow.keep_alives++ == 0) flow.heard = host.now() - options.idle;  // the option may be new
    signal(host, flow, Kind::keep_alive);
  }
  await_keep_alive(host, flow);
}

// --- Receiving -----------------------------------------------------------------------------------

void Tcp::handle(Host& host, const Packet& packet, bool is_cut) {
  if (packet.kind == Kind::turn) return take_turns(host, packet.path.from);
  Connection* found = find(packet.path.connection);
  if (found == nullptr) return;
  Connection& connection = *found;
  Flow& sender = connection.flow_of(packet.path.from);
  Flow& receiver = connection.flow_of(packet.path.to);
  if (!packet.is_timer() && (is_cut || host.machine(packet.path.to) == Machine::off)) {
    if (packet.kind == Kind::data) lose(host, connection, sender, packet.sequence);
    return;
  }
  if (!packet.is_timer()) {
    receiver.heard = host.now();
    if (std::exchange(receiver.keep_alives, 0) > 0) await_keep_alive(host, receiver);
  }
  switch (packet.kind) {
    case Kind::keep_alive_timer:
      if (sender.keep_alive_due == host.now()) keep_alive(host, connection, sender);
      break;
    case Kind::keep_alive:
      signal(host, receiver, receiver.state == State::gone ? Kind::reset : Kind::alive);
      break;
    case Kind::alive:
    case Kind::turn:
      break;
    case Kind::timer:
      if (sender.due == host.now()) expire(host, connection, sender);
      break;
    case Kind::syn:
      if (sender.state == State::connecting) answer_syn(host, connection);
      break;
    case Kind::syn_ack:
      if (receiver.state == State::connecting) establish(host, connection);
      break;
    case Kind::data:
      receive(host, connection, packet);
      break;
    case Kind::ack:
      receiver.bytes_freed = std::max(receiver.bytes_freed, packet.sequence);
      if (receiver.state != State::gone) resume(host, connection, receiver, packet.serial);
      break;
    case Kind::reset:
      fail(host, connection, receiver,
           receiver.state == State::connecting ? SocketChange::refused : SocketChange::reset);
      break;
  }
  erase_if_gone(host, connection);
}

void Tcp::answer_syn(Host& host, Connection& connection) {
  Flow& acceptor = connection.flows[1];
  bool listens = host.machine(acceptor.path.from) == Machine::listening;
  if (connection.port != 0) {
    const std::uint32_t* room = room_for(connection);
    listens = room != nullptr;
    if (listens && *room == 0) return;
  }
  signal(host, acceptor, listens ? Kind::syn_ack : Kind::reset);
}

void Tcp::establish(Host& host, Connection& connection) {
  auto& [opener, acceptor] = connection.flows;
  connection.handshake = host.now() - connection.dialled;
  if (opener.timeouts == 0) connection.round_trip = *connection.handshake;  // Karn's rule
  ++handshakes_;
  // A caller of may_have_connected() scans all connections at most once for so many handshakes.
  constexpr std::size_t remembered_handshakes = 256;
  if (recent_handshakes_.size() == remembered_handshakes) recent_handshakes_.pop();
  recent_handshakes_.push(opener.path);
  opener.state = State::open;
  acceptor.state = host.machine(opener.path.to) == Machine::listening ? State::open : State::gone;
  resume(host, connection, opener, 0);
  if (connection.port != 0) host.notify(opener.path, SocketChange::established);
  await_keep_alive(host, opener);
  if (!connection.is_shared || acceptor.state != State::open) return;
  // As RPC libraries do, the node drops a connection that its peer has replaced. If both have
  // connected, each keeps its own, and the node now knows that the peer can be reached.
  const std::uint64_t key = key_of(acceptor.path.from, acceptor.path.to);
  if (const ConnectionId* id = shared_.find(key)) {
    Connection& old = *find(*id);
    if (old.flow_of(acceptor.path.to).state <= State::open) {
      Flow& own = old.flow_of(acceptor.path.from);
      if (own.timeouts > 0) retransmit(host, old, own);
      return;
    }
    reset(host, *id);
  }
  shared_[key] = acceptor.path.connection;
  ++egress_[acceptor.path.from.value].peers;
}

void Tcp::receive(Host& host, Connection& connection, const Packet& packet) {
  Flow& sender = connection.flow_of(packet.path.from);
  Flow& receiver = connection.flow_of(packet.path.to);
  // A stream's packet may be a mere window update, which must not cut off the data before a close.
  if (connection.port != 0 && receiver.state == State::closed &&
      (!receiver.waiting.empty() || !receiver.queued.empty()))
    return lose(host, connection, sender, packet.sequence);
  // Both ends have closed at the same time, which is no error.
  if (sender.last && receiver.last && sender.state != State::open &&
      receiver.state != State::open && packet.sequence == sender.next &&
      sender.next + 1 == sender.end()) {
    sender[packet.sequence].has_arrived = true;
    deliver(host, sender);
    return leave(sender, State::gone);
  }
  if (receiver.state != State::open) {
    leave(receiver, State::gone);
    signal(host, receiver, Kind::reset);
    return lose(host, connection, sender, packet.sequence);
  }
  // A burst of handshakes may have filled the backlog meanwhile.
  const bool opens = connection.port != 0 && packet.sequence == 0 && sender.next == 0 &&
                     &sender == connection.flows.data();
  if (std::uint32_t* room = opens ? room_for(connection) : nullptr) {
    if (*room == 0) return lose(host, connection, sender, 0);
    --*room;
  }
  // Data carries an acknowledgement too.
  if (!receiver.needs_ack() && !receiver.is_held) receiver.stop_timer();
  const std::optional<Time> acknowledged = host.carry(receiver.path, nullptr, host.now()).arrives;
  if (packet.sequence >= sender.next && packet.sequence < sender.end()) {
    Segment& segment = sender[packet.sequence];
    segment.has_arrived = true;
    if (acknowledged) {
      sender.heard = host.now();
      const Duration sample = std::min(*acknowledged - segment.left, max_timeout);
      connection.round_trip += (sample - connection.round_trip) / 8;
    }
    if (!deliver(host, sender)) {
      leave(sender, State::gone);
      if (sender.last && sender.next == sender.end())
        leave(receiver, State::gone);  // it has been told
      return fail(host, connection, receiver, SocketChange::closed);
    }
  }
  // The data has taken half of the round trip. A flow that has filled at most half of its buffer
  // meanwhile is not limited by it, so the acknowledgement needs no event.
  const std::uint64_t delivered = sender.offset_of(sender.next);
  if (connection.port != 0 || sender.bytes_written - sender.bytes_freed <= send_buffer / 2)
    sender.bytes_freed = delivered;
  if (!acknowledged || sender.bytes_freed < delivered)
    set_timer(host, connection, sender, host.now());
  if (acknowledged && sender.due != Time::max())
    host.schedule(*acknowledged, {Kind::ack, receiver.path, delivered, packet.serial});
}

// Delivers the segments before the first gap. Returns false at the end of the stream.
bool Tcp::deliver(Host& host, Flow& flow) {
  for (; flow.next < flow.end() && flow[flow.next].has_arrived; ++flow.next, --segments_) {
    const Segment& segment = flow[flow.next];
    if (segment.write.message == 0) return false;
    if (flow.timeouts > 0 && flow.state == State::open) host.note_backoff(flow.path, segment.write);
    host.deliver(flow.path, segment.write, segment.announced != host.now());
  }
  if (const std::uint64_t done = flow.next - flow.first; 2 * done >= flow.segments.size()) {
    flow.segments.erase(flow.segments.begin(),
                        flow.segments.begin() + static_cast<std::ptrdiff_t>(done));
    flow.first = flow.next;
  }
  return flow.state != State::closed || flow.next < flow.end();
}

// --- Endings -------------------------------------------------------------------------------------

// Takes an end away from its process.
void Tcp::leave(Flow& flow, State state) {
  flow.state = state;
  if (state == State::gone) flow.stop_timer();
  const std::uint64_t key = key_of(flow.path.from, flow.path.to);
  const ConnectionId* shared = shared_.find(key);
  if (shared == nullptr || *shared != flow.path.connection) return;
  shared_.take(key);
  --egress_[flow.path.from.value].peers;
}

// May erase the connection.
void Tcp::shut(Host& host, Connection& connection, Flow& flow) {
  if (flow.state == State::open) {
    leave(flow, State::closed);
    append(host, connection, flow, {});
  } else if (flow.state < State::open && &flow == connection.flows.data()) {
    leave(flow, State::gone);
    erase_if_gone(host, connection);
  }
}

// May erase the connection.
void Tcp::abort(Host& host, Connection& connection, Flow& flow) {
  if (flow.state == State::open) signal(host, flow, Kind::reset);
  leave(flow, State::gone);
  drop_from(host, flow, flow.next, DropReason::closed);
  erase_if_gone(host, connection);
}

// A connection that was never established reports each of its writes, because none has left.
void Tcp::fail(Host& host, Connection& connection, Flow& flow, SocketChange change) {
  const bool is_unreachable = change == SocketChange::timed_out && flow.state == State::connecting;
  const ConnectionFailure failure = change == SocketChange::refused ? ConnectionFailure::refused
                                    : is_unreachable                ? ConnectionFailure::unreachable
                                                                    : ConnectionFailure::reset;
  const auto report = [&](const ConnectionError& about) {
    host.report(flow.path.from,
                {failure, flow.path.to, about.request, about.ticket, flow.path.connection});
  };
  if (connection.port != 0) {
    if (flow.state == State::connecting || flow.state == State::open)
      host.notify(flow.path, change);
  } else if (flow.state == State::connecting) {
    for (const Segment& segment : flow.segments) report(host.error_about(segment.write));
  } else if (flow.state == State::open &&
             (connection.is_shared || &flow == connection.flows.data())) {
    report(connection.last_request);
  }
  leave(flow, State::gone);
  drop_from(host, flow, flow.next,
            failure == ConnectionFailure::refused ? DropReason::down : DropReason::closed);
}

void Tcp::drop_from(Host& host, Flow& flow, std::uint64_t sequence, DropReason reason) {
  for (std::uint64_t each = sequence; each < flow.end(); ++each, --segments_) {
    if (flow[each].write.message != 0) host.drop(flow.path, flow[each].write, reason);
  }
  withdraw_from(host, flow, sequence);
  flow.bytes_written = flow.offset_of(sequence);
  flow.segments.resize(sequence - flow.first);
  count_backlog(host, flow);
}

void Tcp::erase_if_gone(Host& host, Connection& connection) {
  const auto& [opener, acceptor] = connection.flows;
  if (opener.state != State::gone ||
      (acceptor.state != State::gone && acceptor.state != State::idle))
    return;
  const ConnectionId id = opener.path.connection;
  for (Flow& flow : connection.flows) {
    drop_from(host, flow, flow.next, DropReason::closed);
    by_node_[flow.path.from.value].erase(id);
  }
  connections_.release(*slots_.take(id));
}

void Tcp::stop_listening(NodeId node) {
  listeners_.erase(listeners_.lower_bound({node, 0}), listeners_.lower_bound({node.next(), 0}));
}

void Tcp::kill(Host& host, NodeId node) {
  stop_listening(node);
  for (const ConnectionId id : by_node_[node.value]) {
    Connection& connection = *find(id);
    Flow& flow = connection.flow_of(node);
    const std::uint64_t lost = first_unbuffered(connection, flow);
    flow.frozen_at.reset();
    if (lost < flow.end()) {
      drop_from(host, flow, lost, DropReason::closed);
      if (flow.state == State::closed) append(host, connection, flow, {});  // The FIN was last.
    }
    close(node, id);
  }
  finish_step(host);
}

// The segments that have left the machine still arrive.
void Tcp::lose_power(Host& host, NodeId node) {
  stop_listening(node);
  for (const ConnectionId id : std::set(by_node_[node.value])) {
    Connection& connection = *find(id);
    Flow& flow = connection.flow_of(node);
    if (flow.state == State::idle && &flow != connection.flows.data()) continue;
    std::uint64_t kept = flow.next;
    while (kept < flow.admitted && !flow.waiting.contains(kept) && !flow.queued.contains(kept) &&
           flow[kept].left <= host.now())
      ++kept;
    drop_from(host, flow, kept, DropReason::closed);
    flow.last_arrival = std::min(flow.last_arrival, host.now());
    leave(flow, State::gone);
    erase_if_gone(host, connection);
  }
  egress_[node.value].round_robin.clear();
  egress_[node.value].next_turn = Time::max();
}

void Tcp::reset(Host& host, ConnectionId connection) {
  Connection& found = *find(connection);
  for (Flow& flow : found.flows) fail(host, found, flow, SocketChange::reset);
  erase_if_gone(host, found);
}

// --- Inspection ----------------------------------------------------------------------------------

bool Tcp::Connection::is_open_on(const LinkSet& links) const {
  const auto [id, a, b] = flows[0].path;
  return (flows[0].state == State::open || flows[1].state == State::open) &&
         (links.contains(a, b) || links.contains(b, a));
}

bool Tcp::may_have_connected(const LinkSet& links, std::uint64_t count) const {
  const std::uint64_t unseen = handshakes_ - count;
  if (unseen > recent_handshakes_.size()) return true;
  for (std::size_t i = recent_handshakes_.size() - unseen; i < recent_handshakes_.size(); ++i) {
    const auto [id, a, b] = recent_handshakes_[i];
    if (links.contains(a, b) || links.contains(b, a)) return true;
  }
  return false;
}

bool Tcp::has_open(const LinkSet& links) const {
  return std::any_of(slots_.begin(), slots_.end(),
                     [&](const auto& each) { return connections_[each.second].is_open_on(links); });
}

std::vector<Tcp::Path> Tcp::open_on(const LinkSet& links, bool busiest) const {
  std::vector<Path> open;
  std::vector<Path> busy;
  for (const auto& [id, slot] : slots_) {
    if (!connections_[slot].is_open_on(links)) continue;
    const auto& [a, b] = connections_[slot].flows;
    open.push_back(a.path);
    if (a.state == b.state && (a.next < a.end() || b.next < b.end())) busy.push_back(a.path);
  }
  return busiest && !busy.empty() ? busy : open;
}

std::vector<Tcp::End> Tcp::ends_at(NodeId node) const {
  std::vector<End> ends;
  if (!is_used()) return ends;
  for (const ConnectionId id : by_node_[node.value]) {
    for (const Flow& flow : connections_[*slots_.find(id)].flows) {
      if (flow.path.from != node || flow.state == State::idle || flow.state == State::gone)
        continue;
      const std::string_view state = flow.state == State::connecting ? "connecting"
                                     : flow.state == State::open     ? "open"
                                                                     : "closed";
      ends.push_back({flow.path.to, state, flow.bytes_written - flow.offset_of(flow.next)});
    }
  }
  return ends;
}

Time Tcp::resumes_at(const NodeSet& among) const {
  Time last;
  for (const auto& [id, slot] : slots_) {
    for (const Flow& flow : connections_[slot].flows) {
      if (!among.contains(flow.path.from) || !among.contains(flow.path.to)) continue;
      const Time resumes = std::max(flow.last_arrival, flow.due == Time::max() ? Time{} : flow.due);
      last = std::max(last, resumes);
      if (flow.state == State::gone || (flow.queued.empty() && flow.admitted == flow.end()))
        continue;
      // The rest needs the NIC, and a round trip for each filling of the send buffer.
      const auto fillings =
          static_cast<std::int64_t>((flow.bytes_written - flow.bytes_freed) / send_buffer + 1);
      const Time sent = std::max(egress_[flow.path.from.value].drained, resumes);
      last = std::max(last, saturating_add(sent, connections_[slot].round_trip * fillings));
    }
  }
  return last;
}

}  // namespace ballast
