// Puts the faults that are in force into sentences, for the story of a stall.
#pragma once

#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/checking/fault_timeline.h"

namespace ballast {

// Describes the crashes, pauses and link faults: "n2 has been down since 3.000 s". Links that broke
// together share a sentence.
std::vector<Sentence> describe_active_faults(const FaultTimeline& faults, Time at);

}  // namespace ballast
