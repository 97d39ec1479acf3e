#include "sim/extensions/programs/commands/consent.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "sim/base/describe.h"
#include "sim/base/json_writer.h"
#include "sim/command/terminal.h"
#include "sim/extensions/programs/servers/site.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Empty if the user has no home. A relative path could lead into a project, and does not count.
fs::path file_of_allowed_programs() {
  fs::path folder = variable("XDG_CONFIG_HOME");
  if (!folder.is_absolute()) folder = fs::path(variable("HOME")) / ".config";
  return folder.is_absolute() ? folder / "ballast" / "allowed-programs.jsonl" : fs::path();
}

std::string folder_of(const external::Launch& launch) {
  std::error_code ignored;
  return fs::weakly_canonical(fs::absolute(launch.directory, ignored), ignored).string();
}

// A further file could take the place of a library or a script.
std::vector<std::string> files_of(const external::Launch& launch) {
  std::vector<std::string> paths;
  if (launch.server.empty()) return paths;
  for (const auto& file : external::server_of(launch).files.members) paths.push_back(file.key);
  return paths;
}

// The content of these files can reach a result, which the user may then share.
std::vector<std::string> real_files_of(const external::Launch& launch) {
  std::vector<std::string> copies;
  if (launch.server.empty()) return copies;
  for (const auto spec = external::server_of(launch);
       const auto& [source, target] : spec.real_files.files)
    copies.push_back(source == target ? source : source + " at " + target);
  return copies;
}

// The lines that allow this launch: all that the user agrees to. Each value of a placeholder has a
// line of its own, because a recorded run has only the values that were drawn for it.
std::vector<std::string> entries_of(const external::Launch& launch) {
  std::string line;
  JsonWriter w(line);
  w.begin_object().member("folder", folder_of(launch)).member("command", launch.command);
  write_json(w.key("environment"), launch.environment);
  for (const auto& [name, value] : launch.variables) w.member("value of " + name, value);
  if (!launch.search_path.empty()) w.member("search_path", launch.search_path);
  if (!launch.image.empty()) w.member("image", launch.image);
  if (!launch.server.empty()) write_json(w.key("files"), files_of(launch));
  // The same command as a `program` would run on the real disk.
  if (!launch.client_of.empty()) w.member("client", true);
  if (const auto real_files = real_files_of(launch); !real_files.empty())
    write_json(w.key("real_files"), real_files);
  if (const auto commands = external::commands_of_versions(launch); !commands.empty())
    write_json(w.key("versions"), commands);
  for (const auto& [path, text] : external::files_with_code(launch))
    w.member("text of " + path, text);
  std::vector<std::string> entries{line + '}'};
  for (const auto& [name, value] : launch.values)
    entries.push_back(line + R"(,"placeholder":)" + to_json(std::vector{name, value}) + '}');
  return entries;
}

std::string where_it_runs(const external::Launch& launch) {
  if (launch.is_confined())
    return "on the simulated disk of each node, which is no defence against a hostile program";
  if (launch.threads || launch.protocol != external::Launch{}.protocol)
    return "on the real machine until a launcher script calls exec, and then on a simulated disk";
  return "on the real machine, among your files";
}

bool is_remembered(const std::string& entry) {
  std::ifstream file(file_of_allowed_programs());
  for (std::string line; std::getline(file, line);) {
    if (line == entry) return true;
  }
  return false;
}

bool user_agrees(const external::Launch& launch) {
  if (isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0) return false;
  std::string question = "The scenario names a program, which would run with all your rights:\n";
  for (const std::string& command : external::possible_commands(launch))
    question += "  command      " + visible(command) + "\n";
  question += "  folder       " + visible(folder_of(launch)) + "\n";
  if (!launch.image.empty()) question += "  image        " + visible(launch.image) + "\n";
  for (const std::string& name : launch.environment) {
    question += "  environment  " + visible(name) + "\n";
  }
  std::map<std::string, std::string> variables = launch.variables;
  if (!launch.search_path.empty()) variables.try_emplace("PATH", launch.search_path);
  for (const auto& [name, value] : variables)
    question += "  environment  " + name + "=" + visible(value) + "\n";
  std::map<std::string, std::string> code = external::files_with_code(launch);
  for (const std::string& path : files_of(launch)) {
    question += "  file         " + visible(path) + "\n";
    std::istringstream lines(code[path]);
    for (std::string line; std::getline(lines, line);)
      question += "             | " + visible(line) + "\n";
  }
  for (const auto& [name, value] : launch.values)
    question += "  placeholder  " + visible(name) + " = " + visible(value) + "\n";
  for (const std::string& path : real_files_of(launch))
    question += "  real file    " + visible(path) + "\n";
  question += "  runs         " + where_it_runs(launch) + "\n";
  complain(question + "Allow this command in this folder, now and later? [y/N] ");
  std::string answer;
  for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) {
    answer += static_cast<char>(c);
  }
  return answer == "y" || answer == "Y" || answer == "yes";
}

}  // namespace

UserConsent::UserConsent() : allows_all_(variable("BALLAST_ALLOW_PROGRAMS") == "1") {
  external::set_consent(this);
}

UserConsent::~UserConsent() { external::set_consent(nullptr); }

void UserConsent::read(const CommandSpec& command, const Arguments& arguments) {
  use_ = command.programs;
  allows_all_ = allows_all_ || use_ == ProgramUse::typed;
  external::Launch typed;
  for (const OptionSpec& option : command.options) {
    if (option.names == "--allow-programs" && arguments.has(option.names)) allows_all_ = true;
    if (option.names == "--program") typed.command = arguments.text(option.names);
    if (option.names == "--directory" && arguments.has(option.names)) {
      typed.directory = arguments.text(option.names);
    }
  }
  if (!typed.command.empty()) allowed_ = entries_of(typed);
}

bool UserConsent::allows(const external::Launch& launch) {
  if (allows_all_) return true;
  std::vector<std::string> entries = entries_of(launch);
  const std::string whole = joined(entries, "\n");
  const std::lock_guard lock(mutex_);
  std::erase_if(entries,
                [&](const std::string& entry) { return std::ranges::contains(allowed_, entry); });
  if (entries.empty()) return true;
  if (std::ranges::contains(refused_, whole)) return false;
  bool allowed = std::ranges::all_of(entries, is_remembered);
  if (!allowed && use_ == ProgramUse::asks && user_agrees(launch)) {
    remember_consent(launch);
    allowed = true;
  }
  if (allowed) {
    allowed_.insert(allowed_.end(), entries.begin(), entries.end());
  } else {
    refused_.push_back(whole);
  }
  return allowed;
}

void remember_consent(const external::Launch& launch) {
  std::vector<std::string> entries = entries_of(launch);
  std::erase_if(entries, is_remembered);
  if (entries.empty()) return;
  const fs::path path = file_of_allowed_programs();
  std::error_code ignored;
  fs::create_directories(path.parent_path(), ignored);
  if (std::ofstream(path, std::ios::app) << joined(entries, "\n") + "\n" << std::flush) return;
  complain(formatted("ballast: cannot remember that {} is allowed: {}\n", visible(launch.command),
                     path.empty() ? "HOME is not set" : "cannot write " + visible(path.string())));
}

}  // namespace ballast
