// Finds the faults that have caused each outage, by reruns without them.
#include <algorithm>
#include <optional>
#include <span>

#include "sim/explain/explanation.h"
#include "sim/explain/needs.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

// A run with more events or faults is not repeated. That keeps the reruns within a few seconds.
constexpr std::uint64_t max_repeated_events = 1'000'000;
constexpr std::size_t max_tested_faults = 12;

// A fault may have saved work, so a rerun without it may need more events than the run did.
constexpr std::uint64_t max_rerun_events = 4 * max_repeated_events;

constexpr std::uint64_t confirmations = 2;

using Suspects = std::span<const OutageCause>;

// A rerun that measures its longest outage within the period of a reported one. A copy goes on from
// where the original stands.
class Rerun final : private RunListener {
 public:
  Rerun(const RunView& run, const OutageReport& report)
      : scenario_(run.scenario),
        report_(report),
        simulation_(scenario_, run.demands.for_measuring(), {}) {
    simulation_.observer.listen(*this);
    simulation_.boot();
  }
  Rerun(const Rerun& other)
      : RunListener(),
        scenario_(other.scenario_),
        report_(other.report_),
        simulation_(other.simulation_),
        request_classes_(other.request_classes_),
        outages_(other.outages_),
        longest_downtime_(other.longest_downtime_) {
    simulation_.observer.listen(*this);
  }

  // Returns false if a failed assertion or the budget has ended the rerun earlier.
  bool run_until(Time last) {
    const Counters& counters = simulation_.world.counters();
    while (simulation_.observer.violations().empty() &&
           std::max(counters.events, counters.sent) <
               std::min(scenario_.budget.events, max_rerun_events)) {
      if (simulation_.step(last) == Simulation::Step::idle) return true;
    }
    return false;
  }

  // Returns nothing if the rerun ends too early to tell. A new seed takes over only when the first
  // fault has fired, so that it hits the same nodes.
  std::optional<Duration> finish(Suspects left_out, Time first_at, std::uint64_t variation) {
    for (const OutageCause& each : left_out) simulation_.injector.cancel(each.fault);
    if (!run_until(first_at)) return std::nullopt;
    if (variation > 0) {
      simulation_.world.reseed(mix(scenario_.seed) + variation);
      simulation_.injector.reseed(mix(scenario_.seed) + variation);
    }
    if (!run_until(report_.outage.to)) return std::nullopt;
    if (const std::optional<Outage> ongoing = outages_.ongoing(report_.outage.to))
      measure(*ongoing);
    return longest_downtime_;
  }

 private:
  void line(const HistoryLine& line) override {
    if (!belongs_to(*line.operation, report_.requests, request_classes_)) return;
    if (const Outage* ended = outages_.record(line.what(), line.at())) measure(*ended);
  }

  void measure(const Outage& outage) {
    longest_downtime_ =
        std::max(longest_downtime_, std::min(outage.downtime(), outage.overlap(report_.outage)));
  }

  const Scenario& scenario_;
  const OutageReport& report_;
  Simulation simulation_;
  RequestClasses request_classes_{scenario_};
  OutageTracker outages_;
  Duration longest_downtime_;
};

// Returns the entries of the schedule that had fired by the end of an outage, in the order of their
// first firings.
std::vector<OutageCause> suspects_of(const Outage& outage, const RunView& run) {
  std::vector<OutageCause> suspects;
  const std::vector<FaultRecord>& history = run.injector.history();
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (!history[i].fired || history[i].fault.at >= outage.to) continue;
    auto suspect = std::ranges::find(suspects, history[i].schedule_index, &OutageCause::fault);
    if (suspect == suspects.end())
      suspect = suspects.insert(suspect, {history[i].schedule_index, i, 0, {}});
    ++suspect->firings;
  }
  return suspects;
}

// Tests which faults have caused one outage. Leaving a fault out cures the outage if that more than
// halves it.
class CauseSearch {
 public:
  CauseSearch(const RunView& run, OutageReport& report) : run_(run), report_(report) {}

  void test(Suspects suspects) {
    for (OutageCause each : suspects) {
      if (is_needed({&each, 1}, each.remaining_downtime)) report_.causes.push_back(each);
    }
    std::ranges::stable_sort(report_.causes, {}, &OutageCause::fault);
    report_.is_worth_reporting |= !report_.causes.empty();
    // If either of two faults suffices, removing one changes nothing, and neither counts as a
    // cause. The outage is still reported if it goes away when all faults are removed.
    if (Duration remaining; !report_.is_worth_reporting && suspects.size() > 1)
      report_.is_worth_reporting = is_needed(suspects, remaining);
  }

 private:
  // Sets `remaining` to the length of the outage without the faults, under the original seed.
  bool is_needed(Suspects faults, Duration& remaining) {
    const Time first_at = run_.injector.history()[faults.front().first_firing].fault.at;
    const auto compare = [&](std::uint64_t variation) -> Trial {
      const auto rerun = [&](Suspects left_out) {
        return Rerun(checkpoint_before(first_at)).finish(left_out, first_at, variation);
      };
      const auto with = variation == 0 ? report_.outage.downtime() : rerun({});
      const auto without = with ? rerun(faults) : std::nullopt;
      if (!without) return {};
      if (variation == 0) remaining = *without;
      return {.fails_with = *with / 2 > remaining, .fails_without = *without >= *with / 2};
    };
    return need_of(compare, confirmations) == Need::needed;
  }

  // The faults are mostly tested in the order of time, so one checkpoint moves along with them.
  const Rerun& checkpoint_before(Time at) {
    if (!checkpoint_ || at < checkpoint_at_) checkpoint_.emplace(run_, report_);
    checkpoint_->run_until(at - 1_ns);
    checkpoint_at_ = at;
    return *checkpoint_;
  }

  const RunView& run_;
  OutageReport& report_;
  std::optional<Rerun> checkpoint_;  // It has repeated all that the run did before checkpoint_at_.
  Time checkpoint_at_;
};

class OutageCauses final : public Explainer {
 public:
  using Explainer::Explainer;
  static bool is_wanted(const RunView& run) {
    return run.is_recorded() && run.options.finds_outage_causes;
  }

  void end_duration(const MeasuredRun& run) override {
    SIM_ASSERT(!run.options.reseed, "the reruns repeat the run with the scenario's seed");
    was_safe_ = run.observer.violations().empty();
    // The run itself, the checkpoint and one rerun exist at the same time.
    const std::uint64_t bytes = 3 * (run.world.bytes_held() + run.world.bytes_of_nodes());
    is_cheap_ = run.world.counters().events <= max_repeated_events &&
                bytes >> 20 < run.scenario.budget.megabytes &&
                run.scenario.all_have(Ability::cheap_experiments);
  }

  void end_run(RunOutcome& outcome) override {
    if (!was_safe_) return;
    for (OutageReport& report : explanation_for(outcome).outages) {
      const std::vector<OutageCause> suspects = suspects_of(report.outage, run_);
      if (!is_cheap_ || suspects.size() > max_tested_faults) {
        report.is_worth_reporting |=
            report.has_observations() && report.requests.kind == RequestSet::Kind::all;
      } else {
        CauseSearch(run_, report).test(suspects);
      }
    }
  }

 private:
  bool was_safe_ = false;
  bool is_cheap_ = false;
};

// It comes last, because an interrupt is most likely to end it.
const RegisterExplainer<OutageCauses> outage_causes_explainer(1000);

}  // namespace
}  // namespace ballast
