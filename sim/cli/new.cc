// `ballast new node`: copies a node and its scenario from sim/external/starters.
#include <filesystem>

#include "sim/base/embedded.h"
#include "sim/base/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/cli/consent.h"
#include "sim/explore/invocation.h"
#include "sim/report/files/output.h"

namespace ballast {
namespace {

struct Starter {
  std::string_view language;
  std::string_view program;  // both commands run in the new folder
  std::string_view build = {};
};
constexpr std::array starters{
    Starter{"python", "python3 node.py"}, Starter{"go", "./node", "go build -o node node.go"},
    Starter{"rust", "./node", "rustc -O --edition 2021 node.rs"},
    Starter{"c", "./node", "cc -O2 -o node node.c"}, Starter{"javascript", "node node.mjs"}};

constexpr auto starter_languages = [] {
  std::array<std::string_view, starters.size()> words;
  for (std::size_t i = 0; i < words.size(); ++i) words[i] = starters[i].language;
  return words;
}();
constexpr std::array<std::string_view, 1> starter_kinds{"node"};

// Returns the last part of the path, which must fit into a string literal of every language.
std::string node_name_of(const std::string& folder) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string name = folder.substr(folder.rfind('/') + 1);
  if (name.find_first_of(letters) != 0 || name.size() > 40 ||
      name.find_first_not_of(std::string(letters) + "0123456789_-") != std::string::npos) {
    reject_value("NAME", folder,
                 "up to 40 letters, digits, _ and -, beginning with a letter, as in mynode or "
                 "../ours/mynode");
  }
  return name;
}

std::string filled_in(std::string_view pattern, std::string_view placeholder,
                      std::string_view value) {
  std::string text(pattern);
  const std::size_t at = text.find(placeholder);
  if (at != std::string::npos) text.replace(at, placeholder.size(), value);
  return text;
}

std::vector<OutputFile> starter_files(const Starter& starter, const std::string& folder,
                                      const std::string& name) {
  const std::string root = "sim/external/starters/";
  const std::string sources = root + std::string(starter.language);
  std::vector<OutputFile> files;
  const auto add = [&](std::string_view path, std::string_view text) {
    files.push_back({folder + std::string(path), filled_in(text, "mynode", name), ""});
  };
  for (const auto& file : embedded_files(sources + "/")) {
    add(file.path.substr(sources.size()), file.text);
  }
  const auto scenario = embedded_files(root + "scenario.json").front();
  add("/" + name + ".json", filled_in(scenario.text, "PROGRAM", starter.program));
  return files;
}

void refuse_to_overwrite(const std::vector<OutputFile>& files, const Starter& starter,
                         const std::string& folder) {
  std::string existing;
  const auto look = [&](const std::string& path) {
    std::error_code ignored;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) return;
    existing += (existing.empty() ? "" : ", ") + path;
  };
  for (const OutputFile& file : files) look(file.path);
  if (!starter.build.empty()) look(folder + "/node");
  if (existing.empty()) return;
  throw OutputError{true, "will not overwrite " + existing + "; choose another name"};
}

ExitCode execute_new(const Arguments& arguments) {
  parse_choice("KIND", arguments.text("KIND"), starter_kinds);
  const std::string language =
      arguments.has("--language") ? arguments.text("--language") : "python";
  const Starter& starter = starters[parse_choice("--language", language, starter_languages)];
  const Format format = format_of(arguments);
  std::string folder = arguments.text("NAME");
  folder.erase(folder.find_last_not_of('/') + 1);
  const std::string name = node_name_of(folder);
  if (folder.starts_with('-')) folder = "./" + folder;

  const std::vector<OutputFile> files = starter_files(starter, folder, name);
  refuse_to_overwrite(files, starter, folder);
  write_files(files, {});
  remember_consent({std::string(starter.program), folder});

  std::string text = name + ": registers, replicated by a small Raft\n";
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_object().member("name", name).member("language", language).key("files").begin_array();
  for (const OutputFile& file : files) {
    text += "  wrote  " + visible(file.path) + "\n";
    w.value(utf8(file.path));
  }
  w.end_array().key("commands").begin_object();
  const auto suggest = [&](const std::string& step, const std::string& command) {
    text += "  " + step + std::string(7 - step.size(), ' ') + command + "\n";
    w.member(step, utf8(command));
  };
  const std::string place = shell_quoted(folder);
  const std::string scenario = shell_quoted(files.back().path);
  if (!starter.build.empty()) {
    suggest("build", "(cd " + place + " && " + std::string(starter.build) + ")");
  }
  suggest("talk",
          own_command("node") + "--directory " + place + " " + shell_quoted(starter.program));
  suggest("run", own_command("run") + scenario);
  suggest("sweep", own_command("sweep") + scenario + " --seeds 1..100");
  w.end_object().end_object();
  return print(format == Format::json ? json + "\n" : text) ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec new_spec() {
  return {"new",
          "Write a node in your language, with a scenario that runs it",
          "Example:\n  ballast new node --language go mynode\n\n"
          "No file is overwritten. Ballast remembers that the new program may start.\n"
          "sim/external/starters/README.md is the tutorial.",
          {{"KIND", "", "The thing to write", Occurs::once, starter_kinds},
           {"NAME", "", "Folder to write to; its last part names the node", Occurs::once},
           {"--language", "", "Language of the node; default python", Occurs::at_most_once,
            starter_languages},
           json_option},
          execute_new};
}

}  // namespace ballast
