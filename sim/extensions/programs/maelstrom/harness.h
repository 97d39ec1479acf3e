// Maelstrom's side of a test: its clients and its services.
#pragma once

#include "sim/extensions/programs/maelstrom/workload.h"
#include "sim/kernel/world.h"
#include "sim/load/client.h"

namespace ballast::maelstrom {

// Maelstrom's --latency spares the clients, because slow clients hide anomalies.
constexpr Duration client_latency{100'000};

// A Client whose requests travel as Maelstrom's messages. The first client also holds the services,
// which are `latency` away from the nodes.
std::unique_ptr<Process> make_client(const Options& options, const ClientSettings& settings,
                                     const Distribution& latency);
// Drops the duplicates of clients' requests, which Maelstrom's nodes need not expect.
std::unique_ptr<Process> without_repeated_requests(std::unique_ptr<Process> node,
                                                   std::uint32_t servers);

// The call of an operation; null if make_client() did not make its client. The result lasts until
// the next event.
const Call* find_call(const World& world, const RequestId& id);

// The call whose request or reply is being sent or received; null for any other message.
const Call* find_call(const World& world, const Occurrence& message);

// Makes a client begin no further operations of its workload.
void stop_client(World& world, NodeId client);
// Makes a stopped client read from a server, or poll the log of a key from an offset.
void begin_final_read(World& world, NodeId client, NodeId server, std::uint64_t key,
                      std::int64_t offset);

// The JSON members that describe an operation in history.jsonl, from "f" to "value". Empty if those
// of Ballast's operation apply.
std::string history_members(const World& world, const RequestId& id, bool succeeded);

}  // namespace ballast::maelstrom
