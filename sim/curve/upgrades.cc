#include "sim/curve/upgrades.h"

#include <algorithm>
#include <map>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

constexpr std::size_t max_single_groups = 4;

// Changes each time and bandwidth of a resource, also within a distribution.
void speed_up(Value& value) {
  if (value.key == "overtake_after" || value.key == "backlog") return;  // these times are no costs
  for (Value& child : value.children) speed_up(child);
  if (!value.is(Value::Kind::string)) return;
  if (const std::optional<ByteRate> rate = parse_byte_rate(value.text)) {
    value.text = to_text(ByteRate{rate->bits_per_second * 2});
  } else if (const std::optional<Duration> time = parse_duration(value.text).value) {
    value.text = to_text(*time / 2);
  }
}

// A number, a ratio and a rate all begin with a whole number. An option that is null has no limit.
void double_option(Value& config, std::string_view path) {
  const std::size_t dot = path.find('.');
  Value* option = config.find(path.substr(0, dot));
  if (option == nullptr || option->is(Value::Kind::null)) return;
  if (dot != std::string_view::npos) return double_option(*option, path.substr(dot + 1));
  const std::size_t end =
      std::min(option->text.find_first_not_of("0123456789"), option->text.size());
  if (end > 0 && end < 18)
    option->text.replace(0, end, std::to_string(2 * std::stoull(option->text)));
}

void find_limits(const TypeInfo& type, const std::string& prefix, std::vector<std::string>& paths) {
  for (const FieldInfo& each : type.fields) {
    if (each.is_capacity_limit) paths.push_back(prefix + each.name);
    find_limits(each.type, formatted("{}{}.", prefix, each.name), paths);
  }
}

class UpgradeList {
 public:
  explicit UpgradeList(const Scenario& scenario) : has_faults_(!scenario.faults.empty()) {
    Problems none;
    tree_ = parse_json(resolved_json(scenario), "", none).value();
    // Each group gets its own copy of the resources.
    for (Value& group : tree_.find("nodes")->children) {
      for (const char* key : {"cpu", "nic", "disk"}) {
        if (group.find(key) == nullptr) group.children.push_back(*tree_.find(key));
      }
    }
  }

  // `like` is one of the groups.
  void add_all(const std::vector<std::string>& groups, const NodeGroup& like) {
    add("CPU", groups, [](Value& group) { speed_up(*group.find("cpu")); });
    add("NIC", groups, [](Value& group) { speed_up(*group.find("nic")); });
    if (like.algorithm->writes)
      add("disk", groups, [](Value& group) { speed_up(*group.find("disk")); });
    std::vector<std::string> paths;
    find_limits(like.algorithm->config.info(), "", paths);
    for (const std::string& path : paths) {
      add(path, groups, [&](Value& group) {
        double_option(group, "config." + path);
        if (Value* variants = group.find("variants")) {
          for (Value& variant : variants->children) double_option(variant, "config." + path);
        }
      });
    }
    // A job model has costs of its own, so more servers stand for faster ones. Faults name nodes by
    // their numbers, which would move.
    if (!like.traits().job_model.empty() && !has_faults_)
      add("count", groups, [](Value& group) { double_option(group, "count"); });
  }

  std::vector<Upgrade> upgrades;

 private:
  // Leaves out a change that changes nothing, or that takes an option beyond its range.
  void add(const std::string& what, const std::vector<std::string>& groups, const auto& change) {
    Value tree = tree_;
    for (const std::string& name : groups) change(*tree.find("nodes")->find(name));
    if (to_json(tree) == to_json(tree_)) return;
    Problems ignored;
    if (auto scenario = read_scenario(tree, ignored))
      upgrades.push_back({what, groups, std::move(*scenario)});
  }

  Value tree_;
  bool has_faults_;
};

}  // namespace

std::vector<Upgrade> upgrades_of(const Scenario& scenario) {
  std::map<std::string_view, std::vector<std::string>> alike;  // by algorithm
  for (const NodeGroup& group : scenario.groups) alike[group.algorithm->name].push_back(group.name);
  UpgradeList list(scenario);
  for (const NodeGroup& group : scenario.groups) {
    const std::vector<std::string>& all = alike[group.algorithm->name];
    // Many groups of one algorithm are usually shards, which only help together. Tiers differ.
    if (all.size() > 1 && (all.size() <= max_single_groups || has_tiers(scenario)))
      list.add_all({group.name}, group);
    if (group.name == all.back()) list.add_all(all, group);
  }
  return std::move(list.upgrades);
}

std::optional<Scenario> without_reordering(const Scenario& scenario) {
  const NetworkSpec& network = scenario.network;
  const auto has_replicas = [](const NodeGroup& group) {
    return group.count > 1 && !group.forwards() && !group.traits().independent_nodes;
  };
  const bool is_even = network.latency.min() == network.latency.max() && network.links.empty() &&
                       network.zones.empty();
  if (network.fifo || is_even || !network.uses(Transport::datagram) || !scenario.workload ||
      std::ranges::none_of(scenario.groups, has_replicas))
    return std::nullopt;
  Scenario ordered = scenario;
  ordered.network.fifo = true;
  return ordered;
}

Note reordering_note(std::string_view gain) {
  return {"reordering_matters",
          formatted("reordering matters here: with links that keep the order, {}; most products "
                    "use TCP, so try --set transport=tcp",
                    gain),
          "network.transport"};
}

std::optional<Note> transport_warning(const std::vector<Scenario>& variants,
                                      const std::vector<std::string>& labels,
                                      std::string_view varied) {
  std::vector<std::string> over_tcp;
  for (std::size_t v = 0; v < variants.size(); ++v) {
    if (variants[v].network.uses(Transport::tcp)) over_tcp.push_back(labels[v]);
  }
  if (over_tcp.empty() || over_tcp.size() == variants.size() ||
      varied.find("transport") != varied.npos)
    return std::nullopt;
  return Note("transports_differ",
              formatted("only {} ran over TCP, so the transport may explain the difference; add "
                        "--set transport=tcp",
                        first_few(over_tcp, 3)),
              "network.transport");
}

}  // namespace ballast
