#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/sweep/results/cases.h"
#include "sim/sweep/results/files.h"

namespace ballast {
namespace {

// In JUnit's terms, a violation is a failure and an inconclusive result is an error. A case that
// passes has no element.
std::string_view element_of(const SweepCase& each) {
  if (each.code == ExitCode::held) return each.is_skipped ? "skipped" : "";
  const bool is_undecided =
      each.code == ExitCode::inconclusive || each.code == ExitCode::interrupted;
  return is_undecided ? "error" : "failure";
}

std::string case_xml(const SweepCase& each) {
  const std::string_view element = element_of(each);
  const std::string start =
      formatted("  <testcase classname=\"{}\" name=\"{}\"", xml(each.group), xml(each.name));
  if (element.empty()) return start + "/>\n";
  return formatted("{}>\n   <{} message=\"{}\">{}</{}>\n  </testcase>\n", start, element,
                   xml(each.message), xml(each.details), element);
}

}  // namespace

std::string junit_xml(const SweepResult& result) {
  const std::vector<SweepCase> cases = cases_of(result);
  std::string cases_xml;
  std::uint64_t failures = 0, errors = 0;
  for (const SweepCase& each : cases) {
    cases_xml += case_xml(each);
    failures += element_of(each) == "failure";
    errors += element_of(each) == "error";
  }
  const std::string counts =
      formatted(" tests=\"{}\" failures=\"{}\" errors=\"{}\"", cases.size(), failures, errors);
  return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites" + counts +
         ">\n <testsuite name=\"ballast sweep\"" + counts + ">\n" + cases_xml +
         " </testsuite>\n</testsuites>\n";
}

}  // namespace ballast
