// Protocol 1 for a program with threads. The program reads the same events, and any thread prints
// an effect or a whole answer as a line, at any time. The lines until all threads wait are the
// answer.
#pragma once

#include "sim/extensions/programs/channel.h"

namespace ballast::external {

std::unique_ptr<Channel> open_threaded_channel(const Launch& launch);

}  // namespace ballast::external
