// The stacks of a node's threads as text, for `replay --stacks` and for the story of a stall.
#pragma once

#include <span>
#include <string>

#include "sim/protocol/host/program_view.h"

namespace ballast {

// Returns whole lines, of which each begins with `indent`.
std::string stacks_text(std::span<const ProcessStacks> processes, std::string_view indent);

}  // namespace ballast
