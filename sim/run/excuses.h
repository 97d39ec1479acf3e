// The exceptions to the rule of progress. A stall accuses the nodes only if none of them applies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/run/core.h"
#include "sim/run/run_check.h"
#include "sim/run/usage.h"

namespace ballast {

// A missed deadline. The members from `core` on are known only to `liveness` with a healed core.
struct Silence {
  const RunContext& run;
  bool is_all_healed = false;  // every node that a quorum could need runs and is connected

  const Core* core = nullptr;
  UsageMark healing = {};
  Duration length = {};
  Awaited awaited = {};
  bool was_asked = true;         // for any operation, since the healing
  bool was_asked_enough = true;  // so that chance does not explain the failures
  bool is_pending = true;        // the latest operation is unanswered
  bool is_retried = false;       // a client still asks for an answer
  bool nodes_worked = false;     // on a backlog
  bool nodes_competed = false;   // as in elections
  bool is_too_dear = false;      // for long experiments
};

struct Excuse {
  // The run is inconclusive. A sweep of such runs is:
  enum class Weight : std::uint8_t {
    optional,  // the same as `starved`, unless the check is optional: then the run may hold
    starved,   // decided by its other runs
    doubt      // inconclusive too
  };
  Weight weight;
  std::string why;
};

// The first exception that applies.
std::optional<Excuse> find_excuse(const Silence& silence);

// Whether an operator may have changed the voters of nodes that state no memberships.
bool has_unknown_voters(const RunContext& run);

}  // namespace ballast
