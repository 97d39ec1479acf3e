// Fuzzes the reader of scenarios. A scenario that it accepts must also be accepted in the resolved
// form that a result keeps. No program starts, because nobody has given consent.
#include "sim/base/assert.h"
#include "sim/command/load.h"
#include "sim/scenario/json.h"

extern "C" int LLVMFuzzerTestOneInput(const char* data, std::size_t size) {
  using namespace ballast;
  Problems problems;
  const std::optional<Scenario> scenario =
      load_text({"input.json", {}, {}}, {data, size}, problems);
  if (!scenario) {
    SIM_ASSERT(!problems.to_text().empty(), "a refusal has a reason");
    return 0;
  }
  const std::optional<Value> resolved = parse_json(resolved_json(*scenario), "resolved", problems);
  SIM_ASSERT(resolved && read_scenario(*resolved, problems), "a resolved scenario is valid");
  return 0;
}
