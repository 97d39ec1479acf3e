// What the explainers have found out about a recorded run. sim/output/findings.h words it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "sim/check/catch_up_tracker.h"
#include "sim/explain/blockages.h"
#include "sim/explain/slow_requests.h"
#include "sim/run/run.h"

namespace ballast {

// The requests that an outage concerns.
struct RequestSet {
  enum class Kind : std::uint8_t { all, writes, operation, shard, client };
  Kind kind = Kind::all;
  std::uint64_t which = 0;  // The Operation, the number of the shard, or the client's node.
  friend auto operator<=>(const RequestSet&, const RequestSet&) = default;
};
bool belongs_to(const ClientOperation& op, const RequestSet& set, const RequestClasses& classes);

// A fault without which an outage goes away.
struct OutageCause {
  std::size_t fault = 0;         // An index into Scenario::faults.
  std::size_t first_firing = 0;  // An index into RunOutcome::faults.
  std::uint64_t firings = 0;
  Duration remaining_downtime;  // The longest part of the outage that is left without the fault.
};

struct OutageReport {
  RequestSet requests;
  Outage outage;
  // The outage's own requests have met these. `outage.failures` is their sum.
  FailureCounts failures = {};
  // If the outage hit only some requests, these count the other requests that succeeded during it,
  // and the other shards, clients or kinds of operations that had an outage at the same time.
  std::uint64_t other_successes = 0;
  std::uint64_t other_affected_sets = 0;
  // The outage has hit this share of the workload, in millionths. As in the availability, that is a
  // share of the requests in an open loop, and of the clients' time in a closed one.
  std::uint64_t harm = 0;
  // Whether a request failed in the outage, or is still waiting for longer than any success took.
  bool has_failures = false;
  // Whether the outage is reported to the user, since even a normal wait for an answer counts as
  // one. It is if requests failed, if a leader was missing, or if reruns show that faults caused
  // it.
  bool is_worth_reporting = false;
  std::vector<OutageCause> causes = {};

  // These say what else happened during the outage. None claims to be its cause.
  std::vector<Period> leaderless = {};
  std::vector<Blockage> blockages = {};     // They held at middle().
  std::map<NodeId, Period> downloads = {};  // The node was fetching a snapshot or a log.
  std::optional<Time> tcp_backoff_until = {};

  Time middle() const { return outage.from + outage.length() / 2; }
  bool has_observations() const {
    return !leaderless.empty() || !blockages.empty() || !downloads.empty() || tcp_backoff_until;
  }
};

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
