#include "sim/run/findings/deciding_defaults.h"

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/scenario/tiers.h"

namespace ballast {

bool DecidingDefaults::is_wanted() const {
  return run_.is_recorded() && !run_.scenario.has_random_faults;
}

void DecidingDefaults::on_operation(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation || op.operation != Operation::work) return;
  const Workload& workload = *run_.scenario.workload;
  ++ended_jobs_;
  slow_jobs_ += workload.attempts > 1 && !workload.has_retries_off() &&
                op.returned - op.invoked > *workload.retry_after;
  errors_not_retried_ +=
      workload.attempts > 1 && op.outcome == Completion::fail && line.failure.place != op.client;
  const NodeId peer = line.failure.peer;
  if (peer && !dead_target_ && line.failure.place == op.client && !run_.world.is_up(peer) &&
      !workload.sticky && run_.scenario.workload_target().count > 1 &&
      has_interchangeable_servers(run_.scenario))
    dead_target_ = peer;
  if (peer && !silent_peer_ && line.failure.cause.reason() == FailureReason::timeout &&
      !run_.world.is_up(peer) && !run_.world.machine(peer).refuses_connections())
    silent_peer_ = peer;
}

Report DecidingDefaults::report() const {
  Report report;
  if (ended_jobs_ == 0) return report;
  Findings findings(run_.scenario.node_names());
  if (silent_peer_) {
    findings.add("silent_crash",
                 {"The crash of {} is a loss of power, so its callers wait for their "
                  "timeouts; with \"refuse\": true, only the process dies",
                  silent_peer_});
  }
  if (dead_target_) {
    findings.add("clients_without_health_checks",
                 {"Clients have no health checks, so {} keeps its share of their jobs while it is "
                  "down; see workload.attempts and workload.sticky",
                  dead_target_});
  }
  if (errors_not_retried_ > 0) {
    findings
        .add("errors_not_retried",
             {"A client retries only an unanswered job (workload.attempts), and {} of the jobs "
              "ended with an error; a balancer or a call can retry those",
              share_text(errors_not_retried_, ended_jobs_)})
        .with("count", errors_not_retried_);
  }
  if (slow_jobs_ > 0) {
    findings
        .add("slow_jobs_retried",
             {"A client retries a job after {} even if nothing has failed (workload.retry_after), "
              "and {} of the jobs took longer",
              to_text(*run_.scenario.workload->retry_after), share_text(slow_jobs_, ended_jobs_)})
        .with("count", slow_jobs_);
  }
  report.findings = findings.all();
  return report;
}

}  // namespace ballast
