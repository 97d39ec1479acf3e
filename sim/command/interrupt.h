// Handles Ctrl-C. The first signal requests an orderly stop; the second kills the program.
#pragma once

namespace ballast {

// Installs the handlers for SIGINT and SIGTERM.
void catch_interrupts();

// Returns a flag that becomes non-zero at the first signal.
const volatile int* interrupted();

// A signal normally ends the program at once if a handler is slow to return. While an object of
// this class lives, the command first writes its results, unless a second signal comes.
class UnsavedResults {
 public:
  UnsavedResults();
  UnsavedResults(const UnsavedResults&) = delete;
  ~UnsavedResults();
  // Any thread may call this.
  static bool exist();
};

}  // namespace ballast
