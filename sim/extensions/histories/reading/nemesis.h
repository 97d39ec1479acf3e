// Reads the actions of a Jepsen nemesis, and finds the faults during which no operation succeeded.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace ballast::history {

// Whether the action begins a fault: start, start-partition, kill, pause and so on.
bool begins_fault(const std::string& action);
// Returns the action whose fault this one ends, if any: "stop-partition" ends "start-partition".
std::string opened_by(const std::string& action);

// Follows a history in the order of its lines. A store that answers nothing during a fault is
// consistent, but such a history does not show how it would answer.
class FaultCoverage {
 public:
  void nemesis_acted(const std::string& action);
  // Processes are numbered in any way.
  void invoked(std::uint32_t process);
  void completed(std::uint32_t process, bool succeeded);

  // A sentence on the periods with faults in which operations began, and none of those succeeded.
  // It is empty if there was no such period. Call this once, after the last line.
  std::string finish();

 private:
  struct FaultyPeriod {
    std::set<std::uint32_t> open;  // The processes whose operation began in the period.
    std::uint64_t invoked = 0;
    bool has_success = false;
  };

  void end_period();

  std::set<std::string> standing_;  // The actions whose faults have not ended.
  bool start_restarts_ = false;  // After a kill, "start" is no fault, but starts the nodes again.
  FaultyPeriod period_;
  std::uint64_t periods_ = 0;
  std::uint64_t unanswered_periods_ = 0;
  std::uint64_t unanswered_operations_ = 0;
};

}  // namespace ballast::history
