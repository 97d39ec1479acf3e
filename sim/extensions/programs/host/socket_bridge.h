// Joins the sockets of a hosted program to the kernel's TCP. An incarnation must be repeatable from
// its events, so the program's side (socket_table.h) only reads events and writes orders, both as
// JSON.
#pragma once

#include <map>

#include "sim/base/value.h"
#include "sim/kernel/stream.h"
#include "sim/protocol/step.h"

namespace ballast::external {

// An incarnation's number for a connection: odd if the program has connected, and even if a peer
// has.
using Link = std::int64_t;

// Both use the members of an object.
void write_segment(JsonWriter& w, const StreamSegment& segment);
StreamSegment read_segment(const Value& object);

// Sends at once. A Close or a Reset also closes this end.
void send_segment(StepContext& context, NodeId peer, ConnectionId over, StreamSegment segment);

class SocketBridge {
 public:
  static bool takes(const Pools& pools, PayloadRef payload);
  // Writes the members of the event `socket`: "link", and a "change" or "peer" and a segment.
  void write_event(JsonWriter& w, NodeId from, PayloadRef payload, const StepContext& context);
  // An order has "listen" and maybe "room"; or "link" and "timeouts"; or "link", "peer" and a
  // segment.
  void carry_out(const Value& order, StepContext& context);

 private:
  void forget(ConnectionId connection);

  // Of the connections that the program has made.
  std::map<Link, ConnectionId> connections_;
  std::map<ConnectionId, Link> links_;
};

}  // namespace ballast::external
