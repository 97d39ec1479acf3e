#include "sim/protocol/register.h"

#include "algorithms/locks/client.h"
#include "algorithms/locks/redis_lock.h"
#include "algorithms/locks/redlock.h"
#include "algorithms/locks/resource.h"
#include "algorithms/locks/service.h"
#include "sim/protocol/area.h"

namespace ballast::locks {
namespace {

const RegisterArea locks_area("Locks");
const Register<Service> registered_service;
const Register<LockClient> registered_client;
const Register<Resource> registered_resource;
const Register<Redlock> registered_redlock;
const Register<RedisServer> registered_redis;
const Register<RedisLock> registered_redis_lock;

}  // namespace
}  // namespace ballast::locks
