// Decides when to stop waiting for a program, in a way that does not depend on the machine's load.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/extensions/programs/process_group.h"

namespace ballast::external {

// A program that does not answer either computes, or sleeps, or waits for its turn at a CPU or a
// disk. Only the first two are its own doing, so the timer counts only these, each up to the
// timeout. Beside twelve busy loops, a program that needs a second of CPU time may thus take a
// minute.
//
// The timer covers all processes of the program's group, because a script may sleep while its child
// computes. One thread that computes for the timeout is taken to loop. All threads together may
// take several times as long, and that accuses nobody. The program sleeps while all their threads
// do. The timer waits while gdb runs.
class AnswerTimer {
 public:
  enum class Expiry : std::uint8_t { computed, computed_together, slept };

  // The caller waits for at most this long between two calls of poll().
  static constexpr int poll_milliseconds = 50;

  // Reads no clock, so a prompt answer costs nothing.
  AnswerTimer(Duration timeout, ProcessGroup processes)
      : timeout_(timeout), processes_(processes) {}

  // Returns what the program has done for the whole timeout, or nothing if the wait goes on.
  std::optional<Expiry> poll();
  // Returns the kernel's id of the thread that has computed for the whole timeout, or 0.
  int busy_thread() const { return busy_thread_; }

 private:
  Duration timeout_;
  ProcessGroup processes_;
  std::optional<std::uint64_t> last_sample_at_;  // This is a value of wall_milliseconds().
  std::optional<Activity> first_;
  Duration time_asleep_;
  int busy_thread_ = 0;
};

}  // namespace ballast::external
