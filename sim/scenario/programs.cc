#include "sim/scenario/programs.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/foreign/maelstrom/bridge.h"
#include "sim/foreign/maelstrom/options.h"

namespace ballast {
namespace {

// Two attempts at an answer must end before the watchdog of the command line ends the simulator.
constexpr Limits answer_timeouts{1'000'000, 25'000'000'000};

#ifdef __EMSCRIPTEN__
constexpr bool in_browser = true;
#else
constexpr bool in_browser = false;
#endif

void set_member(Value& object, const std::string& key, const std::string& text, Position at) {
  std::erase_if(object.children, [&](const Value& member) { return member.key == key; });
  object.children.push_back({Value::Kind::string, false, text, {}, at, key, at});
}

bool has_program(const Value& group) { return group.find("program") != nullptr; }

// Empty if there is no such directory.
std::string real_directory(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(path, ignored)) return {};
  return std::filesystem::canonical(path, ignored).string();
}

// A result may come from another checkout. The longest end of its path that exists below the
// current directory then takes its place, or else the current directory if it has the same name.
// Empty if there is none.
std::string relocated(std::string path) {
  const std::string name = "/" + path.substr(path.rfind('/') + 1);
  while (!path.empty() && real_directory(path).empty()) {
    path.erase(0, std::min(path.find('/'), path.size() - 1) + 1);
  }
  if (path.empty() && real_directory(".").ends_with(name)) path = ".";
  return real_directory(path);
}

std::vector<Value*> groups_in(Value& scenario) {
  std::vector<Value*> groups;
  for (Value& nodes : scenario.children) {
    if (nodes.key != "nodes") continue;
    for (Value& group : nodes.children) {
      if (group.is(Value::Kind::object) && !is_comment_key(group.key)) groups.push_back(&group);
    }
  }
  return groups;
}

void locate_program(Value& group, const std::string& file, Problems& problems) {
  const Value* given = group.find("directory");
  if (given != nullptr && (!given->is(Value::Kind::string) || given->text.starts_with('/'))) return;
  const Position at = given == nullptr ? group.at : given->at;
  const std::filesystem::path path =
      std::filesystem::path(file).parent_path() / (given == nullptr ? "" : given->text);
  const std::string directory = real_directory(path / ".");
  if (directory.empty()) problems.add(at, "there is no directory " + in_quotes(path.string()));
  set_member(group, "directory", directory.empty() ? "." : directory, at);
}

std::vector<foreign::Settings*> all_settings(Scenario& scenario) {
  std::vector<foreign::Settings*> all;
  for (NodeGroup& group : scenario.groups) {
    if (program_of(group) == nullptr) continue;
    all.push_back(foreign::settings_of(group.config));
    for (NodeVariant& variant : group.variants) all.push_back(foreign::settings_of(variant.config));
  }
  return all;
}

}  // namespace

bool names_program(const Value& scenario) {
  const Value* nodes = scenario.find("nodes");
  return nodes != nullptr &&
         std::any_of(nodes->children.begin(), nodes->children.end(), has_program);
}

void replace_program(Value& scenario, const std::string& command, Problems& problems) {
  const std::vector<Value*> groups = groups_in(scenario);
  if (command.empty() || groups.empty()) return;
  const auto first =
      std::find_if(groups.begin(), groups.end(), [](Value* g) { return has_program(*g); });
  Value& group = first == groups.end() ? *groups.front() : **first;
  if (first == groups.end()) {
    std::erase_if(group.children, [](const Value& member) {
      return member.key == "algorithm" || member.key == "config" || member.key == "variants";
    });
  }
  const Position at{problems.add_source("--program")};
  set_member(group, "program", command, at);
  set_member(group, "directory", real_directory("."), at);
}

void locate_programs(Value& scenario, const std::string& file, Problems& problems) {
  for (Value* group : groups_in(scenario)) {
    if (has_program(*group) && !in_browser) locate_program(*group, file, problems);
  }
}

void read_program(const Value& value, ObjectReader& object, NodeGroup& group, Reader& r) {
  const Value& command = *value.find("program");
  foreign::Launch launch;
  bool check_determinism = false;
  object.must_have("program", launch.command);
  object.may_have("directory", launch.directory);
  object.may_have("timeout", launch.timeout, answer_timeouts);
  object.may_have("check_determinism", check_determinism);
  if (const Value* speaks = object.take("speaks")) {
    const Reader::Level level = r.enter("speaks");
    std::size_t index = 0;
    if (!read_word(*speaks, index, r, foreign::dialects())) return object.fail();
    launch.speaks = speaks->text;
  }
  if (const Value* algorithm = value.find("algorithm")) {
    r.error(algorithm->key_at, std::string(r.path()) + " has an algorithm and a program; keep one");
    return object.fail();
  }
  if (!command.is(Value::Kind::string)) return;
  if (in_browser) {
    r.error(command.at, std::string(r.path()) +
                            ": a browser cannot start a program; run this scenario on the command "
                            "line, or name a built-in \"algorithm\"");
    return object.fail();
  }
  const std::string directory = relocated(launch.directory);
  if (directory.empty()) {
    r.error(command.at, std::string(r.path()) + ": there is no directory " +
                            visible(launch.directory) +
                            "; correct \"directory\", or name the program with --program");
    return object.fail();
  }
  launch.directory = directory;
  Value options{Value::Kind::object};
  if (const Value* config = value.find("config")) foreign::merge_options(options, *config);
  launch.options = to_json(options);
  if (launch.speaks == maelstrom::dialect) {
    const Reader::Level level = r.enter("config");
    maelstrom::Options checked;
    options.at = value.find("speaks")->at;
    if (!maelstrom::read_options(options, checked, r)) return object.fail();
  }
  try {
    group.algorithm = &foreign::Program::of(launch).algorithm();
  } catch (const foreign::ProgramError& error) {
    r.error(command.at, std::string(r.path()) + ": " + error.text());
    return object.fail();
  }
  group.config = group.algorithm->config.defaults;
  foreign::settings_of(group.config)->check_determinism = check_determinism;
}

bool fit_to_maelstrom(Scenario& scenario, Position checks, Reader& r) {
  bool good = true;
  for (const NodeGroup& group : scenario.groups) {
    const std::optional<maelstrom::Options> options = maelstrom::options_of(group.config);
    if (!options) continue;
    const std::string speaks = "nodes." + group.name + " speaks maelstrom, and so ";
    if (scenario.groups.size() > 1 || !group.variants.empty()) {
      good = r.error(group.at, speaks + "must be the only group, without variants");
    }
    if (!scenario.workload) {
      return r.error(group.at, speaks + "needs clients, as in \"workload\": {\"clients\": " +
                                   std::to_string(group.count) + "}");
    }
    Workload& workload = *scenario.workload;
    workload.retry_after.reset();
    if (options->workload == maelstrom::WorkloadKind::lin_kv) {
      if (workload.operations.total() == 0 && !workload.script)
        workload.operations = {.read = 1, .write = 1, .cas = 1};
    } else if (scenario.check.linearizable) {
      good = r.error(checks, "of Maelstrom's workloads, linearizable judges only lin-kv");
    }
  }
  return good;
}

void write_algorithm(JsonWriter& w, const NodeGroup& group) {
  const foreign::Settings* settings = foreign::settings_of(group.config);
  if (settings == nullptr) {
    w.member("algorithm", group.algorithm->name);
    return;
  }
  const foreign::Launch& launch = settings->program->launch();
  const foreign::Launch usual;
  w.member("program", launch.command).member("directory", launch.directory);
  if (launch.speaks != usual.speaks) w.member("speaks", launch.speaks);
  if (launch.timeout != usual.timeout) write_json(w.key("timeout"), launch.timeout);
  if (settings->check_determinism) w.member("check_determinism", true);
}

std::vector<FieldInfo> program_fields() {
  const foreign::Launch usual;
  return {FieldInfo::optional("program", type_info<std::string>(),
                              "In place of an algorithm: the command that starts a program in any "
                              "language; see sim/foreign/README.md."),
          FieldInfo::optional("directory", type_info<std::string>(),
                              "The program's working directory, relative to the scenario's file.",
                              to_json(usual.directory)),
          FieldInfo::optional("speaks", TypeInfo::word(foreign::dialects()),
                              "The program's protocol.", to_json(usual.speaks)),
          FieldInfo::optional("timeout", type_info<Duration>(answer_timeouts),
                              "The real time that one answer of the program may take.",
                              to_json(usual.timeout)),
          FieldInfo::optional("check_determinism", type_info<bool>(),
                              "Whether a second process of the program must give the same answers.",
                              "false")};
}

const foreign::Program* program_of(const NodeGroup& group) {
  const foreign::Settings* settings = foreign::settings_of(group.config);
  return settings == nullptr ? nullptr : settings->program;
}

std::string programs_digest(const Scenario& scenario) {
  Fingerprint all;
  for (const NodeGroup& group : scenario.groups) {
    if (const foreign::Program* program = program_of(group)) all.fold(program->digest());
  }
  return all.words() == 0 ? "" : to_hex(all.value());
}

std::string identity_of(const Scenario& scenario) {
  std::string text = resolved_json(scenario);
  for (const NodeGroup& group : scenario.groups) {
    if (const foreign::Program* program = program_of(group)) {
      const std::string member = "\"directory\": " + to_json(program->launch().directory);
      text.erase(text.find(member), member.size());
    }
  }
  return text + programs_digest(scenario);
}

Scenario with_listener(Scenario scenario, foreign::Listener& listener) {
  for (foreign::Settings* settings : all_settings(scenario)) settings->listener = &listener;
  return scenario;
}

Scenario with_determinism_check(Scenario scenario) {
  for (foreign::Settings* settings : all_settings(scenario)) settings->check_determinism = true;
  return scenario;
}

}  // namespace ballast
