#include "sim/extensions/programs/host/socket_bridge.h"

namespace ballast::external {
namespace {

bool closes(SegmentKind kind) { return kind == SegmentKind::Close || kind == SegmentKind::Reset; }

}  // namespace

void send_segment(StepContext& context, NodeId peer, ConnectionId over, StreamSegment segment) {
  const SegmentKind kind = segment.kind;
  const std::uint32_t type = context.pools->index_of<StreamSegment>();
  const PayloadRef payload{type,
                           context.pools->typed<StreamSegment>(type).put(std::move(segment), 1)};
  context.effects->ahead.push_back({peer, payload, over});
  if (closes(kind))
    context.sockets->close_after(context.self, over, payload, kind == SegmentKind::Reset);
}

bool SocketBridge::takes(const Pools& pools, PayloadRef payload) {
  return payload_as<StreamSegment>(pools, payload) != nullptr ||
         payload_as<SocketEvent>(pools, payload) != nullptr ||
         payload_as<UdpDatagram>(pools, payload) != nullptr;
}

SocketInput SocketBridge::input_of(NodeId from, PayloadRef payload, const StepContext& context) {
  if (const auto* datagram = payload_as<UdpDatagram>(*context.pools, payload))
    return PeerDatagram{from, *datagram};
  const auto own = links_.find(context.connection);
  const Link link = own != links_.end() ? own->second : Link{2} * context.connection.value;
  if (const auto* event = payload_as<SocketEvent>(*context.pools, payload)) {
    if (event->change != SocketChange::established) forget(context.connection);
    return LinkChange{link, event->change};
  }
  const StreamSegment& segment = *payload_as<StreamSegment>(*context.pools, payload);
  if (closes(segment.kind)) forget(context.connection);
  return LinkSegment{link, from, segment};
}

void SocketBridge::carry_out(SocketOrder order, StepContext& context) {
  if (context.sockets == nullptr) return;  // the world has only this node
  if (const auto* listen = std::get_if<ListenOrder>(&order))
    return context.sockets->listen(context.self, listen->port, listen->room);
  if (const auto* set = std::get_if<TimeoutsOrder>(&order))
    return context.sockets->set_timeouts(context.self, connection_of(set->link), set->timeouts);
  if (auto* sent = std::get_if<PeerDatagram>(&order)) {
    return context.effects->ahead.push_back(
        outgoing_datagram(*context.pools, sent->peer, std::move(sent->datagram)));
  }
  auto& [link, peer, segment] = std::get<LinkSegment>(order);
  if (segment.kind == SegmentKind::Connect)
    links_[connections_[link] = context.sockets->dial(context.self, peer, segment.port)] = link;
  const ConnectionId connection = connection_of(link);
  if (closes(segment.kind)) forget(connection);
  send_segment(context, peer, connection, std::move(segment));
}

ConnectionId SocketBridge::connection_of(Link link) const {
  return link % 2 == 0 ? ConnectionId{static_cast<std::uint32_t>(link / 2)} : connections_.at(link);
}

void SocketBridge::forget(ConnectionId connection) {
  if (const auto own = links_.extract(connection)) connections_.erase(own.mapped());
}

}  // namespace ballast::external
