// Shrinks a failure for a test, without a budget.
#pragma once

#include "sim/sweep/shrink/shrink.h"
#include "tests/support/run.h"

namespace ballast {

// REQUIRES that the scenario is violated.
inline ShrinkResult shrink_fully(const Scenario& failing, ShrinkOptions options = {}) {
  WorkerPool pool(2);
  options.budget = {};
  return shrink(failing, run(failing), options, pool);
}

}  // namespace ballast
