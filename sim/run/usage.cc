#include "sim/run/usage.h"

#include <algorithm>

namespace ballast {
namespace {

std::string largest_part(const BusyTime& busy) {
  const auto shorter = [](const auto& a, const auto& b) { return a.time < b.time; };
  const auto most = std::max_element(busy.parts().begin(), busy.parts().end(), shorter);
  if (most == busy.parts().end()) return {};
  const std::string what = most->activity == Activity::applying ? "commands" : "requests";
  return std::string(name_of(most->activity)) + " " +
         (most->message.empty() ? what : most->message);
}

}  // namespace

std::array<Busiest, resource_count> busiest_of(const Scenario& s, const std::vector<Usage>& usage,
                                               Duration window) {
  std::array<Busiest, resource_count> busiest;
  NodeId node;
  const auto offer = [&](Resource resource, Wide ns, const std::string& mostly = {}) {
    // Work counts when it is taken on, so an overloaded resource may have more than it can do.
    const Wide share = std::min<Wide>(ns * 1'000'000 / static_cast<Wide>(window.ns), 1'000'000);
    Busiest& most = busiest[static_cast<std::size_t>(resource)];
    if (share > most.share) most = {node, static_cast<std::uint64_t>(share), mostly};
  };
  const auto ns = [](Duration time) { return static_cast<Wide>(time.ns); };
  for (const NodeGroup& group : s.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      node = node.next();
      const Usage& used = usage[node.value - 1];
      offer(Resource::cpu, ns(used.cpu.total()) / s.cpu_of(group).cores, largest_part(used.cpu));
      offer(Resource::nic, ns(used.nic.total()), largest_part(used.nic));
      offer(Resource::disk, ns(used.disk));
      const std::uint64_t capacity = group.algorithm->options(group.config_of(node)).capacity();
      if (capacity > 0)
        offer(Resource::workers, Wide{used.requests} * 1'000'000'000'000 / capacity);
    }
  }
  return busiest;
}

UsageMark mark_usage(const Scenario& s, const World& world) {
  UsageMark mark{world.now(), std::vector<Usage>(s.server_count())};
  for (std::uint32_t i = 0; i < mark.usage.size(); ++i) mark.usage[i].add(world.usage({i + 1}), -1);
  return mark;
}

std::string overloaded_resource(const Scenario& s, const World& world, const UsageMark& since) {
  if (world.now() <= since.at) return {};
  std::vector<Usage> usage = since.usage;
  usage.resize(s.server_count());
  for (std::uint32_t i = 0; i < usage.size(); ++i) usage[i].add(world.usage({i + 1}));
  const auto busiest = busiest_of(s, usage, world.now() - since.at);
  const auto most = std::ranges::max_element(busiest, {}, &Busiest::share);
  if (most->share < 900'000) return {};
  return Sentence("{} is overloaded ({}{})", most->node,
                  static_cast<Resource>(most - busiest.begin()),
                  most->mostly.empty() ? "" : ", mostly " + most->mostly)
      .text();
}

}  // namespace ballast
