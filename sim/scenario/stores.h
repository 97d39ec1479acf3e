// The stores that answer a scenario's clients, and the consistency that each of them promises.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// Groups whose operations form one history: members of each other, or shards with one promise.
struct Store {
  std::vector<const NodeGroup*> groups;
  std::string promise;  // "linearizable", a weaker model as in Support, or empty for none
  const NodeGroup* repeater = nullptr;  // see Scenario::repeater()
};

// Empty if the clients ask only for jobs. Refers to the scenario.
std::vector<Store> stores_of(const Scenario& scenario);

// Whether all stores promise linearizability, and the scenario checks it.
bool is_held_to_linearizability(const Scenario& scenario);

// The check of the history for a scenario that names no safety checks. Nothing if no model covers
// the workload's operations, or if no store promises anything.
std::optional<Linearizable> usual_linearizable(const Scenario& scenario);

}  // namespace ballast
