#include "sim/extensions/programs/compose/scenario.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "sim/base/escape.h"
#include "sim/extensions/programs/compose/rules.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/regex.h"
#include "sim/extensions/programs/templates/commands.h"
#include "sim/fault/selector.h"

namespace ballast::external::compose {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view name_of_own_template = "imported";

// Returns "FILE#NAME" for each service, in their order.
Words find_images(const Project& project, const Answers& answers) {
  std::vector<ImageStore> stores;
  for (const std::string& file : answers.image_files) {
    try {
      stores.emplace_back(file);
    } catch (const ImageError& error) {
      throw input_error(ErrorCode::cannot_read,
                        formatted("--images {} {}", visible(file), visible(utf8(error.sentence))),
                        ExitCode::no_input);
    }
  }
  Words references, missing;
  for (const Service& service : project.services) {
    const auto found = std::ranges::find_if(stores, [&](const ImageStore& store) {
      return std::ranges::any_of(
          store.images(), [&](const StoredImage& each) { return each.is_called(service.image); });
    });
    if (found != stores.end()) {
      const fs::path file = answers.image_files[static_cast<std::size_t>(found - stores.begin())];
      references.push_back(fs::proximate(file, answers.folder).string() + '#' + service.image);
    } else if (!std::ranges::contains(missing, shell_quoted(service.image))) {
      missing.push_back(shell_quoted(service.image));
    }
  }
  if (missing.empty()) return references;
  const bool builds = std::ranges::any_of(project.services, &Service::is_built);
  const std::string file = stores.empty() ? "images.tar" : "more-images.tar";
  throw input_error(ErrorCode::cannot_read,
                    formatted("no file of --images has {}; run this, and add --images {}:\n"
                              "  docker compose {} && docker save -o {} {}",
                              enumerated(missing), file,
                              builds ? "build && docker compose pull --ignore-buildable" : "pull",
                              file, joined(missing, " ")),
                    ExitCode::no_input);
}

// Some names select nodes. The service keeps such a name as that of a host.
std::string group_of(const std::string& service) {
  static const Regex node(R"([nc]\d+|client)");
  const bool is_taken =
      node.matches(service) || std::ranges::contains(enumerators(Role{}), service);
  return is_taken ? service + "_service" : service;
}

Words command_of(const Service& service, const Value& defaults) {
  Words words = service.entrypoint.value_or(texts_of(get(defaults, "Entrypoint")));
  words.append_range(
      service.command.value_or(service.entrypoint ? Words{} : texts_of(get(defaults, "Cmd"))));
  return words;
}

Words lines_of(std::string_view text) {
  Words lines;
  while (!text.empty()) lines.emplace_back(take_line(text));
  return lines;
}

// Returns the names of the templates that the nodes of a service have.
std::set<std::string> templates_of(const Service& service, const Image& image) {
  std::set<std::string> names;
  const std::string folder = resolved_in(image.tree(), std::string(folder_of_templates));
  for (auto [each, end] = below(image.tree(), folder); each != end; ++each) {
    const fs::path path = each->first;
    if (path.parent_path() == folder && !S_ISREG(each->second.mode)) names.insert(path.filename());
  }
  for (const Mount& mount : service.mounts) {
    const fs::path target = (fs::path(mount.target) / "").lexically_normal().parent_path();
    const fs::path way = fs::path(folder_of_templates).lexically_relative(target);
    if (mount.kind != Mount::Kind::bind) continue;
    if (target.parent_path() == folder_of_templates) names.insert(target.filename());
    if (way.string().starts_with("..")) continue;
    std::error_code ignored;
    for (const fs::directory_entry& each : fs::directory_iterator(mount.source / way, ignored)) {
      if (each.is_directory(ignored)) names.insert(each.path().filename());
    }
  }
  return names;
}

class ScenarioWriter {
 public:
  ScenarioWriter(Project& project, const Answers& answers)
      : project_(project), answers_(answers), test_(answers.test) {
    tested_service_ = take_until(test_, '=');
    if (!answers.test.empty() &&
        (test_.empty() ||
         !std::ranges::contains(project.services, tested_service_, &Service::name)))
      reject_value("--test", answers.test, "the name of a service, = and a command");
  }

  std::string write() {
    const Words references = find_images(project_, answers_);
    w_.begin_object().member("name", project_.name);
    w_.key("nodes").begin_object();
    for (std::size_t i = 0; i < references.size(); ++i)
      write_group(project_.services[i], references[i]);
    w_.end_object().key("workload").begin_object().member("template", choose_template());
    w_.end_object().end_object();
    return text_ + '\n';
  }

 private:
  void write_group(const Service& service, const std::string& reference) {
    const Image& image = Image::at(answers_.folder, reference);
    if (!service.runs_once) templates_.merge(templates_of(service, image));
    w_.key(group_of(service.name)).begin_object();
    if (service.count != 1) w_.member("count", service.count);
    w_.member("image", reference);
    const std::string command =
        literal(command_from(command_of(service, image.defaults())), service);
    if (service.entrypoint || service.command) w_.member("server", command);
    if (!get(image.defaults(), "StopSignal").text.empty())
      project_.remarks.emplace(Position{}, remark_on("stop_signal"));
    if (!service.user.empty()) w_.member("user", service.user);
    if (!service.working_directory.empty())
      w_.member("working_directory", service.working_directory);
    write_environment(service);
    write_mounts(service);
    find_hidden_volumes(service, image);
    write_host_names(service);
    write_start(service, image.defaults());
    w_.end_object();
  }

  // Ballast would fill in its placeholders, and a scenario has no way to escape them.
  std::string literal(const std::string& text, const Service& service) {
    static const Regex placeholder(
        R"((?:^|[^$])(\{(name|address|number|index)\}|\{(each|first|rest) ))");
    if (const auto found = placeholder.search(text))
      project_.remarks.emplace(
          Position{}, Remark{std::string((*found)[1]),
                             Fate::ignored,
                             {formatted("{} has this text, which is a placeholder in a scenario",
                                        visible(service.name))}});
    return text;
  }

  void write_environment(const Service& service) {
    if (service.environment.empty()) return;
    w_.key("environment").begin_object();
    for (const auto& [name, value] : service.environment)
      value ? w_.member(name, literal(*value, service)) : w_.key(name).null();
    w_.end_object();
  }

  void find_hidden_volumes(const Service& service, const Image& image) {
    for (const Value& declared : get(image.defaults(), "Volumes").children) {
      const std::string volume = resolved_in(image.tree(), declared.key);
      if (std::ranges::contains(service.mounts, volume, &Mount::target)) continue;
      for (const Mount& mount : service.mounts) {
        if (mount.kind == Mount::Kind::bind && volume.starts_with(mount.target + '/'))
          project_.remarks.emplace(mount.at,
                                   Remark{visible(volume),
                                          Fate::ignored,
                                          {"the image declares this volume, but the mounted folder "
                                           "around it hides what the image has there"}});
      }
    }
  }

  // Docker makes the missing source of a mount, as a folder.
  void write_mounts(const Service& service) {
    std::map<std::string, Words> files;
    std::map<std::string, std::string> real_files;
    Words volumes;
    for (const Mount& mount : service.mounts) {
      std::error_code ignored;
      if (mount.kind == Mount::Kind::text) {
        files[mount.target] = lines_of(literal(mount.source, service));
        continue;
      }
      if (mount.kind == Mount::Kind::bind && fs::exists(mount.source, ignored)) {
        real_files[mount.target] = fs::proximate(mount.source, answers_.folder);
      } else if (mount.kind == Mount::Kind::bind || mount.begins_empty) {
        files[fs::path(mount.target) / ""] = {};
      }
      volumes.push_back(mount.target + (mount.is_read_only ? BALLAST_READ_ONLY_MARK : ""));
    }
    if (!volumes.empty()) write_json(w_.key("volumes"), volumes);
    if (service.name == tested_service_) files.merge(files_of_test(service));
    if (!real_files.empty()) {
      w_.key("real_files").begin_object();
      for (const auto& [target, source] : real_files) w_.member(target, source);
      w_.end_object();
    }
    if (files.empty()) return;
    w_.key("files").begin_object();
    for (const auto& [path, lines] : files) write_json(w_.key(path), lines);
    w_.end_object();
  }

  std::map<std::string, Words> files_of_test(const Service& service) {
    project_.assumed.push_back(
        {"assumed_test",
         "the test may fail during the faults. Once they have ended, it must "
         "succeed within five attempts (--test)"});
    const std::string folder = formatted("{}/{}/", folder_of_templates, name_of_own_template);
    const std::string command =
        command_from({"/bin/sh", "-c", literal(std::string(test_), service)});
    return {{folder + "serial_driver_test", {"#!/bin/sh", command + " || true"}},
            {folder + "eventually_test",
             {"#!/bin/sh", "for attempt in 1 2 3 4; do", "  " + command + " && exit", "  sleep 2",
              "done", command}}};
  }

  void write_host_names(const Service& service) {
    std::set<std::string> names(service.host_names.begin(), service.host_names.end());
    names.insert(service.name);
    names.erase(group_of(service.name));
    if (names.empty()) return;
    w_.key("hosts").begin_object();
    for (const std::string& name : names) w_.member(name, group_of(service.name));
    w_.end_object();
  }

  void write_start(const Service& service, const Value& defaults) {
    Words after;
    for (const std::string& name : service.after) after.push_back(group_of(name));
    if (!after.empty()) write_json(w_.key("after"), after);
    if (service.restarts) w_.member("restart", "1s");
    Words test = service.health_test.value_or(texts_of(get(get(defaults, "Healthcheck"), "Test")));
    if (service.runs_once) {
      w_.member("runs_once", true);
    } else if (test.size() > 1 && test[0] != "NONE") {
      const bool needs_shell = test[0] == "CMD-SHELL";
      test.erase(test.begin());
      if (needs_shell) test = {"/bin/sh", "-c", joined(test, " ")};
      w_.key("ready").begin_object().member("command", literal(command_from(test), service));
      w_.end_object();
    } else if (!service.has_ports && !is_awaited_at_port(service, defaults)) {
      w_.member("ready", true);
      if (!service.restarts_after_success) w_.member("runs_once", true);  // It may be a job.
    }
  }

  // A worker may have the image of a server, with its ports, and never listen.
  bool is_awaited_at_port(const Service& service, const Value& defaults) const {
    return !get(defaults, "ExposedPorts").children.empty() &&
           ((!service.entrypoint && !service.command) ||
            std::ranges::any_of(project_.services, [&](const Service& other) {
              return std::ranges::contains(other.after, service.name);
            }));
  }

  std::string choose_template() {
    if (!test_.empty()) return std::string(name_of_own_template);
    if (templates_.empty())
      throw UsageError{
          ErrorCode::missing_argument,
          formatted("no service has a test template in {}, so a sweep could see only crashes; add "
                    "a command that checks the system, as in --test {}",
                    folder_of_templates,
                    shell_quoted(project_.services.front().name + "=./check.sh"))};
    if (templates_.size() > 1)
      project_.assumed.push_back(
          {"assumed_template",
           formatted("of the templates {}, the first is the workload (workload.template)",
                     visible(enumerated({templates_.begin(), templates_.end()})))});
    return *templates_.begin();
  }

  Project& project_;
  const Answers& answers_;
  std::string_view test_;
  std::string_view tested_service_;
  std::set<std::string> templates_;
  std::string text_;
  JsonWriter w_{text_, JsonWriter::Style::indented};
};

}  // namespace

std::string scenario_of(Project& project, const Answers& answers) {
  return ScenarioWriter(project, answers).write();
}

}  // namespace ballast::external::compose
