// The metrics of every node over time, as OpenMetrics text from which Prometheus can backfill.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/replay/stored_run.h"
#include "sim/run/run.h"

namespace ballast {

// Takes a point of each series at each Sample of the run. Counters survive restarts.
class OpenMetrics final : public Recorder {
 public:
  static constexpr std::string_view prefix = "# TYPE ballast_";

  // Keeps the points between these two true times.
  OpenMetrics(Time from, Time until) : from_(from), until_(until) {}

  OccurrenceMask wants() const override { return all_occurrences; }
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override;
  void line(const HistoryLine& line) override;
  void sample(const Sample& sample) override { take_points(sample.to); }
  // Takes the place of a run. A series ends where the files no longer show all that it counts, and
  // is left out if they show none of it. REQUIRES a trace.
  void read(const StoredRun& run);

  std::uint64_t samples() const { return samples_; }
  std::string text() const;

 private:
  // The upper bounds of the latency buckets, in microseconds.
  static constexpr std::array<std::int64_t, 16> bounds{
      100,    250,     500,     1'000,   2'500,     5'000,     10'000,    25'000,
      50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

  struct Node {
    std::string labels;
    std::array<std::uint64_t, enumerators(OccurrenceKind{}).size()> seen{};
    std::uint64_t elections = 0;
    bool is_up = false;
    std::uint64_t open_pauses = 0;
    std::uint64_t invoked = 0;
    std::array<std::uint64_t, enumerators(Completion{}).size()> ended{};
    std::array<std::uint64_t, bounds.size()> buckets{};  // cumulative
    Time latency_sum;
    std::vector<std::string> lines;  // by family: the format forbids interleaving
  };
  void label_nodes(const Scenario& scenario);
  void count(const Occurrence& seen);
  // An invocation has no outcome.
  void count_request(NodeId client, std::optional<Completion> outcome, Duration latency);
  void take_points(Time at);
  void sample_node(NodeId id);

  Time from_;
  Time until_;
  const World* world_ = nullptr;  // during the run
  OccurrenceMask observed_ = all_occurrences;
  bool observes_requests_ = true;
  std::uint32_t servers_ = 0;
  std::vector<Node> nodes_;
  std::int64_t timestamp_ms_ = 0;
  std::uint64_t samples_ = 0;
};

}  // namespace ballast
