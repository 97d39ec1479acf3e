// Liveness that heals nothing: after the last fault has ended, a new operation succeeds within a
// time limit.
#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/liveness/fault_model.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {
namespace {

// The first attempt and the first answer among the operations that began after the healing.
struct FirstAttemptAndAnswer {
  Time attempted_at = Time::max();
  Time answered_at = Time::max();

  void record(const HistoryLine& line, Time healed) {
    const ClientOperation& op = *line.operation;
    if (answered_at != Time::max() || op.invoked < healed) return;
    attempted_at = std::min(attempted_at, op.invoked);
    if (!line.invocation && op.outcome == Completion::ok) answered_at = op.returned;
  }
};

class ProgressRecorder final : public Recorder {
 public:
  explicit ProgressRecorder(Time healed) : healed_at_(healed) {}

  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence& /*seen*/, const World& /*world*/) override {}
  void line(const HistoryLine& line) override { first_after_healing_.record(line, healed_at_); }
  const FirstAttemptAndAnswer& first() const { return first_after_healing_; }

 private:
  Time healed_at_;
  FirstAttemptAndAnswer first_after_healing_;
};

// Reruns the scenario, and returns true if no operation begun from `healed` on succeeds within the
// liveness limit. The limit counts from the first of them, and must expire within the run. If it
// does not, and nothing succeeds either, the rerun has shown nothing and the result is empty.
std::optional<bool> misses_deadline(const Scenario& scenario, const RunDemands& demands,
                                    Time healed) {
  ProgressRecorder recorder(healed);
  const Time ended = run(scenario, demands.for_measuring(), {.recorder = &recorder}).ended;
  const Time deadline = saturating_add(recorder.first().attempted_at, liveness_limit(scenario));
  if (recorder.first().answered_at == Time::max() && ended < deadline) return std::nullopt;
  return deadline < recorder.first().answered_at;
}

// Returns the kinds of faults that caused the missed deadline, although they have ended. It reruns
// the scenario without each kind in turn, and leaves a kind out for good if the deadline is still
// missed.
StallCause diagnose_after_faults(const RunView& context, Time healed) {
  Scenario minimal_scenario = context.scenario;
  minimal_scenario.faults.clear();
  for (const FaultRecord& each : context.injector.history()) {
    // Omitting a fault renumbers the events, so the other faults must fire by time alone.
    if (each.fired) minimal_scenario.faults.emplace_back(each.fault).after_event.reset();
  }
  StallCause diagnosis;
  for (std::size_t kind = AnyFault::names.size(); kind-- > 0;) {
    Scenario without = minimal_scenario;
    const auto omitted =
        std::erase_if(without.faults, [&](const Fault& f) { return f.action.index() == kind; });
    if (omitted == 0) continue;
    const std::optional<bool> is_missed = misses_deadline(without, context.demands, healed);
    if (!is_missed) continue;
    if (*is_missed) {
      minimal_scenario = std::move(without);
    } else {
      diagnosis.kind = StallCause::Kind::after_faults;
      diagnosis.ended_faults.push_back(AnyFault::names[kind]);
    }
  }
  return diagnosis;
}

// Lets the faults end as scheduled, and checks that a new operation then succeeds in time.
class ScheduledLiveness final : public RunCheck, public OperationListener {
 public:
  explicit ScheduledLiveness(const RunView& run) : RunCheck(Liveness::name, run) {}

  void on_operation(const HistoryLine& line) override {
    const Time healed = run_.injector.healed_at().value_or(Time::max());
    first_after_healing_.record(line, healed);
    request_classes_.record(line, healed);
  }

  void finish() override {
    const std::optional<Time> healed = run_.injector.healed_at();
    const Duration time_limit = liveness_limit(run_.scenario);
    const Time deadline = saturating_add(first_after_healing_.attempted_at, time_limit);
    has_verdict_ = healed && first_after_healing_.answered_at != Time::max() &&
                   first_after_healing_.answered_at <= deadline;
    const std::optional<RequestClass> stuck =
        request_classes_.find_stuck(run_.world.now(), time_limit);
    if (has_verdict_ && !stuck) {
      const std::string why_unsure = request_classes_.why_maybe_stuck(run_.world.now(), time_limit);
      has_verdict_ = why_unsure.empty();
      if (!has_verdict_) cannot_judge({"too_little_asked", why_unsure});
      return;
    }
    if (run_.status.is_cut_short) return cut_short();
    if (!healed) return starve({"fault_not_ended", "a fault had not ended when the run did"});
    if (first_after_healing_.attempted_at == Time::max()) {
      return starve(Note("nothing_asked",
                         "no operation began after the last fault ended at " + to_text(*healed))
                        .with("healed", *healed));
    }
    if (deadline > run_.world.now()) {
      return cannot_judge(
          Note("ended_before_deadline", formatted("the run ended at {}, before the deadline at {}",
                                                  run_.world.now(), deadline))
              .with("deadline", deadline));
    }
    if (const auto why = fault_outside_model_of({run_.world.node_count()}, run_))
      return waive(*why);
    if (const std::optional<Note> why = why_not_healed()) return waive(*why);
    if (is_excused({.run = run_, .is_all_healed = true})) return;
    if (std::exchange(has_verdict_, true)) {
      return raise("class_unanswered",
                   Sentence("the last fault ended at {}, but {}", *healed,
                            request_classes_.describe_unanswered(*stuck)),
                   run_.world.now(), observe_stall(run_.world, *healed));
    }
    raise("no_answer",
          Sentence("the last fault ended at {}, but of the operations begun from {} on none was "
                   "answered within {}",
                   *healed, first_after_healing_.attempted_at, time_limit),
          deadline,
          StallEvidence{first_after_healing_.attempted_at, diagnose_after_faults(run_, *healed)});
  }

  void sum_up() override { tally(has_verdict_); }

 private:
  FirstAttemptAndAnswer first_after_healing_;
  RequestClasses request_classes_{run_.scenario};
  bool has_verdict_ = false;
};

}  // namespace

std::unique_ptr<RunCheck> make_scheduled_liveness(const RunView& run) {
  return std::make_unique<ScheduledLiveness>(run);
}

}  // namespace ballast
