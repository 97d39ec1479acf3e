// Runs a program from one wait to the next, in virtual time; preload.c is the other side.
#pragma once

#include <optional>

#include "sim/external/child.h"
#include "sim/maelstrom/control.h"

namespace ballast::maelstrom {

// The rule of the ProgramError for threads and for static linking.
constexpr std::string_view not_covered = "Ballast cannot simulate this program";

class Stepper {
 public:
  // The constructor and run() throw ProgramError.
  Stepper(const external::Launch& launch, std::uint64_t seed);

  void queue_line(const std::string& line) { input_.append(line) += '\n'; }
  // Runs the program until it waits for a later time or for more input. Returns the whole lines
  // that it has written. `timer` tells that the sleep has ended.
  std::string run(Time wall, Time monotonic, bool timer);
  // How long the program sleeps unless input comes; nothing if only input wakes it.
  std::optional<Duration> sleep() const;
  std::string take_log() { return child_->take_log(); }

 private:
  bool feed();
  void answer();
  void await_wait();
  bool has_library() const;

  external::Descriptor control_, their_control_;
  std::optional<external::Child> child_;
  ControlAnswer now_{};
  std::int64_t busy_ = 0;  // the nanoseconds that reading has cost; they add to both clocks
  std::optional<long long> deadline_;  // nothing before the first wait
  std::int64_t idle_polls_ = 0;        // in a row
  std::string input_;
  std::string output_;
};

}  // namespace ballast::maelstrom
