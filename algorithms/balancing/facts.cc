#include "algorithms/balancing/facts.h"

#include "sim/protocol/register_fact.h"

namespace ballast {
namespace {

const RegisterFact<WeightSet> weight_set_fact({
    .summary = "The balancer gives an endpoint this weight.",
    .code = 15,
    .words =
        [](const WeightSet& f) { return Sentence("gave {} the weight {}", f.endpoint, f.weight); },
});

const RegisterFact<HealthSet> health_set_fact({
    .summary = "The balancer now considers an endpoint up, or down.",
    .code = 16,
    .words =
        [](const HealthSet& f) {
          return Sentence("marked {} as {}", f.endpoint, f.up ? "up" : "down");
        },
    .is_milestone = true,
});

const RegisterFact<StayedBound> stayed_bound_fact({
    .summary = "A request stays with its endpoint, although the balancer considers that down.",
    .words =
        [](const StayedBound& f) {
          return Sentence("kept ticket {} at an endpoint that is down", f.ticket);
        },
});

const RegisterFact<EjectionRuleSet> ejection_rule_set_fact({
    .summary = "The balancer ejects an endpoint whose requests fail this often in a row.",
    .words =
        [](const EjectionRuleSet& f) {
          return Sentence("began to eject endpoints after {} failures in a row", f.consecutive);
        },
});

const RegisterFact<Admitted> admitted_fact({
    .summary = "The balancer has admitted a request and will end it within a deadline.",
    .code = 17,
    .words =
        [](const Admitted& f) {
          return Sentence("admitted {} (ticket {}), due within {}", f.request, f.ticket,
                          f.deadline);
        },
    .topics = [](const Admitted& f) { return Topics{f.ticket, f.request}; },
});

}  // namespace
}  // namespace ballast
