#include "sim/run/findings/outage_causes.h"

#include <algorithm>
#include <map>

#include "sim/base/text.h"
#include "sim/run/fault_experiment.h"
#include "sim/run/faults.h"
#include "sim/run/findings/partial_outages.h"

namespace ballast {
namespace {

// A run with more events or faults is not repeated. That keeps the reruns within a few seconds.
constexpr std::uint64_t max_repeated_events = 1'000'000;
constexpr std::size_t max_tested_faults = 12;

// A fault may have saved work, so a rerun without it may need more events than the run did.
constexpr std::uint64_t max_rerun_events = 4 * max_repeated_events;

// A fault is tested by comparing this many pairs of runs, with it and without it. One pair has the
// original seed. The others have new seeds, so that luck is not taken for an effect.
constexpr std::uint64_t pairs_of_reruns = 3;

// Measures the longest outage that a rerun has within the period of a reported one.
class OutageProbe final : public Recorder {
 public:
  OutageProbe(const Scenario& scenario, const OutageReport& report)
      : request_classes_(scenario), report_(report) {}

  OccurrenceMask wants() const override { return 0; }
  bool wants_states() const override { return false; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    if (!belongs_to(*line.operation, report_.requests, request_classes_)) return;
    if (const Outage* ended = outages_.record(line.what(), line.at())) measure(*ended);
  }

  Duration finish() {
    if (const std::optional<Outage> ongoing = outages_.ongoing(report_.outage.to))
      measure(*ongoing);
    return longest_downtime_;
  }

 private:
  void measure(const Outage& outage) {
    longest_downtime_ =
        std::max(longest_downtime_, std::min(outage.downtime(), outage.overlap(report_.outage)));
  }

  RequestClasses request_classes_;
  const OutageReport& report_;
  OutageTracker outages_;
  Duration longest_downtime_;
};

// Keeps the fault from firing, by making it wait for a fault that does not exist. Removing it from
// the schedule would change the random choices of other faults with the same time.
void disarm(Fault& fault) {
  fault.when.reset();
  fault.every.reset();
  fault.per_node = false;
  fault.after = After{};
}

// Tests the faults that had fired by the end of one outage.
class CauseSearch {
 public:
  CauseSearch(const Scenario& scenario, const std::vector<FaultRecord>& faults,
              OutageReport& report)
      : scenario_(scenario), report_(report) {
    scenario_.until = report.outage.to - Time{};
    scenario_.expect.reset();
    scenario_.statistics.reset();
    scenario_.budget.events = std::min(scenario.budget.events, max_rerun_events);
    for (const FaultRecord& each : faults) {
      if (each.fired && each.fault.at < report.outage.to)
        firings_[each.schedule_index].push_back(&each);
    }
  }

  std::size_t suspect_fault_count() const { return firings_.size(); }

  void run() {
    for (const auto& [index, firings] : firings_) test_fault(index, firings);
    report_.is_worth_reporting |= !report_.causes.empty();
    // If either of two faults suffices, removing one changes nothing, and neither counts as a
    // cause. The outage is still reported if it goes away when all faults are removed.
    if (!report_.is_worth_reporting && suspect_fault_count() > 1)
      report_.is_worth_reporting = goes_away_without_faults();
  }

 private:
  void test_fault(std::size_t index, const std::vector<const FaultRecord*>& firings) {
    const Fault &scheduled = scenario_.faults[index], &first = firings.front()->fault;
    FaultExperiment experiment{scenario_, scenario_, *first.after_event};
    // With another seed, a fault on a random node must hit the same one.
    const bool is_rollout = scheduled.action.is<RollingRestart>();
    if (firings.size() == 1 && !is_rollout)
      experiment.with_fault.faults[index].action = first.action;
    disarm(experiment.without_fault.faults[index]);
    const std::optional<Duration> remaining_downtime = downtime_without_fault(experiment);
    if (!remaining_downtime) return;
    const std::string description =
        is_rollout ? formatted("{} from {} on", RollingRestart::name, to_brief_text(first.at))
        : firings.size() == 1 ? describe_fault(first, scenario_.node_names())
                              : formatted("{} that recurs from {} on", name_of(scheduled.action),
                                          to_brief_text(first.at));
    report_.causes.push_back(
        {index,
         joined({"the", description, scheduled.id.empty() ? "" : formatted("({})", scheduled.id)},
                " "),
         *remaining_downtime});
  }

  bool goes_away_without_faults() const {
    FaultExperiment experiment{scenario_, scenario_, max_repeated_events};
    for (const auto& [index, firings] : firings_)
      experiment.fork_event = std::min(experiment.fork_event, *firings.front()->fault.after_event);
    experiment.without_fault.faults.clear();
    return downtime_without_fault(experiment).has_value();
  }

  // Returns how long the outage lasts without the fault, under the original seed. Returns nothing
  // unless removing the fault more than halves the outage under every seed that is tried.
  std::optional<Duration> downtime_without_fault(const FaultExperiment& experiment) const {
    std::optional<Duration> remaining_downtime;
    for (std::uint64_t pair = 0; pair < pairs_of_reruns; ++pair) {
      const auto downtime_with =
          pair == 0 ? report_.outage.downtime() : measure(experiment, pair, /*has_fault=*/true);
      const auto downtime_without = measure(experiment, pair, /*has_fault=*/false);
      // The outage has gone away if less than half of it is left.
      if (!downtime_with || !downtime_without || *downtime_without >= *downtime_with / 2)
        return std::nullopt;
      if (pair == 0) remaining_downtime = downtime_without;
    }
    return remaining_downtime;
  }

  // Reruns the scenario with or without the fault, and returns its longest downtime within the
  // period of the original outage. Returns nothing if the rerun ends too early to tell.
  std::optional<Duration> measure(const FaultExperiment& experiment, std::uint64_t pair,
                                  bool has_fault) const {
    OutageProbe probe(scenario_, report_);
    if (experiment.rerun(pair, has_fault, probe).ended < report_.outage.to) return std::nullopt;
    return probe.finish();
  }

  Scenario scenario_;
  OutageReport& report_;
  // Maps the index of a fault in the schedule to its firings.
  std::map<std::size_t, std::vector<const FaultRecord*>> firings_;
};

}  // namespace

void find_outage_causes(const RunView& run, std::vector<OutageReport>& reports) {
  if (!run.observer.violations().empty()) return;
  const Scenario& scenario = run.scenario;
  const bool is_cheap = run.world.counters().events <= max_repeated_events &&
                        scenario.all_have(Ability::cheap_experiments);
  for (OutageReport& report : reports) {
    CauseSearch search(scenario, run.injector.history(), report);
    if (is_cheap && search.suspect_fault_count() <= max_tested_faults) {
      search.run();
    } else {
      report.is_worth_reporting |=
          !report.observations.empty() && report.requests.kind == RequestSet::Kind::all;
    }
  }
}

}  // namespace ballast
