#include "sim/curve/upgrades.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

constexpr std::size_t max_single_groups = 4;
// A resource that is busy for less of the time, in millionths, takes as little of any request's
// round trip. So doubling it cannot gain much, even where a window limits the throughput.
constexpr std::uint64_t idle_share = 50'000;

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
// One in a list is doubled in each element.
void double_option(Value& value, std::string_view path) {
  if (value.is(Value::Kind::array)) {
    for (Value& each : value.children) double_option(each, path);
  } else if (!path.empty()) {
    if (Value* member = value.find(take_until(path, '.'))) double_option(*member, path);
  } else {
    const std::size_t end = std::min(value.text.find_first_not_of("0123456789"), value.text.size());
    if (end > 0 && end < 18)
      value.text.replace(0, end, std::to_string(2 * std::stoull(value.text)));
  }
}

// `path` is the setting of a failure. An element of a list has its index for a name.
void double_timeout(Value& value, std::string_view path) {
  if (path.empty()) {
    if (const auto time = parse_duration(value.text).value) value.text = to_text(*time * 2);
    return;
  }
  const std::string_view name = take_until(path, '.');
  for (std::size_t i = 0; i < value.children.size(); ++i) {
    if (name == (value.is(Value::Kind::array) ? std::to_string(i) : value.children[i].key))
      double_timeout(value.children[i], path);
  }
}

// The parts of a type are the elements of a list, or the forms that a value may have.
void find_limits(const TypeInfo& type, const std::string& prefix, std::vector<std::string>& paths) {
  for (const TypeInfo& part : type.parts) find_limits(part, prefix, paths);
  for (const FieldInfo& each : type.fields) {
    if (each.is_capacity_limit && std::ranges::count(paths, prefix + each.name) == 0)
      paths.push_back(prefix + each.name);
    find_limits(each.type, formatted("{}{}.", prefix, each.name), paths);
  }
}

class UpgradeList {
 public:
  UpgradeList(const Scenario& scenario, const CurvePoint& limit)
      : scenario_(scenario), limit_(limit) {
    Problems none;
    tree_ = parse_json(resolved_json(scenario), "", none).value();
    // Each group gets its own copy of the resources.
    for (Value& group : tree_.find("nodes")->children) {
      for (const char* key : {"cpu", "nic", "disk"}) {
        if (group.find(key) == nullptr) group.children.push_back(*tree_.find(key));
      }
    }
  }

  // The indexes are those of groups of one algorithm.
  void add_all(const std::vector<std::size_t>& indexes) {
    const NodeGroup& like = scenario_.groups[indexes.front()];
    std::vector<std::string> groups;
    for (const std::size_t g : indexes) groups.push_back(scenario_.groups[g].name);
    for (const Resource resource : {Resource::cpu, Resource::nic, Resource::disk}) {
      if (std::ranges::all_of(indexes, [&](std::size_t g) { return is_idle(g, resource); }))
        continue;
      add(word_for(resource), groups,
          [&](Value& group) { speed_up(*group.find(name_of(resource))); });
    }
    std::vector<std::string> limits;
    find_limits(like.algorithm->config.info(), "", limits);
    for (const std::string& path : limits) {
      add(path, groups, [&](Value& group) {
        double_option(group, "config." + path);
        double_option(group, "variants.config." + path);
      });
    }
    for (const std::string& option : expired_timeouts(groups, "config."))
      add(option, groups, [&](Value& group) { double_timeout(group, "config." + option); });
    // A job model has costs of its own, so more servers stand for faster ones. Faults name nodes by
    // their numbers, which would move.
    if (!like.traits().job_model.empty() && scenario_.faults.empty())
      add("count", groups, [](Value& group) { double_option(group, "count"); });
  }

  void add_timeout_of_clients() {
    for (const std::string& option : expired_timeouts({"client"}, "workload.")) {
      Value tree = tree_;
      double_timeout(tree, "workload." + option);
      keep(option, {"client"}, tree);
    }
  }

  std::vector<Upgrade> upgrades;

 private:
  // Returns the options at which these groups give up requests, if no resource is full at the
  // limit. In the path of a setting, the option follows the `parent`.
  std::set<std::string> expired_timeouts(const std::vector<std::string>& groups,
                                         std::string_view parent) const {
    if (limit_.failed == 0 || limit_.has_full_resource()) return {};
    std::set<std::string> options{"timeout"};  // A store does not name it in its errors.
    for (const auto& [label, count] : limit_.failures) {
      const std::size_t at = label.setting.rfind(parent);
      if (label.reason == FailureReason::timeout && std::ranges::contains(groups, label.place) &&
          at != std::string::npos)
        options.insert(label.setting.substr(at + parent.size()));
    }
    return options;
  }

  bool is_idle(std::size_t g, Resource resource) const {
    const NodeGroup& group = scenario_.groups[g];
    const std::uint64_t share =
        limit_.busiest_by_group[g][static_cast<std::size_t>(resource)].share;
    if (resource == Resource::cpu) return share * scenario_.cpu_of(group).cores < idle_share;
    // The share of a disk leaves out the flushes, for which requests wait all the same.
    const bool has_flushes = resource == Resource::disk && group.algorithm->writes &&
                             scenario_.disk_of(group).flush.max() > Duration{};
    return share < idle_share && !has_flushes;
  }

  void add(const std::string& what, const std::vector<std::string>& groups, const auto& change) {
    Value tree = tree_;
    for (const std::string& name : groups) change(*tree.find("nodes")->find(name));
    keep(what, groups, tree);
  }

  // Leaves out a change that changes nothing, or that takes an option beyond its range.
  void keep(const std::string& what, const std::vector<std::string>& groups, const Value& tree) {
    if (to_json(tree) == to_json(tree_)) return;
    Problems ignored;
    if (auto scenario = read_scenario(tree, ignored))
      upgrades.push_back({what, groups, std::move(*scenario)});
  }

  const Scenario& scenario_;
  const CurvePoint& limit_;
  Value tree_;
};

}  // namespace

std::vector<Upgrade> upgrades_of(const Scenario& scenario, const CurvePoint& limit,
                                 UpgradeSize size) {
  std::map<std::string_view, std::vector<std::size_t>> by_algorithm;
  for (std::size_t g = 0; g < scenario.groups.size(); ++g)
    by_algorithm[scenario.groups[g].algorithm->name].push_back(g);
  UpgradeList list(scenario, limit);
  for (const auto& [algorithm, all] : by_algorithm) {
    // Many groups of one algorithm are usually shards, which only help together. Tiers differ.
    const bool tries_each = all.size() <= max_single_groups || has_tiers(scenario);
    std::uint64_t most = 0;
    for (const std::size_t g : all) most = std::max(most, limit.utilisation(g));
    std::vector<std::size_t> busiest = all;
    std::erase_if(busiest, [&](std::size_t g) { return limit.utilisation(g) * 5 < most * 4; });
    if (size == UpgradeSize::smallest && tries_each) {
      for (const std::size_t g : all) list.add_all({g});
    } else if (size == UpgradeSize::busiest && (busiest.size() > 1 || !tries_each)) {
      list.add_all(busiest);
    } else if (size == UpgradeSize::all && all.size() > busiest.size()) {
      list.add_all(all);
    }
  }
  if (size == UpgradeSize::smallest) list.add_timeout_of_clients();
  return std::move(list.upgrades);
}

std::string word_for(Resource resource) {
  const bool is_acronym = resource == Resource::cpu || resource == Resource::nic;
  return is_acronym ? upper(name_of(resource)) : std::string(name_of(resource));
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

}  // namespace ballast
