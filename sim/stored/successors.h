// Translates the arrivals, topologies and budgets that version 0.4.0 has removed. Each function
// takes the options of the removed setting, and returns its successor.
#pragma once

#include <cstdint>

#include "sim/base/value.h"

namespace ballast::stored {

// Two states are exactly bursts. Of more, the first is the burst, and the others become one state
// between the bursts that keeps the mean rate.
Value bursts_for_mmpp(const Value& mmpp);
// Follows the cosine in 96 straight pieces.
Value curve_for_diurnal(const Value& diurnal);

Value edges_for_tree(const Value& tree, std::uint32_t nodes);
Value edges_for_grid(const Value& grid, std::uint32_t nodes);

// The bucket holds what the reserve of a leaky budget allowed within its time to live.
Value tokens_for_leaky(const Value& leaky);

}  // namespace ballast::stored
