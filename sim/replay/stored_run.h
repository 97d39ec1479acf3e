// What the folder of a run holds, for commands that cannot repeat the run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/replay/stored_trace.h"
#include "sim/run/run.h"

namespace ballast {

// Returns a scenario with only the name and the sizes of the groups, which suffices to name the
// nodes. Reading the whole scenario would start its programs.
Scenario outline_of(const Value& resolved);

// A line of history.jsonl.
struct StoredOperation {
  std::string line;
  Time at;
  NodeId client;
  std::uint64_t process = 0;
  std::optional<Completion> outcome;  // An invocation has none.
};

struct StoredHistory {
  std::vector<StoredOperation> operations;
  bool is_cut_short = false;  // The run has gone on beyond the last line.
};

// The members throw InputError.
class StoredRun {
 public:
  // Returns nothing unless the path is the folder of a run, or the repro.json in one.
  static std::optional<StoredRun> at(const std::string& path);

  // See outline_of(). It also has the clients and their fan-out, if there is a trace.
  const Scenario& outline() const { return outline_; }
  // It has the verdict, the violations, the end and the fingerprints.
  const RunOutcome& outcome() const { return outcome_; }
  const std::string& headline() const { return headline_; }
  const std::string& tool() const { return tool_; }
  const std::optional<StoredTrace>& trace() const { return trace_; }

  // REQUIRES a trace.
  StoredHistory history() const;
  // Returns the ends of the intervals of metrics.csv.
  std::vector<Time> sample_times() const;

 private:
  explicit StoredRun(std::string folder);

  std::string folder_;  // It ends in a slash.
  Scenario outline_;
  RunOutcome outcome_;
  std::string headline_;
  std::string tool_;
  std::optional<StoredTrace> trace_;
};

}  // namespace ballast
