// Clients that speak another protocol than Ballast's own, such as Maelstrom's or HTTP. These
// clients send each request once. An extension supplies them.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sim/kernel/observer.h"
#include "sim/load/client.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

// A message between a client and a server, in Ballast's terms.
struct ClientMessage {
  Request request;         // the command is known only if the client is the sender
  Response response = {};  // only if the server is the sender
  bool is_final = false;   // asked by a check after the workload has ended
  NodeId server = {};      // that the client has chosen, if the message goes to another node first
};

class ClientDialect {
 public:
  // The word that a scenario gives.
  virtual std::string_view name() const = 0;
  // Whether each client keeps to one server, whatever the workload says.
  virtual bool pins_clients() const = 0;
  // The delay of a client's messages, if network.latency applies only between servers.
  virtual std::optional<Duration> client_latency() const { return {}; }
  // The further metrics of a run.
  virtual std::span<const MetricInfo> metrics() const { return {}; }

  // Nothing if the message that is sent or received is no client's request or reply.
  virtual std::optional<ClientMessage> translate(const Occurrence& message,
                                                 const World& world) const = 0;
  // The JSON members that describe an operation in history.jsonl, from "f" to "value". Empty if
  // those of Ballast's operation apply.
  virtual std::string history_members(const World& world, const RequestId& id,
                                      bool succeeded) const = 0;

 protected:
  ~ClientDialect() = default;
};

// Like ClientDialect::translate(), also for Ballast's own requests and answers. `dialect` may be
// null.
std::optional<ClientMessage> client_message(const ClientDialect* dialect, const Occurrence& message,
                                            const World& world);

}  // namespace ballast
