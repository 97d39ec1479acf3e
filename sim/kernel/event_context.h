// How the parts of a world number events and report them.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/base/fingerprint.h"
#include "sim/kernel/counters.h"
#include "sim/kernel/machine.h"
#include "sim/kernel/observer.h"

namespace ballast {

// A world's observer, with its wishes cached. A copy is empty, so a forked world is unobserved.
struct AttachedObserver {
  Observer* observer = nullptr;
  const World* world = nullptr;
  OccurrenceMask wanted = 0;
  bool wants_requests = false;
  bool wants_states = false;
  Occurrence stated;  // This is reused, because facts are the most frequent occurrences.

  AttachedObserver() { stated.what = OccurrenceKind::stated; }
  AttachedObserver(const AttachedObserver&) : AttachedObserver() {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it copies nothing
  AttachedObserver& operator=(const AttachedObserver&) { return *this; }

  void write_state(const Machine& node, std::string& state) const {
    observer->write_state(node.id, *node.process, state);
  }
};

[[gnu::always_inline]] inline void fold_event(Fingerprint& fingerprint, Time at,
                                              OccurrenceKind what, NodeId node,
                                              std::uint64_t content) {
  fingerprint.fold(static_cast<std::uint64_t>(at.ns));
  fingerprint.fold((static_cast<std::uint64_t>(what) << 32) | node.value);
  fingerprint.fold(content);
}

// Refers to the state that a world's parts share, and reports events. A world lends it for one
// call. Nothing keeps it, because in a copy of the world it would still refer to the original.
struct EventContext {
  Scheduler& scheduler;
  std::vector<Machine>& machines;
  Pools& pools;
  Counters& counters;
  Fingerprint& fingerprint;
  NodeId& last_node;
  const AttachedObserver& attached;

  Time now() const { return scheduler.now(); }
  EventId last_event() const { return {counters.events}; }
  Machine& machine(NodeId node) const { return machines[node.value - 1]; }

  // Numbers an event and folds it into the fingerprint. Effects are folded as they leave.
  [[gnu::always_inline]] EventId begin_event(OccurrenceKind what, NodeId node,
                                             std::uint64_t content) const {
    if (watched(OccurrenceKind::impending)) announce(what, node);
    ++counters.events;
    last_node = node;
    fold_event(fingerprint, now(), what, node, content);
    return last_event();
  }

  bool watched(OccurrenceKind what) const { return (attached.wanted & mask_of(what)) != 0; }
  // Fills in the fields that all kinds of occurrences have.
  [[gnu::always_inline]] Occurrence occurrence(OccurrenceKind what, NodeId node,
                                               EventId cause) const {
    Occurrence seen;
    seen.what = what;
    seen.event = last_event();
    seen.cause = cause;
    seen.at = now();
    seen.node = node;
    seen.incarnation = machine(node).incarnation();
    return seen;
  }
  // REQUIRES an observer.
  void show(const Occurrence& seen) const { attached.observer->see(seen, *attached.world); }
  // Shows that an event of this kind is impending. REQUIRES an observer.
  [[gnu::cold]] void announce(OccurrenceKind what, NodeId id) const;
  // The same for a condition that is about to be `imposed` or `lifted`, and needs no observer.
  void announce_condition(OccurrenceKind what, NodeId id, const NodeCondition& condition) const;
  // `what` is `imposed` or `lifted`. For most kinds of conditions this begins an event.
  void show_condition(OccurrenceKind what, NodeId id, const NodeCondition& condition) const;
  // Begins an event for damage to a journal. `record` is the first affected one, counted from 0.
  void report_damage(NodeId id, std::uint64_t record, std::string_view how) const;
  void show_log(NodeId id, EventId step, const std::vector<LogLine>& lines,
                std::string_view state) const;
  // A command is no event itself, but causes one. Observers see it imposed and lifted at once.
  void show_command(NodeId id, std::string_view name) const {
    for (const OccurrenceKind what : {OccurrenceKind::imposed, OccurrenceKind::lifted}) {
      if (!watched(what)) continue;
      Occurrence seen = occurrence(what, id, {});
      seen.sentence = name;
      seen.target = FaultTarget::command;
      show(seen);
    }
  }
};

}  // namespace ballast
