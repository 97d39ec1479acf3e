// Makes Fast Paxos available to scenarios. Registration is slow to compile, so it has its own file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/fast_paxos/fast_paxos.h"

namespace ballast {
namespace {

const Register<FastPaxos> registered_fast_paxos;

}  // namespace
}  // namespace ballast
