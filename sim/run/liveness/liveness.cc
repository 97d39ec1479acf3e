#include "sim/run/liveness/liveness.h"

#include <algorithm>

namespace ballast {
namespace {

// These set the unit in which the cost of waiting for recovery is measured: a multiple of the
// events or bytes of the run before the wait. The fixed parts let a very short run wait too.
constexpr std::uint64_t allowed_events_per_event = 20;
constexpr std::uint64_t extra_allowed_events = 200'000;
constexpr std::uint64_t allowed_bytes_per_byte = 10;
constexpr std::uint64_t min_allowed_bytes = 4 << 20;

}  // namespace

std::uint64_t WaitCost::event_allowances_spent() const {
  return (world_.counters().events - events_before_) /
         (allowed_events_per_event * events_before_ + extra_allowed_events);
}

std::uint64_t WaitCost::byte_allowances_spent() const {
  if (bytes_before_ == 0) return 0;
  return (bytes_exchanged() - bytes_before_) /
         std::max(allowed_bytes_per_byte * bytes_before_, min_allowed_bytes);
}

std::uint64_t WaitCost::bytes_exchanged() const {
  std::uint64_t bytes = 0;
  for (NodeId node{1}; node.value <= world_.node_count(); ++node.value)
    bytes += world_.process(node).bytes_exchanged();
  return bytes;
}

Note weaker_liveness_note() {
  return {"weaker_liveness",
          R"(if the system promises less, say so in the list "check": {"liveness":{"heal":"all"}} )"
          R"(demands only half of the usual throughput once every node is back, )"
          R"({"liveness":{"within":"60s"}} sets the time limit, and {"except":"liveness"} demands )"
          "no progress at all",
          "check.liveness"};
}

Duration liveness_limit(const Scenario& scenario) {
  return scenario.check.liveness->limit(inactivity_timeout_of(scenario));
}

bool has_starved_operation(const RunView& run) {
  return std::ranges::any_of(run.observer.metrics().operations(), [](const auto& each) {
    return each.second.invoked > 0 && each.second.ok == 0;
  });
}

}  // namespace ballast
