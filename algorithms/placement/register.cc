// Makes the directory, the servers and the router available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/placement/directory.h"
#include "algorithms/placement/router.h"
#include "algorithms/placement/server.h"
#include "sim/protocol/area.h"

namespace ballast::placement {
namespace {

const RegisterArea placement_area("Sharding");
const Register<Directory> registered_directory;
const Register<Server> registered_server;
const Register<Router> registered_router;

}  // namespace
}  // namespace ballast::placement
