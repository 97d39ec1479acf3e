// Runs a scenario: builds its world, executes its events, and judges the outcome.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/base/note.h"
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
#include "sim/run/findings/outage_report.h"
#include "sim/run/liveness/stall.h"
#include "sim/run/metrics/tier_report.h"
#include "sim/run/report.h"
#include "sim/scenario/demands.h"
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
  // The latencies cover the operations that ended in the interval; see measure/latency.h.
  Duration p50;
  Duration p99;
  Duration max;
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;
  std::uint64_t elections = 0;
  std::uint32_t nodes_up = 0;  // Clients are not counted.
};

// An observer that also receives the history and the samples. A recorder cannot affect the run.
class Recorder : public Observer {
 public:
  virtual void begin(const Scenario& /*scenario*/, const World& /*world*/) {}
  virtual void line(const HistoryLine& /*line*/) {}
  virtual void sample(const Sample& /*sample*/) {}
  // Whether the run should measure RunOutcome::tiers, which takes time and memory for each request.
  virtual bool wants_tiers() const { return false; }
};

// The number of times that any node reached a coverage goal.
struct GoalTally {
  std::string_view algorithm;
  std::string_view goal;
  std::uint64_t count = 0;
  bool open = true;  // The goal is reachable with the options and operations of this run.
  // Whether some run of a sweep over many seeds is expected to reach the goal. None is if the
  // workload is finite, or if the clients' requests do not go to this algorithm.
  bool demanded = true;
  // If this is not empty, a run that misses the goal is inconclusive, with this text as the reason.
  std::string_view if_idle = {};
};

// The fingerprint after every `interval` events, for finding where two runs diverge.
struct PrefixHashes {
  std::uint64_t interval = 1024;
  std::vector<std::uint64_t> hashes;
};

// Counts the client operations of one kind, such as reads.
struct OperationTally {
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
};

// Everything that a run has found: its verdict with the evidence, its counts and its metrics.
struct RunOutcome {
  Verdict verdict = Verdict::inconclusive;
  std::vector<Note> reasons;  // Each says why the run is inconclusive.
  // Counts the `reasons` that only say that this run tested too little, which other seeds can fix.
  std::size_t too_little_work_count = 0;
  bool cut_short = false;              // A budget, an interrupt or `until` has stopped the run.
  std::vector<Note> notes;             // These remarks do not affect the verdict.
  std::vector<Violation> violations;   // A run stops at once, so all come from one event.
  std::optional<StallEvidence> stall;  // This is set if the first violation is a stall.
  std::string explanation;             // Proves why the history is not linearizable, if so.
  // If the violation is the duplicate execution of a request, these hold the events of its two
  // arrivals, and a sentence that names the setting which repeated it.
  std::vector<EventId> duplicate_arrivals;
  std::string why_repeated;
  // If the history is not linearizable, this may name the update that was missed or applied twice.
  std::optional<RequestId> anomalous_update;
  // The simulated time at which the run stopped, after any phases that checks have added.
  Time ended;
  // The time at which precise statistics or budget.duration_events ended the scenario's duration.
  // This is never set under random faults.
  std::optional<Time> ended_early;
  std::uint64_t fingerprint = 0;
  PrefixHashes prefixes;
  Counters counters;

  // These count client operations in Jepsen's terms: `ok` took effect, `fail` did not, and the
  // outcome of `info` is unknown.
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t info = 0;
  std::uint64_t abandoned = 0;  // Counts those of `info` whose client crashed while they were open.
  std::uint64_t open = 0;       // Counts those that had not returned when the run ended.
  // The index is the Operation.
  std::array<OperationTally, enumerators(Operation{}).size()> operations{};
  Throughput throughput;
  // These hold the latencies of the successful and of the failed requests; a failure counts at
  // least the client's timeout. A request that is open at the end of the duration counts with its
  // eventual result; see aftermath.h.
  Histogram latencies;
  Histogram failures;
  std::uint64_t open_failures = 0;  // The number of `failures` that were still open at the end.
  std::set<NodeId> clients_of_open_failures;
  // Whether those failures are estimates, because the requests were not simulated to their end.
  bool are_open_failures_estimated = false;
  // Holds the outages and failovers that were followed past the end of the run to test `expect`.
  std::vector<OngoingPeriod> ongoing_periods;
  AvailabilityTally open_requests;  // What the requests that were open add to the availability.
  // The final reads have missed a written key, so lost_writes is only a lower bound.
  bool has_incomplete_final_reads = false;
  // This is the size of a group whose leader the faults have missed by chance, or else 0.
  std::uint32_t spared_leader_group_size = 0;
  Time measured_until;  // The service_metrics end here, before a check heals the faults.
  Histogram failovers;  // Holds the lengths of the completed failovers; see leader_timeline.h.
  bool has_serving_leader = false;  // A group that gets the requests has had a leader.
  bool ends_in_failover = false;
  // Whether the service is down at the end. A request that merely waits is not enough.
  bool ends_in_outage = false;
  std::optional<Outage> longest_outage;  // This is the longest outage of the whole service.
  std::vector<OutageReport> outages;     // Holds those worth reporting, if the run is recorded.
  // Sums up for the headline of a recorded run how its clients were affected, as in "unavailable
  // from 10.0 s on".
  std::optional<Note> impact;
  std::uint64_t idle_faults = 0;  // Counts the scenario's faults during which no request was open.
  std::uint64_t elections = 0;
  std::uint64_t candidacies = 0;    // Counts how often any node stood for election.
  std::uint32_t servers_up = 0;     // Counts the servers that were running at the end.
  std::uint64_t decisions = 0;      // Sums the decided slots of all groups.
  std::uint64_t routed = 0;         // Counts how often a balancer has routed a request.
  std::vector<FaultRecord> faults;  // This also holds those that never fired.
  std::vector<CheckTally> checks;   // The safety checks come first, then the RunChecks.
  std::vector<GoalTally> goals;     // The algorithms appear in the order of the scenario.
  MetricValues metrics;             // metrics_of() adds the latencies and the throughput.

  // Tells the user what happened, such as elections and outages, in sentences without full stops.
  // It is empty unless the run is recorded.
  std::vector<Note> findings;

  // This is empty unless some group calls another, and the recorder wants it.
  std::vector<TierReport> tiers;
  // This is set if the scenario asks for statistics.
  std::optional<StatisticsReport> statistics;

  // The time from when the liveness check healed a quorum until a new request first succeeded.
  std::optional<Duration> recovery_time;
  // The time of that healing, and the servers that it left out.
  std::optional<Time> healed_at;
  std::vector<NodeId> unhealed_servers;

  LeaderTimeline leaders;
  // The slowest change of leaders, up to when all running followers had heard from the new one. It
  // is empty if no change got that far.
  std::optional<LeaderChange> leader_change;
  // The election time of the leader that is in office at the end, if any.
  std::optional<Time> leader_since;

  // The warnings of programs and real servers, and the files and patterns that they never used; see
  // ProgramReport. `notes` has both too. A sweep repeats the warnings of any run, but only what was
  // unused in every run.
  std::vector<Note> warnings;
  std::vector<std::string> unused;
  // The absolute paths of the binaries, libraries and other real files that the programs have read.
  std::vector<std::string> program_files;

  // Whether the verdict is the one that the scenario expects; true if it expects none.
  bool as_expected = true;
  // This has a note for each bound of `expect` that the run has missed.
  std::vector<Note> missed;

  // Makes the run inconclusive because it has tested too little, as when no read succeeded. Runs
  // with other seeds can make up for that.
  void mark_too_little_work(Note reason);
  // Whether the run is inconclusive only because it has tested too little. A sweep over many seeds
  // counts such runs, but can still pass.
  bool is_starved() const {
    return verdict == Verdict::inconclusive && too_little_work_count == reasons.size();
  }

  // The special members are defined out of line, so that they are compiled only once.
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

// Says who watches a run, and how it differs from its scenario.
struct RunOptions {
  Recorder* recorder = nullptr;
  // A recorder that has seen enough sets this flag. The run is then cut short within 256 events.
  const bool* stop = nullptr;
  std::optional<Reseed> reseed = {};
  RunProgress* progress = nullptr;
  // Suppresses the duplicates of this request from this event on, to test whether they have caused
  // a violation. The history check then lets other requests take effect once for each delivery.
  std::optional<std::pair<RequestId, EventId>> request_to_deduplicate = {};
  // Whether a recorded run is repeated without its faults, to find the causes of its outages.
  bool finds_outage_causes = false;
  // Whether a run whose work is cancelled returns what it has seen, with the reason "interrupted".
  bool keeps_partial_result = false;
};

// A run lasts until the end of the scenario, an exhausted budget, or the first violation. To get
// the verdict that the scenario's file stands for, pass demands_of(scenario).
//
// Throws Cancelled if the work is cancelled; see sim/base/cancellation.h. So no caller can mistake
// half a run for evidence, unless it has asked for the partial result.
RunOutcome run(const Scenario& scenario, const RunDemands& demands, const RunOptions& options = {});

// Replaces the scenario's faults with the faults as they fired, with explicit times and nodes.
Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome);

// Removes Fault::after_event, which is valid only for one seed, schedule and program. Such a fault
// would then act before the events of its instant, including the one that triggered it. So it is
// moved `delay` later.
Scenario without_event_numbers(Scenario scenario, Duration delay = 1_ns);

// The world of a scenario, ready to boot: for tests and tools that drive it themselves.
World build_world(const Scenario& scenario);

}  // namespace ballast
