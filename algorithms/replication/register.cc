// Makes the replicas, their monitors and the quorum store available to scenarios.

#include "sim/protocol/register.h"

#include "algorithms/replication/log/monitor.h"
#include "algorithms/replication/log/replica.h"
#include "algorithms/replication/quorum/store.h"

namespace ballast::replication {
namespace {

const Register<Replica, Hook::linearizable, Hook::inactivity_timeout, Hook::vary, Hook::quorums,
               Hook::goals, Hook::can_reach, Hook::connect, Hook::notes>
    registered_replica;
const Register<Monitor, Hook::inactivity_timeout, Hook::connect> registered_monitor;
const Register<QuorumStore, Hook::linearizable, Hook::inactivity_timeout, Hook::quorums,
               Hook::misfit, Hook::goals, Hook::can_reach, Hook::notes>
    registered_store;

}  // namespace
}  // namespace ballast::replication
