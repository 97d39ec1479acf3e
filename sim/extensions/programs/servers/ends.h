// The built-in nodes around real servers: clients, and endpoints that answer HTTP.
#pragma once

#include <memory>

#include "sim/extensions/programs/program.h"
#include "sim/load/client.h"

namespace ballast::external {

// A Client whose requests become bytes, once, by the `client` of the servers that it asks. REQUIRES
// their settings after connect().
std::unique_ptr<Process> make_wire_client(const Settings& servers, ClientSettings settings);
// Lets an endpoint answer HTTP on every port. A request that carries no job is a health check.
std::unique_ptr<Process> with_http(std::unique_ptr<Process> endpoint);

// Gives a process a request or an answer within the present step.
template <class Payload>
void hand_in(Process& process, NodeId from, const Payload& payload, ReturnPath path,
             StepContext context) {
  const std::uint32_t type =
      std::same_as<Payload, Request> ? Pools::request_type : Pools::answer_type;
  Pool<Payload>& pool = context.pools->typed<Payload>(type);
  const std::uint32_t slot = pool.put(payload, 1);
  pool.set_path(slot, path);
  context.sockets = nullptr;
  process.deliver(from, {type, slot}, context);
  pool.release(slot);
}

}  // namespace ballast::external
