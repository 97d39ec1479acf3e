// The kinds of error that a program can tell apart, whatever their wording.
//
// Scripts of users compare these names, so a name never changes. A new code also needs a row in
// scenarios/guide/reference/results.md.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace ballast {

enum class ErrorCode : std::uint8_t {
  syntax,                  // A file or the command line does not have the expected format.
  unknown_key,             // A key, a column or a setting does not exist at this place.
  missing_key,             // A required key or column is absent.
  unknown_option,          // The command has no such option.
  missing_argument,        // The command needs a further option or argument.
  wrong_value,             // A value has the wrong type or form, or is out of range.
  unknown_name,            // No command, algorithm, node or other choice has this name.
  ambiguous,               // The input can mean several things.
  duplicate,               // Something is given twice.
  conflict,                // Parts of the input are valid alone, but not together.
  no_effect,               // An option would change nothing.
  invalid_config,          // The settings of an algorithm or another object break its own rules.
  unsupported,             // Ballast or the algorithm cannot do this with such an input.
  not_in_build,            // This build leaves out the part or the library that is needed.
  too_large,               // A size, a count or a depth exceeds a limit of Ballast.
  no_data,                 // A file or the selected part of a run holds nothing to work on.
  missing_response_times,  // A log should give service times, but records none.
  inconsistent_history,    // The invocations and completions of a history do not match.
  not_allowed,             // The user has not allowed this program or this file.
  program_failed,          // A program or a server does not start, or breaks the protocol.
  diverged,                // A run no longer repeats as it was recorded.
  cannot_read,             // A file or a folder is missing or unreadable.
  would_overwrite,         // The output would replace something that Ballast must keep.
  cannot_create,           // The destination of the output cannot be created.
  cannot_write,            // Writing failed, for example because the disk is full.
};

constexpr auto enumerators(ErrorCode) {
  return std::to_array<std::string_view>({"syntax",
                                          "unknown_key",
                                          "missing_key",
                                          "unknown_option",
                                          "missing_argument",
                                          "wrong_value",
                                          "unknown_name",
                                          "ambiguous",
                                          "duplicate",
                                          "conflict",
                                          "no_effect",
                                          "invalid_config",
                                          "unsupported",
                                          "not_in_build",
                                          "too_large",
                                          "no_data",
                                          "missing_response_times",
                                          "inconsistent_history",
                                          "not_allowed",
                                          "program_failed",
                                          "diverged",
                                          "cannot_read",
                                          "would_overwrite",
                                          "cannot_create",
                                          "cannot_write"});
}

}  // namespace ballast
