// Writes a scenario in the short form that a person would write.
#pragma once

#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// Omits all defaults, and puts each node group, fault, operation and message on one line. The
// remarks become comments at the top. The result reproduces the same run. It also resolves to the
// same text, unless it says with "except" what a list of all safety checks leaves out.
std::string minimal_json(const Scenario& scenario, const std::vector<std::string>& remarks = {});

// For writing only: the selectors call each client by its name, such as "c1".
Scenario with_client_names(Scenario scenario);
// The groups of servers, if there are several, and then the zones: the names that tell nodes apart.
std::vector<Group> telling_groups(const Scenario& scenario);
// Gives the action's nodes the user's names: "c1" for a client, and the name of such a group if a
// selector lists all its nodes.
FaultAction with_names(FaultAction action, const Scenario& scenario);
// Puts these names of groups into the scenario's faults, wherever the file format allows them.
void name_groups(Scenario& scenario);

// One fault, operation or message in that form: {"at": "2s", "crash": 3, "for": "1s"}.
std::string brief(Fault fault, const Scenario& scenario);
std::string brief(const ScriptedOperation& operation);
std::string brief(MessageSpec message, const Scenario& scenario);

}  // namespace ballast
