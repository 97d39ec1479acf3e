// A bounded part of a run's trace, from which `ballast show` and the exports of events are made.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/fault/leader_timeline.h"
#include "sim/output/record/trace_record.h"
#include "sim/replay/stored_trace.h"
#include "sim/run/run.h"

namespace ballast {

struct Excerpt {
  // A time during which a node led, or a fault held a node or a link.
  struct Period {
    // By rising prominence.
    enum class Kind : std::uint8_t { condition, leader, slow_disk, paused, down };
    Kind kind = Kind::condition;
    NodeId node;
    std::string name;  // "leader", "cut to n2"
    // The period covers the records [first, last), and is cut to their times.
    std::size_t first = 0;
    std::size_t last = 0;
    Time from;
    Time to;
    bool is_open = true;
  };

  Names names;
  std::uint32_t nodes = 0;  // with the clients
  // A record has its `text`, and a fact its `json`. The `state` is the one after the handler.
  std::vector<TraceRecord> records = {};
  std::vector<Period> periods = {};
  std::uint64_t beyond_limit = 0;  // records of the time window that were left out
  // The times of the records next to the excerpt, if the run has any.
  std::optional<Time> earlier = {};
  std::optional<Time> later = {};
  RunOutcome outcome = {};

  // Returns the end of the records that share event and node with records[first].
  std::size_t end_of_step(std::size_t first) const;
};

struct ExcerptOptions {
  OccurrenceMask occurrences = all_occurrences;
  std::vector<NodeId> nodes = {};  // empty means all
  Time from = {};
  Time until = Time::max();
  std::uint64_t limit = 0;   // the most records to keep
  bool keeps_first = false;  // else the last
};

// Watches the same run twice: the first pass counts the records, and the second keeps the chosen
// ones. Only those are put into words, which costs far more than running.
class ExcerptRecorder final : public Recorder {
 public:
  ExcerptRecorder(const Scenario& scenario, ExcerptOptions options);

  OccurrenceMask wants() const override { return all_occurrences; }
  void begin(const Scenario&, const World& world) override;
  void see(const Occurrence& seen, const World& world) override;
  void sample(const Sample&) override { note_state(); }

  // Makes both passes over a stored trace.
  void read(const StoredTrace& trace);

  // REQUIRES both passes.
  Excerpt take(RunOutcome outcome);

 private:
  void begin_pass();
  bool matches(const Occurrence& seen) const;
  // Counts an occurrence, and returns whether its record belongs to the excerpt.
  bool selects(const Occurrence& seen);
  void note_state();
  void note_links(const FaultPeriod& fault, Time at);
  void note_periods(const Occurrence& seen);
  void set_period(Excerpt::Period::Kind kind, NodeId node, std::string name, bool holds, Time at);
  void close(Excerpt::Period& period, Time at) const;

  ExcerptOptions options_;
  Excerpt excerpt_;
  const World* world_ = nullptr;
  int pass_ = 0;
  // The matching records are numbered, and [first_, last_) are kept.
  std::uint64_t first_ = 0;
  std::uint64_t last_ = 0;
  std::uint64_t next_ = 0;
  bool awaits_state_ = false;  // the last record began a step
  LeaderTimeline leaders_;
  FaultTimeline faults_;
  std::map<std::string, std::size_t> latest_;  // index of the period, by node and name
};

}  // namespace ballast
