// Fuzzes the readers of configurations of HAProxy, nginx and Envoy. The scenario that an import
// writes must be JSON, whatever the names in the configuration contain.
#include "sim/base/assert.h"
#include "sim/extensions/proxies/import/import.h"
#include "sim/scenario/json.h"

extern "C" int LLVMFuzzerTestOneInput(const char* data, std::size_t size) {
  using namespace ballast;
  const std::string_view text(data, size);
  importing::is_proxy_configuration(text);
  Problems problems;
  try {
    if (const auto imported = importing::import_proxy("input", text, {}, problems)) {
      SIM_ASSERT(parse_json(imported->scenario, "imported", problems), "an import writes JSON");
    } else {
      SIM_ASSERT(!problems.to_text().empty(), "a refusal has a reason");
    }
  } catch (const UsageError&) {
    // The import has a question for the user, such as which backend to take.
  }
  return 0;
}
