// The calls that a step makes on the TCP of its machine.
#pragma once

#include <optional>

#include "sim/base/time.h"
#include "sim/protocol/host/payload.h"

namespace ballast {

using Port = std::uint16_t;

// The options of tcp(7) that decide how soon a dead peer is noticed.
struct SocketTimeouts {
  Duration user_timeout;  // TCP_USER_TIMEOUT; 0 for the network's
  bool keeps_alive = false;
  Duration idle{7'200'000'000'000};
  Duration interval{75'000'000'000};
  std::uint32_t probes = 9;
  BALLAST_DESCRIBE(SocketTimeouts, user_timeout, keeps_alive, idle, interval, probes);
};

// `closed`: the peer's process has ended, and all its data has arrived.
BALLAST_ENUM(SocketChange, established, closed, refused, reset, timed_out);

// The kernel's message to a process about a connection of Sockets::dial(). It keeps its place among
// the data. All changes but `established` end the connection.
struct SocketEvent {
  SocketChange change = SocketChange::established;
  NodeId peer;
  BALLAST_DESCRIBE(SocketEvent, change, peer);
};

class Sockets {
 public:
  // Step has the documentation of these five.
  virtual bool joins(NodeId self, NodeId peer) const = 0;
  virtual ConnectionId connect(NodeId self, NodeId peer, Duration timeout) = 0;
  virtual void close(NodeId self, ConnectionId connection) = 0;
  virtual void reconnect(NodeId self, NodeId peer) = 0;
  virtual std::optional<Duration> connect_time(ConnectionId connection) const = 0;

  // The others are for processes that use ports, as real servers do.
  //
  // Lets the machine take `room` further connections to a port; port 0 stands for all. It then
  // drops handshakes, as with a full backlog. With nothing for `room`, it refuses them again.
  virtual void listen(NodeId self, Port port, std::optional<std::uint32_t> room) = 0;
  // Like connect(). The first message tells the peer of the connection, and both ends get
  // SocketEvents in place of ConnectionErrors.
  virtual ConnectionId dial(NodeId self, NodeId peer, Port port) = 0;
  // Closes this end once a message has been sent. That message is all that the peer hears of it.
  // With `aborts`, data that would need a retransmission is dropped.
  virtual void close_after(NodeId self, ConnectionId connection, PayloadRef last, bool aborts) = 0;
  virtual void set_timeouts(NodeId self, ConnectionId connection,
                            const SocketTimeouts& timeouts) = 0;

 protected:
  ~Sockets() = default;
};

}  // namespace ballast
