// Holds the passes that remove and simplify faults.
#include <algorithm>
#include <set>
#include <utility>

#include "sim/sweep/shrink/passes.h"

namespace ballast::shrinking {
namespace {

using namespace literals;

class CrashRecorder final : public Recorder {
 public:
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::crashed); }
  void see(const Occurrence& seen, const World&) override {
    crashes_.emplace_back(seen.node, seen.at);
  }
  // Returns the time of the first crash of one of the nodes after `since`.
  std::optional<Time> first_crash(const Selector& nodes, Time since) const {
    for (const auto& [node, at] : crashes_) {
      if (at > since && std::ranges::count(nodes.parts, node, &Selector::Part::node) > 0) return at;
    }
    return std::nullopt;
  }

 private:
  std::vector<std::pair<NodeId, Time>> crashes_;
};

}  // namespace

void drop_fault_kinds(Search& search) {
  const Scenario base = search.scenario();
  std::set<std::string_view> names;
  for (const Fault& fault : base.faults) names.insert(name_of(fault.action));
  const std::vector<std::string_view> kinds(names.begin(), names.end());
  search.minimize(kinds.size(), [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    Scenario candidate = base;
    std::erase_if(candidate.faults, [&](const Fault& fault) {
      const auto kind = std::find(kinds.begin(), kinds.end(), name_of(fault.action));
      return !kept[static_cast<std::size_t>(kind - kinds.begin())];
    });
    return candidate;
  });
}

void drop_faults(Search& search) {
  const Scenario base = search.scenario();
  search.minimize(base.faults.size(), [&](const std::vector<bool>& kept) {
    Scenario candidate = base;
    candidate.faults = kept_items(base.faults, kept);
    return candidate;
  });
}

void split_swizzles(Search& search) {
  Scenario candidate = search.scenario();
  const auto has_spans = [](const Fault& fault) {
    return fault.action.is<Swizzle>() && fault.action.get<Swizzle>().spans;
  };
  if (std::erase_if(candidate.faults, has_spans) == 0) return;
  for (const Fault& swizzle : search.scenario().faults) {
    if (!has_spans(swizzle)) continue;
    for (const ClogSpan& span : *swizzle.action.get<Swizzle>().spans) {
      if (swizzle.at + span.begin > Time{} + candidate.duration || span.end <= span.begin) continue;
      LinkClog clog;
      (span.to ? clog.from : clog.nodes) = Selector::of({span.node});
      if (span.to) clog.to = Selector::of({span.to});
      Fault& part = candidate.faults.emplace_back(swizzle);
      part.action = clog;
      part.at += span.begin;
      part.lasts = span.end - span.begin;
    }
  }
  search.try_scenario(std::move(candidate));
}

void arm_crashes_late(Search& search) {
  Scenario candidate = search.scenario();
  // Recording the crashes costs a run, so it waits until a fault needs their times.
  std::optional<CrashRecorder> crashes;
  const auto arm_late = [&](Fault& fault, auto* action) {
    if (action == nullptr || action->nth == 1) return;
    if (!crashes)
      run(search.scenario(), demands_of(search.scenario()), {.recorder = &crashes.emplace()});
    const std::optional<Time> fired = crashes->first_crash(action->nodes, fault.at);
    if (!fired || *fired - fault.at > fault.lasts.value_or(Duration::max())) return;
    const Duration wait = *fired - fault.at - 1_ns;
    action->nth = 1;
    fault.at += wait;
    if (fault.lasts) *fault.lasts -= wait;
  };
  for (Fault& fault : candidate.faults) {
    arm_late(fault, fault.action.get_if<CrashAtWrite>());
    arm_late(fault, fault.action.get_if<WriteError>());
  }
  if (crashes) search.try_scenario(std::move(candidate));
}

void drop_staggering(Search& search) {
  Scenario candidate = search.scenario();
  bool dropped = false;
  for (Fault& fault : candidate.faults) {
    auto* crash = fault.action.get_if<Crash>();
    if (crash == nullptr || crash->stagger == Duration{}) continue;
    crash->stagger = {};
    crash->offsets.clear();
    dropped = true;
  }
  if (dropped) search.try_scenario(std::move(candidate));
}

void drop_refusals(Search& search) {
  Scenario candidate = search.scenario();
  bool dropped = false;
  for (Fault& fault : candidate.faults) {
    auto* crash = fault.action.get_if<Crash>();
    if (crash != nullptr && fault.optional) dropped |= std::exchange(crash->refuse, false);
  }
  if (dropped) search.try_scenario(std::move(candidate));
}

}  // namespace ballast::shrinking
