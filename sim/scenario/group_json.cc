// Reads, writes and describes a group of nodes: the codecs of NodeGroup::fields.
#include <algorithm>
#include <utility>

#include "sim/base/parts.h"
#include "sim/base/similar_names.h"
#include "sim/protocol/area.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

std::vector<std::string_view> algorithm_names() {
  std::vector<std::string_view> names;
  for (const AlgorithmInfo& info : algorithms()) names.push_back(info.name);
  std::stable_partition(names.begin(), names.end(), [](std::string_view name) {
    return area_of(find_algorithm(name)->file).empty();
  });
  return names;
}

constexpr std::string_view how_to_run_servers =
    R"(to run a real program, give its command as "server", as in "server": "python3 app.py")";

// Compose, Kubernetes and systemd have these keys for what a group calls "server".
constexpr std::array command_keys{"command", "cmd", "entrypoint", "exec", "run", "binary"};

void report_missing_algorithm(const Value& group, ObjectReader& object, Reader& r) {
  if (!group.is(Value::Kind::object)) return;
  for (const char* key : command_keys) {
    if (group.find(key) == nullptr) continue;
    r.error(ErrorCode::unknown_key, object.take(key)->key_at,
            formatted("unknown key {} in {}; {}", in_quotes(key), r.path(), how_to_run_servers),
            "server");
    // The keys that go with "server" are then no further mistakes.
    for (const FieldInfo& field : programs().fields()) {
      if (const Value* member = group.find(field.name)) object.take(member->key);
    }
    return;
  }
  r.error(ErrorCode::missing_key, group.at,
          formatted("missing key \"algorithm\" in {}; a plain server behind a balancer is an "
                    "\"endpoint\", and `ballast list algorithms --all` has the others; {}",
                    r.path(), how_to_run_servers));
}

// A name that is no typing error and no synonym is probably that of a product, or a command.
bool report_unknown_algorithm(const Value& algorithm, Reader& r) {
  const std::vector<std::string_view> names = algorithm_names();
  const std::string_view starter = programs().starter_for(algorithm.text);
  const NameMatch match = best_match(algorithm.text, names);
  const bool is_command = algorithm.text.find_first_of(" /") != std::string::npos;
  const bool is_similar = match.likeness > (is_command ? Likeness::shared_words : Likeness::none);
  if (!needs_absent_part(algorithm.text).empty() || (starter.empty() && is_similar))
    return r.unknown(algorithm.at, algorithm.text, names);
  std::string sentence = formatted("{} is {}; ", r.path(), in_quotes(algorithm.text));
  if (starter.empty() && !is_command) {
    sentence += formatted("expected {} (`ballast list algorithms --all`); {}", one_of(names),
                          how_to_run_servers);
    return r.error(ErrorCode::unknown_name, algorithm.at, sentence);
  }
  sentence += formatted("that is no built-in algorithm; {}", how_to_run_servers);
  if (!starter.empty())
    sentence += formatted("; `ballast new scenario {}` writes an example", starter);
  const bool has_model = match.likeness >= Likeness::synonym;
  return r.error(ErrorCode::unknown_name, algorithm.at, sentence,
                 has_model ? match.name : "server");
}

// Reports each option that the whole group must share, and that the JSON of a variant changes.
bool keeps_group_wide_options(const Value& v, const NodeVariant& variant, const NodeGroup& group,
                              Reader& r) {
  bool good = true;
  for (const FieldSpec* field : group.algorithm->config.changed(variant.config, group.config)) {
    if (!field->is_group_wide) continue;
    const Value* member = v.find(field->name);
    const Reader::Level level = r.enter(field->name);
    good = r.error(ErrorCode::conflict, member != nullptr ? member->key_at : v.at,
                   formatted("{} must be the same on all nodes of the group, so a variant cannot "
                             "change it; set it in nodes.{}.config",
                             r.path(), group.name));
  }
  return good;
}

// The options of each algorithm, under its name.
std::vector<TypeInfo> config_infos() {
  std::vector<TypeInfo> infos;
  for (const AlgorithmInfo& each : algorithms())
    infos.emplace_back(each.config.info()).name = each.name;
  return infos;
}

}  // namespace

// A program takes the place of the algorithm, and brings keys of its own.
struct NodeGroup::AlgorithmCodec {
  static void prepare(NodeGroup& group, KeyContext& in) {
    if (in.object.take("server") != nullptr || in.object.take("program") != nullptr ||
        in.object.take("image") != nullptr) {
      programs().read(in.parent, *in.nodes, in.object, group, in.r);
    } else if (in.parent.find("algorithm") == nullptr) {
      in.object.fail();
      report_missing_algorithm(in.parent, in.object, in.r);
    }
  }
  static bool read(const Value& v, NodeGroup& group, KeyContext& in) {
    if (command_of(in.parent) != nullptr) return true;  // Programs::read() reports the conflict.
    if (v.is(Value::Kind::string)) group.algorithm = find_algorithm(v.text);
    return group.algorithm != nullptr || report_unknown_algorithm(v, in.r);
  }
  static void write(JsonWriter& w, const NodeGroup& group) {
    if (group.program) return programs().write(w, group);
    w.member("algorithm", group.algorithm->name);
  }
  static FieldInfo describe() {
    std::vector<std::string_view> names;
    for (const AlgorithmInfo& each : algorithms()) names.push_back(each.name);
    return {.type = TypeInfo::word(names)};
  }
};

struct NodeGroup::ConfigCodec {
  static void prepare(NodeGroup& group, KeyContext& in) {
    if (group.algorithm != nullptr && !group.config.has_value())
      group.config = in.scenario.default_config(group);
  }
  static bool read(const Value& v, NodeGroup& group, KeyContext& in) {
    return group.algorithm == nullptr || group.algorithm->config.read(v, group.config, in.r);
  }
  static void write(JsonWriter& w, const NodeGroup& group) {
    group.algorithm->config.write(w.key("config"), group.config);
  }
  static FieldInfo describe() {
    return {.type = TypeInfo::one_of(config_infos()), .chosen_by = "algorithm"};
  }
};

// A variant says what differs from the group's configuration.
struct NodeGroup::VariantsCodec {
  static bool read(const Value& v, NodeGroup& group, KeyContext& in) {
    if (group.algorithm == nullptr) return true;
    Reader& r = in.r;
    if (!v.is(Value::Kind::array)) return r.wrong(v, "a list of variants");
    bool good = true;
    for (std::size_t i = 0; i < v.children.size(); ++i) {
      const Reader::Level element = r.enter(i);
      NodeVariant& variant = group.variants.emplace_back();
      variant.config = group.config;
      ObjectReader object(v.children[i], r);
      object.must_have("nodes", variant.nodes);
      if (const Value* config = object.take("config")) {
        const Reader::Level level = r.enter("config");
        if (!group.algorithm->config.read(*config, variant.config, r) ||
            !keeps_group_wide_options(*config, variant, group, r)) {
          object.fail();
        }
      } else {
        object.missing("config");
      }
      good = object.finish() && good;
    }
    return good;
  }
  static void write(JsonWriter& w, const NodeGroup& group) {
    w.key("variants").begin_array();
    for (const NodeVariant& variant : group.variants) {
      write_json(w.begin_object().key("nodes"), variant.nodes);
      group.algorithm->config.write(w.key("config"), variant.config);
      w.end_object();
    }
    w.end_array();
  }
  static FieldInfo describe() {
    std::vector<TypeInfo> changes = config_infos();
    changes.push_back(TypeInfo::map_of({}));  // A program takes any options.
    return {.type = TypeInfo::list_of(TypeInfo::object(
                "variant", "Nodes of the group whose options differ.",
                {FieldInfo::required("nodes", type_info<Selector>(), "The nodes, by number."),
                 FieldInfo::required("config", TypeInfo::one_of(std::move(changes)),
                                     "The options that differ from those of the group.")}))};
  }
};

// The resources of a group say what differs from those of the scenario.
template <auto Own, auto General>
struct ResourceCodec {
  static bool read(const Value& v, NodeGroup& group, KeyContext& in) {
    if (v.is(Value::Kind::null)) return true;
    if (!(group.*Own)) group.*Own = in.scenario.*General;
    return ballast::read(v, *(group.*Own), in.r);
  }
};

struct NodeGroup::CpuCodec : ResourceCodec<&NodeGroup::cpu, &Scenario::cpu> {
  // A preset has the CPU costs of a store. A balancer in front of the store has only its own.
  static void prepare(NodeGroup& group, KeyContext& in) {
    if (!in.scenario.hardware.empty() && group.algorithm != nullptr &&
        group.traits(group.algorithm->config.defaults).forwarding != Forwarding::none) {
      group.cpu.emplace();
    }
  }
};
struct NodeGroup::NicCodec : ResourceCodec<&NodeGroup::nic, &Scenario::nic> {};
struct NodeGroup::DiskCodec : ResourceCodec<&NodeGroup::disk, &Scenario::disk> {};

bool read_group(const Value& v, const Value& nodes, const Scenario& scenario, NodeGroup& group,
                Reader& r) {
  group.name = v.key;
  group.at = v.key_at;
  ObjectReader object(v, r);
  KeyContext in{v, object, r, scenario, &nodes};
  read_keys(group, in);
  return object.finish();
}

void write_json(JsonWriter& w, const NodeGroup& group) { write_keys(w, group); }

TypeInfo make_type_info(Type<NodeGroup>, const Limits&) {
  return TypeInfo::object("group", "Nodes that run the same algorithm.", key_infos<NodeGroup>());
}

}  // namespace ballast
