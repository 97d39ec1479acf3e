// Translates between Ballast's events and effects and the messages of a Maelstrom node.
#pragma once

#include "sim/foreign/channel.h"

namespace ballast::maelstrom {

// The value of "speaks".
constexpr std::string_view dialect = "maelstrom";

// The channel starts a new process for each `boot`.
std::unique_ptr<foreign::Channel> open_bridge(const foreign::Launch& launch);

}  // namespace ballast::maelstrom
