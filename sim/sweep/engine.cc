#include "sim/sweep/engine.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/scenario/programs.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// The workers share the ownership of the engine, because an abandoned one outlives run_sweep().
class SweepEngine : public std::enable_shared_from_this<SweepEngine> {
 public:
  SweepEngine(const LoadedPlan& loaded, const EngineOptions& options, SweepPart& part,
              SweepLog& log)
      : loaded_(loaded),
        options_(options),
        runs_(loaded.plan),
        total_rows_(runs_.size(part.shard)),
        resumed_rows_(part.rows),
        part_(part),
        log_(log),
        next_run_(part.next_run) {}

  std::vector<RunRow> run_all(WorkerPool& pool) {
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
    if (error_) std::rethrow_exception(error_);
    note_end();
    return part_.complete ? std::vector<RunRow>{} : uncounted_failures();
  }

 private:
  struct PendingRow {
    std::uint64_t begun = 0;  // This is the wall_milliseconds() at which its run began.
    std::optional<SweepRun> finished = {};
  };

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
  // A slow run holds back the count of all later ones, and the sweep seems to hang. From this age
  // on, the progress line names the run instead of estimating the time left.
  static constexpr std::uint64_t slow_run_ms = 3'000;
  // Some goals need an option that only some runs draw. After so many runs of a cell, an option
  // with a chance of 2 % has been drawn with one of 98 %.
  static constexpr std::uint64_t runs_for_options = 200;

  void run_worker() {
    try {
      const CancelScope scope([this] { return abandons_runs_.load(); });
      while (const std::optional<std::uint64_t> run = claim_run())
        store_in_order(execute_run(*run));
    } catch (const Cancelled&) {  // NOLINT(bugprone-empty-catch): the run is abandoned.
    } catch (...) {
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

  // Claims the next run of this shard. Returns nothing if the worker should stop.
  std::optional<std::uint64_t> claim_run() {
    std::unique_lock lock(mutex_);
    may_claim_.wait(lock, [this] { return stop_claiming_ || pending_.size() < max_pending_rows_; });
    if (stop_claiming_ || time_is_over()) return std::nullopt;
    while (next_run_ < runs_.size() && !runs_.belongs(next_run_, part_.shard)) ++next_run_;
    if (next_run_ >= runs_.size()) return std::nullopt;
    pending_[next_run_].begun = wall_milliseconds();
    return next_run_++;
  }

  // The totals are small enough to check after every row.
  bool covers_all_goals() const {
    const bool may_draw_options =
        part_.plan.has_random_faults() && part_.rows < runs_for_options * loaded_.cells.size();
    const std::vector<GoalTotal> goals = part_.totals.goals();
    return !goals.empty() && std::ranges::none_of(goals, [&](const GoalTotal& each) {
      return each.is_missed() || (each.count == 0 && may_draw_options);
    });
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
    if (part_.plan.until_covered && covers_all_goals()) part_.ended = SweepEnd::covered;
    const auto ends = [&](const FailureKind& kind) { return ends_sweep(kind.first.code); };
    if (std::ranges::any_of(part_.totals.kinds, ends)) part_.ended = SweepEnd::at_failure;
    if (has_met_stop_condition()) abandon_runs();
  }

  bool time_is_over() const {
    return options_.deadline && wall_milliseconds() >= *options_.deadline;
  }

  // A run that has not passed must be counted. So it and the earlier ones may outlast the deadline.
  void note_failure(std::uint64_t run) {
    const std::scoped_lock lock(mutex_);
    runs_to_count_ = std::max(runs_to_count_, run + 1);
  }

  SweepRun execute_run(std::uint64_t run) {
    const CellPlan& cell = loaded_.cell_of(run);
    const RunQuestion question{.metrics = loaded_.plan.metrics, .on_run = [&](const RunRow& row) {
                                 if (row.totals.violated + row.totals.misses() > 0)
                                   note_failure(run);
                               }};
    const RunPlace place{runs_.seed(run), run / loaded_.cells.size(), run};
    JudgedRun judged = judge_seed(cell, question, place);
    std::string csv = run_columns_line(loaded_.plan, judged);
    const bool repeats = runs_.is_repeated(run);
    const bool diverged =
        repeats && csv != run_columns_line(loaded_.plan,
                                           run_variant(cell, question, place, judged.row.variant));
    if (diverged) note_failure(run);
    return {std::move(judged.row), std::move(csv), repeats, diverged};
  }

  // Buffers the row, then stores all rows that are next in order.
  void store_in_order(SweepRun run) {
    const std::scoped_lock lock(mutex_);
    // Once run_all() has returned, part_ and log_ may be gone, so a late worker must drop its row.
    if (abandons_runs_) return;
    // The sweep will end at this row at the latest, and all earlier runs are claimed.
    if (run.row.verdict == Verdict::violated && ends_sweep(run.row.code)) stop_claiming_ = true;
    pending_.at(run.row.run).finished = std::move(run);
    while (!has_met_stop_condition() && !pending_.empty() && pending_.begin()->second.finished) {
      // If the log throws, the emptied row stays, and holds back all later ones.
      const SweepRun ready = *std::exchange(pending_.begin()->second.finished, std::nullopt);
      log_.append(csv_prefix(part_.plan, runs_.cell(ready.row.run)) + ready.csv);
      pending_.erase(ready.row.run);
      part_.totals.add(ready);
      part_.next_run = ready.row.run + 1;
      ++part_.rows;
      new_events_ += ready.row.totals.events;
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
      if (time_is_over() && part_.next_run >= runs_to_count_) abandon_runs();
      if (active_workers_ == 0) return;
      const std::uint64_t now = wall_milliseconds();
      if (now >= next_checkpoint) {
        log_.save();
        const std::uint64_t saved_at = wall_milliseconds();
        next_checkpoint =
            saved_at + std::max(min_checkpoint_gap_ms, checkpoint_gap_factor * (saved_at - now));
      }
      if (options_.progress != nullptr && options_.progress->is_due(now - begun))
        options_.progress->show(progress_text(now - begun));
    }
  }

  // The pace covers this process only, and the counts include the runs before a resume.
  std::string progress_text(std::uint64_t milliseconds) const {
    std::uint64_t violated = 0;
    for (const FailureKind& kind : part_.totals.kinds) violated += kind.runs;
    const std::uint64_t new_runs = part_.rows - resumed_rows_;
    const std::uint64_t per_minute = new_runs * 60'000 / milliseconds;
    const std::string pace =
        per_minute < 600 ? with_commas(per_minute) + "/min" : with_commas(per_minute / 60) + "/s";
    std::string text =
        formatted("{} of {} runs, {}, {} events/s, {} violated", with_commas(part_.rows),
                  with_commas(total_rows_), pace, with_commas(new_events_ * 1000 / milliseconds),
                  with_commas(violated));
    const std::uint64_t now = wall_milliseconds();
    const auto oldest =
        std::ranges::find_if(pending_, [](const auto& each) { return !each.second.finished; });
    const auto activity_of = [](const CellPlan& cell) { return cell.baseline_runs.activity(); };
    const auto in_trial = std::ranges::find_if(loaded_.cells, activity_of);
    if (const char* trial = in_trial == loaded_.cells.end() ? nullptr : activity_of(*in_trial)) {
      text += formatted("; {}", trial);
    } else if (oldest != pending_.end() && now - oldest->second.begun >= slow_run_ms) {
      text += formatted("; seed {} has run for {} s", runs_.seed(oldest->first),
                        with_commas((now - oldest->second.begun) / 1000));
    } else if (new_runs > 0) {
      // The sweep ends after its last run or at the deadline, whichever comes first.
      std::uint64_t left = (total_rows_ - part_.rows) * milliseconds / new_runs;
      if (options_.deadline) left = std::min(left, std::max(*options_.deadline, now) - now);
      text += formatted(", {} s left", with_commas(left / 1000));
    }
    return text;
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
  std::vector<RunRow> uncounted_failures() const {
    std::vector<RunRow> failures;
    for (const auto& [run, pending] : pending_) {
      if (!pending.finished) continue;
      const RunRow& row = pending.finished->row;
      if (row.verdict == Verdict::violated && part_.totals.find(row.failure) == nullptr &&
          std::ranges::count(failures, row.failure, &RunRow::failure) == 0)
        failures.push_back(row);
    }
    return failures;
  }

  const LoadedPlan& loaded_;
  const EngineOptions options_;
  const RunNumbering runs_;
  const std::uint64_t total_rows_;
  const std::uint64_t resumed_rows_;
  // This cancels the runs under way. It is never reset, and is set if a worker outlives run_all().
  std::atomic<bool> abandons_runs_ = false;

  // The mutex guards all members below.
  std::mutex mutex_;
  // Wakes the workers when rows have been stored, or when they must stop.
  std::condition_variable may_claim_;
  std::condition_variable worker_finished_;
  SweepPart& part_;
  SweepLog& log_;
  std::uint64_t next_run_;
  std::uint64_t runs_to_count_ = 0;  // See note_failure().
  std::uint64_t new_events_ = 0;
  std::uint64_t max_pending_rows_ = 0;
  std::uint64_t active_workers_ = 0;
  bool stop_claiming_ = false;
  // Each claimed run waits here, under its number, until it and all earlier ones are stored.
  std::map<std::uint64_t, PendingRow> pending_;
  std::exception_ptr error_;
};

}  // namespace

std::vector<RunRow> run_sweep(const LoadedPlan& loaded, const EngineOptions& options,
                              WorkerPool& pool, SweepPart& part, SweepLog& log) {
  if (part.complete) return {};
  part.ended = SweepEnd::running;
  return std::make_shared<SweepEngine>(loaded, options, part, log)->run_all(pool);
}

}  // namespace ballast
