#include "sim/run/findings/deciding_defaults.h"

#include "sim/base/rounded.h"
#include "sim/base/text.h"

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
  const NodeId peer = line.failure.peer;
  if (peer && !silent_peer_ && line.failure.cause.reason() == FailureReason::timeout &&
      !run_.world.is_up(peer) && !run_.world.machine(peer).refuses_connections())
    silent_peer_ = peer;
}

Report DecidingDefaults::report() const {
  Report report;
  if (!silent_peer_ && slow_jobs_ == 0) return report;
  Findings findings(run_.scenario.node_names());
  if (silent_peer_) {
    findings.add("silent_crash",
                 {"The crash of {} is a loss of power, so its callers wait for their "
                  "timeouts; with \"refuse\": true, only the process dies",
                  silent_peer_});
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
