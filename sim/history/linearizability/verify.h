// Verifies a linearization in linear time, independently of the search.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

// Replays the witness on the sequential object. Returns the first error, or an empty string if the
// witness has each known operation once and each unknown one at most once, all are legal, and the
// order respects real time. `marks` is scratch space to reuse between calls; it starts empty.
std::string refute_witness(const History& history, Model model, const OperationList& operations,
                           const OperationList& witness, std::vector<std::uint8_t>& marks);

}  // namespace ballast::history
