// Defines when two violated runs show the same failure.
#pragma once

#include <string>

#include "sim/run/run.h"

namespace ballast {

// The cause of a failure holds no seed, time, node number or count. A sweep groups its violated
// runs by cause, and shrinking accepts only candidates that show the same cause.
struct Cause {
  std::string algorithms;     // The algorithm of each group, with its mutant if it has one.
  std::string property;       // The first property that was violated.
  std::string code;           // See Violation::code.
  std::string quote = {};     // Violation::quote without its numbers.
  StallCause diagnosis = {};  // If progress has stopped, this says which faults prevent it.

  friend bool operator==(const Cause&, const Cause&) = default;
};

// REQUIRES that the outcome comes from a run of the scenario and holds a violation.
Cause cause_of(const Scenario& scenario, const RunOutcome& outcome);

// Whether a simpler run with the cause `found` still shows the failure `wanted`. The causes must be
// equal, except that an anomaly may get a sharper name: a non-monotonic read becomes a stale
// read when its write is acknowledged. Refusing that run would keep operations that only serve the
// name. With `may_blur`, a missed write of any name may also become a stale read.
bool shows(const Cause& found, const Cause& wanted, bool may_blur = false);

// Whether the scenario expects a violation, or runs a mutant. Nobody fixes such a failure.
bool is_meant_to_fail(const Scenario& scenario);

// Names a cause with twelve hexadecimal digits. A failure keeps its id from the sweep that finds
// it, through shrinking, to its repro.json in the corpus, unless its anomaly gets a sharper name.
// The wording of the violation has no part in it.
std::string failure_id(const Cause& cause);

// Tells bugs apart after shrinking. A missed write has several names, which count as one here. In
// return the signature holds what the schedule needs beyond a bad network: a restart, a clock fault
// or an operator's command. Failures with one signature are reported as one.
std::string shrunk_signature(const Scenario& shrunk, const RunOutcome& outcome);

}  // namespace ballast
