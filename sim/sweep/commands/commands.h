// The commands that search many seeds for failures, and shrink them.
#pragma once

#include "sim/command/options.h"

namespace ballast {

CommandSpec sweep_spec();
CommandSpec shrink_spec();
CommandSpec merge_spec();
CommandSpec bugs_spec();

}  // namespace ballast
