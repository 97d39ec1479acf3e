// Makes Multi-Paxos available to scenarios. Registration is slow to compile, so it has its own
// file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/multi_paxos/multi_paxos.h"

namespace ballast {
namespace {

const Register<MultiPaxos> registered_multi_paxos;

}  // namespace
}  // namespace ballast
