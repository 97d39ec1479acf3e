#include "sim/scenario/scenario.h"

#include <algorithm>

#include "sim/base/mean.h"
#include "sim/base/sort.h"
#include "sim/load/dialect.h"

namespace ballast {
namespace {

// Returns the workload's target, or null. The default target is the first group.
const NodeGroup* asked_group(const Scenario& s) {
  if (!s.workload || s.groups.empty()) return nullptr;
  return s.workload->target.empty() ? &s.groups.front() : s.find_group(s.workload->target);
}

bool is_asked(const Scenario& s, const NodeGroup& group) {
  const NodeGroup* target = asked_group(s);
  return s.client_count() > 0 && target != nullptr && target->name == group.name;
}

// By group.
std::vector<bool> who_gets_workload(const Scenario& s) {
  std::vector<bool> gets(s.groups.size());
  const NodeGroup* target = asked_group(s);
  if (target == nullptr) return gets;
  for (std::size_t i = 0; i < gets.size(); ++i) gets[i] = target->has_member(s.groups[i]);
  for (const NodeGroup* group : s.reached_from(*target))
    gets[static_cast<std::size_t>(group - s.groups.data())] = true;
  return gets;
}

// Returns `asked`, and the members of each group on the way that `passes_on` its requests.
std::vector<const NodeGroup*> follow_members(const Scenario& s, const NodeGroup& asked,
                                             bool (*passes_on)(const NodeGroup&)) {
  std::vector<const NodeGroup*> reached{&asked};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    if (!passes_on(*reached[i])) continue;
    for (const NodeGroup& group : s.groups) {
      if (reached[i]->has_member(group) && !std::ranges::contains(reached, &group))
        reached.push_back(&group);
    }
  }
  return reached;
}

}  // namespace

Scenario::Scenario() = default;
Scenario::Scenario(const Scenario&) = default;
Scenario::Scenario(Scenario&&) noexcept = default;
Scenario& Scenario::operator=(const Scenario& other) { return *this = Scenario(other); }
Scenario& Scenario::operator=(Scenario&&) noexcept = default;
Scenario::~Scenario() = default;

NodeNames Scenario::node_names() const {
  NodeNames names;
  for (const NodeGroup& group : groups) names.add_group(group.name, group.count);
  return names;
}

std::uint32_t Scenario::server_count() const {
  std::uint32_t count = 0;
  for (const NodeGroup& group : groups) count += group.count;
  return count;
}

std::any Scenario::default_config(const NodeGroup& group) const {
  std::any config = group.algorithm->config.defaults;
  const CpuSpec& costs = cpu_of(group);
  if (!costs.has_costs()) return config;
  // The limit of a minute keeps sums and products from overflowing.
  const auto mean = [&](const Distribution& cost) {
    return std::min(mean_of(cost), Duration{60'000'000'000}) / std::max(costs.cores, 1U);
  };
  const Duration exchange = mean(costs.receive) + mean(costs.send);
  group.algorithm->options(config).adapt_defaults(
      {exchange + mean(costs.request) + mean(costs.apply), exchange,
       std::max(group.count, 1U) - 1});
  return config;
}

const ClientDialect* Scenario::dialect() const {
  for (const NodeGroup& group : groups) {
    if (group.program && group.program->dialect != nullptr) return group.program->dialect;
  }
  return nullptr;
}

bool Scenario::has_pinned_clients() const {
  return dialect() != nullptr && dialect()->pins_clients();
}

bool Scenario::has(const NodeGroup& group, Ability ability) const {
  switch (ability) {
    case Ability::disk:
      return group.algorithm->writes;
    case Ability::commands:
      if (group.traits().black_box && !is_asked(*this, group)) return false;
      return group.support(Operation::administer).served || group.takes_commands();
    case Ability::visible_log:
      return group.traits().replicates_log || group.abilities.has(ability);
    case Ability::gray_failures:
      return group.algorithm->degrades;
    case Ability::tcp:
      return network.uses(Transport::tcp);
    case Ability::datagrams:
      return network.uses(Transport::datagram) || group.abilities.has(ability);
    case Ability::routes:
      return !std::holds_alternative<FullMesh>(network.topology);
    default:
      return group.abilities.has(ability);
  }
}

bool Scenario::all_have(Ability ability) const {
  return std::ranges::all_of(groups, [&](const NodeGroup& each) { return has(each, ability); });
}

bool Scenario::any_has(Ability ability) const {
  return std::ranges::any_of(groups, [&](const NodeGroup& each) { return has(each, ability); });
}

void Scenario::end_at(Duration end) {
  if (end >= duration) return;
  duration = end;
  const auto too_late = [&](const auto& each) { return each.at > Time{} + duration; };
  std::erase_if(faults, too_late);
  if (workload && workload->script) std::erase_if(*workload->script, too_late);
  if (workload && workload->measure_from >= end) workload->measure_from.reset();
  if (workload && workload->final_reads && too_late(*workload->final_reads))
    workload->final_reads.reset();
}

std::optional<FinalReads> Scenario::final_reads() const {
  std::optional<FinalReads> reads = workload ? workload->final_reads : std::nullopt;
  if (!reads) return reads;
  reads->turns = workload_target().count;
  if (reads->at) return reads;
  reads->at = saturating_add(Time{} + duration, 1_ns);
  // If one read may be stale, a balancer must not shorten the turns.
  for (const NodeGroup* store : serving_groups(workload_target())) {
    if (!store->support(Operation::read).linearizable)
      reads->turns = std::max(reads->turns, store->count);
  }
  return reads;
}

std::vector<Group> Scenario::node_groups() const {
  std::vector<Group> all;
  std::uint32_t next = 1;
  const auto add = [&](const std::string& group_name, std::uint32_t count) {
    Group& group = all.emplace_back();
    group.name = group_name;
    group.measured_from = measured_from();
    for (std::uint32_t i = 0; i < count; ++i) group.nodes.push_back({next++});
  };
  for (const NodeGroup& group : groups) {
    add(group.name, group.count);
    if (group.algorithm == nullptr) continue;
    const Traits traits = group.traits();
    all.back().members = group.members;
    all.back().quorums = traits.quorums;
    all.back().non_voters_stand = traits.non_voters_stand;
    all.back().removed_nodes_leave = traits.removed_nodes_leave;
    all.back().black_box = traits.black_box;
    if (traits.black_box && is_asked(*this, group))
      all.back().operators_client = {server_count() + 1};
    all.back().states_leader = group.states_leader();
    for (const NodeId node : all.back().nodes) all.back().configs.push_back(&group.config_of(node));
    all.back().algorithm = group.algorithm->name;
    if (detector.algorithm != nullptr) all.back().detector = detector.algorithm->name;
  }
  if (client_count() > 0) {
    add("client", workload->clients);
    all.back().has_finite_workload = workload->is_finite();
  }
  if (network.zones.empty()) return all;
  std::vector<std::uint32_t> zones(next);
  for (std::uint32_t zone = 0; zone < network.zones.size(); ++zone) {
    for (const NodeId node : named_nodes(network.zones[zone].nodes, all)) {
      if (node.value < next) zones[node.value] = zone + 1;
    }
  }
  for (Group& group : all) {
    for (const NodeId node : group.nodes) group.zones.push_back(zones[node.value]);
  }
  return all;
}

const NodeGroup* Scenario::find_group(std::string_view group_name) const {
  const auto found = std::ranges::find(groups, group_name, &NodeGroup::name);
  return found == groups.end() ? nullptr : &*found;
}

bool SweepState::is_pinned(std::string_view path) const {
  const auto contains = [](std::string_view outer, std::string_view inner) {
    return inner.starts_with(outer) && (inner.size() == outer.size() || inner[outer.size()] == '.');
  };
  return std::ranges::any_of(pinned_paths, [&](const std::string& pinned) {
    return contains(path, pinned) || contains(pinned, path);
  });
}

bool Scenario::gets_workload(const NodeGroup& group) const {
  const auto found = std::ranges::find(groups, &group, [](const NodeGroup& each) { return &each; });
  SIM_ASSERT(found != groups.end(), "the group is one of this scenario");
  return who_gets_workload(*this)[static_cast<std::size_t>(found - groups.begin())];
}

std::vector<const NodeGroup*> Scenario::reached_from(const NodeGroup& asked) const {
  return follow_members(*this, asked, [](const NodeGroup& group) { return group.forwards(); });
}

std::vector<const NodeGroup*> Scenario::serving_groups(const NodeGroup& asked) const {
  std::vector<const NodeGroup*> reached = reached_from(asked);
  std::erase_if(reached, [](const NodeGroup* group) { return group->forwards(); });
  return reached;
}

const NodeGroup* Scenario::repeater(const NodeGroup& asked, const NodeGroup& server) const {
  if (server.traits().removes_duplicates) return nullptr;
  for (const NodeGroup* sender : reached_from(asked)) {
    const auto repeats = [&](const NodeVariant& each) {
      return sender->traits(each.config).repeats_requests;
    };
    if (!sender->traits().repeats_requests && std::ranges::none_of(sender->variants, repeats))
      continue;
    if (std::ranges::contains(serving_groups(*sender), &server)) return sender;
  }
  return nullptr;
}

Support Scenario::support_behind(const NodeGroup& asked, Operation operation) const {
  Support all{.linearizable = is_one_store(asked)};
  for (const NodeGroup* group : serving_groups(asked)) {
    const Support own = group->support(operation);
    if (!own.served) return own;
    all.linearizable = all.linearizable && own.linearizable &&
                       (operation == Operation::read || repeater(asked, *group) == nullptr);
  }
  return all;
}

Peers Scenario::peers_of(const NodeGroup& own) const {
  std::vector<Group> all = node_groups();
  const std::vector<bool> gets = who_gets_workload(*this);
  Peers peers;
  peers.has_detector = detector.algorithm != nullptr;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const NodeGroup& group = groups[i];
    if (&group == &own) peers.own_index = i;
    peers.groups.push_back({group.name, std::move(all[i].nodes), group.algorithm, &group.config});
    peers.groups.back().drift_ppm = group.clock.value_or(clock).drift_ppm;
    peers.groups.back().gets_workload = gets[i];
    peers.groups.back().is_member = own.has_member(group);
    peers.groups.back().zones = std::move(all[i].zones);
    peers.groups.back().members = group.members;
    if (!group.forwards()) continue;
    for (std::size_t each = 0; each < enumerators(Operation{}).size(); ++each) {
      peers.groups.back().behind.push_back(support_behind(group, static_cast<Operation>(each)));
    }
  }
  return peers;
}

std::vector<Group> Scenario::named_groups() const {
  const std::vector<Group> own = node_groups();
  std::vector<Group> all = own;
  for (const ZoneSpec& zone : network.zones) {
    std::vector<NodeId> nodes = named_nodes(zone.nodes, own);
    sort_ascending(nodes);
    all.push_back({zone.zone, std::move(nodes)});
  }
  return all;
}

const NodeGroup& Scenario::scope_of(const Selector::Part& role) const {
  if (!role.within.empty()) return *find_group(role.within);
  const auto stating = std::ranges::find_if(groups, &NodeGroup::states_leader);
  return role.asks_for_leader() && stating != groups.end() ? *stating : groups.front();
}

bool Scenario::is_one_store(const NodeGroup& asked) const {
  // The members of a group that splits the keys are parts of one store, which that group names.
  const auto spreads = [](const NodeGroup& group) {
    return group.forwards() && !group.traits().splits_keys;
  };
  std::vector<const NodeGroup*> stores = follow_members(*this, asked, spreads);
  std::erase_if(stores, [&](const NodeGroup* group) { return spreads(*group); });
  return std::ranges::all_of(stores, [&](const NodeGroup* group) {
    const NodeGroup& first = *stores.front();
    return group == &first || (first.has_member(*group) && !first.forwards());
  });
}

bool NodeGroup::states_leader() const {
  return algorithm->has_leading_role || traits().states_leader;
}

bool NodeGroup::has_member(const NodeGroup& other) const {
  return std::ranges::contains(members, other.name);
}

const std::any& NodeGroup::config_of(NodeId node) const {
  const std::any* best = &config;
  for (const NodeVariant& variant : variants) {
    if (std::ranges::contains(variant.nodes.parts, node, &Selector::Part::node))
      best = &variant.config;
  }
  return *best;
}

// A capacity integrates a distribution, so it is computed once for each configuration.
std::vector<std::uint64_t> NodeGroup::capacities(NodeId first) const {
  std::vector<std::uint64_t> all(count, algorithm->options(config).capacity());
  for (const NodeVariant& variant : variants) {
    const std::uint64_t capacity = algorithm->options(variant.config).capacity();
    for (const Selector::Part& part : variant.nodes.parts) {
      if (part.node >= first && part.node.value - first.value < count)
        all[part.node.value - first.value] = capacity;
    }
  }
  return all;
}

std::vector<Operation> operations_of(const Workload& workload) {
  std::vector<Operation> asked;
  if (!workload.script) {
    for (const auto& [operation, weight] : workload.operations.weights())
      asked.push_back(operation);
    return asked;
  }
  for (const ScriptedOperation& each : *workload.script) {
    const Operation operation = each.command().operation;
    if (operation != Operation::administer && std::ranges::count(asked, operation) == 0)
      asked.insert(std::ranges::upper_bound(asked, operation), operation);
  }
  return asked;
}

bool has_known_results(const Workload& workload) {
  return std::ranges::any_of(operations_of(workload), [](Operation each) {
    return each != Operation::work && !is_custom(each);
  });
}

std::vector<NodeId> named_nodes(const Selector& selector, const std::vector<Group>& groups) {
  std::vector<NodeId> nodes;
  for (const Selector::Part& part : selector.parts) {
    if (part.node) nodes.push_back(part.node);
    for (const Group& group : groups) {
      if (!part.node && group.name == part.group) nodes.append_range(group.nodes);
    }
  }
  return nodes;
}

bool asks_until_answered(const Workload& workload) {
  return !workload.has_retries_off() && !workload.retry_budget && !workload.backoff &&
         workload.operations.work == 0;
}

Duration inactivity_timeout_of(const Scenario& scenario) {
  constexpr Duration limit{std::int64_t{1} << 50};  // thirteen days: multiples do not overflow
  Duration longest{1};
  for (const NodeGroup& group : scenario.groups) {
    longest = std::max(longest, group.traits().inactivity_timeout);
    for (const NodeVariant& variant : group.variants) {
      longest = std::max(longest, group.traits(variant.config).inactivity_timeout);
    }
  }
  if (const auto& [detector, config] = scenario.detector; detector != nullptr) {
    longest = std::max(longest, detector->options(config).traits().inactivity_timeout);
  }
  return std::min(longest, limit);
}

}  // namespace ballast
