// What passes between the sockets of a hosted program and the network. Only the simulator
// reads these values, so they travel beside the JSON lines of the protocol, and not within them.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "sim/kernel/udp.h"
#include "sim/protocol/host/sockets.h"

namespace ballast::external {

// An incarnation's number for a connection: odd if the program has connected, and even if a peer
// has.
using Link = std::int64_t;

struct LinkSegment {
  Link link = 0;
  NodeId peer;
  StreamSegment segment;
  BALLAST_DESCRIBE(LinkSegment, link, peer, segment);
};

struct PeerDatagram {
  NodeId peer;
  UdpDatagram datagram;
  BALLAST_DESCRIBE(PeerDatagram, peer, datagram);
};

struct LinkChange {
  Link link = 0;
  SocketChange change = SocketChange::established;
};

// The members are the arguments of Sockets::listen().
struct ListenOrder {
  Port port = 0;
  std::optional<std::uint32_t> room;
  BALLAST_DESCRIBE(ListenOrder, port, room);
};

struct TimeoutsOrder {
  Link link = 0;
  SocketTimeouts timeouts;
  BALLAST_DESCRIBE(TimeoutsOrder, link, timeouts);
};

// This is the content of the event `socket`.
using SocketInput = std::variant<LinkSegment, LinkChange, PeerDatagram>;
// These are the effects of a step on the network.
using SocketOrder = std::variant<LinkSegment, ListenOrder, TimeoutsOrder, PeerDatagram>;
using SocketOrders = std::vector<SocketOrder>;

}  // namespace ballast::external
