// The network: directed links with delay, loss and duplication, plus temporary cuts and conditions.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/random.h"
#include "sim/kernel/link_conditions.h"
#include "sim/kernel/link_profiles.h"
#include "sim/kernel/link_table.h"
#include "sim/kernel/routes.h"

namespace ballast {

// Why a message did not arrive.
//   lost         the link dropped it
//   cut          the link was cut when it was sent or when it would have arrived
//   down         the receiver was down when it arrived
//   unreachable  the topology has no path
//   corrupted    it was damaged on the link, and a checksum detected it
//   overflow     the queue before a slow link, or of a CPU, had no room for it
//   closed       its TCP connection was closed or reset, or timed out
BALLAST_ENUM(DropReason, lost, cut, down, unreachable, corrupted, overflow, closed);

// The outcome of sending one message: no arrival, one, or several.
struct Delivery {
  static constexpr std::size_t most = 4;  // further copies are not made
  std::uint8_t arrivals = 0;
  DropReason reason = DropReason::lost;  // where arrivals is 0
  std::uint16_t acted = 0;               // condition_bit of each condition that changed something
  std::array<Time, most> at{};           // Time::max() while TCP holds the message back
  std::uint64_t damage = 0;              // if not 0, the random word to pass to corrupt_message()
};

// The state of all directed links between `nodes` nodes. A value. The draws for the i-th message
// from one node to another depend on the seed, the two nodes and i alone. Routes belong to the
// network: a node that is down or paused still passes messages on. Routers are numbered after the
// nodes.
//
// A fault or a setting is one rule for a set of links. A link looks up the rules when a message
// uses it, and remembers the result until they change.
//
// Invariants: each fault is counted once in a tally. A route has no loop. Arrivals on a fifo link
// are strictly ascending.
class Network {
 public:
  Network() = default;
  // A full mesh of links that all behave alike.
  Network(std::uint64_t seed, std::uint32_t nodes, LinkProfile profile,
          std::vector<std::string> routers = {});

  // REQUIRES that a router has this name.
  NodeId router(std::string_view name) const;
  bool is_router(NodeId id) const { return id.value > nodes_ - routers_.size(); }
  bool has_routers() const { return !routers_.empty(); }
  bool has_routes() const { return routes_ != nullptr; }
  std::uint64_t bytes_held() const;

  // Changes the behaviour of these links for good.
  void change_profiles(const LinkSet& links, const ProfileChange& change);
  const LinkProfiles& profiles() const { return profiles_; }

  // Adds a link to the graph, in both directions. Its weight is its present median latency.
  void add_edge(NodeId a, NodeId b);
  // Routes the pairs among the nodes 1 to `ends` through the graph; see topology.h. With a
  // `convergence`, the routes learn of each cut or healed edge that much later.
  void start_routing(std::uint32_t ends, std::optional<Duration> convergence);
  bool is_edge(NodeId from, NodeId to) const { return link(from, to).is_edge; }
  // Call this after the links were cut or healed. Returns when to call converge(), unless the
  // routes need not learn of the change or a call at that time has been asked for already.
  std::optional<Time> announce(const LinkSet& links, Time now);
  // Lets the routes learn of the changes that are due by `limit`. Returns the first link among
  // them, or nothing if there is none.
  std::optional<std::pair<NodeId, NodeId>> converge(Time limit);
  // Returns the routes as they were before any link was cut. REQUIRES has_routes().
  const Routes& original_routes() const { return *original_routes_; }
  // The pairs of nodes whose route has a cut hop.
  LinkSet severed_pairs() const;

  // Whether messages take a route instead of a direct link. Delays add up along a route, and each
  // hop may lose the message.
  bool is_routed(NodeId from, NodeId to) const { return routes_ && routes_->is_routed(from, to); }

  // Calls `test(here, next)` for each hop of a routed pair until it returns true. A pair that has a
  // link, or no path, has no hops.
  template <class Test>
  bool any_hop(NodeId from, NodeId to, Test&& test) const {
    if (!is_routed(from, to)) return false;
    for (NodeId here = from; here != to;) {
      const NodeId next = routes_->next_hop(here, to);
      if (!next) return false;
      if (test(here, next)) return true;
      here = next;
    }
    return false;
  }
  // Calls `visit(here, next)` for each hop of a routed pair.
  template <class Visit>
  void for_each_hop(NodeId from, NodeId to, Visit&& visit) const {
    any_hop(from, to, [&](NodeId here, NodeId next) {
      visit(here, next);
      return false;
    });
  }
  bool has_path(NodeId from, NodeId to) const {
    return !is_routed(from, to) || routes_->next_hop(from, to);
  }
  // The routed pairs that have one of these links as a hop.
  LinkSet routed_over(const LinkSet& hops) const {
    return routes_ ? routes_->pairs_over(hops) : LinkSet();
  }

  // Uses this seed for all further random choices.
  void reseed(std::uint64_t seed);

  // A link carries nothing until all its cuts are lifted.
  LinkFaultId cut(LinkSet links) { return add({{}, std::move(links), std::nullopt}); }
  // See link_conditions.h. After lifting a clog, collect its arrivals with released().
  LinkFaultId impose(LinkSet links, Time now, LinkCondition condition);
  // Ends a fault, except on the links `rest`. Returns its former links and its condition.
  LinkFault lift(LinkFaultId id, const LinkSet& rest = {});
  // Those in force, oldest first.
  const std::deque<LinkFault>& faults() const { return faults_; }

  // Whether any link on the route is cut, or clogged.
  bool is_cut(NodeId from, NodeId to) const { return cuts_ > 0 && route_has(&Harm::cut, from, to); }
  bool is_clogged(NodeId from, NodeId to) const {
    return clogs_ > 0 && route_has(&Harm::clogged, from, to);
  }
  // Whether the route is cut or clogged, or a fault makes it lose every message.
  bool delivers_nothing(NodeId from, NodeId to) const;
  // The sender and the receiver of each link on which anything was sent, in no particular order.
  std::vector<std::pair<NodeId, NodeId>> used_links() const;
  // False if no condition can act on the sending of a message from `from` to `to`.
  bool may_meet_conditions(NodeId from, NodeId to) const {
    return faults_.size() > cuts_ + clogs_ && (harm(from, to).impaired || is_routed(from, to));
  }
  // When the fifo links among these nodes will have delivered their backlog.
  Time last_arrival(const NodeSet& among) const;
  // Holds an arrival, identified by the caller's number, until its whole route is unclogged.
  void hold_back(NodeId from, NodeId to, std::uint32_t arrival) {
    clogged_.push_back({from, to, arrival});
  }
  // Link by link, and in their order on each.
  std::vector<std::uint32_t> released(const LinkSet& unclogged);

  // The delay of an extra copy of a message, given a uniform random word.
  Duration copy_delay(NodeId from, NodeId to, std::uint64_t word) const;

  // Decides the fate of the next message on this link, sent at `now`; its size matters to the
  // condition Bandwidth only.
  Delivery send(NodeId from, NodeId to, Time now, std::uint64_t bytes = 0) {
    if (const std::optional<Time> arrival = try_send_fast(from, to, now)) {
      return {1, DropReason::lost, 0, {*arrival}, 0};
    }
    return send_slow(from, to, now, bytes);
  }
  // The fast path of send(), for links that only delay: returns the arrival time. Returns nothing,
  // and sends nothing, if the link is cut, impaired, routed, lossy, duplicating or fifo.
  [[gnu::always_inline]] inline std::optional<Time> try_send_fast(NodeId from, NodeId to,
                                                                  Time now) {
    if (from == to) return now;  // a node reaches itself without a network
    Link& used = current_link(from, to);
    const LinkProfiles::Behaviour& behaviour = profiles_[used.profile];
    if (used.harm.cut || used.harm.impaired || used.routed || !behaviour.only_delays) return {};
    const std::uint64_t number = used.count++;
    return saturating_add(now, behaviour.constant
                                   ? behaviour.shortest
                                   : behaviour.latency.at(draw(key_of(used, from, to), number)));
  }

  // Whether the mesh has a constant delay, so that undisturbed messages arrive in sending order
  // even across links.
  bool keeps_order() const { return profiles_[0].constant; }

 private:
  // The faults of a direct link.
  struct Harm {
    bool cut = false;
    bool impaired = false;  // by a condition other than a clog
    bool clogged = false;
  };
  struct Link {
    std::uint64_t count = 0;      // messages so far
    std::uint64_t delay_key = 0;  // the cached key of the delay stream
    Time last_arrival{-1};        // fifo
    // The next three members are valid while this equals Network::version_.
    std::uint64_t version = ~std::uint64_t{0};
    std::uint32_t profile = 0;
    bool routed = false;
    Harm harm;
    bool has_key = false;
    bool is_edge = false;    // of the graph
    bool known_cut = false;  // to the routes
  };
  // Counts the faults that have the same links. Thousands may overlap, but on few such sets.
  struct FaultTally {
    LinkSet links;
    std::int64_t cuts = 0;
    std::int64_t clogs = 0;
    std::int64_t other_conditions = 0;
    std::int64_t total_losses = 0;  // among those
  };
  struct Announcement {
    Time due;
    NodeId from;
    NodeId to;
    bool is_cut = false;
  };
  struct CloggedArrival {
    NodeId from;
    NodeId to;
    std::uint32_t arrival = 0;
  };

  std::uint64_t index(NodeId from, NodeId to) const {
    return static_cast<std::uint64_t>(from.value - 1) * nodes_ + (to.value - 1);
  }
  [[gnu::always_inline]] Link& link(NodeId from, NodeId to) { return links_[index(from, to)]; }
  const Link& link(NodeId from, NodeId to) const { return links_[index(from, to)]; }
  [[gnu::always_inline]] Link& current_link(NodeId from, NodeId to) {
    Link& used = link(from, to);
    if (used.version != version_) look_up_rules(used, from, to);
    return used;
  }
  void look_up_rules(Link& used, NodeId from, NodeId to);
  // Whether the routes lead around this edge, so that its own faults do not act on its pair.
  bool is_bypassed(NodeId from, NodeId to) const {
    return is_edge(from, to) && is_routed(from, to);
  }
  static std::uint64_t entity(NodeId from, NodeId to) {
    return (static_cast<std::uint64_t>(from.value) << 32) | to.value;
  }
  std::uint64_t key_of(Link& link, NodeId from, NodeId to) const {
    if (!link.has_key) {
      link.delay_key = stream_key(seed_, Purpose::delay, entity(from, to));
      link.has_key = true;
    }
    return link.delay_key;
  }
  void find_routes();
  LinkFaultId add(LinkFault fault);
  void tally(const LinkFault& fault, std::int64_t change);
  bool condition_acts_on(const LinkSet& links, NodeId from, NodeId to) const;
  Harm find_harm(NodeId from, NodeId to) const;
  Harm harm(NodeId from, NodeId to) const {
    const Link& known = link(from, to);
    return known.version == version_ ? known.harm : find_harm(from, to);
  }
  bool route_has(bool Harm::* kind, NodeId from, NodeId to) const;
  // Each pair and hop has its own streams, so other traffic on a hop does not affect the draws.
  // Hops count from 1.
  std::uint64_t hop_word(Purpose purpose, NodeId from, NodeId to, std::uint64_t hop,
                         std::uint64_t number) const {
    return draw(stream_key(seed_, purpose, mix(entity(from, to)) + hop), number);
  }
  Delivery send_slow(NodeId from, NodeId to, Time now, std::uint64_t bytes);
  Delivery send_directly(NodeId from, NodeId to, Link& used, std::uint64_t number, Time now) const;
  Delivery send_along_route(NodeId from, NodeId to, std::uint64_t number, Time now, bool& fifo);
  static void keep_order(Link& link, Time& arrival);
  // Applies the conditions of the route, and then its fifo order, to a delivery.
  void impair(NodeId from, NodeId to, std::uint64_t number, Time now, std::uint64_t bytes,
              bool fifo, Delivery& delivery);

  std::uint64_t seed_ = 0;
  std::uint32_t nodes_ = 0;  // with the routers
  LinkProfiles profiles_;
  LinkTable<Link> links_;
  std::deque<LinkFault> faults_;
  std::vector<FaultTally> tallies_;
  std::size_t cuts_ = 0;                 // among them
  std::size_t clogs_ = 0;                // likewise
  std::uint64_t version_ = 0;            // grows whenever the rules or the routes change
  std::vector<CloggedArrival> clogged_;  // in order
  std::vector<std::string> routers_;
  std::vector<Routes::Edge> edges_;
  std::shared_ptr<const Routes> routes_;  // A full mesh has none.
  std::shared_ptr<const Routes> original_routes_;
  std::uint32_t ends_ = 0;
  std::optional<Duration> convergence_;
  Ring<Announcement> announcements_;
};

}  // namespace ballast
