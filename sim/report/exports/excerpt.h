// A bounded part of a run's trace, from which `ballast show` and the exports of events are made.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/fault/role_tracker.h"
#include "sim/report/names.h"
#include "sim/run/run.h"

namespace ballast {

struct Excerpt {
  // An Occurrence that outlives its world.
  struct Record {
    OccurrenceKind what = OccurrenceKind::booted;
    EventId event;
    EventId cause;
    Time at;
    NodeId node;
    NodeId peer;
    std::uint64_t message = 0;
    std::uint8_t arrivals = 0;  // sent: the number of copies on their way
    std::string name = {};      // of the message, fact, timer or condition
    std::string text = {};      // "voted for n1 in term 1"
    std::string fields = {};    // of the message or fact, as JSON
    std::string state = {};     // received, fired, booted: after the handler, as JSON
  };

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
    std::uint32_t depth = 0;  // the number of overlapping faults that still hold
  };

  Names names;
  std::uint32_t nodes = 0;  // with the clients
  std::vector<Record> records = {};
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
  void line(const HistoryLine&) override {}
  void sample(const Sample&) override { note_state(); }

  // REQUIRES both passes.
  Excerpt take(RunOutcome outcome);

 private:
  bool matches(const Occurrence& seen) const;
  void keep(const Occurrence& seen);
  void note_state();
  void add_slow_disk(const Fault& fault);
  void note_periods(const Occurrence& seen);
  Excerpt::Period& period(const Occurrence& seen, Excerpt::Period::Kind kind, std::string name);
  void set_depth(Excerpt::Period& open, std::uint32_t depth, Time at);

  ExcerptOptions options_;
  Excerpt excerpt_;
  const World* world_ = nullptr;
  int pass_ = 0;
  // The matching records are numbered, and [first_, last_) are kept.
  std::uint64_t first_ = 0;
  std::uint64_t last_ = 0;
  std::uint64_t next_ = 0;
  bool awaits_state_ = false;  // the last record began a step
  RoleTracker roles_;
  std::map<std::string, std::size_t> latest_;  // index of the period, by node and name
};

}  // namespace ballast
