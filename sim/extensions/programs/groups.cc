// The groups of a scenario that programs run: their keys, and the directories of their programs.
#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "sim/base/escape.h"
#include "sim/extensions/programs/answer.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/commands/new.h"
#include "sim/extensions/programs/commands/scenario_search.h"
#include "sim/extensions/programs/consent.h"
#include "sim/extensions/programs/conversation.h"
#include "sim/extensions/programs/dialect.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/extensions/programs/item.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/needs.h"
#include "sim/extensions/programs/program_log.h"
#include "sim/extensions/programs/sdk/output.h"
#include "sim/extensions/programs/servers/ends.h"
#include "sim/extensions/programs/servers/first_start.h"
#include "sim/extensions/programs/servers/kept_disks.h"
#include "sim/extensions/programs/servers/scenario.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/templates/composer.h"
#include "sim/extensions/programs/templates/scenario.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// Two attempts at an answer must end before the watchdog of the command line ends the simulator.
constexpr Limits answer_timeouts{1'000'000, 25'000'000'000};

bool has_program(const Value& group) { return command_of(group) != nullptr; }

bool is_server(const Value& group) {
  return group.find("server") != nullptr || group.find("image") != nullptr;
}

// The path from the current directory; empty if there is no such directory.
std::string path_from_here(const fs::path& directory) {
  std::error_code ignored;
  if (!fs::is_directory(directory, ignored)) return {};
  return fs::proximate(directory, ignored).string();
}

bool holds_program(const fs::path& directory, const Value& group) try {
  std::error_code ignored;
  if (const Value* image = group.find("image"))
    return fs::exists(directory / image->text.substr(0, image->text.find('#')), ignored);
  for (const std::string& word : external::words_of(command_of(group)->text)) {
    if (!word.starts_with('/') && fs::is_regular_file(directory / word, ignored)) return true;
  }
  return false;
} catch (const external::ProgramError&) {
  return false;  // read() reports the malformed command
}

// Finds the directory that a result from `file` has recorded. The result may be read elsewhere, so
// this tries ever shorter ends of the path, below the current directory and below the folders
// above the file. The first that holds a file of the command wins, or else the first that exists.
std::string relocated(std::string path, const Value& group, const std::string& file) {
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
      if (!found.empty() && holds_program(found, group)) return found;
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
  // A typed program, whose position has no line, runs here and never beside a stranger's file.
  if (path == start_directory && given->at.line == 0) return ".";
  if ((path + "/").starts_with(std::string(start_directory) + "/")) {
    return relocated(path.substr(std::min(start_directory.size() + 1, path.size())), group, file);
  }
  if (!path.starts_with('/')) return path_from_here(fs::path(file).parent_path() / path / ".");
  return path_from_here(path).empty() ? relocated(path, group, file) : path;
}

std::string recorded_directory(const external::Launch& launch) {
  if (launch.directory.starts_with('/')) return launch.directory;
  return std::string(start_directory) + (launch.directory == "." ? "" : "/" + launch.directory);
}

void locate_program(Value& group, const std::string& file, Problems& problems) {
  const Value* given = group.find("directory");
  if (given != nullptr && !given->is(Value::Kind::string)) return;
  const Position at = given == nullptr ? group.at : given->at;
  const std::string directory = directory_of(group, file);
  if (directory.empty()) {
    problems.add(ErrorCode::cannot_read, at,
                 "there is no directory " + in_quotes(given == nullptr ? "." : given->text) +
                     "; correct \"directory\", or name the program with --program");
  }
  set_member(group, "directory", directory.empty() ? "." : directory, at);
}

// Writes the keys that say what is started.
void write_launch(JsonWriter& w, const external::Launch& launch) {
  const external::Launch usual;
  w.member(launch.server.empty() ? "program" : "server", launch.command)
      .member("directory", recorded_directory(launch));
  if (!launch.variables.empty()) {
    w.key("environment").begin_object();
    for (const std::string& name : launch.environment) w.key(name).null();
    for (const auto& [name, value] : launch.variables) w.member(name, value);
    w.end_object();
  } else if (!launch.environment.empty()) {
    write_json(w.key("environment"), launch.environment);
  }
  if (!launch.search_path.empty()) w.member("search_path", launch.search_path);
  if (!launch.image.empty()) w.member("image", launch.image);
  if (!launch.user.empty()) w.member("user", launch.user);
  if (!launch.working_directory.empty()) w.member("working_directory", launch.working_directory);
  if (launch.protocol != usual.protocol) w.member("protocol", launch.protocol);
  if (launch.threads && launch.server.empty()) w.member("threads", true);
  if (launch.timeout != usual.timeout) write_json(w.key("timeout"), launch.timeout);
  if (!launch.server.empty()) external::write_body(w, launch.server);
}

void replace_launch(Value& group, const external::Launch& launch) {
  for (const FieldInfo& field : programs().fields()) {
    if (field.name != "check_determinism") external::take(group, field.name);
  }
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

struct SweptGroup {
  const Scenario* scenario = nullptr;
  const NodeGroup* group = nullptr;
};

// Finds the swept program that stands for the program of a recorded group: by the name of the
// scenario, or by the directory and the command; the name of the group breaks ties. Returns nulls
// if the group belongs to another program, whose directory exists here too.
SweptGroup counterpart(const Value& group, const std::string& scenario_name,
                       const std::string& file, const std::vector<Scenario>& swept) {
  const std::string directory = directory_of(group, file);
  SweptGroup best;
  std::array<bool, 4> best_match{};
  for (const Scenario& scenario : swept) {
    for (const NodeGroup& candidate : scenario.groups) {
      if (!candidate.program) continue;
      const external::Launch& launch = external::settings_of(candidate.config)->program->launch();
      std::error_code ignored;
      const std::array match{
          scenario.name == scenario_name, fs::equivalent(launch.directory, directory, ignored),
          candidate.name == group.key, launch.command == command_of(group)->text};
      if (!match[0] && !(match[1] && match[3]) && !directory.empty()) continue;
      if (best.group != nullptr && match <= best_match) continue;
      best = {&scenario, &candidate};
      best_match = match;
    }
  }
  return best;
}

bool is_variable_name(std::string_view name) {
  const auto fits = [](char c) {
    return c == '_' || c == '.' || c == '-' || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') ||
           (c >= 'a' && c <= 'z');
  };
  return !name.empty() && std::all_of(name.begin(), name.end(), fits);
}

// Reads the form {"NAME": "value"}, in which null passes on the user's own value.
bool read_variables(const Value& given, external::Launch& launch, Reader& r) {
  const Reader::Level level = r.enter("environment");
  external::Named<std::optional<external::PlaceholderValue>> variables;
  bool good = read(given, variables, r);
  for (const auto& [name, value, at] : variables.members) {
    if (!is_variable_name(name)) {
      good = r.error(ErrorCode::wrong_value, at,
                     formatted("{} has {}; expected a name such as \"PYTHONPATH\"", r.path(),
                               in_quotes(name)));
    } else if (external::is_sdk_variable(name)) {
      good = r.error(ErrorCode::conflict, at,
                     formatted("{}.{} is set by Ballast; remove it", r.path(), name));
    } else if (value) {
      launch.variables[name] = value->text;
    } else {
      launch.environment.push_back(name);
    }
  }
  return good;
}

void read_environment(const Value& group, ObjectReader& object, external::Launch& launch,
                      Reader& r) {
  if (external::get(group, "environment").is(Value::Kind::object)) {
    if (!read_variables(*object.take("environment"), launch, r)) object.fail();
    return;
  }
  object.may_have("environment", launch.environment);
  const Reader::Level level = r.enter("environment");
  for (std::size_t i = 0; i < launch.environment.size(); ++i) {
    if (is_variable_name(launch.environment[i])) continue;
    const Reader::Level element = r.enter(i);
    r.wrong(group.find("environment")->children[i],
            R"(the name of a variable; values need an object, as in {"PYTHONPATH": "lib"})",
            ExampleFrom::caller);
    object.fail();
  }
}

// Without "server", the command is the image's. Returns false after an error.
bool read_image(const Value& group, ObjectReader& object, external::Launch& launch, Reader& r) try {
  object.may_have("image", launch.image);
  object.may_have("user", launch.user);
  object.may_have("working_directory", launch.working_directory);
  for (const char* key : {"user", "working_directory"}) {
    if (launch.image.empty() && group.find(key) != nullptr)
      return r.error(ErrorCode::conflict, group.find(key)->key_at,
                     formatted(R"({}.{} needs an "image")", r.path(), key));
  }
  const Value* given = group.find("image");
  if (given == nullptr) return true;
  if (launch.image.empty() || group.find("program") != nullptr)
    return r.error(ErrorCode::wrong_value, given->at,
                   formatted(R"({}.image needs a path, and its command is "server")", r.path()));
  const Value& defaults = external::Image::of(launch)->defaults();
  launch.search_path.clear();
  if (group.find("server") != nullptr) return true;
  std::vector<std::string> words = external::texts_of(external::get(defaults, "Entrypoint"));
  words.append_range(external::texts_of(external::get(defaults, "Cmd")));
  launch.command = external::command_from(words);
  return !words.empty() ||
         r.error(ErrorCode::missing_key, given->at,
                 formatted(R"({} needs "server", because its image has no command)", r.path()));
} catch (const external::ProgramError& error) {
  return r.error(ErrorCode::cannot_read, group.find("image")->at,
                 formatted("{}{}", r.path(), error.detail));
}

// Reads the keys that say how Ballast talks to the program. Returns false after an error.
bool read_manner(const Value& group, ObjectReader& object, external::Launch& launch, Reader& r) {
  if (is_server(group)) {
    launch.threads = true;
    launch.server = external::read_server(group, object, r).value_or("");
    external::add_all_placeholder_values(launch, group);
    return !launch.server.empty();
  }
  object.may_have("threads", launch.threads);
  const Value* protocol = object.take("protocol");
  if (protocol == nullptr) return true;
  const Reader::Level level = r.enter("protocol");
  launch.protocol = protocol->text;
  std::size_t index = 0;
  return read_word(*protocol, index, r, external::protocol_names());
}

// No command of a scenario with servers runs on the real disk. So a program there runs under the
// host from its first instruction on, as a server's client does. Returns false if it cannot.
bool confine_beside_servers(const Value& group, const Value& nodes, external::Launch& launch,
                            Reader& r) {
  const auto has_servers = [](const Value& each) {
    return !is_comment_key(each.key) && is_server(each);
  };
  if (is_server(group) || std::ranges::none_of(nodes.children, has_servers)) return true;
  if (launch.protocol != external::Launch{}.protocol ||
      (!launch.threads && group.find("threads") != nullptr)) {
    return r.error(
        ErrorCode::conflict, group.key_at,
        formatted(
            R"({} runs beside a real server, which needs "threads" and Ballast's own protocol)",
            r.path()));
  }
  launch.threads = true;
  launch.client_of = "{}";
  return true;
}

std::vector<external::Settings*> all_settings(Scenario& scenario) {
  std::vector<external::Settings*> all;
  for (NodeGroup& group : scenario.groups) {
    if (!group.program) continue;
    all.push_back(external::settings_of(group.config));
    for (NodeVariant& variant : group.variants)
      all.push_back(external::settings_of(variant.config));
  }
  return all;
}

// The line that states `decided` with the helpers of the starters. A compiled program shows its
// language only by the sources beside it.
std::string_view decided_line(const external::Launch& launch) {
  constexpr std::pair<std::string_view, std::string_view> lines[] = {
      {".py", R"(observe("decided", slot=index, value=digest))"},
      {".mjs", R"(observe("decided", { slot: index, value: digest }))"},
      {".js", R"(observe("decided", { slot: index, value: digest }))"},
      {".go", R"(observe("decided", map[string]any{"slot": index, "value": digest}))"},
      {".rs", R"(out.observe("decided", &[("slot", index), ("value", value)]))"},
      {".c", R"(OBSERVE("decided", JSON({"slot":%ld, "value":%ld}), index, value))"}};
  std::string sources;
  std::error_code ignored;
  for (const char* folder : {".", "src"}) {
    for (fs::directory_iterator file(fs::path(launch.directory) / folder, ignored), end;
         file != end; file.increment(ignored)) {
      const std::string extension = file->path().extension();
      if (extension == ".go" || extension == ".rs" || extension == ".c") sources += extension + " ";
    }
  }
  for (const std::string& text : {launch.command + " ", sources}) {
    for (const auto& [extension, line] : lines) {
      if (text.contains(std::string(extension) + " ")) return line;
    }
  }
  return R"({"do": "observe", "fact": {"decided": {"slot": INDEX, "value": DIGEST}}})";
}

Abilities abilities_of(const external::Program& program) {
  Abilities abilities =
      program.launch().server.empty()
          ? Abilities{Ability::named_timers, Ability::instant_start, Ability::client_retries,
                      Ability::quick_runs,   Ability::visible_steps, Ability::simulated_capacity}
          : Abilities{Ability::configuration_files};
  if (program.is_hosted()) abilities.add(Ability::threads);
  if (program.hello().handles_write_errors) abilities.add(Ability::failed_syncs);
  if (program.server() != nullptr && program.server()->handles_corruption)
    abilities.add(Ability::damaged_files);
  // Only Ballast's own protocol has the effect `observe`.
  if (program.launch().server.empty() && program.launch().protocol == external::Launch{}.protocol)
    abilities.add(Ability::visible_log);
  return abilities;
}

bool is_server_group(const NodeGroup& group) {
  return group.program && group.program->dialect == &external::socket_dialect();
}

bool runs_servers(const Scenario& scenario) {
  return std::ranges::any_of(scenario.groups, is_server_group);
}

class ExternalPrograms final : public Programs {
  std::vector<FieldInfo> fields() const override;
  void read(const Value& value, const Value& nodes, ObjectReader& object, NodeGroup& group,
            Reader& r) const override;
  bool read_known_failures(const Value& list, Scenario& scenario, Reader& r) const override {
    const bool good = external::read_known_failures(list, scenario.known_failures, r);
    for (external::Settings* each : all_settings(scenario))
      each->known_failures = {scenario.known_failures};
    return good;
  }
  std::string_view starter_for(std::string_view product) const override {
    return server_starter_for(product);
  }
  void write(JsonWriter& w, const NodeGroup& group) const override;
  void add_needs(const NodeGroup& group, SoftwareNeeds& needs) const override;
  void locate(Value& scenario, const std::string& file, Problems& problems) const override;
  std::string adopt(Value& recorded, const std::string& file,
                    const std::vector<Scenario>& swept) const override;
  bool fit_to_dialect(Scenario& scenario, Position checks, Reader& r) const override;
  std::string scenario_file_of(const Value& recorded, const Value& entry,
                               const std::string& file) const override;
  std::vector<std::string_view> properties() const override;
  bool is_malformed_answer(std::string_view code) const override {
    return std::ranges::count(external::codes_of_malformed_answers, code) > 0;
  }
  bool fit_to_template(Scenario& scenario, Position at, Reader& r) const override {
    try {
      return external::fit_to_template(scenario, at, r);
    } catch (const external::ProgramError& error) {
      return r.error(error.error_code(), at, error.text());  // An image cannot be unpacked.
    }
  }
  std::unique_ptr<WorkloadDriver> make_driver(const Scenario& scenario) const override {
    return std::make_unique<external::Composer>(scenario);
  }
  std::optional<Duration> await_servers(Scenario& scenario, Reader& r) const override {
    return external::await_servers(scenario, r);
  }
  std::string trial_json(const Scenario& scenario) const override {
    return external::trial_json(scenario);
  }
  void recall_trial(Scenario& scenario, const Value& trial) const override {
    external::recall_trial(scenario, trial);
  }
  std::optional<KeptDisks> disks_worth_keeping(const Scenario& scenario) const override {
    return external::disks_worth_keeping(scenario);
  }
  std::string why_servers_do_not_start(const Scenario& scenario) const override {
    return runs_servers(scenario) ? external::start_servers(scenario, [](const World&) {}) : "";
  }
  bool may_shrink(const Scenario& scenario, const NodeGroup& group) const override {
    return !runs_servers(scenario) || external::may_shrink_beside_servers(scenario, group);
  }
  std::unique_ptr<Process> adapt_server(const Scenario& scenario, const NodeGroup& group,
                                        std::unique_ptr<Process> server) const override;
  std::unique_ptr<Process> make_client(const Scenario& scenario,
                                       const ClientSettings& settings) const override;
  std::unique_ptr<ProgramLog> listen(Scenario& scenario) const override;
  std::uint64_t digest_of_file(const std::string& path) const override {
    return external::digest_of_files({path});
  }
  std::string why_not_deterministic(const Scenario& scenario) const override;
};

void ExternalPrograms::locate(Value& scenario, const std::string& file, Problems& problems) const {
  for (Value* group : groups_in(scenario)) {
    if (has_program(*group)) locate_program(*group, file, problems);
  }
}

std::string ExternalPrograms::adopt(Value& recorded, const std::string& file,
                                    const std::vector<Scenario>& swept) const {
  const std::string name = recorded.find("name") == nullptr ? "" : recorded.find("name")->text;
  for (Value* group : groups_in(recorded)) {
    if (!has_program(*group)) continue;
    const SweptGroup present = counterpart(*group, name, file, swept);
    if (present.group == nullptr) {
      return "no scenario of this sweep has its program, " + in_quotes(command_of(*group)->text) +
             " in " + visible(directory_of(*group, file));
    }
    if (is_server_group(*present.group)) {
      Problems none;
      const Value resolved = *parse_json(resolved_json(*present.scenario), "", none);
      take_server(*group, *resolved.find("nodes")->find(present.group->name));
    }
    replace_launch(*group, external::settings_of(present.group->config)->program->launch());
  }
  return {};
}

void ExternalPrograms::read(const Value& value, const Value& nodes, ObjectReader& object,
                            NodeGroup& group, Reader& r) const {
  const Value& command = *command_of(value);
  external::Launch launch;
  bool check_determinism = false;
  object.must_have(command.key, launch.command);
  object.may_have("directory", launch.directory);
  read_environment(value, object, launch, r);
  external::keep_secrets_of(launch);
  object.may_have("search_path", launch.search_path);
  if (launch.search_path == external::users_search_path()) launch.search_path.clear();
  object.may_have("timeout", launch.timeout, answer_timeouts);
  object.may_have("check_determinism", check_determinism);
  const bool has_command = read_image(value, object, launch, r);
  if (!read_manner(value, object, launch, r) || !has_command) return object.fail();
  if (!confine_beside_servers(value, nodes, launch, r)) return object.fail();
  if (const Value* algorithm = value.find("algorithm")) {
    r.error(ErrorCode::conflict, algorithm->key_at,
            std::string(r.path()) + " has an algorithm and a " + command.key + "; keep one");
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
  const external::Program* program = nullptr;
  try {
    program = &external::Program::of(launch);
  } catch (const external::ProgramError& error) {
    const bool refused = error.rule == external::not_allowed;
    if (!refused || !external::is_consent_optional()) {
      r.error(error.error_code(), command.at, std::string(r.path()) + ": " + error.text());
      return object.fail();
    }
    program = &external::Program::unstarted(launch);
  }
  group.program = {.command = launch.command,
                   .directory = recorded_directory(launch),
                   .name = program->hello().name,
                   .has_answered = program->has_answered(),
                   .digest = program->digest(),
                   .dialect = launch.server.empty() ? external::find_dialect(launch.protocol)
                                                    : &external::socket_dialect(),
                   .decided_line = decided_line(launch)};
  if (const external::ServerSpec* server = program->server()) {
    for (const auto& version : server->versions.members)
      group.program->versions.push_back(version.key);
  }
  group.abilities = abilities_of(*program);
  group.algorithm = &program->algorithm();
  group.config = group.algorithm->config.defaults;
  external::settings_of(group.config)->check_determinism = check_determinism;
}

bool ExternalPrograms::fit_to_dialect(Scenario& scenario, Position checks, Reader& r) const {
  for (external::Settings* each : all_settings(scenario))
    each->event_checks = scenario.check.events;
  if (scenario.dialect() != nullptr && scenario.workload) {
    const auto given = std::exchange(scenario.workload->retry_after, {});
    if (given && given != Workload{}.retry_after)
      scenario.notes.push_back(no_effect_note(
          "workload.retry_after",
          formatted("a client of {} sends each request once", scenario.dialect()->name())));
  }
  if (runs_servers(scenario)) return external::fit_to_servers(scenario, r);
  bool good = true;
  for (const NodeGroup& group : scenario.groups) {
    if (!group.program) continue;
    const auto* dialect = static_cast<const external::Dialect*>(group.program->dialect);
    if (dialect == nullptr) continue;
    if (const std::string why = external::why_host_cannot_run(); !why.empty()) {
      scenario.notes.push_back(setting_note(
          "runs_without_host", "nodes." + group.name,
          "runs without the host, so it writes real files, and a stop ends it without SIGTERM: " +
              why));
    }
    const std::string name(dialect->name());
    const std::string protocol = "nodes." + group.name + " uses the protocol " + name + ", and so ";
    if (scenario.groups.size() > 1 || !group.variants.empty()) {
      good = r.error(ErrorCode::conflict, group.at,
                     protocol + "must be the only group, without variants");
    }
    if (!scenario.workload) {
      return r.error(ErrorCode::missing_key, group.at,
                     protocol + "needs clients, as in \"workload\": {\"clients\": " +
                         std::to_string(group.count) + "}");
    }
    const std::string unjudged = dialect->fit(group.config, *scenario.workload);
    if (scenario.check.linearizable && !unjudged.empty())
      good = r.error(ErrorCode::unsupported, checks, unjudged);
  }
  return good;
}

std::unique_ptr<Process> ExternalPrograms::adapt_server(const Scenario& scenario,
                                                        const NodeGroup& group,
                                                        std::unique_ptr<Process> server) const {
  if (scenario.kept_disks && group.program && runs_servers(scenario))
    external::begin_with_disks(*server, external::kept_disks_of(scenario));
  if (runs_servers(scenario))
    return group.traits().answers_http ? external::with_http(std::move(server)) : std::move(server);
  return external::find_dialect(scenario.dialect()->name())
      ->make_server(std::move(server), scenario.server_count());
}

std::unique_ptr<Process> ExternalPrograms::make_client(const Scenario& scenario,
                                                       const ClientSettings& settings) const {
  if (runs_servers(scenario)) return external::make_client_of_servers(scenario, settings);
  return external::find_dialect(scenario.dialect()->name())->make_client(scenario, settings);
}

void ExternalPrograms::write(JsonWriter& w, const NodeGroup& group) const {
  const external::Settings& settings = *external::settings_of(group.config);
  write_launch(w, settings.program->launch());
  if (settings.check_determinism) w.member("check_determinism", true);
}

void ExternalPrograms::add_needs(const NodeGroup& group, SoftwareNeeds& needs) const {
  std::string json;
  JsonWriter w(json);
  write(w.begin_object(), group);
  w.end_object();
  external::add_needs(external::parsed(json),
                      external::settings_of(group.config)->program->launch().directory, needs);
}

std::vector<FieldInfo> ExternalPrograms::fields() const {
  const external::Launch usual;
  std::vector<FieldInfo> all{
      FieldInfo::optional("program", type_info<std::string>(),
                          "In place of an algorithm: the command that starts a program in any "
                          "language; see scenarios/guide/how-to/nodes.md."),
      FieldInfo::optional("directory", type_info<std::string>(),
                          "The program's working directory, relative to the scenario's file; "
                          "\"$PWD/node\" is relative to where Ballast is started.",
                          to_json(usual.directory)),
      FieldInfo::optional(
          "environment",
          TypeInfo::one_of(
              {type_info<std::vector<std::string>>(),
               TypeInfo::map_of(type_info<std::optional<external::PlaceholderValue>>())}),
          "The names of your environment variables that the program gets, "
          "besides PATH, HOME, TMPDIR, LANG, LC_ALL and LC_CTYPE. Or an object with a value for "
          "each variable, where null stands for yours.",
          "[]"),
      FieldInfo::optional("search_path", type_info<std::string>(),
                          "The PATH of a recorded run, in place of yours. A replay sets it."),
      FieldInfo::optional("protocol", TypeInfo::word(external::protocol_names()),
                          "The program's protocol.", to_json(usual.protocol)),
      FieldInfo::optional("threads", type_info<bool>(),
                          "Whether the program runs in virtual time, so that it may use threads, "
                          "clocks, randomness and files. A Maelstrom node always does.",
                          "false"),
      FieldInfo::optional("timeout", type_info<Duration>(answer_timeouts),
                          "The CPU time that one answer of the program may take. If the program "
                          "sleeps for this long instead, the run is inconclusive.",
                          to_json(usual.timeout)),
      FieldInfo::optional("check_determinism", type_info<bool>(),
                          "Whether a second process of the program must give the same answers.",
                          "false"),
      FieldInfo::optional("server", type_info<std::string>(),
                          "In place of an algorithm: the command of an unmodified server, such as "
                          "your own service or etcd; see scenarios/guide/how-to/servers.md."),
      FieldInfo::optional(
          "image", type_info<std::string>(),
          "For a server: its root, as an archive of `docker save`, an OCI layout or "
          "a folder. \"FILE#NAME\" chooses one of several. It gives the defaults "
          "of `server`, `environment` and the next two."),
      FieldInfo::optional("user", type_info<std::string>(),
                          "With an image: the user of the command, as USER or USER:GROUP."),
      FieldInfo::optional("working_directory", type_info<std::string>(),
                          "With an image: the folder in which the command begins.")};
  std::ranges::copy(type_info<external::ServerSpec>().fields, std::back_inserter(all));
  return all;
}

std::string ExternalPrograms::scenario_file_of(const Value& recorded, const Value& entry,
                                               const std::string& file) const {
  std::set<std::string> recorded_files;
  for (const Value& each : external::get(entry, "program_files").children)
    recorded_files.insert(each.text.substr(0, each.text.rfind(' ')));
  external::ScenarioMark mark{external::get(recorded, "name").text, {}, {}};
  for (const Value& group : external::get(recorded, "nodes").children) {
    if (!has_program(group)) continue;
    mark.folder = directory_of(group, file);
    mark.command = command_of(group)->text;
    if (group.find("image") != nullptr) continue;
    const std::vector<std::string> words = external::words_of(mark.command);
    for (const std::string& word : words) {
      const bool is_in_path = &word == words.data() && !word.contains('/');
      if (std::error_code ignored; !is_in_path &&
                                   recorded_files.contains(fs::path(word).filename()) &&
                                   !fs::exists(fs::path(mark.folder) / word, ignored))
        return {};
    }
  }
  return external::find_scenario(mark);
}

std::vector<std::string_view> ExternalPrograms::properties() const {
  std::vector<std::string_view> names{external::server_ended.code};
  for (const external::Dialect* dialect : external::dialects())
    names.push_back(dialect->property());
  return names;
}

std::unique_ptr<ProgramLog> ExternalPrograms::listen(Scenario& scenario) const {
  auto log = std::make_unique<external::ExchangeLog>();
  external::set_listener(scenario, *log);
  return log;
}

std::string ExternalPrograms::why_not_deterministic(const Scenario& scenario) const {
  if (programs_digest(scenario).empty()) return {};
  Scenario checked = scenario;
  for (external::Settings* settings : all_settings(checked)) settings->check_determinism = true;
  for (const Violation& found : run(checked, demands_of(checked)).violations) {
    if (found.code != external::not_deterministic.code) continue;
    return Sentence("ballast: seed {}, {} at {}: {}\n", scenario.seed, found.node, found.at,
                    found.sentence)
        .text();
  }
  return "ballast: in one more run, two processes of the program gave the same answers. Unless a "
         "file that the program reads, imports or starts has changed, or the names in a folder "
         "that it lists, look for " +
         std::string(external::usual_causes) + "\n";
}

const ExternalPrograms external_programs;
const RegisterPrograms registered_programs{external_programs};

}  // namespace

void external::set_listener(Scenario& scenario, Listener& listener) {
  for (Settings* settings : all_settings(scenario)) settings->listener = &listener;
}

}  // namespace ballast
