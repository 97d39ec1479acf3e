// Makes Fast Paxos available to scenarios. Registration is slow to compile, so it has its own file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/fast_paxos/fast_paxos.h"

namespace ballast {
namespace {

const Register<FastPaxos, Hook::inactivity_timeout, Hook::vary, Hook::quorums, Hook::unsafe_quorums,
               Hook::misfit, Hook::goals, Hook::can_reach, Hook::account, Hook::notes>
    registered_fast_paxos;

}  // namespace
}  // namespace ballast
