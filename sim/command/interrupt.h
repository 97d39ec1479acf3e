// Handles Ctrl-C. The first signal requests an orderly stop; a later one kills the program.
#pragma once

#include <cstdint>

#include "sim/base/cancellation.h"

namespace ballast {

// Installs the handlers for SIGINT and SIGTERM. From then on, the first signal cancels the work of
// the command; see sim/base/cancellation.h. Until then, it kills the program.
void catch_interrupts();

// Whether the first signal has come, and lies at least this long in the past. Any thread may ask.
bool is_interrupted(std::uint64_t milliseconds_ago = 0);

// While this scope lives, Ctrl-C cancels the thread's work only a second later. A command uses that
// second for the reruns that record what it has found.
class GracePeriod {
 public:
  static constexpr std::uint64_t milliseconds = 1'000;

 private:
  CancelScope scope_{[] { return is_interrupted(milliseconds); }, /*outer=*/nullptr};
};

// Two seconds after Ctrl-C, a handler that has not returned normally ends the program. While an
// object of this class lives, the command first writes its results. Its thread must run no handler
// meanwhile, and wait for none.
class UnsavedResults {
 public:
  UnsavedResults();
  UnsavedResults(const UnsavedResults&) = delete;
  ~UnsavedResults();
  // Any thread may call this.
  static bool exist();
};

}  // namespace ballast
