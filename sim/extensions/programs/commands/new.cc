#include "sim/extensions/programs/commands/new.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "sim/base/embedded.h"
#include "sim/base/invocation.h"
#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/cli/new.h"
#include "sim/extensions/programs/commands/consent.h"
#include "sim/extensions/programs/dialect.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

const std::string starters_folder = "sim/extensions/programs/starters/";
constexpr std::array<std::string_view, 4> starter_kinds{"scenario", "node", "raft", "policy"};

struct ServerStarter {
  std::string_view name;
  std::string_view installation;  // This command installs all that the starter needs.
};
constexpr ServerStarter servers[] = {
    {"app", "apt install python3 redis-server"},
    {"consul", "micromamba install -c conda-forge consul"},
    {"etcd", "apt install etcd-server python3"},
    {"haproxy", "apt install haproxy"},
    {"nats", "apt install nats-server python3"},
    {"nginx", "apt install nginx"},
    {"postgres", "apt install postgresql python3-psycopg2"},
    {"redis-sentinel", "apt install redis-server"},
    {"service", "apt install python3"},
    {"zookeeper", "apt install libzookeeper-java default-jre-headless python3-kazoo"}};

struct Language {
  std::string_view name;
  std::string_view program = {};  // both commands run in the new folder
  std::string_view build = {};
};
// A node in C++ is no program: it is linked into a simulator of its own.
constexpr std::array languages{Language{"cpp"},
                               Language{"python", "python3 node.py"},
                               Language{"go", "./node", "go build -o node *.go"},
                               Language{"rust", "./node", "rustc -O --edition 2021 node.rs"},
                               Language{"c", "./node", "cc -O2 -o node node.c"},
                               Language{"javascript", "node node.mjs"}};

// The starters whose programs have threads. Each folder has its scenario and a script that builds.
constexpr Language threaded_go{"go", "./node", "sh build.sh"};
constexpr std::array<std::string_view, 1> kits{"6.5840"};

constexpr auto language_names = [] {
  std::array<std::string_view, languages.size()> words;
  for (std::size_t i = 0; i < words.size(); ++i) words[i] = languages[i].name;
  return words;
}();

std::vector<std::string> all_scenario_starters(std::string_view kind) {
  std::vector<std::string> names = scenario_starters(kind);
  if (names.empty()) return names;
  names.emplace_back("maelstrom");
  for (const ServerStarter& server : servers) names.emplace_back(server.name);
  std::ranges::stable_sort(names);
  return names;
}

std::string json_string(std::string_view text) {
  std::string json;
  JsonWriter(json).value(utf8(text));
  return json;
}

ExitCode write_and_allow(const Starter& starter, const external::Launch& program,
                         const Arguments& arguments) {
  const ExitCode code = write_starter(starter, arguments);
  remember_consent(program);
  return code;
}

ExitCode write_maelstrom_scenario(const Arguments& arguments) {
  if (!arguments.has("--workload") || !arguments.has("--program")) {
    throw UsageError{ErrorCode::missing_argument,
                     "give the node and its workload, as in: new scenario maelstrom --workload "
                     "broadcast --program ./node"};
  }
  const std::string workload = arguments.text("--workload");
  parse_choice("--workload", workload, external::find_dialect("maelstrom")->workloads());
  Starter starter = scenario_starter(arguments, starters_folder + "scenarios/");
  OutputFile& file = starter.files.front();
  file.text = replaced(replaced(file.text, "WORKLOAD", json_string(workload)), "PROGRAM",
                       json_string(arguments.text("--program")));
  starter.steps.push_back(
      {"sweep", own_command("sweep") + shell_quoted(file.path) + " --profile maelstrom"});
  const std::string folder = std::filesystem::path(file.path).parent_path().string();
  return write_and_allow(starter, {arguments.text("--program"), folder.empty() ? "." : folder},
                         arguments);
}

// Several starters import the same module, so an earlier one may have written it already. Any other
// file of that name makes write_starter() refuse.
void add_python_module(Starter& starter, const std::filesystem::path& source,
                       const std::filesystem::path& folder) {
  const std::string text(embedded_files(starters_folder + source.string()).front().text);
  const std::filesystem::path path = folder / source.filename();
  std::ostringstream present;
  present << std::ifstream(path).rdbuf();
  if (present.str() != text) starter.files.push_back({path, text, ""});
}

// Allows the servers of the new file, and its client.
ExitCode write_server_scenario(const ServerStarter& server, const Arguments& arguments) {
  const std::string sources = starters_folder + "servers/";
  Starter starter = scenario_starter(arguments, sources);
  const std::filesystem::path path = starter.files.front().path;
  for (const EmbeddedFile& file : embedded_files(sources + starter.name + "_"))
    starter.files.push_back(
        {path.parent_path() / file.path.substr(sources.size()), std::string(file.text), ""});
  if (!embedded_files(sources + starter.name + "_client").empty()) {
    add_python_module(starter, "ballast.py", path.parent_path());
    add_python_module(starter, "servers/ballast_client.py", path.parent_path());
  }
  if (server.name == "etcd" || server.name == "nats")
    add_python_module(starter, "servers/reader_position.py", path.parent_path());
  Problems none;
  Reader r(none, "scenario");
  Value scenario = *parse_json(starter.files.front().text, starter.name, none);
  std::vector<external::Launch> launches;
  for (const Value* group : groups_in(scenario)) {
    if (command_of(*group) == nullptr) continue;
    ObjectReader object(*group, r);
    launches.push_back({.command = command_of(*group)->text,
                        .directory = path.has_parent_path() ? path.parent_path() : ".",
                        .server = *external::read_server(*group, object, r)});
    external::add_all_placeholder_values(launches.back(), *group);
    const auto client = external::server_of(launches.back()).client;
    if (client && !client->program.empty())
      launches.push_back(client_launch(launches.back(), *client));
  }
  starter.steps.insert(starter.steps.begin(), {"needs", std::string(server.installation)});
  starter.steps.push_back({"sweep", own_command("sweep") + shell_quoted(path.string())});
  const ExitCode code = write_starter(starter, arguments);
  for (const external::Launch& each : launches) remember_consent(each);
  return code;
}

ExitCode write_program(Starter starter, const Language& language, const std::string& folder,
                       const Arguments& arguments) {
  const bool has_threads = &language == &threaded_go;
  const std::string program(language.program);
  const std::string scenario = shell_quoted(formatted("{}/{}.json", folder, starter.name));
  const std::string place = shell_quoted(folder);
  if (!language.build.empty()) {
    starter.built = {folder + "/node"};
    starter.steps.push_back({"build", "(cd " + place + " && " + std::string(language.build) + ")"});
  }
  starter.steps.push_back(
      {"validate", formatted("{}--directory {} --program {}{}", own_command("validate"), place,
                             shell_quoted(program), has_threads ? " --threads" : "")});
  starter.steps.push_back({"run", own_command("run") + scenario});
  starter.steps.push_back({"sweep", own_command("sweep") + scenario});
  return write_and_allow(starter, {program, folder}, arguments);
}

ExitCode write_threaded_node(const Arguments& arguments, const std::string& folder) {
  if (arguments.has("--language") && arguments.text("--language") != threaded_go.name) {
    reject_value("--language", arguments.text("--language"), "go, with --threads or --kit");
  }
  Starter starter{node_name_of(folder), "Paxos for one value, with goroutines and a file",
                  threaded_go.name};
  std::string sources = "threads/";
  if (arguments.has("--kit")) {
    sources =
        "kits/" + std::string(kits[parse_choice("--kit", arguments.text("--kit"), kits)]) + "/";
    starter.summary =
        "the packages around your Raft; copy raft.go into " + visible(folder) + "/raft";
  }
  copy_files(starter, starters_folder + sources, folder);
  return write_program(std::move(starter), threaded_go, folder, arguments);
}

ExitCode write_node(const std::string& kind, const Arguments& arguments) {
  const std::string folder = node_folder(arguments);
  if (kind != "node") refuse_options(arguments, {"--threads", "--kit"}, "`new node`");
  if (kind == "policy") return new_spec().execute(arguments);
  if (arguments.has("--threads") || arguments.has("--kit"))
    return write_threaded_node(arguments, folder);
  const std::string word = arguments.has("--language") ? arguments.text("--language") : "python";
  const Language& language = languages[parse_choice("--language", word, language_names)];
  if (kind == "node" && language.program.empty()) return new_spec().execute(arguments);
  const std::string sources = starters_folder + kind + "/" + word + "/";
  if (embedded_files(sources).empty()) reject_value("--language", word, "python or go, for a Raft");

  Starter starter{node_name_of(folder),
                  kind == "raft" ? "registers, replicated by a small Raft" : "Paxos for one value",
                  language.name};
  copy_files(starter, sources, folder);
  if (language.name == "python") add_python_module(starter, "ballast.py", folder);
  const std::string scenario(
      embedded_files(starters_folder + kind + "/scenario.json").front().text);
  starter.files.push_back(
      {formatted("{}/{}.json", folder, starter.name),
       replaced(replaced(scenario, "PROGRAM", language.program), "mynode", starter.name), ""});
  return write_program(std::move(starter), language, folder, arguments);
}

ExitCode execute_new_with_programs(const Arguments& arguments) {
  const std::string kind = arguments.text("KIND");
  const std::string name = arguments.text("NAME");
  parse_choice("KIND", kind, starter_kinds);
  if (kind != "scenario" || name != "maelstrom") {
    refuse_options(arguments, {"--workload", "--program"}, "`new scenario maelstrom`");
  }
  if (kind != "scenario") return write_node(kind, arguments);
  refuse_options(arguments, {"--language", "--threads", "--kit"}, "a node");
  const std::vector<std::string> names = all_scenario_starters(kind);
  parse_choice("NAME", name, std::vector<std::string_view>(names.begin(), names.end()));
  for (const ServerStarter& server : servers) {
    if (server.name == name) return write_server_scenario(server, arguments);
  }
  return name == "maelstrom" ? write_maelstrom_scenario(arguments) : new_spec().execute(arguments);
}

}  // namespace

std::string_view server_starter_for(std::string_view product) {
  const std::string name = lower(product.substr(0, product.find_first_of("- ")));
  for (const ServerStarter& server : servers) {
    if (server.name.substr(0, server.name.find('-')) == (name == "postgresql" ? "postgres" : name))
      return server.name;
  }
  return {};
}

CommandSpec new_with_programs_spec() {
  return {
      "new",
      "Write a scenario, a node or a balancing policy, to change",
      "Examples:\n"
      "  ballast new scenario regions\n"
      "  ballast new scenario service\n"
      "  ballast new scenario redis-sentinel\n"
      "  ballast new scenario maelstrom --workload kafka --program ./node\n"
      "  ballast new node --language go mynode\n"
      "  ballast new raft --language python myraft\n"
      "  ballast new policy mypolicy\n\n"
      "No file is overwritten. Ballast remembers that a new program may start.",
      {{"KIND", "",
        "A scenario, a small node, a whole Raft in Python or Go, or a balancing policy in C++",
        Occurs::once, starter_kinds},
       {"NAME",
        "",
        "For a scenario: raft, regions, balancer, curve, platform, maelstrom, service (your own "
        "HTTP service), app (an application with its own promises), or a real server: "
        "consul, etcd, haproxy, nats, nginx, postgres, redis-sentinel, zookeeper. Otherwise: the "
        "new folder",
        Occurs::at_most_once,
        {},
        all_scenario_starters},
       {"FILE", "PATH", "The file of a scenario; default NAME.json"},
       {"--language", "", "Language of the node; default python", Occurs::at_most_once,
        language_names},
       {"--threads", "", "Write a node in Go with goroutines, for the race detector"},
       {"--kit", "", "Write what surrounds the raft.go of this course's lab", Occurs::at_most_once,
        kits},
       {"--workload", "NAME", "For a scenario of Maelstrom: its workload, such as broadcast"},
       {"--program", "COMMAND", "For a scenario of Maelstrom: the command that starts the node"},
       json_option},
      execute_new_with_programs};
}

}  // namespace ballast
