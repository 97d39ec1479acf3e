// Reads a scenario from JSON, and writes it back with every default.
#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/parts.h"
#include "sim/base/similar_names.h"
#include "sim/protocol/area.h"
#include "sim/protocol/checking/checker.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/hints.h"
#include "sim/scenario/minimal.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/stores.h"

namespace ballast {

namespace {

constexpr Limits any_duration{1, Limits{}.max};

std::vector<std::string_view> algorithm_names() {
  std::vector<std::string_view> names;
  for (const AlgorithmInfo& info : algorithms()) names.push_back(info.name);
  std::stable_partition(names.begin(), names.end(), [](std::string_view name) {
    return area_of(find_algorithm(name)->file).empty();
  });
  return names;
}

std::vector<std::string_view> check_names() {
  std::vector<std::string_view> names;
  for (const CheckInfo& info : checks()) names.push_back(info.name);
  names.push_back(Linearizable::name);
  names.push_back(Liveness::name);
  names.push_back(QuorumLiveness::name);
  names.push_back(StableLeader::name);
  names.insert(names.end(), event_check_names.begin(), event_check_names.end());
  return names;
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
                   std::string(r.path()) +
                       " must be the same on all nodes of the group, so a variant cannot change "
                       "it; set it in nodes." +
                       group.name + ".config");
  }
  return good;
}

// A variant says what differs from the group's configuration.
bool read_variants(const Value& v, NodeGroup& group, Reader& r) {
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

// The resources of a group say what differs from those of the scenario.
template <class Spec>
void read_override(ObjectReader& object, const Spec& general, std::optional<Spec>& own, Reader& r) {
  const Value* given = object.take(Spec::name);
  if (given == nullptr || given->is(Value::Kind::null)) return;
  const Reader::Level level = r.enter(Spec::name);
  if (!read(*given, own.emplace(general), r)) object.fail();
}

// A preset has the CPU costs of a store. A balancer in front of the store has only its own.
void read_cpu(ObjectReader& object, const Scenario& s, NodeGroup& group, Reader& r) {
  if (!s.hardware.empty() && group.algorithm != nullptr &&
      group.traits(group.algorithm->config.defaults).forwarding != Forwarding::none) {
    group.cpu.emplace();
  }
  read_override(object, CpuSpec(s.cpu_of(group)), group.cpu, r);
}

constexpr std::string_view how_to_run_servers =
    R"(to run a real program, give its command as "server", as in "server": "python3 app.py")";

// Compose, Kubernetes and systemd have these keys for what a group calls "server".
constexpr std::array command_keys{"command", "cmd", "entrypoint", "exec", "run", "binary", "image"};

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
void report_unknown_algorithm(const Value& algorithm, Reader& r) {
  const std::vector<std::string_view> names = algorithm_names();
  const std::string_view starter = programs().starter_for(algorithm.text);
  const NameMatch match = best_match(algorithm.text, names);
  const bool is_command = algorithm.text.find_first_of(" /") != std::string::npos;
  const bool is_similar = match.likeness > (is_command ? Likeness::shared_words : Likeness::none);
  if (!needs_absent_part(algorithm.text).empty() || (starter.empty() && is_similar)) {
    r.unknown(algorithm.at, algorithm.text, names);
    return;
  }
  std::string sentence = formatted("{} is {}; ", r.path(), in_quotes(algorithm.text));
  if (starter.empty() && !is_command) {
    r.error(ErrorCode::unknown_name, algorithm.at,
            sentence + formatted("expected {}; {}",
                                 one_of(names) + " (`ballast list algorithms --all`)",
                                 how_to_run_servers));
    return;
  }
  sentence += formatted("that is no built-in algorithm; {}", how_to_run_servers);
  if (!starter.empty())
    sentence += formatted("; `ballast new scenario {}` writes an example", starter);
  const bool has_model = match.likeness >= Likeness::synonym;
  r.error(ErrorCode::unknown_name, algorithm.at, sentence, has_model ? match.name : "server");
}

bool read_group(std::string_view name, const Value& v, const Value& nodes, Scenario& s, Reader& r) {
  NodeGroup& group = s.groups.emplace_back();
  group.name = name;
  group.at = v.key_at;
  ObjectReader object(v, r);
  object.may_have("count", group.count, {1, max_nodes});
  const Value* algorithm = object.take("algorithm");
  if (object.take("server") != nullptr || object.take("program") != nullptr) {
    programs().read(v, nodes, object, group, r);
  } else if (algorithm == nullptr) {
    object.fail();
    report_missing_algorithm(v, object, r);
  } else {
    const Reader::Level level = r.enter("algorithm");
    if (algorithm->is(Value::Kind::string)) group.algorithm = find_algorithm(algorithm->text);
    if (group.algorithm == nullptr) {
      object.fail();
      report_unknown_algorithm(*algorithm, r);
    }
  }
  read_cpu(object, s, group, r);
  if (const Value* config = object.take("config"); group.algorithm != nullptr) {
    if (!group.config.has_value()) group.config = s.default_config(group);
    if (config != nullptr) {
      const Reader::Level level = r.enter("config");
      if (!group.algorithm->config.read(*config, group.config, r)) object.fail();
    }
  }
  if (const Value* variants = object.take("variants"); variants != nullptr) {
    const Reader::Level level = r.enter("variants");
    if (group.algorithm != nullptr && !read_variants(*variants, group, r)) object.fail();
  }
  object.may_have("members", group.members);
  object.may_have("spared", group.is_spared);
  read_override(object, s.nic, group.nic, r);
  read_override(object, s.disk, group.disk, r);
  object.may_have("clock", group.clock);
  return object.finish();
}

bool read_groups(const Value& v, Scenario& s, Reader& r) {
  bool good = true;
  const bool is_object = for_each_member(v, r, [&](std::string_view name, const Value& body) {
    good = read_group(name, body, v, s, r) && good;
  });
  if (is_object && s.groups.empty() && good) return r.wrong(v, "at least one group of nodes");
  return is_object && good;
}

bool read_detector(const Value& v, Scenario& s, Reader& r) {
  if (v.is(Value::Kind::null)) return true;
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

bool read_excepted(const Value& v, CheckSpec& check, Reader& r) {
  if (!v.is(Value::Kind::string)) return r.wrong(v, "the name of a check");
  const std::vector<std::string_view> names = check_names();
  if (std::ranges::count(names, v.text) == 0) {
    const bool is_misspelt =
        v.text.find(' ') == std::string::npos && !closest(v.text, names).empty();
    if (is_misspelt || !needs_absent_part(v.text).empty()) return r.unknown(v.at, v.text, names);
    return r.error(
        ErrorCode::unknown_name, v.at,
        formatted("no check is called {}; `ballast list checks --all` has them all, and the "
                  "top-level list \"known_failures\" takes the failures of a program",
                  in_quotes(v.text)));
  }
  if (!check.excepts(v.text)) check.except.push_back(v.text);
  return true;
}

bool read_except(const NamedBody& named, CheckSpec& check, Reader& r) {
  if (named.body == nullptr) {
    return r.error(ErrorCode::missing_key, named.name_at,
                   R"(except needs names, as in {"except": ["log_matching"]})");
  }
  if (!named.body->is(Value::Kind::array)) return read_excepted(*named.body, check, r);
  bool good = true;
  for (const Value& each : named.body->children) good = read_excepted(each, check, r) && good;
  return good;
}

// What a user asks for as a check may be a metric, as "no_lost_writes" is.
bool report_unknown_check(const NamedBody& named, const std::vector<std::string_view>& checks,
                          Reader& r) {
  std::string sentence = formatted(
      "no check is called {}; `ballast list checks --all` has them all", in_quotes(named.name));
  std::vector<std::string_view> metrics;
  for (const ServiceMetric& each : service_metrics()) metrics.push_back(each.info.name);
  const std::string_view check = closest(named.name, checks);
  const std::string_view metric = closest(named.name, metrics);
  if (check.empty() && !metric.empty())
    sentence += formatted(R"(, and "expect" can bound the metric {})", in_quotes(metric));
  return r.error(ErrorCode::unknown_name, named.name_at, sentence, check);
}

bool read_check(const Value& v, CheckSpec& check, Reader& r) {
  std::vector<std::string_view> names = check_names();
  names.push_back("except");
  const std::optional<NamedBody> named =
      read_named(v, "the name of a check, or an object with that one key", r);
  if (!named) return false;
  if (std::ranges::count(event_check_names, named->name) > 0) {
    EventCheck over_events;
    if (!read_alternative(*named, over_events, r)) return false;
    check.events.push_back(std::move(over_events));
    return true;
  }
  const Reader::Level level = r.enter(named->name);
  if (named->name == "except") return read_except(*named, check, r);
  if (named->name == Linearizable::name) {
    return read_body(*named, check.linearizable.emplace(), r);
  }
  if (named->name == Liveness::name) {
    if (check.liveness)
      return r.error(ErrorCode::duplicate, named->name_at,
                     "liveness is named twice; a run heals in one way");
    return read_body(*named, check.liveness.emplace(), r);
  }
  if (named->name == QuorumLiveness::name)
    return read_body(*named, check.quorum_liveness.emplace(), r);
  if (named->name == StableLeader::name) return read_body(*named, check.stable_leader.emplace(), r);
  const std::string name(named->name);
  if (std::ranges::count(names, name) == 0) {
    if (!needs_absent_part(named->name).empty())
      return r.unknown(named->name_at, named->name, names);
    return report_unknown_check(*named, names, r);
  }
  if (named->body != nullptr) {
    return r.error(ErrorCode::unknown_key, named->name_at,
                   "the check \"" + std::string(named->name) + "\" has no options");
  }
  if (std::ranges::count(*check.safety, name) == 0) check.safety->push_back(name);
  return true;
}

bool read_checks(const Value& v, CheckSpec& check, Reader& r) {
  if (!v.is(Value::Kind::array)) return r.wrong(v, "a list of checks");
  check.safety.emplace();
  bool good = true;
  for (std::size_t i = 0; i < v.children.size(); ++i) {
    const Reader::Level level = r.enter(i);
    good = read_check(v.children[i], check, r) && good;
  }
  for (const Value& each : v.children) {
    const std::string& name = each.children.empty() ? each.text : each.children[0].key;
    if (!check.excepts(name)) continue;
    good = r.error(ErrorCode::conflict, each.at,
                   "the check " + in_quotes(name) + " is both named and excepted");
  }
  // A list that names only whole-run checks keeps all safety checks.
  if (check.safety->empty()) check.safety.reset();
  return good;
}

// A run can violate a check, an assertion of the algorithm, or the property of a dialect.
bool is_property(const Value& expect, std::string_view name, Reader& r) {
  std::vector<std::string_view> names = check_names();
  names.push_back("assertion");
  names.push_back(Invariant::property);
  names.push_back(Linearizable::weaker);
  for (const std::string_view property : programs().properties()) names.push_back(property);
  if (std::find(names.begin(), names.end(), name) != names.end()) return true;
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

// The groups say which metrics there are, so without them only the common metrics are read.
bool read_expect(const Value& v, bool nodes_known, Scenario& s, Reader& r) {
  const Reader::Level level = r.enter("expect");
  ExpectSpec& expect = s.expect.emplace();
  ObjectReader object(v, r);
  object.may_have("verdict", expect.verdict);
  object.may_have("property", expect.property);
  if (expect.property && !is_property(v, *expect.property, r)) object.fail();
  std::vector<Metric> metrics = nodes_known ? nameable_metrics(s) : nameable_metrics(Scenario{});
  for (const Value& member : v.children) {
    if (const auto metric = find_metric(member.key, metrics)) add_metrics(metrics, {&*metric, 1});
  }
  for (const Metric& each : metrics) {
    const Value* bound = object.take(each.name);
    if (bound == nullptr || bound->is(Value::Kind::null)) continue;
    if (!read_bound(*bound, each, expect, r)) object.fail();
    s.asked_metrics.push_back(each);
  }
  return nodes_known && object.finish();
}

// The preset comes first, so that the other keys say what differs from it.
void read_resources(ObjectReader& object, Scenario& s, Reader& r) {
  if (const Value* hardware = object.take("hardware")) {
    const Reader::Level level = r.enter("hardware");
    if (!read_hardware(*hardware, s, r)) object.fail();
  }
  object.may_have("cpu", s.cpu);
  object.may_have("nic", s.nic);
  object.may_have("disk", s.disk);
}

void read_network(ObjectReader& object, bool nodes_known, Scenario& s) {
  object.may_have("network", s.network);
  if (!nodes_known || s.network.transport) return;
  const auto uses_tcp = [](const NodeGroup& group) { return group.traits().uses_tcp; };
  if (!s.hardware.empty() || std::ranges::any_of(s.groups, uses_tcp))
    s.network.transport = Transport::tcp;
}

// Returns the custom operations that the workload may name: those that some group serves. A
// program that has not started may serve any.
std::vector<Operation> nameable_custom_operations(const Value& workload, const Scenario& s) {
  std::vector<Operation> all;
  bool has_unknown_group = false;
  for (const NodeGroup& group : s.groups) {
    has_unknown_group |= group.algorithm == nullptr || is_unstarted(group);
    if (group.algorithm != nullptr)
      std::ranges::copy(group.algorithm->operations, std::back_inserter(all));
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

void read_workload(ObjectReader& object, Scenario& s, Reader& r) {
  const Value* given = object.take("workload");
  if (given == nullptr || given->is(Value::Kind::null)) return;
  Workload workload;
  for (const Operation each : nameable_custom_operations(*given, s))
    workload.operations.custom[each] = 0;
  const Reader::Level level = r.enter("workload");
  if (!read(*given, workload, r)) return object.fail();
  s.workload = std::move(workload);
}

// Keeps the readable faults even if others have errors, so that cross-validation covers them.
bool read_faults(const Value& v, std::vector<Fault>& faults, Reader& r) {
  if (!v.is(Value::Kind::array)) return r.wrong(v, "a list of faults");
  bool good = true;
  for (std::size_t i = 0; i < v.children.size(); ++i) {
    const Reader::Level level = r.enter(i);
    Fault fault;
    if (read(v.children[i], fault, r)) {
      faults.push_back(std::move(fault));
    } else {
      good = false;
    }
  }
  return good;
}

void read_checks_and_known_failures(ObjectReader& object, Scenario& s, Reader& r) {
  if (const Value* check = object.take("check")) {
    const Reader::Level level = r.enter("check");
    if (!read_checks(*check, s.check, r)) object.fail();
  }
  const Value* given = object.take("known_failures");
  if (given == nullptr) return;
  const Reader::Level level = r.enter("known_failures");
  if (!programs().read_known_failures(*given, s, r)) object.fail();
  const auto is_built_in = [](const NodeGroup& group) { return !group.program; };
  if (!given->children.empty() && std::ranges::all_of(s.groups, is_built_in))
    s.notes.push_back(no_effect_note("known_failures", "no group runs a program or a server"));
}

// Unless the file says otherwise, the workload begins when the real servers are ready.
bool await_servers(const Value& file, Scenario& s, Reader& r) {
  const std::optional<Duration> ready = programs().await_servers(s, r);
  if (!ready || !s.workload || s.workload->script ||
      file.find("workload")->find("start") != nullptr)
    return ready.has_value();
  s.workload->start = *ready;
  return *ready < s.duration ||
         r.error(ErrorCode::conflict, file.at,
                 formatted("the servers are ready only after {}; raise the duration", *ready));
}

// Unless the file says otherwise, the clients do not retry if their requests can reach a product
// whose own client does not.
void default_to_product_clients(const Value& file, Scenario& s) {
  if (!s.workload || file.find("workload")->find("retry_after") != nullptr) return;
  for (const NodeGroup* group : s.reached_from(s.workload_target())) {
    if (!group->traits().has_retrying_clients) s.workload->retry_after.reset();
  }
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

std::optional<Scenario> read_scenario(const Value& value, Problems& problems, std::string_view file,
                                      const Value* earlier_trial) {
  Scenario s;
  s.name = default_name(file);
  const ScenarioHints hints(value);
  Reader r(problems, "scenario", &hints);
  ObjectReader object(value, r);
  object.take("$schema");
  object.may_have("name", s.name);
  object.may_have("description", s.description);
  object.may_have("caveats", s.caveats);
  object.may_have("seed", s.seed);
  object.may_have("duration", s.duration, any_duration);
  object.may_have("until", s.until, any_duration);
  object.may_have("ties", s.ties);
  read_resources(object, s, r);
  bool nodes_known = false;
  const Value* nodes = object.take("nodes");
  if (nodes == nullptr) {
    object.missing("nodes");
  } else {
    const Reader::Level level = r.enter("nodes");
    nodes_known = read_groups(*nodes, s, r);
    if (!nodes_known) object.fail();
  }
  if (const Value* detector = object.take("failure_detector")) {
    const Reader::Level level = r.enter("failure_detector");
    if (!read_detector(*detector, s, r)) object.fail();
  }
  read_network(object, nodes_known, s);
  object.may_have("clock", s.clock);
  read_workload(object, s, r);
  if (s.workload && value.find("duration") == nullptr)
    s.duration = std::max(s.duration, end_of_recording(*s.workload));
  if (const Value* faults = object.take("faults")) {
    const Reader::Level level = r.enter("faults");
    if (!read_faults(*faults, s.faults, r)) object.fail();
  }
  object.may_have("has_random_faults", s.has_random_faults);
  object.may_have("has_fixed_keys", s.has_fixed_keys);
  read_checks_and_known_failures(object, s, r);
  const Value* expect = object.take("expect");
  if (expect != nullptr && !expect->is(Value::Kind::null) &&
      !read_expect(*expect, nodes_known, s, r))
    object.fail();
  object.may_have("statistics", s.statistics);
  object.may_have("budget", s.budget);
  if (s.statistics && !s.workload && value.find("workload") == nullptr) {
    object.fail();
    r.error(ErrorCode::conflict, value.find("statistics")->key_at,
            "statistics measure client operations, but there is no workload");
  }
  const bool readable = object.finish();
  // Cross-validation needs the node groups.
  if (!nodes_known) return std::nullopt;
  const Places places = places_in(value, s);
  if (!cross_validate(s, places, r) || !readable) return std::nullopt;
  default_to_product_clients(value, s);
  if (const std::string problem = apply_load(s); !problem.empty()) {
    r.error(ErrorCode::conflict, places.workload, problem);
    return std::nullopt;
  }
  if (!s.check.safety && !s.check.linearizable) s.check.linearizable = usual_linearizable(s);
  if (earlier_trial != nullptr) programs().recall_trial(s, *earlier_trial);
  const bool needs_trial = earlier_trial == nullptr && !s.all_have(Ability::instant_start);
  if (needs_trial && !await_servers(value, s, r)) return std::nullopt;
  if (problems.empty()) find_notes(s);  // Notes build the network, whose file may have had errors.
  return s;
}

// --- Writing -------------------------------------------------------------------------------------

void write_json(JsonWriter& w, const ExpectSpec& expect) {
  w.begin_object().member("verdict", name_of(expect.verdict)).key("property");
  write_json(w, expect.property);
  for (const Requirement& each : expect.bounds)
    w.member(each.metric.name, std::string_view(bound_text(each)));
  w.end_object();
}

namespace {

template <class T>
void write_member(JsonWriter& w, std::string_view key, const T& v) {
  w.key(key);
  write_json(w, v);
}

void write_group(JsonWriter& w, const NodeGroup& group) {
  w.key(group.name).begin_object();
  w.member("count", group.count);
  write_algorithm(w, group);
  w.key("config");
  group.algorithm->config.write(w, group.config);
  if (!group.variants.empty()) {
    w.key("variants").begin_array();
    for (const NodeVariant& variant : group.variants) {
      w.begin_object().key("nodes");
      write_json(w, variant.nodes);
      w.key("config");
      group.algorithm->config.write(w, variant.config);
      w.end_object();
    }
    w.end_array();
  }
  w.key("members");
  write_json(w, group.members);
  if (group.is_spared) w.member("spared", true);
  if (group.cpu) write_member(w, "cpu", *group.cpu);
  if (group.nic) write_member(w, "nic", *group.nic);
  if (group.disk) write_member(w, "disk", *group.disk);
  if (group.clock) write_member(w, "clock", *group.clock);
  w.end_object();
}

template <class T>
void write_named(JsonWriter& w, const T& v) {
  w.begin_object().key(T::name);
  write_json(w, v);
  w.end_object();
}

void write_checks(JsonWriter& w, const CheckSpec& check) {
  w.key("check").begin_array();
  if (check.safety) {
    for (const std::string& name : *check.safety) w.value(std::string_view(name));
  } else {
    for (const CheckInfo& info : checks()) {
      if (!check.excepts(info.name)) w.value(info.name);
    }
  }
  if (!check.except.empty()) {
    write_json(w.begin_object().key("except"), check.except);
    w.end_object();
  }
  if (check.linearizable) write_named(w, *check.linearizable);
  if (check.liveness) write_named(w, *check.liveness);
  if (check.quorum_liveness) write_named(w, *check.quorum_liveness);
  if (check.stable_leader) write_named(w, *check.stable_leader);
  for (const EventCheck& each : check.events) write_json(w, each);
  w.end_array();
}

}  // namespace

std::string resolved_json(const Scenario& scenario) {
  const Scenario s = with_client_names(scenario);
  std::string out;
  JsonWriter w(out, JsonWriter::Style::indented);
  w.begin_object();
  w.member("name", std::string_view(s.name));
  w.member("description", std::string_view(s.description));
  if (!s.caveats.empty()) write_json(w.key("caveats"), s.caveats);
  w.member("seed", s.seed);
  write_member(w, "duration", s.duration);
  if (s.until) write_member(w, "until", *s.until);
  write_member(w, "ties", s.ties);
  w.key("nodes").begin_object();
  for (const NodeGroup& group : s.groups) write_group(w, group);
  w.end_object();
  if (s.detector.algorithm != nullptr) {
    w.key("failure_detector").begin_object().key(s.detector.algorithm->name);
    s.detector.algorithm->config.write(w, s.detector.config);
    w.end_object();
  }
  write_member(w, "network", s.network);
  write_member(w, "cpu", s.cpu);
  write_member(w, "nic", s.nic);
  write_member(w, "disk", s.disk);
  write_member(w, "clock", s.clock);
  if (s.workload) write_member(w, "workload", *s.workload);
  write_member(w, "faults", s.faults);
  if (s.has_random_faults) w.member("has_random_faults", true);
  if (s.has_fixed_keys) w.member("has_fixed_keys", true);
  write_checks(w, s.check);
  if (!s.known_failures.empty()) write_member(w, "known_failures", s.known_failures);
  if (s.expect) write_member(w, "expect", *s.expect);
  if (s.statistics) write_member(w, "statistics", *s.statistics);
  write_member(w, "budget", s.budget);
  w.end_object();
  out += '\n';
  return out;
}

}  // namespace ballast
