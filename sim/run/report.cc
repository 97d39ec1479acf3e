#include "sim/run/report.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace ballast {

Note reason_of_check(std::string_view check, const Note& why) {
  return why.labelled(check).with("check", check);
}

void Report::cannot_judge_run(Note reason) {
  claims.push_back({ClaimKind::work, "whole run", ClaimState::undecided, std::move(reason)});
}

bool Report::has_claim(ClaimState state) const {
  return std::ranges::count(claims, state, &Claim::state) > 0;
}

bool Report::has_open_claim() const { return std::ranges::any_of(claims, &Claim::is_open); }

void Report::add(Report later) {
  std::ranges::move(later.violations, std::back_inserter(violations));
  std::ranges::move(later.claims, std::back_inserter(claims));
  std::ranges::move(later.notes, std::back_inserter(notes));
  std::ranges::move(later.findings, std::back_inserter(findings));
  for (CheckTally& tally : later.checks) {
    const auto earlier = std::ranges::find(checks, tally.property, &CheckTally::property);
    if (earlier == checks.end()) {
      checks.push_back(std::move(tally));
    } else if (earlier->decided == 0) {
      earlier->decided = tally.decided;
    }
  }
  for (const auto& [name, value] : later.metrics.all()) metrics.set(name, value);
  if (later.healing.at) healing = std::move(later.healing);
}

}  // namespace ballast
