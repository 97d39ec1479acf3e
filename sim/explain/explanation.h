// What the explainers have found out about a recorded run. sim/output/findings.h words it.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "sim/check/catch_up_tracker.h"
#include "sim/explain/outage_report.h"
#include "sim/explain/slow_requests.h"
#include "sim/run/run.h"

namespace ballast {

// Two nodes of a group had the role of a leader at once.
struct TwoLeaders {
  Tenure first;
  Tenure second;
  Duration overlap;
};

// Defaults that surprise users of a model of jobs have decided the result.
struct DecidingDefaults {
  NodeId silent_peer;  // Its callers waited for their timeouts, because it had lost power.
  NodeId dead_target;  // Clients went on sending to it while it was down.
  std::uint64_t ended_jobs = 0;
  std::uint64_t errors_not_retried = 0;
  std::uint64_t slow_jobs_retried = 0;
};

struct TcpBackoff {
  NodeId from;
  NodeId to;
  Period held;
};

struct FewClientsFailed {
  std::vector<NodeId> clients;
};

struct RollingRestartEnded {
  Duration longest;
};

struct ReplicaBehind {
  CatchUpTracker::Lag oldest;
  std::size_t replicas = 0;  // So many are behind in all.
};

using RunFinding = std::variant<TwoLeaders, DecidingDefaults, TcpBackoff, FewClientsFailed,
                                RollingRestartEnded, ReplicaBehind>;

struct Explanation {
  std::vector<OutageReport> outages;
  // The service is down from this time to the end: it answers nobody, or, if it has no clients, it
  // has no leader.
  std::optional<Time> down_since;
  std::vector<Blockage> final_blockages;
  SlowRequests slowest;
  std::vector<RunFinding> findings;
};

// Explainers add to this one.
inline Explanation& explanation_for(RunOutcome& outcome) {
  if (!outcome.explanation) outcome.explanation = std::make_shared<Explanation>();
  return *outcome.explanation;
}

// It is empty for a run that nobody has recorded.
inline const Explanation& explanation_of(const RunOutcome& outcome) {
  static const Explanation none;
  return outcome.explanation ? *outcome.explanation : none;
}

}  // namespace ballast
