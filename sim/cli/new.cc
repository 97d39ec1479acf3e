#include "sim/cli/new.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/embedded.h"
#include "sim/base/invocation.h"
#include "sim/base/parts.h"
#include "sim/cli/catalogue_entries.h"
#include "sim/cli/commands.h"
#include "sim/command/shipped.h"
#include "sim/command/show_result.h"
#include "sim/output/files/output.h"
#include "sim/protocol/host/registry.h"

namespace ballast {
namespace {

constexpr std::string_view scenarios_folder = "sim/cli/starters/scenarios/";
constexpr std::array<std::string_view, 3> core_starter_kinds{"scenario", "node", "policy"};
constexpr std::array<std::string_view, 1> core_languages{"cpp"};

std::string unlike_an_option(const std::string& path) {
  return path.starts_with('-') ? "./" + path : path;
}

// Whether the folder lies directly in algorithms/ of Ballast's source, whose build finds its files.
bool joins_the_source(const std::string& folder) {
  std::error_code ignored;
  const auto parent = std::filesystem::absolute(folder, ignored).lexically_normal().parent_path();
  return parent.filename() == "algorithms" &&
         std::filesystem::exists(parent / "../sim/protocol/algorithm.h", ignored);
}

// Adds a CMake project and the step that builds it. Returns the command of the resulting simulator.
std::string add_cpp_project(Starter& starter, const std::string& folder) {
  const std::string& name = starter.name;
  if (name.contains('-')) reject_value("NAME", name, "a name without -, for C++");
  if (joins_the_source(folder)) return "scripts/ballast";
  copy_files(starter, "sim/cli/starters/project/", folder);
  const std::string build = shell_quoted(folder + "/build");
  const Home home = own_home();
  std::error_code ignored;
  const std::string prefix = shell_quoted(
      home.is_build ? std::filesystem::absolute(folder + "/build/ballast", ignored).string()
                    : home.folder);
  const std::string install = home.is_build ? formatted("cmake --install {} --prefix {} && ",
                                                        shell_quoted(home.folder), prefix)
                                            : "";
  starter.steps = {{"build", install + "cmake -S " + shell_quoted(folder) + " -B " + build +
                                 " -DCMAKE_BUILD_TYPE=Release -DCMAKE_PREFIX_PATH=" + prefix +
                                 " && cmake --build " + build}};
  return shell_quoted(formatted("{}/build/{}_sim", folder, name));
}

Starter cpp_node_starter(const std::string& folder) {
  const std::string name = node_name_of(folder);
  if (find_algorithm(name) != nullptr) reject_value("NAME", name, "a name that no algorithm has");
  Starter starter{name, "Paxos for one value", "cpp"};
  const std::string simulator = add_cpp_project(starter, folder);
  copy_files(starter, "sim/cli/starters/node/cpp/", folder);
  if (joins_the_source(folder)) {
    std::erase_if(starter.files, [](const auto& file) { return !file.path.ends_with(".cc"); });
    starter.steps = {{"build", simulator + " describe algorithm " + name}};
    return starter;
  }
  const std::string scenario = shell_quoted(formatted("{}/{}.json", folder, name));
  starter.steps.push_back({"run", simulator + " run " + scenario});
  starter.steps.push_back({"sweep", simulator + " sweep " + scenario});
  return starter;
}

Starter policy_starter(const std::string& folder) {
  if (const std::string part = needs_absent_part("balancing"); !part.empty())
    throw UsageError{ErrorCode::not_in_build, "a policy runs in a balancer" + part};
  const std::string name = node_name_of(folder);
  const auto kinds = reference::kinds();
  const auto policies = std::ranges::find(kinds, "policy", &reference::Kind::one)->entries();
  if (std::ranges::count(policies, name, &reference::Entry::name) > 0)
    reject_value("NAME", name, "a name that no policy has");
  Starter starter{name, "a balancing policy that prefers fast and idle endpoints", "cpp"};
  const std::string simulator = add_cpp_project(starter, folder);
  copy_files(starter, "sim/cli/starters/policy/", folder);
  const std::string scenario = shell_quoted(formatted("{}/{}.json", folder, name));
  starter.steps.push_back({"run", simulator + " run " + scenario});
  starter.steps.push_back(
      {"curve", formatted("{} curve {} --vary policy={},round_robin,least_request,peak_ewma "
                          "--objective p99=200ms",
                          simulator, scenario, name)});
  return starter;
}

void refuse_to_overwrite(const Starter& starter) {
  std::vector<std::string> paths;
  for (const OutputFile& file : starter.files) paths.push_back(file.path);
  paths.insert(paths.end(), starter.built.begin(), starter.built.end());
  std::string existing;
  for (const std::string& path : paths) {
    std::error_code ignored;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) continue;
    existing += (existing.empty() ? "" : ", ") + path;
  }
  if (existing.empty()) return;
  throw OutputError{ErrorCode::would_overwrite,
                    "will not overwrite " + existing + "; choose another name"};
}

Result starter_result(const Starter& starter) {
  Result result{.headline = formatted("{}: {}", starter.name, starter.summary),
                .data = {{"name", starter.name}}};
  if (!starter.language.empty()) result.data.emplace_back("language", starter.language);
  std::vector<std::string> paths;
  for (const OutputFile& file : starter.files) {
    paths.push_back(utf8(file.path));
    result.next.push_back({"wrote", visible(file.path)});
  }
  ResultRow commands;
  for (const auto& [name, command] : starter.steps) {
    commands.emplace_back(name, command);
    result.next.push_back({name, command});
  }
  result.data.emplace_back("files", json_cell(to_json(paths)));
  result.data.emplace_back("commands", object_cell(commands));
  return result;
}

ExitCode execute_new(const Arguments& arguments) {
  const std::string kind = arguments.text("KIND");
  parse_choice("KIND", kind, core_starter_kinds);
  if (kind == "policy") {
    if (arguments.has("--language") && arguments.text("--language") != "cpp")
      reject_value("--language", arguments.text("--language"), "cpp, for a policy");
    return write_starter(policy_starter(node_folder(arguments)), arguments);
  }
  if (kind == "scenario") {
    refuse_options(arguments, {"--language"}, "a node");
    const std::string name = arguments.text("NAME");
    const std::vector<std::string> names = scenario_starters(kind);
    parse_choice("NAME", name, std::vector<std::string_view>(names.begin(), names.end()));
    return write_starter(scenario_starter(arguments, scenarios_folder), arguments);
  }
  const std::string folder = node_folder(arguments);
  if (arguments.text("--language") != "cpp") {
    throw UsageError{ErrorCode::not_in_build,
                     "without --language cpp, a node is a program" + needs_absent_part("programs")};
  }
  return write_starter(cpp_node_starter(folder), arguments);
}

}  // namespace

std::vector<std::string> scenario_starters(std::string_view kind) {
  std::vector<std::string> names;
  if (kind != "scenario") return names;
  for (const EmbeddedFile& file : embedded_files(scenarios_folder)) {
    names.push_back(std::filesystem::path(file.path).stem().string());
  }
  return names;
}

void refuse_options(const Arguments& arguments, std::initializer_list<std::string_view> options,
                    const std::string& purpose) {
  for (const std::string_view option : options) {
    if (arguments.has(option))
      throw UsageError{ErrorCode::conflict, std::string(option) + " applies only to " + purpose};
  }
}

Starter scenario_starter(const Arguments& arguments, std::string_view sources) {
  const std::string name = arguments.text("NAME");
  std::string path = unlike_an_option(arguments.text("FILE"));
  if (path.empty() || path.ends_with('/')) path += name + ".json";
  Starter starter{name, "a scenario with comments, to change"};
  const std::string text(embedded_files(std::string(sources) + name + ".json").front().text);
  starter.files = {{path, text, ""}};
  const std::string verb = name == "curve" ? "curve" : "run";
  starter.steps = {{verb, own_command(verb) + shell_quoted(path)}};
  return starter;
}

std::string node_folder(const Arguments& arguments) {
  if (arguments.has("FILE"))
    throw UsageError{ErrorCode::conflict, "only a scenario takes a FILE; NAME is the folder"};
  if (!arguments.has("NAME")) {
    throw UsageError{ErrorCode::missing_argument,
                     "give the NAME of a folder, as in: new " + arguments.text("KIND") + " mynode"};
  }
  std::string folder = unlike_an_option(arguments.text("NAME"));
  return folder.erase(folder.find_last_not_of('/') + 1);
}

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

void copy_files(Starter& starter, const std::string& sources, const std::string& folder) {
  for (const EmbeddedFile& file : embedded_files(sources)) {
    const std::string path(file.path.substr(sources.size()));
    starter.files.push_back({folder + "/" + replaced(path, "mynode", starter.name),
                             replaced(std::string(file.text), "mynode", starter.name), ""});
  }
}

ExitCode write_starter(const Starter& starter, const Arguments& arguments) {
  refuse_to_overwrite(starter);
  write_files(starter.files, {});
  return show_result(starter_result(starter), arguments);
}

CommandSpec new_spec() {
  return {"new",
          "Write a scenario, or a node or a policy in C++, to change",
          "Examples:\n"
          "  ballast new scenario regions\n"
          "  ballast new node --language cpp mynode\n\n"
          "No file is overwritten.",
          {{"KIND", "", "A scenario, a small node, or a balancing policy", Occurs::once,
            core_starter_kinds},
           {"NAME",
            "",
            "The name of a scenario, or the folder of a node or a policy",
            Occurs::at_most_once,
            {},
            scenario_starters},
           {"FILE", "PATH", "The file of a scenario; default NAME.json"},
           {"--language", "", "Language of the node", Occurs::at_most_once, core_languages},
           json_option},
          execute_new};
}

}  // namespace ballast
