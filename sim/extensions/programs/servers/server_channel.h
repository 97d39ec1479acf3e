// An unmodified server under the host. The channel answers for it, with the roles and facts that
// its log shows.
#pragma once

#include "sim/extensions/programs/channel.h"

namespace ballast::external {

std::unique_ptr<Channel> open_server_channel(const Launch& launch);

}  // namespace ballast::external
