// Makes Paxos available to scenarios. Registration is slow to compile, so it has its own file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/paxos/paxos.h"

namespace ballast {
namespace {

const Register<Paxos> registered_paxos;

}  // namespace
}  // namespace ballast
