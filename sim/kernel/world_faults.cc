// The world's fault operations. Each is an event, and is folded into the fingerprint.
#include <algorithm>
#include <optional>
#include <utility>

#include "sim/kernel/world.h"

namespace ballast {

// The machine of a process that has ended completes the flush.
constexpr CrashStyle process_only{.unflushed = Unflushed::all, .refuses = true};

void World::crash(NodeId id, CrashStyle style) {
  Machine& node = at(id);
  node.cancel_restart();
  if (!node.is_up()) {
    if (node.refuses_connections() && !style.refuses)
      event_context().show_command(id, "power_loss");
    if (node.refuses_connections() && !style.refuses && node.process->keeps_files())
      announce(OccurrenceKind::damaged, id);
    const std::string undone = style.refuses ? "" : lose_power(node, id);
    if (!undone.empty()) event_context().report_damage(id, node.disk.durable(), undone);
    return messaging_.end_connections(event_context(), id, /*has_event=*/false);
  }
  announce(OccurrenceKind::crashed, id);
  node.disk.survive(journal_of(node), style, fault_stream(Purpose::damage, id, 0));
  const std::uint64_t lost = node.process->journal_size() - node.disk.durable();
  const EventId event = begin_event(OccurrenceKind::crashed, id, lost);
  ++counters_.crashes;
  counters_.records_lost += lost;
  node.stop(style);
  set_overloaded(id, false);
  node.stop_cpu(now(), held_steps_, pools_);
  node.disk.stop(journal_of(node));
  publish_surviving_facts(node, id);
  const std::string undone = style.refuses ? "" : lose_power(node, id);
  timers_.disarm_all(id);
  proxy_calls_.close_all(id);
  node.discard_unflushed(held_steps_, pools_);
  if (watched(OccurrenceKind::crashed)) {
    Occurrence seen = occurrence(OccurrenceKind::crashed, id, event);
    seen.records = lost;
    seen.is_kill = style.refuses && !style.is_exit;
    seen.is_exit = style.is_exit;
    seen.sentence = undone;
    show(seen);
  }
  if (style.refuses && !style.is_orderly) messaging_.announce_kill(event_context(), id);
  messaging_.end_connections(event_context(), id, /*has_event=*/true);
  node.requeue_after_crash(scheduler_);
}

void World::stop(NodeId id, Duration grace) {
  if (!is_up(id) || grace == Duration{}) return crash(id, process_only);
  at(id).begin_stop(grace, std::nullopt, last_event(), scheduler_);
}

void World::choose_version(NodeId id, std::string_view version) {
  fold(fingerprint_, version);
  at(id).process->choose_version(version);
}

void World::schedule_exit(NodeId id, EventId step) {
  if (!at(id).is_stopping()) return;
  scheduler_.schedule(
      now(), {.kind = Kind::exit, .node = id, .incarnation = incarnation(id), .cause = step});
}

void World::end_stop(Machine& node, Kind cause) {
  event_context().show_command(node.id, cause == Kind::sigkill ? "sigkill" : "exit");
  CrashStyle style = process_only;
  style.is_exit = cause != Kind::sigkill;
  style.is_orderly = cause == Kind::exit;
  crash(node.id, style);
  if (const auto down = node.downtime_after_stop())
    node.restart_after(*down, last_event(), scheduler_);
}

// Follows a handler that has called Step::restart(). Returns whether the process has ended.
bool World::restart_process(Machine& node, NodeId id) {
  const Duration down = std::max(*effects_.restart_after, Duration{});
  if (effects_.restart_grace > Duration{}) {
    if (!node.is_stopping())
      node.begin_stop(effects_.restart_grace, down, last_event(), scheduler_);
    return false;
  }
  const CrashStyle style{.refuses = true, .is_exit = effects_.exits};
  discard(effects_);
  node.disk.abandon(effects_);
  crash(id, style);
  node.restart_after(down, last_event(), scheduler_);
  return true;
}

void World::administer(NodeId id, const Command& command, NodeId through_client) {
  const NodeId receiver = through_client ? through_client : id;
  event_context().show_command(id, "administer");
  const std::uint64_t message = messaging_.take_message_number();
  const Request request{{NodeId{}, 0, message}, command};
  pools_.commands.push_back({request, id, now()});
  const PayloadRef payload{Pools::request_type, pools_.requests().put(request)};
  pools_.requests().retain(payload.slot, 1);
  scheduler_.schedule(now(), {.kind = Kind::deliver,
                              .node = receiver,
                              .from = receiver,
                              .payload = payload,
                              .number = message,
                              .cause = last_event()});
}

void World::post_payload(NodeId id, PayloadRef payload) {
  SIM_ASSERT(is_up(id), "only a running node gets a posted message");
  Event event{
      .kind = Kind::deliver, .node = id, .incarnation = incarnation(id), .cause = last_event()};
  event.from = id;
  event.payload = payload;
  event.number = messaging_.take_message_number();
  scheduler_.schedule(now(), event);
}

void World::restart(NodeId id) {
  Machine& node = at(id);
  if (node.is_stopping()) end_stop(node, Kind::sigkill);
  if (node.is_up() || !recover(node, id)) return;
  ++counters_.restarts;
  start(id);
}

void World::pause(NodeId id) {
  Machine& node = at(id);
  if (!node.is_up()) return;
  const EventId event = begin_event(OccurrenceKind::paused, id, node.pause_depth());
  node.pause();
  messaging_.freeze_connections(event_context(), id);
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
  messaging_.thaw_connections(event_context(), id);
  if (node.has_deferred()) node.process->thaw();
  queue_dispatch(node, id);
  node.requeue_deferred(scheduler_, timers_);
}

LinkFaultId World::cut(const LinkSet& links) { return messaging_.cut(event_context(), links); }

void World::converge(Time limit) { messaging_.converge(event_context(), limit); }

LinkFaultId World::impose(const LinkSet& links, const LinkCondition& condition) {
  return messaging_.impose(event_context(), links, condition);
}

void World::lift(LinkFaultId fault, const LinkSet& rest) {
  messaging_.lift(event_context(), fault, rest);
}

void World::reset_connections(const LinkSet& links, bool all) {
  messaging_.reset_connections(event_context(), links, all, fault_stream(Purpose::refusal, {}, 0));
}

void World::heal_all(const LinkSet& links) {
  std::vector<std::pair<LinkFaultId, LinkSet>> rests;
  for (const LinkFault& fault : messaging_.network().faults()) {
    if (fault.links.intersects(links)) rests.emplace_back(fault.id, fault.links - links);
  }
  for (const auto& [fault, rest] : rests) lift(fault, rest);
}

void World::heal_all(NodeId id) {
  while (!at(id).conditions.empty()) lift(ConditionId{id, at(id).conditions.all().back().number});
}

void World::jump_clock(NodeId id, Duration step) {
  if (step == Duration{}) return;
  const EventId event =
      begin_event(OccurrenceKind::clock_set, id, static_cast<std::uint64_t>(step.ns));
  at(id).clock.jump(now(), step);
  ++counters_.node_faults.clocks_set;
  // A thread may sleep until a time of the wall clock, so a process with threads must look again.
  if (const auto timer = at(id).process->stall_thread(at(id).conditions.thread_stall()))
    timers_.expire_now(id, *timer, scheduler_);
  if (!watched(OccurrenceKind::clock_set)) return;
  Occurrence seen = occurrence(OccurrenceKind::clock_set, id, event);
  seen.step = step;
  show(seen);
}

bool World::fire_now(NodeId id, std::uint32_t kind) {
  SIM_ASSERT(kind < at(id).process->timer_count(), "a timer that is fired early exists");
  if (!timers_.next_deadline(id, kind)) return false;
  SIM_ASSERT(at(id).is_up(), "a node that is down has no armed timer");
  event_context().show_command(id, "fire_timer");
  ++counters_.node_faults.timers_forced;
  timers_.expire_now(id, kind, scheduler_);
  return true;
}

}  // namespace ballast
