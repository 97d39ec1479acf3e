// Makes the failure detectors available to scenarios.
#include "sim/protocol/register.h"

#include "algorithms/detection/heartbeat/heartbeat.h"
#include "algorithms/detection/swim/swim.h"
#include "sim/protocol/area.h"

namespace ballast::detection {
namespace {

const RegisterArea detection_area("Failure detection");
const Register<heartbeat::Heartbeat> registered_heartbeat;
const Register<swim::Swim> registered_swim;

}  // namespace
}  // namespace ballast::detection
