// Makes the directory and the servers available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/placement/directory.h"
#include "algorithms/placement/server.h"

namespace ballast::placement {
namespace {

const Register<Directory> registered_directory;
const Register<Server> registered_server;

}  // namespace
}  // namespace ballast::placement
