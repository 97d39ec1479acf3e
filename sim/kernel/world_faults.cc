// The world's fault operations. Each is an event, and is folded into the fingerprint.
#include <algorithm>
#include <optional>
#include <utility>

#include "sim/kernel/world.h"

namespace ballast {

ConnectionError World::error_about(PayloadRef payload) {
  if (payload.type != Pools::request_type) return {};
  return {{}, {}, request_of(payload), pools_.path_of(payload).ticket};
}

// Datagrams have no connections. The machine of a killed process answers them with an error, as
// ICMP does, and tells of the kill once. Both messages may be lost.
void World::refuse_datagram(NodeId sender, NodeId killed, PayloadRef payload) {
  if (payload.type == Pools::answer_type) return;
  if (sender == killed || pools_.connection_error(payload) != nullptr) return;
  if (!at(sender).process->handles_connection_errors()) return;
  ConnectionError error = error_about(payload);
  error.peer = killed;
  Effects message;
  append(message.sends, sender, pools_.put(error));
  release(killed, message, last_event(), {});
}

void World::announce_kill(NodeId killed) {
  Effects messages;
  for (NodeId id{1}; id.value <= node_count(); ++id.value) {
    if (!at(id).is_up() || !at(id).process->handles_connection_errors() || tcp_.joins(id, killed))
      continue;
    append(messages.sends, id, pools_.put({ConnectionFailure::reset, killed, {}, {}}));
  }
  release(killed, messages, last_event(), {});
}

void World::crash(NodeId id, CrashStyle style) {
  Machine& node = at(id);
  node.cancel_restart();
  if (!node.is_up()) {
    if (node.refuses_connections() && !style.refuses) show_command(id, "power_loss");
    const std::string undone = style.refuses ? "" : lose_power(node, id);
    if (!undone.empty()) damaged(id, node.disk.durable(), undone);
    return end_connections(id, /*has_event=*/false);
  }
  node.disk.survive(journal_of(node), style, draws_of(Purpose::damage, id, 0));
  const std::uint64_t lost = node.process->journal_size() - node.disk.durable();
  const EventId event = begin_event(OccurrenceKind::crashed, id, lost);
  ++counters_.crashes;
  counters_.records_lost += lost;
  node.stop(style);
  set_overloaded(id, false);
  node.stop_cpu(now(), held_steps_, pools_);
  node.disk.stop(journal_of(node));
  state_survivors(node, id);
  const std::string undone = style.refuses ? "" : lose_power(node, id);
  timers_.disarm_all(id);
  proxy_calls_.close_all(id);
  node.discard_unflushed(held_steps_, pools_);
  if (watched(OccurrenceKind::crashed)) {
    Occurrence seen = occurrence(OccurrenceKind::crashed, id, event);
    seen.records = lost;
    seen.is_kill = style.refuses;
    seen.sentence = undone;
    show(seen);
  }
  if (style.refuses) announce_kill(id);
  end_connections(id, /*has_event=*/true);
  node.requeue_after_crash(scheduler_);
}

void World::show_log(NodeId id, EventId step) {
  const std::vector<LogLine>& lines = *std::exchange(effects_.log, nullptr);
  if (!watched(OccurrenceKind::logged)) return;
  Occurrence seen = occurrence(OccurrenceKind::logged, id, step);
  for (const LogLine& line : lines) {
    seen.sentence = line.text;
    seen.is_notable = line.is_notable;
    show(seen);
  }
}

// Ends a step that has called Step::restart().
void World::exit_process(Machine& node, NodeId id) {
  const Duration down = std::max(*effects_.restart_after, Duration{});
  discard(effects_);
  node.disk.abandon(effects_);
  crash(id, {.refuses = true});
  node.restart_after(down, last_event(), scheduler_);
}

void World::administer(NodeId id, const Command& command) {
  show_command(id, "administer");
  const std::uint64_t message = next_message_++;
  const Request request{{NodeId{}, 0, message}, command};
  pools_.commands.emplace_back(request, now());
  const PayloadRef payload{Pools::request_type, pools_.requests().put(request)};
  pools_.requests().retain(payload.slot, 1);
  scheduler_.schedule(now(), {.kind = Kind::deliver,
                              .node = id,
                              .from = id,
                              .payload = payload,
                              .number = message,
                              .cause = last_event()});
}

void World::restart(NodeId id) {
  Machine& node = at(id);
  if (node.is_up() || !recover(node, id)) return;
  ++counters_.restarts;
  start(id);
}

void World::pause(NodeId id) {
  Machine& node = at(id);
  if (!node.is_up()) return;
  const EventId event = begin_event(OccurrenceKind::paused, id, node.pause_depth());
  node.pause();
  ++counters_.node_faults.pauses;
  if (watched(OccurrenceKind::paused)) show(occurrence(OccurrenceKind::paused, id, event));
}

void World::resume(NodeId id) {
  Machine& node = at(id);
  if (!node.is_paused()) return;
  const EventId event = begin_event(OccurrenceKind::resumed, id, node.pause_depth());
  node.resume();
  if (watched(OccurrenceKind::resumed)) show(occurrence(OccurrenceKind::resumed, id, event));
  if (node.is_paused()) return;
  if (node.has_deferred()) node.process->thaw();
  queue_dispatch(node, id);
  node.requeue_deferred(scheduler_, timers_);
}

void World::change_links(bool begins, const LinkSet& links, const LinkCondition* condition) {
  if (links.empty()) return;
  using enum OccurrenceKind;
  const OccurrenceKind what =
      condition != nullptr ? (begins ? imposed : lifted) : (begins ? OccurrenceKind::cut : healed);
  const NodeId first = links.blocks().front().from.front();
  const EventId event = begin_event(what, first, links.digest());
  if (condition != nullptr) fold(fingerprint_, *condition);
  if (!watched(what)) return;
  Occurrence seen = occurrence(what, first, event);
  seen.links = &links;
  seen.condition = condition;
  show(seen);
}

LinkFaultId World::cut(const LinkSet& links) {
  if (links.empty()) return {};
  const LinkFaultId id = network_.cut(links);
  change_cut(true, links);
  return id;
}

void World::change_cut(bool begins, const LinkSet& links) {
  if (links.empty()) return;
  network_.is_router(links.blocks().front().from.front()) ? show_severed()
                                                          : change_links(begins, links);
  if (const std::optional<Time> due = network_.announce(links, now())) {
    scheduler_.schedule(*due, {.kind = Kind::converge, .node = NodeId{1}, .cause = last_event()});
  }
}

void World::converge(Time limit) {
  if (network_.has_routers()) {
    if (network_.converge(limit)) show_severed();
  } else if (const auto link = network_.converge(limit)) {
    begin_event(OccurrenceKind::imposed, link->first, link->second.value);
    show_command(link->first, rerouting);
  }
}

void World::show_severed() {
  const LinkSet before = std::exchange(severed_, network_.severed_pairs());
  if (before.digest() == severed_.digest()) return;
  change_links(false, before);
  change_links(true, severed_);
}

LinkFaultId World::impose(const LinkSet& links, const LinkCondition& condition) {
  if (links.empty()) return {};
  change_links(true, links, &condition);
  return network_.impose(links, now(), condition);
}

void World::lift(LinkFaultId fault, const LinkSet& rest) {
  if (!fault) return;
  const LinkFault before = network_.lift(fault, rest);
  if (!before.condition) {
    change_cut(false, before.links);
    return change_cut(true, rest);
  }
  change_links(false, before.links, &*before.condition);
  change_links(true, rest, &*before.condition);
  if (!before.is_clog()) return;
  // Clogged messages arrive before the other events of this instant.
  for (const std::uint32_t slot : network_.released(before.links))
    scheduler_.push_ahead(now(), slot);
}

void World::heal_all(const LinkSet& links) {
  std::vector<std::pair<LinkFaultId, LinkSet>> rests;
  for (const LinkFault& fault : network_.faults()) {
    if (fault.links.intersects(links)) rests.emplace_back(fault.id, fault.links - links);
  }
  for (const auto& [fault, rest] : rests) lift(fault, rest);
}

void World::heal_all(NodeId id) {
  while (!at(id).conditions.empty()) lift(ConditionId{id, at(id).conditions.all().back().number});
}

void World::count_conditions(std::uint16_t acted) {
  for (std::size_t kind = 0; kind < link_condition_kinds; ++kind) {
    counters_.conditions_acted[kind] += (acted >> kind) & 1u;
  }
}

// Corruption precedes duplication, so all copies of a message have the same damage.
void World::damage(NodeId from, Outgoing& outgoing, std::uint64_t message, std::uint64_t word) {
  AnyPool& pool = pools_[outgoing.payload];
  const std::optional<std::uint32_t> damaged = pool.put_damaged(outgoing.payload.slot, word);
  if (!damaged) return;
  pool.retain(*damaged, 1);
  pool.release(outgoing.payload.slot);
  outgoing.payload.slot = *damaged;
  count_conditions(condition_bit<condition::Corrupt>());
  fingerprint_.fold(pool.digest(*damaged));
  if (!watched(OccurrenceKind::corrupted)) return;
  Occurrence seen = occurrence(OccurrenceKind::corrupted, from, last_event());
  seen.peer = outgoing.to;
  seen.payload = outgoing.payload;
  seen.message = message;
  show(seen);
}

void World::jump_clock(NodeId id, Duration step) {
  if (step == Duration{}) return;
  const EventId event =
      begin_event(OccurrenceKind::clock_set, id, static_cast<std::uint64_t>(step.ns));
  at(id).clock.jump(now(), step);
  ++counters_.node_faults.clocks_set;
  if (!watched(OccurrenceKind::clock_set)) return;
  Occurrence seen = occurrence(OccurrenceKind::clock_set, id, event);
  seen.step = step;
  show(seen);
}

bool World::fire_now(NodeId id, std::uint32_t kind) {
  SIM_ASSERT(kind < at(id).process->timer_count(), "a timer that is fired early exists");
  if (!timers_.next_deadline(id, kind)) return false;
  SIM_ASSERT(at(id).is_up(), "a node that is down has no armed timer");
  show_command(id, "fire_timer");
  ++counters_.node_faults.timers_forced;
  timers_.expire_now(id, kind, scheduler_);
  return true;
}

}  // namespace ballast
