// The phrases for single entries of the log, which a story's steps and its timeline share.
#pragma once

#include <string>

#include "sim/output/record/event_log.h"
#include "sim/output/text/names.h"

namespace ballast {

class RecordWords {
 public:
  RecordWords(const Scenario& scenario, const EventLog& log)
      : scenario_(scenario), names_(scenario), log_(log) {}

  const Scenario& scenario() const { return scenario_; }
  const Names& names() const { return names_; }

  // Says what a node did in a fact, in a failed assertion or in a step: "voted for n3 in term 7".
  std::string action(const TraceRecord& record) const;
  // Says what began a step: "on receiving Vote (term 2) from n3".
  std::string trigger(const TraceRecord& start) const;
  // Says how a process ended: "was killed".
  static std::string crash(const TraceRecord& crash);
  // Says what a crash or damage destroyed: "lost no record".
  std::string loss(const TraceRecord& crash) const;
  // Returns the prefix and the state, or nothing at all if the node shows no state.
  std::string state(const char* prefix, const std::string& json) const;

  // Returns null if the start of the operation has left the log.
  const Invoked* invocation(RequestId request) const;

 private:
  std::string fact(const Fact& fact) const;
  bool is_followed_by_damage(const TraceRecord& crash) const;

  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
};

}  // namespace ballast
