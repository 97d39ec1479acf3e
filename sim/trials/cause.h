// Defines when two violated runs show the same failure.
#pragma once

#include <string>

#include "sim/run/run.h"

namespace ballast {

// The cause of a failure holds no seed, time, node number or count. A sweep groups its violated
// runs by cause.
struct Cause {
  std::string algorithms;     // The algorithm of each group, with its mutant if it has one.
  std::string property;       // The first property that was violated.
  std::string code;           // Names the way in which it broke, such as "stale_read".
  std::string quote = {};     // The message of an exception or panic, without its numbers.
  StallCause diagnosis = {};  // If progress has stopped, this says which faults prevent it.

  friend bool operator==(const Cause&, const Cause&) = default;
};

// REQUIRES that the outcome comes from a run of the scenario and holds a violation.
Cause cause_of(const Scenario& scenario, const RunOutcome& outcome);

// Whether a shrunk run with the cause `found` still shows the original failure `wanted`. It may
// break the same property in another way: whether a missing write shows as a stale read or as a
// lost write depends on the other requests. But an assertion, a command's exit or a server's death
// keeps its name, and a stall keeps its diagnosis if it has one.
bool is_same_failure(const Cause& found, const Cause& wanted);

// Whether the scenario expects a violation, or runs a mutant: an algorithm with a deliberate bug.
bool is_meant_to_fail(const Scenario& scenario);

bool drops_or_copies_messages(const Fault& fault);
// Whether the fault draws the fate of each message at random. A reader of the scenario then cannot
// see which messages it hits.
bool hits_messages_at_random(const Fault& fault);

// A record does not say which faults a profile has drawn. Those are optional, or else disturb
// messages at random from the start of the load.
bool looks_drawn(const Fault& fault, Time start_of_load);

// Returns a hash of the cause as twelve hexadecimal digits. Shrinking and saving a failure keep
// this id, unless its code changes as is_same_failure() allows. The wording of the violation
// does not affect it.
std::string failure_id(const Cause& cause);

// Returns the same, except that stale reads, lost writes and similar anomalies share one id.
std::string symptom_id(Cause cause);

}  // namespace ballast
