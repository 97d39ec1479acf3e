// Runs a scenario: builds its world, executes its events, and judges the outcome.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/fault/injector.h"
#include "sim/kernel/world.h"
#include "sim/load/history.h"
#include "sim/measure/availability.h"
#include "sim/measure/histogram.h"
#include "sim/measure/metric.h"
#include "sim/measure/outages.h"
#include "sim/measure/steady_state.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"
#include "sim/run/outage_report.h"
#include "sim/run/stall.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// The counts and latencies of one interval of a run, for plots over time.
struct Sample {
  Time from;
  Time to;
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t info = 0;
  Duration p50;  // of the operations that ended in the interval, see measure/latency.h
  Duration p99;
  Duration max;
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;
  std::uint64_t elections = 0;
  std::uint32_t nodes_up = 0;  // clients not counted
};

// An observer that also receives the history and the samples. A recorder cannot affect the run.
class Recorder : public Observer {
 public:
  virtual void begin(const Scenario& /*scenario*/, const World& /*world*/) {}
  virtual void line(const HistoryLine& /*line*/) {}
  virtual void sample(const Sample& /*sample*/) {}
};

struct CheckTally {
  std::string property;
  std::uint64_t decided = 0;  // facts, deadlines or operations; with 0, the check proves nothing
  std::string why_undecided = {};  // what the check has left open, if it knows
};

// The number of times that any node reached a coverage goal.
struct GoalTally {
  std::string_view algorithm;
  std::string_view goal;
  std::uint64_t count = 0;
  bool open = true;  // reachable with the options and operations of this run
  // False for a service behind the workload's target. Few sweeps drive it to all its goals.
  bool demanded = true;
  std::string_view if_idle = {};  // see GoalInfo
};

// The fingerprint after every `interval` events, for finding where two runs diverge.
struct PrefixHashes {
  std::uint64_t interval = 1024;
  std::vector<std::uint64_t> hashes;
};

// The operations of one kind.
struct OperationTally {
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
};

struct RunOutcome {
  Verdict verdict = Verdict::inconclusive;
  std::vector<std::string> reasons;    // why inconclusive
  std::size_t lacks = 0;               // how many of the reasons were added by lack()
  bool cut_short = false;              // by a budget, an interrupt or `until`
  std::vector<std::string> notes;      // such as waived liveness, or a load beyond capacity
  std::vector<Violation> violations;   // all raised by one event
  std::optional<StallEvidence> stall;  // set if the first violation is a lack of progress
  std::string explanation;             // the exact argument, if the history is not linearizable
  // If the violation needs a request that arrived twice: both events, and the setting behind it.
  std::vector<EventId> deliveries;
  std::string why_repeated;
  std::optional<RequestId> update;  // that the wrong answer has missed, or shows twice
  Time ended;
  std::optional<Time> ended_early;  // the duration, in a run that has its own faults only
  std::uint64_t fingerprint = 0;
  PrefixHashes prefixes;
  Counters counters;
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t info = 0;
  std::uint64_t abandoned = 0;  // the part of `info` that was open when its own client crashed
  std::uint64_t open = 0;       // when the run ended
  std::array<OperationTally, enumerators(Operation{}).size()> operations{};  // by kind
  Throughput throughput;
  // The latencies of the requests of the duration that succeed, and those charged to the others
  // (measure/latency.h). A request that is open at the end counts as it ends; see aftermath.h.
  Histogram latencies;
  Histogram failures;
  std::uint64_t open_failures = 0;  // The number of `failures` that were still open at the end.
  std::set<NodeId> clients_of_open_failures;
  // Whether those requests are only presumed to fail, because no copy of the run has followed them.
  bool are_open_failures_presumed = false;
  std::vector<FinalPeriod> final_periods;  // These are for the bounds of `expect`.
  AvailabilityTally open_requests;  // What the requests that were open add to the availability.
  std::uint32_t spared_leader_among = 0;  // See RunMetrics.
  Time measured_until;  // The service_metrics end here, before a check heals the faults.
  Histogram failovers;  // the complete ones; see leader_timeline.h
  bool has_serving_leader = false;  // A group that gets the requests has had a leader.
  bool ends_in_failover = false;
  // Whether the service is down at the end. A request that merely waits is not enough.
  bool ends_in_outage = false;
  std::optional<Outage> outage;       // the longest
  std::vector<OutageReport> outages;  // The findings of a recorded run.
  // What the clients of a recorded run have suffered, for its headline: "unavailable from 10.0 s
  // on".
  std::string impact;
  std::uint64_t idle_faults = 0;  // the scenario's own faults that fired, but met no request
  std::uint64_t elections = 0;
  std::uint64_t candidacies = 0;  // how often a node stood for election
  std::uint32_t servers_up = 0;   // when the run ended, clients not counted
  std::uint64_t decisions = 0;    // slots decided somewhere, each counted once for each group
  std::uint64_t routed = 0;
  std::vector<FiredFault> faults;
  std::vector<CheckTally> checks;  // the safety checks, then the RunChecks
  std::vector<GoalTally> goals;    // of all algorithms of the scenario, in their order
  MetricValues metrics;            // all but those of Requests; see metrics_of()

  // The sentences of meters and narrators, without full stops; none unless the run is recorded.
  std::vector<std::string> findings;

  // Present if the scenario asks for statistics.
  std::optional<StatisticsReport> statistics;

  // The time from healing the core to the first answer, in the liveness check.
  std::optional<Duration> recovery;
  // The time of that healing, and the servers outside the core.
  std::optional<Time> healed;
  std::vector<NodeId> unhealed;

  LeaderTimeline leaders;
  // The longest change of leaders; nothing if no leader was heard by all.
  std::optional<LeaderChange> leader_change;
  // The election time of the leader that is in office at the end, if any.
  std::optional<Time> leader_since;

  // Of programs and real servers; see ProgramReport. `notes` has both too. A sweep repeats the
  // warnings of any run, and the files and patterns that were unused in every run.
  std::vector<std::string> warnings;
  std::vector<std::string> unused;

  // Whether the verdict is the one that the scenario expects; true if it expects none.
  bool as_expected = true;
  // A sentence for each bound of `expect` that the run has missed.
  std::vector<std::string> missed;

  // Makes the run inconclusive for work that it has not shown, and that other seeds may show.
  void lack(std::string reason);
  // Whether the run is inconclusive for such reasons alone. A sweep counts a starved run, but may
  // hold in spite of it.
  bool is_starved() const { return verdict == Verdict::inconclusive && lacks == reasons.size(); }

  // Defined out of line, so that they are compiled once.
  RunOutcome();
  RunOutcome(const RunOutcome&);
  RunOutcome(RunOutcome&&) noexcept;
  RunOutcome& operator=(const RunOutcome&);
  RunOutcome& operator=(RunOutcome&&) noexcept;
  ~RunOutcome();
};

// Switches to another seed after an event. Messages in flight, armed timers and scheduled faults
// stay as they are.
struct Reseed {
  std::uint64_t after_event = 0;
  std::uint64_t seed = 0;
};

// Hears how far a run has come: after its first step, and then every 256 events.
class RunProgress {
 public:
  virtual ~RunProgress() = default;
  virtual void reached(Time now, std::uint64_t events) = 0;
};

// A run lasts until the end of the scenario, an exhausted budget, or the first violation.
struct RunOptions {
  Recorder* recorder = nullptr;
  bool check = true;  // false disables all checks, to measure their cost
  // A signal handler sets this flag to end the run as inconclusive.
  const volatile int* interrupted = nullptr;
  std::optional<Reseed> reseed = {};
  RunProgress* progress = nullptr;
  // For the experiment that asks whether a violation needs a duplicate: see World::deduplicate().
  // All other requests may then take effect once for each delivery.
  std::optional<std::pair<RequestId, EventId>> deduplicated = {};
  // Whether a recorded run is repeated without its faults, to find the causes of its outages.
  bool seeks_causes = false;
  bool follows_open_requests = true;  // See aftermath.h. Bounds have them followed in any case.
};
RunOutcome run(const Scenario& scenario, const RunOptions& options = {});

// Replaces the scenario's faults with the faults as they fired, with explicit times and nodes.
Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome);

// The numbers of events (Fault::after_event) hold for one seed, schedule and program. This drops
// them, and delays those faults: after a nanosecond, a fault still follows the events of its
// instant.
Scenario without_event_numbers(Scenario scenario, Duration delay = {1});

// The world of a scenario, ready to boot: for tests and tools that drive it themselves.
World build_world(const Scenario& scenario);

}  // namespace ballast
