#include "sim/run/idle_faults.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sim/base/text.h"

namespace ballast {

bool IdleFaults::is_wanted() const {
  const Scenario& scenario = run_.scenario;
  return run_.demands.stands_alone && !scenario.faults.empty() && scenario.client_count() > 0 &&
         !scenario.workload->script;
}

void IdleFaults::line(const HistoryLine& line) {
  const std::size_t faults = run_.injector.history().size();
  const bool follows_fault = std::exchange(faults_seen_, faults) != faults;
  if (!line.invocation) {
    last_return_ = line.at();
  } else if (follows_fault && run_.observer.history().open_count() == 1) {
    idle_periods_.push_back({last_return_, line.at()});
  }
}

// REQUIRES that a fault began the period.
bool IdleFaults::was_idle(Period period) const {
  if (run_.observer.history().open_count() == 0 && last_return_ <= period.from) return true;
  const auto idle = std::ranges::lower_bound(idle_periods_, period.to, {}, &Period::to);
  return idle != idle_periods_.end() && idle->from <= period.from;
}

// A fault that repeats has tested something if any of its firings has met a request.
Report IdleFaults::end_duration() {
  Report report;
  if (!is_wanted() || run_.observer.history().invoked_count() == 0 ||
      !run_.observer.violations().empty())
    return report;
  std::vector<const FaultRecord*> idle;
  std::set<std::size_t> effective;  // These are indexes into the schedule.
  for (const FaultRecord& each : run_.injector.history()) {
    const Fault& fault = each.fault;
    const FaultProperties kind = properties_of(fault.action);
    if (!each.fired || kind.instant || kind.needs == FaultNeeds::clients) continue;
    if (was_idle({fault.at, saturating_add(fault.at, fault.lasts.value_or(Duration::max()))})) {
      idle.push_back(&each);
    } else {
      effective.insert(each.schedule_index);
    }
  }
  for (const FaultRecord* each : idle) {
    if (effective.contains(each->schedule_index)) continue;
    idle_firings_.push_back(
        formatted("{} at {}", name_of(each->fault.action), to_brief_text(each->fault.at)));
  }
  constexpr std::size_t max_listed_faults = 3;
  if (idle_firings_.empty()) return report;
  report.notes.push_back(
      {"idle_faults", formatted("{} met no request: {}", counted(count(), "fault"),
                                first_few(idle_firings_, max_listed_faults))});
  return report;
}

}  // namespace ballast
