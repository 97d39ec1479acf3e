// Two kinds of assertion. SIM_ASSERT finds bugs in the simulator: it is always on, prints the
// location and a replay command, and exits with code 70. ensure() checks an algorithm's own
// invariants: a failure ends the run as a violation, and the process continues.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// The exception that ensure() throws from a handler to its host. The sentence must have static
// storage, as a literal does.
struct FailedAssertion {
  std::string_view sentence;
  // A rule of the simulator has a code. An algorithm's own assertion has only its sentence.
  std::string_view code = {};
};

// Asserts an invariant of the algorithm; `sentence` states it for the report. If `condition` is
// false, the run ends as a violation of "assertion".
inline void ensure(bool condition, std::string_view sentence) {
  if (!condition) throw FailedAssertion{sentence};
}

// The exception that a handler throws when a setting turns out to be wrong, and no validation could
// have known. The run ends as inconclusive. The sentence names the setting and what to change.
struct WrongSetting {
  std::string sentence;
};

// The type and message of the current exception: "std::out_of_range: map::at". Call only in a catch
// clause.
std::string exception_text();

// The command that repeats what this thread is running, printed when a SIM_ASSERT fails. The caller
// keeps the text alive until the next call on the same thread.
void set_replay_command(const char* command);

// Sets that command while it lives.
class ReplayCommandScope {
 public:
  explicit ReplayCommandScope(const std::string& command) { set_replay_command(command.c_str()); }
  ReplayCommandScope(const ReplayCommandScope&) = delete;
  ~ReplayCommandScope() { set_replay_command(nullptr); }
};

[[noreturn]] void assertion_failed(const char* file, int line, const char* condition,
                                   const char* sentence);

}  // namespace ballast

#define SIM_ASSERT(condition, sentence)                                                      \
  do {                                                                                       \
    if (!(condition)) ::ballast::assertion_failed(__FILE__, __LINE__, #condition, sentence); \
  } while (false)
