#include "sim/protocol/step.h"

namespace ballast {

void StepContext::record_exception(std::string_view rule) {
  try {
    throw;
  } catch (const BrokenRule& broken) {
    effects->broken_rule = broken.sentence;
  } catch (const WrongSetting& wrong) {
    effects->broken_rule = "the scenario is wrong";
    effects->detail = ": " + wrong.sentence;
    effects->wrong_setting = true;
  } catch (...) {
    effects->broken_rule = rule;
    effects->detail = ", but threw " + exception_in_words();
  }
}

}  // namespace ballast
