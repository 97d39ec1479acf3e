// The events of disks: flushes, and the effects of crashes and damage; see disk.h.
#include <algorithm>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

// The flush time under the present conditions; see Disk::begin_flush().
const Distribution* World::flush_law(Node& node, NodeId id) {
  if (holds<condition::LyingFlush>(node)) return nullptr;
  counters_.node_faults.flushes_slowed += holds<condition::SlowFlush>(node);
  return &flush(id);
}

// Group commit: the next flush covers all that was written during the last one.
void World::flush_next(Node& node, NodeId id) {
  SIM_ASSERT(held_[node.held.front()].effects.records > 0, "a flush begins for a step that wrote");
  std::uint64_t bytes = 0;
  std::size_t& steps = node.flush_steps;
  for (; steps < node.held.size(); ++steps) {
    const Held& held = held_[node.held[steps]];
    if (steps > 0 && held.effects.records > 0 && !node.disk.spec().group_commit) break;
    bytes += held.bytes;
  }
  node.usage.disk += node.disk.begin_flush(now(), bytes, flush_law(node, id));
  ++counters_.flushes;
  queue_flush(node, id, node.disk.flush_due());
}

// Queues the event that releases the oldest waiting step, if `first` before others of its instant.
void World::queue_flush(const Node& node, NodeId id, Time due, bool first) {
  const std::uint32_t event = scheduler_.store({.kind = Kind::flushed,
                                                .node = id,
                                                .incarnation = node.incarnation,
                                                .number = node.flush_generation,
                                                .cause = held_[node.held.front()].step});
  if (first) {
    scheduler_.push_ahead(due, event);
  } else {
    scheduler_.push(due, event);
  }
}

// A slow disk has recovered, so its flush must not delay the node long after the fault has ended.
void World::reschedule_flush(Node& node, NodeId id) {
  Disk& disk = node.disk;
  if (node.held.empty() || disk.flush_due() <= now() ||
      !disk.retime_flush(now(), flush_law(node, id)))
    return;
  ++node.flush_generation;
  queue_flush(node, id, disk.flush_due());
}

// Publishes the held facts whose records survived the crash, because checkers must know the disk's
// content. The held messages are still lost.
void World::state_survivors(Node& node, NodeId id) {
  for (std::size_t i = 0; i < node.held.size(); ++i) {
    const Held& held = held_[node.held[i]];
    const std::uint64_t written = held.effects.records;
    SIM_ASSERT(written <= held.journal_size, "the journal includes the records of a waiting step");
    const std::uint64_t before = held.journal_size - written;
    // A step without records counts only if a later record survived, which may depend on it.
    if (node.disk.durable() <= before) continue;
    const std::uint64_t kept = std::min(node.disk.durable() - before, written);
    const std::size_t facts =
        kept == written ? held.effects.facts.size() : held.effects.facts_before[kept];
    state(id, held.effects, facts, held.step, held.state);
  }
}

// Returns what the node's files have lost; empty if its machine has cached none.
std::string World::lose_power(Node& node, NodeId id) {
  node.refuses = false;
  node.nic.lose_power(now());
  const std::string undone =
      node.disk.lose_power(journal_of(node), node.clock.monotonic(node.clock.local(now())),
                           draws_of(Purpose::damage, id, ~std::uint64_t{0}));
  if (undone.empty()) return {};
  fingerprint_.fold(digest(undone));
  return "the power loss undid " + undone;
}

void World::damaged(NodeId id, std::uint64_t record, std::string_view how) {
  const EventId event = begin_event(OccurrenceKind::damaged, id, record);
  if (!watched(OccurrenceKind::damaged)) return;
  Occurrence seen = occurrence(OccurrenceKind::damaged, id, event);
  seen.records = record;
  seen.sentence = how;
  show(seen);
}

bool World::rot(NodeId id, std::uint64_t record, Finding finding) {
  const Stream draws = draws_of(Purpose::damage, id, 1 + record);
  if (!at(id).disk.rot(journal_of(at(id)), record, finding, draws)) return false;
  damaged(id, record, "rotted");
  return true;
}

bool World::misdirect(NodeId id, std::uint64_t record, std::uint64_t onto, Finding finding) {
  if (!at(id).disk.misdirect(journal_of(at(id)), record, onto, finding)) return false;
  damaged(id, onto, "overwritten");
  return true;
}

void World::roll_back(NodeId id, std::uint64_t keep) {
  Node& node = at(id);
  SIM_ASSERT(!node.up, "a disk is rolled back only while its node is down");
  if (node.disk.roll_back(journal_of(node), keep)) damaged(id, node.disk.durable(), "rolled back");
}

// Whether the node can start from what is on its disk.
bool World::recover(Node& node, NodeId id) {
  NodeFaultCounts& count = counters_.node_faults;
  if (node.disk.cut_at_damage(journal_of(node))) damaged(id, node.disk.durable(), "truncated");
  const std::optional<std::uint64_t> unreadable = node.disk.unreadable();
  if (!unreadable) return true;
  ++count.records_unreadable;
  ++count.starts_refused;
  const EventId event = begin_event(OccurrenceKind::refused, id, *unreadable);
  if (watched(OccurrenceKind::refused)) {
    Occurrence seen = occurrence(OccurrenceKind::refused, id, event);
    seen.records = *unreadable;
    show(seen);
  }
  return false;
}

}  // namespace ballast
