#include "sim/extensions/programs/templates/scenario.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "sim/base/similar_names.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/extensions/programs/servers/spec.h"
#include "sim/protocol/notes.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

// Returns the names of the files that the nodes of a group have in a folder, each with whether it
// is executable. `folder` is absolute, and ends with a slash.
std::map<std::string, bool> files_in(const std::string& folder, const NodeGroup& group) {
  std::map<std::string, bool> files;
  const ServerSpec* spec = server_in(group.config);
  if (spec == nullptr || (spec->runs_once && !spec->ready.is_at_once)) return files;
  const auto add = [&](const fs::path& on_node, bool is_executable) {
    if (on_node.has_filename() && (on_node.parent_path() / "").string() == folder)
      files[on_node.filename()] = is_executable;
  };
  std::error_code ignored;  // The first start reports a file that it cannot copy.
  const auto add_copy = [&](const fs::path& on_node, const fs::path& real) {
    const fs::file_status status = fs::status(real, ignored);
    if (fs::is_regular_file(status))
      add(on_node, (status.permissions() & fs::perms::owner_exec) != fs::perms::none);
  };
  const Launch& launch = settings_of(group.config)->program->launch();
  if (const Image* image = Image::of(launch)) {
    const fs::path place = fs::path(place_on_node(launch, folder)).parent_path();
    for (auto [each, end] = below(image->tree(), place); each != end; ++each) {
      const fs::path path = each->first;
      const ImageFile* file = image->find(path);
      if (path.parent_path() == place && file != nullptr && S_ISREG(file->mode))
        add(folder / path.filename(), (file->mode & S_IXUSR) != 0);
    }
  }
  const fs::path directory = launch.directory;
  for (const auto& [source, target] : spec->real_files.files) {
    add_copy(guest_path(target), directory / source);
    const std::string top = guest_path(target + '/');
    if (!folder.starts_with(top)) continue;
    for (fs::directory_iterator each(directory / source / folder.substr(top.size()), ignored), end;
         each != end; each.increment(ignored))
      add_copy(folder / each->path().filename(), each->path());
  }
  for (const auto& [path, lines, at] : spec->files.members)
    add(guest_path(path), lines.text.starts_with("#!"));
  return files;
}

std::vector<std::string> prefixes() {
  std::vector<std::string> all;
  for (const std::string_view kind : enumerators(CommandKind{}))
    all.push_back(std::string(kind) + '_');
  return all;
}

// An editor's backup of a command is no command.
std::optional<CommandKind> kind_of_file(const std::string& name) {
  const std::vector<std::string> all = prefixes();
  const auto found = std::ranges::find_if(
      all, [&](const std::string& prefix) { return name.starts_with(prefix); });
  if (found == all.end() || name.ends_with('~')) return std::nullopt;
  return static_cast<CommandKind>(found - all.begin());
}

class TemplateValidator {
 public:
  TemplateValidator(Scenario& scenario, Position at, Reader& r)
      : scenario_(scenario), at_(at), r_(r) {}

  bool check() {
    check_settings();
    if (const std::optional<std::string> folder = find_folder()) {
      for (NodeGroup& group : scenario_.groups) give_commands(*folder, group);
      check_drivers_and_target();
      if (workload_.script) check_script();
    }
    if (!good_) workload_.target = scenario_.groups.front().name;  // The validation goes on.
    return good_;
  }

 private:
  void wrong(ErrorCode code, const std::string& sentence, std::string_view suggestion = {}) {
    good_ = r_.error(code, at_, sentence, suggestion);
  }

  void check_settings() {
    const auto refuse = [&](std::string_view setting) {
      wrong(ErrorCode::conflict,
            formatted("{} is for clients, and a template has none; remove it", setting));
    };
    constexpr std::string_view usable[] = {"target",  "arrivals", "script",
                                           "timeout", "start",    "stop"};
    for (const FieldSpec* field : changed_fields(workload_, Workload::for_template())) {
      if (std::ranges::count(usable, field->name) == 0)
        refuse(formatted("workload.{}", field->name));
    }
    if (workload_.jobs) refuse(workload_.jobs.path());
    if (scenario_.statistics) refuse(StatisticsSpec::name);
    if (scenario_.expect && !scenario_.expect->bounds.empty()) refuse("a bound in expect");
    const CheckSpec& check = scenario_.check;
    if (check.linearizable) refuse(Linearizable::name);
    if (check.liveness) refuse(Liveness::name);
    if (check.quorum_liveness) refuse(QuorumLiveness::name);
    if (check.stable_leader) refuse(StableLeader::name);
    const auto has_rate = []<class Process>(const Process& arrivals) {
      if constexpr (requires { arrivals.rate; }) return !arrivals.rate.is_zero();
      return !std::same_as<Process, Closed> && !std::same_as<Process, Replay>;
    };
    if (!std::visit(has_rate, workload_.arrivals))
      wrong(ErrorCode::wrong_value,
            R"(workload.arrivals of a template needs a rate above 0, as in {"poisson": "2/s"})");
  }

  std::optional<std::string> find_folder() {
    const std::string& given = workload_.test_template->folder;
    for (const fs::path& each : {fs::path(folder_of_templates) / given, fs::path(given)}) {
      const std::string folder = guest_path(each / "");
      const auto has_folder = [&](const NodeGroup& group) {
        return !files_in(folder, group).empty();
      };
      if (std::ranges::any_of(scenario_.groups, has_folder)) return folder;
    }
    wrong(ErrorCode::unknown_name,
          formatted(
              "workload.template is {}, but no server has files in that folder, or in one of that "
              "name in {}; add \"real_files\": [{}] to the group that should run the commands",
              in_quotes(given), folder_of_templates, in_quotes(given)));
    return std::nullopt;
  }

  void give_commands(const std::string& folder, NodeGroup& group) {
    if (group.traits().answers_http)
      wrong(ErrorCode::unsupported, formatted("nodes.{} takes jobs only from Ballast's clients, "
                                              "and a template has none; make it a \"server\"",
                                              group.name));
    if (!group.program) return;
    const Launch& launch = settings_of(group.config)->program->launch();
    std::vector<TemplateCommand> commands;
    for (const auto& [name, is_executable] : files_in(folder, group)) {
      if (const std::optional<CommandKind> kind = kind_of_file(name)) {
        check_file(name, is_executable);
        commands.push_back({name, *kind, place_on_node(launch, folder + name)});
        if (runs_under_faults(*kind)) groups_by_driver_.emplace(name, group.name);
      } else if (is_executable && !name.starts_with("helper_")) {
        scenario_.notes.push_back(
            setting_note("not_a_command", "workload.template",
                         formatted("has {}, which Ballast never starts; a name must begin with {}, "
                                   "or else with helper_",
                                   in_quotes(name), joined(prefixes()))));
      }
    }
    if (!commands.empty()) groups_with_commands_.push_back(group.name);
    settings_of(group.config)->commands = commands;
    for (NodeVariant& variant : group.variants) settings_of(variant.config)->commands = commands;
  }

  void check_file(const std::string& name, bool is_executable) try {
    operation_named(name);
    if (!is_executable)
      wrong(ErrorCode::wrong_value, formatted("workload.template has {}, which is not executable; "
                                              "it needs chmod +x and, if it is a script, a #! line",
                                              in_quotes(name)));
  } catch (const std::invalid_argument& wanted) {
    wrong(ErrorCode::wrong_value,
          formatted("workload.template has {}; expected {}", in_quotes(name), wanted.what()));
  }

  void check_drivers_and_target() {
    if (groups_by_driver_.empty())
      return wrong(ErrorCode::missing_key,
                   "workload.template has nothing to run under faults; add a command whose name "
                   "begins with parallel_driver_, serial_driver_, singleton_driver_ or anytime_");
    if (workload_.target.empty()) workload_.target = groups_with_commands_.front();
    if (std::ranges::count(groups_with_commands_, workload_.target) == 0)
      wrong(
          ErrorCode::conflict,
          formatted(
              "workload.target is {}, but commands run on the groups that have them: {}; remove it",
              in_quotes(workload_.target), joined(groups_with_commands_)));
  }

  void check_script() {
    std::vector<std::string_view> names;
    for (const auto& [name, group] : groups_by_driver_) names.push_back(name);
    const std::vector<Group> groups = scenario_.node_groups();
    for (const ScriptedOperation& each : *workload_.script) {
      const std::string name(name_of(each.command().operation));
      const auto [first, last] = groups_by_driver_.equal_range(name);
      const auto has_server = [&](const auto& entry) {
        return std::ranges::count(named_nodes(Selector::group(entry.second), groups), each.server) >
               0;
      };
      if (first == last) {
        wrong(ErrorCode::unknown_name,
              formatted("workload.script starts {}, which is no driver or anytime_ command of the "
                        "template; the other commands run without being listed",
                        in_quotes(name)),
              closest(name, names));
      } else if (each.server && std::none_of(first, last, has_server)) {
        wrong(ErrorCode::conflict,
              formatted("workload.script starts {} on {}, which does not have it", in_quotes(name),
                        each.server));
      } else if (each.client != 1 || each.command().value != 0 || each.command().expected != 0) {
        wrong(ErrorCode::conflict, formatted("workload.script starts {} with a client or a value; "
                                             "a start has only a time, a server and a key",
                                             in_quotes(name)));
      } else if (each.at > Time{} + scenario_.duration) {
        wrong(ErrorCode::conflict,
              formatted("workload.script starts {} at {}, after the end of the run",
                        in_quotes(name), each.at));
      }
    }
  }

  Scenario& scenario_;
  Workload& workload_ = *scenario_.workload;
  const Position at_;
  Reader& r_;
  std::multimap<std::string, std::string> groups_by_driver_;  // This has the anytime_ commands too.
  std::vector<std::string> groups_with_commands_;
  bool good_ = true;
};

}  // namespace

bool fit_to_template(Scenario& scenario, Position at, Reader& r) {
  return TemplateValidator(scenario, at, r).check();
}

}  // namespace ballast::external
