#include "sim/sweep/shrink/spacing.h"

#include <algorithm>
#include <vector>

#include "sim/base/sort.h"

namespace ballast::shrinking {
namespace {

constexpr std::string_view any_request = "request";
constexpr std::string_view start_of_run = "start of the run";

struct Span {
  std::string_view kind;
  Time from;
  Time to;
};

Time end_of_fault(const Fault& fault) {
  if (fault.lasts) return saturating_add(fault.at, *fault.lasts);
  return has_duration(fault.action) ? Time::max() : fault.at;
}

std::vector<Span> request_spans(const Scenario& scenario, bool by_operation) {
  std::vector<Span> spans;
  if (!scenario.workload) return spans;
  const Workload& workload = *scenario.workload;
  if (workload.script) {
    for (const ScriptedOperation& each : *workload.script)
      spans.push_back(
          {by_operation ? name_of(each.command().operation) : any_request, each.at, each.at});
  } else {
    spans.push_back({any_request, Time{} + workload.earliest_start(),
                     workload.stop ? Time{} + *workload.stop : Time::max()});
  }
  if (workload.has_final_reads_within_duration())
    spans.push_back({any_request, *workload.final_reads->at, *workload.final_reads->at});
  return spans;
}

}  // namespace

Spacing::Spacing(const Scenario& scenario, Written written) : written_(written) {
  include(scenario);
}

void Spacing::note(Kinds kinds, Duration distance) {
  Duration& shortest = shortest_.try_emplace(kinds, distance).first->second;
  shortest = std::min(shortest, distance);
}

void Spacing::include(const Scenario& scenario) {
  if (!written_.faults && !written_.script) return;
  std::vector<Span> spans = request_spans(scenario, written_.script);
  if (!written_.script) note({any_request, any_request}, {});
  for (const Fault& fault : scenario.faults) {
    if (!written_.faults) break;
    const Span& span =
        spans.emplace_back(Span{name_of(fault.action), fault.at, end_of_fault(fault)});
    note({span.kind, {}}, span.to == Time::max() ? Duration::max() : span.to - span.from);
  }
  sort_by(spans, [](const Span& span) { return span.from.ns; });
  // A cluster may need the time before the first item to set itself up.
  std::map<std::string_view, Time> end_by_kind{{start_of_run, Time{}}};
  for (const Span& span : spans) {
    for (const auto& [kind, end] : end_by_kind) {
      note({kind, span.kind}, end < span.from ? span.from - end : Duration{});
      if (end >= span.from && kind != start_of_run) note({span.kind, kind}, {});
    }
    Time& end = end_by_kind[span.kind];
    end = std::max(end, span.to);
  }
}

bool Spacing::allows(const Scenario& candidate) const {
  return std::ranges::all_of(Spacing(candidate, written_).shortest_, [&](const auto& distance) {
    const auto allowed = shortest_.find(distance.first);
    return allowed != shortest_.end() && distance.second >= allowed->second;
  });
}

}  // namespace ballast::shrinking
