// Makes the replicas, their monitors and the quorum store available to scenarios.

#include "sim/protocol/register.h"

#include "algorithms/replication/log/monitor.h"
#include "algorithms/replication/log/replica.h"
#include "algorithms/replication/quorum/store.h"
#include "sim/protocol/area.h"

namespace ballast::replication {
namespace {

const RegisterArea replication_area("Replication");
const Register<Replica> registered_replica;
const Register<Monitor> registered_monitor;
const Register<QuorumStore> registered_store;

}  // namespace
}  // namespace ballast::replication
