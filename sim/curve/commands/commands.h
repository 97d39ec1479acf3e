// The commands that measure a scenario while its load or a setting changes.
#pragma once

#include "sim/command/options.h"

namespace ballast {

CommandSpec curve_spec();
CommandSpec compare_spec();
CommandSpec plot_spec();
CommandSpec frontier_spec();
CommandSpec fit_spec();

}  // namespace ballast
