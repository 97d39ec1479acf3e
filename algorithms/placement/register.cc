// Makes the directory and the servers available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/placement/directory.h"
#include "algorithms/placement/server.h"

namespace ballast::placement {
namespace {

const Register<Directory, Hook::inactivity_timeout, Hook::vary, Hook::goals, Hook::can_reach,
               Hook::connect, Hook::notes>
    registered_directory;
const Register<Server, Hook::inactivity_timeout, Hook::vary, Hook::quorums, Hook::goals,
               Hook::connect>
    registered_server;

}  // namespace
}  // namespace ballast::placement
