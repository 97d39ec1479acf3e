#include "sim/kernel/messaging.h"

#include "sim/kernel/udp.h"

namespace ballast {

std::uint64_t message_bytes(const Pools& pools, const std::vector<Machine>& machines,
                            PayloadRef payload) {
  const AnyPool& pool = pools[payload];
  const std::uint64_t bytes = pool.bytes_of(payload.slot) + pool.padding_of(payload.slot);
  if (pools.value_size == 0) return bytes;
  if (payload.type != Pools::answer_type)
    return bytes + pool.values_in(payload.slot) * pools.value_size;
  const Answer& answer = static_cast<const Pool<Answer>&>(pool)[payload.slot];
  const NodeId client = answer.request.client;
  const bool has_value = answer.response.outcome == Outcome::ok && client &&
                         machines[client.value - 1].process->awaits_value(answer.request);
  return bytes + (has_value ? pools.value_size : 0);
}

ConnectionError Messaging::error_about(Pools& pools, PayloadRef payload) {
  if (payload.type != Pools::request_type) return {};
  return {{}, {}, request_of(pools, payload), pools.path_of(payload).ticket};
}

[[gnu::cold]] void Messaging::send_errors(const EventContext& context, NodeId from,
                                          const std::vector<Outgoing>& errors) {
  const EventId cause = context.last_event();
  for (const Outgoing& error : errors) send([&] { return context; }, from, error, cause, {});
}

void Messaging::send_datagram(const EventContext& context, NodeId from, Outgoing outgoing,
                              std::uint64_t message, Time leaves, EventId step,
                              std::string_view state) {
  AnyPool& pool = context.pools[outgoing.payload];
  const bool impaired = network_.may_meet_conditions(from, outgoing.to);
  const std::uint64_t bytes =
      impaired ? message_bytes(context.pools, context.machines, outgoing.payload) : 0;
  Delivery delivery = network_.send(from, outgoing.to, leaves, bytes);
  if (delivery.arrivals > 1 && delivers_requests_once_) {
    NodeId client = request_of(context.pools, outgoing.payload).client;
    if (!client) client = pool.relayed_request(outgoing.payload.slot).client;
    if (client && client.value <= context.machines.size() && context.machine(client).is_client)
      delivery.arrivals = 1;
  }
  if (delivery.acted != 0) context.counters.count_conditions(delivery.acted);
  if (!overrides_.empty()) {
    overrides_.change(from, outgoing.to, pool.message_name(outgoing.payload.slot), leaves,
                      delivery);
  }
  if (context.watched(OccurrenceKind::sent))
    show_sent(context, from, outgoing, message, delivery, step, state);
  if (delivery.arrivals == 0) {
    drop(context, from, outgoing.to, outgoing.payload, message, delivery.reason,
         context.last_event());
    return;
  }
  SIM_ASSERT(delivery.arrivals <= Delivery::most, "the copies of a message are limited");
  if (delivery.damage != 0) corrupt(context, from, outgoing, message, delivery.damage);
  if (delivery.arrivals > 1) {
    ++context.counters.duplicated;
    pool.retain(outgoing.payload.slot, delivery.arrivals - 1u);
  }
  for (std::size_t copy = 0; copy < delivery.arrivals; ++copy) {
    schedule_delivery(context, from, outgoing, message, delivery.at[copy]);
  }
}

void Messaging::drop(const EventContext& context, NodeId from, NodeId to, PayloadRef payload,
                     std::uint64_t message, DropReason reason, EventId cause) {
  ++context.counters.dropped[static_cast<std::size_t>(reason)];
  context.fingerprint.fold(static_cast<std::uint64_t>(reason));
  if (context.watched(OccurrenceKind::dropped)) {
    Occurrence seen = context.occurrence(OccurrenceKind::dropped, from, cause);
    seen.peer = to;
    seen.payload = payload;
    seen.message = message;
    seen.reason = reason;
    context.show(seen);
  }
  context.pools[payload].release(payload.slot);
}

// Corruption precedes duplication, so all copies of a message have the same damage.
void Messaging::corrupt(const EventContext& context, NodeId from, Outgoing& outgoing,
                        std::uint64_t message, std::uint64_t word) {
  AnyPool& pool = context.pools[outgoing.payload];
  const std::optional<std::uint32_t> damaged = pool.put_damaged(outgoing.payload.slot, word);
  if (!damaged) return;
  pool.retain(*damaged, 1);
  pool.release(outgoing.payload.slot);
  outgoing.payload.slot = *damaged;
  context.counters.count_conditions(condition_bit<condition::Corrupt>());
  context.fingerprint.fold(pool.digest(*damaged));
  if (!context.watched(OccurrenceKind::corrupted)) return;
  Occurrence seen = context.occurrence(OccurrenceKind::corrupted, from, context.last_event());
  seen.peer = outgoing.to;
  seen.payload = outgoing.payload;
  seen.message = message;
  context.show(seen);
}

void Messaging::refuse_datagram(const EventContext& context, NodeId sender, NodeId killed,
                                PayloadRef payload) {
  if (payload.type == Pools::answer_type) return;
  if (const auto* datagram = payload_as<UdpDatagram>(context.pools, payload)) {
    if (const std::optional<UdpDatagram> refusal = datagram->refusal())
      send_errors(context, killed, {outgoing_datagram(context.pools, sender, *refusal)});
    return;
  }
  if (sender == killed || context.pools.connection_error(payload) != nullptr) return;
  if (!context.machine(sender).process->handles_connection_errors()) return;
  ConnectionError error = error_about(context.pools, payload);
  error.peer = killed;
  std::vector<Outgoing> errors;
  append(errors, sender, context.pools.put(error));
  send_errors(context, killed, errors);
}

void Messaging::announce_kill(const EventContext& context, NodeId killed) {
  std::vector<Outgoing> errors;
  for (NodeId id{1}; id.value <= context.machines.size(); ++id.value) {
    if (!context.machine(id).is_up() || !context.machine(id).process->handles_connection_errors() ||
        tcp_.joins(id, killed))
      continue;
    append(errors, id, context.pools.put({ConnectionFailure::reset, killed, {}, {}}));
  }
  send_errors(context, killed, errors);
}

// --- Faults of links -----------------------------------------------------------------------------

LinkFaultId Messaging::cut(const EventContext& context, const LinkSet& links) {
  if (links.empty()) return {};
  const LinkFaultId id = network_.cut(links);
  change_cut(context, Change::begins, links);
  return id;
}

void Messaging::converge(const EventContext& context, Time limit) {
  if (network_.has_routers()) {
    if (network_.converge(limit)) report_severed(context);
  } else if (const auto link = network_.converge(limit)) {
    context.begin_event(OccurrenceKind::imposed, link->first, link->second.value);
    context.show_command(link->first, rerouting);
  }
}

LinkFaultId Messaging::impose(const EventContext& context, const LinkSet& links,
                              const LinkCondition& condition) {
  if (links.empty()) return {};
  report_links(context, Change::begins, links, &condition);
  return network_.impose(links, context.now(), condition);
}

void Messaging::lift(const EventContext& context, LinkFaultId fault, const LinkSet& rest) {
  if (!fault) return;
  const LinkFault before = network_.lift(fault, rest);
  if (!before.condition) {
    change_cut(context, Change::ends, before.links);
    return change_cut(context, Change::begins, rest);
  }
  report_links(context, Change::ends, before.links, &*before.condition);
  report_links(context, Change::begins, rest, &*before.condition);
  if (!before.is_clog()) return;
  // Clogged messages arrive before the other events of this instant.
  for (const std::uint32_t slot : network_.released(before.links))
    context.scheduler.push_ahead(context.now(), slot);
}

void Messaging::report_links(const EventContext& context, Change change, const LinkSet& links,
                             const LinkCondition* condition) {
  if (links.empty()) return;
  const bool begins = change == Change::begins;
  using enum OccurrenceKind;
  const OccurrenceKind what =
      condition != nullptr ? (begins ? imposed : lifted) : (begins ? OccurrenceKind::cut : healed);
  const NodeId first = links.blocks().front().from.front();
  const EventId event = context.begin_event(what, first, links.digest());
  if (condition != nullptr) fold(context.fingerprint, *condition);
  if (!context.watched(what)) return;
  Occurrence seen = context.occurrence(what, first, event);
  seen.links = &links;
  seen.condition = condition;
  context.show(seen);
}

void Messaging::change_cut(const EventContext& context, Change change, const LinkSet& links) {
  if (links.empty()) return;
  network_.is_router(links.blocks().front().from.front()) ? report_severed(context)
                                                          : report_links(context, change, links);
  if (const std::optional<Time> due = network_.announce(links, context.now())) {
    context.scheduler.schedule(
        *due,
        {.kind = ScheduledEvent::Kind::converge, .node = NodeId{1}, .cause = context.last_event()});
  }
}

void Messaging::report_severed(const EventContext& context) {
  const LinkSet before = std::exchange(reported_severed_, network_.severed_pairs());
  if (before.digest() == reported_severed_.digest()) return;
  report_links(context, Change::ends, before);
  report_links(context, Change::begins, reported_severed_);
}

}  // namespace ballast
