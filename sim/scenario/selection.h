// Selects the requests that count in a metric. Users write tags in braces behind its name:
//
//   p99{operation:write|cas,from:5s}   the writes that began at 5 s or later
//   p99{outcome:ok}                    the successes
//   failed{zone:east}                  the requests of the clients in that zone
//
// A request must have all tags, and one of the alternatives of each.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/link_set.h"
#include "sim/load/history.h"
#include "sim/measure/metric.h"
#include "sim/measure/period.h"

namespace ballast {

struct Scenario;

// Whether the operation may change the data of a store.
constexpr bool is_write(Operation operation) {
  return operation != Operation::read && operation != Operation::work &&
         operation != Operation::administer;
}

// The default selects all requests.
struct RequestSelection {
  std::vector<Operation> operations = {};
  bool has_only_writes = false;
  std::optional<NodeSet> zone = {};
  std::optional<NodeSet> clients = {};
  Period span{Time{}, Time::max()};  // It includes its start, and not its end.
  std::vector<std::optional<FailureReason>> outcomes = {};  // An empty one stands for a success.
  bool has_degraded = false;  // `outcomes` may leave out the other successes.

  bool has_client(NodeId client) const {
    return (!zone || zone->contains(client)) && (!clients || clients->contains(client));
  }
  // These three are the tests. Only the last needs the request's end.
  [[gnu::always_inline]] bool has_tags(Operation operation, NodeId client) const {
    return (!has_only_writes || is_write(operation)) &&
           (operations.empty() || std::ranges::contains(operations, operation)) &&
           has_client(client);
  }
  bool has_time(Time at) const { return span.from <= at && at < span.to; }
  bool has_outcome(const RequestFailure& failure, bool is_degraded = false) const;
  // Whether a request with the tags began before the span, and did not end before it.
  bool is_open_at_start(const ClientOperation& op) const {
    return op.invoked < span.from && span.from <= op.returned && has_tags(op.operation, op.client);
  }
};

// Reads the text between the braces. A name that the scenario lacks selects nothing.
RequestSelection selection_of(std::string_view tags, const Scenario& scenario);
// Returns the latest time that a tag of the asked metrics names, or the start of the run.
Time latest_selected_time(const Scenario& scenario);
// Says what is wrong with the text of a selection; empty if nothing is. The scenario need not be
// validated yet.
std::string problem_of_selection(std::string_view tags, const Scenario& scenario);
bool has_outcome_tag(std::string_view tags);

// Sums up the requests of one selection. A request counts in the span in which it began, but a
// success adds to the throughput of the span in which it arrived.
struct SelectedRequests {
  RequestSelection selection;
  Requests requests = {};

  // Takes the end of a request. Returns whether it is one of the selection.
  bool add(const ClientOperation& op, const RequestFailure& failure);
  // Ends the selection with the period in which the clients have asked. Requests that began within
  // it may still be added.
  void close(const Period& asking);
};

}  // namespace ballast
