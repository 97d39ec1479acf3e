// What one part of a run has to say, such as a check or the metrics. The parts return reports, and
// the verdict follows from their sum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/check/client_operation.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/checking/violation.h"
#include "sim/run/claim.h"
#include "sim/run/liveness/stall.h"

namespace ballast {

// Says how much one check has judged in a run.
struct CheckTally {
  std::string property;
  // The number of facts, deadlines or operations that were judged. With 0, the check
  // proves nothing.
  std::uint64_t decided = 0;
  std::optional<Note> why_undecided = {};  // This is empty if the check gives no reason.
  // The user has written this check into the scenario. If it has decided something,
  // the run has done work even without a workload.
  bool is_promise = false;
};

// Returns a check's reason as one of the whole run, which must say which check it comes from.
Note reason_of_check(std::string_view check, const Note& why);

// An update whose second execution would explain a history that is not linearizable.
struct SuspectedDuplicate {
  RequestId request;
  std::vector<EventId> arrivals;  // These are the events of its first two.
  Sentence sentence;              // This tells the violation, should the suspicion be right.
  std::string why_repeated;       // This sentence names the setting that has repeated the request.
};

// A user's event that begins a violation of a check over events.
struct SubjectEvent {
  std::string name;
  Time at;
  std::string awaited = {};           // This event should have followed it. The name may be empty.
  std::optional<Time> clash_at = {};  // A hold may begin long before a second one makes it wrong.
};

// What the story of a violation needs beside the violation itself.
struct ViolationEvidence {
  // These two are the subjects that a sentence cannot hold. The requests are those that it names.
  std::optional<SubjectEvent> event = {};
  std::vector<ClientOperation> requests = {};
  std::optional<StallEvidence> stall = {};  // This is set if the violation is a stall.
  std::string explanation = {};             // Proves why the history is not linearizable, if so.
  std::optional<SuspectedDuplicate> suspect = {};
  // If the violation is the duplicate execution of a request, these hold the events of its two
  // arrivals, and a sentence that names the setting which repeated it.
  std::vector<EventId> duplicate_arrivals = {};
  std::string why_repeated = {};
};

// Says how the liveness check has healed a quorum.
struct HealingReport {
  std::optional<Time> at;  // This is empty if it has not.
  std::vector<NodeId> unhealed_servers;
  std::optional<Duration> recovery_time;  // A new request first succeeded so much later.
};

struct Report {
  std::vector<Violation> violations;
  ViolationEvidence evidence;  // This belongs to the first violation.
  // The part has settled these claims, apart from its violations and its tallies. A claim may stand
  // here several times, with different reasons.
  std::vector<Claim> claims;
  std::vector<Note> notes;     // These remarks do not affect the verdict.
  std::vector<Note> findings;  // See RunOutcome::findings.
  std::vector<CheckTally> checks;
  MetricValues metrics;
  HealingReport healing;

  // Says that the run as a whole cannot be judged, as when a budget has ended it.
  void cannot_judge_run(Note reason);
  // Whether some claim has this state.
  bool has_claim(ClaimState state) const;
  bool has_open_claim() const;
  // Appends a later report, but not its evidence. Two parts may judge one property, one by the
  // facts of the nodes and one by their state. The later tally then counts only if the earlier one
  // has decided nothing.
  void add(Report later);
};

}  // namespace ballast
