#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/grid_table.h"
#include "sim/sweep/results/files.h"

namespace ballast {
namespace {

// In JUnit's terms, a broken claim is a failure and an undecided one is an error. A claim that is
// met has no element.
std::string_view element_of(const CellClaim& claim) {
  if (claim.state == ClaimState::idle) return "skipped";
  if (claim.passes()) return "";
  return claim.is_open() ? "error" : "failure";
}

// Returns the file and the cell to which a claim belongs, or "corpus" or "sweep".
std::string junit_class_of(const CellClaim& claim, const SweepPlan& plan) {
  if (!claim.cell) return claim.kind == ClaimKind::kept_failure ? "corpus" : "sweep";
  const CellSpec& cell = plan.cells[*claim.cell];
  return joined({cell.file, grid_label(plan.axis_names, cell.values)}, " ");
}

std::string case_xml(const CellClaim& claim, const SweepPlan& plan) {
  const std::string_view element = element_of(claim);
  const std::string start = formatted("  <testcase classname=\"{}\" name=\"{}\"",
                                      xml(junit_class_of(claim, plan)), xml(claim.title()));
  if (element.empty()) return start + "/>\n";
  return formatted("{}>\n   <{} message=\"{}\">{}</{}>\n  </testcase>\n", start, element,
                   xml(claim.why->message), xml(claim.command), element);
}

}  // namespace

std::string junit_xml(const SweepResult& result) {
  std::string cases_xml;
  std::uint64_t failures = 0, errors = 0;
  for (const CellClaim& each : result.claims()) {
    cases_xml += case_xml(each, result.plan());
    failures += element_of(each) == "failure";
    errors += element_of(each) == "error";
  }
  const std::string counts = formatted(" tests=\"{}\" failures=\"{}\" errors=\"{}\"",
                                       result.claims().size(), failures, errors);
  return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites" + counts +
         ">\n <testsuite name=\"ballast sweep\"" + counts + ">\n" + cases_xml +
         " </testsuite>\n</testsuites>\n";
}

}  // namespace ballast
