#include "sim/protocol/step.h"

namespace ballast {

void StepContext::record_exception(std::string_view rule) {
  try {
    throw;
  } catch (const BrokenRule& broken) {
    effects->broken_rule = broken.sentence;
  } catch (...) {
    effects->broken_rule = rule;
    effects->detail = ", but threw " + exception_in_words();
  }
}

}  // namespace ballast
