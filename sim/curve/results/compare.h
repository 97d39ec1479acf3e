// The result of `ballast compare`.
#pragma once

#include "sim/curve/choice.h"
#include "sim/curve/compare.h"
#include "sim/output/result.h"
#include "sim/trials/grid.h"

namespace ballast {

// The scenarios that are compared, and their places in a grid.
struct VariantGrid {
  struct Cell {
    std::vector<std::string> settings;        // There is one for each axis.
    std::optional<std::size_t> variant = {};  // This is the index of its scenario, if it is valid.
    InputError error = {};
  };

  std::vector<GridAxis> axes;      // They have the full paths.
  std::vector<std::string> names;  // People read these in place of the paths.
  std::vector<Cell> cells = {};    // They stand in the order of grid_points().
  std::vector<CellPlan> plans = {};
  std::vector<std::string> typed_paths = {};  // These are the paths as the user has typed them.
  bool has_real = false;                      // Each model is followed by its real product.

  // Names each scenario: by its value if there is one axis, and else as grid_label() does.
  std::vector<std::string> labels() const;
};

// Returns a value of the axis as the sentences of comparison_result() name it. One that says
// nothing by itself comes with its setting, as in "retries=1".
std::string value_in_sentence(const GridAxis& axis, std::size_t index);

// Shows the `asked` metrics, or all without any. The first of them, or else p99, decides: a value
// *beats* another if it is significantly better and does not fail significantly more. The winner
// beats all others, and is not significantly worse in a guardrail, such as longest_outage. A value
// that violates a property cannot win. Also returns the index of the best value.
std::pair<Result, std::size_t> comparison_result(const GridAxis& axis,
                                                 const PairedComparison& compared,
                                                 std::span<const Metric> asked);

// Shows the grid in one table, and names the choice in one sentence.
Result choice_result(const VariantGrid& grid, const ChoiceQuestion& question, const Choice& choice);

// Lists which share of a variant's requests has failed for each reason. Files call the variant
// `name`. People see the rows only if it has a `short_name` for them.
std::vector<ResultRow> failure_rows(const CellTotals& variant, const std::string& name,
                                    const std::string& short_name = {});

// Returns a variant's row of compare.csv, from the column `invoked` on.
ResultRow variant_columns(const PairedComparison& compared, std::size_t variant);

}  // namespace ballast
