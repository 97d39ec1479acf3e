// Makes Viewstamped Replication available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"

namespace ballast {
namespace {

const Register<ViewstampedReplication, Hook::problem, Hook::inactivity_timeout, Hook::vary,
               Hook::serves, Hook::advice, Hook::goals, Hook::can_reach, Hook::account,
               Hook::remembers, Hook::notes>
    registered_viewstamped_replication;

}  // namespace
}  // namespace ballast
