#include "sim/sweep/shrink/items.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/scenario/minimal.h"

namespace ballast::shrinking {

ScheduleSize size_of(const Scenario& scenario) {
  ScheduleSize size;
  size.nodes = scenario.server_count();
  size.clients = scenario.client_count();
  size.faults = scenario.faults.size();
  if (has_script(scenario)) size.operations = scenario.workload->script->size();
  size.has_random_workload = scenario.workload && !scenario.workload->script;
  size.messages = scenario.network.messages.size();
  size.duration = scenario.duration;
  return size;
}

ScheduleItems::ScheduleItems(const Scenario& scenario)
    : scenario_(scenario),
      first_operation_(scenario.faults.size()),
      first_message_(first_operation_ + size_of(scenario).operations) {}

std::size_t ScheduleItems::size() const {
  return first_message_ + scenario_.network.messages.size();
}

std::string ScheduleItems::text(std::size_t index) const {
  if (index < first_operation_) return brief(scenario_.faults[index], scenario_);
  if (index < first_message_) return brief((*scenario_.workload->script)[index - first_operation_]);
  return brief(scenario_.network.messages[index - first_message_], scenario_);
}

Scenario ScheduleItems::without(const std::vector<std::size_t>& indexes) const {
  SIM_ASSERT(std::is_sorted(indexes.rbegin(), indexes.rend()), "the last item is removed first");
  Scenario smaller = scenario_;
  const auto erase = [](auto& list, std::size_t i) {
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(i));
  };
  for (const std::size_t index : indexes) {
    if (index < first_operation_) {
      erase(smaller.faults, index);
    } else if (index < first_message_) {
      erase(*smaller.workload->script, index - first_operation_);
    } else {
      erase(smaller.network.messages, index - first_message_);
    }
  }
  return smaller;
}

}  // namespace ballast::shrinking
