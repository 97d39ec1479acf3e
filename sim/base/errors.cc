#include "sim/base/errors.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/json_writer.h"
#include "sim/base/sentence.h"

namespace ballast {

void write_json(JsonWriter& w, const ErrorReport& report) {
  w.begin_object().member("code", name_of(report.code));
  // Errors quote file names and arguments, which can hold any bytes.
  if (!report.source.empty()) w.member("source", utf8(report.source));
  if (report.line != 0) w.member("line", report.line).member("column", report.column);
  w.member("message", utf8(report.message));
  if (!report.suggestion.empty()) w.member("suggestion", utf8(report.suggestion));
  if (!report.help.move_to.empty()) w.member("move_to", utf8(report.help.move_to));
  if (!report.help.valid_keys.empty()) write_json(w.key("valid_keys"), report.help.valid_keys);
  w.end_object();
}

void InputError::append(const InputError& more) {
  static_assert(ExitCode::no_input > ExitCode::invalid_scenario);
  text += more.text;
  reports.insert(reports.end(), more.reports.begin(), more.reports.end());
  exit_code = std::max(exit_code, more.exit_code);
}

InputError input_error(ErrorCode code, const std::string& sentence, ExitCode exit_code,
                       std::string_view command) {
  return {formatted("{}: {}\n", command, sentence), {{code, sentence}}, exit_code};
}

UsageError::UsageError(ErrorCode code, const std::string& sentence, std::string_view suggestion)
    : InputError{sentence, {{code, sentence, std::string(suggestion)}}, ExitCode::usage} {}

ExitCode OutputError::exit_code() const {
  const bool is_refused = code == ErrorCode::cannot_create || code == ErrorCode::would_overwrite;
  return is_refused ? ExitCode::cannot_create : ExitCode::io_error;
}

}  // namespace ballast
