// Liveness that heals everything: throughput returns to a share of its fault-free level. This
// finds metastable failures, such as retry storms.
#include "sim/base/text.h"
#include "sim/run/liveness/core.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {
namespace {

// Counts the operations that succeed after a given time.
class AnswerCounter final : public Recorder {
 public:
  explicit AnswerCounter(Time from) : from_(from) {}

  bool wants_findings() const override { return false; }
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    count_ += !line.invocation && op.outcome == Completion::ok && op.returned > from_;
  }
  std::uint64_t count() const { return count_; }

 private:
  Time from_;
  std::uint64_t count_ = 0;
};

std::uint64_t answered_without_faults(const RunView& original, Time from, Time to) {
  Scenario baseline = original.scenario;
  baseline.faults.clear();
  baseline.check = {};
  baseline.statistics.reset();
  baseline.budget.duration_events.reset();
  baseline.duration = to - Time{};
  AnswerCounter answers(from);
  run(baseline, original.demands.for_measuring(), {.recorder = &answers});
  return answers.count();
}

// Heals all faults, and checks that throughput returns to a share of its fault-free level.
class HealAllLiveness final : public RunCheck, public RunListener {
 public:
  explicit HealAllLiveness(const RunView& run) : RunCheck(Liveness::name, run) {}

  void line(const HistoryLine& line) override {
    if (is_healed_) request_classes_.record(line, Time{});
  }

  // Heals everything, waits for one period, and counts the answers in a second period.
  void extend(RunExtension& extension) override {
    const Scenario& scenario = run_.scenario;
    if (const auto why = fault_outside_model_of({run_.world.node_count()}, run_))
      return waive(*why);
    World& world = extension.take_over();
    const Core core = choose_core(scenario, run_.world, run_.observer.voters());
    if (core.why_no_quorum) return waive(*core.why_no_quorum);
    heal(with_reserves(core), scenario.server_count(), /*may_unhealed_disrupt=*/true, world);
    is_healed_ = true;
    const Duration period = liveness_limit(scenario);
    const Time healed = run_.world.now();
    const Time from =
        saturating_add(std::max(healed, run_.world.tcp().resumes_at(with_reserves(core))), period);
    const Time to = saturating_add(from, period);
    if (!run_until(from, extension)) return;
    const std::uint64_t before = run_.observer.history().ended_count(Completion::ok);
    if (!run_until(to, extension)) return;
    const std::uint64_t answered = run_.observer.history().ended_count(Completion::ok) - before;
    const std::uint64_t baseline = answered_without_faults(run_, from, to);
    if (baseline == 0) {
      return doubt(
          scenario.workload && scenario.workload->is_finite() ? ClaimState::starved
                                                              : ClaimState::undecided,
          {"baseline_answers_nothing",
           formatted("without its faults the run answers nothing from {} to {}", from, to)});
    }
    has_verdict_ = true;
    // The arrivals of the two runs differ, so allow four standard deviations of the difference of
    // two Poisson counts. The variance of that difference is the sum of the counts.
    constexpr std::uint64_t deviations = 4;
    const std::uint64_t variance = 2 * baseline;
    const std::uint64_t required_answers = scenario.check.liveness->share.of(baseline);
    const bool has_recovered = answered >= required_answers ||
                               (required_answers - answered) * (required_answers - answered) <=
                                   deviations * deviations * variance;
    const std::optional<RequestClass> stuck = request_classes_.find_stuck(to, period);
    if (const std::string why_unsure = request_classes_.why_maybe_stuck(to, period);
        has_recovered && !stuck && !why_unsure.empty())
      cannot_judge({"too_little_asked", why_unsure});
    if (has_recovered && !stuck) return;
    has_verdict_ = false;
    if (const std::optional<Note> why = why_not_healed()) return waive(*why);
    if (is_excused({run_})) return;
    has_verdict_ = true;
    StallEvidence evidence = observe_stall(run_.world, from);
    evidence.faults_ended_at = healed;
    if (has_recovered) {
      return raise("class_unanswered",
                   Sentence("everything was healed at {}, but {}", healed,
                            request_classes_.describe_unanswered(*stuck)),
                   to, std::move(evidence));
    }
    raise("low_throughput",
          Sentence("everything was healed at {}, but {} operations were answered from {} to {}, "
                   "where a run without the faults answers {}",
                   healed, with_commas(answered), from, to, with_commas(baseline)),
          to, std::move(evidence));
  }

  void finish() override {
    if (!has_verdict_ && run_.status.is_cut_short) cut_short();
  }

  void sum_up() override { tally(has_verdict_); }

 private:
  RequestClasses request_classes_{run_.scenario};
  bool is_healed_ = false;
  bool has_verdict_ = false;
};

const RegisterRunCheck heal_all_check(liveness_check_info<HealAllLiveness, Heal::all>);

}  // namespace
}  // namespace ballast
