#include "sim/scenario/cross_validation.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>
#include <variant>

#include "sim/base/similar_names.h"
#include "sim/base/sort.h"
#include "sim/kernel/node_size.h"
#include "sim/scenario/event_names.h"
#include "sim/scenario/peer_views.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/tiers.h"
#include "sim/scenario/validator.h"

namespace ballast {
namespace {

constexpr std::size_t max_edges = 50'000;

// Some topologies allow fewer nodes, because finding their routes takes quadratic time; see Routes.
std::uint32_t max_nodes_in(const TopologySpec& topology) {
  const bool has_few_hubs = std::holds_alternative<FullMesh>(topology) ||
                            std::holds_alternative<StarGraph>(topology) ||
                            std::holds_alternative<RouterGraph>(topology);
  return has_few_hubs ? max_nodes : 2'000;
}

class CrossValidator : Validator {
 public:
  CrossValidator(Scenario& scenario, const Places& places, Reader& reader)
      : Validator(scenario, reader), places_(places) {}

  bool check() {
    check_groups();
    check_members();
    check_calls();
    check_options(
        [](AlgorithmConfig& config, const Peers& peers) { return config.validate(peers); });
    if (good_ && !places_.has_wrong_workload) {
      check_needs_of_algorithms();
      check_options(
          [](AlgorithmConfig& config, const Peers& peers) { return config.connect(peers); });
    }
    check_detector();
    if (!places_.has_wrong_workload) {
      good_ = programs().fit_to_dialect(scenario_, places_.check, r_) && good_;
      check_workload();
    }
    check_network();
    check_events_of_checks();
    for (std::size_t i = 0; i < scenario_.faults.size(); ++i) {
      const Reader::Level faults = r_.enter("faults");
      const Reader::Level element = r_.enter(i);
      check_fault(scenario_.faults[i]);
    }
    return good_;
  }

 private:
  std::vector<std::string_view> group_names() const {
    std::vector<std::string_view> names;
    for (const NodeGroup& group : scenario_.groups) names.push_back(group.name);
    return names;
  }

  bool is_group(std::string_view name) const { return scenario_.find_group(name) != nullptr; }

  bool is_zone(std::string_view name) const {
    return std::ranges::contains(scenario_.network.zones, name, &ZoneSpec::zone);
  }

  static bool is_node_word(std::string_view word) {
    if (word.size() < 2 || (word.front() != 'n' && word.front() != 'c')) return false;
    return word.find_first_not_of("0123456789", 1) == std::string_view::npos;
  }

  // `subject` begins the sentence of the error.
  bool check_group_name(std::string_view subject, const std::string& name, Position at) {
    if (is_group(name)) return true;
    wrong(ErrorCode::unknown_name, at,
          formatted("{} {}, which is not a group of nodes", subject, in_quotes(name)),
          closest(name, group_names()));
    return false;
  }

  void check_groups() {
    const std::uint32_t nodes = scenario_.node_count();
    if (const auto most = max_nodes_in(scenario_.network.topology); nodes > most) {
      wrong(ErrorCode::too_large, scenario_.groups.front().at,
            formatted("the scenario has {} nodes; at most {} are supported in such a network",
                      nodes, most));
    } else if (const std::uint64_t megabytes = nodes * bytes_per_node >> 20;
               megabytes > 2 * scenario_.budget.megabytes) {
      // A run notices its budget only once its nodes exist, and promises to stay within twice that.
      wrong(ErrorCode::too_large, scenario_.groups.front().at,
            formatted("{} nodes take about {} MB before their first event, but budget.megabytes is "
                      "{}; raise it, or use fewer nodes",
                      with_commas(nodes), with_commas(megabytes),
                      with_commas(scenario_.budget.megabytes)));
    }
    if (const NodeGroup& front = scenario_.groups.front(); front.is_spared) {
      wrong(ErrorCode::conflict, front.at,
            formatted("nodes.{} is spared, but most random faults aim at the first group; list the "
                      "system under test before it",
                      front.name));
    }
    std::uint32_t first = 1;
    for (NodeGroup& group : scenario_.groups) {
      check_variants(group, first);
      first += group.count;
      // A group may be called "balancer": the role of that name would select the same nodes.
      const bool taken = group.name != name_of(Role::balancer) &&
                         std::ranges::contains(enumerators(Role{}), group.name);
      if (group.name.empty() || group.name == "client" || is_node_word(group.name) || taken) {
        wrong(ErrorCode::wrong_value, group.at,
              "a group of nodes cannot be called " + in_quotes(group.name) +
                  ": the name is reserved for selecting nodes");
      }
      if (group.members.empty()) group.members.push_back(group.name);
      for (const std::string& member : group.members) {
        if (member != group.name)
          check_group_name("nodes." + group.name + ".members names", member, group.at);
      }
    }
  }

  // A node sends its own messages to its members, unless it only passes requests on to them.
  void check_members() {
    for (const NodeGroup& group : scenario_.groups) {
      if (!group.forwards() && group.members == std::vector{group.name}) continue;
      const std::string setting = "nodes." + group.name + ".members";
      if (!group.algorithm->uses_members) {
        wrong(ErrorCode::invalid_config, group.at,
              setting + " means nothing to " + std::string(group.algorithm->name) + "; " +
                  (group.algorithm->degrades
                       ? R"(name a dependency in its config, as in "calls": [{"to": )" +
                             in_quotes(group.members.back()) + "}]"
                       : "remove it"));
        continue;
      }
      if (scenario_.serving_groups(group).empty()) {
        wrong(ErrorCode::invalid_config, group.at,
              setting + " must name a group that answers the requests");
      }
      if (group.forwards()) check_paths(group, setting);
      if (group.algorithm->message_type == nullptr || group.forwards()) continue;
      check_one_group(group, setting);
      for (const NodeGroup& other : scenario_.groups) {
        if (!group.has_member(other) || group.algorithm->has_messages_of(*other.algorithm))
          continue;
        wrong(ErrorCode::conflict, group.at,
              formatted("{} names {}, but {} does not understand the messages of {}; only a "
                        "balancer can have members of any algorithm",
                        setting, in_quotes(other.name), other.algorithm->name,
                        group.algorithm->name));
      }
    }
  }

  void check_calls() {
    for (const NodeGroup& group : scenario_.groups) {
      if (group.callees().empty()) continue;
      const std::string calls = "the calls of nodes." + group.name;
      if (calls_itself(scenario_, group))
        wrong(ErrorCode::conflict, group.at,
              calls + " lead back to it, so requests would go round in circles");
      if (scenario_.dialect() != nullptr)
        wrong(ErrorCode::conflict, group.at,
              calls +
                  " cannot be combined with real servers or Maelstrom nodes; use their models, "
                  "such as a balancer with \"like\"");
    }
  }

  // The checks of a replicated state machine count quorums within one group.
  void check_one_group(const NodeGroup& group, const std::string& setting) {
    const Traits traits = group.traits();
    if (!(traits.removes_duplicates || traits.states_voters) ||
        !group.abilities.has(Ability::own_checks))
      return;
    for (const NodeGroup& other : scenario_.groups) {
      if (&other == &group || other.algorithm != group.algorithm || !group.has_member(other))
        continue;
      wrong(ErrorCode::conflict, group.at,
            setting + " names " + in_quotes(other.name) + ", but one cluster of " +
                std::string(group.algorithm->name) +
                " must be one group; \"variants\" gives some of its nodes other options");
    }
  }

  // Requests must not go round in circles, and the answers of a group must all take one way back.
  void check_paths(const NodeGroup& group, const std::string& setting) {
    std::vector<const NodeGroup*> proxied;
    for (const NodeGroup* each : scenario_.reached_from(group)) {
      const bool is_alone = each == &group && group.count == 1;
      if (each->forwards() && each->has_member(group) && !is_alone) {
        if (scenario_.serving_groups(group).empty()) return;  // reported already
        return wrong(ErrorCode::conflict, group.at,
                     setting + " leads back to " + in_quotes(group.name) +
                         ", so requests could go round in circles");
      }
      if (each->traits().forwarding != Forwarding::proxy) continue;
      const std::vector<const NodeGroup*> behind = scenario_.reached_from(*each);
      proxied.insert(proxied.end(), behind.begin() + 1, behind.end());
    }
    if (group.traits().forwarding != Forwarding::direct) return;
    for (const NodeGroup* each : proxied) {
      if (!group.has_member(*each)) continue;
      return wrong(ErrorCode::conflict, group.at,
                   setting + " names " + in_quotes(each->name) +
                       " and also a proxy before it; name one of them, or use the mode proxy");
    }
  }

  void check_needs_of_algorithms() {
    PeerViews views(scenario_);
    for (const NodeGroup& group : scenario_.groups) {
      const std::string problem =
          group.algorithm->options(group.config).group_problem(views.of(group));
      if (!problem.empty())
        wrong(ErrorCode::invalid_config, group.at, "nodes." + group.name + ": " + problem);
    }
  }

  void check_options(std::string (*problem_of)(AlgorithmConfig&, const Peers&)) {
    PeerViews views(scenario_);
    for (const NodeGroup& group : scenario_.groups) {
      const Peers& peers = views.of(group);
      const auto suits = [&](std::any config, const std::string& path) {
        const std::string problem = problem_of(group.algorithm->options(config), peers);
        if (!problem.empty())
          wrong(ErrorCode::invalid_config, group.at,
                "nodes." + group.name + path + ".config." + problem);
        return problem.empty();
      };
      if (!suits(group.config, "")) continue;
      for (std::size_t i = 0; i < group.variants.size(); ++i) {
        suits(group.variants[i].config, ".variants." + std::to_string(i));
      }
    }
  }

  void check_detector() {
    const auto& [detector, config] = scenario_.detector;
    if (detector == nullptr) return;
    const NodeGroup& first = scenario_.groups.front();
    const std::string problem = detector->options(config).validate(scenario_.peers_of(first));
    if (!problem.empty())
      wrong(ErrorCode::invalid_config, first.at,
            "failure_detector." + std::string(detector->name) + "." + problem);
  }

  // Variants name nodes of their own group, the first of which has the number `first`.
  void check_variants(NodeGroup& group, std::uint32_t first) {
    for (NodeVariant& variant : group.variants) {
      for (const Selector::Part& part : variant.nodes.parts) {
        const std::uint32_t node = part.node.value;
        if (node >= first && node < first + group.count) continue;
        wrong(ErrorCode::wrong_value, part.at,
              "nodes." + group.name + ".variants names nodes by number, from " +
                  std::to_string(first) + " to " + std::to_string(first + group.count - 1));
      }
    }
  }

  void check_workload() {
    if (!scenario_.workload) {
      if (scenario_.check.heals(Heal::scheduled) || scenario_.check.linearizable) {
        wrong(ErrorCode::conflict, places_.check,
              "liveness and linearizable check client operations, but there is no workload");
      }
      return;
    }
    if (scenario_.has_template()) {
      good_ = programs().fit_to_template(scenario_, places_.workload, r_) && good_;
      return;
    }
    Workload& workload = *scenario_.workload;
    if (workload.target.empty()) workload.target = scenario_.groups.front().name;
    if (check_group_name("workload.target is", workload.target, places_.workload))
      good_ = validate_workload(scenario_, places_, r_) && good_;
  }

  void check_events_of_checks() {
    for (const EventCheck& check : scenario_.check.events) {
      for (const std::string_view name : events_of(check))
        good_ = check_event_name(scenario_, name_of(check), name, places_.check, r_) && good_;
    }
  }

  void check_server(std::string_view subject, NodeId node) {
    if (node.value <= scenario_.server_count()) return;
    wrong(ErrorCode::unknown_name, places_.network,
          formatted("{} {}, but there are only {} nodes besides clients", subject, node.value,
                    scenario_.server_count()));
  }

  void check_network() {
    NetworkSpec& network = scenario_.network;
    if (const auto* list = std::get_if<EdgeList>(&network.topology)) {
      if (list->edges.size() > max_edges) {
        wrong(ErrorCode::too_large, places_.network,
              "network.topology has " + std::to_string(list->edges.size()) + " links; at most " +
                  std::to_string(max_edges) + " are supported");
      }
      for (const Edge& edge : list->edges) {
        for (const NodeId end : {edge.a, edge.b})
          check_server("network.topology has a link to node", end);
        if (edge.a == edge.b) {
          wrong(ErrorCode::wrong_value, places_.network,
                "network.topology links node " + std::to_string(edge.a.value) + " to itself");
        }
      }
    }
    if (const auto* star = std::get_if<StarGraph>(&network.topology))
      check_server("network.topology.star.center is", star->center);
    check_zones(network);
    // A file of routers that was refused has its own errors.
    if (!r_.has_problems()) good_ = validate_routers(scenario_, places_.network, r_) && good_;
    for (LinkSpec& link : network.links) {
      resolve_names(link.from, false);
      resolve_names(link.to, false);
    }
    for (MessageSpec& each : network.messages) {
      for (Selector* end : {&each.from, &each.to}) {
        if (!resolve_names(*end, false)) continue;
        if (end->parts.size() == 1 && end->parts.front().node) continue;
        wrong(ErrorCode::wrong_value, end->parts.front().at,
              "network.messages: a message goes from one node to one node");
      }
    }
  }

  // A target names a group or a zone, so the two may share a name only if they have the same nodes.
  void check_name_of_zone(const ZoneSpec& zone) {
    if (!is_group(zone.zone)) return;
    const std::vector<Group> groups = scenario_.node_groups();
    std::vector<NodeId> in_zone = named_nodes(zone.nodes, groups);
    sort_ascending(in_zone);
    if (in_zone == std::ranges::find(groups, zone.zone, &Group::name)->nodes) return;
    wrong(ErrorCode::conflict, places_.network,
          "the zone " + in_quotes(zone.zone) +
              " has the name of a group, but other nodes; give the zone another name");
  }

  void check_zones(NetworkSpec& network) {
    std::vector<std::string_view> names;
    std::vector<std::string> zone_of(scenario_.node_count() + 1);
    for (ZoneSpec& zone : network.zones) {
      if (std::ranges::contains(names, zone.zone)) {
        wrong(ErrorCode::duplicate, places_.network,
              "network.zones names the zone " + in_quotes(zone.zone) + " twice");
      }
      names.push_back(zone.zone);
      if (!resolve_names(zone.nodes, false)) continue;
      check_name_of_zone(zone);
      for (const NodeId node : named_nodes(zone.nodes, scenario_.named_groups())) {
        std::string& taken = zone_of[node.value];
        if (!taken.empty() && taken != zone.zone) {
          wrong(ErrorCode::conflict, zone.nodes.parts.front().at,
                "node " + std::to_string(node.value) + " is in two zones, " + in_quotes(taken) +
                    " and " + in_quotes(zone.zone));
        }
        taken = zone.zone;
      }
    }
    bool are_entries_valid = true;
    bool joins_two_zones = false;
    for (const ZoneLatency& latency : network.zone_latency) {
      if (latency.zones.size() != 2) {
        are_entries_valid = false;
        wrong(ErrorCode::wrong_value, places_.network,
              "network.zone_latency: between takes two names of zones");
        continue;
      }
      joins_two_zones |= latency.zones[0] != latency.zones[1];
      for (const std::string& zone : latency.zones) {
        if (std::ranges::contains(names, zone)) continue;
        are_entries_valid = false;
        wrong(ErrorCode::unknown_name, places_.network,
              "network.zone_latency names " + in_quotes(zone) + ", which is not a zone",
              closest(zone, names));
      }
    }
    if (are_entries_valid && joins_two_zones) check_pairs_of_zones();
  }

  // The general latency is that of a local network, and so no guess for two distant zones.
  void check_pairs_of_zones() {
    const NetworkSpec& network = scenario_.network;
    std::set<std::pair<std::string_view, std::string_view>> given;
    for (const ZoneLatency& each : network.zone_latency)
      given.insert(std::minmax(each.zones[0], each.zones[1]));
    std::vector<std::string> missing;
    for (std::size_t i = 0; i < network.zones.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        const auto [a, b] = std::minmax(network.zones[i].zone, network.zones[j].zone);
        if (!given.contains({a, b}))
          missing.push_back("between " + in_quotes(a) + " and " + in_quotes(b));
      }
    }
    if (!missing.empty())
      wrong(ErrorCode::missing_key, places_.network,
            "network.zone_latency has no entry " + first_few(missing) +
                "; give each pair of zones a latency");
  }

  bool may_name_client(const Selector::Part& part) const {
    return part.node ? part.node.value > scenario_.server_count()
                     : part.group == "client" || is_node_word(part.group);
  }

  // Turns "c1" into a node number and validates every name. Only faults may use roles.
  bool resolve_names(Selector& selector, bool roles_allowed) {
    bool good = true;
    const auto object = [&](ErrorCode code, Position at, std::string sentence,
                            std::string_view suggestion = {}) {
      wrong(code, at, std::string(r_.path()) + ": " + std::move(sentence), suggestion);
      good = false;
    };
    for (Selector::Part& part : selector.parts) {
      if (part.is(Role::balancer) && is_group(name_of(Role::balancer)))
        part.group = name_of(Role::balancer);
      resolve_label(part);
      if (places_.has_wrong_workload && may_name_client(part)) {
        good = false;
        continue;
      }
      if (!part.node && is_node_word(part.group)) {
        const auto number = static_cast<std::uint32_t>(std::stoul(part.group.substr(1, 8)));
        if (number == 0 || number > scenario_.client_count()) {
          object(ErrorCode::unknown_name, part.at,
                 "there is no client " + in_quotes(part.group) + "; the scenario has " +
                     std::to_string(scenario_.client_count()) + " clients");
          continue;
        }
        part.node = {scenario_.server_count() + number};
        part.group.clear();
      }
      if (part.node) {
        if (part.node.value <= scenario_.node_count()) continue;
        object(ErrorCode::unknown_name, part.at,
               formatted("there is no node {}; the scenario has {} nodes, clients included",
                         part.node.value, scenario_.node_count()));
      } else if (!part.group.empty()) {
        if (part.group == "client" || is_group(part.group) || is_zone(part.group)) continue;
        std::vector<std::string_view> words = group_names();
        words.emplace_back("client");
        for (const ZoneSpec& zone : scenario_.network.zones) words.push_back(zone.zone);
        words.append_range(enumerators(Role{}));
        object(ErrorCode::unknown_name, part.at,
               formatted("{} is neither a group of nodes, nor a zone, nor a role; expected the "
                         "number of a node, or {}",
                         in_quotes(part.group), one_of(words)),
               closest(part.group, words));
      } else if (!roles_allowed) {
        object(ErrorCode::wrong_value, part.at,
               "a role is not possible here: name nodes or a group");
      } else if (!part.within.empty() && !is_group(part.within)) {
        object(ErrorCode::unknown_name, part.at,
               formatted("{} is no group of nodes; expected {}", in_quotes(part.within),
                         one_of(group_names())),
               closest(part.within, group_names()));
      }
    }
    return good;
  }

  // A target may be pasted from the output, which names a node with its group: "db/n5".
  void resolve_label(Selector::Part& part) const {
    const std::size_t slash = part.group.rfind("/n");
    if (slash == std::string::npos || is_group(part.group) || is_zone(part.group)) return;
    NodeId node;
    std::from_chars(part.group.data() + slash + 2, part.group.data() + part.group.size(),
                    node.value);
    if (scenario_.node_names().label(node) != part.group) return;
    part.node = node;
    part.group.clear();
  }

  void check_fault(Fault& fault) {
    bool good = true;
    for_each_selector(fault.action,
                      [&](Selector& selector) { good = resolve_names(selector, true) && good; });
    if (fault.when && fault.when->node) good = resolve_names(*fault.when->node, true) && good;
    if (fault.until && fault.until->node) good = resolve_names(*fault.until->node, true) && good;
    if (scenario_.kept_disks && fault.action.is<Wipe>()) {
      good_ = r_.error(ErrorCode::conflict, fault.where,
                       "a wipe cannot undo the first start; remove kept_disks");
    }
    good_ = validate_fault(scenario_, fault, good, r_) && good_;
  }

  const Places& places_;
};

std::vector<Problem> problems_with_target(Scenario scenario, const NodeGroup& target,
                                          const Places& places) {
  scenario.workload->target = target.name;
  Problems found;
  Reader r(found, "scenario");
  cross_validate(scenario, places, r);
  return found.sorted();
}

}  // namespace

bool cross_validate(Scenario& scenario, const Places& places, Reader& reader) {
  return CrossValidator(scenario, places, reader).check();
}

bool is_valid(Scenario& scenario) {
  Problems problems;
  Reader reader(problems, "candidate");
  return cross_validate(scenario, {}, reader);
}

bool check_default_target(const Scenario& s, const Places& places, Reader& r) {
  if (s.client_count() == 0 || !s.workload->target.empty() || s.groups.size() == 1 ||
      r.has_problems())
    return true;
  const NodeGroup& first = s.groups.front();
  const std::vector<Problem> problems = problems_with_target(s, first, places);
  const auto may_blame_target = [&](const Problem& each) {
    return each.code == ErrorCode::unsupported || each.at == first.at;
  };
  if (std::ranges::none_of(problems, may_blame_target)) return true;
  // Another group can serve the workload if it ends some of the problems, and brings no new one.
  std::vector<std::string_view> able;
  std::vector<Problem> left;
  const auto is_known = [&](const Problem& each) { return std::ranges::count(problems, each) > 0; };
  for (std::size_t i = 1; i < std::min(s.groups.size(), max_listed_names); ++i) {
    std::vector<Problem> own = problems_with_target(s, s.groups[i], places);
    if (own.size() >= problems.size() || !std::ranges::all_of(own, is_known)) continue;
    able.push_back(s.groups[i].name);
    left = std::move(own);
  }
  if (able.empty()) return true;
  const std::string advice =
      "; the first group is the default of workload.target, so set that to " + one_of(able);
  for (const Problem& each : problems) {
    r.error(each.code, each.at, each.sentence + (std::ranges::count(left, each) == 0 ? advice : ""),
            each.suggestion);
  }
  return false;
}

}  // namespace ballast
