// The way of a write to the links: it waits in its process for room in the send buffer, and then in
// the buffer for its connection's turns at the NIC. See tcp.h.
#include <algorithm>
#include <utility>

#include "sim/kernel/tcp.h"

namespace ballast {

// --- The send buffer -----------------------------------------------------------------------------

// Starts each write whose first byte has room. A process that uses ports blocks in its own socket
// (see stream.h), so all that it has written is in the buffer.
void Tcp::admit(Host& host, Connection& connection, Flow& flow) {
  while (flow.admitted < flow.frozen_at.value_or(flow.end()) &&
         (connection.port != 0 || flow[flow.admitted].offset < flow.bytes_freed + send_buffer)) {
    const std::uint64_t sequence = flow.admitted++;
    if (flow.is_held) {
      flow.waiting.insert(sequence);
    } else {
      enqueue(host, connection, flow, sequence);
    }
  }
  count_backlog(host, flow);
}

// Returns the first write of which the process still has a part.
std::uint64_t Tcp::first_unbuffered(const Connection& connection, Flow& flow) {
  if (connection.port != 0 || flow.state == State::gone || flow.next == flow.end())
    return flow.end();
  if (flow.frozen_at) return *flow.frozen_at;
  // The model acknowledges only whole writes, so the part of the oldest that has left counts too.
  const std::uint64_t limit = flow.bytes_freed + flow[flow.next].passed + send_buffer;
  std::uint64_t sequence = flow.next;
  while (sequence < flow.end() &&
         (flow[sequence].write.was_sent || flow.offset_of(sequence + 1) <= limit))
    ++sequence;
  return sequence;
}

// Undoes admit() for this segment and all later ones.
void Tcp::withdraw_from(Host& host, Flow& flow, std::uint64_t sequence) {
  for (auto at = flow.queued.lower_bound(sequence); at != flow.queued.end();
       at = flow.queued.erase(at))
    flow.bytes_queued -= flow[*at].write.bytes - flow[*at].passed;
  flow.waiting.erase(flow.waiting.lower_bound(sequence), flow.waiting.end());
  flow.admitted = std::min(flow.admitted, sequence);
  count_backlog(host, flow);
}

void Tcp::freeze(Host& host, NodeId node) {
  for (const ConnectionId id : by_node_[node.value]) {
    Connection& connection = *find(id);
    Flow& flow = connection.flow_of(node);
    const std::uint64_t sequence = first_unbuffered(connection, flow);
    if (sequence == flow.end()) continue;
    flow.frozen_at = sequence;
    withdraw_from(host, flow, sequence);
  }
}

void Tcp::thaw(Host& host, NodeId node) {
  for (const ConnectionId id : by_node_[node.value]) {
    Connection& connection = *find(id);
    Flow& flow = connection.flow_of(node);
    flow.frozen_at.reset();
    if (flow.state != State::gone) admit(host, connection, flow);
  }
}

// --- The NIC -------------------------------------------------------------------------------------

// A segment needs no turn, and thus no event, if no flow waits and the NIC has room for it.
void Tcp::enqueue(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence) {
  flow.waiting.erase(sequence);
  const NodeId node = flow.path.from;
  const Nic& nic = host.nic(node);
  const Segment& segment = flow[sequence];
  if (!nic.has_limit() || flow.path.to == node ||
      (segment.write.message == 0 && flow.queued.empty()))
    return transmit(host, connection, flow, sequence, host.now());
  Egress& egress = egress_[node.value];
  const std::uint64_t bytes = segment.write.bytes - segment.passed;
  if (egress.round_robin.empty() && nic.has_room(host.now(), bytes))
    return transmit(host, connection, flow, sequence,
                    host.pass_nic(node, segment.write.payload, bytes));
  flow.queued.insert(sequence);
  flow.bytes_queued += bytes;
  count_backlog(host, flow);
  if (!std::exchange(flow.awaits_turn, true)) egress.round_robin.push(flow.path.connection);
  schedule_turn(host, node);
}

void Tcp::schedule_turn(Host& host, NodeId node) {
  Egress& egress = egress_[node.value];
  if (egress.round_robin.empty() || egress.next_turn != Time::max()) return;
  egress.next_turn = host.nic(node).free_at(host.now());
  host.schedule(egress.next_turn, {Packet::Kind::turn, {{}, node, node}});
}

// Serves flows until the NIC has a burst to send, so that many small writes share one event.
void Tcp::take_turns(Host& host, NodeId node) {
  Egress& egress = egress_[node.value];
  if (egress.next_turn != host.now()) return;  // The machine has lost power meanwhile.
  egress.next_turn = Time::max();
  for (std::uint64_t sent = 0; sent < host.nic(node).burst() && !egress.round_robin.empty();) {
    Connection* connection = find(egress.round_robin.front());
    egress.round_robin.pop();
    if (connection == nullptr) continue;
    Flow& flow = connection->flow_of(node);
    if (flow.state == State::gone && !flow.queued.empty())
      withdraw_from(host, flow, *flow.queued.begin());
    sent += send_burst(host, *connection, flow);
    flow.awaits_turn = !flow.queued.empty();
    if (flow.awaits_turn) egress.round_robin.push(flow.path.connection);
  }
  schedule_turn(host, node);
}

// Returns the bytes that the NIC has taken. Retransmissions go first, because they are the oldest.
std::uint64_t Tcp::send_burst(Host& host, Connection& connection, Flow& flow) {
  const Nic& nic = host.nic(flow.path.from);
  std::uint64_t sent = 0;
  while (sent < nic.burst() && !flow.queued.empty()) {
    const std::uint64_t sequence = *flow.queued.begin();
    Segment& segment = flow[sequence];
    const std::uint64_t bytes = std::min(segment.write.bytes - segment.passed, nic.burst() - sent);
    if (bytes > 0) host.pass_nic(flow.path.from, segment.write.payload, bytes);
    sent += bytes;
    segment.passed += bytes;
    flow.bytes_queued -= bytes;
    if (segment.passed < segment.write.bytes) break;
    flow.queued.erase(flow.queued.begin());
    transmit(host, connection, flow, sequence, nic.free_at(host.now()));
  }
  count_backlog(host, flow);
  return sent;
}

// A flow that waits only for its peer has no backlog, because the NIC is not what holds it up.
void Tcp::count_backlog(Host& host, Flow& flow) {
  const std::uint64_t bytes =
      flow.queued.empty() ? 0
                          : flow.bytes_queued + flow.bytes_written - flow.offset_of(flow.admitted);
  if (bytes == flow.backlog) return;
  Egress& egress = egress_[flow.path.from.value];
  egress.backlog = egress.backlog - flow.backlog + bytes;
  flow.backlog = bytes;
  const Nic& nic = host.nic(flow.path.from);
  egress.drained = saturating_add(nic.free_at(host.now()), nic.time_of(egress.backlog));
  if (bytes == 0) {
    egress.peer_backlogs.erase(flow.path.connection);
  } else if (find(flow.path.connection)->is_shared) {
    egress.peer_backlogs[flow.path.connection] = bytes;
  }
}

// --- Admission control ---------------------------------------------------------------------------

void Tcp::note_request(NodeId node, EventId step) {
  if (is_used() && egress_[node.value].peers > 0) egress_[node.value].request_steps.push(step);
}

void Tcp::note_write(Path path, EventId step) {
  Egress& egress = egress_[path.from.value];
  Ring<EventId>& steps = egress.request_steps;
  while (!steps.empty() && steps.front() < step) steps.pop();
  if (steps.empty() || steps.front() != step || path.connection || path.to == path.from) return;
  const ConnectionId* shared = shared_.find(key_of(path.from, path.to));
  if (shared == nullptr) return;
  if (std::exchange(egress.recipients_step, step) != step) egress.recipients.clear();
  egress.recipients.push_back(*shared);
}

// Returns the shortest backlog among the peers that got the latest request. A connection that waits
// for its peer says nothing about the NIC. If no other is left, any peer may get the next request.
std::uint64_t Tcp::shortest_backlog(NodeId node) const {
  constexpr std::uint64_t none = ~std::uint64_t{0};
  const Egress& egress = egress_[node.value];
  std::uint64_t shortest = none;
  for (const ConnectionId id : egress.recipients) {
    const std::uint32_t* slot = slots_.find(id);
    if (slot == nullptr) continue;
    for (const Flow& flow : connections_[*slot].flows) {
      if (flow.path.from == node && !flow.waits_for_peer())
        shortest = std::min(shortest, flow.backlog);
    }
  }
  if (shortest != none) return shortest;
  if (egress.peer_backlogs.size() < egress.peers) return 0;
  for (const auto& [id, bytes] : egress.peer_backlogs) shortest = std::min(shortest, bytes);
  return shortest;
}

// The first copy of a new request waits behind the shortest backlog. The connections have equal
// shares, so no other peer gets more bytes than that meanwhile.
std::uint64_t Tcp::backlog(NodeId node) const {
  if (!is_used()) return 0;
  const Egress& egress = egress_[node.value];
  if (egress.peer_backlogs.empty()) return egress.backlog;
  const std::uint64_t shortest = shortest_backlog(node);
  std::uint64_t counted = egress.backlog;
  for (const auto& [id, bytes] : egress.peer_backlogs) counted -= bytes - std::min(bytes, shortest);
  return counted;
}

}  // namespace ballast
