#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/work_meter.h"
#include "sim/kernel/node_size.h"
#include "sim/kernel/world.h"

// Builds, seeds and boots a world.
namespace ballast {

World::World(std::uint64_t seed, Ties ties) : seed_(seed), scheduler_(seed, ties) {}

NodeId World::add_node(NodeSettings settings, std::unique_ptr<Process> process) {
  SIM_ASSERT(counters_.events == 0, "nodes are added before the world boots");
  const NodeId id{node_count() + 1};
  process->attach(pools_);
  proxy_calls_.add_node(id, settings.group);
  if (settings.nic.bandwidth) messaging_.use_nics();
  timers_.add_node(id, process->timer_count(), seed_);
  machines_.emplace_back(id, std::move(settings), std::move(process), seed_);
  ++node_count_;
  return id;
}

void World::set_members(const std::vector<NodeId>& nodes, std::vector<NodeId> members) {
  SIM_ASSERT(std::is_sorted(members.begin(), members.end()), "members are ascending");
  for (const NodeId node : nodes)
    at(node).member_list_index = static_cast<std::uint32_t>(member_lists_.size());
  member_lists_.push_back(std::move(members));
}

void World::reseed(std::uint64_t seed) {
  seed_ = seed;
  scheduler_.reseed(seed);
  messaging_.network().reseed(seed);
  for (Machine& node : machines_) node.reseed(seed);
  timers_.reseed(seed);
}

void World::observe(Observer* observer) {
  handler_watch_.watch(*this);  // A copy of a world is not booted again.
  attached_.observer = observer;
  attached_.world = this;
  attached_.wanted = observer == nullptr ? 0 : observer->wants();
  attached_.wants_requests = observer != nullptr && observer->wants_requests();
  attached_.wants_states = observer != nullptr && observer->wants_states();
}

void World::boot() {
  // Building a world and judging it in the end cost about this much, however short its run is.
  constexpr std::uint64_t work_per_world = 200, work_per_node = 20;
  count_work(work_per_world + work_per_node * node_count());
  handler_watch_.watch(*this);
  for (std::uint32_t id = 1; id <= node_count(); ++id) start({id});
}

void World::set_network(Network network) { messaging_.network() = std::move(network); }

void World::use_tcp(LinkSet links, Duration timeout) {
  for (const NodeId id : links.ends().nodes()) at(id).use_tcp();
  messaging_.use_tcp(Tcp(std::move(links), node_count(), timeout));
}

std::uint64_t World::bytes_of_nodes() const {
  constexpr std::uint64_t bytes_per_timer = 96;
  constexpr std::uint64_t bytes_per_open_request = 48;
  std::uint64_t bytes = timers_.slot_count() * bytes_per_timer;
  for (const Machine& node : machines_)
    bytes += bytes_per_node + node.reply_connections.size() * bytes_per_open_request +
             node.process->bytes_held();
  return bytes;
}

World::World(const World&) = default;
World::World(World&&) noexcept = default;
World& World::operator=(const World& other) { return *this = World(other); }
World& World::operator=(World&&) noexcept = default;
World::~World() = default;

}  // namespace ballast
