// The checks that need more than what nodes report: they look at the world, at the faults, or at
// the whole client history. Each has a file in safety/, liveness/ or promises/. A check that
// needs only facts is a Checker instead (sim/protocol/checking/checker.h).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/run/report.h"
#include "sim/run/run_view.h"

namespace ballast {

struct MissedDeadline;

Note cut_short_at(Time end);

// Lets a check go on with the run after the scenario's duration, under the run's budgets and safety
// checks.
class RunExtension {
 public:
  enum class Result : std::uint8_t {
    executed,
    idle,    // No event is due by the limit.
    stopped  // The event has violated a property, or the run is cut short.
  };
  virtual Result step(Time limit) = 0;
  // Stops the schedule of faults, because the check is about to heal nodes and
  // to change the load. Returns the world in which it does that.
  virtual World& take_over() = 0;
  // The checks of facts, among them the duties of the nodes.
  virtual Checks& fact_checks() = 0;
  // The driver acts no more by itself in these phases. REQUIRES that the run has one.
  virtual WorkloadDriver& driver() = 0;

 protected:
  ~RunExtension() = default;
};

// The runner calls the hooks in the order in which they are declared, and takes the check's report
// after each. A check that also derives from RunListener listens in all phases.
class RunCheck {
 public:
  RunCheck(std::string_view property, const RunView& run) : run_(run), property_(property) {}
  virtual ~RunCheck() = default;

  std::string_view property() const { return property_; }

  // A check says whether the runner calls after_event() never, after each event within the
  // scenario's duration, or also in the phases that checks add after it.
  enum class Watch : std::uint8_t { nothing, duration, all_phases };
  virtual Watch watches() const { return Watch::nothing; }
  virtual void after_event() {}
  // The runner calls this in the same phases: after the first boot, and after faults have acted.
  virtual void after_faults() {}

  // The runner calls this after every 256th event, in all phases. The check may free the part of
  // the history that it has finished judging.
  virtual void judge_history_so_far(HistoryRecorder& /*history*/) {}

  // Runs a further phase after the duration. The runner skips this after a violation, or if the run
  // was cut short.
  virtual void extend(RunExtension& /*extension*/) {}

  // Judges the history of a run that has ended in a stall, or without a violation.
  virtual void judge_history(HistoryRecorder& /*history*/) {}
  // Judges a run that has ended without a violation, even if it was cut short.
  virtual void finish() {}
  // Says how much the check has verified. It is called however the run has ended.
  virtual void sum_up() {}

  // Estimates the memory that grows with the run; see World::bytes_held().
  virtual std::uint64_t bytes_held() const { return 0; }

  // Returns what the check has found since the last call.
  Report take_report() { return std::exchange(report_, {}); }
  // Whether that holds a violation, or a doubt.
  bool has_news() const { return !report_.violations.empty() || !report_.claims.empty(); }

 protected:
  // Returns true if the missed deadline may not be the nodes' fault, as under overload. It then
  // records the reason as inconclusive, and the caller must not report a violation. The reasons,
  // and this function, are in liveness/excuses.cc.
  bool is_excused(const MissedDeadline& missed, bool optional = false);
  // Reports a lack of progress that became a violation at `at`, and names any overloaded resource.
  // `code` is a stable name for the kind of failure, such as "no_answer".
  void raise(std::string code, Sentence sentence, Time at, StallEvidence stall);
  // These end the check's claim without a result, and keep only the first reason for each state.
  //
  // Something was owed, and the run cannot tell whether it would have come. No other run of a sweep
  // can make up for that, because all runs that fail may be of this kind.
  void cannot_judge(const Note& reason) { doubt(ClaimState::undecided, reason); }
  // Nothing was owed: the run has given the check nothing to judge. An optional check then makes no
  // claim at all.
  void starve(const Note& reason, bool optional = false) {
    doubt(ClaimState::starved, reason, optional);
  }
  // The run's faults rule out what the check demands. That exempts the run only if they are random.
  void waive(const Note& reason) { doubt(ClaimState::exempt, reason); }
  void doubt(ClaimState state, const Note& reason, bool optional = false);
  // Executes the events up to `end`, and moves the clock there. Returns false if the run stops.
  bool run_until(Time end, RunExtension& extension);
  // Takes over the run, ends all faults and starts all nodes. Returns the time until which the
  // faults still show, as in a connection that is backing off. The run may have stopped meanwhile.
  Time heal_everything(RunExtension& extension);
  // Returns a reason if a node has stayed down after that.
  std::optional<Note> why_not_healed() const;
  void cut_short() { cannot_judge(cut_short_at(run_.world.now())); }
  // Records how many operations or deadlines the check has verified. With 0, it has proved nothing.
  void tally(std::uint64_t decided);

  const RunView run_;
  Report report_;

 private:
  std::string_view property_;
  std::optional<Note> why_undecided_;
  ClaimState worst_doubt_ = ClaimState::met;
};

// Creates the checks that the scenario asks for.
std::vector<std::unique_ptr<RunCheck>> make_run_checks(const RunView& run);

struct RunCheckInfo {
  std::string_view name;  // This is empty for a phase that judges nothing.
  std::string_view summary;
  int rank = 0;  // Checks run and are reported in the order of their ranks, lowest first.
  // This function returns null if the scenario does not ask for the check. A property that another
  // check judges along with its own has no such function.
  std::unique_ptr<RunCheck> (*make)(const RunView& run) = nullptr;
};

// Null if no run check has this name.
const RunCheckInfo* find_run_check(std::string_view name);

// Registers a check at program start. Define one at namespace scope for each check.
struct RegisterRunCheck {
  explicit RegisterRunCheck(const RunCheckInfo& info);
};

// Creates the check if the scenario sets the member `Option` of CheckSpec, and else returns null.
template <class Check, auto Option>
std::unique_ptr<RunCheck> make_if_requested(const RunView& run) {
  return run.scenario.check.*Option ? std::make_unique<Check>(run) : nullptr;
}

}  // namespace ballast
