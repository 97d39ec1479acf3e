// Makes EPaxos available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {
namespace {

const Register<Epaxos, Hook::problem, Hook::inactivity_timeout, Hook::vary, Hook::serves,
               Hook::advice, Hook::goals>
    registered_epaxos;

}  // namespace
}  // namespace ballast
