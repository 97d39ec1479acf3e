// Implements validate_routers().
#include <algorithm>
#include <set>
#include <utility>

#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/scenario/validator.h"

namespace ballast {
namespace {

constexpr std::size_t max_routers = 2'000;
constexpr std::size_t max_router_links = 60'000;  // each needs one of the network's profiles

class RouterValidator : Validator {
 public:
  RouterValidator(Scenario& scenario, Position at, Reader& r) : Validator(scenario, r, at) {}

  bool check() {
    if (!scenario_.network.round_trips.empty() || (graph_ != nullptr && !graph_->graphml.empty()))
      return r_.error(ErrorCode::cannot_read, at_,
                      "the file that the network names has not been read");
    if (graph_ != nullptr) {
      routers_ = graph_->routers();
      check_links();
      if (!good_) return false;
      check_zones();
    }
    for (const Fault& fault : scenario_.faults) {
      if (const auto* down = fault.action.get_if<LinkDown>()) check_fault(*down, fault.where);
    }
    return good_;
  }

 private:
  void check_links() {
    if (routers_.size() > max_routers || graph_->links.size() > max_router_links) {
      wrong(ErrorCode::too_large, "network.topology.routers supports at most " +
                                      with_commas(max_routers) + " routers and " +
                                      with_commas(max_router_links) + " links");
    }
    if (graph_->links.empty())
      wrong(ErrorCode::missing_key, "network.topology.routers needs a graphml file, or links");
    for (const RouterLink& link : graph_->links) {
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

  void check_zones() {
    const NetworkSpec& network = scenario_.network;
    for (const ZoneSpec& zone : network.zones) is_router(zone.zone, "network.zones", at_);
    for (const Group& group : scenario_.node_groups()) {
      const auto placed = std::ranges::count_if(group.zones, [](auto zone) { return zone != 0; });
      if (placed == std::ssize(group.nodes)) continue;
      wrong(ErrorCode::invalid_config,
            formatted("network.zones must attach every node of {} to a router, as in "
                      R"({"name": {}, "nodes": {}})",
                      in_quotes(group.name), in_quotes(routers_.empty() ? "" : routers_.front()),
                      in_quotes(group.name)));
    }
    if (!network.zone_latency.empty() || !network.links.empty()) {
      wrong(ErrorCode::conflict,
            "with routers, their links give the delays; remove network.zone_latency, "
            "network.round_trips and network.links");
    }
  }

  void check_fault(const LinkDown& down, Position at) {
    if (graph_ == nullptr)
      return wrong(
          ErrorCode::conflict, at,
          "link_down needs routers in network.topology; between two nodes, use \"partition\"");
    if (down.between.size() != 2)
      return wrong(ErrorCode::wrong_value, at, "link_down takes the names of two routers");
    const std::string& a = down.between.front();
    const std::string& b = down.between.back();
    const bool has_a = is_router(a, "link_down", at);
    if (!is_router(b, "link_down", at) || !has_a || links_.contains(std::minmax(a, b))) return;
    std::vector<std::string> neighbours;
    for (const auto& [one, other] : links_) {
      if (one == a || other == a) neighbours.push_back(in_quotes(one == a ? other : one));
    }
    wrong(ErrorCode::unknown_name, at,
          formatted("link_down: no link joins {} and {}; the first is linked to {}", in_quotes(a),
                    in_quotes(b), first_few(neighbours)));
  }

  bool is_router(const std::string& name, const std::string& key, Position at) {
    if (std::ranges::count(routers_, name) > 0) return true;
    const std::vector<std::string_view> names(routers_.begin(), routers_.end());
    std::vector<std::string> quoted;
    for (const std::string& each : routers_) quoted.push_back(in_quotes(each));
    wrong(ErrorCode::unknown_name, at,
          formatted("{} names {}, which is no router with a link; there are {}", key,
                    in_quotes(name), first_few(quoted)),
          closest(name, names));
    return false;
  }

  const RouterGraph* graph_ = std::get_if<RouterGraph>(&scenario_.network.topology);
  std::vector<std::string> routers_;
  std::set<std::pair<std::string, std::string>> links_;
};

}  // namespace

bool validate_routers(Scenario& scenario, Position at, Reader& r) {
  return RouterValidator(scenario, at, r).check();
}

}  // namespace ballast
