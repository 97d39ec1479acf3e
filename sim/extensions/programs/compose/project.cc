#include "sim/extensions/programs/compose/project.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/compose/rules.h"
#include "sim/extensions/programs/host/software.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/regex.h"
#include "sim/scenario/read_file.h"
#include "sim/scenario/yaml.h"

namespace ballast::external::compose {
namespace {

namespace fs = std::filesystem;
using enum Value::Kind;

[[noreturn]] void refuse(const Value& v, const std::string& expected) {
  throw Problem{ErrorCode::wrong_value, v.at, "expected " + expected};
}

const std::string& text_of(const Value& v) {
  if (!v.is(string) && !v.is(null)) refuse(v, "a text");
  return v.text;
}

bool is_true(const Value& v) { return lower(v.text) == "true"; }

// Many keys take one item in place of a list.
std::vector<Value> items_of(const Value& v) { return v.is(string) ? std::vector{v} : v.children; }

// Many keys take a list of names in place of a mapping.
const std::string& name_of_item(const Value& item) {
  return item.key.empty() ? text_of(item) : item.key;
}

std::optional<Words> words_at(const Value& v) try {
  if (v.is(null)) return std::nullopt;
  if (v.is(object)) refuse(v, "a text or a list");
  // No shell reads the text, and Compose drops all from the first of a shell's operators on.
  static const Regex has_operator(
      R"((?s)(?:[^'"\\;&|<>]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")*[;&|<>].*)");
  if (has_operator.matches(v.text)) refuse(v, "a list, or sh -c '...' around a shell's operators");
  if (v.text.find_first_not_of(" \t\n") != std::string::npos) return words_of(v.text);
  Words words;
  for (const Value& each : v.children) words.push_back(text_of(each));
  return words;
} catch (const ProgramError&) {
  refuse(v, "a closing quote");
}

std::string without_last_slash(const fs::path& path) {
  return (path / "").lexically_normal().parent_path();
}

// Compose reads such a word as a truth value or a number, and then spells it in its own way.
bool is_respelled(const Value& v) {
  static const Regex typed(
      R"(True|TRUE|False|FALSE|[-+]?(0[xob]\w+|\.?\d[\d_]*(\.\d*)?([eE][-+]?\d+)?))");
  static const Regex usual(R"(0|-?[1-9]\d{0,17}|-?(0|[1-9]\d{0,5})\.\d{0,3}[1-9])");
  return v.truth && typed.matches(v.text) && !usual.matches(v.text);
}

class ProjectReader {
 public:
  ProjectReader(const std::string& file, Variables given, Problems& problems)
      : file_(file),
        folder_(fs::absolute(file).lexically_normal().parent_path()),
        expander_(std::move(given)),
        problems_(problems) {}

  Project read(Value top) {
    top_ = std::move(top);
    if (std::error_code ignored; fs::is_regular_file(folder_ / ".env", ignored))
      expander_.add_defaults(read_variables(folder_ / ".env", top_.at));
    name_project();
    expander_.expand_all(top_);
    for (const Value& each : top_.children) remark("." + each.key, each);
    for (const Value& each : get(top_, "services").children) read_service(each);
    if (project_.services.empty()) refuse(top_, "a service that starts without a profile");
    for (const Value& each : get(top_, "services").children) link_to_others(each);
    refuse_shared_mounts();
    refuse_overrides();
    note_unset_variables();
    return std::move(project_);
  }

 private:
  void name_project() {
    const Value& given = get(top_, "name");
    project_.name = lower(expander_.value_of("COMPOSE_PROJECT_NAME")
                              .value_or(given.is(null) ? folder_.filename().string()
                                                       : expander_.expand(given.text, given.at)));
    std::erase_if(project_.name, [](char c) {
      return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' && c != '_';
    });
    expander_.add_defaults({{"COMPOSE_PROJECT_NAME", project_.name}});
  }

  void remark(const std::string& key, const Value& member) {
    if (Remark found = remark_on(key); found.fate != Fate::taken)
      project_.remarks.emplace(member.key_at, std::move(found));
  }
  void remark(Position at, const std::string& directive, Fate fate, const std::string& reason) {
    project_.remarks.emplace(at, Remark{directive, fate, {reason}});
  }

  Variables read_variables(const fs::path& file, Position at, Variables earlier = {},
                           const Variables& preferred = {}) {
    const FileText content = read_file(file);
    if (content.status != FileStatus::complete)
      throw Problem{ErrorCode::cannot_read, at, visible(file.string()) + ": " + content.why};
    // An error shows no line of the file, which may hold a password.
    return expander_.read(content.text, problems_.add_source(file.filename()), std::move(earlier),
                          preferred);
  }

  std::string path_of(const std::string& written) const {
    const char* home = std::getenv("HOME");
    const bool is_at_home = written.starts_with("~/") && home != nullptr;
    return without_last_slash(folder_ / (is_at_home ? home + written.substr(1) : written));
  }

  void read_service(const Value& v) {
    if (!v.is(object)) refuse(v, "the keys of a service");
    Service service;
    service.name = v.key;
    const Value& count = v.find("scale") ? get(v, "scale") : get(get(v, "deploy"), "replicas");
    static const Regex number(R"(\d{1,4})");
    if (!count.is(null) && !number.matches(count.text)) refuse(count, "a number of replicas");
    if (!count.is(null)) service.count = std::stoul(count.text);
    if (service.count == 0 || !is_in_active_profile(v))
      return remark(v.key_at, v.key, Fate::harmless, "`docker compose up` does not start it");
    for (const Value& each : v.children) {
      if (each.key != "deploy") remark(each.key, each);
    }
    for (const Value& each : get(v, "deploy").children) remark("deploy." + each.key, each);
    service.is_built = v.find("build") != nullptr;
    service.image = v.find("image") ? text_of(get(v, "image")) : project_.name + '-' + v.key;
    if (!v.find("image") && !service.is_built && !v.find("extends")) refuse(v, "an image");
    if (service.image.contains('@'))
      remark(get(v, "image").key_at, "image", Fate::approximated,
             "it is found by its name and tag, and the digest is not compared");
    service.entrypoint = words_at(get(v, "entrypoint"));
    service.command = words_at(get(v, "command"));
    service.user = text_of(get(v, "user"));
    service.working_directory = text_of(get(v, "working_dir"));
    service.has_ports = !get(v, "ports").children.empty() || !get(v, "expose").children.empty();
    read_restart(get(v, "restart"), service);
    read_health_test(get(v, "healthcheck"), service);
    read_environment(v, service);
    read_host_names(v, service);
    read_mounts(v, service);
    project_.services.push_back(std::move(service));
  }

  bool is_in_active_profile(const Value& service) const {
    const std::string active = ',' + expander_.value_of("COMPOSE_PROFILES").value_or("") + ',';
    const std::vector<Value>& profiles = get(service, "profiles").children;
    return profiles.empty() || std::ranges::any_of(profiles, [&](const Value& each) {
             return active.contains(',' + each.text + ',');
           });
  }

  void read_restart(const Value& v, Service& service) {
    service.restarts = !v.is(null) && v.text != "no" && lower(v.text) != "false";
    service.restarts_after_success = service.restarts && !v.text.starts_with("on-failure");
    if (service.restarts)
      remark(v.key_at, "restart", Fate::approximated,
             "the server starts again a second after a crash, which then violates nothing");
  }

  void read_health_test(const Value& v, Service& service) {
    if (!v.is(null))
      remark(v.key_at, "healthcheck", Fate::approximated,
             "it only tells when the server is ready, with Ballast's own pauses and timeout");
    const Value& test = get(v, "test");
    if (is_true(get(v, "disable"))) {
      service.health_test = Words{"NONE"};
    } else {
      service.health_test = test.is(string) ? Words{"CMD-SHELL", test.text} : words_at(test);
    }
  }

  // The service's own variables are known by now, and come first.
  void read_files_of_variables(const Value& v, Service& service) {
    Variables own, of_files;
    for (const auto& [name, value] : service.environment) {
      if (value) own[name] = *value;
    }
    for (const Value& each : items_of(get(v, "env_file"))) {
      const fs::path file = path_of(text_of(each.is(object) ? get(each, "path") : each));
      if (each.find("format")) remark("env_file.format", get(each, "format"));
      if (std::error_code ignored;
          lower(get(each, "required").text) == "false" && !fs::exists(file, ignored))
        continue;
      of_files = read_variables(file, each.at, std::move(of_files), own);
    }
    service.environment.insert(of_files.begin(), of_files.end());
  }

  void read_environment(const Value& v, Service& service) {
    const Value& given = get(v, "environment");
    if (given.is(string)) refuse(given, "a list or a mapping");
    for (const Value& each : given.children) {
      const std::size_t sign = each.key.empty() ? each.text.find('=') : std::string::npos;
      const std::string name = name_of_item(each).substr(0, sign);
      const bool has_value = each.key.empty() ? sign != std::string::npos : !each.is(null);
      if (is_respelled(each) && (each.text[0] == 'T' || each.text[0] == 'F')) {
        service.environment[name] = lower(each.text);
        continue;
      }
      if (is_respelled(each))
        remark(each.at, name, Fate::ignored, "Compose spells this number otherwise; quote it");
      service.environment[name] =
          has_value ? text_of(each).substr(sign + 1) : expander_.value_of(name);
    }
    read_files_of_variables(v, service);
  }

  static void read_host_names(const Value& v, Service& service) {
    const auto add = [&](const Value& name) {
      if (!text_of(name).empty()) service.host_names.push_back(name.text);
    };
    add(get(v, "container_name"));
    add(get(v, "hostname"));
    for (const Value& network : get(v, "networks").children) {
      for (const Value& alias : get(network, "aliases").children) add(alias);
      add(get(network, "ipv4_address"));
    }
  }

  // The short form is TARGET, or SOURCE:TARGET, which its options may follow.
  Mount volume_of(const Value& v) {
    Mount mount{.at = v.at};
    if (v.is(object)) {
      const std::string& type = text_of(get(v, "type"));
      if (type != "bind" && type != "volume") remark(type == "tmpfs" ? type : "volumes." + type, v);
      mount = {type == "bind" ? Mount::Kind::bind : Mount::Kind::volume,
               text_of(get(v, "source")),
               text_of(get(v, "target")),
               is_true(get(v, "read_only")),
               v.at,
               is_true(get(get(v, "volume"), "nocopy"))};
    } else {
      std::string_view rest = text_of(v);
      if (rest.contains(':')) mount.source = take_until(rest, ':');
      mount.target = take_until(rest, ':');
      const std::string options = ',' + std::string(rest) + ',';
      mount.is_read_only = options.contains(",ro,");
      mount.begins_empty = options.contains(",nocopy,");
      if (mount.source.find_first_of("./~") == 0) mount.kind = Mount::Kind::bind;
    }
    if (!mount.target.starts_with('/')) refuse(v, "an absolute path in the container");
    mount.target = without_last_slash(mount.target);
    if (mount.kind == Mount::Kind::bind) mount.source = path_of(mount.source);
    return mount;
  }

  void read_mounts(const Value& v, Service& service) {
    for (const Value& each : get(v, "volumes").children) {
      Mount mount = volume_of(each);
      const Value& declared = get(get(top_, "volumes"), mount.source);
      if (mount.kind == Mount::Kind::bind && is_of_machine(mount.source)) {
        remark(each.at, mount.source, Fate::ignored, "a node cannot use the machine's own");
        continue;
      }
      if (is_true(get(declared, "external")) || declared.find("driver_opts") != nullptr)
        remark(each.at, mount.source, Fate::ignored,
               "a node has neither the volume's present data nor its driver's options");
      if (const Value* name = declared.find("name")) mount.source = text_of(*name);
      service.mounts.push_back(mount);
    }
    for (const Mount& each : service.mounts) check_place_of_volume(each, service);
    for (const Value& each : items_of(get(v, "tmpfs")))
      service.mounts.push_back({.target = each.text.substr(0, each.text.find(':'))});
    for (const Value& each : get(v, "secrets").children)
      read_file_of("secrets", "/run/secrets", each, service);
    for (const Value& each : get(v, "configs").children)
      read_file_of("configs", "/", each, service);
  }

  void check_place_of_volume(const Mount& volume, const Service& service) {
    const auto refuse_place = [&](const std::string& why) {
      remark(volume.at, volume.target, Fate::ignored, why);
    };
    if (volume.kind != Mount::Kind::volume) return;
    for (const Mount& other : service.mounts) {
      if (other.kind == Mount::Kind::bind && lies_in(volume.target, other.target))
        refuse_place("the mounted folder around it hides what the image has there");
      if (&other < &volume && !volume.source.empty() && other.source == volume.source)
        refuse_place("a node cannot have one volume in two places");
    }
  }

  static bool is_of_machine(const std::string& path) {
    static const Regex special(R"(/|/(dev|proc|sys|run|var/run|var/lib/docker)(/.*)?|.*\.sock)");
    return special.matches(path);
  }

  void read_file_of(const std::string& kind, const fs::path& folder, const Value& use,
                    Service& service) {
    const std::string& name = text_of(use.is(object) ? get(use, "source") : use);
    const std::string target = folder / (use.find("target") ? text_of(get(use, "target")) : name);
    const Value& declared = get(get(top_, kind), name);
    if (use.find("mode") || use.find("uid") || use.find("gid") || declared.find("content"))
      remark(use.at, name, Fate::approximated,
             "the file has the service's user and the usual mode, and a `content` ends with a "
             "line break");
    if (const Value* file = declared.find("file")) {
      if (std::error_code ignored; !fs::exists(path_of(text_of(*file)), ignored))
        remark(file->at, name, Fate::ignored, "its file does not exist");
      service.mounts.push_back({Mount::Kind::bind, path_of(text_of(*file)), target, true, use.at});
    } else if (const Value* content = declared.find("content")) {
      service.mounts.push_back({Mount::Kind::text, text_of(*content), target, true, use.at});
    } else {
      remark(use.at, name, Fate::ignored, "only one with a `file` or a `content` can be copied");
    }
  }

  Service* service_named(std::string_view name) {
    const auto found = std::ranges::find(project_.services, name, &Service::name);
    return found == project_.services.end() ? nullptr : &*found;
  }

  void link_to_others(const Value& v) {
    Service* const service = service_named(v.key);
    if (service == nullptr) return;
    std::vector<Value> uses = get(v, "depends_on").children;
    uses.append_range(get(v, "links").children);
    for (const Value& use : uses) {
      std::string_view alias = name_of_item(use);
      Service* const other = service_named(take_until(alias, ':'));
      if (other == nullptr && lower(get(use, "required").text) == "false") continue;
      if (other == nullptr) refuse(use, "the name of a service that starts");
      if (!alias.empty()) other->host_names.emplace_back(alias);
      if (!std::ranges::contains(service->after, other->name))
        service->after.push_back(other->name);
      const std::string& condition = get(use, "condition").text;
      other->runs_once |= condition == "service_completed_successfully";
      if (condition.empty() || condition == "service_started")
        remark(use.at, "depends_on", Fate::approximated,
               formatted("{} waits until {} is ready, and not only until it has started",
                         visible(v.key), visible(other->name)));
    }
  }

  // Returns the mount of any service whose source holds that of this one, or else this one.
  const Mount& outermost_around(const Mount& mount) const {
    const Mount* outer = &mount;
    for (const Service& service : project_.services) {
      for (const Mount& each : service.mounts) {
        if (each.kind == Mount::Kind::bind && lies_in(outer->source, each.source)) outer = &each;
      }
    }
    return *outer;
  }

  // A volume is shared if one node may write what another reads.
  void refuse_shared_mounts() {
    struct Use {
      const Mount* writer = nullptr;
      Words services;
      std::uint64_t nodes = 0;
    };
    std::map<std::string, Use> uses;
    for (const Service& service : project_.services) {
      for (const Mount& mount : service.mounts) {
        if (mount.source.empty() || mount.kind == Mount::Kind::text) continue;
        Use& use = uses[outermost_around(mount).source];
        std::error_code ignored;
        const bool is_file =
            mount.kind == Mount::Kind::bind && fs::is_regular_file(mount.source, ignored);
        if (use.writer == nullptr && !mount.is_read_only && !is_file) use.writer = &mount;
        if (std::ranges::contains(use.services, service.name)) continue;
        use.services.push_back(service.name);
        use.nodes += service.count;
      }
    }
    for (const auto& [source, use] : uses) {
      if (use.nodes < 2 || use.writer == nullptr) continue;
      const bool is_bind = use.writer->kind == Mount::Kind::bind;
      remark(use.writer->at,
             is_bind ? fs::path(source).lexically_proximate(folder_).string() : source,
             Fate::ignored,
             formatted("the nodes of {} share this volume, but each has a disk of its own{}",
                       visible(enumerated(use.services)),
                       is_bind ? "; add :ro if they only read it" : ""));
    }
  }

  // Compose merges these files into one of a usual name.
  void refuse_overrides() {
    if (file_.stem() != "compose" && file_.stem() != "docker-compose") return;
    for (const std::string extension : {".override.yaml", ".override.yml"}) {
      const std::string name = file_.stem().string() + extension;
      if (std::error_code ignored; fs::exists(folder_ / name, ignored))
        remark(top_.at, name, Fate::ignored,
               "other files are not read; `docker compose config` writes one with everything");
    }
  }

  void note_unset_variables() {
    for (const auto& [name, becomes_empty] : expander_.unset()) {
      if (std::getenv(name.c_str()) != nullptr) {
        remark(top_.at, '$' + name, Fate::ignored,
               formatted("Compose would take it from your environment; --env {} does so too, and "
                         "writes its value into the scenario",
                         name));
      } else if (becomes_empty) {
        project_.assumed.push_back(
            {"assumed_empty_variable", formatted("${} is not set, and so is empty (--env)", name)});
      }
    }
  }

  fs::path file_;
  fs::path folder_;
  Expander expander_;
  Problems& problems_;
  Value top_;
  Project project_;
};

}  // namespace

bool is_compose_file(std::string_view text) {
  static const Regex key(R"((?m)^(['"]?services['"]?|\{\s*"services"| {1,4}"services")\s*:)");
  return key.search(text).has_value();
}

Project read_project(const std::string& file, std::string_view text, Variables given) {
  Problems problems;
  std::size_t bytes = 0;
  try {
    std::optional<Value> documents = parse_yaml(text, file, problems, bytes, YamlNulls::kept);
    if (documents && documents->children.size() > 1) refuse(documents->children[1], "one document");
    if (documents)
      return ProjectReader(file, std::move(given), problems).read(documents->children.at(0));
  } catch (const Problem& problem) {
    problems.add(problem);
  }
  throw problems.to_error();
}

}  // namespace ballast::external::compose
