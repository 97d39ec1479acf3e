// Finds the defaults of a model of jobs that have decided its result, and that may surprise.
#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

class Defaults final : public Explainer, public RunListener {
 public:
  using Explainer::Explainer;
  static bool is_wanted(const RunView& run) {
    return run.is_recorded() && !run.scenario.has_random_faults;
  }

  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (line.invocation || op.operation != Operation::work) return;
    const Workload& workload = *run_.scenario.workload;
    ++found_.ended_jobs;
    found_.slow_jobs_retried += workload.attempts > 1 && !workload.has_retries_off() &&
                                op.returned - op.invoked > *workload.retry_after;
    found_.errors_not_retried +=
        workload.attempts > 1 && op.outcome == Completion::fail && line.failure.place != op.client;
    const NodeId peer = line.failure.peer;
    if (peer && !found_.dead_target && line.failure.place == op.client && !run_.world.is_up(peer) &&
        !workload.sticky && run_.scenario.workload_target().count > 1 &&
        has_interchangeable_servers(run_.scenario))
      found_.dead_target = peer;
    if (peer && !found_.silent_peer && line.failure.cause.reason() == FailureReason::timeout &&
        !run_.world.is_up(peer) && !run_.world.machine(peer).refuses_connections())
      found_.silent_peer = peer;
  }

  void end_run(RunOutcome& outcome) override {
    if (found_.ended_jobs > 0) explanation_for(outcome).findings.emplace_back(found_);
  }

 private:
  DecidingDefaults found_;
};

const RegisterExplainer<Defaults> deciding_defaults_explainer(40);

}  // namespace
}  // namespace ballast
