// The trace of a run as JSON Lines: one record for each occurrence, in order, each with the event
// that caused it. scenarios/guide/reference/results.md documents the fields.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/kernel/observer.h"
#include "sim/output/record/trace_level.h"
#include "sim/output/record/trace_windows.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Returns the kinds of occurrences that a trace of this level has.
OccurrenceMask traced_occurrences(TraceLevel level);

// Appends the JSON members that depend on the kind of a record, each after a comma. `fields` is the
// JSON of its message or fact.
void append_trace_details(std::string& out, const Occurrence& seen, const World& world,
                          std::string_view fields);

// Keeps the selected records in memory, as text. All others are only counted.
class TraceSink {
 public:
  TraceSink(TraceLevel level, TraceSelection selection)
      : level_(level), selection_(std::move(selection)) {}

  OccurrenceMask wants() const { return traced_occurrences(level_); }
  // States cost more than everything else together, so they are requested only for kept records of
  // a trace that includes messages.
  bool wants_states() const { return level_ >= TraceLevel::messages; }
  bool wants_next_state() const { return reaches_window_within(selection_.lead); }
  bool wants_every_state() const { return level_ == TraceLevel::full; }
  bool has_ended() const { return window_ == selection_.windows.size(); }
  bool keeps_next() const { return reaches_window_within(0); }
  void keep_no_more() { window_ = selection_.windows.size(); }

  void begin(const Scenario& scenario, const World& world);
  // `fields` is needed only if keeps_next().
  void see(const Occurrence& seen, const World& world, std::string_view fields);

  TraceLevel level() const { return level_; }
  std::uint64_t records() const { return survey_.records(); }
  std::uint64_t left_out() const { return records() - kept_; }
  std::uint64_t bytes_kept() const { return bytes_kept_; }
  const TraceSurvey& survey() const { return survey_; }
  // The line about the trace itself, and the records that were kept.
  void write(std::ostream& out) const;

 private:
  bool reaches_window_within(std::uint64_t more_records) const {
    return !has_ended() && records() + more_records >= selection_.windows[window_].begin;
  }
  void append_origin(std::string& out, const Occurrence& seen, const World& world);
  void append_state(std::string& out, const Occurrence& seen);

  TraceLevel level_;
  TraceSelection selection_;
  std::size_t window_ = 0;  // This window is the current one, or the next.
  TraceSurvey survey_;
  std::uint64_t bytes_kept_ = 0;
  std::uint64_t kept_ = 0;
  std::vector<std::string> chunks_;  // in order, so that none has to grow large
  std::vector<std::string> states_;  // by node: as of its last record that was kept
  std::string about_;
  // The effects of a step share the members from "time" to "incarnation", so their text is kept.
  std::tuple<Time, EventId, EventId, NodeId, Incarnation> origin_;
  std::string origin_text_;
};

}  // namespace ballast
