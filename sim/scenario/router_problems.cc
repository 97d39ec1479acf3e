#include "sim/scenario/router_problems.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t max_routers = 2'000;
constexpr std::size_t max_router_links = 60'000;  // each needs one of the network's profiles

class RouterCheck {
 public:
  RouterCheck(const RouterGraph& graph, Position at, std::vector<Problem>& problems)
      : graph_(graph), routers_(graph.routers()), at_(at), problems_(problems) {}

  void links() {
    if (routers_.size() > max_routers || graph_.links.size() > max_router_links) {
      wrong(ErrorCode::too_large, "network.topology.routers supports at most " +
                                      with_commas(max_routers) + " routers and " +
                                      with_commas(max_router_links) + " links");
    }
    if (graph_.links.empty())
      wrong(ErrorCode::missing_key, "network.topology.routers needs a graphml file, or links");
    for (const RouterLink& link : graph_.links) {
      if (link.between.size() != 2 || link.between.front() == link.between.back()) {
        wrong(ErrorCode::wrong_value,
              "network.topology.routers: between takes the names of two different routers");
      } else if (!links_.insert(std::minmax(link.between.front(), link.between.back())).second) {
        wrong(ErrorCode::duplicate, "network.topology.routers links " +
                                        in_quotes(link.between.front()) + " and " +
                                        in_quotes(link.between.back()) + " twice");
      }
    }
  }

  void zones(const Scenario& scenario) {
    const NetworkSpec& network = scenario.network;
    for (const ZoneSpec& zone : network.zones) is_router(zone.zone, "network.zones", at_);
    for (const Group& group : scenario.node_groups()) {
      const auto placed = std::ranges::count_if(group.zones, [](auto zone) { return zone != 0; });
      if (placed == std::ssize(group.nodes)) continue;
      wrong(ErrorCode::invalid_config, "network.zones must attach every node of " +
                                           in_quotes(group.name) +
                                           " to a router, as in {\"name\": " +
                                           in_quotes(routers_.empty() ? "" : routers_.front()) +
                                           ", \"nodes\": " + in_quotes(group.name) + "}");
    }
    if (!network.zone_latency.empty() || !network.links.empty()) {
      wrong(ErrorCode::conflict,
            "with routers, their links give the delays; remove network.zone_latency, "
            "network.round_trips and network.links");
    }
  }

  void fault(const LinkDown& down, Position at) {
    if (down.between.size() != 2)
      return problems_.push_back(
          {ErrorCode::wrong_value, at, "link_down takes the names of two routers"});
    const std::string& a = down.between.front();
    const std::string& b = down.between.back();
    const bool has_a = is_router(a, "link_down", at);
    if (!is_router(b, "link_down", at) || !has_a || links_.contains(std::minmax(a, b))) return;
    std::vector<std::string> neighbours;
    for (const auto& [one, other] : links_) {
      if (one == a || other == a) neighbours.push_back(in_quotes(one == a ? other : one));
    }
    problems_.push_back({ErrorCode::unknown_name, at,
                         "link_down: no link joins " + in_quotes(a) + " and " + in_quotes(b) +
                             "; the first is linked to " + first_few(neighbours)});
  }

 private:
  void wrong(ErrorCode code, std::string sentence) {
    problems_.push_back({code, at_, std::move(sentence)});
  }

  bool is_router(const std::string& name, const std::string& key, Position at) {
    if (std::ranges::count(routers_, name) > 0) return true;
    const std::vector<std::string_view> names(routers_.begin(), routers_.end());
    std::vector<std::string> quoted;
    for (const std::string& each : routers_) quoted.push_back(in_quotes(each));
    problems_.push_back({ErrorCode::unknown_name, at,
                         key + " names " + in_quotes(name) + ", which is no router with a link; " +
                             "there are " + first_few(quoted),
                         std::string(closest(name, names))});
    return false;
  }

  const RouterGraph& graph_;
  std::vector<std::string> routers_;
  std::set<std::pair<std::string, std::string>> links_;
  Position at_;
  std::vector<Problem>& problems_;
};

}  // namespace

std::vector<Problem> router_problems(const Scenario& scenario, Position at) {
  std::vector<Problem> problems;
  const auto* graph = std::get_if<RouterGraph>(&scenario.network.topology);
  if (!scenario.network.round_trips.empty() || (graph != nullptr && !graph->graphml.empty()))
    return {{ErrorCode::cannot_read, at, "the file that the network names has not been read"}};
  std::optional<RouterCheck> check;
  if (graph != nullptr) {
    check.emplace(*graph, at, problems).links();
    if (!problems.empty()) return problems;
    check->zones(scenario);
  }
  for (const Fault& fault : scenario.faults) {
    const auto* down = fault.action.get_if<LinkDown>();
    if (down == nullptr) continue;
    if (check) {
      check->fault(*down, fault.where);
    } else {
      problems.push_back({ErrorCode::conflict, fault.where,
                          "link_down needs routers in network.topology; between two "
                          "nodes, use \"partition\""});
    }
  }
  return problems;
}

std::vector<std::string> isolated_zones(const RouterGraph& graph, const NetworkSpec& network) {
  std::map<std::string, std::vector<std::string>> neighbours;
  for (const RouterLink& link : graph.links) {
    neighbours[link.between.front()].push_back(link.between.back());
    neighbours[link.between.back()].push_back(link.between.front());
  }
  // A router leaves the map when the search reaches it.
  for (std::vector open{network.zones.front().zone}; !open.empty();) {
    const auto reached = neighbours.extract(open.back());
    open.pop_back();
    if (reached) open.insert(open.end(), reached.mapped().begin(), reached.mapped().end());
  }
  std::vector<std::string> isolated;
  for (const ZoneSpec& zone : network.zones) {
    if (neighbours.contains(zone.zone)) isolated.push_back(zone.zone);
  }
  return isolated;
}

}  // namespace ballast
