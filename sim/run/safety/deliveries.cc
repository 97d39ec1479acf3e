#include "sim/run/safety/deliveries.h"

#include <algorithm>
#include <set>

#include "sim/load/dialect.h"

namespace ballast {

void RequestDeliveries::see(const Occurrence& seen, const World& world) {
  const std::optional<ClientMessage> message = client_message(nullptr, seen, world);
  if (!message) return;
  const Outcome outcome = message->response.outcome;
  const bool is_refusal = outcome == Outcome::redirect || outcome == Outcome::overloaded;
  if (seen.payload.type == Pools::answer_type && !is_refusal) return;
  arrivals_.push_back(
      {message->request.id, seen.peer, seen.node, seen.message, seen.event, seen.at, is_refusal});
}

RequestDeliveries::ByRequest RequestDeliveries::executions(const Store& store) const {
  const auto is_store_node = [&](NodeId node) {
    return std::ranges::contains(store.groups, run_.group_of(node));
  };
  ByRequest by_request;
  std::set<std::uint64_t> messages_sent_by_store;
  for (const Arrival& each : arrivals_) {
    const bool is_sent_by_store =
        is_store_node(each.from) && messages_sent_by_store.insert(each.message).second;
    if (!each.is_refusal && !is_sent_by_store && is_store_node(each.to))
      by_request[each.request].push_back(each);
    if (!each.is_refusal || !is_sent_by_store) continue;
    std::vector<Arrival>& arrivals = by_request[each.request];
    const auto refused = std::ranges::find(arrivals, each.from, &Arrival::to);
    if (refused != arrivals.end()) arrivals.erase(refused);
    if (arrivals.empty()) by_request.erase(each.request);
  }
  return by_request;
}

// Each delivery or refusal entitles its receiver to send the request once. A balancer that sends it
// more often has repeated it. Messages are numbered as they are sent.
std::string RequestDeliveries::why_repeated(RequestId request) const {
  std::map<NodeId, std::int64_t> sends_allowed{{request.client, 1}};
  std::set<std::uint64_t> messages;
  const auto submits_twice = [](const Fault& fault) { return fault.action.is<DoubleSubmit>(); };
  for (const Arrival& each : arrivals_) {
    if (each.request != request) continue;
    if (!messages.insert(each.message).second) {
      return "The network delivered it twice (network.duplicate, or a fault duplicate or replay), "
             "as it may unless workload.retry_after is null";
    }
    ++sends_allowed[each.to];
    if (each.is_refusal || --sends_allowed[each.from] >= 0) continue;
    if (const NodeGroup* sender = run_.group_of(each.from))
      return "The retries or hedges of nodes." + sender->name + ".config repeated it";
    if ((messages.contains(each.message - 1) || messages.contains(each.message + 1)) &&
        std::ranges::any_of(run_.scenario.faults, submits_twice)) {
      return "The fault double_submit sent it twice; sweeps draw that fault unless "
             "workload.retry_after is null";
    }
    break;
  }
  return "The client retried it after workload.retry_after; null turns retries off";
}

}  // namespace ballast
