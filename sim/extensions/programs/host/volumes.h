// The volumes of a node: folders that are file systems of their own, as in Docker.
#pragma once

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/setup.h"

namespace ballast::external {

// Returns the setup with the places of all its volumes, also of those that its image declares, and
// with their first contents among its `files`. Throws ProgramError. REQUIRES that the other files
// are at their places.
MachineSetup with_volumes(MachineSetup setup, const Launch& launch);

}  // namespace ballast::external
