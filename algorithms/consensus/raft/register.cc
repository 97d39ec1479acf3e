// Registers Raft. This line instantiates the host, so it has a file that rarely needs recompiling.
#include "sim/protocol/register.h"

#include "algorithms/consensus/raft/raft.h"

namespace ballast {
namespace {

const Register<Raft> registered;

}  // namespace
}  // namespace ballast
