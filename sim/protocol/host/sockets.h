// The calls that a step makes on the TCP of its machine. Step has their documentation.
#pragma once

#include <optional>

#include "sim/base/time.h"
#include "sim/protocol/request.h"

namespace ballast {

class Sockets {
 public:
  virtual ConnectionId connect(NodeId self, NodeId peer, Duration timeout) = 0;
  virtual void close(NodeId self, ConnectionId connection) = 0;
  virtual void reconnect(NodeId self, NodeId peer) = 0;
  virtual std::optional<Duration> connect_time(ConnectionId connection) const = 0;

 protected:
  ~Sockets() = default;
};

}  // namespace ballast
