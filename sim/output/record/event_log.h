// A log of everything that happened in a run, from which its story is told.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/checks.h"
#include "sim/kernel/observer.h"
#include "sim/load/dialect.h"
#include "sim/output/record/trace_record.h"
#include "sim/run/run.h"

namespace ballast {

// The `state` of a record is the one before a message or a timer, or after the step that sent an
// answer. The first record of a step also has its `state_after`. The `json` of a boot is the state,
// and that of a write or a crash lists the records.
//
// Keeps the last `most` occurrences of a run, and the first violation of every registered check.
// Checks that the scenario does not name run too, because an early violation of one property often
// explains a later violation of another.
class EventLog final : public Recorder {
 public:
  explicit EventLog(const Scenario& scenario);

  OccurrenceMask wants() const override {
    return all_occurrences | mask_of(OccurrenceKind::handled);
  }
  bool wants_states() const override { return true; }
  JsonWriter::Style state_style() const override { return JsonWriter::Style::typed; }
  void see(const Occurrence& seen, const World& world) override;

  // The last state that the node showed, as JSON; empty if it showed none.
  const std::string& state(NodeId node) const { return states_[node.value]; }
  // Whether the `request` of each answer is set. The bytes of a real server do not show it.
  bool knows_answers() const { return knows_answers_; }

  // In order of occurrence, so event numbers never decrease.
  const std::deque<TraceRecord>& all() const { return entries_; }
  const TraceRecord& operator[](std::uint64_t number) const {
    return entries_[number - forgotten_];
  }
  const std::vector<Violation>& violations() const { return first_violations_; }
  const FaultTimeline& faults() const { return checks_.faults(); }

  // The occurrences within one event.
  std::vector<const TraceRecord*> of(EventId event) const;
  // The trigger of a step: a message, a timer, a boot or a signal. Null if it has left the log, or
  // if the event is not a step.
  const TraceRecord* start_of(EventId step) const;
  // The sending of a message.
  const TraceRecord* sending(std::uint64_t message) const;

 private:
  static constexpr std::size_t most = 400'000;
  static constexpr std::size_t max_records = 64;

  void keep_records(TraceRecord& logged, const Occurrence& seen, const World& world);
  void end_step(const Occurrence& handled);
  void judge_fact(const Occurrence& seen);

  std::deque<TraceRecord> entries_;
  std::uint64_t forgotten_ = 0;
  std::map<std::uint64_t, std::uint64_t> sendings_;  // position in the log, by message
  std::vector<std::string> states_;                  // by node
  // Holds each node's newest records as JSON, by their position in its journal.
  std::vector<std::map<std::uint64_t, std::string>> records_;
  const ClientDialect* dialect_;
  bool knows_answers_;
  Checks checks_;
  std::vector<std::size_t> group_of_;  // by node
  std::vector<Violation> first_violations_;
};

}  // namespace ballast
