// The commands that run one scenario, repeat a run, and look into it.
#pragma once

#include "sim/command/options.h"

namespace ballast {

CommandSpec run_spec();
CommandSpec replay_spec();
CommandSpec show_spec();
CommandSpec diff_spec();

}  // namespace ballast
