// Starts the real servers of a scenario once, without requests and faults.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast::external {

// See Programs::await_servers. The whole log of a server that does not start is written below
// results/, and the error names that file.
std::optional<Duration> await_servers(Scenario& scenario, Reader& r);
// See Programs::trial_json and Programs::recall_trial. The JSON has a digest and the survived gaps
// of each group.
std::string trial_json(const Scenario& scenario);
void recall_trial(Scenario& scenario, const Value& trial);

}  // namespace ballast::external
