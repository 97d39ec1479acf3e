// The facts that a balancer states besides the shared PolicySet, Routed and Ended.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/protocol/fact.h"

namespace ballast {

// The balancer gives an endpoint this weight.
struct WeightSet {
  NodeId endpoint;
  std::uint64_t weight = 1;
  static constexpr std::string_view name = "weight_set";
  static constexpr auto fields =
      Fields{field("endpoint", &WeightSet::endpoint),
             field("weight", &WeightSet::weight).at_least(1).at_most(UINT32_MAX)};
};

// The balancer now considers an endpoint up, or down.
struct HealthSet {
  NodeId endpoint;
  bool up = true;
  BALLAST_DESCRIBE_AS("health_set", HealthSet, endpoint, up);
};

// The request is bound to its endpoint, and goes there although the balancer considers it down.
struct StayedBound {
  Ticket ticket;
  BALLAST_DESCRIBE_AS("stayed_bound", StayedBound, ticket);
};

// While all endpoints are up, the balancer ejects one whose requests fail this often in a row.
struct EjectionRuleSet {
  std::uint32_t consecutive = 0;
  BALLAST_DESCRIBE_AS("ejection_rule_set", EjectionRuleSet, consecutive);
};

// The balancer has received a request, which it may still reject. Except in the mode `direct`, it
// will end the request within a deadline.
struct Admitted {
  Ticket ticket;
  RequestId request;
  // The deadline counts from the admission, on the balancer's clock. It is 0 in the mode `direct`.
  Duration deadline;
  BALLAST_DESCRIBE_AS("admitted", Admitted, ticket, request, deadline);
};

}  // namespace ballast
