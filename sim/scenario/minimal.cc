#include "sim/scenario/minimal.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

Value tree_of(const std::string& json) {
  Problems none;
  return parse_json(json, "", none).value_or(Value{});
}
template <class T>
Value tree(const T& v) {
  return tree_of(to_json(v));
}

bool same(const Value& a, const Value& b) {
  return a.kind == b.kind && a.truth == b.truth && a.text == b.text && a.key == b.key &&
         std::equal(a.children.begin(), a.children.end(), b.children.begin(), b.children.end(),
                    same);
}

// The members of an object that differ from those of `usual`, and those that `info` requires.
Value differing(const Value& v, const Value& usual, const TypeInfo& info = {}) {
  if (!v.is(Value::Kind::object) || !usual.is(Value::Kind::object)) return v;
  Value kept = v;
  std::erase_if(kept.children, [&](const Value& member) {
    for (const FieldInfo& field : info.fields) {
      if (field.is_required && field.name == member.key) return false;
    }
    const Value* other = usual.find(member.key);
    return other != nullptr && same(member, *other);
  });
  return kept;
}

void remove(Value& object, std::string_view key) {
  std::erase_if(object.children, [&](const Value& member) { return member.key == key; });
}

// Shortens a body to the value of its first member, if all others can be omitted and that value is
// not an object.
Value brief_body(const Value& whole, const Value& usual, const TypeInfo& info) {
  Value v = differing(whole, usual, info);
  if (whole.children.empty()) return v;
  const Value& first = whole.children.front();
  const bool alone =
      v.children.empty() || (v.children.size() == 1 && v.children[0].key == first.key);
  return alone && !first.is(Value::Kind::object) ? first : v;
}

// {"a": 1, "b": [2, 3]} on one line.
std::string on_one_line(const Value& v) {
  switch (v.kind) {
    case Value::Kind::object: {
      std::string text;
      for (const Value& member : v.children) {
        text += (text.empty() ? "" : ", ") + to_json(std::string_view(member.key)) + ": " +
                on_one_line(member);
      }
      return text.empty() ? "{}" : "{ " + text + " }";
    }
    case Value::Kind::array: {
      std::string text;
      for (const Value& element : v.children) {
        text += (text.empty() ? "" : ", ") + on_one_line(element);
      }
      return "[" + text + "]";
    }
    case Value::Kind::null:
    case Value::Kind::boolean:
    case Value::Kind::number:
    case Value::Kind::string:
      break;
  }
  return to_json(v);
}

// Replaces the node numbers of clients by their names, such as "c1".
void name_clients(Selector& selector, std::uint32_t servers) {
  for (Selector::Part& part : selector.parts) {
    if (part.node.value <= servers) continue;
    part.group = "c" + std::to_string(part.node.value - servers);
    part.node = {};
  }
}

// Replaces the nodes of the group by its name, if the selector lists them all.
void name_group(Selector& selector, const Group& group) {
  const auto is_member = [&](const Selector::Part& part) {
    return std::binary_search(group.nodes.begin(), group.nodes.end(), part.node);
  };
  std::vector<Selector::Part>& parts = selector.parts;
  const auto listed =
      static_cast<std::size_t>(std::count_if(parts.begin(), parts.end(), is_member));
  if (listed == 0 || listed != group.nodes.size()) return;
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
    same_groups = same_groups && read(tree(each), again, reader) && again == each;
  });
  scenario.faults.assign(1, {});
  scenario.faults[0].action = std::move(action);
  if (!same_groups || !cross_validate(scenario, {}, reader)) return std::nullopt;
  return scenario.faults[0].action;
}

Value brief_fault(Fault fault, std::uint32_t servers) {
  for_each_selector(fault.action, [&](Selector& each) { name_clients(each, servers); });
  Value v = tree(fault);
  const std::string_view name = name_of(fault.action);
  for (Value& member : v.children) {
    if (member.key != name) continue;
    Value body = brief_body(member, tree(FaultAction::with_defaults(fault.action.index())),
                            options_info(fault.action));
    body.key = member.key;
    member = std::move(body);
  }
  return v;
}

Value brief_operation(const ScriptedOperation& operation) {
  Value v = tree(operation);
  Value body = std::visit(
      [&]<class T>(const T&) { return brief_body(v.children.back(), tree(T{}), type_info<T>()); },
      operation.action);
  body.key = v.children.back().key;
  v.children.back() = std::move(body);
  if (operation.client == 1) remove(v, "client");
  return v;
}

Value brief_message(MessageSpec message, std::uint32_t servers) {
  name_clients(message.from, servers);
  name_clients(message.to, servers);
  Value v = differing(tree(message), tree(MessageSpec{}));
  if (v.find("nth") == nullptr) {
    v.children.insert(v.children.begin() + 3, tree(message.nth));
    v.children[3].key = "nth";
  }
  return v;
}

// Writes a JSON document with one member per line.
class Page {
 public:
  explicit Page(const std::vector<std::string>& remarks) {
    for (const std::string& remark : remarks) text_ += "// " + visible(remark) + "\n";
    text_ += "{";
  }
  void member(std::string_view key, const std::string& json) {
    text_ += (first_ ? "\n" : ",\n") + indent() + to_json(key) + ": " + json;
    first_ = false;
  }
  template <class T>
  void member_unless_usual(std::string_view key, const T& v, const T& usual) {
    const Value whole = tree(v);
    const Value ordinary = tree(usual);
    if (!same(whole, ordinary)) member(key, on_one_line(differing(whole, ordinary)));
  }
  void open(std::string_view key) {
    member(key, "{");
    depth_ += 2;
    first_ = true;
  }
  void close() {
    depth_ -= 2;
    text_ += first_ ? "}" : "\n" + indent() + "}";
    first_ = false;
  }
  void list(std::string_view key, const std::vector<Value>& elements) {
    std::string json = "[";
    for (std::size_t i = 0; i < elements.size(); ++i) {
      json += (i == 0 ? "\n" : ",\n") + indent() + "  " + on_one_line(elements[i]);
    }
    member(key, json + (elements.empty() ? "]" : "\n" + indent() + "]"));
  }
  std::string done() { return text_ + "\n}\n"; }

 private:
  std::string indent() const { return std::string(depth_, ' '); }

  std::string text_;
  std::size_t depth_ = 2;
  bool first_ = true;
};

Value changed_options(const ConfigSpec& spec, const std::any& config, const std::any& usual) {
  const auto options = [&](const std::any& values) {
    std::string text;
    JsonWriter writer(text);
    spec.write(writer, values);
    return tree_of(text);
  };
  return differing(options(config), options(usual), spec.info());
}

Value group_tree(const Scenario& s, const NodeGroup& group) {
  std::string json;
  JsonWriter w(json);
  w.begin_object();
  if (group.count != 1) w.member("count", group.count);
  write_algorithm(w, group);
  w.end_object();
  Value v = tree_of(json);
  const auto add = [&](std::string_view key, Value part) {
    part.key = key;
    v.children.push_back(std::move(part));
  };
  Value changed = changed_options(group.algorithm->config, group.config, s.default_config(group));
  if (!changed.children.empty()) add("config", std::move(changed));
  Value variants{Value::Kind::array};
  for (const NodeVariant& variant : group.variants) {
    const Value own = changed_options(group.algorithm->config, variant.config, group.config);
    variants.children.push_back(
        tree_of("{\"nodes\":" + to_json(variant.nodes) + ",\"config\":" + to_json(own) + "}"));
  }
  if (!variants.children.empty()) add("variants", std::move(variants));
  if (group.members != std::vector<std::string>{group.name}) add("members", tree(group.members));
  if (group.is_spared) add("spared", tree(true));
  if (group.cpu) add("cpu", differing(tree(*group.cpu), tree(s.cpu)));
  if (group.nic) add("nic", differing(tree(*group.nic), tree(s.nic)));
  if (group.disk) add("disk", differing(tree(*group.disk), tree(s.disk)));
  if (group.clock) add("clock", tree(*group.clock));
  return v;
}

void add_network(Page& page, const Scenario& s) {
  NetworkSpec network = s.network;
  const std::uint32_t servers = s.server_count();
  std::vector<Value> messages;
  for (const MessageSpec& each : network.messages) {
    messages.push_back(brief_message(each, servers));
  }
  network.messages.clear();
  const Value changed = differing(tree(network), tree(NetworkSpec{}));
  if (messages.empty()) {
    if (!changed.children.empty()) page.member("network", on_one_line(changed));
    return;
  }
  page.open("network");
  for (const Value& member : changed.children) page.member(member.key, on_one_line(member));
  page.list("messages", messages);
  page.close();
}

template <class Spec>
void add_resource(Page& page, const Spec& spec) {
  const Value changed = differing(tree(spec), tree(Spec{}));
  if (!changed.children.empty()) page.member(Spec::name, on_one_line(changed));
}

void add_workload(Page& page, const Scenario& s) {
  if (!s.workload) return;
  Workload usual = s.has_template() ? Workload::for_template() : Workload{};
  if (!s.all_have(Ability::instant_start))
    usual.start = Duration::max();  // their default is measured
  Value changed = differing(tree(*s.workload), tree(usual));
  if (s.workload->target == s.groups.front().name) remove(changed, "target");
  if (!s.workload->script) {
    page.member("workload", on_one_line(changed));
    return;
  }
  for (const std::string_view unused : {"script", "arrivals", "operations", "start", "stop"}) {
    remove(changed, unused);
  }
  page.open("workload");
  for (const Value& member : changed.children) page.member(member.key, on_one_line(member));
  std::vector<Value> script;
  for (const ScriptedOperation& each : *s.workload->script) script.push_back(brief_operation(each));
  page.list("script", script);
  page.close();
}

void add_checks(Page& page, const Scenario& s) {
  CheckSpec check = s.check;
  if (!check.selects_safety_checks()) check.safety.reset();
  const auto usual = usual_linearizable(s);
  if (!check.safety && usual) {
    const bool is_usual = check.linearizable && to_json(*check.linearizable) == to_json(*usual);
    if (!check.linearizable) check.except.emplace_back(Linearizable::name);
    if (is_usual) check.linearizable.reset();
  }
  std::vector<Value> all;
  if (check.safety) {
    for (const std::string& name : *check.safety) all.push_back(tree(name));
  }
  if (!check.except.empty()) {
    all.push_back({Value::Kind::object});
    all.back().children.emplace_back(tree(check.except)).key = "except";
  }
  const auto add = [&](const auto& options) {
    using Options = std::remove_cvref_t<decltype(options)>;
    Value body = differing(tree(options), tree(Options{}), type_info<Options>());
    if (body.children.empty()) {
      all.push_back(tree(std::string(Options::name)));
      return;
    }
    Value named{Value::Kind::object};
    body.key = Options::name;
    named.children.push_back(std::move(body));
    all.push_back(std::move(named));
  };
  if (check.linearizable) add(*check.linearizable);
  if (check.liveness) add(*check.liveness);
  if (check.quorum_liveness) add(*check.quorum_liveness);
  if (check.stable_leader) add(*check.stable_leader);
  for (const EventCheck& each : check.events) std::visit(add, each);
  if (all.empty()) return;
  Value list{Value::Kind::array};
  list.children = std::move(all);
  page.member("check", on_one_line(list));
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
  const Scenario s = with_client_names(scenario);
  const Scenario usual;
  Page page(remarks);
  page.member("name", to_json(s.name));
  page.member_unless_usual("description", s.description, usual.description);
  page.member_unless_usual("caveats", s.caveats, usual.caveats);
  page.member("seed", to_json(s.seed));
  page.member("duration", to_json(s.duration));
  page.member_unless_usual("until", s.until, usual.until);
  page.member_unless_usual("ties", s.ties, usual.ties);
  page.open("nodes");
  for (const NodeGroup& group : s.groups)
    page.member(group.name, on_one_line(group_tree(s, group)));
  page.close();
  if (const auto& [detector, config] = s.detector; detector != nullptr) {
    page.open("failure_detector");
    page.member(detector->name,
                on_one_line(changed_options(detector->config, config, detector->config.defaults)));
    page.close();
  }
  add_network(page, s);
  add_resource(page, s.cpu);
  add_resource(page, s.nic);
  add_resource(page, s.disk);
  page.member_unless_usual("clock", s.clock, usual.clock);
  add_workload(page, s);
  if (!s.faults.empty()) {
    std::vector<Value> faults;
    for (const Fault& each : s.faults) faults.push_back(brief_fault(each, s.server_count()));
    page.list("faults", faults);
  }
  page.member_unless_usual("has_random_faults", s.has_random_faults, usual.has_random_faults);
  page.member_unless_usual("has_fixed_keys", s.has_fixed_keys, usual.has_fixed_keys);
  add_checks(page, s);
  page.member_unless_usual("known_failures", s.known_failures, usual.known_failures);
  if (s.expect) {
    page.member("expect", on_one_line(differing(tree(*s.expect), tree(ExpectSpec{}))));
  }
  if (s.statistics) {
    page.member("statistics", on_one_line(differing(tree(*s.statistics), tree(StatisticsSpec{}))));
  }
  page.member_unless_usual("budget", s.budget, usual.budget);
  return page.done();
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

std::string brief(const Fault& fault, const Scenario& scenario) {
  return on_one_line(brief_fault(fault, scenario.server_count()));
}
std::string brief(const ScriptedOperation& operation) {
  return on_one_line(brief_operation(operation));
}
std::string brief(const MessageSpec& message, const Scenario& scenario) {
  return on_one_line(brief_message(message, scenario.server_count()));
}

}  // namespace ballast
