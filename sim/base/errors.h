// The two errors that end a command: InputError for bad input, and OutputError for a fault of the
// machine. The command line catches them, prints them, and exits with their code.
//
// A reader of a file first collects every mistake in Problems (problems.h). Its caller then throws
// them all at once: `throw InputError{problems.to_text()}`.
#pragma once

#include <string>
#include <utility>

namespace ballast {

// The exit codes of the program; 0 means "as expected". The numbers avoid those that shells, ctest,
// git bisect and timeout use themselves.
enum class ExitCode {
  held = 0,
  violated = 1,
  inconclusive = 2,
  too_slow = 3,  // a bound of `expect` was missed
  diverged = 4,  // the same run came out differently: not deterministic
  usage = 64,
  invalid_scenario = 65,
  no_input = 66,
  unavailable = 69,  // a picture needs matplotlib
  internal_error = 70,
  cannot_create = 73,
  io_error = 74,
  interrupted = 130,
};

// A file is missing or invalid, or the command line is wrong.
struct InputError {
  std::string text;  // whole lines
  ExitCode code = ExitCode::invalid_scenario;
};

// The InputError of a wrong command line. Its text is one sentence without a line break, such as
// "--vary: got one value; expected two or more". The program adds the command and points to --help.
struct UsageError : InputError {
  explicit UsageError(std::string sentence) : InputError{std::move(sentence), ExitCode::usage} {}
};

// The destination cannot be created (exit 73), or writing failed (exit 74).
struct OutputError {
  bool cannot_create = false;
  std::string sentence;  // with path and reason
};

}  // namespace ballast
