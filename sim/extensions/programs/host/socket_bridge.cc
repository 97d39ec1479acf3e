#include "sim/extensions/programs/host/socket_bridge.h"

#include "sim/extensions/programs/line.h"

namespace ballast::external {
namespace {

bool closes(SegmentKind kind) { return kind == SegmentKind::Close || kind == SegmentKind::Reset; }

}  // namespace

void write_segment(JsonWriter& w, const StreamSegment& segment) {
  w.member("kind", name_of(segment.kind)).member("port", std::uint32_t{segment.port});
  w.member("from", to_text(segment.from)).member("to", to_text(segment.to));
  write_bytes(w, segment.bytes);
}

StreamSegment read_segment(const Value& object) {
  return {member_as<SegmentKind>(object, "kind"), parse_address(get(object, "from").text).value(),
          parse_address(get(object, "to").text).value(),
          static_cast<Port>(number_at(object, "port")), bytes_in(object)};
}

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
         payload_as<SocketEvent>(pools, payload) != nullptr;
}

void SocketBridge::write_event(JsonWriter& w, NodeId from, PayloadRef payload,
                               const StepContext& context) {
  const auto own = links_.find(context.connection);
  w.member("link", own != links_.end() ? own->second : Link{2} * context.connection.value);
  if (const auto* event = payload_as<SocketEvent>(*context.pools, payload)) {
    w.member("change", name_of(event->change));
    if (event->change != SocketChange::established) forget(context.connection);
    return;
  }
  const StreamSegment& segment = *payload_as<StreamSegment>(*context.pools, payload);
  write_segment(w.member("peer", from.value), segment);
  if (closes(segment.kind)) forget(context.connection);
}

void SocketBridge::carry_out(const Value& order, StepContext& context) {
  if (context.sockets == nullptr) return;  // the world has only this node
  if (order.find("listen") != nullptr) {
    return context.sockets->listen(context.self, member_as<Port>(order, "listen"),
                                   member_as<std::optional<std::uint32_t>>(order, "room"));
  }
  const Link link = number_at(order, "link");
  const NodeId peer{static_cast<std::uint32_t>(number_at(order, "peer"))};
  StreamSegment segment = peer ? read_segment(order) : StreamSegment{};
  if (segment.kind == SegmentKind::Connect)
    links_[connections_[link] = context.sockets->dial(context.self, peer, segment.port)] = link;
  const ConnectionId connection =
      link % 2 == 0 ? ConnectionId{static_cast<std::uint32_t>(link / 2)} : connections_.at(link);
  if (!peer)
    return context.sockets->set_timeouts(context.self, connection,
                                         member_as<SocketTimeouts>(order, "timeouts"));
  if (closes(segment.kind)) forget(connection);
  send_segment(context, peer, connection, std::move(segment));
}

void SocketBridge::forget(ConnectionId connection) {
  if (const auto own = links_.extract(connection)) connections_.erase(own.mapped());
}

}  // namespace ballast::external
