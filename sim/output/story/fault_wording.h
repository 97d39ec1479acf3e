// Puts a single fault into a sentence, for the steps of a story.
#pragma once

#include <string>

#include "sim/fault/fault.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Returns a sentence such as "n1 was paused for 2.50 s.". REQUIRES that the fault has fired, so
// that its selectors list nodes. From `liveness_start` on, the check of liveness decides which
// faults end, so a planned length that reaches further is not told.
std::string fault_sentence(const Fault& fault, const Scenario& scenario,
                           std::optional<Time> liveness_start);

}  // namespace ballast
