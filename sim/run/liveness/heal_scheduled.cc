// Liveness that heals nothing: after the last fault has ended, a new operation succeeds within a
// time limit.
#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {
namespace {

// Lets the faults end as scheduled, and checks that a new operation then succeeds in time.
class ScheduledLiveness final : public RunCheck, public RunListener {
 public:
  explicit ScheduledLiveness(const RunView& run) : RunCheck(Liveness::name, run) {}

  void line(const HistoryLine& line) override {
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
    if (is_excused({run_})) return;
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
          StallEvidence{.since = first_after_healing_.attempted_at, .faults_ended_at = healed});
  }

  void sum_up() override { tally(has_verdict_); }

 private:
  FirstAttemptAndAnswer first_after_healing_;
  RequestClasses request_classes_{run_.scenario};
  bool has_verdict_ = false;
};

const RegisterRunCheck heal_scheduled_check(
    liveness_check_info<ScheduledLiveness, Heal::scheduled>);

}  // namespace
}  // namespace ballast
