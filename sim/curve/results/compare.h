// The result of `ballast compare`.
#pragma once

#include "sim/curve/compare.h"
#include "sim/output/result.h"
#include "sim/trials/grid.h"

namespace ballast {

// Shows the `asked` metrics, or all without any. The first of them, or else p99, decides: a value
// *beats* another if it is significantly better and does not fail significantly more. The winner
// beats all others. A value that violates a property cannot win.
Result comparison_result(const GridAxis& axis, const PairedComparison& compared,
                         std::span<const Metric> asked);

}  // namespace ballast
