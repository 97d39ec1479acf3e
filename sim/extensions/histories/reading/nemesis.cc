#include "sim/extensions/histories/reading/nemesis.h"

#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast::history {

bool begins_fault(const std::string& action) {
  return action.starts_with("start") || action == "pause" || action == "kill";
}

std::string opened_by(const std::string& action) {
  if (action.starts_with("stop")) return "start" + action.substr(4);
  if (action == "resume") return "pause";
  if (action == "restart") return "kill";
  return "";
}

void FaultCoverage::nemesis_acted(const std::string& action) {
  start_restarts_ |= action == "kill";
  const std::string ended = start_restarts_ && action == "start" ? "kill" : opened_by(action);
  if (!ended.empty()) {
    if (standing_.erase(ended) > 0 && standing_.empty()) end_period();
  } else if (begins_fault(action)) {
    standing_.insert(action);
    // A nemesis logs each action twice, and only the second entry says that the fault holds.
    if (standing_.size() == 1) period_ = {};
  }
}

void FaultCoverage::invoked(std::uint32_t process) {
  if (standing_.empty() || period_.has_success) return;
  period_.open.insert(process);
  ++period_.invoked;
}

void FaultCoverage::completed(std::uint32_t process, bool succeeded) {
  period_.has_success |= period_.open.erase(process) > 0 && succeeded;
}

void FaultCoverage::end_period() {
  ++periods_;
  if (period_.invoked > 0 && !period_.has_success) {
    ++unanswered_periods_;
    unanswered_operations_ += period_.invoked;
  }
  period_ = {};
}

std::string FaultCoverage::finish() {
  if (!standing_.empty()) end_period();
  if (unanswered_periods_ == 0) return {};
  return formatted(
      "nothing succeeded during {} of {} with faults, although {} began then; the history does not "
      "show how the store answers under those faults",
      unanswered_periods_, counted(periods_, "period"),
      counted(unanswered_operations_, "operation"));
}

}  // namespace ballast::history
