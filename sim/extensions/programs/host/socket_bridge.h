// Joins the sockets of a hosted program to the kernel's network. An incarnation must be repeatable
// from its events, so the program's side (socket_table.h) only takes inputs and gives orders.
#pragma once

#include <map>

#include "sim/extensions/programs/host/socket_traffic.h"
#include "sim/protocol/step.h"

namespace ballast::external {

// Sends at once. A Close or a Reset also closes this end.
void send_segment(StepContext& context, NodeId peer, ConnectionId over, StreamSegment segment);

class SocketBridge {
 public:
  static bool takes(const Pools& pools, PayloadRef payload);
  // REQUIRES that the bridge takes() the payload.
  SocketInput input_of(NodeId from, PayloadRef payload, const StepContext& context);
  void carry_out(SocketOrder order, StepContext& context);

 private:
  ConnectionId connection_of(Link link) const;
  void forget(ConnectionId connection);

  // Of the connections that the program has made.
  std::map<Link, ConnectionId> connections_;
  std::map<ConnectionId, Link> links_;
};

}  // namespace ballast::external
