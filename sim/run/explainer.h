// The hooks through which sim/explain/ follows a run. A run judges without them: an explainer
// finds no violation, and changes no fingerprint.
#pragma once

#include <memory>
#include <vector>

#include "sim/run/metrics/run_metric.h"

namespace ballast {

// One that also derives from RunListener listens until the end of the duration.
class Explainer {
 public:
  explicit Explainer(const RunView& run) : run_(run) {}
  virtual ~Explainer() = default;

  // A class may hide this function. By default, only a recorded run has the explainer.
  static bool is_wanted(const RunView& run) { return run.is_recorded(); }

  // Sees the run before any check has healed a fault.
  virtual void end_duration(const MeasuredRun& /*run*/) {}
  // Adds to an outcome that lacks only its verdict. This may repeat the run, and throw Cancelled.
  virtual void end_run(RunOutcome& outcome) = 0;

 protected:
  const RunView run_;
};

using MakeExplainer = std::unique_ptr<Explainer> (*)(const RunView& run);
void register_explainer(int rank, MakeExplainer make);
// Returns those that the run wants, in the order of their ranks.
std::vector<std::unique_ptr<Explainer>> make_explainers(const RunView& run);

// Define one at namespace scope. An explainer sees what those of a lower rank have added.
template <std::derived_from<Explainer> E>
struct RegisterExplainer {
  explicit RegisterExplainer(int rank) {
    register_explainer(rank, [](const RunView& run) -> std::unique_ptr<Explainer> {
      return E::is_wanted(run) ? std::make_unique<E>(run) : nullptr;
    });
  }
};

}  // namespace ballast
