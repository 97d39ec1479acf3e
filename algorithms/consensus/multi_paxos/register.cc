// Makes Multi-Paxos available to scenarios. Registration is slow to compile, so it has its own
// file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/multi_paxos/multi_paxos.h"

namespace ballast {
namespace {

const Register<MultiPaxos, Hook::problem, Hook::inactivity_timeout, Hook::vary, Hook::serves,
               Hook::advice, Hook::quorums, Hook::unsafe_quorums, Hook::goals, Hook::can_reach,
               Hook::account, Hook::notes>
    registered_multi_paxos;

}  // namespace
}  // namespace ballast
