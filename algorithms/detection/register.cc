// Makes the failure detectors available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/detection/heartbeat/heartbeat.h"
#include "algorithms/detection/swim/swim.h"

namespace ballast::detection {
namespace {

const Register<heartbeat::Heartbeat, Hook::inactivity_timeout, Hook::vary, Hook::goals,
               Hook::has_declared_failed, Hook::notes>
    registered_heartbeat;
const Register<swim::Swim, Hook::problem, Hook::inactivity_timeout, Hook::vary, Hook::goals,
               Hook::can_reach, Hook::has_declared_failed, Hook::notes>
    registered_swim;

}  // namespace
}  // namespace ballast::detection
