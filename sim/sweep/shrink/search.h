// Runs candidate scenarios, and keeps the simplest one that still shows the failure.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/sweep/shrink/items.h"
#include "sim/sweep/shrink/shrink.h"
#include "sim/sweep/shrink/spacing.h"

namespace ballast::shrinking {

// Describes the failure as it was before shrinking. It limits what a pass may propose.
struct OriginalFailure {
  Cause cause;
  // The user wrote this scenario. A profile may then have added faults and varied settings.
  const Scenario& user_scenario;
  // Points to `user_scenario` if a profile has varied the options of an algorithm, so that a pass
  // may vary them again. It is null if the options are the user's own.
  const Scenario* unvaried_scenario;
  // The user's own faults may only be removed or simplified. If a profile has drawn all faults, it
  // could have drawn others as well, so a pass may also move and lengthen them.
  bool has_only_random_faults;
  Spacing spacing;
  // Whether a pass may write to keys beyond those of the user's workload.
  bool may_use_fresh_keys;
};

struct FailingRun {
  Scenario scenario;
  RunOutcome outcome;
  std::uint64_t work = 0;  // It is 0 for the original run, which the search has not measured.
};

// The result of one candidate scenario, compared with the cause of the original failure.
struct Evaluation {
  enum class Kind : std::uint8_t { not_run, invalid, held, inconclusive, other_cause, same_cause };
  Kind kind = Kind::not_run;
  // The scenario is set only for `same_cause`, and the outcome is not set for `held`.
  FailingRun run;

  bool has_same_cause() const { return kind == Kind::same_cause; }
};

struct TrialTerms {
  // No further candidate starts once the trials have done this much work. With 0, all may start.
  std::uint64_t max_work = 0;
  // If this is set, a failing candidate is adopted only if the function accepts it.
  std::function<bool(const FailingRun&)> accepts = {};
};

// Holds the best run so far. A candidate replaces it if it fails with the original cause. The
// search never compares sizes: it is up to each pass to propose simpler candidates.
class Search {
 public:
  // Both kinds of function build a candidate, or return nothing to skip it. Several threads call
  // them at once, so they must not change shared state.
  using CandidateAt = std::function<std::optional<Scenario>(std::size_t index)>;
  using CandidateWith = std::function<std::optional<Scenario>(const std::vector<bool>& kept)>;

  // A time limit starts here. `failing`, `options.user_scenario` and `pool` must outlive the
  // search.
  Search(const Scenario& failing, const RunOutcome& outcome, const ShrinkOptions& options,
         WorkerPool& pool);

  const OriginalFailure& original() const { return original_; }

  // These references stay valid, but their contents change whenever a candidate is adopted. A pass
  // that needs a fixed starting point takes a copy.
  const FailingRun& best() const { return best_; }
  const Scenario& scenario() const { return best_.scenario; }
  const RunOutcome& outcome() const { return best_.outcome; }
  // Every pass that changes times must keep to this. It also allows the times of the best run,
  // which differ where a fault was split or moved past an event.
  Spacing spacing() const;
  // Replaces the best run without a test, for example to undo a change that did not pay off.
  void adopt(FailingRun failing) { best_ = std::move(failing); }

  // Adopts the first of `count` candidates that fails with the same cause, and returns its index.
  // Returns nothing if there is none, or if the search is over. `terms` may ask for more.
  std::optional<std::size_t> try_each(std::size_t count, const CandidateAt& candidate_at,
                                      const TrialTerms& terms = {});
  // Returns whether the candidate was adopted.
  bool try_scenario(Scenario candidate);
  // Applies the change to a copy of the best scenario, and passes the copy to try_scenario().
  template <class Change>
  bool try_change(const Change& change) {
    Scenario candidate = best_.scenario;
    change(candidate);
    return try_scenario(std::move(candidate));
  }
  // Removes as many of `count` things as it can. The flags always refer to all `count` things, so
  // the function must start from a fixed scenario.
  void minimize(std::size_t count, const CandidateWith& candidate_with);

  // Runs a candidate, even if the budget is spent. The run counts only as work, and is not adopted.
  // It is `not_run` if the work is cancelled.
  Evaluation evaluate(std::optional<Scenario> candidate, Recorder* recorder = nullptr);
  // Counts such a run among the trials.
  void count_trial();
  // Evaluates the candidates in parallel. Once the search is over, the last ones are `not_run`.
  std::vector<Evaluation> evaluate_all(std::size_t count, const CandidateAt& candidate_at);

  // The passes divide their effort by these amounts of work; see sim/base/work_meter.h. If the
  // budget is a time, the usual budget of work stands in for it here.
  std::uint64_t work_spent() const { return work_spent_; }
  std::uint64_t share_of_budget(Ratio share) const;

  // Whether the budget is spent, or the work is cancelled.
  bool is_over() const { return has_spent({1, 1}); }
  // An open-ended pass stops at this earlier point, so that the passes after it can still round its
  // result. It reports with set_stopped_early() whether it left work undone.
  bool is_nearly_over() const { return has_spent({4, 5}); }
  void set_stopped_early(bool stopped) { stopped_early_ = stopped; }

  // See the members `ended`, `runs` and `other_cause_runs` of ShrinkResult.
  ShrinkEnd end() const;
  std::uint64_t runs() const { return runs_; }
  std::uint64_t other_cause_runs() const { return other_cause_runs_; }

 private:
  bool has_spent(Ratio share) const;
  // Several threads call this at once. Throws Cancelled.
  Evaluation run_candidate(std::optional<Scenario> candidate, Recorder* recorder = nullptr) const;
  // Passes the evaluations to `consume` in order, until it returns false or the search is over.
  void evaluate_in_order(std::size_t count, const CandidateAt& candidate_at,
                         const std::function<bool(std::size_t, Evaluation)>& consume);

  WorkerPool& pool_;
  const ShrinkBudget budget_;
  const std::function<void()> progress_;
  const std::uint64_t begun_;  // This is a value of wall_milliseconds().
  std::uint64_t work_spent_ = 0;
  OriginalFailure original_;
  FailingRun best_;
  bool stopped_early_ = false;
  std::uint64_t runs_ = 0;
  std::uint64_t other_cause_runs_ = 0;
};

}  // namespace ballast::shrinking
