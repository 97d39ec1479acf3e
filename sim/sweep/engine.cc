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
#include "sim/trials/trials.h"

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
        total_(runs_.size(part.shard)),
        resumed_rows_(part.rows),
        part_(part),
        sink_(sink),
        next_(part.next_run),
        taken_(part.rows) {}

  void run_all() {
    unsigned jobs = options_.jobs != 0 ? options_.jobs : std::thread::hardware_concurrency();
    const std::uint64_t left = std::max<std::uint64_t>(1, total_ - part_.rows);
    jobs = std::max(1U, static_cast<unsigned>(std::min<std::uint64_t>(jobs, left)));
    working_ = jobs;
    try {
      for (unsigned i = 0; i < jobs; ++i)
        options_.abandoned->workers.emplace_back([self = shared_from_this()] { self->work(); });
      supervise();
    } catch (...) {
      stop(std::current_exception());
    }
    const std::scoped_lock lock(mutex_);
    is_over_ = true;
    if (failed_) std::rethrow_exception(failed_);
    finish();
  }

 private:
  // Workers pause when this many rows are waiting for a slow predecessor.
  static constexpr std::uint64_t max_pending = 1024;

  void work() {
    try {
      for (std::uint64_t place = 0, run = 0; take(place, run);) {
        if (std::optional<SweepRow> row = execute(run)) deliver(place, std::move(*row));
      }
    } catch (...) {
      stop(std::current_exception());
    }
    const std::scoped_lock lock(mutex_);
    --working_;
    done_.notify_all();
  }

  void stop(std::exception_ptr failed) {
    const std::scoped_lock lock(mutex_);
    failed_ = std::move(failed);
    stop_ = true;
    room_.notify_all();
  }

  // Claims the next run of this part. `place` is its row number.
  bool take(std::uint64_t& place, std::uint64_t& run) {
    std::unique_lock lock(mutex_);
    room_.wait(lock, [this] { return stop_ || taken_ - part_.rows < max_pending; });
    if (stop_ || is_interrupted() || time_is_over()) return false;
    while (next_ < runs_.size() && !runs_.belongs(next_, part_.shard)) ++next_;
    if (next_ >= runs_.size()) return false;
    run = next_++;
    place = taken_++;
    begun_[run] = wall_milliseconds();
    return true;
  }

  // The totals are small enough to check after every row.
  static bool covers_all(const SweepTotals& totals) {
    const std::vector<GoalTotal> goals = totals.goals();
    return !goals.empty() && std::all_of(goals.begin(), goals.end(),
                                         [](const GoalTotal& goal) { return !goal.is_missed(); });
  }

  bool is_interrupted() const {
    return options_.interrupted != nullptr && *options_.interrupted != 0;
  }

  bool time_is_over() const {
    return options_.time_over && wall_milliseconds() >= *options_.time_over;
  }

  // Returns nothing if the run was abandoned.
  std::optional<SweepRow> execute(std::uint64_t run) const {
    const std::uint64_t cell = runs_.cell(run);
    const std::string again =
        run_command(loaded_.plan.cells[static_cast<std::size_t>(cell)], runs_.seed(run));
    set_replay_command(again.c_str());
    const Scenario scenario = loaded_.scenario(cell, runs_.seed(run));
    const bool random_faults = loaded_.has_random_faults(cell);
    const auto once = [&]() -> std::optional<SweepRow> {
      const RunOutcome outcome = ballast::run(scenario, {.interrupted = &abandon_});
      if (abandon_ != 0 && (outcome.cut_short || outcome.verdict == Verdict::inconclusive))
        return std::nullopt;
      return sweep_row(loaded_.plan, run, cell, scenario, outcome, random_faults);
    };
    std::optional<SweepRow> row = once();
    if (row && runs_.is_repeated(run)) {
      const std::optional<SweepRow> second = once();
      row->repeated = true;
      row->diverged = second && second->csv != row->csv;
      if (!second) row.reset();
    }
    if (row && random_faults) {
      const std::string& why = loaded_.calm_runs[cell]
                                   .of(loaded_.scenarios[cell], *loaded_.profiles[cell])
                                   .why_no_fresh_keys;
      if (!why.empty()) row->undecided.push_back({"keys that are written once", 0, why});
    }
    set_replay_command(nullptr);
    return row;
  }

  // Buffers the row, then stores all rows that are next in order.
  void deliver(std::uint64_t place, SweepRow row) {
    const std::scoped_lock lock(mutex_);
    if (is_over_) return;
    begun_.erase(row.run);
    pending_.emplace(place, std::move(row));
    for (auto first = pending_.begin(); first != pending_.end() && first->first == part_.rows;
         first = pending_.erase(first)) {
      if (part_.ended == SweepEnd::at_failure || part_.ended == SweepEnd::covered) return;
      const SweepRow& ready = first->second;
      sink_.append(csv_prefix(part_.plan, ready.cell) + ready.csv);
      part_.totals.add(ready);
      part_.next_run = ready.run + 1;
      ++part_.rows;
      events_ += ready.events;
      if (part_.plan.until_covered && covers_all(part_.totals)) {
        part_.ended = SweepEnd::covered;
        stop_ = true;
      }
      if (part_.plan.fail_fast && ready.verdict == Verdict::violated) {
        part_.ended = SweepEnd::at_failure;
        stop_ = true;
      }
    }
    room_.notify_all();
  }

  // Reports progress and writes checkpoints until all workers are done, or the user interrupts.
  void supervise() {
    const std::uint64_t begun = wall_milliseconds();
    std::uint64_t save_at = begun + 1'000;
    std::unique_lock lock(mutex_);
    while (working_ > 0) {
      done_.wait_for(lock, std::chrono::milliseconds(50), [this] { return working_ == 0; });
      if (is_interrupted() || time_is_over()) {
        abandon_ = 1;
        stop_ = true;
        room_.notify_all();
      }
      if (is_interrupted()) return;
      const std::uint64_t now = wall_milliseconds();
      if (now >= save_at && working_ > 0) {
        sink_.save();
        // Spend at most 5 % of the time on checkpoints.
        const std::uint64_t after = wall_milliseconds();
        save_at = after + std::max<std::uint64_t>(1'000, 20 * (after - now));
      }
      if (options_.display != nullptr && working_ > 0)
        options_.display->update(progress(now - begun));
    }
  }

  SweepProgress progress(std::uint64_t milliseconds) const {
    std::uint64_t violated = 0;
    for (const FailureKind& kind : part_.totals.kinds) violated += kind.runs;
    SweepProgress progress{part_.rows, total_,      violated, part_.rows - resumed_rows_,
                           events_,    milliseconds};
    if (!begun_.empty()) {
      progress.oldest_seed = runs_.seed(begun_.begin()->first);
      progress.oldest_milliseconds = wall_milliseconds() - begun_.begin()->second;
    }
    return progress;
  }

  void finish() {
    if (part_.rows == total_) part_.next_run = runs_.size();
    if (part_.ended != SweepEnd::at_failure && part_.ended != SweepEnd::covered) {
      part_.ended = part_.rows == total_ ? SweepEnd::all_made
                    : is_interrupted()   ? SweepEnd::interrupted
                                         : SweepEnd::time_over;
    }
    part_.complete = part_.ended == SweepEnd::all_made || part_.ended == SweepEnd::at_failure ||
                     part_.ended == SweepEnd::covered;
    if (part_.complete) return;
    std::vector<SweepRow>& finds = options_.abandoned->finds;
    for (const auto& [place, row] : pending_) {
      if (row.verdict == Verdict::violated && part_.totals.find(row.failure) == nullptr &&
          std::ranges::count(finds, row.failure, &SweepRow::failure) == 0)
        finds.push_back(row);
    }
  }

  const LoadedPlan& loaded_;
  const EngineOptions options_;
  const SweepRuns runs_;
  const std::uint64_t total_;  // how many runs the part has
  const std::uint64_t resumed_rows_;
  volatile int abandon_ = 0;  // ends the runs under way, as a signal does; never reset

  std::mutex mutex_;              // guards the members below
  std::condition_variable room_;  // signals room in pending_, or a stop
  std::condition_variable done_;  // signals that a worker has finished
  SweepPart& part_;
  RowSink& sink_;
  std::uint64_t next_;   // the first run that take() has not examined
  std::uint64_t taken_;  // runs started
  std::uint64_t events_ = 0;
  unsigned working_ = 0;
  bool stop_ = false;
  bool is_over_ = false;                          // From then on, part_ and sink_ may be gone.
  std::map<std::uint64_t, SweepRow> pending_;     // by row number
  std::map<std::uint64_t, std::uint64_t> begun_;  // the wall_milliseconds() of the runs under way
  std::exception_ptr failed_;
};

}  // namespace

void run_sweep(const LoadedPlan& loaded, const EngineOptions& options, SweepPart& part,
               RowSink& sink) {
  if (part.complete) return;
  part.ended = SweepEnd::running;
  std::make_shared<SweepEngine>(loaded, options, part, sink)->run_all();
}

}  // namespace ballast
