// The effects of crashes and damage on disks; see disk.h.
#include <algorithm>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"
#include "sim/protocol/host/program_report.h"

namespace ballast {

// Publishes the held facts whose records survived the crash, because checkers must know the disk's
// content. The held messages are still lost.
void World::publish_surviving_facts(Machine& node, NodeId id) {
  for (std::size_t i = 0; i < node.unflushed().size(); ++i) {
    const HeldStep& held = held_steps_[node.unflushed()[i]];
    const std::uint64_t written = held.effects.records;
    SIM_ASSERT(written <= held.journal_size, "the journal includes the records of a waiting step");
    const std::uint64_t before = held.journal_size - written;
    // A step without records counts only if a later record survived, which may depend on it.
    if (node.disk.durable() <= before) continue;
    const std::uint64_t kept = std::min(node.disk.durable() - before, written);
    const std::size_t facts =
        kept == written ? held.effects.facts.size() : held.effects.facts_before[kept];
    SIM_ASSERT(facts <= held.effects.facts.size(), "a step publishes only its own facts");
    publish_facts(id, std::span(held.effects.facts).first(facts), held.step, held.state);
  }
}

// Returns what the node's files have lost; empty if its machine has cached none.
std::string World::lose_power(Machine& node, NodeId id) {
  const std::string undone = node.lose_power(journal_of(node), now(),
                                             fault_stream(Purpose::damage, id, ~std::uint64_t{0}));
  if (undone.empty()) return {};
  fingerprint_.fold(process(id).journal_size());
  return power_loss_undid + undone;
}

bool World::rot(NodeId id, std::uint64_t record, Finding finding) {
  const Stream draws = fault_stream(Purpose::damage, id, 1 + record);
  if (!at(id).disk.rot(journal_of(at(id)), record, finding, draws)) return false;
  event_context().report_damage(id, record, "rotted");
  return true;
}

void World::damage_file(NodeId id, std::string pattern, bool truncates) {
  ++counters_.node_faults.records_mutated;
  const std::uint64_t seed = fault_stream(Purpose::damage, id, ~std::uint64_t{1}).below(1U << 31);
  at(id).process->damage_file({std::move(pattern), truncates, seed});
}

void World::roll_back(NodeId id, std::uint64_t keep) {
  Machine& node = at(id);
  SIM_ASSERT(!node.is_up(), "a disk is rolled back only while its node is down");
  if (node.disk.roll_back(journal_of(node), keep))
    event_context().report_damage(id, node.disk.durable(), "rolled back");
}

// Whether the node can start from what is on its disk.
bool World::recover(Machine& node, NodeId id) {
  NodeFaultCounts& count = counters_.node_faults;
  if (node.disk.cut_at_damage(journal_of(node)))
    event_context().report_damage(id, node.disk.durable(), "truncated");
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
