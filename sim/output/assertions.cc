#include "sim/output/assertions.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {

std::vector<ResultLine> assertion_lines(std::vector<AssertionTally> assertions) {
  constexpr std::size_t max_lines = 10;
  std::ranges::stable_sort(assertions, {}, [](const AssertionTally& each) {
    const bool is_violated = each.failures > 0 && each.kind != AssertionKind::sometimes;
    return std::pair(!is_violated, each.passes > 0 || !each.is_goal());
  });
  std::vector<ResultLine> lines;
  for (const AssertionTally& each : assertions) {
    if (lines.size() == max_lines) {
      lines.push_back({"assertions", formatted("and {} more in summary.json",
                                               with_commas(assertions.size() - max_lines))});
      break;
    }
    const std::string counts = each.passes + each.failures == 0
                                   ? "never reached"
                                   : formatted("{} passed, {} failed", with_commas(each.passes),
                                               with_commas(each.failures));
    lines.push_back(
        {"assertions", formatted("{} \"{}\": {}", each.kind, visible(each.message), counts)});
  }
  return lines;
}

ResultTable assertion_table(std::span<const AssertionTally> assertions) {
  ResultTable table;
  for (const AssertionTally& each : assertions) {
    table.rows.push_back({{"", "assertion", visible(each.message)},
                          {"", "kind", name_of(each.kind)},
                          {"", "location", visible(each.location)},
                          {"", "passes", with_commas(each.passes)},
                          {"", "failures", with_commas(each.failures)}});
  }
  return table;
}

}  // namespace ballast
