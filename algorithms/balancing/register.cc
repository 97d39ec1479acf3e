// Makes balancers and endpoints available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/balancing/balancer.h"
#include "algorithms/balancing/endpoint.h"

namespace ballast {
namespace {

const Register<Balancer> registered_balancer;
const Register<Endpoint> registered_endpoint;

}  // namespace
}  // namespace ballast
