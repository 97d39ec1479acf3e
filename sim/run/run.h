// Runs a scenario: builds its world, executes its events, and judges the outcome.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/errors.h"
#include "sim/base/note.h"
#include "sim/fault/injector.h"
#include "sim/kernel/world.h"
#include "sim/load/history.h"
#include "sim/measure/metric.h"
#include "sim/measure/steady_state.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/host/program_report.h"
#include "sim/protocol/host/program_tallies.h"
#include "sim/run/metrics/service_report.h"
#include "sim/run/report.h"
#include "sim/run/run_listener.h"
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
  // The latencies are those of the operations that succeeded in the interval.
  Duration p50;
  Duration p99;
  Duration max;
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;
  std::uint64_t elections = 0;
  std::uint32_t nodes_up = 0;  // Clients are not counted.
  FailureCounts failures;      // They add up to `fail` and `info`.
};

// The caller's listener, which also receives the samples. A recorder cannot affect the run.
class Recorder : public RunListener {
 public:
  virtual void begin(const Scenario& /*scenario*/, const World& /*world*/) {}
  virtual void sample(const Sample& /*sample*/) {}
  // The run is over and judged, so a recorder may now use up its programs; see ProgramView.
  virtual void end(const World& /*world*/, const ViolationEvidence& /*evidence*/) {}
  // Whether the run should measure its tiers and its slowest requests, which takes time and
  // memory for each request.
  virtual bool wants_tiers() const { return false; }
  // Whether somebody reads the findings of the run, and the latencies and failures in its samples.
  virtual bool wants_findings() const { return true; }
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

// Counts the client operations in Jepsen's terms: `ok` took effect, `fail` did not, and the outcome
// of `info` is unknown.
struct OperationCounts {
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t info = 0;
  std::uint64_t abandoned = 0;  // Counts those of `info` whose client crashed while they were open.
  std::uint64_t open = 0;       // Counts those that had not returned when the run ended.
  std::map<Operation, OperationTally> by_kind = {};

  OperationTally of_kind(Operation kind) const {
    const auto found = by_kind.find(kind);
    return found == by_kind.end() ? OperationTally{} : found->second;
  }
};

// What the servers have done in all phases of a run.
struct ServerActivity {
  LeaderTimeline leaders;
  std::uint64_t candidacies = 0;  // Counts how often any node stood for election.
  std::uint64_t decisions = 0;    // Sums the decided slots of all groups.
  std::uint64_t routed = 0;       // Counts how often a balancer has routed a request.

  std::uint64_t elections() const { return leaders.elections(); }
  // Returns the election time of the leader that is in office at the end, if any.
  std::optional<Time> leader_since() const;
};

// What programs and real servers have to report; see ProgramReport. A sweep repeats the warnings of
// any run, but only the files and patterns that were unused in every run.
struct ProgramRemarks {
  std::vector<Note> warnings;
  std::vector<std::string> unused;
  ProgramTallies tallies;
  std::vector<FileLoss> file_losses;
  std::string unfinished_line;  // See ProgramReport.
  // The absolute paths of the binaries, libraries and other real files that the programs have read.
  std::vector<std::string> files;
};

// Compares a run with what is expected of it.
struct Expectation {
  std::optional<Verdict> verdict;  // The scenario or the caller expects this one.
  bool as_expected = true;         // The run has that verdict, or none is expected.
  std::vector<Note> missed;        // This has a note for each bound that the run has missed.
  // Holds the value on which each bound is judged, unless the run is not to judge objectives. An
  // outage that was under way at the end counts here with its part after the end.
  std::vector<MetricValue> values;
};

struct Explanation;

// Everything that a run has found. Each paragraph names the one place that fills it in.
struct RunOutcome {
  // with_verdict() derives these from the reports of all parts.
  std::vector<Claim> claims;
  Verdict verdict = Verdict::inconclusive;
  Expectation expectation;
  std::vector<Violation> violations;  // A run stops at once, so all come from one event.
  ViolationEvidence evidence;
  std::vector<Note> reasons;  // Each says why a claim is open.
  std::vector<Note> notes;    // These remarks do not affect the verdict.
  // The algorithms' narrators tell this of a recorded run, in sentences without full stops.
  std::vector<Note> findings;
  std::vector<CheckTally> checks;  // The safety checks come first, then the RunChecks.
  HealingReport healing;
  std::uint64_t fingerprint = 0;

  // counts_of() reads these from the world and its observer.
  Time workload_start;
  Time ended;              // This lies after any phases that checks have added.
  bool cut_short = false;  // A budget, an interrupt or `until` has stopped the run.
  Counters counters;
  OperationCounts operations;
  ServerActivity activity;
  std::vector<FaultRecord> faults;  // This also holds those that never fired.
  std::vector<GoalTally> goals;     // The algorithms appear in the order of the scenario.
  ProgramRemarks programs;

  // These come from the Measurement. The latencies count a request that is open at the end of the
  // duration with its eventual result.
  RunMetrics metrics;
  ServiceReport service;
  std::optional<StatisticsReport> statistics;  // This is set if the scenario asks for them.

  // The explainers of a recorded run fill this in; see sim/explain/explanation.h.
  std::shared_ptr<Explanation> explanation;

  // The runner collects these three itself.
  std::uint64_t idle_faults = 0;  // Counts the scenario's faults during which no request was open.
  PrefixHashes prefixes;
  // A violated run of slow nodes keeps all its requests, to spare the shrinker a rerun.
  std::vector<ClientOperation> requests;

  // Returns the time of the first violation's subjects, which may lie long before the violation
  // comes to light. REQUIRES a violation.
  Time subject_time() const;
  // This is the one answer to whether the run passes.
  ExitCode exit_code() const { return exit_code_of_all(claims); }
  // Whether the run is inconclusive only because it has tested too little.
  bool is_starved() const;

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

// Says who watches a run, and how it differs from its scenario.
struct RunOptions {
  Recorder* recorder = nullptr;
  // A recorder that has seen enough sets this flag. The run is then cut short within 256 events.
  const bool* stop = nullptr;
  std::optional<Reseed> reseed = {};
  RunListener* progress = nullptr;
  // Suppresses the duplicates of this request from this event on, to test whether they have caused
  // a violation. The history check then lets other requests take effect once for each delivery.
  std::optional<std::pair<RequestId, EventId>> request_to_deduplicate = {};
  // Whether a recorded run is repeated without its faults, to find the causes of its outages.
  bool finds_outage_causes = false;
  // Whether a run whose work is cancelled returns what it has seen, with the reason "interrupted".
  bool keeps_partial_result = false;

  bool is_recorded() const { return recorder != nullptr && recorder->wants_findings(); }
};

// A run lasts until the end of the scenario, an exhausted budget, or the first violation. To get
// the verdict that the scenario's file stands for, pass demands_of(scenario).
//
// Throws Cancelled if the work is cancelled; see sim/base/cancellation.h. So no caller can mistake
// half a run for evidence, unless it has asked for the partial result.
RunOutcome run(const Scenario& scenario, const RunDemands& demands, const RunOptions& options = {});

// Replaces the scenario's faults with the faults as they fired, with explicit times and nodes. The
// start of the workload becomes explicit too.
Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome);

// Removes Fault::after_event, which is valid only for one seed, schedule and program. Such a fault
// would then act before the events of its instant, including the one that triggered it. So it is
// moved `delay` later.
Scenario without_event_numbers(Scenario scenario, Duration delay = 1_ns);

// The world of a scenario, ready to boot: for tests and tools that drive it themselves.
World build_world(const Scenario& scenario);
World build_world(const Scenario& scenario, Duration workload_start);

// Removes the faults that wait for one which the list lacks.
void drop_orphans(std::vector<Fault>& faults);

}  // namespace ballast
