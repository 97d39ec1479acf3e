// Carries messages from the node that sends them to the event of their arrival.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/kernel/event_context.h"
#include "sim/kernel/message_overrides.h"
#include "sim/kernel/network.h"
#include "sim/kernel/tcp.h"

namespace ballast {

// Returns the request that a payload is or answers, and an empty id for any other payload.
inline RequestId request_of(Pools& pools, PayloadRef payload) {
  if (payload.type == Pools::request_type) return pools.requests()[payload.slot].id;
  return payload.type == Pools::answer_type ? pools.answers()[payload.slot].request : RequestId{};
}

// The size of a message for NICs, links and CPU costs, including the clients' values in it.
std::uint64_t message_bytes(const Pools& pools, const std::vector<Machine>& machines,
                            PayloadRef payload);

// Numbers each message, and passes it through the sender's NIC and then over the Network, as a
// datagram or by Tcp. Those classes only compute what happens to it. This one turns their results
// into scheduled events, counts and occurrences.
//
// Invariant: each copy of a message that is under way holds one reference to its payload.
class Messaging {
 public:
  // --- Settings; see the functions of World ---
  void use_tcp(Tcp tcp) { tcp_ = std::move(tcp); }
  void set_overrides(MessageOverrides overrides) { overrides_ = std::move(overrides); }
  void deliver_requests_once() { delivers_requests_once_ = true; }
  // Messages bypass all NICs until one with a limited bandwidth is announced here.
  void use_nics() { has_nics_ = true; }
  bool has_nics() const { return has_nics_; }

  Network& network() { return network_; }
  const Network& network() const { return network_; }
  Tcp& tcp() { return tcp_; }
  const Tcp& tcp() const { return tcp_; }

  // --- Messages ---
  std::uint64_t take_message_number() { return next_message_++; }
  // Takes over one reference to the payload. `step` and `state` only inform observers.
  // `lend_context()` returns the EventContext.
  template <class LendContext>
  [[gnu::always_inline]] inline void send(LendContext lend_context, NodeId from, Outgoing outgoing,
                                          EventId step, const std::string& state);
  // Reports that a copy of a message will not arrive, and releases its reference.
  static void drop(const EventContext& context, NodeId from, NodeId to, PayloadRef payload,
                   std::uint64_t message, DropReason reason, EventId cause);
  // Returns whether the link is clogged. It then keeps the scheduled event
  // until the clog is lifted.
  [[gnu::always_inline]] bool hold_if_clogged(NodeId from, NodeId to, std::uint32_t slot,
                                              Counters& counters) {
    if (!network_.is_clogged(from, to)) return false;
    network_.hold_back(from, to, slot);
    counters.count_conditions(condition_bit<condition::Clog>());
    return true;
  }
  // Datagrams have no connections. The machine of a killed process answers them with an error, as
  // ICMP does, and tells of the kill once. Both messages may be lost.
  void refuse_datagram(const EventContext& context, NodeId sender, NodeId killed,
                       PayloadRef payload);
  void announce_kill(const EventContext& context, NodeId killed);

  // --- Faults of links; see the functions of World ---
  LinkFaultId cut(const EventContext& context, const LinkSet& links);
  LinkFaultId impose(const EventContext& context, const LinkSet& links,
                     const LinkCondition& condition);
  void lift(const EventContext& context, LinkFaultId fault, const LinkSet& rest);
  void converge(const EventContext& context, Time limit);

  // --- Connections, messaging_tcp.cc ---
  // Executes a scheduled packet. Returns whether that has counted as an event.
  bool handle_packet(const EventContext& context, std::uint32_t slot);
  // Carries out the closes and timeouts that a handler has asked for.
  void finish_tcp_step(const EventContext& context);
  // Ends the connections of a crashed node. `has_event` says whether the crash has begun an event.
  void end_connections(const EventContext& context, NodeId id, bool has_event);
  void freeze_connections(const EventContext& context, NodeId id);
  void thaw_connections(const EventContext& context, NodeId id);
  void reset_connections(const EventContext& context, const LinkSet& links, bool all, Stream draws);

 private:
  class TcpHost;
  enum class Change : std::uint8_t { begins, ends };

  // The context of send() is optimised away as long as only inlined code uses it. Other calls get
  // their own from here, so that an ordinary datagram does not pay for building one.
  template <class LendContext>
  [[gnu::noinline]] static EventContext out_of_line(LendContext lend_context) {
    return lend_context();
  }
  // Returns when the last byte of a datagram has left.
  static inline Time pass_nic(const EventContext& context, NodeId from, Outgoing outgoing,
                              std::uint64_t message);
  static inline void show_sent(const EventContext& context, NodeId from, Outgoing outgoing,
                               std::uint64_t message, const Delivery& delivery, EventId step,
                               std::string_view state);
  inline void schedule_delivery(const EventContext& context, NodeId from, Outgoing outgoing,
                                std::uint64_t message, Time arrival);
  // Takes a datagram that may be lost, damaged or repeated. It `leaves` its NIC at that time.
  void send_datagram(const EventContext& context, NodeId from, Outgoing outgoing,
                     std::uint64_t message, Time leaves, EventId step, std::string_view state);
  void write_to_tcp(const EventContext& context, NodeId from, Outgoing outgoing,
                    std::uint64_t message, EventId step, std::string_view state);
  static void corrupt(const EventContext& context, NodeId from, Outgoing& outgoing,
                      std::uint64_t message, std::uint64_t word);
  static ConnectionError error_about(Pools& pools, PayloadRef payload);
  void send_errors(const EventContext& context, NodeId from, const std::vector<Outgoing>& errors);
  // A null `condition` stands for a cut.
  static void report_links(const EventContext& context, Change change, const LinkSet& links,
                           const LinkCondition* condition = nullptr);
  void change_cut(const EventContext& context, Change change, const LinkSet& links);
  void report_severed(const EventContext& context);

  std::uint64_t next_message_ = 1;
  bool has_nics_ = false;
  bool delivers_requests_once_ = false;
  Network network_;
  Tcp tcp_;
  Slab<Tcp::Packet> packets_;
  MessageOverrides overrides_;
  // Observers were last told that cuts between routers separate these pairs of nodes.
  LinkSet reported_severed_;
};

template <class LendContext>
[[gnu::always_inline]] inline void Messaging::send(LendContext lend_context, NodeId from,
                                                   Outgoing outgoing, EventId step,
                                                   const std::string& state) {
  const EventContext context = lend_context();
  const std::uint64_t message = next_message_++;
  ++context.counters.sent;
  ++context.machine(from).messages_sent;
  const std::uint64_t content = context.pools[outgoing.payload].digest(outgoing.payload.slot);
  context.fingerprint.fold(outgoing.to.value);
  context.fingerprint.fold(content);
  if (tcp_.joins(from, outgoing.to) && outgoing.connection != connectionless)
    return write_to_tcp(out_of_line(lend_context), from, outgoing, message, step, state);
  const Time leaves = has_nics_ ? pass_nic(context, from, outgoing, message) : context.now();
  const std::optional<Time> arrival =
      overrides_.empty() ? network_.try_send_fast(from, outgoing.to, leaves) : std::nullopt;
  if (!arrival)
    return send_datagram(out_of_line(lend_context), from, outgoing, message, leaves, step, state);
  if (context.watched(OccurrenceKind::sent)) [[unlikely]]
    show_sent(context, from, outgoing, message, {.arrivals = 1, .at = {*arrival}}, step, state);
  schedule_delivery(context, from, outgoing, message, *arrival);
}

[[gnu::always_inline]] inline void Messaging::show_sent(const EventContext& context, NodeId from,
                                                        Outgoing outgoing, std::uint64_t message,
                                                        const Delivery& delivery, EventId step,
                                                        std::string_view state) {
  Occurrence seen = context.occurrence(OccurrenceKind::sent, from, step);
  seen.peer = outgoing.to;
  seen.payload = outgoing.payload;
  seen.message = message;
  seen.delivery = &delivery;
  seen.state = state;
  context.show(seen);
}

[[gnu::always_inline]] inline void Messaging::schedule_delivery(const EventContext& context,
                                                                NodeId from, Outgoing outgoing,
                                                                std::uint64_t message,
                                                                Time arrival) {
  const std::uint32_t slot = context.scheduler.store({.kind = ScheduledEvent::Kind::deliver,
                                                      .node = outgoing.to,
                                                      .from = from,
                                                      .payload = outgoing.payload,
                                                      .number = message,
                                                      .cause = context.last_event()});
  if (network_.keeps_order()) {
    context.scheduler.push_in_order(arrival, slot);
  } else {
    context.scheduler.push(arrival, slot);
  }
}

[[gnu::always_inline]] inline Time Messaging::pass_nic(const EventContext& context, NodeId from,
                                                       Outgoing outgoing, std::uint64_t message) {
  Machine& node = context.machine(from);
  if (!node.nic.has_limit() || outgoing.to == from) return context.now();
  const Duration time =
      node.nic.time_of(message_bytes(context.pools, context.machines, outgoing.payload));
  const std::string_view name = context.pools[outgoing.payload].message_name(outgoing.payload.slot);
  node.usage.nic.add(Activity::sending, name, time);
  return node.nic.send(context.now(), message, time);
}

}  // namespace ballast
