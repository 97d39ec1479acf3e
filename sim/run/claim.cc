#include "sim/run/claim.h"

#include <algorithm>
#include <utility>

#include "sim/base/sentence.h"

namespace ballast {

std::string Claim::title() const {
  const bool is_clear = kind != ClaimKind::check && kind != ClaimKind::assertion &&
                        kind != ClaimKind::bound && kind != ClaimKind::command;
  return is_clear ? name : formatted("{} {}", name_of(kind), name);
}

// The verdict speaks of the system's properties. A missed bound, an unmet expectation and the
// mishaps of the command itself show only in the exit code.
Verdict verdict_of(const Claim& claim) {
  if (claim.kind == ClaimKind::expectation || claim.kind == ClaimKind::determinism ||
      claim.kind == ClaimKind::completion)
    return Verdict::held;
  if (claim.is_open()) return Verdict::inconclusive;
  const bool is_violated = claim.state == ClaimState::broken && claim.kind != ClaimKind::bound;
  return is_violated ? Verdict::violated : Verdict::held;
}

ExitCode exit_code_of(const Claim& claim) {
  if (claim.is_expected) return ExitCode::held;
  if (claim.is_open())
    return claim.kind == ClaimKind::completion ? ExitCode::interrupted : ExitCode::inconclusive;
  if (claim.state != ClaimState::broken) return ExitCode::held;
  if (claim.kind == ClaimKind::bound) return ExitCode::too_slow;
  return claim.kind == ClaimKind::determinism ? ExitCode::diverged : ExitCode::violated;
}

void settle(std::vector<Claim>& claims, Claim claim) {
  const auto known = std::ranges::find_if(claims, [&](const Claim& each) {
    return each.kind == claim.kind && each.name == claim.name;
  });
  if (known == claims.end()) {
    claims.push_back(std::move(claim));
  } else if (claim.state > known->state) {
    *known = std::move(claim);
  }
}

}  // namespace ballast
