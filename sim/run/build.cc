#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/base/assert.h"
#include "sim/load/client.h"
#include "sim/load/dialect.h"
#include "sim/protocol/host/sidecar.h"
#include "sim/run/readiness.h"
#include "sim/run/run.h"
#include "sim/scenario/network.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

Clock draw_clock(const ClockSpec& spec, std::uint64_t seed, NodeId node) {
  Stream draws(seed, Purpose::clock, node.value);
  const std::uint64_t offset_word = draws.next();
  const std::uint64_t drift_word = draws.next();
  const auto range = static_cast<std::uint64_t>((spec.offset.max - spec.offset.min).ns) + 1;
  const auto offset = static_cast<std::int64_t>(scale(offset_word, range));
  // A clock's drift is in parts per billion, and uniform between the negative and positive limit.
  const std::int64_t max_drift = spec.drift_ppm * 1000;
  const auto span = static_cast<std::uint64_t>(max_drift) * 2 + 1;
  const std::int64_t drift = static_cast<std::int64_t>(scale(drift_word, span)) - max_drift;
  return {spec.offset.min + Duration{offset}, drift};
}

// Holds a group's view of all server groups, and its options once they are bound to those groups.
struct ConnectedGroup {
  Peers peers;
  std::any config;
};

std::vector<ConnectedGroup> connect_groups(const Scenario& scenario, const JobSource* jobs) {
  std::vector<ConnectedGroup> all;
  for (const NodeGroup& group : scenario.groups) {
    Peers peers = group.connects() ? scenario.peers_of(group) : Peers{};
    peers.jobs = jobs;
    if (scenario.workload) peers.key_names = scenario.workload->key_names.shared();
    std::any config = group.algorithm->connected(group.config, peers);
    all.push_back({std::move(peers), std::move(config)});
  }
  return all;
}

std::unique_ptr<Process> make_server(const NodeGroup& group, const ConnectedGroup& connected,
                                     NodeId node) {
  const AlgorithmInfo& algorithm = *group.algorithm;
  const std::any& node_config = group.config_of(node);
  if (&node_config == &group.config) return algorithm.make(connected.config);
  return algorithm.make(algorithm.connected(node_config, connected.peers));
}

void add_servers(const Scenario& scenario, const std::vector<Group>& groups, const JobSource* jobs,
                 World& world) {
  const std::vector<ConnectedGroup> connected = connect_groups(scenario, jobs);
  const auto servers =
      std::make_shared<std::vector<NodeId>>(NodeSet::first(scenario.server_count()).nodes());
  std::vector<const AlgorithmConfig*> with_sidecars;
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const AlgorithmInfo& algorithm = *scenario.groups[g].algorithm;
    if (scenario.groups[g].connects())
      with_sidecars.push_back(&algorithm.options(connected[g].config));
  }
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const NodeGroup& group = scenario.groups[g];
    const CpuSpec& cpu = scenario.cpu_of(group);
    const auto cpu_costs = cpu.has_costs() ? std::make_shared<const CpuSpec>(cpu) : nullptr;
    for (const NodeId node : groups[g].nodes) {
      NodeSettings settings;
      settings.name = to_text(node);
      settings.group = static_cast<std::uint32_t>(g + 1);
      settings.clock = draw_clock(group.clock.value_or(scenario.clock), scenario.seed, node);
      settings.cpu = cpu_costs;
      settings.nic = scenario.nic_of(group);
      settings.disk = scenario.disk_of(group);
      std::unique_ptr<Process> server = make_server(group, connected[g], node);
      if (scenario.dialect() != nullptr)
        server = programs().adapt_server(scenario, group, std::move(server));
      const auto attach_sidecar = [&](std::unique_ptr<Process> sidecar) {
        if (sidecar) server = with_sidecar(std::move(server), std::move(sidecar), servers);
      };
      if (const auto& [detector, config] = scenario.detector; detector != nullptr)
        attach_sidecar(detector->make(config));
      for (const AlgorithmConfig* options : with_sidecars) attach_sidecar(options->sidecar(node));
      world.add_node(std::move(settings), std::move(server));
    }
  }
}

void add_clients(const Scenario& scenario, const std::vector<Group>& groups, const JobSource* jobs,
                 Duration start, World& world) {
  if (scenario.client_count() == 0) return;
  const auto target = std::ranges::find(groups, scenario.workload->target, &Group::name);
  const Traits target_traits = scenario.workload_target().traits();
  const auto* replay = std::get_if<Replay>(&scenario.workload->arrivals);
  const auto service_times = replay != nullptr ? replay->service_times() : SharedList<Duration>{};
  for (std::uint32_t i = 0; i < scenario.workload->clients; ++i) {
    NodeSettings settings;
    settings.name = "c" + std::to_string(i + 1);
    settings.is_client = true;
    ClientSettings client{*scenario.workload, scenario.seed, i, target->nodes,
                          scenario.server_count()};
    client.workload.start = start;
    client.workload.final_reads = scenario.final_reads();
    client.service_times = service_times;
    client.has_interchangeable_servers = has_interchangeable_servers(scenario);
    client.switches_server_on_error = target_traits.reports_errors_without_redirect;
    if (jobs != nullptr) client.jobs = jobs->clone();
    world.add_node(std::move(settings), scenario.dialect() != nullptr
                                            ? programs().make_client(scenario, client)
                                            : std::make_unique<Client>(std::move(client)));
  }
}

void set_members(const Scenario& scenario, const std::vector<Group>& groups, World& world) {
  std::map<std::string_view, std::size_t> indices;
  for (std::size_t i = 0; i < groups.size(); ++i) indices[groups[i].name] = i;
  for (std::size_t i = 0; i < scenario.groups.size(); ++i) {
    std::set<std::size_t> member_groups;
    for (const std::string& name : scenario.groups[i].members) {
      if (const auto found = indices.find(name); found != indices.end())
        member_groups.insert(found->second);
    }
    std::vector<NodeId> members;
    for (const std::size_t g : member_groups)
      members.insert(members.end(), groups[g].nodes.begin(), groups[g].nodes.end());
    world.set_members(groups[i].nodes, std::move(members));
  }
}

LinkSet tcp_links(const NetworkSpec& spec, const std::vector<Group>& groups, std::uint32_t nodes) {
  const LinkSet all(NodeSet::first(nodes), NodeSet::first(nodes));
  LinkSet tcp = spec.transport == Transport::tcp ? all : LinkSet();
  for (const LinkSpec& link : spec.links) {
    if (!link.transport) continue;
    const LinkSet pairs =
        LinkSet::between(named_nodes(link.from, groups), named_nodes(link.to, groups));
    std::vector<LinkBlock> merged_blocks(tcp.blocks().begin(), tcp.blocks().end());
    merged_blocks.insert(merged_blocks.end(), pairs.blocks().begin(), pairs.blocks().end());
    tcp = link.transport == Transport::tcp ? LinkSet(std::move(merged_blocks)) : tcp - pairs;
  }
  return tcp;
}

MessageOverrides message_overrides_of(const NetworkSpec& spec) {
  std::vector<MessageOverride> overrides;
  for (const MessageSpec& each : spec.messages) {
    overrides.push_back({each.from.parts.front().node, each.to.parts.front().node, each.message,
                         each.nth, each.lost, each.delay, each.copy});
  }
  return MessageOverrides(std::move(overrides));
}

}  // namespace

World build_world(const Scenario& scenario) {
  return build_world(scenario, start_of_workload(scenario));
}

World build_world(const Scenario& scenario, Duration workload_start) {
  World world(scenario.seed, scenario.ties);
  const std::vector<Group> groups = scenario.node_groups();
  const std::unique_ptr<JobSource> jobs = scenario.workload && scenario.workload->jobs
                                              ? scenario.workload->jobs->source(scenario.seed)
                                              : nullptr;
  add_servers(scenario, groups, jobs.get(), world);
  add_clients(scenario, groups, jobs.get(), workload_start, world);
  set_members(scenario, groups, world);
  world.set_network(network_of(scenario, scenario.network, groups));
  if (scenario.network.uses(Transport::tcp))
    world.use_tcp(tcp_links(scenario.network, groups, world.node_count()),
                  scenario.network.tcp_timeout);
  if (scenario.workload) world.set_value_size(scenario.workload->value_size);
  if (scenario.workload && scenario.workload->has_retries_off()) world.deliver_requests_once();
  world.set_message_fates(message_overrides_of(scenario.network));
  return world;
}

}  // namespace ballast
