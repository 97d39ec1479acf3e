// Writes the result of a command for the terminal.
#pragma once

#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/output/result.h"

namespace ballast {

std::string result_text(const Result& result, const Painter& paint);

// Prints the result as text, or as JSON with --json. REQUIRES that the command has that option.
// Returns `code`, or io_error if the result could not be written.
ExitCode show_result(const Result& result, const Arguments& arguments,
                     ExitCode code = ExitCode::held);
// Prints a single result in the same way. Several are separated by empty lines, or form a JSON
// list.
ExitCode show_results(const std::vector<Result>& results, const Arguments& arguments,
                      ExitCode code);
// Prints notes on standard error. A command that fails has no result to carry them, although they
// may explain its error.
void show_notes_before_error(const std::vector<Note>& notes);

// Wraps a sentence into indented lines.
std::string wrapped(std::string_view sentence);
// Formats one line of a summary: an indented label, and the text in a fixed column.
std::string labelled(std::string_view label, const std::string& text);
// Formats such lines, and wraps them. A label that repeats is shown once.
std::string details_text(const std::vector<ResultLine>& lines);

}  // namespace ballast
