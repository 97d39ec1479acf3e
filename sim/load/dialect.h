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
  Request request;         // The command is set only if the client is the sender.
  Response response = {};  // The response is set only if the server is the sender.
  bool is_final = false;   // A check has asked for this request after the end of the workload.
  // If the message goes to another node first, this names the server that the client has chosen.
  NodeId server = {};
};

// Describes clients that speak another protocol than Ballast's own, such as Maelstrom's or HTTP.
class ClientDialect {
 public:
  // Returns the name by which a scenario selects this dialect.
  virtual std::string_view name() const = 0;
  // Returns whether each client keeps to one server, whatever the workload says.
  virtual bool pins_clients() const = 0;
  // Returns the delay of a client's messages, if network.latency applies only between servers.
  virtual std::optional<Duration> client_latency() const { return {}; }
  // Returns the metrics that this dialect adds to those of every run.
  virtual std::span<const MetricInfo> metrics() const { return {}; }

  // Decodes a message that is sent or received. Returns nothing unless it is a client's request or
  // the reply to one.
  virtual std::optional<ClientMessage> translate(const Occurrence& message,
                                                 const World& world) const = 0;
  // Returns the JSON members that describe an operation in history.jsonl, from "f" to "value". An
  // empty string selects the members of Ballast's own operation.
  virtual std::string history_members(const World& world, const RequestId& id,
                                      bool succeeded) const = 0;

 protected:
  ~ClientDialect() = default;
};

// Decodes Ballast's own requests and answers, and passes any other message to the dialect's
// translate(). `dialect` may be null.
std::optional<ClientMessage> client_message(const ClientDialect* dialect, const Occurrence& message,
                                            const World& world);

}  // namespace ballast
