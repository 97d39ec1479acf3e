// The mean of a distribution of durations.
#pragma once

#include "sim/base/distribution.h"

namespace ballast {

// Integrates numerically, to about 0.1 %, and rounds down. For heavy tails, the remaining tail is
// halved repeatedly and each piece gets the same number of samples.
Duration mean_of(const Distribution& distribution);

}  // namespace ballast
