// Turns a partition shape into explicit links.
#include <algorithm>
#include <utility>

#include "sim/base/sort.h"
#include "sim/fault/act.h"

namespace ballast {
namespace {

using Nodes = std::vector<NodeId>;

template <class T>
void shuffle(std::vector<T>& items, Stream& random) {
  for (std::size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[random.below(i)]);
}

Nodes shuffled(Nodes nodes, Stream& random) {
  shuffle(nodes, random);
  return nodes;
}

Nodes without(Nodes nodes, NodeId node) {
  nodes.erase(std::remove(nodes.begin(), nodes.end(), node), nodes.end());
  return nodes;
}

// Collects the lists of nodes that stay connected, and sorts them for readability.
class KeptLinks {
 public:
  explicit KeptLinks(const Selector& among) { links_.among = among; }
  void connect_all(Nodes nodes) {
    sort_ascending(nodes);
    links_.keep.push_back(Selector::of(std::move(nodes)));
  }
  void connect(NodeId a, NodeId b) { connect_all({a, b}); }
  FaultAction take() {
    std::stable_sort(
        links_.keep.begin(), links_.keep.end(),
        [](const Selector& a, const Selector& b) { return nodes_of(a) < nodes_of(b); });
    return std::move(links_);
  }

 private:
  LinksOnly links_;
};

std::size_t bare_majority(const Nodes& nodes) { return nodes.size() / 2 + 1; }

// --- Splits --------------------------------------------------------------------------------------

// How many nodes the first part has, or nothing if every node chooses for itself.
std::optional<std::size_t> first_part_size(const Split& split, std::size_t nodes, Stream& random) {
  switch (split.sizes) {
    case Sizes::halves:
      return nodes / split.into;
    case Sizes::minority:
      return (nodes - 1) / 2;
    case Sizes::majority:
      return nodes / 2 + 1;
    case Sizes::one:
      return 1;
    case Sizes::uniform:
      return 1 + random.below(nodes - 1);
    case Sizes::coin:
      return std::nullopt;
  }
  return std::nullopt;
}

// Assigns each node to a random part. Retries if all nodes land in the same part.
std::optional<std::vector<Nodes>> assign_at_random(const std::vector<Nodes>& initial_parts,
                                                   const Nodes& nodes, Stream& random) {
  // With a node to place, an attempt fails with a probability of at most 1/2. The limit only ends
  // the loop if there is none, because `with` has taken all nodes.
  constexpr int max_attempts = 64;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    std::vector<Nodes> parts = initial_parts;
    for (const NodeId node : nodes) parts[random.below(parts.size())].push_back(node);
    if (std::count_if(parts.begin(), parts.end(), [](const Nodes& part) { return !part.empty(); }) >
        1) {
      return parts;
    }
  }
  return std::nullopt;
}

// Fills the first part, then distributes the remaining nodes evenly over the other parts.
std::optional<std::vector<Nodes>> parts_of(const Split& split, Stream& random) {
  const Nodes all = nodes_of(split.nodes);
  const NodeSet with = split.with ? nodes_of(*split.with) : Nodes{};
  std::vector<Nodes> parts(split.into);
  Nodes others;
  if (all.size() < 2) return std::nullopt;
  const std::optional<std::size_t> first_size = first_part_size(split, all.size(), random);
  for (const NodeId node : all) {
    if (with.contains(node)) {
      parts.front().push_back(node);
    } else {
      others.push_back(node);
    }
  }
  shuffle(others, random);
  if (!first_size) return assign_at_random(parts, others, random);
  if (*first_size < parts.front().size()) return std::nullopt;  // `with` names too many nodes.
  while (parts.front().size() < *first_size) {
    parts.front().push_back(others.back());
    others.pop_back();
  }
  for (std::size_t i = 0; i < others.size(); ++i) {
    parts[1 + i % (parts.size() - 1)].push_back(others[i]);
  }
  return parts;
}

// Each overload returns its shape as a Partition or LinksOnly of explicit nodes, or nothing if the
// nodes cannot form the shape now.
std::optional<FaultAction> explicit_fault(const Split& split, const SelectorContext& context,
                                          Stream& random) {
  std::optional<std::vector<Nodes>> parts = parts_of(split, random);
  if (!parts) return std::nullopt;
  if (split.clients) {
    for (const Group& group : context.groups) {
      if (group.name != "client") continue;
      for (const NodeId client : group.nodes) (*parts)[random.below(split.into)].push_back(client);
    }
  }
  Partition partition;
  for (Nodes& part : *parts) {
    sort_ascending(part);
    if (!part.empty()) partition.groups.push_back(Selector::of(std::move(part)));
  }
  if (partition.groups.size() < 2) return std::nullopt;
  return partition;
}

// --- Rings, chains and stars ---------------------------------------------------------------------

// A set of nodes takes memory for each run of consecutive numbers. In a ring of wholly random
// order, each node would reach a set with as many runs as a quarter of all nodes. So a large ring
// is shuffled in a limited number of runs.
Nodes shuffled_in_runs(const Nodes& nodes, Stream& random) {
  std::vector<Nodes> runs(std::min(nodes.size(), MajoritiesRing::max_shuffled_runs));
  for (std::size_t i = 0; i < nodes.size(); ++i)
    runs[i * runs.size() / nodes.size()].push_back(nodes[i]);
  shuffle(runs, random);
  Nodes order;
  for (const Nodes& run : runs) order.insert(order.end(), run.begin(), run.end());
  return order;
}

// Returns the nodes at the places from `begin` up to `end`, which may wrap around the ring.
Nodes arc_of(const Nodes& ring, std::size_t begin, std::size_t end) {
  Nodes arc;
  for (std::size_t place = begin; place < end; ++place) arc.push_back(ring[place % ring.size()]);
  return arc;
}

// Connects each place p from `begin` up to `end` with the places from begin + reach to p + reach.
// These pairs form a triangle. One list covers the largest rectangle in it, which leaves two
// triangles of half the size. So the lists name n log n nodes, where the pairs would be n squared.
void connect_to_next_arc(const Nodes& ring, std::size_t begin, std::size_t end, std::size_t reach,
                         KeptLinks& kept) {
  if (begin == end) return;
  const std::size_t middle = (begin + end) / 2;
  Nodes together = arc_of(ring, middle, end);
  std::ranges::copy(arc_of(ring, begin + reach, middle + reach + 1), std::back_inserter(together));
  kept.connect_all(std::move(together));
  connect_to_next_arc(ring, begin, middle, reach, kept);
  connect_to_next_arc(ring, middle + 1, end, reach, kept);
}

// Each node has n / 2 neighbours, rounded down: those next to it on either side, and if that number
// is odd one across. If n is odd too, one node is left over, and is linked to a second node across.
std::optional<FaultAction> explicit_fault(const MajoritiesRing& ring, const SelectorContext&,
                                          Stream& random) {
  const Nodes ring_order = shuffled_in_runs(nodes_of(ring.nodes), random);
  const std::size_t n = ring_order.size();
  if (n < 3) return std::nullopt;
  KeptLinks kept(ring.nodes);
  const auto link = [&](std::size_t i, std::size_t steps) {
    kept.connect(ring_order[i], ring_order[(i + steps) % n]);
  };
  const std::size_t neighbours = n / 2;
  const std::size_t reach = neighbours / 2;
  for (std::size_t begin = 0; reach > 0 && begin < n; begin += reach) {
    if (reach > 1) kept.connect_all(arc_of(ring_order, begin, begin + reach));
    connect_to_next_arc(ring_order, begin, std::min(begin + reach, n), reach, kept);
  }
  if (neighbours % 2 == 1) {
    for (std::size_t i = 0; i < n / 2; ++i) link(i, n / 2);
    if (n % 2 == 1) link(n - 1, n / 2);
  }
  return kept.take();
}

std::optional<FaultAction> explicit_fault(const Chain& chain, const SelectorContext&,
                                          Stream& random) {
  const Nodes chain_order = shuffled(nodes_of(chain.nodes), random);
  if (chain_order.size() < 3) return std::nullopt;
  KeptLinks kept(chain.nodes);
  for (std::size_t i = 1; i < chain_order.size(); ++i)
    kept.connect(chain_order[i - 1], chain_order[i]);
  return kept.take();
}

FaultAction star_of(NodeId center, const Nodes& leaves, const Selector& among) {
  KeptLinks kept(among);
  for (const NodeId leaf : without(leaves, center)) kept.connect(center, leaf);
  return kept.take();
}

std::optional<FaultAction> explicit_fault(const Star& star, const SelectorContext&, Stream&) {
  return star_of(star.center.parts.front().node, nodes_of(star.nodes), star.nodes);
}

std::optional<FaultAction> explicit_fault(const ConstrainedElection& shape,
                                          const SelectorContext& context, Stream& random) {
  const Nodes all = nodes_of(shape.nodes);
  const NodeId leader = context.roles.leader(all);
  if (!leader || all.size() < 3) return std::nullopt;
  const Nodes followers = shuffled(without(all, leader), random);
  NodeId center = shape.center.parts.front().node;
  if (center == leader) {
    center = followers.front();
    for (const NodeId node : followers) {
      const RoleTracker& roles = context.roles;
      if (roles.log_length(node) < roles.log_length(center)) center = node;
    }
  }
  return star_of(center, followers, shape.nodes);
}

// --- Partial partitions around the leader --------------------------------------------------------

std::optional<FaultAction> explicit_fault(const OldLeaderBridge& shape,
                                          const SelectorContext& context, Stream& random) {
  const Nodes all = nodes_of(shape.nodes);
  const NodeId leader = context.roles.leader(all);
  if (!leader || all.size() < 3) return std::nullopt;
  Nodes connected_majority = shuffled(without(all, leader), random);
  connected_majority.resize(bare_majority(all));
  KeptLinks kept(shape.nodes);
  kept.connect_all(connected_majority);
  kept.connect(connected_majority.front(), leader);
  return kept.take();
}

std::optional<FaultAction> explicit_fault(const TwoLeaf& shape, const SelectorContext& context,
                                          Stream& random) {
  const Nodes all = nodes_of(shape.nodes);
  const NodeId leader = context.roles.leader(all);
  if (!leader || all.size() < 3) return std::nullopt;
  const Nodes followers = shuffled(without(all, leader), random);
  const std::size_t clique_followers = bare_majority(all) - 1;
  Nodes clique(followers.begin(),
               followers.begin() + static_cast<std::ptrdiff_t>(clique_followers));
  clique.push_back(leader);
  KeptLinks kept(shape.nodes);
  kept.connect_all(clique);
  for (std::size_t i = clique_followers; i < followers.size(); ++i) {
    kept.connect((i - clique_followers) % 2 == 0 ? followers.front() : leader, followers[i]);
  }
  return kept.take();
}

template <class Action>
std::optional<FaultAction> explicit_fault(const Action& action, const SelectorContext&, Stream&) {
  static_assert(!Action::properties.is_partition_shape,
                "a shape has an overload of explicit_fault()");
  return action;
}

}  // namespace

bool resolve_partition_shape(FaultAction& action, const SelectorContext& context, Stream& random) {
  std::optional<FaultAction> explicit_form =
      action.visit([&](const auto& concrete) { return explicit_fault(concrete, context, random); });
  if (!explicit_form) return false;
  action = std::move(*explicit_form);
  return true;
}

}  // namespace ballast
