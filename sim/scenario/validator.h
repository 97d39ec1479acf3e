// The parts of cross-validation. Each reports its errors, and returns whether it has found none.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "sim/scenario/cross_validation.h"

namespace ballast {

class Validator {
 protected:
  // An error points to `at`, unless it has a place of its own.
  Validator(Scenario& scenario, Reader& r, Position at = {})
      : scenario_(scenario), r_(r), at_(at) {}

  void wrong(ErrorCode code, Position at, std::string sentence, std::string_view suggestion = {}) {
    good_ = r_.error(code, at, std::move(sentence), suggestion);
  }
  void wrong(ErrorCode code, std::string sentence, std::string_view suggestion = {}) {
    wrong(code, at_, std::move(sentence), suggestion);
  }

  Scenario& scenario_;
  Reader& r_;
  Position at_;
  bool good_ = true;
};

// Checks the workload against the nodes that answer it: its operations, its script, and its job
// model. Also gives a workload without operations those that the nodes serve. REQUIRES a workload
// whose target is a group.
bool validate_workload(Scenario& scenario, const Places& places, Reader& r);

// Checks a topology of routers against the rest of its scenario, and the faults `link_down`. `at`
// is the place of the network. REQUIRES that the names in the zones are resolved.
bool validate_routers(Scenario& scenario, Position at, Reader& r);

// Checks a fault against the rest of its scenario: its time, its trigger, and its targets. The
// names in the fault's selectors must have been resolved. If some of them were wrong, only the time
// and the trigger are checked, because further errors would repeat that mistake.
bool validate_fault(Scenario& scenario, const Fault& fault, bool has_valid_names, Reader& r);

}  // namespace ballast
