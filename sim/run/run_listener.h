// The one interface through which checks, metrics, explainers and recorders follow a run.
#pragma once

#include <cstdint>

#include "sim/kernel/observer.h"
#include "sim/load/history.h"

namespace ballast {

// A listener gets the lines of the history, the facts and the occurrences that it asks for. It is
// asked once, when it begins to listen.
class RunListener : public Observer {
 public:
  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence& /*seen*/, const World& /*world*/) override {}

  virtual FactSet wanted_facts() const { return {}; }
  virtual void hear(const StatedFact& /*heard*/) {}

  virtual bool wants_lines() const { return true; }
  // A client operation has begun or ended.
  virtual void line(const HistoryLine& /*line*/) {}

  // Only RunOptions::progress gets this: after the first step, and then every 256 events.
  virtual void reached(Time /*now*/, std::uint64_t /*events*/) {}
};

// Returns the kinds of facts that pass a test, for wanted_facts().
FactSet facts_where(const auto& is_wanted) {
  FactSet wanted;
  for (const FactKind* kind : fact_kinds()) {
    if (is_wanted(*kind)) wanted.insert(*kind);
  }
  return wanted;
}

}  // namespace ballast
