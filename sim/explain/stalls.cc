// Finds the kinds of faults behind a stall. A run usually has several, and most are irrelevant.
//
// Faults that still stand are repaired in copies of the stalled world. Faults that have ended are
// left out of reruns.
#include <algorithm>

#include "sim/explain/needs.h"
#include "sim/run/explainer.h"
#include "sim/run/liveness/liveness.h"

namespace ballast {
namespace {

class LeaderWatch final : public Observer {
 public:
  explicit LeaderWatch(const LeaderTimeline& leaders_so_far) : leaders_(leaders_so_far) {}
  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed);
  }
  void see(const Occurrence& seen, const World& /*world*/) override {
    if (seen.what == OccurrenceKind::crashed) {
      leaders_.crashed(seen.node, seen.at);
    } else {
      leaders_.hear({seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation});
    }
  }
  Time in_office_since() const { return leaders_.in_office_since(); }

 private:
  LeaderTimeline leaders_;
};

// Runs the world, and returns whether a leader stays in office for `tenure` by `end`. If the events
// run out first, it suffices that the leader has been in office for over half the time simulated.
bool gets_stable_leader(World world, Time end, const LeaderTimeline& leaders_so_far,
                        Duration tenure) {
  LeaderWatch leader(leaders_so_far);
  world.observe(&leader);
  const Time start = world.now();
  const std::uint64_t event_limit = world.counters().events + events_per_experiment;
  while (world.counters().events < event_limit) {
    if (!world.step(end)) return saturating_add(leader.in_office_since(), tenure) <= end;
    if (saturating_add(leader.in_office_since(), tenure) <= world.now()) return true;
  }
  return leader.in_office_since() < start + (world.now() - start) / 2;
}

struct RecoveryRecorder final : Recorder {
  explicit RecoveryRecorder(Time faults_ended_at) : from(faults_ended_at) {}

  bool wants_findings() const override { return false; }
  void line(const HistoryLine& line) override { first.record(line, from); }

  Time from;
  FirstAttemptAndAnswer first;
};

class Stalls final : public Explainer {
 public:
  using Explainer::Explainer;
  static bool is_wanted(const RunView& run) { return run.demands.checks && run.demands.diagnoses; }

  void end_run(RunOutcome& outcome) override {
    std::optional<StallEvidence>& stall = outcome.evidence.stall;
    if (stall && stall->time_to_recover) stall->diagnosis = blame_standing_faults(*stall);
    if (stall && stall->faults_ended_at && run_.scenario.all_have(Ability::cheap_experiments))
      stall->diagnosis = blame_ended_faults(*stall->faults_ended_at);
  }

 private:
  StallCause blame_standing_faults(const StallEvidence& stall) const {
    const RequestClasses classes(run_.scenario);
    const AwaitedAnswer awaited =
        awaited_answer(classes, stall.stuck ? &*stall.stuck : nullptr, run_.observer.history());
    const Time end = saturating_add(run_.world.now(), *stall.time_to_recover);
    const auto stalls = [&](const std::vector<Obstacle>& repaired, std::uint64_t /*variation*/) {
      World world = run_.world;
      for (const Obstacle each : repaired) repair(each, world);
      return stall.awaited_tenure
                 ? !gets_stable_leader(std::move(world), end, run_.observer.leaders(),
                                       *stall.awaited_tenure)
                 : !next_answer(std::move(world), end, awaited);
    };
    // The later kinds come first, and so are ruled out first.
    std::vector<Obstacle> standing;
    World healthy = run_.world;
    for (std::size_t i = enumerators(Obstacle{}).size(); i-- > 0;) {
      if (repair(static_cast<Obstacle>(i), healthy)) standing.push_back(static_cast<Obstacle>(i));
    }
    if (stalls(standing, 0)) return {StallCause::Kind::stuck};
    if (!stalls({}, 0)) return {StallCause::Kind::transient};
    // The stall has already outlasted the chances of a whole timeout, so it is not fragile.
    std::vector<Obstacle> needed = needed_among(standing, stalls, /*confirmations=*/0);
    std::ranges::reverse(needed);
    return {StallCause::Kind::blocked, std::move(needed)};
  }

  StallCause blame_ended_faults(Time ended_at) const {
    std::vector<std::string_view> kinds;
    std::uint64_t first_event = run_.world.last_event().value;
    for (std::size_t i = AnyFault::names.size(); i-- > 0;) {
      const std::string_view kind = AnyFault::names[i];
      for (const FaultRecord& each : run_.injector.history()) {
        if (!each.fired || name_of(each.fault.action) != kind) continue;
        if (kinds.empty() || kinds.back() != kind) kinds.push_back(kind);
        first_event = std::min(first_event, each.fault.after_event.value_or(0));
      }
    }
    const auto stalls = [&](const std::vector<std::string_view>& left_out,
                            std::uint64_t variation) {
      RunOptions options;
      if (variation > 0) options.reseed = {first_event, mix(run_.scenario.seed) + variation};
      return stalls_again(without(left_out), options, ended_at);
    };
    std::vector<std::string_view> needed = needed_among(kinds, stalls, /*confirmations=*/2);
    if (needed.empty()) return {};
    return {StallCause::Kind::after_faults, {}, std::move(needed)};
  }

  Scenario without(const std::vector<std::string_view>& kinds) const {
    Scenario scenario = run_.scenario;
    scenario.check = {};
    scenario.check.liveness = run_.scenario.check.liveness;
    scenario.statistics.reset();
    scenario.faults.clear();
    for (const FaultRecord& each : run_.injector.history()) {
      // Omitting a fault renumbers the events, so the other faults must fire by time alone.
      if (each.fired && std::ranges::count(kinds, name_of(each.fault.action)) == 0)
        scenario.faults.emplace_back(each.fault).after_event.reset();
    }
    return scenario;
  }

  // Returns nothing if the rerun ends before it can tell.
  std::optional<bool> stalls_again(Scenario scenario, RunOptions options, Time ended_at) const {
    // Fewer faults would end earlier, and the check would then look at another time.
    if (scenario.check.heals(Heal::scheduled)) {
      RecoveryRecorder recovery(ended_at);
      options.recorder = &recovery;
      const Time ended = run(scenario, run_.demands.for_measuring(), options).ended;
      const Time deadline = saturating_add(recovery.first.attempted_at, liveness_limit(scenario));
      if (recovery.first.answered_at == Time::max() && ended < deadline) return std::nullopt;
      return deadline < recovery.first.answered_at;
    }
    scenario.duration = ended_at - Time{};
    RunDemands demands = run_.demands;
    demands.diagnoses = false;
    const RunOutcome rerun = run(scenario, demands, options);
    const auto tally = std::ranges::find(rerun.checks, Liveness::name, &CheckTally::property);
    if (tally == rerun.checks.end() || tally->decided == 0) return std::nullopt;
    return rerun.evidence.stall.has_value();
  }
};

const RegisterExplainer<Stalls> stalls_explainer(1);

}  // namespace
}  // namespace ballast
