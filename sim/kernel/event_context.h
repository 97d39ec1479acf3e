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
};

[[gnu::always_inline]] inline void fold_event(Fingerprint& fingerprint, Time at,
                                              OccurrenceKind what, NodeId node,
                                              std::uint64_t content) {
  fingerprint.fold(static_cast<std::uint64_t>(at.ns));
  fingerprint.fold((static_cast<std::uint64_t>(what) << 32) | node.value);
  fingerprint.fold(content);
}

// What a world lends to Messaging for one call. Nothing keeps these references, because they would
// point to the original after the world is copied.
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
