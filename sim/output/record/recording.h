// Records a run: its trace, the client history, and metrics over time.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/output/page/packed_trace.h"
#include "sim/output/record/series.h"
#include "sim/output/record/trace.h"
#include "sim/output/result.h"
#include "sim/run/run.h"
#include "sim/stored/formats.h"

namespace ballast {

struct RecordingOptions {
  TraceLevel trace = TraceLevel::messages;
  // The trace keeps at most this many records. With 0, it keeps as many as fit into about 20 MB
  // together with the history.
  std::uint64_t trace_cap = 0;
  // Without a selection, the trace keeps its first records. An earlier run's survey gives one.
  std::optional<TraceSelection> selection = {};
  bool page = true;        // whether to pack the same records for report.html
  bool is_repeat = false;  // Only its records are needed, because the first run has the figures.
  RunListener* progress = nullptr;  // also hears the repeats of the run
};

// Beside a trace below the level `full`, a history ends after this many bytes. Its last line is
// then cut_history_line.
inline constexpr std::uint64_t max_history_bytes = 40'000'000;

// The history goes to its stream as it comes, so that memory does not grow with it; without a
// stream it is not written. Trace and metrics are taken from here when the run is over.
class Recording final : public Recorder {
 public:
  explicit Recording(const RecordingOptions& options, std::ostream* history = nullptr);

  OccurrenceMask wants() const override {
    return trace_.wants() | packed_occurrences_ | mask_of(OccurrenceKind::crashed) |
           mask_of(OccurrenceKind::logged);
  }
  FactSet wanted_facts() const override { return spread_.wanted_facts(); }
  void hear(const StatedFact& heard) override { spread_.hear(heard); }
  bool wants_tiers() const override { return !is_repeat_; }
  bool wants_states() const override { return trace_.wants_states(); }
  bool wants_next_state() const override { return trace_.wants_next_state(); }
  // Below the level `full`, a large state is written only at some steps.
  void write_state(NodeId node, const Process& process, std::string& state) const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override;
  void line(const HistoryLine& line) override;
  void sample(const Sample& sample) override;

  const TraceSink& trace() const { return trace_; }
  // Returns how many records a repeat of the run should keep. REQUIRES that some were left out.
  std::uint64_t trace_cap() const;
  // Returns the time at which the history has reached max_history_bytes, if it has.
  std::optional<Time> history_cut_at() const { return history_cut_at_; }
  const PackedTrace& packed() const { return packed_; }
  // A header line, and one line for each sample.
  const std::string& metrics_csv() const { return metrics_; }
  // Has a row for each sample and each label of the requests that failed in it, for the page.
  const std::vector<ResultRow>& failures_over_time() const { return failures_over_time_; }
  const EndpointLoad& spread() const { return spread_; }
  // EndpointLoad::request_times_json() at the end of each sample, as a JSON array.
  std::string request_times_json() const { return "[" + request_times_ + "]"; }
  // The logs of real servers by the name of the node, each line after its simulated time.
  const std::map<std::string, std::string>& logs() const { return logs_; }
  // Flushes the rest of the history.
  void finish();

 private:
  struct StateSampling {
    EventId event;  // The node's state was last asked for in this event.
    bool is_sampled = true;
    std::size_t events_to_skip = 0;
  };

  bool will_be_too_long(Time now) const;
  std::string error_json(const RequestFailure& failure) const;
  void keep_log_line(const Occurrence& seen, const World& world);

  std::uint64_t trace_cap_;
  bool stops_at_size_;
  bool is_repeat_;
  TraceSink trace_;
  FieldTexts fields_;
  std::map<std::string, std::string> logs_;
  mutable std::map<NodeId, StateSampling> large_states_;
  PackedTrace packed_;
  OccurrenceMask packed_occurrences_ = 0;
  std::ostream* history_;
  bool has_history_cap_;
  std::optional<Time> history_cut_at_;
  const World* world_ = nullptr;        // during the run
  const Scenario* scenario_ = nullptr;  // likewise
  const ClientDialect* dialect_ = nullptr;
  std::string lines_;
  std::uint64_t next_line_ = 0;
  std::uint64_t history_bytes_ = 0;
  std::string metrics_;
  std::string request_times_;
  std::vector<ResultRow> failures_over_time_;
  EndpointLoad spread_;
};

// Lets a second observer, such as the builder of a story, see the run that `first` records.
class RecorderPair final : public Recorder {
 public:
  RecorderPair(Recording& first, Recorder& second) : first_(first), second_(second) {}

  OccurrenceMask wants() const override { return first_.wants() | second_.wants(); }
  FactSet wanted_facts() const override { return first_.wanted_facts(); }
  void hear(const StatedFact& heard) override { first_.hear(heard); }
  bool wants_tiers() const override { return first_.wants_tiers(); }
  bool wants_states() const override { return true; }
  void write_state(NodeId node, const Process& process, std::string& state) const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override {
    first_.begin(scenario, world);
  }
  void line(const HistoryLine& line) override { first_.line(line); }
  void sample(const Sample& sample) override { first_.sample(sample); }
  void end(const World& world, const ViolationEvidence& evidence) override {
    second_.end(world, evidence);
  }

 private:
  Recording& first_;
  Recorder& second_;
};

}  // namespace ballast
