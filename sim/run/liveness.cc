#include "sim/run/liveness.h"

namespace ballast {
namespace {

std::unique_ptr<RunCheck> make_liveness(const RunContext& run) {
  const CheckSpec& check = run.scenario.check;
  if (check.heals(Heal::scheduled)) return make_scheduled_liveness(run);
  if (check.heals(Heal::core)) return make_core_liveness(run);
  if (check.heals(Heal::all)) return make_all_liveness(run);
  return nullptr;
}

const RegisterRunCheck liveness_check({Liveness::name, Liveness::doc, 30, &make_liveness});

}  // namespace

Duration liveness_limit(const Scenario& scenario) {
  return scenario.check.liveness->limit(inactivity_timeout_of(scenario));
}

}  // namespace ballast
