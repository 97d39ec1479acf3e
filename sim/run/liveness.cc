#include "sim/run/liveness.h"

#include <algorithm>

namespace ballast {
namespace {

std::unique_ptr<RunCheck> make_liveness(const RunContext& run) {
  const CheckSpec& check = run.scenario.check;
  if (check.heals(Heal::scheduled)) return make_scheduled_liveness(run);
  if (check.heals(Heal::core)) return make_core_liveness(run);
  if (check.heals(Heal::all)) return make_all_liveness(run);
  return nullptr;
}

const RegisterRunCheck liveness_check({Liveness::name, Liveness::doc, 30, &make_liveness});

}  // namespace

std::uint64_t WaitCost::in_events() const {
  return (world_.counters().events - events_) / (20 * events_ + 200'000);
}

std::uint64_t WaitCost::in_bytes() const {
  return bytes_ == 0 ? 0
                     : (bytes_exchanged() - bytes_) / std::max<std::uint64_t>(10 * bytes_, 4 << 20);
}

std::uint64_t WaitCost::bytes_exchanged() const {
  std::uint64_t bytes = 0;
  for (NodeId node{1}; node.value <= world_.node_count(); ++node.value)
    bytes += world_.process(node).bytes_exchanged();
  return bytes;
}

Duration liveness_limit(const Scenario& scenario) {
  return scenario.check.liveness->limit(inactivity_timeout_of(scenario));
}

}  // namespace ballast
