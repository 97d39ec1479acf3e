// Registers Raft. This line instantiates the host, so it has a file that rarely needs recompiling.
#include "sim/protocol/register.h"

#include "algorithms/consensus/raft/raft.h"

namespace ballast {
namespace {

const Register<Raft, Hook::problem, Hook::inactivity_timeout, Hook::vary,
               Hook::tolerates_disruptive_servers, Hook::serves, Hook::advice, Hook::quorums,
               Hook::unsafe_quorums, Hook::misfit, Hook::goals, Hook::can_reach, Hook::account,
               Hook::notes>
    registered;

}  // namespace
}  // namespace ballast
