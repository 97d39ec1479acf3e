#include "sim/sweep/engine.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include "sim/base/assert.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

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

  void run_all() {
    unsigned jobs = options_.jobs != 0 ? options_.jobs : std::thread::hardware_concurrency();
    const std::uint64_t rows_left = std::max<std::uint64_t>(1, total_rows_ - part_.rows);
    jobs = std::max(1U, static_cast<unsigned>(std::min<std::uint64_t>(jobs, rows_left)));
    active_workers_ = jobs;
    try {
      for (unsigned i = 0; i < jobs; ++i)
        options_.abandoned->workers.emplace_back(
            [self = shared_from_this()] { self->run_worker(); });
      supervise();
    } catch (...) {
      stop_with_error(std::current_exception());
    }
    const std::scoped_lock lock(mutex_);
    has_returned_ = true;
    if (error_) std::rethrow_exception(error_);
    finish();
  }

 private:
  // Rows are stored in order, so one slow run holds back all later ones. Workers pause when they
  // are this far ahead of it. A higher limit keeps them busy for longer, but costs memory.
  static constexpr std::uint64_t max_pending_rows = 1024;
  // The supervisor polls for an interrupt, because a signal handler cannot notify it.
  static constexpr std::chrono::milliseconds interrupt_poll_interval{50};
  // A killed sweep loses the work since its last checkpoint, but no row is stored while one is
  // written. So the gap after a checkpoint is at least a second, and at least 20 times as long as
  // the checkpoint took, which keeps their cost below 5 %.
  static constexpr std::uint64_t min_checkpoint_gap_ms = 1'000;
  static constexpr std::uint64_t checkpoint_gap_factor = 20;

  void run_worker() {
    try {
      for (std::uint64_t row_number = 0, run = 0; claim_run(row_number, run);) {
        if (std::optional<SweepRow> row = execute_run(run))
          store_in_order(row_number, std::move(*row));
      }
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
    stop_claiming_ = true;
    may_claim_.notify_all();
  }

  // Claims the next run of this shard, and its row in the shard's runs.csv. Returns false if the
  // worker should stop.
  bool claim_run(std::uint64_t& row_number, std::uint64_t& run) {
    std::unique_lock lock(mutex_);
    may_claim_.wait(
        lock, [this] { return stop_claiming_ || claimed_rows_ - part_.rows < max_pending_rows; });
    if (stop_claiming_ || is_interrupted() || time_is_over()) return false;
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

  bool is_interrupted() const {
    return options_.interrupted != nullptr && *options_.interrupted != 0;
  }

  bool time_is_over() const {
    return options_.deadline && wall_milliseconds() >= *options_.deadline;
  }

  // Returns nothing if the run was abandoned.
  std::optional<SweepRow> execute_run(std::uint64_t run) const {
    const std::uint64_t cell = runs_.cell(run);
    const std::string replay_command =
        run_command(loaded_.plan.cells[static_cast<std::size_t>(cell)], runs_.seed(run));
    set_replay_command(replay_command.c_str());
    const Scenario scenario = loaded_.scenario(cell, runs_.seed(run));
    const bool random_faults = loaded_.has_random_faults(cell);
    const auto run_once = [&]() -> std::optional<SweepRow> {
      const RunOutcome outcome = ballast::run(scenario, {.interrupted = &abandon_runs_});
      if (abandon_runs_ != 0 && (outcome.cut_short || outcome.verdict == Verdict::inconclusive))
        return std::nullopt;
      return sweep_row(loaded_.plan, run, cell, scenario, outcome, random_faults);
    };
    std::optional<SweepRow> row = run_once();
    if (row && runs_.is_repeated(run)) {
      const std::optional<SweepRow> second = run_once();
      row->repeated = true;
      row->diverged = second && second->csv != row->csv;
      if (!second) row.reset();
    }
    if (row && random_faults) {
      const std::string& why = loaded_.baseline_runs[cell]
                                   .of(loaded_.scenarios[cell], *loaded_.profiles[cell])
                                   .why_no_fresh_keys;
      if (!why.empty())
        row->undecided_checks.push_back(
            {"keys that are written once", 0, Note("no_fresh_keys", why)});
    }
    set_replay_command(nullptr);
    return row;
  }

  // Buffers the row, then stores all rows that are next in order.
  void store_in_order(std::uint64_t row_number, SweepRow row) {
    const std::scoped_lock lock(mutex_);
    if (has_returned_) return;
    start_times_.erase(row.run);
    pending_rows_.emplace(row_number, std::move(row));
    for (auto first = pending_rows_.begin();
         first != pending_rows_.end() && first->first == part_.rows;
         first = pending_rows_.erase(first)) {
      if (part_.ended == SweepEnd::at_failure || part_.ended == SweepEnd::covered) return;
      const SweepRow& ready = first->second;
      sink_.append(csv_prefix(part_.plan, ready.cell) + ready.csv);
      part_.totals.add(ready);
      part_.next_run = ready.run + 1;
      ++part_.rows;
      new_events_ += ready.events;
      if (part_.plan.until_covered && covers_all_goals(part_.totals)) {
        part_.ended = SweepEnd::covered;
        stop_claiming_ = true;
      }
      if (part_.plan.fail_fast && ready.verdict == Verdict::violated) {
        part_.ended = SweepEnd::at_failure;
        stop_claiming_ = true;
      }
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
      if (is_interrupted() || time_is_over()) {
        abandon_runs_ = 1;
        stop_claiming_ = true;
        may_claim_.notify_all();
      }
      if (is_interrupted()) return;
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

  // Notes why the sweep has ended, and rescues new failures from the rows that were never stored.
  void finish() {
    if (part_.rows == total_rows_) part_.next_run = runs_.size();
    if (part_.ended != SweepEnd::at_failure && part_.ended != SweepEnd::covered) {
      part_.ended = part_.rows == total_rows_ ? SweepEnd::all_made
                    : is_interrupted()        ? SweepEnd::interrupted
                                              : SweepEnd::time_over;
    }
    part_.complete = part_.ended == SweepEnd::all_made || part_.ended == SweepEnd::at_failure ||
                     part_.ended == SweepEnd::covered;
    if (part_.complete) return;
    std::vector<SweepRow>& uncounted_failures = options_.abandoned->uncounted_failures;
    for (const auto& [row_number, row] : pending_rows_) {
      if (row.verdict == Verdict::violated && part_.totals.find(row.failure) == nullptr &&
          std::ranges::count(uncounted_failures, row.failure, &SweepRow::failure) == 0)
        uncounted_failures.push_back(row);
    }
  }

  const LoadedPlan& loaded_;
  const EngineOptions options_;
  const RunNumbering runs_;
  const std::uint64_t total_rows_;
  const std::uint64_t resumed_rows_;
  // The runs under way poll this flag as their RunOptions::interrupted. It is never reset.
  volatile int abandon_runs_ = 0;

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
  unsigned active_workers_ = 0;
  bool stop_claiming_ = false;
  // Once run_all() has returned, part_ and sink_ may be gone, so a late worker must drop its row.
  bool has_returned_ = false;
  // Finished rows wait here, under their row numbers, until all earlier rows are stored.
  std::map<std::uint64_t, SweepRow> pending_rows_;
  // Maps each run under way to the wall_milliseconds() at which it began.
  std::map<std::uint64_t, std::uint64_t> start_times_;
  std::exception_ptr error_;
};

}  // namespace

void run_sweep(const LoadedPlan& loaded, const EngineOptions& options, SweepPart& part,
               RowSink& sink) {
  SIM_ASSERT(options.abandoned != nullptr, "the caller of a sweep owns its workers");
  if (part.complete) return;
  part.ended = SweepEnd::running;
  std::make_shared<SweepEngine>(loaded, options, part, sink)->run_all();
}

}  // namespace ballast
