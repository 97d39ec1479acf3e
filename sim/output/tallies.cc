#include "sim/output/tallies.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

std::vector<ResultLine> assertion_lines(std::vector<AssertionTally> assertions,
                                        std::size_t max_lines) {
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

std::string counts_text(const CommandTally& tally) {
  const std::string skipped =
      tally.skipped == 0
          ? ""
          : formatted("skipped {} because a command was killed", counted(tally.skipped, "time"));
  if (tally.runs == 0) return joined({"never started", skipped});
  const std::uint64_t unfinished = tally.runs - tally.passes - tally.failures;
  return joined({counted(tally.runs, "run"),
                 tally.passes == 0 ? "never succeeded" : with_commas(tally.passes) + " succeeded",
                 with_commas(tally.failures) + " failed",
                 unfinished == 0 ? "" : with_commas(unfinished) + " did not finish", skipped});
}

}  // namespace

std::vector<ResultLine> tally_lines(const ProgramTallies& tallies, std::size_t max_assertions) {
  std::vector<ResultLine> lines;
  for (const CommandTally& each : tallies.commands)
    lines.push_back({"commands", formatted("{}: {}", visible(each.command), counts_text(each))});
  std::ranges::move(assertion_lines(tallies.assertions, max_assertions), std::back_inserter(lines));
  for (const auto& [failure, count] : tallies.known_failures) {
    lines.push_back(
        {"set aside", formatted("\"{}\": {}", visible(failure),
                                count == 0 ? "never occurred" : counted(count, "failure"))});
  }
  return lines;
}

std::string set_aside_advice(const std::string& known_as) {
  return formatted(R"(to set it aside: "known_failures": [{}])", visible(to_json(known_as)));
}

}  // namespace ballast
