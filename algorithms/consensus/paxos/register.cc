// Makes Paxos available to scenarios. Registration is slow to compile, so it has its own file.
#include "sim/protocol/register.h"

#include "algorithms/consensus/paxos/paxos.h"

namespace ballast {
namespace {

const Register<Paxos, Hook::inactivity_timeout, Hook::vary, Hook::quorums, Hook::unsafe_quorums,
               Hook::goals, Hook::account, Hook::notes>
    registered_paxos;

}  // namespace
}  // namespace ballast
