#include "sim/trials/judge.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/fingerprint.h"
#include "sim/nemesis/random_faults.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/scenario/programs.h"
#include "sim/trials/steady_window.h"

namespace ballast {
namespace {

// Follows the latencies after the warm-up, and fingerprints the requests with their times. The
// fingerprint leaves out the client, whose id depends on the number of nodes.
class CellRecorder final : public Recorder {
 public:
  CellRecorder(const Scenario& scenario, bool digests_jobs)
      : window_{scenario.measured_from(), Time{} + scenario.duration},
        digests_jobs_(digests_jobs) {}

  bool wants_findings() const override { return false; }

  void line(const HistoryLine& line) override {
    if (line.at() > window_.to) return;
    const ClientOperation& op = *line.operation;
    if (op.invoked < window_.from) open_from_warmup_ += line.invocation ? 1 : -1;
    if (!line.invocation && line.at() >= window_.from) meter_.add(op.returned - op.invoked);
    if (!line.invocation || !digests_jobs_) return;
    fold(jobs_, op.invoked);
    fold(jobs_, op.operation);
    fold(jobs_, op.key);
    if (std::has_single_bit(++begun_)) digests.push_back(jobs_.value());
  }

  void close_window(const Scenario& scenario, RunOutcome& outcome) const {
    const Duration length = std::min(outcome.ended, window_.to) - window_.from;
    outcome.metrics.steadiness = meter_.of_window(length, open_from_warmup_ > 0);
    doubt_window(scenario, length, outcome.metrics);
  }

  std::vector<std::uint64_t> digests;

 private:
  Period window_;
  bool digests_jobs_;
  SteadinessMeter meter_;
  std::int64_t open_from_warmup_ = 0;
  Fingerprint jobs_;
  std::uint64_t begun_ = 0;
};

bool judges_objectives(const std::string& check) {
  const CheckInfo* info = find_check(check);
  return info != nullptr && info->judges_objectives;
}

// Only the scenario's own faults can settle such a claim.
bool is_objective(const ClaimTotal& claim) {
  return claim.kind == ClaimKind::bound ||
         (claim.kind == ClaimKind::check && judges_objectives(claim.name));
}

bool has_objectives(const CellTotals& totals) {
  return std::ranges::any_of(totals.claims, is_objective) ||
         std::ranges::any_of(totals.undecided_checks, judges_objectives, &UndecidedTotal::name);
}

bool needs_larger_budget(const RunOutcome& outcome, const CellPlan& plan) {
  const BudgetSpec& given = plan.scenario.budget;
  const CellSpec& cell = plan.spec;
  const auto lacks = [&](const Note& reason) {
    return reason.code == "consistency_undecided" ||
           (reason.code == "event_budget_spent" && given.events < cell.larger_events) ||
           (reason.code == "memory_budget_spent" && given.megabytes < cell.larger_megabytes);
  };
  return outcome.verdict == Verdict::inconclusive && std::ranges::any_of(outcome.reasons, lacks);
}

bool has_refused_kept_disk(const RunOutcome& outcome) {
  const NoteValue rule{"rule", to_json(std::string(kept_disk_refused.code))};
  return std::ranges::any_of(
      outcome.reasons, [&](const Note& each) { return std::ranges::contains(each.values, rule); });
}

JudgedRun run_within_budget(const CellPlan& cell, const RunQuestion& question, RunPlace place,
                            bool is_as_written) {
  RunVariant variant{is_as_written};
  // A profile makes this choice itself.
  variant.has_empty_disks =
      cell.scenario.kept_disks && !cell.profile && StartupOdds::starts_from_nothing(place.seed);
  JudgedRun judged = run_variant(cell, question, place, variant);
  if (has_refused_kept_disk(judged.outcome)) {
    variant.has_empty_disks = true;
    judged = run_variant(cell, question, place, variant);
  }
  variant.has_larger_budget = needs_larger_budget(judged.outcome, cell);
  if (variant.has_larger_budget) judged = run_variant(cell, question, place, variant);
  return judged;
}

// Only the baseline shows which of the profile's runs a scenario cannot have. The plan is made
// before any run, so these notes travel with the rows.
void add_left_out_runs(const CellPlan& cell, RunRow& row) {
  const Baseline& baseline = cell.baseline_runs.of(cell.scenario, *cell.profile);
  const auto add = [&](const char* what, const char* code, std::string_view why) {
    if (why.empty()) return;
    row.totals.undecided_checks.push_back(
        {what, 1, {row.run, row.seed, std::string(why), {}, code}});
  };
  add("keys that are written once", "no_fresh_keys", baseline.why_no_fresh_keys);
  add("the profile's episodes", "no_episodes",
      why_no_episodes(cell.scenario, *cell.profile, cell.baseline_runs));
}

}  // namespace

JudgedRun run_variant(const CellPlan& cell, const RunQuestion& question, RunPlace place,
                      RunVariant variant) {
  const std::string replay_command = run_command(cell.spec, place.seed, variant);
  const ReplayCommandScope replay(replay_command);
  Scenario scenario = cell.scenario_of(place.seed, variant);
  if (question.workload_start) scenario.workload->start = question.workload_start;
  RunDemands demands = demands_of(scenario);
  demands.limits_search = !variant.has_larger_budget;
  if (!question.judges) demands = demands.for_measuring();
  CellRecorder recorder(scenario, question.digests_jobs);
  const bool has_window = cell.spec.warmup && !variant.is_as_written;
  const bool records = has_window || question.digests_jobs;
  RunOutcome outcome = run(scenario, demands, {.recorder = records ? &recorder : nullptr});
  if (has_window) recorder.close_window(scenario, outcome);
  RunRow row = row_of(scenario, outcome, question.metrics, place,
                      cell.profile && !variant.is_as_written, variant);
  row.jobs = std::move(recorder.digests);
  if (question.on_run) question.on_run(row);
  return {std::move(row), std::move(outcome)};
}

JudgedRun judge_seed(const CellPlan& cell, const RunQuestion& question, RunPlace place) {
  JudgedRun judged = run_within_budget(cell, question, place, /*is_as_written=*/false);
  if (cell.usual_duration && question.judges) {
    const JudgedRun other = run_within_budget(cell, question, place, /*is_as_written=*/true);
    if (other.row.verdict == Verdict::violated && judged.row.verdict != Verdict::violated)
      return other;
    join_claims(judged.row.totals.claims, other.row.totals.claims);
    judged.row.count_claims();
  }
  if (!cell.profile) return judged;
  if (has_objectives(judged.row.totals)) {
    JudgedRun other = run_within_budget(cell, question, place, /*is_as_written=*/true);
    std::erase_if(judged.row.totals.undecided_checks,
                  [](const UndecidedTotal& each) { return judges_objectives(each.name); });
    if (other.row.verdict == Verdict::violated && judged.row.verdict != Verdict::violated)
      std::swap(judged, other);
    std::erase_if(other.row.totals.claims, std::not_fn(is_objective));
    join_claims(judged.row.totals.claims, other.row.totals.claims);
    judged.row.count_claims();
  }
  add_left_out_runs(cell, judged.row);
  return judged;
}

}  // namespace ballast
