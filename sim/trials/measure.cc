#include "sim/trials/measure.h"

#include <algorithm>
#include <memory>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/run/readiness.h"
#include "sim/scenario/json.h"
#include "sim/trials/judge.h"
#include "sim/trials/steady_window.h"

namespace ballast {
namespace {

bool waits_for_service(const CellPlan& cell) {
  const std::optional<Workload>& workload = cell.scenario.workload;
  return !cell.profile && workload && !workload->start && !workload->script;
}

// What the orders of one comparison share.
class Sides {
 public:
  Sides(std::span<const CellPlan> cells, std::span<const Metric> metrics)
      : cells_(cells.begin(), cells.end()), metrics_(metrics.begin(), metrics.end()) {}

  RunRow run(std::size_t side, RunPlace place) {
    RunQuestion question{metrics_, /*digests_jobs=*/cells_.size() > 1};
    if (cells_.size() > 1 && waits_for_service(cells_[side])) {
      if (const Duration start = latest_start(place.seed); !has_incident_before(Time{} + start))
        question.workload_start = start;
    }
    return judge_seed(cells_[side], question, place).row;
  }

 private:
  // Clients that wait for a slow rival would miss such a fault, or a part of it.
  bool has_incident_before(Time start) const {
    const auto is_missed = [&](const Fault& fault) {
      const bool is_steady =
          fault.every || (fault.at == Time{} && !fault.when && stands_for_good(fault));
      return !is_steady && !fault.after && fault.at < start;
    };
    return std::ranges::any_of(cells_, [&](const CellPlan& each) {
      return std::ranges::any_of(each.scenario.faults, is_missed);
    });
  }

  Duration latest_start(std::uint64_t seed) {
    const std::scoped_lock lock(mutex_);
    if (starts_.contains(seed)) return starts_.at(seed);
    Duration latest;
    for (const CellPlan& each : cells_) {
      if (waits_for_service(each))
        latest = std::max(latest, start_of_workload(each.scenario_of(seed)));
    }
    return starts_[seed] = latest;
  }

  const std::vector<CellPlan> cells_;
  const std::vector<Metric> metrics_;
  std::mutex mutex_;
  std::map<std::uint64_t, Duration> starts_;
};

std::string checksum(std::string_view line, const std::string& build) {
  return to_hex(digest(build + std::string(line)));
}

}  // namespace

std::vector<CellOrder> orders_of(std::span<const CellPlan> sides, std::span<const Metric> metrics,
                                 const SeedList& seeds) {
  std::string identity;
  for (const CellPlan& each : sides) identity += each.spec.digest + to_text(each.spec.length);
  for (const Metric& each : metrics) identity += each.name;
  const std::uint64_t key = digest(identity);
  const auto shared = std::make_shared<Sides>(sides, metrics);
  std::vector<CellOrder> orders;
  for (std::size_t i = 0; i < sides.size(); ++i) {
    orders.push_back(
        {key + i, [shared, i](RunPlace place) { return shared->run(i, place); }, seeds});
  }
  return orders;
}

const RunRow& Trials::row_for(const CellOrder& order, RunPlace place) {
  const std::uint64_t key =
      digest(std::vector<std::uint64_t>{order.key, place.seed, place.index_of_seed});
  std::unique_lock lock(mutex_);
  if (const auto known = rows_.find(key); known != rows_.end()) return known->second;
  run_ended_.wait(lock, [&] { return running_ < pool_.jobs(); });
  ++running_;
  lock.unlock();
  const auto end_run = [&] {
    lock.lock();
    --running_;
    run_ended_.notify_one();
  };
  try {
    RunRow row = order.run(place);
    progress_();
    end_run();
    return rows_.emplace(key, std::move(row)).first->second;
  } catch (...) {
    if (!lock.owns_lock()) end_run();
    throw;
  }
}

std::vector<MeasuredCell> Trials::measure(std::vector<CellOrder> orders) {
  std::vector<MeasuredCell> cells;
  std::uint64_t seeds = 0;
  for (CellOrder& each : orders) {
    seeds = std::max(seeds, each.seeds.size());
    cells.push_back({std::move(each)});
  }
  // The runs come seed by seed, so that a cancelled batch has covered the cells evenly.
  const std::size_t count = cells.size();
  std::vector<const RunRow*> rows(seeds * count);
  std::vector<char> is_done(rows.size());
  try {
    pool_.run_all(rows.size(), [&](std::size_t i) {
      const CellOrder& order = cells[i % count].order;
      const std::uint64_t index = i / count;
      if (index < order.seeds.size()) rows[i] = &row_for(order, {order.seeds[index], index, index});
      is_done[i] = 1;
    });
  } catch (const Cancelled&) {
    const auto done = static_cast<std::size_t>(std::ranges::find(is_done, 0) - is_done.begin());
    rows.resize(done / count * count);
  }
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i] == nullptr) continue;
    cells[i % count].rows.push_back(rows[i]);
    cells[i % count].totals.add(rows[i]->totals);
  }
  return cells;
}

MeasuredCell Trials::confirm(const MeasuredCell& candidate, std::uint64_t factor) {
  CellOrder order = candidate.order;
  order.seeds = fresh_seeds_for(order.seeds, factor);
  MeasuredCell fresh = std::move(measure({std::move(order)}).front());
  throw_if_cancelled();
  fresh.is_confirmation = true;
  return fresh;
}

std::string Trials::checkpoint(const std::string& build) const {
  std::string text;
  for (const auto& [key, row] : rows_) {
    const std::string line = std::to_string(key) + " " + utf8(to_json(row));
    text += checksum(line, build) + " " + line + "\n";
  }
  return text;
}

std::size_t Trials::resume(std::string_view checkpoint, const std::string& build) {
  while (!checkpoint.empty()) {
    std::string_view line = take_line(checkpoint);
    if (const std::string_view sum = take_until(line, ' '); sum != checksum(line, build)) continue;
    const std::optional<std::uint64_t> key = parse_seed(take_until(line, ' '));
    Problems problems;
    Reader reader(problems, "run");
    const std::optional<Value> value = parse_json(line, "", problems);
    if (RunRow row; key && value && read(*value, row, reader)) rows_.emplace(*key, std::move(row));
  }
  return rows_.size();
}

}  // namespace ballast
