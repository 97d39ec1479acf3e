#include "sim/scenario/demands.h"

#include "sim/scenario/scenario.h"

namespace ballast {

RunDemands RunDemands::for_measuring() const {
  RunDemands fewer = *this;
  fewer.checks = fewer.judges_objectives = fewer.follows_open_requests = fewer.diagnoses = false;
  return fewer;
}

RunDemands demands_of(const Scenario& scenario) {
  RunDemands demands;
  if (!scenario.has_random_faults) return demands;
  demands.judges_objectives = demands.follows_open_requests = demands.stands_alone = false;
  // A user who has set a budget of events wants to see it spent.
  demands.stops_message_storms = scenario.budget.events == BudgetSpec{}.events;
  return demands;
}

}  // namespace ballast
