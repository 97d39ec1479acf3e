#include "sim/run/usage.h"

#include <algorithm>

namespace ballast {
namespace {

// BusiestNode::share is in millionths.
constexpr std::uint64_t always_busy_share = 1'000'000;
// A capacity is in thousandths of a job per second, so at a capacity of 1 a job takes this long.
constexpr Duration job_time_at_unit_capacity = 1000_s;

std::string main_activity_of(const BusyTime& busy) {
  const auto shorter = [](const auto& a, const auto& b) { return a.time < b.time; };
  const auto longest_activity = std::max_element(busy.parts().begin(), busy.parts().end(), shorter);
  if (longest_activity == busy.parts().end()) return {};
  const std::string what =
      longest_activity->activity == Activity::applying ? "commands" : "requests";
  return std::string(name_of(longest_activity->activity)) + " " +
         (longest_activity->message.empty() ? what : longest_activity->message);
}

}  // namespace

std::vector<BusyResources> busy_by_server(const Scenario& scenario, const std::vector<Usage>& usage,
                                          Duration window) {
  std::vector<BusyResources> servers(usage.size());
  NodeId node;
  const auto keep = [&](Resource resource, Wide ns, const std::string& main_activity = {}) {
    // Work counts when it is taken on, so an overloaded resource may have more than it can do.
    const Wide share =
        std::min<Wide>(ns * always_busy_share / static_cast<Wide>(window.ns), always_busy_share);
    if (share == 0) return;
    servers[node.value - 1][static_cast<std::size_t>(resource)] = {
        node, static_cast<std::uint64_t>(share), main_activity};
  };
  const auto ns = [](Duration time) { return static_cast<Wide>(time.ns); };
  for (const NodeGroup& group : scenario.groups) {
    for (const std::uint64_t capacity : group.capacities(node.next())) {
      node = node.next();
      const Usage& used = usage[node.value - 1];
      keep(Resource::cpu, ns(used.cpu.total()) / scenario.cpu_of(group).cores,
           main_activity_of(used.cpu));
      keep(Resource::nic, ns(used.nic.total()), main_activity_of(used.nic));
      keep(Resource::disk, ns(used.disk));
      if (capacity > 0)
        keep(Resource::workers, Wide{used.requests} * ns(job_time_at_unit_capacity) / capacity);
    }
  }
  return servers;
}

UsageMark mark_usage(const Scenario& scenario, const World& world) {
  UsageMark mark{world.now(), std::vector<Usage>(scenario.server_count())};
  for (std::uint32_t i = 0; i < mark.usage.size(); ++i)
    mark.usage[i].add(world.machine({i + 1}).usage, -1);
  return mark;
}

std::vector<BusyResources> busy_since(const UsageMark& since, const Scenario& scenario,
                                      const World& world) {
  if (world.now() <= since.at) return {};
  std::vector<Usage> usage = since.usage;
  usage.resize(scenario.server_count());
  for (std::uint32_t i = 0; i < usage.size(); ++i) usage[i].add(world.machine({i + 1}).usage);
  return busy_by_server(scenario, usage, world.now() - since.at);
}

BusyResources busiest_of(const std::vector<BusyResources>& servers) {
  BusyResources busiest;
  for (const BusyResources& server : servers) {
    for (std::size_t r = 0; r < resource_count; ++r) {
      if (server[r].share > busiest[r].share) busiest[r] = server[r];
    }
  }
  return busiest;
}

std::string overloaded_resource(const Scenario& scenario, const World& world,
                                const UsageMark& since) {
  const auto busiest = busiest_of(busy_since(since, scenario, world));
  const auto bottleneck = std::ranges::max_element(busiest, {}, &BusiestNode::share);
  if (!is_full(*bottleneck)) return {};
  return Sentence("{} is overloaded ({}{})", bottleneck->node,
                  static_cast<Resource>(bottleneck - busiest.begin()),
                  bottleneck->main_activity.empty() ? "" : ", mostly " + bottleneck->main_activity)
      .text();
}

}  // namespace ballast
