// What a recorded run has to say about one outage.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/measure/outages.h"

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
  std::size_t fault = 0;        // An index into Scenario::faults.
  std::string description;      // Describes the fault, as in "the crash of n2 at 3.000 s".
  Duration remaining_downtime;  // The longest part of the outage that is left without the fault.
};

struct OutageReport {
  RequestSet requests;
  Outage outage;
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
  // Says what else happened during the outage, such as "no leader from 3.000 s to 3.200 s". An
  // observation does not claim to be the cause.
  std::vector<Note> observations = {};
  std::vector<OutageCause> causes = {};
};

// Says how the clients of a run were affected. Only a recorded run has reports and an impact.
struct OutageFindings {
  std::vector<OutageReport> reports;
  // Sums the harm up for the headline, as in "unavailable from 10.0 s on".
  std::optional<Note> impact;
  std::uint64_t idle_faults = 0;  // Counts the scenario's faults during which no request was open.
};

}  // namespace ballast
