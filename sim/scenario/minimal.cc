#include "sim/scenario/minimal.h"

#include <algorithm>
#include <utility>

#include "sim/base/difference.h"
#include "sim/base/escape.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/defaults.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// --- The defaults that the brief form leaves out -------------------------------------------------

// Gives the type of a scenario or a group the defaults of `usual`, and requires the keys that the
// brief form keeps.
template <class S>
TypeInfo with_defaults(TypeInfo type, const S& usual) {
  set_defaults(type, json_tree(usual));
  S::fields.each([&](const auto& key) {
    if (key.rules.written != KeyWritten::when_resolved)
      find_field(type, key.name)->is_required = true;
  });
  return type;
}

// Returns the type of a group with these options, for itself and for its variants.
TypeInfo with_options(TypeInfo group, const TypeInfo& options, const Value& of_variants) {
  find_field(group, "config")->type = options;
  TypeInfo& variant = find_field(group, "variants")->type.parts[0];
  set_defaults(find_field(variant, "config")->type = options, of_variants);
  return group;
}

// Returns the type of this one group, whose defaults depend on its algorithm and on the scenario.
TypeInfo format_of(const NodeGroup& group, const Scenario& s) {
  static const TypeInfo any_group = with_options(type_info<NodeGroup>(), {}, {});
  TypeInfo type =
      with_options(any_group, group.algorithm->config.info(), *json_tree(group).find("config"));
  NodeGroup usual;
  usual.algorithm = group.algorithm;
  usual.config = s.default_config(group);
  usual.members = {group.name};
  usual.cpu = s.cpu;
  usual.nic = s.nic;
  usual.disk = s.disk;
  return with_defaults(std::move(type), usual);
}

// The number of a message is shown even if it is the first.
TypeInfo format_of_message() {
  TypeInfo type = type_info<MessageSpec>();
  find_field(type, "nth")->is_required = true;
  return type;
}

TypeInfo format_without_groups() {
  TypeInfo type = scenario_info();
  find_field(type, "nodes")->type = TypeInfo::of(TypeInfo::Kind::object);
  find_field(find_field(type, "network")->type, "messages")->type.parts = {format_of_message()};
  return type;
}

TypeInfo format_of(const Scenario& s) {
  static const TypeInfo any_scenario = format_without_groups();
  Scenario usual;
  usual.check.safety.emplace();
  if (s.workload) usual.workload = default_workload(s);
  TypeInfo type = with_defaults(any_scenario, usual);
  // The written options may no longer name the product, so neither default is safe.
  if (s.workload && reaches_product_without_retries(s))
    find_field(find_field(type, "workload")->type, "retry_after")->is_required = true;
  if (s.workload && needs_for_metrics(s, MetricNeeds::final_reads))
    find_field(find_field(type, "workload")->type, "final_reads")->is_required = true;
  TypeInfo& nodes = find_field(type, "nodes")->type;
  for (const NodeGroup& group : s.groups)
    nodes.fields.push_back(FieldInfo::required(group.name, format_of(group, s), ""));
  return type;
}

// The default checks apply only if the file names no safety check.
CheckSpec checks_to_name(const Scenario& s) {
  CheckSpec check = s.check;
  if (check.selects_safety_checks()) return check;
  const std::optional<Linearizable> usual = usual_linearizable(s);
  if (usual && !check.linearizable) return check;  // An `except` would say more than the list.
  check.safety.emplace();
  if (to_json(check.linearizable) == to_json(usual)) check.linearizable.reset();
  return check;
}

// The default weights apply only if the file gives none.
bool has_default_operations(const Scenario& s) {
  if (s.client_count() == 0 || s.workload->write_once) return false;
  const NodeGroup& server = *s.serving_groups(s.workload_target()).front();
  return !is_unstarted(server) &&
         s.workload->operations.weights() == served_operations(server).weights();
}

// --- The layout ----------------------------------------------------------------------------------

// Whether the value at this path is one of the long collections, or an object that has one.
bool has_lines(const Value& v, const std::string& path) {
  const auto is_here = [&](std::string_view each) {
    return each == path || (each.starts_with(path + ".") && v.find(each.substr(path.size() + 1)));
  };
  return std::ranges::any_of(std::array{"scenario.nodes", "scenario.faults",
                                        "scenario.network.messages", "scenario.workload.script"},
                             is_here);
}

// Puts all other values on one line, as in { "a": 1, "b": [2, 3] }.
std::string laid_out(const Value& v, const std::string& path, const std::string& indent = "\n") {
  if (v.children.empty()) return to_json(v);
  const bool is_list = v.is(Value::Kind::array);
  std::vector<std::string> items;
  for (const Value& each : v.children) {
    items.push_back((is_list ? "" : to_json(each.key) + ": ") +
                    laid_out(each, path + "." + each.key, indent + "  "));
  }
  if (!has_lines(v, path)) return is_list ? "[" + joined(items) + "]" : "{ " + joined(items) + " }";
  const std::string lines = indent + "  " + joined(items, "," + indent + "  ") + indent;
  return is_list ? "[" + lines + "]" : "{" + lines + "}";
}

template <class T>
std::string brief_json(const T& v, const TypeInfo& type) {
  Value whole = json_tree(v);
  shorten(whole, type);
  if (Value* workload = whole.find("workload")) {
    // The settings would be hard to find below a long script.
    const auto is_setting = [](const Value& each) { return each.key != "script"; };
    std::stable_partition(workload->children.begin(), workload->children.end(), is_setting);
  }
  return laid_out(whole, type.name);
}

// --- Names of nodes ------------------------------------------------------------------------------

// Replaces the node numbers of clients by their names, such as "c1".
void name_clients(Selector& selector, std::uint32_t servers) {
  for (Selector::Part& part : selector.parts) {
    if (part.node.value <= servers) continue;
    part.group = node_id_text(part.node, servers);
    part.node = {};
  }
}

// Replaces the nodes of the group by its name, if the selector lists them all.
void name_group(Selector& selector, const Group& group) {
  const auto is_member = [&](const Selector::Part& part) {
    return std::binary_search(group.nodes.begin(), group.nodes.end(), part.node);
  };
  std::vector<Selector::Part>& parts = selector.parts;
  const auto listed = std::ranges::count_if(parts, is_member);
  if (listed == 0 || listed != std::ssize(group.nodes)) return;
  *std::find_if(parts.begin(), parts.end(), is_member) = Selector::group(group.name).parts[0];
  std::erase_if(parts, is_member);
}

// The action as a scenario file would give it back, if it can. Some options take only numbers, and
// a reader takes a group called "leader" for the role.
std::optional<FaultAction> read_back(FaultAction action, Scenario scenario) {
  Problems problems;
  Reader reader(problems, "fault");
  bool same_groups = true;
  for_each_selector(action, [&](const Selector& each) {
    Selector again;
    same_groups = same_groups && read(json_tree(each), again, reader) && again == each;
  });
  scenario.faults.assign(1, {});
  scenario.faults[0].action = std::move(action);
  if (!same_groups || !cross_validate(scenario, {}, reader)) return std::nullopt;
  return scenario.faults[0].action;
}

}  // namespace

Scenario with_client_names(Scenario s) {
  const auto name = [servers = s.server_count()](Selector& each) { name_clients(each, servers); };
  for (Fault& fault : s.faults) for_each_selector(fault.action, name);
  for (ZoneSpec& zone : s.network.zones) name(zone.nodes);
  for (LinkSpec& link : s.network.links) {
    name(link.from);
    name(link.to);
  }
  for (MessageSpec& message : s.network.messages) {
    name(message.from);
    name(message.to);
  }
  return s;
}

std::string minimal_json(const Scenario& scenario, const std::vector<std::string>& remarks) {
  Scenario s = with_client_names(scenario);
  s.check = checks_to_name(scenario);
  if (has_default_operations(s)) s.workload->operations = {};
  std::string text;
  for (const std::string& remark : remarks) text += "// " + visible(remark) + "\n";
  return text + brief_json(s, format_of(scenario)) + "\n";
}

std::vector<Group> telling_groups(const Scenario& scenario) {
  std::vector<Group> groups = scenario.named_groups();
  std::erase_if(groups, [&](const Group& group) {
    return group.name == "client" ||
           (scenario.groups.size() == 1 && group.name == scenario.groups[0].name);
  });
  return groups;
}

FaultAction with_names(FaultAction action, const Scenario& scenario) {
  const std::vector<Group> groups = telling_groups(scenario);
  for_each_selector(action, [&](Selector& each) {
    // The zones come last in the list, and first here: they cut across the groups.
    for (auto group = groups.rbegin(); group != groups.rend(); ++group) name_group(each, *group);
    name_clients(each, scenario.server_count());
  });
  return action;
}

void name_groups(Scenario& scenario) {
  if (telling_groups(scenario).empty()) return;
  for (Fault& fault : scenario.faults) {
    fault.action = read_back(with_names(fault.action, scenario), scenario).value_or(fault.action);
  }
}

std::string brief(Fault fault, const Scenario& scenario) {
  static const TypeInfo type = type_info<Fault>();
  for_each_selector(fault.action,
                    [&](Selector& each) { name_clients(each, scenario.server_count()); });
  return brief_json(fault, type);
}
std::string brief(const ScriptedOperation& operation) {
  static const TypeInfo type = type_info<ScriptedOperation>();
  return brief_json(operation, type);
}
std::string brief(MessageSpec message, const Scenario& scenario) {
  name_clients(message.from, scenario.server_count());
  name_clients(message.to, scenario.server_count());
  return brief_json(message, format_of_message());
}

}  // namespace ballast
