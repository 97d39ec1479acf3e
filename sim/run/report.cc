#include "sim/run/report.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace ballast {

Note reason_of_check(std::string_view check, const Note& why) {
  return why.labelled(check).with("check", check);
}

void Report::mark_too_little_work(Note reason) {
  reasons.push_back(std::move(reason));
  ++too_little_work_count;
}

void Report::add(Report later) {
  std::ranges::move(later.violations, std::back_inserter(violations));
  std::ranges::move(later.reasons, std::back_inserter(reasons));
  too_little_work_count += later.too_little_work_count;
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
