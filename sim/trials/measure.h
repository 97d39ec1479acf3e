// Runs cells with seeds, for the commands that search: compare, frontier and curve. Each of them is
// a policy that asks for the next cells, and gets the same answers for any number of jobs.
//
// A run is made only once. So a search may ask again for a cell with more seeds, and a command that
// was interrupted repeats its search up to that point without running anything.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "sim/trials/row.h"
#include "sim/trials/seeds.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

struct CellOrder {
  std::uint64_t key = 0;  // Orders with the same key give the same row at the same place.
  std::function<RunRow(RunPlace)> run;
  SeedList seeds;
};

struct MeasuredCell {
  CellOrder order;
  std::vector<const RunRow*> rows = {};  // The Trials own them.
  CellTotals totals = {};
  bool is_confirmation = false;
};

// Orders the sides of a comparison. They get the same requests, so clients that wait for the
// service wait for the slowest side, unless they would miss a fault. The orders own copies of the
// arguments.
std::vector<CellOrder> orders_of(std::span<const CellPlan> sides, std::span<const Metric> metrics,
                                 const SeedList& seeds);

// Several threads may search at once.
class Trials {
 public:
  // `progress` hears of each finished run, on its thread.
  explicit Trials(
      WorkerPool& pool, std::function<void()> progress = [] {})
      : pool_(pool), progress_(std::move(progress)) {}

  WorkerPool& pool() const { return pool_; }

  // If the work is cancelled, the cells have only those first seeds that all of them have finished.
  std::vector<MeasuredCell> measure(std::vector<CellOrder> orders);

  // A search picks the cell whose seeds were lucky. So a cell that is to be the answer runs again
  // with `factor` times as many fresh seeds, and these alone judge it. The usual 20 seeds then give
  // 60, which bound the probability of a miss below 5 %. Throws Cancelled.
  MeasuredCell confirm(const MeasuredCell& candidate, std::uint64_t factor = usual_factor);
  static SeedList fresh_seeds_for(const SeedList& seeds, std::uint64_t factor = usual_factor) {
    return seeds.fresh(std::min(factor * seeds.size(), SeedList::max_size));
  }

  // The checkpoint has a line for each finished run. resume() skips a line that is damaged, or that
  // another `build` has written, and returns how many it has taken.
  std::string checkpoint(const std::string& build) const;
  std::size_t resume(std::string_view checkpoint, const std::string& build);
  std::size_t finished_runs() const { return rows_.size(); }

 private:
  static constexpr std::uint64_t usual_factor = 3;

  const RunRow& row_for(const CellOrder& order, RunPlace place);

  WorkerPool& pool_;
  std::function<void()> progress_;

  // The mutex guards all members below.
  std::mutex mutex_;
  std::map<std::uint64_t, RunRow> rows_;
  // Nested batches of the pool may have one thread more than it has jobs.
  std::uint32_t running_ = 0;
  std::condition_variable run_ended_;
};

}  // namespace ballast
