// Stops a run at a chosen moment, so that the user can look inside.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/output/text/names.h"
#include "sim/replay/commands/debugger.h"
#include "sim/run/prefix.h"

namespace ballast {

// A run stops before the event with this number. If that is 0, it stops when all that happens up to
// the time has happened.
struct StopPoint {
  EventId event = {};
  Time after = {};
};

// Says where a run has stopped.
struct Stop {
  Time at;
  // These describe what comes next. If the run is over, the event is 0.
  Time next_at;
  EventId event;
  NodeId node;
  std::string what;
  // The fingerprints of the run so far.
  PrefixHashes prefixes;
};

// Watches a run, and calls `look` once: at the stop point, or else at the end of the run. `look`
// may throw Cancelled to end the run. Otherwise the debugger then gets the node that `look` has
// returned: a program at once, and C++ at its next handler. A node that is down is handed over at
// its next boot.
class Stopper final : public Recorder {
 public:
  using Look = std::function<NodeId(const Stop&, const World&)>;
  // `debugger` may be null.
  Stopper(const Scenario& scenario, StopPoint point, Look look, Debugger* debugger)
      : names_(scenario), point_(point), look_(std::move(look)), debugger_(debugger) {}

  OccurrenceMask wants() const override {
    return all_occurrences | mask_of(OccurrenceKind::impending) | mask_of(OccurrenceKind::handled);
  }
  bool wants_findings() const override { return false; }
  void begin(const Scenario&, const World& world) override { world_ = &world; }
  void see(const Occurrence& seen, const World& world) override;
  void end(const World& world, const ViolationEvidence&) override;
  void reached(Time, std::uint64_t) override { prefixes_.hash_if_due(*world_); }

 private:
  void stop(Stop here, const World& world);
  void hand_over_program(const World& world);
  void hand_over_step(const Occurrence& seen, const World& world);

  Names names_;
  StopPoint point_;
  Look look_;
  Debugger* debugger_;
  const World* world_ = nullptr;
  PrefixHasher prefixes_;
  bool has_stopped_ = false;
  NodeId debugged_;  // The debugger waits for this node.
};

}  // namespace ballast
