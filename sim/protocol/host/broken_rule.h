// Says why a step of a node has failed. The run then ends with a violation.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/base/assert.h"

namespace ballast {

// A rule that every step must keep. Both texts have static storage.
struct StepRule {
  std::string_view code;      // A stable name, such as "program_ended"; see Violation::code.
  std::string_view sentence;  // The report begins with these words.

  friend bool operator==(const StepRule& a, const StepRule& b) { return a.code == b.code; }
};

inline constexpr std::string_view assertion_property = "assertion";

struct BrokenRule {
  StepRule rule;
  // The detail continues the rule's sentence, as in ", but threw std::out_of_range".
  std::string detail = {};
  // The evidence ends the sentence. It may differ between two runs of one seed, as the state of a
  // hanging process does, and so is left out of the trace.
  std::string evidence = {};
  // The part of the sentence that the code under test has supplied; see Violation::quote.
  std::string quote = {};
  // If the scenario is at fault and not the algorithm, the run is only inconclusive.
  bool is_wrong_setting = false;
  // If the step has broken one of the user's named promises, this is its name; see
  // Violation::promise. Such a step has run to its end, so the facts that it has stated ahead are
  // still published.
  std::string promise = {};
  std::string known_as = {};  // See Violation::known_as.
  std::string_view property = assertion_property;
  std::vector<std::string> values = {};  // See Violation::values.

  std::string text() const { return std::string(rule.sentence) + detail + evidence; }
};

// Like ensure(), for a rule that the simulator imposes on every algorithm.
inline void enforce(bool condition, const StepRule& rule) {
  if (!condition) throw FailedAssertion{rule.sentence, rule.code};
}

inline constexpr StepRule receiver_exists{"no_such_receiver",
                                          "a message is sent to a node that exists"};
inline constexpr StepRule scenario_is_wrong{"wrong_setting", "the scenario is wrong"};
inline constexpr StepRule kept_disk_refused{"kept_disk_refused",
                                            "a server does not start from its kept disk"};
inline constexpr StepRule command_failed{"command_failed", "the command"};

// No handler of an algorithm may throw.
namespace no_exception {
inline constexpr StepRule on_start{"exception_in_on_start",
                                   "on_recover and on_start throw no exception"};
inline constexpr StepRule on_message{"exception_in_on_message", "on_message throws no exception"};
inline constexpr StepRule on_request{"exception_in_on_request", "on_request throws no exception"};
inline constexpr StepRule on_answer{"exception_in_on_answer", "on_answer throws no exception"};
inline constexpr StepRule on_timer{"exception_in_on_timer", "on_timer throws no exception"};
inline constexpr StepRule on_stop{"exception_in_on_stop", "on_stop throws no exception"};
inline constexpr StepRule on_connection_error{"exception_in_on_connection_error",
                                              "on_connection_error throws no exception"};
inline constexpr StepRule on_write_error{"exception_in_on_write_error",
                                         "on_write_error throws no exception"};
}  // namespace no_exception

}  // namespace ballast
