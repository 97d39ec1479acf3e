#include "sim/kernel/node_conditions.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// Whether the step, whose records are the last of the journal, has made this kind of write.
bool has_written(std::string_view kind, const Process& process, const Effects& step) {
  if (kind == WriteKinds::replace && step.replacing > 0) return true;
  for (std::uint64_t i = process.journal_size() - step.records; i < process.journal_size(); ++i) {
    if (process.write_kind(i) == kind) return true;
  }
  return false;
}

}  // namespace

const NodeConditions::Imposed& NodeConditions::add(Imposed imposed) {
  kinds_ |= 1u << imposed.what.index();
  return imposed_.emplace_back(std::move(imposed));
}

NodeConditions::Imposed NodeConditions::remove(std::uint64_t number) {
  const auto found = std::ranges::find(imposed_, number, &Imposed::number);
  SIM_ASSERT(found != imposed_.end(), "a condition is lifted once");
  Imposed removed = std::move(*found);
  imposed_.erase(found);
  kinds_ = 0;
  for (const Imposed& each : imposed_) kinds_ |= 1u << each.what.index();
  return removed;
}

void NodeConditions::reseed(std::uint64_t seed) {
  for (Imposed& each : imposed_) each.draws = Stream(seed, Purpose::condition, mix(each.number));
}

Load NodeConditions::load() const {
  Load load;
  if (const Imposed* pace = newest<condition::RateMultiplier>()) {
    load.pace = std::get<condition::RateMultiplier>(pace->what).factor;
  }
  if (const Imposed* twice = newest<condition::DoubleSubmit>()) {
    load.twice = std::get<condition::DoubleSubmit>(twice->what).share;
    load.elsewhere = std::get<condition::DoubleSubmit>(twice->what).elsewhere;
  }
  return load;
}

Degradation NodeConditions::degradation() const {
  Degradation degradation;
  for (const Imposed& each : imposed_) {
    if (const auto* slow = std::get_if<condition::SlowSteps>(&each.what))
      degradation.slowdown = std::max(degradation.slowdown, slow->factor);
    const auto* failing = std::get_if<condition::FailingRequests>(&each.what);
    if (failing != nullptr && degradation.errors.share < failing->share)
      degradation.errors = *failing;
  }
  return degradation;
}

// The time names the stall, so that removing another fault leaves the program's events as they are.
ThreadStall NodeConditions::thread_stall() const {
  ThreadStall stall;
  if (const Imposed* held = newest<condition::StalledThread>()) {
    stall = {static_cast<std::uint64_t>(held->since.ns) + 1,
             std::get<condition::StalledThread>(held->what).call};
  }
  return stall;
}

bool NodeConditions::refuses_write(NodeFaultCounts& counts) {
  bool refuses = holds<condition::FullDisk>();
  for (Imposed& each : imposed_) {
    auto* const error = std::get_if<condition::CrashOnWrite>(&each.what);
    if (error != nullptr && !error->keep && ++error->counted == error->nth) refuses = true;
  }
  counts.writes_failed += refuses;
  return refuses;
}

std::optional<condition::CrashOnWrite> NodeConditions::crash_at_write(const Process& process,
                                                                      const Effects& step) {
  if (!holds<condition::CrashOnWrite>()) return std::nullopt;
  for (Imposed& each : imposed_) {
    auto* const crash = std::get_if<condition::CrashOnWrite>(&each.what);
    if (crash == nullptr || (!crash->keep && process.handles_write_errors())) continue;
    if (!crash->of.empty() && !has_written(crash->of, process, step)) continue;
    if (++crash->counted == crash->nth) return *crash;
  }
  return std::nullopt;
}

Duration NodeConditions::draw_step_delay(bool cpu_has_costs, NodeFaultCounts& counts) {
  if (!holds<condition::SlowSteps>()) return {};
  const auto slow = std::find_if(imposed_.rbegin(), imposed_.rend(), [](const Imposed& each) {
    const auto* steps = std::get_if<condition::SlowSteps>(&each.what);
    return steps != nullptr && steps->service.max() > Duration{};
  });
  const Duration service =
      slow == imposed_.rend()
          ? Duration{}
          : std::get<condition::SlowSteps>(slow->what).service.at(slow->draws.next());
  const bool costs_more = cpu_has_costs && cost_factor() != Ratio{1, 1};
  counts.steps_slowed += service > Duration{} || costs_more;
  return service;
}

Duration NodeConditions::draw_timer_delay(NodeFaultCounts& counts) {
  Imposed& timers = imposed_[newest_index<condition::LateTimers>()];
  const Duration delay = std::get<condition::LateTimers>(timers.what).late.at(timers.draws.next());
  counts.timers_late += delay > Duration{};
  return delay;
}

}  // namespace ballast
