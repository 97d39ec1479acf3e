// Makes Viewstamped Replication available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"

namespace ballast {
namespace {

const Register<ViewstampedReplication> registered_viewstamped_replication;

}  // namespace
}  // namespace ballast
