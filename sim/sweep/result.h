// Judges a whole sweep from its totals.
#pragma once

#include <string>
#include <vector>

#include "sim/sweep/part.h"
#include "sim/trials/cell_claims.h"

namespace ballast {

// A whole sweep, from one process or from merged parts. The SweepPart must outlive this object.
class SweepResult {
 public:
  explicit SweepResult(const SweepPart& part);

  const SweepPart& part() const { return part_; }
  const SweepPlan& plan() const { return part_.plan; }
  const SweepTotals& totals() const { return part_.totals; }
  // Returns the totals of all cells together.
  const CellTotals& sum() const { return sum_; }

  // The entries of the corpus come first, then the cells, and then the demands on the whole sweep.
  const std::vector<CellClaim>& claims() const { return claims_; }
  // The verdict ignores what the scenarios expect, and the exit code does not.
  Verdict verdict() const { return verdict_of_all(claims_); }
  ExitCode exit_code() const { return exit_code_of_all(claims_); }
  Verdict verdict_of_cell(std::size_t cell) const { return cell_verdicts_[cell]; }

 private:
  void add_file(std::size_t first_cell, std::size_t end_cell);
  void add_demands_on_sweep();
  std::string why_template_is_untested() const;

  const SweepPart& part_;
  CellTotals sum_;
  std::vector<CellClaim> claims_;
  std::vector<Verdict> cell_verdicts_;
};

}  // namespace ballast
