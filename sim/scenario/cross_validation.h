// Cross-field validation: checks the parts of a scenario against each other, and fills in the
// defaults that depend on other parts.
#pragma once

#include "sim/base/read.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// The positions of the scenario's sections, for error messages.
struct Places {
  Position workload;
  Position network;
  Position check;
  // The file has a workload that could not be read, so nothing is known of the clients.
  bool has_wrong_workload = false;
};

// Reports every inconsistency, and fills in the dependent defaults: members, target, operations,
// and the numbers of named nodes.
bool cross_validate(Scenario& scenario, const Places& places, Reader& reader);

// The same for a scenario that Ballast has changed, whose errors nobody reads.
bool is_valid(Scenario& scenario);

// If the file names no target, and a later group can serve the workload but the first cannot,
// reports the errors of cross_validate() with that advice, and returns false.
bool check_default_target(const Scenario& scenario, const Places& places, Reader& r);

}  // namespace ballast
