#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

// Builds, seeds and boots a world.
namespace ballast {

World::World(std::uint64_t seed, Ties ties) : seed_(seed), scheduler_(seed, ties) {}

NodeId World::add_node(NodeSettings settings, std::unique_ptr<Process> process) {
  SIM_ASSERT(counters_.events == 0, "nodes are added before the world boots");
  const NodeId id{node_count() + 1};
  process->attach(pools_);
  proxy_calls_.add_node(id, settings.group);
  Node& node = nodes_.emplace_back();
  node.name = std::move(settings.name);
  node.clock = settings.clock;
  node.own_drift_ppb = settings.clock.drift_ppb();
  node.disk = Disk(std::move(settings.disk));
  node.is_client = settings.is_client;
  node.nic = Nic(settings.nic);
  has_nics_ = has_nics_ || settings.nic.bandwidth;
  if (settings.cpu) {
    node.fault_bits |= costs_bit;
    node.cpu = Cpu(std::move(settings.cpu));
    node.cpu.reseed(Stream(seed_, Purpose::cpu, id.value));
  }
  node.choices = Stream(seed_, Purpose::choice, id.value);
  node.disk.reseed(Stream(seed_, Purpose::flush, id.value));
  timers_.add_node(id, process->timer_count(), seed_);
  node.process = std::move(process);
  return id;
}

void World::set_members(const std::vector<NodeId>& nodes, std::vector<NodeId> members) {
  SIM_ASSERT(std::is_sorted(members.begin(), members.end()), "members are ascending");
  for (const NodeId node : nodes) at(node).members = static_cast<std::uint32_t>(members_.size());
  members_.push_back(std::move(members));
}

void World::reseed(std::uint64_t seed) {
  seed_ = seed;
  scheduler_.reseed(seed);
  network_.reseed(seed);
  for (std::uint32_t id = 1; id <= node_count(); ++id) {
    Node& node = at({id});
    node.choices = Stream(seed, Purpose::choice, id);
    node.disk.reseed(Stream(seed, Purpose::flush, id));
    node.cpu.reseed(Stream(seed, Purpose::cpu, id));
    node.process->reseed(seed);
    for (Imposed& imposed : node.conditions) {
      imposed.draws = Stream(seed, Purpose::condition, mix(imposed.number));
    }
  }
  timers_.reseed(seed);
}

void World::observe(Observer* observer) {
  watcher_.observer = observer;
  watcher_.wanted = observer == nullptr ? 0 : observer->wants();
  watcher_.requests = observer != nullptr && observer->wants_requests();
  watcher_.states = observer != nullptr && observer->wants_states();
}

void World::boot() {
  handler_watch_.watch(*this);
  for (std::uint32_t id = 1; id <= node_count(); ++id) start({id});
}

void World::set_network(Network network) { network_ = std::move(network); }

void World::use_tcp(LinkSet links, Duration timeout) {
  for (const NodeId id : links.ends().nodes()) at(id).fault_bits |= tcp_bit;
  tcp_ = Tcp(std::move(links), node_count(), timeout);
}

std::uint64_t World::bytes_of_nodes() const {
  constexpr std::uint64_t of_node = 4096;
  std::uint64_t bytes = timers_.slot_count() * 96;
  for (const Node& node : nodes_)
    bytes += of_node + node.askers.size() * 48 + node.process->bytes_held();
  return bytes;
}

World::World(const World&) = default;
World::World(World&&) noexcept = default;
World& World::operator=(const World& other) { return *this = World(other); }
World& World::operator=(World&&) noexcept = default;
World::~World() = default;

}  // namespace ballast
