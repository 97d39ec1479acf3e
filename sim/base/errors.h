// The two errors that end a command: InputError for bad input, and OutputError for a fault of the
// machine. The command line catches them, prints them, and exits with their code.
//
// A reader of a file first collects every mistake in Problems (problems.h). Its caller then throws
// them all at once: `throw problems.to_error()`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/error_code.h"

namespace ballast {

class JsonWriter;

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

// An error lists at most so many names. Its KeyHelp::meaning may explain some of them.
inline constexpr std::size_t max_listed_names = 20;
inline constexpr std::size_t max_explained_names = 8;

// Holds what an error about an unknown key offers beside the key that was probably meant.
struct KeyHelp {
  // This is the path of a setting elsewhere that was probably meant, such as "workload.timeout".
  std::string move_to = {};
  // This explains the suggested key or setting, so that a reader can tell whether it is the one.
  std::string meaning = {};
  // The common keys of the place come first.
  std::vector<std::string> valid_keys = {};

  friend bool operator==(const KeyHelp&, const KeyHelp&) = default;
};

// One error as data, which --json prints for other programs.
struct ErrorReport {
  ErrorCode code;
  std::string message;
  std::string suggestion = {};  // The word that was probably meant, or empty.
  std::string source = {};      // A file or an option such as "--set seed"; empty if unknown.
  std::uint32_t line = 0;       // Lines and columns count from 1, and are 0 if unknown.
  std::uint32_t column = 0;
  KeyHelp help = {};
};

// Writes an object that leaves out what is unknown.
void write_json(JsonWriter& w, const ErrorReport& report);

// A file is missing or invalid, or the command line is wrong.
struct InputError {
  std::string text = {};                  // People read these whole lines.
  std::vector<ErrorReport> reports = {};  // Programs read the same errors here.
  ExitCode exit_code = ExitCode::invalid_scenario;

  // Adds the errors of a further file. A missing file takes priority over an invalid one.
  void append(const InputError& more);
};

// Returns an error without a position. Its text is the line "<command>: <sentence>".
InputError input_error(ErrorCode code, const std::string& sentence,
                       ExitCode exit_code = ExitCode::invalid_scenario,
                       std::string_view command = "ballast");

// The InputError of a wrong command line. Its text is one sentence without a line break, such as
// "--vary: got one value; expected two or more". The program adds the command and points to --help.
// The suggestion goes only into the report, so the sentence should mention it too.
struct UsageError : InputError {
  UsageError(ErrorCode code, const std::string& sentence, std::string_view suggestion = {});
};

// The destination cannot be created (exit 73), or writing failed (exit 74).
struct OutputError {
  ErrorCode code;
  std::string sentence;  // with path and reason

  ExitCode exit_code() const;
};

}  // namespace ballast
