// Tests whether the second execution of a request has caused a violation of linearizability.
//
// A lost write or a stale read may fit the same history, and vanishes too if suppressing the
// duplicate shifts the events.
#include <algorithm>

#include "sim/explain/needs.h"
#include "sim/history/history.h"
#include "sim/run/explainer.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

constexpr std::uint64_t confirmations_of_duplicate = 5;

class Duplicates final : public Explainer {
 public:
  using Explainer::Explainer;
  static bool is_wanted(const RunView& run) {
    return run.demands.checks && run.demands.diagnoses && !run.options.reseed;
  }

  void end_run(RunOutcome& outcome) override {
    const std::optional<SuspectedDuplicate> suspect = outcome.evidence.suspect;
    if (!suspect || outcome.violations.empty()) return;
    Violation& violation = outcome.violations.front();
    const auto fails_without = [&](const std::vector<RequestId>& left_out,
                                   std::uint64_t variation) {
      return fails(violation, *suspect, variation, /*has_duplicate=*/left_out.empty());
    };
    const auto needed =
        needed_among(std::vector{suspect->request}, fails_without, confirmations_of_duplicate);
    outcome.evidence.suspect.reset();
    if (needed.empty()) return;
    violation.code = name_of(history::ObjectAnomaly::duplicate_execution);
    violation.sentence = suspect->sentence;
    outcome.evidence.duplicate_arrivals = suspect->arrivals;
    outcome.evidence.why_repeated = suspect->why_repeated;
  }

 private:
  // The other seed takes over when the duplicate arrives. The read that shows the harm may then
  // come a little later than it did.
  bool fails(const Violation& violation, const SuspectedDuplicate& suspect, std::uint64_t variation,
             bool has_duplicate) const {
    Scenario scenario = run_.scenario;
    scenario.expect.reset();
    scenario.until =
        std::min(run_.world.now(), saturating_add(violation.at, scenario.workload->timeout)) -
        Time{};
    RunDemands demands = run_.demands;
    demands.diagnoses = false;
    const EventId arrival = suspect.arrivals.back();
    RunOptions options;
    if (variation > 0) options.reseed = {arrival.value, mix(scenario.seed) + variation};
    if (!has_duplicate) options.request_to_deduplicate = {suspect.request, arrival};
    const std::unique_ptr<ProgramLog> discarded = programs().listen(scenario);
    const RunOutcome rerun = run(scenario, demands, options);
    return !rerun.violations.empty() && rerun.violations.front().property == violation.property;
  }
};

const RegisterExplainer<Duplicates> duplicates_explainer(2);

}  // namespace
}  // namespace ballast
