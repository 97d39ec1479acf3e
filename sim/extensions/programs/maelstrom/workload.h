// The requests and replies of Maelstrom's workloads. Each request stands for one of Ballast's
// operations, so that arrivals, keys, scripts and shrinking need no other form; the guide has the
// table.
#pragma once

#include <memory>
#include <vector>

#include "sim/extensions/programs/maelstrom/options.h"
#include "sim/protocol/fact.h"

namespace ballast::maelstrom {

// A client's request to a node, with its reply.
struct Call {
  RequestId id;
  Command command;
  NodeId server;
  bool is_final = false;  // a final read, which is no part of the scenario's workload
  Value request;
  bool is_given_up = false;
  Value reply = {};  // null without one
  // A read of a set has its elements here, and an empty list in the reply. All reads together grow
  // with the square of the run's length.
  std::shared_ptr<const std::vector<std::int64_t>> elements = {};
};

// The operations that have a request, as a JSON array.
std::string_view operations_of(WorkloadKind workload);
// Whether the workload promises only that nodes agree in the end, and so needs final reads.
bool is_eventual(WorkloadKind workload);
// Whether a read returns a whole set. Such a reply may keep its list as text; see Bodies.
bool reads_sets(WorkloadKind workload);

// `keys` is the number of keys. For kafka, a poll begins at `offset`, and a commit ends before it.
Value request_for(WorkloadKind workload, const Command& command, std::uint64_t keys,
                  std::int64_t offset);

// Maelstrom's schemas (client.clj) allow a successful reply no member but its type, its ids and its
// result. Returns what they expect; empty if the reply fits.
std::string missed_members(const Value& reply, std::string_view result);
// Returns the form that the reply should have had; empty if it has that form.
std::string missed_form(WorkloadKind workload, const Call& call);
// The functions below REQUIRE a reply of the right form.
Completion outcome_of(WorkloadKind workload, const Call& call);
// Fills in Call::elements, if the reply is a read of a set.
void pack_elements(WorkloadKind workload, Call& call);
// The part of the reply that holds the result; null if there is none.
const Value& result_of(WorkloadKind workload, const Call& call);

}  // namespace ballast::maelstrom
