// Judges a cell from the totals of its runs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/trials/cell.h"

namespace ballast {

// A claim on many runs is met, broken or undecided. An entry of a corpus may also be idle.
struct CellClaim : Claim {
  std::optional<std::size_t> cell = {};  // A claim on a whole file has that of its first cell.
  std::optional<ExampleRun> example = {};
  std::string command = {};  // This repeats the example, or the entry of the corpus.

  bool passes() const { return exit_code_of(*this) == ExitCode::held; }
};

// Returns a claim that is met if there is no reason against it.
CellClaim demand(ClaimKind kind, std::string name, NoteCode code, const std::string& why_not,
                 ClaimState otherwise = ClaimState::undecided);

// Leaves a violation that the scenario expects to expect_violation(). With `wants_any_violation`,
// the scenario's own expectation does not count. A share `may_miss` of the runs may miss the
// bounds.
std::vector<CellClaim> claims_of_cell(const CellSpec& spec, const CellTotals& totals,
                                      bool wants_any_violation = false, Ratio may_miss = {0, 1});

// A bug need not show with every seed, nor in every cell. So one expected violation is enough for
// all these claims, and their other runs need no verdict. With `wants_any`, every violation is
// expected.
CellClaim expect_violation(std::vector<CellClaim>& claims, bool wants_any);

// Says whether a search can count on a cell. It `breaks` if a run is violated, or if more than
// `may_miss` of the runs miss a bound. Undecided runs may take what is left of that share.
BALLAST_ENUM(CellStanding, holds, undecided, breaks);
CellStanding standing_of(const CellSpec& spec, const CellTotals& totals, Ratio may_miss);

}  // namespace ballast
