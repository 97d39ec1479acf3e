// Applies the conditions of a link to its messages.
#include "sim/kernel/link_conditions.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/kernel/network.h"

namespace ballast {

namespace {

// x * factor, or the greatest duration.
Duration times(Duration x, const Ratio& factor) {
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
  Duration wait{};     // until it has left the link's queues
  Duration sending{};  // the part of `wait` in which it is being sent

  void lose(DropReason reason) {
    delivery.arrivals = 0;
    delivery.reason = reason;
  }

  // The condition's random word number `which` for this message: each kind of decision has its own.
  std::uint64_t drawn(const ImpairedLink::Imposed& imposed, std::uint64_t which) const {
    return draw(imposed.key ^ flow, number * 4 + which);
  }
  // The loss chain advances with every message of the link, including those that a cut or another
  // condition dropped. Other faults therefore do not affect the chain.
  void advance_chain(ImpairedLink::Imposed& imposed, const condition::Loss& loss) const {
    if (imposed.bad.has_value() && loss.correlation.happens(drawn(imposed, 0))) return;
    imposed.bad = loss.rate.happens(drawn(imposed, 1));
  }
  void pass(ImpairedLink& link) {
    for (ImpairedLink::Imposed& imposed : link.imposed) {
      std::visit(
          [&](const auto& held) {
            using Condition = std::remove_cvref_t<decltype(held)>;
            if constexpr (std::is_same_v<Condition, condition::Loss>) advance_chain(imposed, held);
            if (delivery.arrivals == 0 || !act(imposed, held)) return;
            delivery.acted =
                static_cast<std::uint16_t>(delivery.acted | condition_bit<Condition>());
          },
          imposed.condition);
    }
  }

  bool act(const ImpairedLink::Imposed& imposed, const condition::Delay& delay) {
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      const Duration span = times(delivery.at[i] - entered[i], delay.factor);
      delivery.at[i] =
          saturating_add(saturating_add(entered[i], span), delay.add.at(drawn(imposed, i)));
    }
    return true;
  }
  bool act(const ImpairedLink::Imposed& imposed, const condition::Loss&) {
    if (*imposed.bad) lose(DropReason::lost);
    return *imposed.bad;
  }
  bool act(const ImpairedLink::Imposed& imposed, const condition::Duplicate& duplicate) {
    if (!duplicate.rate.happens(drawn(imposed, 0))) return false;
    if (delivery.arrivals < Delivery::most) entered[delivery.arrivals] = entered[0];
    add_arrival(delivery,
                saturating_add(entered[0], network.copy_delay(from, to, drawn(imposed, 1))));
    return true;
  }
  bool act(const ImpairedLink::Imposed& imposed, const condition::Replay& replay) {
    if (!replay.rate.happens(drawn(imposed, 0))) return false;
    late.push_back(saturating_add(entered[0], replay.delay.at(drawn(imposed, 1))));
    return true;
  }
  bool act(const ImpairedLink::Imposed& imposed, const condition::Reorder& reorder) {
    if (!reorder.share.happens(drawn(imposed, 0))) return false;
    const auto choices = static_cast<std::uint64_t>(reorder.window.ns) + 1;
    const Duration extra{static_cast<std::int64_t>(scale(drawn(imposed, 1), choices))};
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      delivery.at[i] = saturating_add(delivery.at[i], extra);
    }
    return true;
  }
  // Undetected damage is done by the world, which counts it if the message has a field to damage.
  bool act(const ImpairedLink::Imposed& imposed, const condition::Corrupt& corrupt) {
    if (!corrupt.rate.happens(drawn(imposed, 0))) return false;
    if (corrupt.detected) {
      lose(DropReason::corrupted);
    } else {
      delivery.damage = drawn(imposed, 1) | 1;
    }
    return corrupt.detected;
  }
  bool act(const ImpairedLink::Imposed&, const condition::Clog&) { return false; }
  bool act(ImpairedLink::Imposed& imposed, const condition::Bandwidth& link) {
    const Time ready = saturating_add(now, wait);
    Ring<Time>& queue = imposed.departures;
    while (!queue.empty() && queue.front() <= ready) queue.pop();
    const Ratio fullness{queue.size(), std::max<std::uint64_t>(link.queue, 1)};
    const bool early = link.overflow == Overflow::random && fullness.happens(drawn(imposed, 0));
    if (link.queue > 0 && (queue.size() >= link.queue || early)) {
      lose(DropReason::overflow);
      return true;
    }
    const Time begun = std::max(imposed.free, ready);
    imposed.free = saturating_add(begun, transmission(bytes, link.rate));
    sending += imposed.free - begun;
    queue.push(imposed.free);
    wait = imposed.free - now;
    return true;
  }
};

}  // namespace

std::uint64_t Network::condition_key(const ImpairedLink& link, const LinkCondition& condition,
                                     NodeId from, NodeId to, Time now) const {
  // Conditions of the same kind and start time are distinguished by their order.
  const auto twins = std::count_if(
      link.imposed.begin(), link.imposed.end(), [&](const ImpairedLink::Imposed& other) {
        return other.condition.index() == condition.index() && other.since == now;
      });
  std::uint64_t identity = mix(static_cast<std::uint64_t>(now.ns));
  identity = mix(identity ^ condition.index());
  identity = mix(identity + static_cast<std::uint64_t>(twins));
  return stream_key(seed_, Purpose::link_condition, mix(identity ^ mix(entity(from, to))));
}

LinkConditionId Network::impose(NodeId from, NodeId to, Time now, LinkCondition condition) {
  SIM_ASSERT(from != to, "a node has no link to itself");
  Link& used = link(from, to);
  impairments_ += used.impaired ? 0 : 1;
  used.impaired = true;
  ImpairedLink& impaired = impaired_[index(from, to)];
  ImpairedLink::Imposed imposed;
  imposed.number = next_condition_++;
  imposed.since = now;
  imposed.key = condition_key(impaired, condition, from, to, now);
  if (std::holds_alternative<condition::Clog>(condition)) ++impaired.clogs;
  imposed.condition = std::move(condition);
  impaired.imposed.push_back(std::move(imposed));
  return {from, to, impaired.imposed.back().number};
}

std::vector<LinkConditionId> Network::conditions(NodeId from, NodeId to) const {
  std::vector<LinkConditionId> all;
  if (!is_impaired(from, to)) return all;
  for (const ImpairedLink::Imposed& imposed : impaired_.find(index(from, to))->imposed) {
    all.push_back({from, to, imposed.number});
  }
  return all;
}

LinkCondition Network::lift(const LinkConditionId& id) {
  ImpairedLink& impaired = impaired_[index(id.from, id.to)];
  const auto at = std::find_if(
      impaired.imposed.begin(), impaired.imposed.end(),
      [&](const ImpairedLink::Imposed& imposed) { return imposed.number == id.number; });
  SIM_ASSERT(at != impaired.imposed.end(), "a condition is lifted once, after it was imposed");
  LinkCondition condition = std::move(at->condition);
  impaired.imposed.erase(at);
  if (std::holds_alternative<condition::Clog>(condition)) --impaired.clogs;
  if (impaired.imposed.empty()) {
    link(id.from, id.to).impaired = false;
    --impairments_;
  }
  return condition;
}

bool Network::is_route_clogged(NodeId from, NodeId to) const {
  const auto has_clog = [this](NodeId here, NodeId next) {
    return link(here, next).impaired && impaired_.find(index(here, next))->clogs > 0;
  };
  return (has_clog(from, to) && !link(from, to).is_bypassed()) || any_hop(from, to, has_clog);
}

void Network::hold_back(NodeId from, NodeId to, std::uint32_t arrival) {
  if (link(from, to).routed) return held_on_routes_.push_back({from, to, arrival});
  impaired_[index(from, to)].held.push_back(arrival);
}

std::vector<std::uint32_t> Network::released(NodeId from, NodeId to) {
  ImpairedLink& impaired = impaired_[index(from, to)];
  if (impaired.clogs > 0) return {};
  std::vector<std::uint32_t> arrivals = std::exchange(impaired.held, {});
  for (const RoutedArrival& held : std::exchange(held_on_routes_, {})) {
    if (is_clogged(held.from, held.to)) {
      held_on_routes_.push_back(held);
    } else {
      arrivals.push_back(held.arrival);
    }
  }
  return arrivals;
}

Duration Network::copy_delay(NodeId from, NodeId to, std::uint64_t word) const {
  if (!link(from, to).routed) return profile(from, to).latency.at(word);
  Time sum;
  for_each_hop(from, to, [&](NodeId here, NodeId next) {
    sum = saturating_add(sum, profile(here, next).latency.at(word));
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
    transit.pass(impaired_[index(transit.from, transit.to)]);
    dequeued = std::max(saturating_add(dequeued, transit.sending), now + transit.wait);
  };
  std::uint64_t hop = 0;
  for_each_hop(from, to, [&](NodeId here, NodeId next) {
    ++hop;
    if (!link(here, next).impaired) return;
    Transit transit{number, mix(entity(from, to)), now, bytes, *this, here, next, delivery, late};
    const Duration delay =
        profile(here, next).latency.at(hop_word(Purpose::hop_delay, from, to, hop, number));
    for (std::size_t i = 0; i < delivery.arrivals; ++i) {
      transit.entered[i] = std::max(now, delivery.at[i] - delay);
    }
    pass(transit);
  });
  if (link(from, to).impaired && !link(from, to).is_bypassed()) {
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
