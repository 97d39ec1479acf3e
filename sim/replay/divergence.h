// Describes the events of a run line by line, and finds the first event in which two runs differ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/output/record/trace_record.h"
#include "sim/run/run.h"

namespace ballast {

// The records of the events from `first` to `last`, with their texts.
std::vector<TraceRecord> records_of(const Scenario& scenario, std::uint64_t first,
                                    std::uint64_t last);
// "0.183117 s  event 14  n3  received RequestVote (term 1, ...) from n1"
std::string line_of(const TraceRecord& record, const Names& names);

// The first divergence of two runs: the common lines before it, then the lines of each run.
struct Divergence {
  bool same = false;        // bit for bit
  std::uint64_t event = 0;  // the first in which they differ
  std::vector<TraceRecord> before;
  std::vector<TraceRecord> a;
  std::vector<TraceRecord> b;
};
// Locates the divergence roughly by the prefix hashes, then compares event by event.
Divergence first_divergence(const Scenario& a, const Scenario& b, std::size_t context);
// The same if the outcomes are known.
Divergence first_divergence(const Scenario& a, const RunOutcome& of_a, const Scenario& b,
                            const RunOutcome& of_b, std::size_t context);

}  // namespace ballast
