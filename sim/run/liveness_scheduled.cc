// Liveness that heals nothing: after the last fault has ended, a new operation succeeds within a
// time limit.
#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/run/excuses.h"
#include "sim/run/liveness.h"
#include "sim/run/request_classes.h"

namespace ballast {
namespace {

// The first attempt and the first answer among the operations that began after the healing.
struct FirstOperations {
  Time attempt = Time::max();
  Time answer = Time::max();

  void note(const HistoryLine& line, Time healed) {
    const ClientOperation& op = *line.operation;
    if (answer != Time::max() || op.invoked < healed) return;
    attempt = std::min(attempt, op.invoked);
    if (!line.invocation && op.outcome == Completion::ok) answer = op.returned;
  }
};

class ProgressRecorder final : public Recorder {
 public:
  explicit ProgressRecorder(Time healed) : healed_(healed) {}

  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence& /*seen*/, const World& /*world*/) override {}
  void line(const HistoryLine& line) override { first_.note(line, healed_); }
  const FirstOperations& first() const { return first_; }

 private:
  Time healed_;
  FirstOperations first_;
};

// Reruns the scenario, and returns true if no operation begun from `healed` on succeeds within the
// liveness limit. The limit counts from the first of them, and must expire within the run.
bool misses_deadline(const Scenario& scenario, Time healed) {
  ProgressRecorder recorder(healed);
  const Time ended =
      run(scenario, {.recorder = &recorder, .check = false, .follows_open_requests = false}).ended;
  const Time deadline = saturating_add(recorder.first().attempt, liveness_limit(scenario));
  return deadline < recorder.first().answer && deadline <= ended;
}

// Returns the kinds of faults that caused the missed deadline, although they have ended. It reruns
// the scenario without each kind in turn, and leaves a kind out for good if the deadline is still
// missed.
StallCause diagnose_after_faults(const RunContext& context, Time healed) {
  Scenario needed = context.scenario;
  needed.faults.clear();
  for (const FaultRecord& each : context.injector.history()) {
    // Omitting a fault renumbers the events, so the other faults must fire by time alone.
    if (each.fired) needed.faults.emplace_back(each.fault).after_event.reset();
  }
  StallCause diagnosis;
  for (std::size_t kind = AnyFault::names.size(); kind-- > 0;) {
    Scenario without = needed;
    const auto omitted =
        std::erase_if(without.faults, [&](const Fault& f) { return f.action.index() == kind; });
    if (omitted == 0) continue;
    if (misses_deadline(without, healed)) {
      needed = std::move(without);
    } else {
      diagnosis.kind = StallCause::Kind::after_faults;
      diagnosis.ended_faults.push_back(AnyFault::names[kind]);
    }
  }
  return diagnosis;
}

class ScheduledLiveness final : public RunCheck {
 public:
  explicit ScheduledLiveness(const RunContext& run) : RunCheck(Liveness::name, run) {
    run.observer.listen(*this);
  }

  void on_operation(const HistoryLine& line) override {
    const Time healed = run_.injector.healed_at().value_or(Time::max());
    first_.note(line, healed);
    classes_.note(line, healed);
  }

  void finish() override {
    const std::optional<Time> healed = run_.injector.healed_at();
    const Duration within = liveness_limit(run_.scenario);
    const Time deadline = saturating_add(first_.attempt, within);
    decided_ = healed && first_.answer != Time::max() && first_.answer <= deadline;
    const std::optional<RequestClass> stuck = classes_.stuck(run_.world.now(), within);
    if (decided_ && !stuck) {
      const std::string why_unsure = classes_.why_unsure(run_.world.now(), within);
      decided_ = why_unsure.empty();
      if (!decided_) undecided({"too_little_asked", why_unsure});
      return;
    }
    if (run_.outcome.cut_short) return undecided(cut_short_at());
    if (!healed) return undecided({"fault_not_ended", "a fault had not ended when the run did"});
    if (first_.attempt == Time::max()) {
      return undecided(Note("nothing_asked",
                            "no operation began after the last fault ended at " + to_text(*healed))
                           .with("healed", *healed));
    }
    if (deadline > run_.world.now()) {
      return undecided(
          Note("ended_before_deadline", formatted("the run ended at {}, before the deadline at {}",
                                                  run_.world.now(), deadline))
              .with("deadline", deadline));
    }
    if (is_excused({.run = run_, .is_all_healed = true})) return;
    if (std::exchange(decided_, true)) {
      return raise(
          "class_unanswered",
          Sentence("the last fault ended at {}, but {}", *healed, classes_.accusation(*stuck)),
          run_.world.now(), observe_stall(run_.world, *healed));
    }
    raise("no_answer",
          Sentence("the last fault ended at {}, but of the operations begun from {} on none was "
                   "answered within {}",
                   *healed, first_.attempt, within),
          deadline, StallEvidence{first_.attempt, diagnose_after_faults(run_, *healed)});
  }

  void report() override { tally(decided_); }

 private:
  FirstOperations first_;
  RequestClasses classes_{run_.scenario};
  bool decided_ = false;
};

}  // namespace

std::unique_ptr<RunCheck> make_scheduled_liveness(const RunContext& run) {
  return std::make_unique<ScheduledLiveness>(run);
}

}  // namespace ballast
