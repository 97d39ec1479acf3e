#include "sim/run/findings/outage_causes.h"

#include <algorithm>
#include <optional>
#include <span>

#include "sim/base/text.h"
#include "sim/run/faults.h"
#include "sim/run/findings/partial_outages.h"
#include "sim/run/simulation.h"

namespace ballast {
namespace {

// A run with more events or faults is not repeated. That keeps the reruns within a few seconds.
constexpr std::uint64_t max_repeated_events = 1'000'000;
constexpr std::size_t max_tested_faults = 12;

// A fault may have saved work, so a rerun without it may need more events than the run did.
constexpr std::uint64_t max_rerun_events = 4 * max_repeated_events;

// A fault is tested by comparing this many pairs of runs, with it and without it. One pair has the
// original seed, and each other a new one.
constexpr std::uint64_t pairs_of_reruns = 3;

// A rerun that measures its longest outage within the period of a reported one. A copy goes on from
// where the original stands.
class Rerun final : private OperationListener {
 public:
  Rerun(const RunView& run, const OutageReport& report)
      : simulation_(run.scenario, run.demands.for_measuring(), {}),
        max_events_(std::min(run.scenario.budget.events, max_rerun_events)),
        request_classes_(run.scenario),
        report_(report) {
    simulation_.observer.listen(*this);
    simulation_.boot();
  }
  Rerun(const Rerun& other)
      : OperationListener(),
        simulation_(other.simulation_),
        max_events_(other.max_events_),
        request_classes_(other.request_classes_),
        report_(other.report_),
        outages_(other.outages_),
        longest_downtime_(other.longest_downtime_) {
    simulation_.observer.listen(*this);
  }

  void cancel(std::size_t fault) { simulation_.injector.cancel(fault); }
  void reseed(std::uint64_t seed) {
    simulation_.world.reseed(seed);
    simulation_.injector.reseed(seed);
  }

  // Returns false if a failed assertion or the budget has ended the rerun earlier.
  bool run_until(Time last) {
    const Counters& counters = simulation_.world.counters();
    while (simulation_.observer.violations().empty() &&
           std::max(counters.events, counters.sent) < max_events_) {
      if (simulation_.step(last) == Simulation::Step::idle) return true;
    }
    return false;
  }

  // Returns nothing if the rerun ends too early to tell.
  std::optional<Duration> finish() {
    if (!run_until(report_.outage.to)) return std::nullopt;
    if (const std::optional<Outage> ongoing = outages_.ongoing(report_.outage.to))
      measure(*ongoing);
    return longest_downtime_;
  }

 private:
  void on_operation(const HistoryLine& line) override {
    if (!belongs_to(*line.operation, report_.requests, request_classes_)) return;
    if (const Outage* ended = outages_.record(line.what(), line.at())) measure(*ended);
  }

  void measure(const Outage& outage) {
    longest_downtime_ =
        std::max(longest_downtime_, std::min(outage.downtime(), outage.overlap(report_.outage)));
  }

  Simulation simulation_;
  std::uint64_t max_events_;
  RequestClasses request_classes_;
  const OutageReport& report_;
  OutageTracker outages_;
  Duration longest_downtime_;
};

// An entry of the schedule that had fired by the end of an outage.
struct SuspectFault {
  std::size_t index = 0;
  const Fault* first_firing = nullptr;
  std::uint64_t firings = 0;
};

// The suspects are in the order of their first firings.
std::vector<SuspectFault> suspects_of(const Outage& outage, const RunView& run) {
  std::vector<SuspectFault> suspects;
  for (const FaultRecord& each : run.injector.history()) {
    const Fault& fault = each.fault;
    if (!each.fired || fault.at >= outage.to) continue;
    auto suspect = std::ranges::find(suspects, each.schedule_index, &SuspectFault::index);
    if (suspect == suspects.end())
      suspect = suspects.insert(suspect, {each.schedule_index, &fault});
    ++suspect->firings;
  }
  return suspects;
}

// Tests which faults have caused one outage.
class CauseSearch {
 public:
  CauseSearch(const RunView& run, OutageReport& report) : run_(run), report_(report) {}

  void test(std::span<const SuspectFault> suspects) {
    const auto begun_before =
        static_cast<std::size_t>(std::ranges::count_if(suspects, [&](const SuspectFault& each) {
          return each.first_firing->at <= report_.outage.from;
        }));
    const std::size_t earlier = std::max<std::size_t>(begun_before, 1) - 1;
    test_in_halves(suspects.first(earlier));
    for (const SuspectFault& each : suspects.subspan(earlier)) test_fault(each);
    std::ranges::stable_sort(report_.causes, {}, &OutageCause::fault);
    report_.is_worth_reporting |= !report_.causes.empty();
    // If either of two faults suffices, removing one changes nothing, and neither counts as a
    // cause. The outage is still reported if it goes away when all faults are removed.
    if (!report_.is_worth_reporting && suspects.size() > 1)
      report_.is_worth_reporting = downtime_without(suspects, pairs_of_reruns).has_value();
  }

 private:
  using Suspects = std::span<const SuspectFault>;

  void test_in_halves(Suspects suspects) {
    if (suspects.size() == 1) return test_fault(suspects.front());
    if (suspects.empty() || !downtime_without(suspects, /*pairs=*/1)) return;
    test_in_halves(suspects.first(suspects.size() / 2));
    test_in_halves(suspects.subspan(suspects.size() / 2));
  }

  void test_fault(const SuspectFault& suspect) {
    const std::optional<Duration> remaining = downtime_without({&suspect, 1}, pairs_of_reruns);
    if (!remaining) return;
    const Fault &scheduled = run_.scenario.faults[suspect.index], &first = *suspect.first_firing;
    const std::string description =
        scheduled.action.is<RollingRestart>()
            ? formatted("{} from {} on", RollingRestart::name, to_brief_text(first.at))
        : suspect.firings == 1 ? describe_fault(first, run_.scenario.node_names())
                               : formatted("{} that recurs from {} on", name_of(scheduled.action),
                                           to_brief_text(first.at));
    report_.causes.push_back(
        {suspect.index,
         joined({"the", description, scheduled.id.empty() ? "" : formatted("({})", scheduled.id)},
                " "),
         *remaining});
  }

  // Returns how long the outage lasts without the faults, under the original seed. Returns nothing
  // unless removing them more than halves the outage in each pair of reruns.
  std::optional<Duration> downtime_without(Suspects faults, std::uint64_t pairs) {
    std::optional<Duration> remaining;
    for (std::uint64_t pair = 0; pair < pairs; ++pair) {
      const auto with = pair == 0 ? report_.outage.downtime() : rerun(faults, pair, true);
      const auto without = with ? rerun(faults, pair, false) : std::nullopt;
      if (!without || *without >= *with / 2) return std::nullopt;
      if (pair == 0) remaining = without;
    }
    return remaining;
  }

  // A new seed takes over only when the first fault has fired, so that it hits the same nodes.
  std::optional<Duration> rerun(Suspects faults, std::uint64_t pair, bool has_faults) {
    const Time first_at = faults.front().first_firing->at;
    Rerun copy(checkpoint_before(first_at));
    for (const SuspectFault& each : has_faults ? Suspects{} : faults) copy.cancel(each.index);
    if (!copy.run_until(first_at)) return std::nullopt;
    if (pair > 0) copy.reseed(mix(run_.scenario.seed) + pair);
    return copy.finish();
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

}  // namespace

void find_outage_causes(const RunView& run, std::vector<OutageReport>& reports) {
  SIM_ASSERT(!run.options.reseed, "the reruns repeat the run with the scenario's seed");
  if (!run.observer.violations().empty()) return;
  // The run itself, the checkpoint and one rerun exist at the same time.
  const std::uint64_t bytes = 3 * (run.world.bytes_held() + run.world.bytes_of_nodes());
  const bool is_cheap = run.world.counters().events <= max_repeated_events &&
                        bytes >> 20 < run.scenario.budget.megabytes &&
                        run.scenario.all_have(Ability::cheap_experiments);
  for (OutageReport& report : reports) {
    const std::vector<SuspectFault> suspects = suspects_of(report.outage, run);
    if (!is_cheap || suspects.size() > max_tested_faults) {
      report.is_worth_reporting |=
          !report.observations.empty() && report.requests.kind == RequestSet::Kind::all;
    } else if (!suspects.empty()) {
      CauseSearch(run, report).test(suspects);
    }
  }
}

}  // namespace ballast
