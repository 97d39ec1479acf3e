// What a recorded run has to say about one outage.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/explain/blockages.h"
#include "sim/measure/outages.h"
#include "sim/run/metrics/failure_table.h"

namespace ballast {

// The requests that an outage concerns.
struct RequestSet {
  enum class Kind : std::uint8_t { all, writes, operation, shard, client };
  Kind kind = Kind::all;
  std::uint64_t which = 0;  // The Operation, the number of the shard, or the client's node.
  friend auto operator<=>(const RequestSet&, const RequestSet&) = default;
};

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
  FailureCounts failures = {};  // Says what the requests of the set have met in it.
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

}  // namespace ballast
