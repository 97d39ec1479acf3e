#include "sim/scenario/embed.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/escape.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/load/packed_requests.h"
#include "sim/protocol/host/registry.h"
#include "sim/scenario/graphml.h"
#include "sim/scenario/json.h"
#include "sim/scenario/read_file.h"
#include "sim/scenario/recording_file.h"
#include "sim/scenario/round_trips.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/yaml.h"

namespace ballast {
namespace {

Value* member(Value* object, std::string_view key) {
  return object == nullptr ? nullptr : object->find(key);
}

// Puts `content` in the place of `v`.
void put_in_place(Value& v, Value content) {
  v.kind = content.kind;
  v.text = std::move(content.text);
  v.children = std::move(content.children);
  for (Value& child : v.children) child.at = child.key_at = v.at;
}

// The name of a file in a body, as its member `first`. A body that is only a name becomes an
// object. Null if the body names no file.
Value* file_name_in(Value* body, std::string_view first) {
  if (body != nullptr && body->is(Value::Kind::string)) {
    Value object{.kind = Value::Kind::object, .children = {*body}};
    object.children[0].key = first;
    put_in_place(*body, std::move(object));
  }
  Value* name = member(body, first);
  return name != nullptr && name->is(Value::Kind::string) ? name : nullptr;
}

// Returns a member of the object, which it creates as an empty object if need be.
Value& object_in(Value& object, const std::string& key) {
  if (Value* found = object.find(key)) return *found;
  return object.children.emplace_back(
      Value{.kind = Value::Kind::object, .at = object.at, .key = key, .key_at = object.at});
}

const AlgorithmInfo* algorithm_of(Value& group) {
  const Value* name = member(&group, "algorithm");
  return name == nullptr ? nullptr : find_algorithm(name->text);
}

std::span<const std::string_view> service_options_of(Value& group) {
  const AlgorithmInfo* algorithm = algorithm_of(group);
  return algorithm == nullptr ? std::span<const std::string_view>() : algorithm->service_options;
}

// Appends to a list of the object, which it creates if need be.
template <class Element>
void add_to_list(Value& object, const std::string& key, const Element& element) {
  if (object.find(key) == nullptr)
    object.children.push_back(
        {.kind = Value::Kind::array, .at = object.at, .key = key, .key_at = object.at});
  Value* list = object.find(key);
  if (!list->is(Value::Kind::array)) return;
  move_to(list->children.emplace_back(json_tree(element)), object.at);
}

// Returns the pairs of zones for which the list `zone_latency` has an entry, each in order.
std::set<std::pair<std::string, std::string>> pairs_with_latency(Value* list) {
  std::set<std::pair<std::string, std::string>> pairs;
  if (list == nullptr) return pairs;
  for (Value& entry : list->children) {
    const Value* ends = member(&entry, "between");
    if (ends != nullptr && ends->children.size() == 2)
      pairs.insert(std::minmax(ends->children[0].text, ends->children[1].text));
  }
  return pairs;
}

class Embedder {
 public:
  Embedder(const std::string& file, Problems& problems, const std::string& also)
      : folder_(file.substr(0, file.rfind('/') + 1)), also_(also), problems_(problems) {}

  const std::vector<Note>& notes() const { return notes_; }

  void replay(Value* workload) {
    Value* body = member(member(workload, "arrivals"), "replay");
    Value* name = file_name_in(body, "requests");
    if (name == nullptr) return;
    Replay options;
    Problems later;  // the reader of the scenario reports them
    Reader reader(later, "replay");
    ObjectReader object(*body, reader);
    object.may_have("key", options.key);
    object.may_have("servers", options.servers);
    object.may_have("formats", options.formats);
    object.may_have("workers", options.workers, {1, Limits{}.max});
    RecordedFile file = requests(*name, options, "at");
    replayed_name_ = name->text;
    service_times_ = Replay{file.requests}.service_times();
    put_in_place(*name, packed_value(file.requests));
    const Position at = name->at;
    // These options have done their work.
    if (later.empty()) {
      std::erase_if(body->children, [](const Value& each) {
        return each.key == "key" || each.key == "servers" || each.key == "formats" ||
               each.key == "workers";
      });
    }
    if (file.key_names.empty()) return;
    Value names{.kind = Value::Kind::array, .at = at, .key = "key_names", .key_at = at};
    for (std::string& each : file.key_names)
      names.children.push_back({Value::Kind::string, false, std::move(each)});
    std::erase_if(workload->children, [&](const Value& old) { return old.key == names.key; });
    workload->children.push_back(std::move(names));
  }

  // A replayed file gives its service times to the one group that serves jobs, unless that has its
  // own. A logged time does not tell how several groups shared it.
  void default_service(Value& groups) {
    if (service_times_.empty()) return;
    const auto serves_jobs = [](Value& group) { return !service_options_of(group).empty(); };
    const bool is_shared = std::ranges::count_if(groups.children, serves_jobs) > 1;
    for (Value& group : groups.children | std::views::filter(serves_jobs)) {
      const std::span<const std::string_view> options = service_options_of(group);
      Value& config = object_in(group, "config");
      const auto is_given = [&](std::string_view key) { return config.find(key) != nullptr; };
      if (std::ranges::any_of(options, is_given)) continue;
      const std::string key(options.front());
      if (is_shared) {
        problems_.add(ErrorCode::missing_key, group.key_at,
                      formatted("several groups serve the replayed requests, so {} needs {}: "
                                "{} in its config, or another distribution",
                                in_quotes(group.key), in_quotes(key),
                                R"({"recorded": )" + in_quotes(replayed_name_) + '}'));
      } else {
        put_in_place(object_in(object_in(config, key), "recorded"),
                     {.kind = Value::Kind::string, .text = replayed_name_});
      }
    }
  }

  // Without `workers` of its own, a file that is also replayed gives the service times of the
  // replay.
  void recorded(Value& body) {
    Value* name = file_name_in(&body, "values");
    if (name == nullptr) return;
    Replay options{.requests = {}, .key = LoggedKey::none};
    Reader reader(problems_, "recorded");
    ObjectReader(body, reader).may_have("workers", options.workers, {1, Limits{}.max});
    const bool is_known =
        name->text == replayed_name_ && !service_times_.empty() && !options.workers;
    if (!is_known) options.requests = requests(*name, options, "service").requests;
    put_in_place(*name, packed_value(is_known ? service_times_ : options.service_times()));
    std::erase_if(body.children, [](const Value& each) { return each.key == "workers"; });
  }

  void jobs(const JobModelInfo& model, Value& name) {
    Value list{Value::Kind::array};
    with_file(name, [&](RecordingLines& file) { list = model.import(file); });
    put_in_place(name, std::move(list));
  }

  void graphml(Value* network) {
    Value* routers = member(member(network, "topology"), "routers");
    const Value* name = file_name_in(routers, "graphml");
    if (name == nullptr || name->text.empty()) return;
    const std::optional<std::string> text = text_of(*name);
    const auto links =
        text ? read_graphml(*text, path_of(name->text), problems_, notes_) : std::nullopt;
    if (!links) return;
    for (const RouterLink& link : *links) add_to_list(*routers, "links", link);
    member(routers, "graphml")->text.clear();
  }

  void round_trips(Value* network) {
    Value* name = member(network, "round_trips");
    if (name == nullptr || !name->is(Value::Kind::string) || name->text.empty()) return;
    const std::optional<std::string_view> preset = preset_round_trips(name->text);
    const std::optional<std::string> text =
        preset
            ? std::string(*preset)
            : text_of(
                  {.kind = name->kind, .text = file_without_columns(name->text), .at = name->at});
    const std::string file = preset ? name->text : path_of(name->text);
    const std::optional<RoundTrips> matrix =
        text ? read_round_trips(*text, file, problems_, notes_) : std::nullopt;
    const Value named = *name;
    name->text.clear();
    if (!matrix) return;
    const std::vector<std::string> zones = zones_in(*matrix, named, member(network, "zones"));
    auto known = pairs_with_latency(member(network, "zone_latency"));
    for (auto a = zones.begin(); a != zones.end(); ++a) {
      for (auto b = a; b != zones.end(); ++b) {
        if (!known.insert(std::minmax(*a, *b)).second) continue;
        const std::optional<Duration> delay = matrix->one_way(*a, *b);
        // Many matrices have zeros on their diagonal.
        if (a == b && delay.value_or(Duration{}) == Duration{}) continue;
        if (delay) {
          add_to_list(*network, "zone_latency",
                      ZoneLatency{{*a, *b}, Distribution::constant(*delay)});
        } else {
          problems_.add(ErrorCode::missing_key, named.at,
                        in_quotes(named.text) + " has no round trip between " + in_quotes(*a) +
                            " and " + in_quotes(*b) + "; give one in network.zone_latency");
        }
      }
    }
  }

  // Replaces each name or pattern in the list by its files. A name that fails is dropped.
  void yaml_files(Value* list) {
    if (list == nullptr || !list->is(Value::Kind::array)) return;
    for (Value& entry : std::exchange(list->children, {})) {
      if (!entry.is(Value::Kind::string)) {
        list->children.push_back(std::move(entry));
        continue;
      }
      for (const std::string& name : files_matching(entry)) {
        if (auto file = yaml_file({.kind = entry.kind, .text = name, .at = entry.at}))
          list->children.push_back(std::move(*file));
      }
    }
  }

  // Replaces the name of each of a server's files by the list of its lines.
  void server_files(Value* files) {
    if (files == nullptr || !files->is(Value::Kind::object)) return;
    for (Value& file : files->children) {
      if (!file.is(Value::Kind::string) || is_comment_key(file.key)) continue;
      const std::string text = text_of(file).value_or("");
      Value lines{Value::Kind::array};
      if (utf8(text) != text)
        problems_.add(ErrorCode::syntax, file.at, in_quotes(file.text) + " is no text in UTF-8");
      for (std::string_view rest = text; !rest.empty();)
        lines.children.push_back({Value::Kind::string, false, std::string(take_line(rest))});
      put_in_place(file, std::move(lines));
    }
  }

 private:
  std::string path_of(const std::string& name) const {
    return name.starts_with('/') ? name : folder_ + name;
  }

  // An error quotes the file, and a result holds it, so a stranger's scenario must name no secret.
  bool may_read(const std::string& path, const Value& name, const std::string& noun) {
    const FilePlace place = place_in(folder_.empty() ? "." : folder_, path);
    if (place == FilePlace::below || (!also_.empty() && place_in(also_, path) == FilePlace::below))
      return true;
    problems_.add(
        ErrorCode::not_allowed, name.at,
        "the " + noun + " " + in_quotes(name.text) +
            (place == FilePlace::hidden ? " is hidden" : " lies outside of the scenario's folder") +
            "; --recordings DIR allows those below DIR whose names begin with no dot");
    return false;
  }

  std::optional<std::string> text_of(const Value& name) {
    const std::string path = path_of(name.text);
    if (!may_read(path, name, "file")) return std::nullopt;
    FileText content = read_file(path);
    if (content.status == FileStatus::complete) return std::move(content.text);
    problems_.add(content.error_code(), name.at, content.why);
    return std::nullopt;
  }

  // The names of the zones, if the matrix has them. Reports the others.
  std::vector<std::string> zones_in(const RoundTrips& matrix, const Value& file, Value* zones) {
    std::vector<std::string> names;
    if (zones == nullptr || zones->children.empty()) {
      problems_.add(ErrorCode::missing_key, file.at,
                    "network.round_trips needs network.zones, as in [{\"name\": " +
                        in_quotes(matrix.places.front()) + ", \"nodes\": [\"n1\", \"c1\"]}]");
      return names;
    }
    const std::vector<std::string_view> known(matrix.places.begin(), matrix.places.end());
    for (Value& zone : zones->children) {
      const Value* name = member(&zone, "name");
      if (name == nullptr || !name->is(Value::Kind::string)) continue;
      if (std::ranges::count(known, name->text) > 0) {
        names.push_back(name->text);
      } else {
        problems_.add(ErrorCode::unknown_name, name->at,
                      in_quotes(file.text) + " has no zone " + in_quotes(name->text) + "; it has " +
                          first_few(matrix.places, 30),
                      std::string(closest(name->text, known)));
      }
    }
    return names;
  }

  // Only the last part of a name may be a pattern.
  std::vector<std::string> files_matching(const Value& name) {
    const std::string folder = name.text.substr(0, name.text.rfind('/') + 1);
    const std::string pattern = name.text.substr(folder.size());
    if (pattern.find_first_of("*?") == std::string::npos) return {name.text};
    if (!may_read(path_of(name.text), name, "file")) return {};
    std::vector<std::string> names = names_matching(path_of(folder + "."), pattern);
    if (names.empty())
      problems_.add(ErrorCode::cannot_read, name.at, "no file matches " + in_quotes(name.text));
    for (std::string& each : names) each.insert(0, folder);
    return names;
  }

  std::optional<Value> yaml_file(Value name) {
    if (yaml_bytes_ > max_yaml_bytes) return std::nullopt;  // an earlier file has the error
    const std::optional<std::string> text = text_of(name);
    if (!text) return std::nullopt;
    std::optional<Value> documents = parse_yaml(*text, path_of(name.text), problems_, yaml_bytes_);
    if (!documents) return std::nullopt;
    name.text = utf8(name.text);
    name.key = "file";
    documents->key = "documents";
    return Value{.kind = Value::Kind::object, .children = {name, *documents}, .at = name.at};
  }

  RecordedFile requests(const Value& name, const Replay& options, std::string_view needed) {
    RecordedFile out;
    const std::size_t errors = problems_.count();
    with_file(name, [&](RecordingLines& file) { out = read_requests(file, options, needed); });
    // An empty list would be a second error for the same mistake.
    if (problems_.count() > errors) {
      ReplayedRequest stand_in;
      stand_in.service = 1_ms;
      out.requests = std::vector{stand_in};
    }
    return out;
  }

  // Calls `use` with the file that `v` names, at its first line, or reports why not.
  template <class Use>
  void with_file(const Value& v, Use use) {
    const std::string path = path_of(v.text);
    if (!may_read(file_without_columns(path), v, "recording")) return;
    const std::size_t errors = problems_.count();
    RecordingLines file(path, problems_, notes_);
    if (file.next()) {
      use(file);
    } else if (file.why().empty() && problems_.count() == errors) {
      problems_.add(ErrorCode::no_data, {file.at().source, 0, 0}, "the file is empty");
    }
    if (!file.why().empty())
      problems_.add(ErrorCode::cannot_read, v.at, "cannot read the recording: " + file.why());
  }

  std::string folder_;
  std::string also_;
  Problems& problems_;
  std::vector<Note> notes_;
  std::size_t yaml_bytes_ = 0;
  std::string replayed_name_;
  SharedList<Duration> service_times_;  // of the replay
};

void embed_everywhere(Value& v, Embedder& embedder) {
  for (Value& child : v.children) {
    if (child.key == "recorded") embedder.recorded(child);
    embed_everywhere(child, embedder);
  }
}

void embed_yaml_files(Value& group, Embedder& embedder) {
  const AlgorithmInfo* algorithm = algorithm_of(group);
  if (algorithm == nullptr || algorithm->yaml_files.empty()) return;
  embedder.yaml_files(member(member(&group, "config"), algorithm->yaml_files));
  if (Value* variants = member(&group, "variants")) {
    for (Value& variant : variants->children)
      embedder.yaml_files(member(member(&variant, "config"), algorithm->yaml_files));
  }
}

}  // namespace

std::vector<Note> embed_recordings(Value& scenario, const std::string& file, Problems& problems,
                                   const std::string& also) {
  Embedder embedder(file, problems, also);
  embedder.replay(member(&scenario, "workload"));
  for (const JobModelInfo& model : job_models()) {
    Value* named = member(member(member(&scenario, "workload"), model.name), model.recording);
    if (named != nullptr && named->is(Value::Kind::string)) embedder.jobs(model, *named);
  }
  embedder.graphml(member(&scenario, "network"));
  embedder.round_trips(member(&scenario, "network"));
  Value* const groups = member(&scenario, "nodes");
  if (groups != nullptr) embedder.default_service(*groups);
  embed_everywhere(scenario, embedder);
  if (groups != nullptr) {
    for (Value& group : groups->children) {
      embed_yaml_files(group, embedder);
      embedder.server_files(member(&group, "files"));
    }
  }
  return embedder.notes();
}

}  // namespace ballast
