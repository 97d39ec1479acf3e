// Reads, writes and describes a scenario: the codecs of Scenario::fields.
#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/defaults.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/hints.h"
#include "sim/scenario/minimal.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

// A run can violate a check, an assertion of the algorithm, or the property of a dialect.
bool is_property(const Value& expect, std::string_view name, Reader& r) {
  std::vector<std::string_view> names = check_names();
  names.insert(names.end(), {assertion_property, Invariant::property, Linearizable::weaker});
  names.append_range(programs().properties());
  if (std::ranges::contains(names, name)) return true;
  const Reader::Level member = r.enter("property");
  const Value* property = expect.find("property");
  return r.unknown(property != nullptr ? property->at : expect.at, name, names);
}

bool read_bound(const Value& v, const Metric& metric, ExpectSpec& expect, Reader& r) {
  const Reader::Level level = r.enter(metric.name);
  const std::optional<Requirement> bound = parse_requirement(metric, v.text);
  // Only a count is likely to equal its bound. Anything else would be missed in every run.
  if (!bound || (bound->relation == Relation::exactly && bound->bound != 0 &&
                 metric.unit != MetricUnit::count && metric.unit != MetricUnit::share)) {
    return r.wrong(v,
                   (metric.unit == MetricUnit::count ? "a whole number, alone or"
                                                     : std::string(bound_form(metric.unit)) + ",") +
                       " after <, <=, > or >=");
  }
  expect.bounds.push_back(*bound);
  return true;
}

// Returns the custom operations that the workload may name: those that some group serves. A
// program that has not started may serve any.
std::vector<Operation> nameable_custom_operations(const Value& workload, const Scenario& s) {
  std::vector<Operation> all;
  bool has_unknown_group = false;
  for (const NodeGroup& group : s.groups) {
    has_unknown_group |= group.algorithm == nullptr || is_unstarted(group);
    if (group.algorithm != nullptr) all.append_range(group.algorithm->operations);
  }
  if (const Value* mix = workload.find("operations"); mix != nullptr && has_unknown_group) {
    Problems ignored;
    Reader lenient(ignored, "operations");
    for (const Value& each : mix->children)
      read(Value{.kind = Value::Kind::string, .text = each.key}, all.emplace_back(), lenient);
  }
  std::erase_if(all, [](Operation each) { return !is_custom(each); });
  return all;
}

Places places_in(const Value& scenario, const Scenario& read) {
  const auto position = [&](std::string_view key) {
    const Value* member = scenario.find(key);
    return member == nullptr ? scenario.at : member->key_at;
  };
  const Value* workload = scenario.find("workload");
  return {position("workload"), position("network"), position("check"),
          workload != nullptr && !workload->is(Value::Kind::null) && !read.workload};
}

// A scenario without a name has that of its file.
std::string default_name(std::string_view file) {
  file.remove_prefix(file.rfind('/') + 1);
  return utf8(file.substr(0, file.rfind(".json")));
}

}  // namespace

struct ScenarioFormat::NodesCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    bool good = true;
    const bool is_object = for_each_member(v, in.r, [&](std::string_view, const Value& body) {
      good = read_group(body, v, s, s.groups.emplace_back(), in.r) && good;
    });
    if (is_object && s.groups.empty()) in.r.wrong(v, "at least one group of nodes");
    in.are_groups_known = good && !s.groups.empty();
    return in.are_groups_known;
  }
  static void write(JsonWriter& w, const Scenario& s) {
    w.key("nodes").begin_object();
    for (const NodeGroup& group : s.groups) write_json(w.key(group.name), group);
    w.end_object();
  }
  static FieldInfo describe() {
    TypeInfo group = type_info<NodeGroup>();
    group.fields.append_range(programs().fields());
    return {.type = TypeInfo::map_of(std::move(group))};
  }
};

struct ScenarioFormat::DetectorCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    if (v.is(Value::Kind::null)) return true;
    Reader& r = in.r;
    const std::optional<NamedBody> named =
        read_named(v, "the name of a failure detector, or an object with that one key", r);
    if (!named) return false;
    const AlgorithmInfo* algorithm = find_algorithm(named->name);
    if (algorithm == nullptr || !algorithm->detects) {
      std::vector<std::string_view> names;
      for (const AlgorithmInfo& info : algorithms()) {
        if (info.detects) names.push_back(info.name);
      }
      return r.unknown(named->name_at, named->name, names);
    }
    bool good = true;
    for (const NodeGroup& group : s.groups) {
      if (group.algorithm == nullptr || !group.algorithm->detects) continue;
      good = r.error(ErrorCode::conflict, named->name_at,
                     "nodes." + group.name +
                         " already runs a failure detector; remove failure_detector or that group");
    }
    s.detector = {algorithm, algorithm->config.defaults};
    const Reader::Level level = r.enter(named->name);
    return algorithm->config.read_body(*named, s.detector.config, r) && good;
  }
  static void write(JsonWriter& w, const Scenario& s) {
    w.key("failure_detector").begin_object().key(s.detector.algorithm->name);
    s.detector.algorithm->config.write(w, s.detector.config);
    w.end_object();
  }
  static FieldInfo describe() {
    std::vector<TypeInfo> forms;
    for (const AlgorithmInfo& info : algorithms()) {
      if (!info.detects) continue;
      TypeInfo options = info.config.info();
      options.name = info.name;
      forms.push_back(TypeInfo::named(std::move(options)));
    }
    FieldInfo info{.type = TypeInfo::one_of(std::move(forms))};
    info.type.may_be_null = true;
    return info;
  }
};

// Gives the scenario the settings of a preset.
struct ScenarioFormat::HardwareCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    const std::vector<std::string_view> names = hardware_names();
    std::size_t index = 0;
    if (!read_word(v, index, in.r, names)) return false;
    const Hardware hardware = hardware_named(names[index]);
    s.hardware = names[index];
    s.cpu = hardware.cpu;
    s.nic = hardware.nic;
    s.disk = hardware.disk;
    s.network.latency = hardware.latency;
    return true;
  }
  static FieldInfo describe() { return {.type = TypeInfo::word(hardware_names())}; }
};

struct ScenarioFormat::WorkloadCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    if (v.is(Value::Kind::null)) return true;
    Workload workload;
    for (const Operation each : nameable_custom_operations(v, s))
      workload.operations.custom[each] = 0;
    if (!ballast::read(v, workload, in.r)) return false;
    s.workload = std::move(workload);
    return true;
  }
};

// Keeps the readable faults even if others have errors, so that cross-validation covers them.
struct ScenarioFormat::FaultsCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    if (!v.is(Value::Kind::array)) return in.r.wrong(v, "a list of faults");
    for (std::size_t i = 0; i < v.children.size(); ++i) {
      const Reader::Level level = in.r.enter(i);
      if (!ballast::read(v.children[i], s.faults.emplace_back(), in.r)) s.faults.pop_back();
    }
    return s.faults.size() == v.children.size();
  }
};

struct ScenarioFormat::KnownFailuresCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    const auto is_built_in = [](const NodeGroup& group) { return !group.program; };
    if (!v.children.empty() && std::ranges::all_of(s.groups, is_built_in))
      s.notes.push_back(no_effect_note("known_failures", "no group runs a program or a server"));
    return programs().read_known_failures(v, s, in.r);
  }
  static FieldInfo describe() {
    return {.type = type_info<std::vector<std::string>>(), .default_json = "[]"};
  }
};

// The groups say which metrics there are, so without them only the common metrics are read.
struct ScenarioFormat::ExpectCodec {
  static bool read(const Value& v, Scenario& s, KeyContext& in) {
    if (v.is(Value::Kind::null)) return true;
    ExpectSpec& expect = s.expect.emplace();
    ObjectReader object(v, in.r);
    for_each_field(expect,
                   [&](const FieldSpec& key, auto& out) { object.may_have(key.name, out); });
    if (expect.property && !expect.assertion() && !is_property(v, *expect.property, in.r))
      object.fail();
    const Scenario without_groups;
    const Scenario& owner = in.are_groups_known ? s : without_groups;
    std::vector<Metric> metrics = nameable_metrics(owner);
    for (const Value& member : v.children) {
      const NamedMetric named = find_metric(member.key, owner);
      if (named.metric) add_metrics(metrics, {&*named.metric, 1});
      if (named.problem.empty() || object.take(member.key)->is(Value::Kind::null)) continue;
      if (in.are_groups_known) in.r.error(named.code, member.key_at, named.problem);
      object.fail();
    }
    for (const Metric& each : metrics) {
      const Value* bound = object.take(each.name);
      if (bound == nullptr || bound->is(Value::Kind::null)) continue;
      if (!read_bound(*bound, each, expect, in.r)) object.fail();
      add_asked_metric(s.asked_metrics, each);
    }
    return in.are_groups_known && object.finish();
  }
};

std::optional<std::string_view> ExpectSpec::assertion() const {
  constexpr std::string_view prefix = "assertion: ";
  if (!property || !property->starts_with(prefix)) return std::nullopt;
  return std::string_view(*property).substr(prefix.size());
}

void write_json(JsonWriter& w, const ExpectSpec& expect) {
  w.begin_object().member("verdict", name_of(expect.verdict)).key("property");
  write_json(w, expect.property);
  for (const Requirement& each : expect.bounds)
    w.member(each.metric.name, std::string_view(bound_text(each)));
  w.end_object();
}

TypeInfo make_type_info(Type<ExpectSpec>, const Limits&) {
  TypeInfo info = object_info(ExpectSpec{}, ExpectSpec::fields);
  info.parts = {TypeInfo{}};  // Any further key is a bound.
  return info;
}

std::optional<Scenario> read_scenario(const Value& value, Problems& problems, std::string_view file,
                                      const Value* earlier_trial) {
  Scenario s;
  s.name = default_name(file);
  const ScenarioHints hints(value);
  Reader r(problems, "scenario", &hints);
  ObjectReader object(value, r);
  KeyContext in{value, object, r, s};
  read_keys(s, in);
  if (s.statistics && value.find("workload") == nullptr) {
    object.fail();
    r.error(ErrorCode::conflict, value.find("statistics")->key_at,
            "statistics measure client operations, but there is no workload");
  }
  const bool readable = object.finish();
  if (!in.are_groups_known) return std::nullopt;
  derive_early_defaults(value, s);
  const Places places = places_in(value, s);
  if (!check_default_target(s, places, r) || !cross_validate(s, places, r) || !readable ||
      !derive_late_defaults(value, s, earlier_trial, r))
    return std::nullopt;
  if (problems.empty()) find_notes(s);  // Notes build the network, whose file may have had errors.
  return s;
}

void write_json(JsonWriter& w, const Scenario& scenario) { write_keys(w, scenario); }

std::string resolved_json(const Scenario& scenario) {
  return to_json(with_client_names(scenario), JsonWriter::Style::indented) + '\n';
}

TypeInfo scenario_info() {
  return TypeInfo::object("scenario",
                          "An experiment: nodes, algorithms, network, workload, faults and checks.",
                          key_infos<Scenario>("Further keys"));
}

}  // namespace ballast
