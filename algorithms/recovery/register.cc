// Makes the store, the workers and the controller available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/recovery/controller.h"
#include "algorithms/recovery/worker.h"

namespace ballast::recovery {
namespace {

const Register<Store, Hook::goals, Hook::connect, Hook::notes> registered_store;
const Register<Worker, Hook::inactivity_timeout, Hook::connect, Hook::notes> registered_worker;
const Register<Controller, Hook::inactivity_timeout, Hook::connect, Hook::notes>
    registered_controller;

}  // namespace
}  // namespace ballast::recovery
