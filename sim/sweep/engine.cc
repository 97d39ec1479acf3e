#include "sim/sweep/engine.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"
#include "sim/nemesis/random_faults.h"
#include "sim/scenario/programs.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// A finished row that waits for earlier ones. Its histograms have thousands of buckets, nearly all
// of them empty, and make a row of Raft take about 50 KB. So it keeps only the used ones.
class PendingRow {
 public:
  explicit PendingRow(SweepRow row) : row_(std::move(row)) {
    for (Histogram* each : histograms()) packed_.push_back(std::exchange(*each, {}).state());
  }

  const SweepRow& without_histograms() const { return row_; }

  SweepRow unpack() && {
    for (std::size_t i = 0; i < packed_.size(); ++i)
      *histograms()[i] = Histogram::from(packed_[i]).value();
    return std::move(row_);
  }

 private:
  std::vector<Histogram*> histograms() {
    std::vector<Histogram*> all{&row_.metrics.requests.answered, &row_.failovers};
    for (SelectedTotals& each : row_.metrics.selected) all.push_back(&each.requests.answered);
    return all;
  }

  SweepRow row_;
  std::vector<std::vector<std::uint64_t>> packed_;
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

bool has_objectives(const SweepRow& row) {
  return std::ranges::any_of(row.claims, is_objective) ||
         std::ranges::any_of(row.undecided_checks, judges_objectives, &CheckTally::property);
}

bool needs_larger_budget(const RunOutcome& outcome, const BudgetSpec& given,
                         const SweepCell& cell) {
  const auto lacks = [&](const Note& reason) {
    return reason.code == "consistency_undecided" ||
           (reason.code == "event_budget_spent" && given.events < cell.larger_events) ||
           (reason.code == "memory_budget_spent" && given.megabytes < cell.larger_megabytes);
  };
  return outcome.verdict == Verdict::inconclusive && std::ranges::any_of(outcome.reasons, lacks);
}

// The workers share the ownership of the engine, because an abandoned one outlives run_sweep().
class SweepEngine : public std::enable_shared_from_this<SweepEngine> {
 public:
  SweepEngine(const LoadedPlan& loaded, const EngineOptions& options, SweepPart& part,
              RowSink& sink)
      : loaded_(loaded),
        options_(options),
        runs_(loaded.runs()),
        total_rows_(runs_.size(part.shard)),
        resumed_rows_(part.rows),
        part_(part),
        sink_(sink),
        next_run_(part.next_run),
        claimed_rows_(part.rows) {}

  std::vector<SweepRow> run_all(WorkerPool& pool) {
    end_if_stop_condition_holds();  // An interrupt may have come after the last run.
    const std::uint64_t workers =
        std::clamp<std::uint64_t>(total_rows_ - part_.rows, 1, pool.jobs());
    max_pending_rows_ = workers * pending_rows_per_worker;
    active_workers_ = workers;
    try {
      for (std::uint64_t i = 0; i < workers; ++i)
        pool.start_worker([self = shared_from_this()] { self->run_worker(); });
      supervise();
    } catch (...) {
      stop_with_error(std::current_exception());
    }
    const std::scoped_lock lock(mutex_);
    has_returned_ = true;
    if (error_) std::rethrow_exception(error_);
    note_end();
    return part_.complete ? std::vector<SweepRow>{} : uncounted_failures();
  }

 private:
  // Rows are stored in order, so one slow run holds back all later ones, and the workers must pause
  // before those fill the memory. The limit grows with their number. So on a machine of any size, a
  // worker pauses only behind a run that takes this many times as long as the average one; the
  // longest of 1,500 default runs of Raft takes 52 times as long.
  static constexpr std::uint64_t pending_rows_per_worker = 4096;
  // The supervisor polls for an interrupt, because a signal handler cannot notify it.
  static constexpr std::chrono::milliseconds interrupt_poll_interval{50};
  // A killed sweep loses the work since its last checkpoint, but no row is stored while one is
  // written. So the gap after a checkpoint is at least a second, and at least 20 times as long as
  // the checkpoint took, which keeps their cost below 5 %.
  static constexpr std::uint64_t min_checkpoint_gap_ms = 1'000;
  static constexpr std::uint64_t checkpoint_gap_factor = 20;

  void run_worker() {
    try {
      const CancelScope scope([this] { return abandons_runs_.load(); });
      for (std::uint64_t row_number = 0, run = 0; claim_run(row_number, run);)
        store_in_order(row_number, PendingRow(execute_run(run)));
    } catch (const Cancelled&) {
      set_replay_command(nullptr);
    } catch (...) {
      set_replay_command(nullptr);
      stop_with_error(std::current_exception());
    }
    const std::scoped_lock lock(mutex_);
    --active_workers_;
    worker_finished_.notify_all();
  }

  void stop_with_error(std::exception_ptr error) {
    const std::scoped_lock lock(mutex_);
    error_ = std::move(error);
    abandon_runs();
  }

  void abandon_runs() {
    abandons_runs_ = true;
    stop_claiming_ = true;
    may_claim_.notify_all();
  }

  // Claims the next run of this shard, and its row in the shard's runs.csv. Returns false if the
  // worker should stop.
  bool claim_run(std::uint64_t& row_number, std::uint64_t& run) {
    std::unique_lock lock(mutex_);
    may_claim_.wait(
        lock, [this] { return stop_claiming_ || claimed_rows_ - part_.rows < max_pending_rows_; });
    if (stop_claiming_ || time_is_over()) return false;
    while (next_run_ < runs_.size() && !runs_.belongs(next_run_, part_.shard)) ++next_run_;
    if (next_run_ >= runs_.size()) return false;
    run = next_run_++;
    row_number = claimed_rows_++;
    start_times_[run] = wall_milliseconds();
    return true;
  }

  // The totals are small enough to check after every row.
  static bool covers_all_goals(const SweepTotals& totals) {
    const std::vector<GoalTotal> goals = totals.goals();
    return !goals.empty() && std::all_of(goals.begin(), goals.end(),
                                         [](const GoalTotal& goal) { return !goal.is_missed(); });
  }

  bool has_met_stop_condition() const {
    return part_.ended == SweepEnd::at_failure || part_.ended == SweepEnd::covered;
  }

  // Whether a violation with this code ends the sweep. A malformed answer is a mistake that no
  // further seed explains. Shards go on, because `merge` needs all their runs.
  bool ends_sweep(std::string_view code) const {
    return part_.plan.fail_fast || (part_.shard.count == 1 && programs().is_malformed_answer(code));
  }

  void end_if_stop_condition_holds() {
    if (part_.plan.until_covered && covers_all_goals(part_.totals)) part_.ended = SweepEnd::covered;
    const auto ends = [&](const FailureKind& kind) { return ends_sweep(kind.first.code); };
    if (std::ranges::any_of(part_.totals.kinds, ends)) part_.ended = SweepEnd::at_failure;
    if (has_met_stop_condition()) abandon_runs();
  }

  bool time_is_over() const {
    return options_.deadline && wall_milliseconds() >= *options_.deadline;
  }

  // A run that spends a budget is made once more, with a larger one.
  SweepRow judge_run(std::uint64_t run, RunVariant variant) const {
    const std::uint64_t cell = runs_.cell(run);
    const SweepCell& planned = loaded_.plan.cells[static_cast<std::size_t>(cell)];
    const std::string replay_command = run_command(planned, runs_.seed(run), variant);
    set_replay_command(replay_command.c_str());
    const Scenario scenario = loaded_.scenario(cell, runs_.seed(run), variant);
    RunDemands demands = demands_of(scenario);
    demands.limits_search = !variant.has_larger_budget;
    const auto row_of = [&](const RunOutcome& outcome) {
      return sweep_row(loaded_.plan, run, cell, scenario, outcome,
                       loaded_.has_random_faults(cell) && !variant.is_as_written, variant);
    };
    const RunOutcome outcome = ballast::run(scenario, demands);
    if (!variant.has_larger_budget && needs_larger_budget(outcome, scenario.budget, planned))
      return judge_run(run, {variant.is_as_written, /*has_larger_budget=*/true});
    SweepRow row = row_of(outcome);
    if (runs_.is_repeated(run) && !variant.is_as_written) {
      row.repeated = true;
      row.diverged = row_of(ballast::run(scenario, demands)).csv != row.csv;
    }
    set_replay_command(nullptr);
    return row;
  }

  SweepRow execute_run(std::uint64_t run) const {
    SweepRow row = judge_run(run, {});
    const std::uint64_t cell = runs_.cell(run);
    if (!loaded_.has_random_faults(cell)) return row;
    if (has_objectives(row)) {
      // A seed has one row. That is the run with random faults, unless only the other is violated.
      SweepRow other = judge_run(run, {.is_as_written = true});
      std::erase_if(row.undecided_checks,
                    [](const CheckTally& each) { return judges_objectives(each.property); });
      if (other.verdict == Verdict::violated && row.verdict != Verdict::violated)
        std::swap(row, other);
      std::erase_if(other.claims, std::not_fn(is_objective));
      join_claims(row.claims, other.claims);
    }
    add_left_out_runs(cell, row);
    return row;
  }

  // Only the baseline shows which of the profile's runs a scenario cannot have. The plan is made
  // before any run, so these notes travel with the rows.
  void add_left_out_runs(std::uint64_t cell, SweepRow& row) const {
    const Scenario& scenario = loaded_.scenarios[cell];
    const Profile& profile = *loaded_.profiles[cell];
    const Baseline& baseline = loaded_.baseline_runs[cell].of(scenario, profile);
    const auto add = [&](const char* what, NoteCode code, std::string_view why) {
      if (!why.empty()) row.undecided_checks.push_back({what, 0, Note(code, std::string(why))});
    };
    add("keys that are written once", "no_fresh_keys", baseline.why_no_fresh_keys);
    add("the profile's episodes", "no_episodes", why_no_episodes(scenario, profile, baseline));
  }

  // Buffers the row, then stores all rows that are next in order.
  void store_in_order(std::uint64_t row_number, PendingRow row) {
    const std::scoped_lock lock(mutex_);
    if (has_returned_) return;
    start_times_.erase(row.without_histograms().run);
    // The sweep will end at this row at the latest, and all earlier runs are claimed.
    if (row.without_histograms().verdict == Verdict::violated &&
        ends_sweep(row.without_histograms().code))
      stop_claiming_ = true;
    pending_rows_.emplace(row_number, std::move(row));
    while (!has_met_stop_condition() && pending_rows_.contains(part_.rows)) {
      const SweepRow ready = std::move(pending_rows_.extract(part_.rows).mapped()).unpack();
      sink_.append(csv_prefix(part_.plan, ready.cell) + ready.csv);
      part_.totals.add(ready);
      part_.next_run = ready.run + 1;
      ++part_.rows;
      new_events_ += ready.events;
      end_if_stop_condition_holds();
    }
    may_claim_.notify_all();
  }

  // Reports progress and writes checkpoints until all workers are done, or the user interrupts.
  void supervise() {
    const std::uint64_t begun = wall_milliseconds();
    std::uint64_t next_checkpoint = begun + min_checkpoint_gap_ms;
    std::unique_lock lock(mutex_);
    while (active_workers_ > 0) {
      worker_finished_.wait_for(lock, interrupt_poll_interval,
                                [this] { return active_workers_ == 0; });
      if (is_cancelled()) return abandon_runs();
      if (time_is_over()) abandon_runs();
      const std::uint64_t now = wall_milliseconds();
      if (now >= next_checkpoint && active_workers_ > 0) {
        sink_.save();
        const std::uint64_t saved_at = wall_milliseconds();
        next_checkpoint =
            saved_at + std::max(min_checkpoint_gap_ms, checkpoint_gap_factor * (saved_at - now));
      }
      if (options_.display != nullptr && active_workers_ > 0)
        options_.display->update(progress(now - begun));
    }
  }

  SweepProgress progress(std::uint64_t milliseconds) const {
    std::uint64_t violated = 0;
    for (const FailureKind& kind : part_.totals.kinds) violated += kind.runs;
    SweepProgress progress{.runs = part_.rows,
                           .planned_runs = total_rows_,
                           .violated = violated,
                           .new_runs = part_.rows - resumed_rows_,
                           .events = new_events_,
                           .milliseconds = milliseconds};
    if (!start_times_.empty()) {
      progress.oldest_run_seed = runs_.seed(start_times_.begin()->first);
      progress.oldest_run_age_ms = wall_milliseconds() - start_times_.begin()->second;
    }
    return progress;
  }

  // Notes why the sweep has ended.
  void note_end() {
    if (part_.rows == total_rows_) part_.next_run = runs_.size();
    if (!has_met_stop_condition()) {
      part_.ended = part_.rows == total_rows_ ? SweepEnd::all_made
                    : is_cancelled()          ? SweepEnd::interrupted
                                              : SweepEnd::time_over;
    }
    part_.complete = part_.ended == SweepEnd::all_made || has_met_stop_condition();
  }

  // Rescues new failures from the rows that were never stored.
  std::vector<SweepRow> uncounted_failures() const {
    std::vector<SweepRow> failures;
    for (const auto& [row_number, pending] : pending_rows_) {
      const SweepRow& row = pending.without_histograms();
      if (row.verdict == Verdict::violated && part_.totals.find(row.failure) == nullptr &&
          std::ranges::count(failures, row.failure, &SweepRow::failure) == 0)
        failures.push_back(row);
    }
    return failures;
  }

  const LoadedPlan& loaded_;
  const EngineOptions options_;
  const RunNumbering runs_;
  const std::uint64_t total_rows_;
  const std::uint64_t resumed_rows_;
  // This cancels the runs under way. It is never reset.
  std::atomic<bool> abandons_runs_ = false;

  // The mutex guards all members below.
  std::mutex mutex_;
  // Wakes the workers when rows have been stored, or when they must stop.
  std::condition_variable may_claim_;
  std::condition_variable worker_finished_;
  SweepPart& part_;
  RowSink& sink_;
  std::uint64_t next_run_;
  std::uint64_t claimed_rows_;
  std::uint64_t new_events_ = 0;
  std::uint64_t max_pending_rows_ = 0;
  std::uint64_t active_workers_ = 0;
  bool stop_claiming_ = false;
  // Once run_all() has returned, part_ and sink_ may be gone, so a late worker must drop its row.
  bool has_returned_ = false;
  // Finished rows wait here, under their row numbers, until all earlier rows are stored.
  std::map<std::uint64_t, PendingRow> pending_rows_;
  // Maps each run under way to the wall_milliseconds() at which it began.
  std::map<std::uint64_t, std::uint64_t> start_times_;
  std::exception_ptr error_;
};

}  // namespace

std::vector<SweepRow> run_sweep(const LoadedPlan& loaded, const EngineOptions& options,
                                WorkerPool& pool, SweepPart& part, RowSink& sink) {
  if (part.complete) return {};
  part.ended = SweepEnd::running;
  return std::make_shared<SweepEngine>(loaded, options, part, sink)->run_all(pool);
}

}  // namespace ballast
