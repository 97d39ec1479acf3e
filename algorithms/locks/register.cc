#include "sim/protocol/register.h"

#include "algorithms/locks/client.h"
#include "algorithms/locks/redlock.h"
#include "algorithms/locks/resource.h"
#include "algorithms/locks/service.h"

namespace ballast::locks {
namespace {

const Register<Service, Hook::inactivity_timeout, Hook::vary, Hook::connect, Hook::goals,
               Hook::notes>
    registered_service;
const Register<LockClient, Hook::linearizable, Hook::connect, Hook::goals, Hook::can_reach,
               Hook::notes>
    registered_client;
const Register<Resource, Hook::goals> registered_resource;
const Register<Redlock, Hook::inactivity_timeout, Hook::connect> registered_redlock;
const Register<RedisServer> registered_redis;

}  // namespace
}  // namespace ballast::locks
