#include "sim/kernel/network.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {

Network::Network(std::uint64_t seed, std::uint32_t nodes, LinkProfile profile,
                 std::vector<std::string> routers)
    : seed_(seed),
      nodes_(nodes + static_cast<std::uint32_t>(routers.size())),
      profiles_(std::move(profile)),
      links_(nodes_),
      routers_(std::move(routers)) {}

NodeId Network::router(std::string_view name) const {
  const auto found = std::find(routers_.begin(), routers_.end(), name);
  SIM_ASSERT(found != routers_.end(), "only routers of the topology are named");
  return {nodes_ + 1 - static_cast<std::uint32_t>(routers_.end() - found)};
}

void Network::reseed(std::uint64_t seed) {
  seed_ = seed;
  for (const std::uint64_t number : links_.numbers()) links_[number].has_key = false;
}

Time Network::last_arrival(const NodeSet& among) const {
  Time last;
  const auto has = [&](std::uint64_t place) {
    return among.contains({static_cast<std::uint32_t>(place + 1)});
  };
  for (const std::uint64_t number : links_.numbers()) {
    const Time arrival = links_[number].last_arrival;
    if (arrival > last && has(number / nodes_) && has(number % nodes_)) last = arrival;
  }
  return last;
}

void Network::change_profiles(const LinkSet& links, const ProfileChange& change) {
  profiles_.add(links, change);
  ++version_;
}

void Network::look_up_rules(Link& used, NodeId from, NodeId to) {
  used.profile = profiles_.number_of(from, to);
  used.routed = is_routed(from, to);
  used.harm = find_harm(from, to);
  used.version = version_;
}

void Network::add_edge(NodeId a, NodeId b) {
  constexpr std::uint64_t median = std::uint64_t{1} << 63;
  const Duration latency = profiles_.latency(a, b).at(median);
  edges_.push_back({a, b, std::clamp<std::int64_t>(latency.ns, 1, Routes::max_weight)});
  link(a, b).is_edge = link(b, a).is_edge = true;
}

void Network::start_routing(std::uint32_t ends, std::optional<Duration> convergence) {
  ends_ = ends;
  convergence_ = convergence;
  find_routes();
  original_routes_ = routes_;
}

void Network::find_routes() {
  ++version_;
  for (Routes::Edge& edge : edges_)
    edge.is_cut = link(edge.a, edge.b).known_cut || link(edge.b, edge.a).known_cut;
  routes_ = std::make_shared<const Routes>(has_routers() ? nodes_ : ends_, ends_, edges_);
}

bool Network::route_has(bool Harm::* kind, NodeId from, NodeId to) const {
  if (!has_routes()) return harm(from, to).*kind;
  return (harm(from, to).*kind && !is_bypassed(from, to)) ||
         any_hop(from, to, [&](NodeId here, NodeId next) { return harm(here, next).*kind; });
}

LinkSet Network::severed_pairs() const {
  std::vector<LinkBlock> hops;
  for (const LinkFault& fault : faults()) {
    if (!fault.condition)
      hops.insert(hops.end(), fault.links.blocks().begin(), fault.links.blocks().end());
  }
  return routed_over(LinkSet(std::move(hops)));
}

std::optional<Time> Network::announce(const LinkSet& links, Time now) {
  if (!convergence_) return std::nullopt;
  const Time due = saturating_add(now, *convergence_);
  const bool is_first = announcements_.empty() || announcements_.back().due < due;
  const std::size_t before = announcements_.size();
  for (const Routes::Edge& edge : edges_) {
    for (const auto& [from, to] : {std::pair(edge.a, edge.b), std::pair(edge.b, edge.a)}) {
      if (links.contains(from, to)) announcements_.push({due, from, to, harm(from, to).cut});
    }
  }
  return is_first && announcements_.size() > before ? std::optional(due) : std::nullopt;
}

std::optional<std::pair<NodeId, NodeId>> Network::converge(Time limit) {
  std::optional<std::pair<NodeId, NodeId>> first;
  for (; !announcements_.empty() && announcements_.front().due <= limit; announcements_.pop()) {
    const Announcement& news = announcements_.front();
    const bool was_cut = std::exchange(link(news.from, news.to).known_cut, news.is_cut);
    if (was_cut != news.is_cut && !first) first.emplace(news.from, news.to);
  }
  if (first) find_routes();
  return first;
}

// Arrival times must differ, because events of the same instant may be shuffled.
void Network::keep_order(Link& link, Time& arrival) {
  if (arrival <= link.last_arrival) arrival = saturating_add(link.last_arrival, {1});
  link.last_arrival = arrival;
}

bool Network::delivers_nothing(NodeId from, NodeId to) const {
  if (is_cut(from, to) || is_clogged(from, to)) return true;
  const auto loses_all = [&](NodeId here, NodeId next) {
    return std::ranges::any_of(tallies_, [&](const FaultTally& each) {
      return each.total_losses > 0 && condition_acts_on(each.links, here, next);
    });
  };
  return loses_all(from, to) || any_hop(from, to, loses_all);
}

std::vector<std::pair<NodeId, NodeId>> Network::used_links() const {
  std::vector<std::pair<NodeId, NodeId>> used;
  const auto node = [](std::uint64_t from_0) {
    return NodeId{static_cast<std::uint32_t>(from_0 + 1)};
  };
  for (const std::uint64_t number : links_.numbers()) {
    if (links_[number].count > 0) used.emplace_back(node(number / nodes_), node(number % nodes_));
  }
  return used;
}

Delivery Network::send_slow(NodeId from, NodeId to, Time now, std::uint64_t bytes) {
  Link& used = link(from, to);
  const std::uint64_t number = used.count++;
  bool fifo = profiles_[used.profile].fifo;
  Delivery delivery = used.routed ? send_along_route(from, to, number, now, fifo)
                                  : send_directly(from, to, used, number, now);
  if (may_meet_conditions(from, to)) {
    impair(from, to, number, now, bytes, fifo, delivery);
  } else if (fifo) {
    for (std::size_t i = 0; i < delivery.arrivals; ++i) keep_order(used, delivery.at[i]);
  }
  return delivery;
}

Delivery Network::send_directly(NodeId from, NodeId to, Link& used, std::uint64_t number,
                                Time now) const {
  if (used.harm.cut) return {0, DropReason::cut, 0, {}, 0};
  const LinkProfile& behaviour = profiles_[used.profile];
  if (!behaviour.loss.is_zero() &&
      behaviour.loss.happens(draw(stream_key(seed_, Purpose::loss, entity(from, to)), number))) {
    return {0, DropReason::lost, 0, {}, 0};
  }
  Delivery delivery{1, DropReason::lost, 0, {}, 0};
  delivery.at[0] = saturating_add(now, behaviour.latency.at(draw(key_of(used, from, to), number)));
  if (!behaviour.duplicate.is_zero() &&
      behaviour.duplicate.happens(
          draw(stream_key(seed_, Purpose::duplicate, entity(from, to)), number))) {
    delivery.arrivals = 2;
    const std::uint64_t copies = stream_key(seed_, Purpose::copy_delay, entity(from, to));
    delivery.at[1] = saturating_add(now, behaviour.latency.at(draw(copies, number)));
  }
  return delivery;
}

Delivery Network::send_along_route(NodeId from, NodeId to, std::uint64_t number, Time now,
                                   bool& fifo) {
  if (!routes_->next_hop(from, to)) return {0, DropReason::unreachable, 0, {}, 0};
  if (is_cut(from, to)) return {0, DropReason::cut, 0, {}, 0};
  Delivery delivery{1, DropReason::lost, 0, {now, now}, 0};
  bool duplicated = false;
  fifo = true;
  std::uint64_t hop = 0;
  const auto word = [&](Purpose purpose) { return hop_word(purpose, from, to, hop, number); };
  const bool lost = any_hop(from, to, [&](NodeId here, NodeId next) {
    const LinkProfile& behaviour = profiles_[current_link(here, next).profile];
    ++hop;
    duplicated |= behaviour.duplicate.happens(word(Purpose::duplicate));
    fifo &= behaviour.fifo;
    delivery.at[0] = saturating_add(delivery.at[0], behaviour.latency.at(word(Purpose::hop_delay)));
    delivery.at[1] =
        saturating_add(delivery.at[1], behaviour.latency.at(word(Purpose::copy_delay)));
    return behaviour.loss.happens(word(Purpose::loss));
  });
  if (lost) return {0, DropReason::lost, 0, {}, 0};
  delivery.arrivals = duplicated ? 2 : 1;
  return delivery;
}

}  // namespace ballast
