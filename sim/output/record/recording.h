// Records a run: its trace, the client history, and metrics over time.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "sim/output/page/packed_trace.h"
#include "sim/output/record/series.h"
#include "sim/output/record/trace.h"
#include "sim/run/run.h"

namespace ballast {

struct RecordingOptions {
  TraceLevel trace = TraceLevel::messages;
  std::uint64_t trace_cap = 200'000;
  std::uint64_t trace_skipped = 0;  // records before the first one that is kept
  bool page = true;                 // whether to pack the same records for report.html
  RunProgress* progress = nullptr;  // also hears the repeats of the run
};

// The history goes to its stream as it comes, so that memory does not grow with it; without a
// stream it is not written. Trace and metrics are taken from here when the run is over.
class Recording final : public Recorder {
 public:
  explicit Recording(const RecordingOptions& options, std::ostream* history = nullptr);

  OccurrenceMask wants() const override {
    return trace_.wants() | EndpointLoad::wants() | packed_occurrences_ |
           mask_of(OccurrenceKind::logged);
  }
  bool wants_tiers() const override { return true; }
  bool wants_states() const override { return trace_.wants_states(); }
  bool wants_next_state() const override { return trace_.wants_next_state(); }
  // Unless the trace is full, a large state is written only at some steps.
  void write_state(NodeId node, const Process& process, std::string& state) const override;
  void see(const Occurrence& seen, const World& world) override {
    if ((packed_occurrences_ & mask_of(seen.what)) != 0)
      packed_.see(seen, world, trace_.keeps_next());
    if ((trace_.wants() & mask_of(seen.what)) != 0) trace_.see(seen, world);
    if ((EndpointLoad::wants() & mask_of(seen.what)) != 0) spread_.see(seen);
    if (seen.what == OccurrenceKind::logged) keep_log_line(seen, world);
  }
  void begin(const Scenario& scenario, const World& world) override;
  void line(const HistoryLine& line) override;
  void sample(const Sample& sample) override;

  const TraceSink& trace() const { return trace_; }
  const PackedTrace& packed() const { return packed_; }
  // A header line, and one line for each sample.
  const std::string& metrics_csv() const { return metrics_; }
  const EndpointLoad& spread() const { return spread_; }
  // EndpointLoad::request_times_json() at the end of each sample, as a JSON array.
  std::string request_times_json() const { return "[" + request_times_ + "]"; }
  // The logs of real servers by the name of the node, each line after its simulated time.
  const std::map<std::string, std::string>& logs() const { return logs_; }
  // Flushes the rest of the history.
  void finish();

 private:
  void keep_log_line(const Occurrence& seen, const World& world);

  TraceSink trace_;
  std::map<std::string, std::string> logs_;
  mutable std::map<NodeId, std::size_t> states_to_skip_;
  PackedTrace packed_;
  OccurrenceMask packed_occurrences_ = 0;
  std::ostream* history_;
  const World* world_ = nullptr;  // during the run
  const ClientDialect* dialect_ = nullptr;
  std::string lines_;
  std::uint64_t next_line_ = 0;
  std::string metrics_;
  std::string request_times_;
  EndpointLoad spread_;
};

// Lets a second observer, such as the builder of a story, see the run that `first` records.
class RecorderPair final : public Recorder {
 public:
  RecorderPair(Recording& first, Observer& second) : first_(first), second_(second) {}

  OccurrenceMask wants() const override { return first_.wants() | second_.wants(); }
  bool wants_tiers() const override { return true; }
  bool wants_states() const override { return true; }
  void write_state(NodeId node, const Process& process, std::string& state) const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override {
    first_.begin(scenario, world);
  }
  void line(const HistoryLine& line) override { first_.line(line); }
  void sample(const Sample& sample) override { first_.sample(sample); }

 private:
  Recording& first_;
  Observer& second_;
};

}  // namespace ballast
