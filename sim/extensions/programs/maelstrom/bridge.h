// Translates between Ballast's events and effects and the messages of a Maelstrom node.
#pragma once

#include "sim/extensions/programs/channel.h"

namespace ballast::maelstrom {

// The value of "protocol".
constexpr std::string_view dialect = "maelstrom";

// The channel starts a new process for each `boot`.
std::unique_ptr<external::Channel> open_bridge(const external::Launch& launch);

}  // namespace ballast::maelstrom
