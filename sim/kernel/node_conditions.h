// The conditions that hold on one node, and their combined effect; see condition.h.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/kernel/condition.h"
#include "sim/protocol/host/process.h"

namespace ballast {

inline std::string_view name_of_kind(const NodeCondition& what) {
  return std::visit([](const auto& held) { return std::string_view(held.name); }, what);
}

// Invariant: kinds_ has a bit for exactly the kinds in imposed_.
class NodeConditions {
 public:
  struct Imposed {
    std::uint64_t number = 0;  // See ConditionId.
    NodeCondition what;
    Time since;
    Stream draws;
  };

  const Imposed& add(Imposed imposed);
  // REQUIRES that the condition with this number holds.
  Imposed remove(std::uint64_t number);
  void reseed(std::uint64_t seed);

  // The oldest condition comes first.
  const std::vector<Imposed>& all() const { return imposed_; }
  // Has a bit for each alternative of NodeCondition that holds.
  std::uint32_t kinds() const { return kinds_; }
  bool empty() const { return kinds_ == 0; }
  template <class C>
  bool holds() const {
    return (kinds_ & (1u << index_in<C, NodeCondition>)) != 0;
  }
  // Returns null if no condition of this kind holds.
  template <class C>
  const Imposed* newest() const {
    return holds<C>() ? &imposed_[newest_index<C>()] : nullptr;
  }

  Load load() const;
  Degradation degradation() const;
  ThreadStall thread_stall() const;
  // The factor by which SlowSteps raises the CPU's costs, if it holds. The largest one counts.
  std::optional<Ratio> cost_factor() const {
    if (!holds<condition::SlowSteps>()) return std::nullopt;
    return degradation().slowdown;
  }

  // --- These draw a number or count down, so call them once for each step, timer or write. ---
  Duration draw_step_delay(bool cpu_has_costs, NodeFaultCounts& counts);
  // REQUIRES that LateTimers holds.
  [[gnu::noinline]] Duration draw_timer_delay(NodeFaultCounts& counts);
  // Whether this write returns an error. Only a process that handles write errors asks.
  bool refuses_write(NodeFaultCounts& counts);
  // Returns the condition that crashes the node at this write, if any.
  std::optional<condition::CrashOnWrite> crash_at_write(const Process& process,
                                                        const Effects& step);

 private:
  // REQUIRES holds<C>().
  template <class C>
  std::size_t newest_index() const {
    std::size_t index = imposed_.size() - 1;
    while (!std::holds_alternative<C>(imposed_[index].what)) --index;
    return index;
  }

  std::vector<Imposed> imposed_;
  std::uint32_t kinds_ = 0;
};

}  // namespace ballast
