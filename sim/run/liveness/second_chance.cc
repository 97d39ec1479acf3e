// Tries an operation again that random faults have starved, in a run without the check `liveness`.
#include <limits>

#include "sim/run/liveness/core.h"
#include "sim/run/liveness/liveness.h"

namespace ballast {
namespace {

class SecondChance final : public RunCheck {
 public:
  explicit SecondChance(const RunView& run) : RunCheck({}, run) {}

  void extend(RunExtension& extension) override {
    if (!has_starved_operation(run_)) return;
    // The nodes may be stuck, so the wait must not cost much more than the run.
    constexpr std::uint64_t allowance = 5'000;
    const std::uint64_t last_event = 3 * run_.world.counters().events + allowance;
    const Time end = saturating_add(heal_everything(extension),
                                    Liveness{}.limit(inactivity_timeout_of(run_.scenario)));
    World& world = extension.take_over();
    slow_clients_down(load_divisor, run_.scenario.server_count(), world);
    while (!run_.status.is_stopped && has_starved_operation(run_) &&
           world.counters().events < last_event) {
      if (extension.step(end) != RunExtension::Result::executed) return;
    }
  }

 private:
  static constexpr std::uint64_t load_divisor = 8;
};

// Returns a phase that heals everything and waits for such operations, or null if the run needs
// none. The phase accuses nobody.
std::unique_ptr<RunCheck> make_second_chance(const RunView& run) {
  const Scenario& scenario = run.scenario;
  if (!scenario.has_random_faults || scenario.check.liveness || scenario.client_count() == 0 ||
      scenario.has_template() || scenario.workload->is_finite())
    return nullptr;
  return std::make_unique<SecondChance>(run);
}

// This comes after all checks, which must find the faults as they were.
const RegisterRunCheck second_chance_phase(
    {{}, {}, std::numeric_limits<int>::max(), &make_second_chance});

}  // namespace
}  // namespace ballast
