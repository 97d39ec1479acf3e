#include "sim/command/remarks.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/command/show_result.h"
#include "sim/output/files/output.h"

namespace ballast {

std::string Remarks::place(Position at) const {
  const auto file = included_files.find(at.source);
  return formatted("line {}{}", at.line, file == included_files.end() ? "" : " of " + file->second);
}

std::string Remarks::listing() const {
  std::string text;
  std::vector<std::string> harmless;
  for (const bool warnings : {true, false}) {
    for (const auto& [at, remark] : remarks) {
      if (remark.can_change_answer() != warnings) continue;
      if (warnings || remark.fate == Fate::taken) {
        text += labelled(name_of(remark.fate),
                         formatted("{}, {}: {}", visible(place(at)), remark.directive,
                                   joined(remark.reasons, "; ")));
      } else {
        harmless.push_back(formatted("{} ({})", remark.directive, visible(place(at))));
      }
    }
  }
  if (!harmless.empty()) text += labelled("harmless", first_few(harmless));
  for (const Note& each : assumed) text += labelled("assumed", each.message);
  return text;
}

ResultCell Remarks::directives() const {
  std::vector<ResultRow> rows;
  for (const auto& [at, remark] : remarks) {
    rows.push_back({{"line", at.line},
                    {"text", remark.directive},
                    {"fate", name_of(remark.fate)},
                    {"reason", joined(remark.reasons, "; ")},
                    {"matters", remark.can_change_answer()}});
  }
  return list_cell(rows);
}

void Remarks::require_acceptance(const std::string& file, const std::string& claim,
                                 const Arguments& arguments) const {
  InputError error{.exit_code = ExitCode::inconclusive};
  std::vector<std::string> options;
  for (const auto& [at, remark] : remarks) {
    if (remark.fate != Fate::ignored ||
        std::ranges::contains(arguments.all("--accept"), remark.directive))
      continue;
    const std::string sentence = remark.directive + ": " + joined(remark.reasons, "; ");
    const std::string line = labelled("ignored", visible(place(at)) + ", " + sentence);
    if (error.text.contains(line)) continue;  // YAML's aliases repeat a line.
    error.text += line;
    const auto included = included_files.find(at.source);
    error.reports.push_back({.code = ErrorCode::unsupported,
                             .message = sentence,
                             .suggestion = remark.directive,
                             .source = included == included_files.end() ? file : included->second,
                             .line = at.line,
                             .column = at.column});
    const std::string option = "--accept " + shell_quoted(remark.directive);
    if (!std::ranges::contains(options, option)) options.push_back(option);
  }
  if (options.empty()) return;
  error.text = formatted(
      "{}: {}, because it lacks:\n{}Nothing was written. To go "
      "on without {}, add: {}\n",
      visible(file), claim, error.text, options.size() == 1 ? "it" : "them", joined(options, " "));
  throw error;
}

std::string path_of_import(const Arguments& arguments) {
  const std::string path = arguments.has("--out") ? arguments.text("--out") : "scenario.json";
  return path.starts_with('-') ? "./" + path : path;
}

void write_import(const std::string& path, const std::string& scenario, const std::string& source) {
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::symlink_status(path, ignored)))
    throw OutputError{ErrorCode::would_overwrite,
                      "will not overwrite " + path + "; choose another name with --out"};
  write_files({{path, scenario, ""}}, {source});
}

std::map<std::string, std::string> variables_of_import(const Arguments& arguments) {
  std::map<std::string, std::string> variables;
  for (const std::string& each : arguments.all("--env")) {
    const std::string name = each.substr(0, each.find('='));
    const char* value = name == each ? std::getenv(name.c_str()) : &each[name.size() + 1];
    if (value == nullptr) reject_value("--env", each, "a variable that is set, or NAME=VALUE");
    variables[name] = value;
  }
  return variables;
}

}  // namespace ballast
