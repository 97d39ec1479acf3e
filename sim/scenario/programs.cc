#include "sim/scenario/programs.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/external/cannot_start.h"
#include "sim/external/consent.h"
#include "sim/external/dialect.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// A result names a program's directory from the directory in which Ballast was started, so that the
// result can move and serves in every checkout.
constexpr std::string_view start_directory = "$PWD";

// Two attempts at an answer must end before the watchdog of the command line ends the simulator.
constexpr Limits answer_timeouts{1'000'000, 25'000'000'000};

void set_member(Value& object, const std::string& key, const std::string& text, Position at) {
  std::erase_if(object.children, [&](const Value& member) { return member.key == key; });
  object.children.push_back({Value::Kind::string, false, text, {}, at, key, at});
}

bool has_program(const Value& group) { return group.find("program") != nullptr; }

// The path from the current directory; empty if there is no such directory.
std::string path_from_here(const fs::path& directory) {
  std::error_code ignored;
  if (!fs::is_directory(directory, ignored)) return {};
  return fs::proximate(directory, ignored).string();
}

bool holds_program(const fs::path& directory, const std::string& command) try {
  std::error_code ignored;
  for (const std::string& word : external::words_of(command)) {
    if (!word.starts_with('/') && fs::is_regular_file(directory / word, ignored)) return true;
  }
  return false;
} catch (const external::ProgramError&) {
  return false;  // read_program() reports the malformed command
}

// Finds the directory that a result from `file` has recorded. The result may be read elsewhere, so
// this tries ever shorter ends of the path, below the current directory and below the folders
// above the file. The first that holds a file of the command wins, or else the first that exists.
std::string relocated(std::string path, const std::string& command, const std::string& file) {
  std::error_code ignored;
  std::vector<fs::path> bases{"."};
  for (fs::path up = fs::weakly_canonical(fs::absolute(file, ignored), ignored);
       up.has_relative_path();) {
    up = up.parent_path();
    bases.push_back(up);
  }
  std::string existing;
  for (bool whole = true;; whole = false) {
    for (const fs::path& base : bases) {
      const std::string found = path_from_here(base / path);
      if (!found.empty() && holds_program(found, command)) return found;
      if (existing.empty() && (whole || !path.empty())) existing = found;
    }
    if (path.empty()) return existing;
    path.erase(0, std::min(path.find('/'), path.size() - 1) + 1);
  }
}

// The directory of a group's program, as a path from the current directory unless the file gives an
// absolute one. Empty if there is no such directory.
std::string directory_of(const Value& group, const std::string& file) {
  const Value* given = group.find("directory");
  const std::string path = given == nullptr ? "." : given->text;
  const std::string& command = group.find("program")->text;
  // A typed program, whose position has no line, runs here and never beside a stranger's file.
  if (path == start_directory && given->at.line == 0) return ".";
  if ((path + "/").starts_with(std::string(start_directory) + "/")) {
    return relocated(path.substr(std::min(start_directory.size() + 1, path.size())), command, file);
  }
  if (!path.starts_with('/')) return path_from_here(fs::path(file).parent_path() / path / ".");
  return path_from_here(path).empty() ? relocated(path, command, file) : path;
}

std::string recorded_directory(const external::Launch& launch) {
  if (launch.directory.starts_with('/')) return launch.directory;
  return std::string(start_directory) + (launch.directory == "." ? "" : "/" + launch.directory);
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
  if (given != nullptr && !given->is(Value::Kind::string)) return;
  const Position at = given == nullptr ? group.at : given->at;
  const std::string directory = directory_of(group, file);
  if (directory.empty()) {
    problems.add(at, "there is no directory " + in_quotes(given == nullptr ? "." : given->text) +
                         "; correct \"directory\", or name the program with --program");
  }
  set_member(group, "directory", directory.empty() ? "." : directory, at);
}

// Writes the keys that say what is started.
void write_launch(JsonWriter& w, const external::Launch& launch) {
  const external::Launch usual;
  w.member("program", launch.command).member("directory", recorded_directory(launch));
  if (!launch.environment.empty()) write_json(w.key("environment"), launch.environment);
  if (launch.protocol != usual.protocol) w.member("protocol", launch.protocol);
  if (launch.threads) w.member("threads", true);
  if (launch.timeout != usual.timeout) write_json(w.key("timeout"), launch.timeout);
}

void replace_launch(Value& group, const external::Launch& launch) {
  std::erase_if(group.children, [](const Value& member) {
    constexpr std::string_view keys[] = {"program",  "directory", "environment",
                                         "protocol", "threads",   "timeout"};
    return std::count(std::begin(keys), std::end(keys), member.key) > 0;
  });
  std::string json;
  JsonWriter w(json);
  write_launch(w.begin_object(), launch);
  w.end_object();
  Problems none;
  Value members = *parse_json(json, "", none);
  for (Value& member : members.children) {
    member.at = member.key_at = group.at;
    group.children.push_back(std::move(member));
  }
}

// Finds the swept program that stands for the program of a recorded group: by the name of the
// scenario, or by the directory and the command; the name of the group breaks ties. Returns null if
// the group belongs to another program, whose directory exists here too.
const external::Launch* counterpart(const Value& group, const std::string& scenario_name,
                                    const std::string& file, const std::vector<Scenario>& swept) {
  const std::string directory = directory_of(group, file);
  const external::Launch* best = nullptr;
  std::array<bool, 4> best_match{};
  for (const Scenario& scenario : swept) {
    for (const NodeGroup& candidate : scenario.groups) {
      if (program_of(candidate) == nullptr) continue;
      const external::Launch& launch = program_of(candidate)->launch();
      std::error_code ignored;
      const std::array match{
          scenario.name == scenario_name, fs::equivalent(launch.directory, directory, ignored),
          candidate.name == group.key, launch.command == group.find("program")->text};
      if (!match[0] && !(match[1] && match[3]) && !directory.empty()) continue;
      if (best != nullptr && match <= best_match) continue;
      best = &launch;
      best_match = match;
    }
  }
  return best;
}

bool is_variable_name(std::string_view name) {
  const auto fits = [](char c) {
    return c == '_' || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
  };
  return !name.empty() && std::all_of(name.begin(), name.end(), fits);
}

void read_environment(const Value& group, ObjectReader& object, external::Launch& launch,
                      Reader& r) {
  object.may_have("environment", launch.environment);
  const Reader::Level level = r.enter("environment");
  for (std::size_t i = 0; i < launch.environment.size(); ++i) {
    if (is_variable_name(launch.environment[i])) continue;
    const Reader::Level element = r.enter(i);
    r.wrong(group.find("environment")->children[i],
            "the name of a variable without its value, such as \"PYTHONPATH\"");
    object.fail();
  }
}

std::vector<external::Settings*> all_settings(Scenario& scenario) {
  std::vector<external::Settings*> all;
  for (NodeGroup& group : scenario.groups) {
    if (program_of(group) == nullptr) continue;
    all.push_back(external::settings_of(group.config));
    for (NodeVariant& variant : group.variants)
      all.push_back(external::settings_of(variant.config));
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
  set_member(group, "directory", std::string(start_directory), at);
}

void locate_programs(Value& scenario, const std::string& file, Problems& problems) {
  for (Value* group : groups_in(scenario)) {
    if (has_program(*group)) locate_program(*group, file, problems);
  }
}

std::string adopt_programs(Value& recorded, const std::string& file,
                           const std::vector<Scenario>& swept) {
  const std::string name = recorded.find("name") == nullptr ? "" : recorded.find("name")->text;
  for (Value* group : groups_in(recorded)) {
    if (!has_program(*group)) continue;
    const external::Launch* launch = counterpart(*group, name, file, swept);
    if (launch == nullptr) {
      return "no scenario of this sweep has its program, " +
             in_quotes(group->find("program")->text) + " in " + visible(directory_of(*group, file));
    }
    replace_launch(*group, *launch);
  }
  return {};
}

void read_program(const Value& value, ObjectReader& object, NodeGroup& group, Reader& r) {
  const Value& command = *value.find("program");
  external::Launch launch;
  bool check_determinism = false;
  object.must_have("program", launch.command);
  object.may_have("directory", launch.directory);
  read_environment(value, object, launch, r);
  object.may_have("timeout", launch.timeout, answer_timeouts);
  object.may_have("check_determinism", check_determinism);
  object.may_have("threads", launch.threads);
  if (const Value* protocol = object.take("protocol")) {
    const Reader::Level level = r.enter("protocol");
    std::size_t index = 0;
    if (!read_word(*protocol, index, r, external::protocol_names())) return object.fail();
    launch.protocol = protocol->text;
  }
  if (const Value* algorithm = value.find("algorithm")) {
    r.error(algorithm->key_at, std::string(r.path()) + " has an algorithm and a program; keep one");
    return object.fail();
  }
  if (!command.is(Value::Kind::string)) return;
  Value options{Value::Kind::object};
  if (const Value* config = value.find("config")) external::merge_options(options, *config);
  launch.options = to_json(options);
  if (const external::Dialect* dialect = external::find_dialect(launch.protocol)) {
    const Reader::Level level = r.enter("config");
    options.at = value.find("protocol")->at;
    if (!dialect->read_options(options, r)) return object.fail();
  }
  try {
    group.algorithm = &external::Program::of(launch).algorithm();
  } catch (const external::ProgramError& error) {
    const bool refused = error.rule == external::not_allowed;
    if (!refused || !external::is_consent_optional()) {
      r.error(command.at, std::string(r.path()) + ": " + error.text());
      return object.fail();
    }
    group.algorithm = &external::Program::unstarted(launch).algorithm();
  }
  group.config = group.algorithm->config.defaults;
  external::settings_of(group.config)->check_determinism = check_determinism;
}

bool fit_to_dialect(Scenario& scenario, Position checks, Reader& r) {
  bool good = true;
  for (const NodeGroup& group : scenario.groups) {
    const external::Dialect* dialect = external::dialect_of(group.config);
    if (dialect == nullptr) continue;
    const std::string name(dialect->name());
    const std::string protocol = "nodes." + group.name + " protocol " + name + ", and so ";
    if (scenario.groups.size() > 1 || !group.variants.empty()) {
      good = r.error(group.at, protocol + "must be the only group, without variants");
    }
    if (!scenario.workload) {
      return r.error(group.at, protocol + "needs clients, as in \"workload\": {\"clients\": " +
                                   std::to_string(group.count) + "}");
    }
    Workload& workload = *scenario.workload;
    if (workload.retry_after && workload.retry_after != Workload{}.retry_after) {
      scenario.notes.push_back("workload.retry_after has no effect: a client of " + name +
                               " sends each request once");
    }
    workload.retry_after.reset();
    const std::string unjudged = dialect->fit(group.config, workload);
    if (scenario.check.linearizable && !unjudged.empty()) good = r.error(checks, unjudged);
  }
  return good;
}

void write_algorithm(JsonWriter& w, const NodeGroup& group) {
  const external::Settings* settings = external::settings_of(group.config);
  if (settings == nullptr) {
    w.member("algorithm", group.algorithm->name);
    return;
  }
  write_launch(w, settings->program->launch());
  if (settings->check_determinism) w.member("check_determinism", true);
}

std::vector<FieldInfo> program_fields() {
  const external::Launch usual;
  return {
      FieldInfo::optional("program", type_info<std::string>(),
                          "In place of an algorithm: the command that starts a program in any "
                          "language; see scenarios/guide/other-languages.md."),
      FieldInfo::optional("directory", type_info<std::string>(),
                          "The program's working directory, relative to the scenario's file; "
                          "\"$PWD/node\" is relative to where Ballast is started.",
                          to_json(usual.directory)),
      FieldInfo::optional("environment", type_info<std::vector<std::string>>(),
                          "The names of your environment variables that the program gets, "
                          "besides PATH, HOME, TMPDIR, LANG, LC_ALL and LC_CTYPE.",
                          "[]"),
      FieldInfo::optional("protocol", TypeInfo::word(external::protocol_names()),
                          "The program's protocol.", to_json(usual.protocol)),
      FieldInfo::optional("threads", type_info<bool>(),
                          "Whether the program runs in virtual time, so that it may use threads, "
                          "clocks, randomness and files. A Maelstrom node always does.",
                          "false"),
      FieldInfo::optional("timeout", type_info<Duration>(answer_timeouts),
                          "The real time that one answer of the program may take.",
                          to_json(usual.timeout)),
      FieldInfo::optional("check_determinism", type_info<bool>(),
                          "Whether a second process of the program must give the same answers.",
                          "false")};
}

const external::Program* program_of(const NodeGroup& group) {
  const external::Settings* settings = external::settings_of(group.config);
  return settings == nullptr ? nullptr : settings->program;
}

bool is_unstarted(const NodeGroup& group) {
  return program_of(group) != nullptr && !program_of(group)->has_answered();
}

std::string programs_digest(const Scenario& scenario) {
  Fingerprint all;
  for (const NodeGroup& group : scenario.groups) {
    if (const external::Program* program = program_of(group)) all.fold(program->digest());
  }
  return all.words() == 0 ? "" : to_hex(all.value());
}

std::string identity_of(const Scenario& scenario) {
  std::string text = resolved_json(scenario);
  for (const NodeGroup& group : scenario.groups) {
    if (const external::Program* program = program_of(group)) {
      const std::string member = "\"directory\": " + to_json(recorded_directory(program->launch()));
      text.erase(text.find(member), member.size());
    }
  }
  return text + programs_digest(scenario);
}

Scenario with_listener(Scenario scenario, external::Listener& listener) {
  for (external::Settings* settings : all_settings(scenario)) settings->listener = &listener;
  return scenario;
}

Scenario with_determinism_check(Scenario scenario) {
  for (external::Settings* settings : all_settings(scenario)) settings->check_determinism = true;
  return scenario;
}

}  // namespace ballast
