// Runs a failure detector beside a node's algorithm, as Consul's agent runs beside a service. The
// two share the node's clock, processor, links and crashes. The algorithm asks with
// Step::suspects().
#pragma once

#include <cstdint>
#include <memory>

#include "sim/protocol/process.h"

namespace ballast {

// The detector's members are the nodes from 1 to `servers`. The journal, the visible state and the
// coverage goals of the result are those of `main`. REQUIRES different types of messages.
std::unique_ptr<Process> with_sidecar(std::unique_ptr<Process> main,
                                      std::unique_ptr<Process> detector, std::uint32_t servers);

}  // namespace ballast
