// The hooks through which sim/explain/ follows a run. A run judges without them: an explainer
// finds no violation, and changes no fingerprint.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "sim/base/assert.h"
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
inline std::map<int, MakeExplainer>& explainers_by_rank() {
  static std::map<int, MakeExplainer> all;
  return all;
}

// Returns those that the run wants, in the order of their ranks.
inline std::vector<std::unique_ptr<Explainer>> make_explainers(const RunView& run) {
  std::vector<std::unique_ptr<Explainer>> all;
  for (const auto& [rank, make] : explainers_by_rank()) {
    if (auto explainer = make(run)) all.push_back(std::move(explainer));
  }
  return all;
}

// Define one at namespace scope. An explainer sees what those of a lower rank have added.
template <std::derived_from<Explainer> E>
struct RegisterExplainer {
  explicit RegisterExplainer(int rank) {
    SIM_ASSERT(!explainers_by_rank().contains(rank), "each explainer has a rank of its own");
    explainers_by_rank()[rank] = [](const RunView& run) -> std::unique_ptr<Explainer> {
      return E::is_wanted(run) ? std::make_unique<E>(run) : nullptr;
    };
  }
};

}  // namespace ballast
