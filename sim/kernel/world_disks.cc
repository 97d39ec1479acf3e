// Flushes, and the effects of crashes and disk damage on a journal.
#include <algorithm>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

// Returns how long the flush will take.
Duration World::begin_flush(Node& node, std::uint64_t bytes) {
  Flush& flush = node.flush;
  flush.random_word = node.flushes.next();
  flush.bytes = bytes;
  flush.begun = now_;
  const Duration time = flush_time(node);
  flush.due = saturating_add(now_, time);
  if (!node.disk.group_commit) {
    node.usage.disk += flush.due - now_;
  } else if (node.disk.bandwidth) {
    node.usage.disk += node.disk.bandwidth->time_of(bytes);
  }
  return time;
}

// Group commit: the next flush covers all that was written during the last one.
void World::flush_next(Node& node, NodeId id) {
  SIM_ASSERT(held_[node.held.front()].effects.records > 0, "a flush begins for a step that wrote");
  std::uint64_t bytes = 0;
  std::size_t& steps = node.flush.steps;
  for (; steps < node.held.size(); ++steps) {
    const Held& held = held_[node.held[steps]];
    if (steps > 0 && held.effects.records > 0 && !node.disk.group_commit) break;
    bytes += held.bytes;
  }
  begin_flush(node, bytes);
  ++counters_.flushes;
  queue_flush(node, id, node.flush.due);
}

// Queues the event that releases the oldest waiting step, if `first` before others of its instant.
void World::queue_flush(const Node& node, NodeId id, Time due, bool first) {
  const std::uint32_t event = events_.acquire();
  events_[event] = {
      Kind::flushed, id, {}, node.life, {}, node.flush.generation, held_[node.held.front()].step};
  first ? requeue(event, due) : schedule(due, next_sequence_++, event);
}

// A slow disk has recovered, so its flush must not delay the node long after the fault has ended.
void World::reschedule_flush(Node& node, NodeId id) {
  Flush& flush = node.flush;
  if (node.held.empty() || flush.due <= now_) return;
  const Time due = std::max(saturating_add(flush.begun, flush_time(node)), now_);
  if (due == flush.due) return;
  flush.due = due;
  ++flush.generation;
  queue_flush(node, id, due);
}

// Makes durable the unflushed records that survive the crash.
void World::survive(Node& node, NodeId id, CrashStyle style) {
  NodeFaultCounts& count = counters_.node_faults;
  const std::uint64_t written = node.written;
  const std::uint64_t before = node.durable;
  Stream draws = draws_of(Purpose::damage, id, 0);
  switch (style.unflushed) {
    case Unflushed::lost:
      break;
    case Unflushed::prefix:
      node.durable += draws.below(written - before + 1);
      break;
    case Unflushed::subset:
      while (node.durable < written && (draws.next() & 1) != 0) ++node.durable;
      break;
    case Unflushed::all:
      node.durable = written;
      break;
  }
  SIM_ASSERT(before <= node.durable && node.durable <= written,
             "a crash keeps a prefix of the journal, and every durable record");
  count.records_survived += node.durable - before;
  if (style.torn != Torn::no && node.durable < written) {
    ++count.records_torn;
    if (style.torn == Torn::undetected && node.process->mutate_record(node.durable, draws)) {
      ++count.records_mutated;
      ++node.durable;
    }
  }
  count.records_lost_after_flush +=
      node.reported_durable - std::min(node.reported_durable, node.durable);
  node.reported_durable = 0;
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
    if (node.durable <= before) continue;
    const std::uint64_t kept = std::min(node.durable - before, written);
    const std::size_t facts =
        kept == written ? held.effects.facts.size() : held.effects.facts_before[kept];
    state(id, held.effects, facts, held.step, held.state);
  }
}

void World::recount(Node& node) {
  const std::uint64_t bytes = node.process->journal_bytes();
  bytes_journalled_ -= node.journal_bytes - bytes;
  node.journal_bytes = bytes;
}

// A snapshot record has become durable: drops the earlier records and any damage to them.
void World::drop_replaced(Node& node) {
  const std::uint64_t first = node.replaced_by;
  SIM_ASSERT(first < node.durable, "only a durable snapshot replaces records");
  node.replaced_by = intact;
  node.process->drop_before(first);
  recount(node);
  if (node.unreadable_from < first) node.unreadable_from = intact;
  if (node.truncated_from < first) node.truncated_from = intact;
}

void World::truncate(Node& node, std::uint64_t records) {
  SIM_ASSERT(!node.up, "a journal is cut only while its node is down");
  SIM_ASSERT(records <= node.durable, "a cut makes no record durable");
  const bool loses_records = records < node.process->journal_size();
  node.process->crash(records);
  node.written = node.durable = records;
  if (node.replaced_by < records) {
    drop_replaced(node);
  } else {
    node.replaced_by = intact;
    if (loses_records) recount(node);
  }
  if (node.unreadable_from >= records) node.unreadable_from = intact;
  if (node.truncated_from >= records) node.truncated_from = intact;
}

// Returns what the node's files have lost; empty if its machine has cached none.
std::string World::lose_power(Node& node, NodeId id) {
  node.refuses = false;
  Stream draws = draws_of(Purpose::damage, id, intact);
  std::string undone =
      node.process->lose_power(node.clock.monotonic(node.clock.local(now_)), draws);
  if (undone.empty()) return undone;
  node.written = node.durable = node.process->journal_size();
  recount(node);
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
  Node& node = at(id);
  if (record >= node.durable || record < first_record(id)) return false;
  Stream draws = draws_of(Purpose::damage, id, 1 + record);
  switch (finding) {
    case Finding::refuse:
      node.unreadable_from = std::min(node.unreadable_from, record);
      break;
    case Finding::truncate:
      node.truncated_from = std::min(node.truncated_from, record);
      break;
    case Finding::undetected:
      if (!node.process->mutate_record(record, draws)) return false;
      ++counters_.node_faults.records_mutated;
      break;
  }
  damaged(id, record, "rotted");
  return true;
}

bool World::misdirect(NodeId id, std::uint64_t record, std::uint64_t onto, Finding finding) {
  Node& node = at(id);
  if (record >= node.durable || onto >= record || onto < first_record(id)) return false;
  switch (finding) {
    case Finding::refuse:
      node.unreadable_from = std::min(node.unreadable_from, onto);
      break;
    case Finding::truncate:
      node.truncated_from = std::min(node.truncated_from, onto);
      break;
    case Finding::undetected:
      node.process->overwrite_record(onto, record);
      node.truncated_from = std::min(node.truncated_from, record);
      ++counters_.node_faults.records_mutated;
      break;
  }
  damaged(id, onto, "overwritten");
  return true;
}

void World::roll_back(NodeId id, std::uint64_t keep) {
  Node& node = at(id);
  SIM_ASSERT(!node.up, "a disk is rolled back only while its node is down");
  // The records before a snapshot are gone, so a rollback keeps the snapshot or wipes the disk.
  if (keep > 0) keep = std::max(keep, first_record(id) + 1);
  if (keep >= node.durable) return;
  counters_.node_faults.records_rolled_back += node.durable - keep;
  truncate(node, keep);
  damaged(id, keep, "rolled back");
}

// Whether the node can start from what is on its disk.
bool World::recover(Node& node, NodeId id) {
  NodeFaultCounts& count = counters_.node_faults;
  if (node.truncated_from != intact) {
    ++count.records_unreadable;
    const std::uint64_t keep = node.truncated_from;
    count.records_rolled_back += node.durable - keep;
    truncate(node, keep);
    damaged(id, keep, "truncated");
  }
  if (node.unreadable_from == intact) return true;
  ++count.records_unreadable;
  ++count.starts_refused;
  const EventId event = begin_event(OccurrenceKind::refused, id, node.unreadable_from);
  if (watched(OccurrenceKind::refused)) {
    Occurrence seen = occurrence(OccurrenceKind::refused, id, event);
    seen.records = node.unreadable_from;
    show(seen);
  }
  return false;
}

}  // namespace ballast
