// Makes EPaxos available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {
namespace {

const Register<Epaxos> registered_epaxos;

}  // namespace
}  // namespace ballast
