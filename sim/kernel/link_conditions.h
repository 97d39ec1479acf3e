// Link conditions: temporary degradations of a directed link. Any number can hold at once. They
// apply in the order in which they were imposed, after the link's own profile. A condition's draws
// are keyed by seed, kind, link, start time and message number, so removing one condition leaves
// all other draws unchanged.
//
// A routed message meets the conditions of each hop in turn, and then those of its own pair of
// nodes that it has not met yet. A node's messages to itself use no link.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/hash_map.h"
#include "sim/base/link_set.h"
#include "sim/base/rate.h"
#include "sim/base/ring.h"

namespace ballast {

// The drop policy of a slow link's queue; see Bandwidth. Random: Floyd and Jacobson, "Random Early
// Detection Gateways for Congestion Avoidance", 1993.
BALLAST_ENUM(Overflow, tail, random);

// The faults that impose these conditions reuse their names, options and help texts.
namespace condition {

struct Delay {
  Distribution add = Distribution::constant({});
  Ratio factor{1, 1};
  static constexpr std::string_view name = "latency";
  static constexpr std::string_view doc =
      "Messages take longer: the link's delay is multiplied by `factor`, then `add` is added.";
  static constexpr auto fields = Fields{
      field("add", &Delay::add, "The extra delay, drawn for each message."),
      field("factor", &Delay::factor, "The multiplier of the link's delay.").at_most(1'000'000)};
  bool acts() const { return !(factor == Ratio{1, 1}) || !(add == Distribution::constant({})); }
};

// A two-state chain (Gilbert 1960, Elliott 1963) that keeps its state with the probability
// `correlation` and otherwise draws it anew. So P(bad -> bad) = rate + correlation * (1 - rate) and
// P(good -> bad) = rate * (1 - correlation): the loss rate is exactly `rate`, and the correlation
// of a message with the next exactly `correlation`. Blending two uniform numbers instead, as is
// often done, would lose far fewer than `rate`.
struct Loss {
  Ratio rate;
  Ratio correlation;
  static constexpr std::string_view name = "loss";
  static constexpr std::string_view doc =
      "Messages are lost silently. With a correlation they are lost in bursts of 1 / ((1 - rate) "
      "(1 - correlation)) messages on average, while the loss rate stays the same (the model of "
      "Gilbert and Elliott).";
  static constexpr auto fields =
      Fields{field("rate", &Loss::rate, "The share of the messages that is lost.").needed(),
             field("correlation", &Loss::correlation,
                   "The correlation between the losses of consecutive messages on a link.")};
  bool acts() const { return !rate.is_zero(); }
};

struct Duplicate {
  Ratio rate;
  static constexpr std::string_view name = "duplicate";
  static constexpr std::string_view doc = "Messages arrive twice, with independent delays.";
  static constexpr auto fields =
      Fields{field("rate", &Duplicate::rate, "The share of messages that is duplicated.").needed()};
  bool acts() const { return !rate.is_zero(); }
};

struct Replay {
  Ratio rate;
  Distribution delay = Distribution::uniform({0}, {5'000'000'000});
  static constexpr std::string_view name = "replay";
  static constexpr std::string_view doc =
      "A copy of a message arrives much later, perhaps in another term or after its receiver has "
      "restarted. These copies ignore the order of fifo links.";
  static constexpr auto fields =
      Fields{field("rate", &Replay::rate, "The share of messages that is replayed.").needed(),
             field("delay", &Replay::delay, "The delay of the copy.")};
  bool acts() const { return !rate.is_zero(); }
};

struct Reorder {
  Ratio share;
  Duration window{100'000'000};
  static constexpr std::string_view name = "reorder";
  static constexpr std::string_view doc =
      "Some messages get a uniform extra delay of up to `window`, so that later messages overtake "
      "them. A fifo link still keeps its order.";
  static constexpr auto fields =
      Fields{field("share", &Reorder::share, "The share of messages that is delayed.").needed(),
             field("window", &Reorder::window, "The maximum extra delay.")};
  bool acts() const { return !share.is_zero() && window > Duration{}; }
};

struct Corrupt {
  Ratio rate;
  bool detected = true;
  static constexpr std::string_view name = "corrupt";
  static constexpr std::string_view doc =
      "Messages are damaged. If a checksum detects it, they are dropped. Otherwise one number, "
      "boolean or enumerator changes (never a node number, time or string). Undetected damage is "
      "outside the fault model of algorithms that trust their transport: safety may break.";
  static constexpr auto fields =
      Fields{field("rate", &Corrupt::rate, "The share of the messages that is damaged.").needed(),
             field("detected", &Corrupt::detected, "Whether a checksum detects the damage.")};
  bool acts() const { return !rate.is_zero(); }
};

struct Clog {
  static constexpr std::string_view name = "clog";
  static constexpr std::string_view doc =
      "Holds messages back until the fault ends, then delivers them at once and in order. A clog "
      "loses nothing.";
  static constexpr auto fields = Fields{};
  bool acts() const { return true; }
};

// The size of a message is 8 bytes for each word of its description.
struct Bandwidth {
  Rate rate{125'000, {1'000'000'000}};
  std::uint64_t queue = 0;
  Overflow overflow = Overflow::tail;
  static constexpr std::string_view name = "bandwidth";
  static constexpr std::string_view doc =
      "Limits the links' bandwidth: messages queue up, and each takes a time proportional to its "
      "size. A message that finds the queue full is lost.";
  static constexpr auto fields = Fields{
      field("rate", &Bandwidth::rate, "Bytes per time for each directed link: \"125000/s\"."),
      field("queue", &Bandwidth::queue,
            "The queue's capacity in messages, including the one being sent; 0 for no limit."),
      field("overflow", &Bandwidth::overflow,
            "tail: a message that finds the queue full is lost. random: a message is lost with the "
            "probability queued / queue (random early detection without its averaging).")};
  bool acts() const { return !rate.is_zero(); }
};

}  // namespace condition

using LinkCondition =
    std::variant<condition::Delay, condition::Loss, condition::Duplicate, condition::Replay,
                 condition::Reorder, condition::Corrupt, condition::Clog, condition::Bandwidth>;
constexpr std::size_t link_condition_kinds = std::variant_size_v<LinkCondition>;
constexpr std::array<std::string_view, link_condition_kinds> link_condition_names{
    "latency", "loss", "duplicate", "replay", "reorder", "corrupt", "clog", "bandwidth"};

// The bit of a kind of condition in Delivery::acted.
template <class Condition, std::size_t kind = 0>
constexpr std::uint16_t condition_bit() {
  if constexpr (std::is_same_v<Condition, std::variant_alternative_t<kind, LinkCondition>>) {
    return std::uint16_t{1} << kind;
  } else {
    return condition_bit<Condition, kind + 1>();
  }
}

// Whether the condition can have an effect. A loss rate of zero, for example, cannot.
bool acts(const LinkCondition& condition);

// Names a cut or a condition that is in force, so that it can be lifted; 0 for none.
using LinkFaultId = Id<struct LinkFaultTag, std::uint64_t>;

// A cut or a condition, as one rule for all its links.
struct LinkFault {
  struct State {
    std::optional<bool> bad;  // Loss: the state of the chain, from the first message on
    Time free;                // Bandwidth: when the link becomes idle
    Ring<Time> departures;    // Bandwidth: when each queued message leaves
  };

  LinkFaultId id;
  LinkSet links;
  std::optional<LinkCondition> condition;  // nothing for a cut
  Time since = {};
  std::uint64_t identity = 0;  // keys its streams
  // Only for the links that a message has used, and only if the condition has a memory.
  HashMap<std::uint64_t, State> states = {};

  bool is_clog() const { return condition && std::holds_alternative<condition::Clog>(*condition); }
};

}  // namespace ballast
