// Applies the conditions of a link to its messages.
#include "sim/kernel/link_conditions.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/sort.h"
#include "sim/kernel/network.h"

namespace ballast {

namespace {

// x * factor, or the greatest duration.
Duration times(Duration x, const Ratio& factor) {
  if (factor.numerator == factor.denominator) return x;
  const Wide product = static_cast<Wide>(x.ns) * factor.numerator / factor.denominator;
  const Wide most = static_cast<Wide>(Duration::max().ns);
  return {static_cast<std::int64_t>(std::min(product, most))};
}

// How long the wire is busy with a message, rounded up.
Duration transmission(std::uint64_t bytes, const Rate& rate) {
  const Wide spans = static_cast<Wide>(bytes) * static_cast<std::uint64_t>(rate.per.ns);
  const Wide ns = (spans + rate.count - 1) / rate.count;
  const Wide most = static_cast<Wide>(Duration::max().ns);
  return {static_cast<std::int64_t>(std::min(ns, most))};
}

void add_arrival(Delivery& delivery, Time at) {
  if (delivery.arrivals < Delivery::most) delivery.at[delivery.arrivals++] = at;
}

// A message passing through the conditions of one link. Each act() applies one kind of condition
// and returns whether it affected the message.
struct Transit {
  std::uint64_t number = 0;  // among the messages of its sender to its receiver
  std::uint64_t flow = 0;    // on a hop, tells the routed pairs apart; else 0
  Time now;
  std::uint64_t bytes = 0;
  const Network& network;
  NodeId from;  // of the link
  NodeId to;
  Delivery& delivery;
  std::vector<Time>& late;  // replays
  // For each copy, its arrival less its delay on this link.
  std::array<Time, Delivery::most> entered{now, now, now, now};
  Duration wait{};     // The message needs this long to leave the link's queues.
  Duration sending{};  // It is being sent for this part of `wait`.
  std::uint64_t seed = 0;
  std::uint64_t identity = 0;  // This is the LinkFault::identity of the present condition.

  void lose(DropReason reason) {
    delivery.arrivals = 0;
    delivery.reason = reason;
  }

  // The condition's random word number `which` for this message: each kind of decision has its own.
  // It is inlined, so that a constant delay does not pay for it.
  [[gnu::always_inline]] std::uint64_t drawn(std::uint64_t which) const {
    const std::uint64_t key =
        stream_key(seed, Purpose::link_condition, mix(identity ^ mix(link_number())));
    return draw(key ^ flow, number * 4 + which);
  }
  std::uint64_t link_number() const { return std::uint64_t{from.value} << 32 | to.value; }
  void pass(LinkFault& fault) {
    const std::uint64_t link = link_number();
    identity = fault.identity;
    std::visit(
        [&]<class Condition>(const Condition& held) {
          bool has_acted = false;
          if constexpr (std::is_same_v<Condition, condition::Loss>) {
            std::optional<bool> forgotten;
            has_acted = act(held, held.correlation.is_zero() ? forgotten : fault.states[link].bad);
          } else if constexpr (std::is_same_v<Condition, condition::Bandwidth>) {
            has_acted = delivery.arrivals > 0 && act(held, fault.states[link]);
          } else {
            has_acted = delivery.arrivals > 0 && act(held);
          }
          if (has_acted) delivery.acted |= condition_bit<Condition>();
        },
        *fault.condition);
  }

  bool act(const condition::Delay& delay) {
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      const Duration span = times(delivery.at[i] - entered[i], delay.factor);
      delivery.at[i] = saturating_add(saturating_add(entered[i], span), delay.add.at(drawn(i)));
    }
    return true;
  }
  // The loss chain advances with every message of the link, including those that a cut or another
  // condition dropped. Other faults therefore do not affect the chain.
  bool act(const condition::Loss& loss, std::optional<bool>& bad) {
    if (!bad.has_value() || !loss.correlation.happens(drawn(0))) bad = loss.rate.happens(drawn(1));
    if (!*bad || delivery.arrivals == 0) return false;
    lose(DropReason::lost);
    return true;
  }
  bool act(const condition::Duplicate& duplicate) {
    if (!duplicate.rate.happens(drawn(0))) return false;
    if (delivery.arrivals < Delivery::most) entered[delivery.arrivals] = entered[0];
    add_arrival(delivery, saturating_add(entered[0], network.copy_delay(from, to, drawn(1))));
    return true;
  }
  bool act(const condition::Replay& replay) {
    if (!replay.rate.happens(drawn(0))) return false;
    late.push_back(saturating_add(entered[0], replay.delay.at(drawn(1))));
    return true;
  }
  bool act(const condition::Reorder& reorder) {
    if (!reorder.share.happens(drawn(0))) return false;
    const auto choices = static_cast<std::uint64_t>(reorder.window.ns) + 1;
    const Duration extra{static_cast<std::int64_t>(scale(drawn(1), choices))};
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      delivery.at[i] = saturating_add(delivery.at[i], extra);
    }
    return true;
  }
  // Undetected damage is done by the world, which counts it if the message has a field to damage.
  bool act(const condition::Corrupt& corrupt) {
    if (!corrupt.rate.happens(drawn(0))) return false;
    if (corrupt.detected) {
      lose(DropReason::corrupted);
    } else {
      delivery.damage = drawn(1) | 1;
    }
    return corrupt.detected;
  }
  bool act(const condition::Clog&) { return false; }
  bool act(const condition::Bandwidth& link, LinkFault::State& state) {
    const Time ready = saturating_add(now, wait);
    Ring<Time>& queue = state.departures;
    while (!queue.empty() && queue.front() <= ready) queue.pop();
    const Ratio fullness{queue.size(), std::max<std::uint64_t>(link.queue, 1)};
    const bool early = link.overflow == Overflow::random && fullness.happens(drawn(0));
    if (link.queue > 0 && (queue.size() >= link.queue || early)) {
      lose(DropReason::overflow);
      return true;
    }
    const Time begun = std::max(state.free, ready);
    state.free = saturating_add(begun, transmission(bytes, link.rate));
    sending += state.free - begun;
    queue.push(state.free);
    wait = state.free - now;
    return true;
  }
};

}  // namespace

LinkFaultId Network::impose(LinkSet links, Time now, LinkCondition condition) {
  // Conditions of the same kind and start time are distinguished by their order.
  std::uint64_t twins = 0;
  for (const LinkFault& other : faults() | std::views::reverse) {
    if (!other.condition) continue;
    if (other.since != now) break;
    twins += other.condition->index() == condition.index() && other.links.intersects(links);
  }
  std::uint64_t identity = mix(static_cast<std::uint64_t>(now.ns));
  identity = mix(mix(identity ^ condition.index()) + twins);
  return add({{}, std::move(links), std::move(condition), now, identity});
}

LinkFaultId Network::add(LinkFault fault) {
  fault.id = {++version_};
  cuts_ += !fault.condition;
  clogs_ += fault.is_clog();
  tally(fault, 1);
  return faults_.emplace_back(std::move(fault)).id;
}

void Network::tally(const LinkFault& fault, std::int64_t change) {
  auto own = std::ranges::find_if(tallies_, [&](const FaultTally& each) {
    return each.links.digest() == fault.links.digest() &&
           std::ranges::equal(each.links.blocks(), fault.links.blocks());
  });
  if (own == tallies_.end()) own = tallies_.insert(own, {fault.links});
  (!fault.condition ? own->cuts : fault.is_clog() ? own->clogs : own->other_conditions) += change;
  const auto* loss = fault.condition ? std::get_if<condition::Loss>(&*fault.condition) : nullptr;
  if (loss != nullptr && !(loss->rate < Ratio{1, 1})) own->total_losses += change;
  if (own->cuts + own->clogs + own->other_conditions == 0) tallies_.erase(own);
}

LinkFault Network::lift(LinkFaultId id, const LinkSet& rest) {
  const auto found = std::ranges::lower_bound(faults_, id, {}, &LinkFault::id);
  SIM_ASSERT(found != faults_.end() && found->id == id,
             "a fault is lifted once, after it was imposed");
  LinkFault& fault = *found;
  tally(fault, -1);
  LinkFault before{id, std::exchange(fault.links, rest), fault.condition};
  ++version_;
  if (!rest.empty()) {
    tally(fault, 1);
    return before;
  }
  cuts_ -= !before.condition;
  clogs_ -= before.is_clog();
  faults_.erase(found);
  return before;
}

// A condition leaves out a routed pair if it has one of its hops, because the messages meet it
// there.
bool Network::condition_acts_on(const LinkSet& links, NodeId from, NodeId to) const {
  if (!links.contains(from, to)) return false;
  return !has_routes() || is_edge(from, to) ||
         !any_hop(from, to, [&](NodeId here, NodeId next) { return links.contains(here, next); });
}

Network::Harm Network::find_harm(NodeId from, NodeId to) const {
  Harm harm;
  for (const FaultTally& each : tallies_) {
    harm.cut |= each.cuts > 0 && each.links.contains(from, to);
    if (each.clogs + each.other_conditions == 0 || !condition_acts_on(each.links, from, to))
      continue;
    harm.clogged |= each.clogs > 0;
    harm.impaired |= each.other_conditions > 0;
  }
  return harm;
}

std::uint64_t Network::bytes_held() const {
  std::uint64_t bytes = links_.size() * 80 + clogged_.size() * 80;
  for (const LinkFault& fault : faults())
    bytes += (2 + fault.links.blocks().size() + fault.states.size()) * 128;
  return bytes;
}

std::vector<std::uint32_t> Network::released(const LinkSet& unclogged) {
  std::vector<CloggedArrival> free;
  std::erase_if(clogged_, [&](const CloggedArrival& each) {
    if ((!has_routes() && !unclogged.contains(each.from, each.to)) ||
        is_clogged(each.from, each.to))
      return false;
    free.push_back(each);
    return true;
  });
  sort_by(free, [](const CloggedArrival& each) { return entity(each.from, each.to); });
  std::vector<std::uint32_t> arrivals;
  for (const CloggedArrival& each : free) arrivals.push_back(each.arrival);
  return arrivals;
}

Duration Network::copy_delay(NodeId from, NodeId to, std::uint64_t word) const {
  if (!is_routed(from, to)) return profiles_.latency(from, to).at(word);
  Time sum;
  for_each_hop(from, to, [&](NodeId here, NodeId next) {
    sum = saturating_add(sum, profiles_.latency(here, next).at(word));
    word = mix(word);
  });
  return sum - Time{};
}

// A routed message joins the bandwidth queues of all its hops when it is sent. A place that was
// reserved for a later time would keep the link idle while other messages wait.
void Network::impair(NodeId from, NodeId to, std::uint64_t number, Time now, std::uint64_t bytes,
                     bool fifo, Delivery& delivery) {
  std::vector<Time> late;
  Time dequeued = now;
  const auto pass = [&](Transit& transit) {
    transit.seed = seed_;
    // Successive faults often have the same links.
    std::uint64_t links = LinkSet().digest();
    bool acts_here = false;
    for (LinkFault& fault : faults_) {
      if (std::exchange(links, fault.links.digest()) != fault.links.digest())
        acts_here = condition_acts_on(fault.links, transit.from, transit.to);
      if (acts_here && fault.condition) transit.pass(fault);
    }
    dequeued = std::max(saturating_add(dequeued, transit.sending), now + transit.wait);
  };
  std::uint64_t hop = 0;
  for_each_hop(from, to, [&](NodeId here, NodeId next) {
    ++hop;
    if (!harm(here, next).impaired) return;
    Transit transit{number, mix(entity(from, to)), now, bytes, *this, here, next, delivery, late};
    const Duration delay =
        profiles_.latency(here, next).at(hop_word(Purpose::hop_delay, from, to, hop, number));
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      transit.entered[i] = std::max(now, delivery.at[i] - delay);
    }
    pass(transit);
  });
  if (harm(from, to).impaired && !is_bypassed(from, to)) {
    Transit transit{number, 0, now, bytes, *this, from, to, delivery, late};
    pass(transit);
  }
  if (delivery.arrivals == 0) return;
  for (std::size_t i = 0; i < delivery.arrivals; ++i) {
    delivery.at[i] = saturating_add(delivery.at[i], dequeued - now);
    if (fifo) keep_order(link(from, to), delivery.at[i]);
  }
  for (const Time at : late) add_arrival(delivery, at);
}

bool acts(const LinkCondition& condition) {
  return std::visit([](const auto& held) { return held.acts(); }, condition);
}

}  // namespace ballast
