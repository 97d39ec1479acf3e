// Starts the real servers of a scenario once, without requests and faults.
#pragma once

#include <functional>

#include "sim/scenario/scenario.h"

namespace ballast::external {

// See Programs::await_servers. The whole log of a server that does not start is written below
// results/, and the error names that file.
std::optional<Duration> await_servers(Scenario& scenario, Reader& r);
// Starts the servers once more, and writes no logs. Shows their world to `when_ready`, and returns
// an empty text, or else says why they have not become ready.
std::string start_servers(const Scenario& scenario,
                          const std::function<void(const World&)>& when_ready);
// See Programs::trial_json and Programs::recall_trial. The JSON has a digest, the PATH and the
// survived gaps of each group.
std::string trial_json(const Scenario& scenario);
void recall_trial(Scenario& scenario, const Value& trial);

}  // namespace ballast::external
