#include "sim/scenario/hints.h"

#include <algorithm>
#include <array>

#include "sim/base/type_info.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

using Shape = TypeInfo::Kind;

// Other examples follow from the types. These would be valid too, but would teach little.
struct WrittenExample {
  std::string_view path;  // with NAME for a name of the author's, and [] for an index
  std::string_view text;
};
constexpr std::string_view nodes_example =
    R"("nodes": {"server": {"count": 5, "algorithm": "raft"}})";
constexpr std::array written_examples{
    WrittenExample{"nodes", nodes_example},
    WrittenExample{"nodes.NAME", nodes_example},
    WrittenExample{"nodes.NAME.members", R"("members": ["server"])"},
    WrittenExample{"nodes.NAME.variants", R"("variants": [{"nodes": 1, "config": {}}])"},
    WrittenExample{"nodes.NAME.variants[]", R"({"nodes": 1, "config": {}})"},
    WrittenExample{"network.links", R"("links": [{"from": 1, "to": 2, "latency": "50ms"}])"},
    WrittenExample{"cpu", R"("cpu": {"receive": "20us"})"},
    WrittenExample{"disk", R"("disk": {"flush": "2ms"})"},
    WrittenExample{"network", R"("network": {"latency": "5ms", "loss": "1%"})"},
    WrittenExample{"network.zones", R"("zones": [{"name": "east", "nodes": [1, 2]}])"},
    WrittenExample{"network.zones[]", R"({"name": "east", "nodes": [1, 2]})"},
    WrittenExample{"network.zone_latency",
                   R"("zone_latency": [{"between": ["east", "west"], "latency": "35ms"}])"},
    WrittenExample{"network.zone_latency[]", R"({"between": ["east", "west"], "latency": "35ms"})"},
    WrittenExample{"workload.script", R"("script": [{"at": "1s", "read": 0}])"},
    WrittenExample{"workload.script[]", R"({"at": "1s", "read": 0})"},
    WrittenExample{"workload", R"("workload": {"clients": 3, "arrivals": {"poisson": "50/s"}})"},
    WrittenExample{"workload.operations", R"("operations": {"read": 9, "write": 1})"},
    WrittenExample{"faults", R"("faults": [{"at": "3s", "crash": "leader", "for": "2s"}])"},
    WrittenExample{"faults[]", R"({"at": "3s", "crash": "leader", "for": "2s"})"},
    WrittenExample{"faults[].partition.groups", R"("partition": [[1, 2], [3, 4, 5]])"},
    WrittenExample{"faults[].flap.between", R"("between": [[1, 2], [3]])"},
    WrittenExample{"check", R"("check": ["agreement", "liveness"])"},
    WrittenExample{"expect", R"("expect": {"verdict": "held"})"}};

const TypeInfo& scenario_format() {
  static const TypeInfo format = scenario_info();
  return format;
}

bool is_compound(const TypeInfo& type) {
  if (type.kind == Shape::one_of) return std::ranges::any_of(type.parts, is_compound);
  return type.kind == Shape::list || type.kind == Shape::map || type.kind == Shape::object;
}

std::string example_of(const TypeInfo& type);

std::string example_of(const FieldInfo& field) {
  const bool shows_default =
      !field.default_json.empty() && field.default_json != "null" && !is_compound(field.type);
  return in_quotes(field.name) + ": " +
         (shows_default ? field.default_json : example_of(field.type));
}

// Shows the required members or, if there are none, the first.
std::string object_example(const TypeInfo& type) {
  std::string members;
  for (const FieldInfo& field : type.fields) {
    if (field.is_required) members += (members.empty() ? "" : ", ") + example_of(field);
  }
  if (members.empty() && !type.fields.empty()) members = example_of(type.fields.front());
  return "{" + members + "}";
}

std::string example_of(const TypeInfo& type) {
  if (type.definition == "nodes") return "[1, 2]";
  switch (type.kind) {
    case Shape::boolean:
      return "true";
    case Shape::integer:
      return type.min.empty() || type.min == "0" || type.min[0] == '-' ? "1" : type.min;
    case Shape::any:
    case Shape::text:
      return R"("NAME")";
    case Shape::duration:
    case Shape::duration_range:
      return R"("1s")";
    case Shape::ratio:
      return "1";
    case Shape::rate:
      return R"("50/s")";
    case Shape::bandwidth:
      return R"("100MB/s")";
    case Shape::word:
      return in_quotes(type.allowed_words().front());
    case Shape::list:
      return "[" + example_of(type.parts[0]) + "]";
    case Shape::map:
      return R"({"NAME": )" + example_of(type.parts[0]) + "}";
    case Shape::object:
      return object_example(type);
    case Shape::one_of:
      return example_of(type.parts[0]);
  }
  return {};
}

// A place in the format, with the document's value there, if it has one.
struct FormatPlace {
  const TypeInfo* type = nullptr;  // null if the format has no such place
  const Value* value = nullptr;
  std::string path;  // as in WrittenExample
};

// Goes down by one key or, if that is empty, into a list.
FormatPlace step_into(const FormatPlace& place, std::string_view key) {
  const TypeInfo& type = *place.type;
  const Value* value = place.value == nullptr ? nullptr : place.value->find(key);
  if (type.kind == Shape::list && key.empty()) return {&type.parts[0], nullptr, place.path + "[]"};
  if (type.kind == Shape::map) return {&type.parts[0], value, place.path + ".NAME"};
  for (const FieldInfo& field : type.fields) {
    if (field.name != key) continue;
    const std::string path = place.path + (place.path.empty() ? "" : ".") + field.name;
    if (field.chosen_by.empty()) return {&field.type, value, path};
    const Value* choice = place.value == nullptr ? nullptr : place.value->find(field.chosen_by);
    for (const TypeInfo& part : field.type.parts) {
      if (choice != nullptr && part.name == choice->text) return {&part, value, path};
    }
  }
  if (type.kind != Shape::one_of) return {};
  for (const TypeInfo& part : type.parts) {
    FormatPlace found = step_into({&part, place.value, place.path}, key);
    if (found.type != nullptr) return found;
  }
  return {};
}

bool is_option_of_algorithm(std::string_view key) {
  return std::ranges::any_of(algorithms(), [&](const AlgorithmInfo& algorithm) {
    return std::ranges::count(algorithm.config.info().fields, key, &FieldInfo::name) > 0;
  });
}

}  // namespace

std::string ScenarioHints::example(std::string_view path) const {
  FormatPlace place{&scenario_format(), &document_, ""};
  std::string_view key;
  while (!path.empty() && place.type != nullptr) {
    if (path[0] == '.') path.remove_prefix(1);
    const std::size_t end = std::min(path.find_first_of(".[", 1), path.size());
    key = path.starts_with('[') ? std::string_view() : path.substr(0, end);
    path.remove_prefix(end);
    place = step_into(place, key);
  }
  if (place.type == nullptr || !is_compound(*place.type)) return {};
  for (const WrittenExample& each : written_examples) {
    if (each.path == place.path) return std::string(each.text);
  }
  // The types do not tell which texts are valid, or how many elements a list needs.
  const std::string example = example_of(*place.type);
  if (example.find("NAME") != std::string::npos || place.type->kind == Shape::list) return {};
  return (key.empty() ? "" : in_quotes(key) + ": ") + example;
}

std::string_view ScenarioHints::successor_of(std::string_view key) const {
  if (key != "gray_failures") return {};
  return R"(these are faults now, as in "faults": [)"
         R"({"at": "1s", "for": "2s", "slow_node": {"nodes": 1, "factor": 10}}, )"
         R"({"at": "4s", "for": "2s", "fail_requests": {"nodes": 1, "share": "20%"}}])";
}

std::string ScenarioHints::places_of(std::string_view key) const {
  static const std::vector<OptionRow> rows = scenario_keys();
  std::vector<std::string> places;
  for (const OptionRow& row : rows) {
    if (row.key() != key || row.path.starts_with("network.topology.")) continue;
    if (row.path == key) return "the scenario itself";
    const std::string place = row.path.substr(0, row.path.rfind('.'));
    if (std::ranges::find(places, place) == places.end()) places.push_back(place);
  }
  if (places.empty() && is_option_of_algorithm(key)) return "nodes.NAME.config";
  // A key with more places is a common word, which says little about the author's aim.
  if (places.empty() || places.size() > 2) return {};
  return places.size() == 1 ? places[0] : places[0] + " or " + places[1];
}

}  // namespace ballast
