// The trace of a run as JSON Lines: one record for each occurrence, in order, each with the event
// that caused it. scenarios/guide/results.md documents the fields.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kernel/observer.h"
#include "sim/run/trace_level.h"
#include "sim/scenario/scenario.h"

namespace ballast {

inline constexpr std::uint64_t trace_format = 5;

// Appends the JSON members that depend on the kind of a record, each after a comma.
void append_trace_details(std::string& out, const Occurrence& seen, const World& world);

// Keeps at most `cap` records in memory, as text, after skipping the first `skipped`. Later records
// are only counted. To get the last records of a long run, the run is repeated.
class TraceSink {
 public:
  TraceSink(TraceLevel level, std::uint64_t cap, std::uint64_t skipped = 0)
      : level_(level), cap_(cap), skipped_(skipped) {}

  OccurrenceMask wants() const;
  // States cost more than everything else together, so they are requested only for kept records of
  // a trace that includes messages.
  bool wants_states() const { return level_ >= TraceLevel::messages; }
  bool wants_next_state() const { return seen_ + one_step >= skipped_ && kept_ < cap_; }
  bool wants_every_state() const { return level_ == TraceLevel::full; }
  bool is_full() const { return kept_ == cap_; }
  bool keeps_next() const { return seen_ >= skipped_ && kept_ < cap_; }

  void begin(const Scenario& scenario, const World& world);
  void see(const Occurrence& seen, const World& world);

  TraceLevel level() const { return level_; }
  std::uint64_t records() const { return seen_; }
  std::uint64_t left_out() const { return seen_ - kept_; }
  // The line about the trace itself, and the records that were kept.
  void write(std::ostream& out) const;

 private:
  // A step's state is captured before its first record, so capturing starts this many records
  // early. No step makes more.
  static constexpr std::uint64_t one_step = std::uint64_t{1} << 16;

  void append_state(std::string& out, const Occurrence& seen);

  TraceLevel level_;
  std::uint64_t cap_;
  std::uint64_t skipped_;
  std::uint64_t seen_ = 0;
  std::uint64_t kept_ = 0;
  std::vector<std::string> chunks_;  // in order, so that none has to grow large
  std::vector<std::string> states_;  // by node: as of its last record that was kept
  std::string about_;
};

}  // namespace ballast
