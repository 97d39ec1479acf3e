// Makes the store, the workers and the controller available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/recovery/controller.h"
#include "algorithms/recovery/worker.h"
#include "sim/protocol/area.h"

namespace ballast::recovery {
namespace {

const RegisterArea recovery_area("Recovery");
const Register<Store> registered_store;
const Register<Worker> registered_worker;
const Register<Controller> registered_controller;

}  // namespace
}  // namespace ballast::recovery
