// Walks the described fields of all algorithms, and requires an experiment for each limit.
#include "sim/curve/upgrades.h"

#include <doctest/doctest.h>

#include <map>
#include <set>

#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "tests/support/scenario_text.h"

namespace ballast::upgrading {
namespace {

// These limits are off by default. Each example sets its limit to 421, or also to 423.
const std::map<std::string, std::string> examples = {
    {"balancer max_in_flight", R"("max_in_flight": 421)"},
    {"balancer rate_limit.rate", R"("rate_limit": {"rate": "421/s"})"},
    {"balancer rate_limit.burst", R"("rate_limit": {"rate": "9/s", "burst": 421})"},
    {"balancer limiter.aimd.max", R"("limiter": {"aimd": {"max": 421}})"},
    {"balancer limiter.vegas.max", R"("limiter": {"vegas": {"max": 421}})"},
    {"balancer limiter.gradient.max", R"("limiter": {"gradient": {"max": 421}})"},
    {"balancer max_connections", R"("max_connections": [421, 423])"},
    {"balancer max_accepted", R"("max_accepted": 421)"},
    {"balancer total_connections", R"("total_connections": 421)"},
    {"inference_server blocks", R"("blocks": 421)"},
    {"endpoint cache.keys", R"("cache": {"keys": 421})"},
    {"endpoint queue_limit", R"("queue_limit": 421)"},
    {"endpoint shared_resource.concurrency",
     R"("shared_resource": {"hold_time": "1ms", "concurrency": 421})"}};

void collect_limits(const TypeInfo& type, const std::string& prefix, std::set<std::string>& paths) {
  for (const FieldInfo& each : type.fields) {
    if (each.is_capacity_limit) paths.insert(prefix + each.name);
    collect_limits(each.type, prefix + each.name + ".", paths);
  }
  for (const TypeInfo& part : type.parts) collect_limits(part, prefix, paths);
}

Scenario scenario_with(const std::string& algorithm, const std::string& options) {
  std::string nodes = R"("g": {"algorithm": ")" + algorithm + R"(", "config": {)" + options + "}, ";
  nodes += algorithm == "balancer"
               ? R"("members": ["web"]}, "web": {"count": 2, "algorithm": "endpoint"})"
               : R"("count": 3})";
  if (algorithm == "replica") nodes += R"(, "monitor": {"algorithm": "replica_monitor"})";
  return scenario_from(R"({"nodes": {)" + nodes + "}}");
}

TEST_CASE("every field that is marked as a limit is tried as the bottleneck") {
  int tried = 0;
  for (const AlgorithmInfo& algorithm : algorithms()) {
    std::set<std::string> paths;
    collect_limits(algorithm.config.info(), "", paths);
    for (const std::string& path : paths) {
      const std::string limit = formatted("{} {}", algorithm.name, path);
      CAPTURE(limit);
      const std::string options = examples.contains(limit) ? examples.at(limit) : "";
      const Scenario scenario = scenario_with(std::string(algorithm.name), options);
      CurvePoint idle;
      idle.busiest_by_group.assign(scenario.groups.size(),
                                   std::vector<BusiestNode>(resource_count));
      const std::vector<Upgrade> upgrades = upgrades_of(scenario, idle, UpgradeSize::smallest);
      const auto upgrade = std::ranges::find(upgrades, path, &Upgrade::what);
      CHECK(upgrade != upgrades.end());
      if (upgrade == upgrades.end() || options.empty()) continue;
      const std::string doubled = resolved_json(upgrade->scenario);
      CHECK(doubled.contains("842"));
      CHECK(!doubled.contains("423"));
      ++tried;
    }
  }
  CHECK((tried > 0) == (find_algorithm("balancer") != nullptr));
}

}  // namespace
}  // namespace ballast::upgrading
