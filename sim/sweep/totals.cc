#include "sim/sweep/totals.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/result.h"
#include "sim/trials/cause.h"

namespace ballast {
namespace {

ResultRow run_columns(const SweepPlan& plan, const JudgedRun& run) {
  const auto& [row, outcome] = run;
  const CellTotals& totals = row.totals;
  const Requests& requests = totals.metrics.requests;
  const Counters& counters = outcome.counters;
  const std::optional<LeaderChange>& change = outcome.activity.leaders.longest_change();
  const std::optional<Time> leader_since = outcome.activity.leader_since();
  ResultRow all{{"seed", row.seed},
                {"verdict", name_of(row.verdict)},
                {"property", row.property},
                {"failure", row.failure},
                {"events", totals.events},
                {"sim_ns", totals.sim_ns},
                {"ok", outcome.operations.ok},
                {"fail", outcome.operations.fail},
                {"info", outcome.operations.info},
                {"open", outcome.operations.open},
                {"sent", counters.sent},
                {"dropped", totals.dropped_messages},
                {"duplicated", counters.duplicated},
                {"crashes", totals.crashes},
                {"records_lost", counters.records_lost},
                {"decisions", totals.decisions},
                {"routed", outcome.activity.routed},
                {"faults", totals.fired_fault_count},
                {"workload_ok", requests.throughput.ok},
                {"workload_ns", requests.throughput.ns},
                {"failed_share", share_cell(requests.failed, requests.count())},
                {"recovery_ns", outcome.healing.recovery_time},
                {"elected_ns", change ? change->elected : ResultCell()},
                {"followed_ns", change ? change->followed : ResultCell()},
                {"term", change ? std::uint64_t{change->term.value} : ResultCell()},
                {"leader_since_ns", leader_since ? *leader_since - Time{} : ResultCell()},
                {"fingerprint", to_hex(outcome.fingerprint)}};
  std::vector<std::string> lower_limits;
  for (std::size_t i = 0; i < plan.metrics.size(); ++i) {
    const Metric& metric = plan.metrics[i];
    const MetricValue value = row.value(plan.metrics, i);
    all.push_back({metric.key(), metric_cell(metric.unit, value.number())});
    if (value.kind == MetricValue::Kind::at_least) lower_limits.push_back(metric.key());
  }
  all.push_back({"lower_limits", joined(lower_limits, " ")});
  return all;
}

std::string cell_columns(const SweepPlan& plan, const std::string& file,
                         const std::vector<std::string>& axes) {
  if (plan.is_single_scenario()) return {};
  std::string text = csv_field(file) + ",";
  for (const std::string& each : axes) text += csv_field(each) + ",";
  return text;
}

}  // namespace

std::string run_columns_line(const SweepPlan& plan, const JudgedRun& run) {
  return csv_line(run_columns(plan, run));
}

std::string csv_header(const SweepPlan& plan) {
  return cell_columns(plan, "file", plan.axis_paths) + csv_heading(run_columns(plan, {}));
}

std::string csv_prefix(const SweepPlan& plan, std::uint64_t cell) {
  return cell_columns(plan, plan.cells[cell].file, plan.cells[cell].values);
}

bool FailureKind::is_like(const FailureKind& other) const {
  return !symptom.empty() && symptom == other.symptom &&
         (needs == other.needs || std::ranges::find_first_of(needs, other.needs) != needs.end());
}

std::string FailureKind::id_of_rest() const {
  return failure_id({.algorithms = id, .property = property, .code = to_json(needs)});
}

void SweepTotals::add(const SweepRun& run) {
  const RunRow& row = run.row;
  const std::uint64_t cell = row.run % cells.size();
  cells[cell].add(row.totals);
  repeated += run.repeated;
  if (run.diverged) note_divergence(row);
  if (row.verdict != Verdict::violated) return;
  FailureKind kind{row.failure, row.property, row.fault_kinds, 1, cell, row, {}};
  kind.known_as = row.known_as;
  add_kind(std::move(kind));
}

void SweepTotals::add_kind(FailureKind kind) {
  FailureKind* known = find(kind.id);
  if (known == nullptr) return kinds.push_back(std::move(kind));
  if (kind.first.run < known->first.run) std::swap(*known, kind);
  if (!known->symptom.empty() && !kind.symptom.empty() && !known->is_like(kind)) {
    kind.id = known->id_of_rest();  // Two shards have shrunk runs that need different faults.
    return add_kind(std::move(kind));
  }
  known->runs += kind.runs;
  std::vector<ExampleRun>& later = known->later_runs;
  if (later.size() == FailureKind::max_later_runs && later.back().run < kind.first.run) return;
  later.push_back(std::move(kind.first));
  later.append_range(kind.later_runs);
  std::ranges::stable_sort(later, {}, &ExampleRun::run);
  later.resize(std::min(later.size(), FailureKind::max_later_runs));
}

void SweepTotals::insert(FailureKind kind) {
  const auto place = std::ranges::upper_bound(
      kinds, kind.first.run, {}, [](const FailureKind& each) { return each.first.run; });
  kinds.insert(place, std::move(kind));
  index_by_id_.clear();
}

FailureKind* SweepTotals::find(const std::string& id) {
  for (std::size_t i = index_by_id_.size(); i < kinds.size(); ++i)
    index_by_id_.emplace(kinds[i].id, i);
  const auto place = index_by_id_.find(id);
  return place == index_by_id_.end() ? nullptr : &kinds[place->second];
}

void SweepTotals::add(const SweepTotals& other) {
  SIM_ASSERT(cells.size() == other.cells.size(), "the parts of a sweep have the same cells");
  for (std::size_t i = 0; i < cells.size(); ++i) cells[i].add(other.cells[i]);
  repeated += other.repeated;
  diverged += other.diverged;
  keep_earliest(first_diverged, other.first_diverged);
  for (const FailureKind& kind : other.kinds) add_kind(kind);
  std::ranges::stable_sort(kinds, {}, [](const FailureKind& kind) { return kind.first.run; });
  index_by_id_.clear();
}

void SweepTotals::note_divergence(const ExampleRun& example) {
  ++diverged;
  keep_earliest(first_diverged, example);
}

CellTotals SweepTotals::sum() const {
  CellTotals all;
  for (const CellTotals& cell : cells) all.add(cell);
  return all;
}

std::vector<GoalTotal> SweepTotals::goals() const {
  std::vector<GoalTotal> all;
  for (const CellTotals& cell : cells) add_goals(all, cell.goals);
  return all;
}

void SweepTotals::join_alike_kinds() {
  if (kinds.size() > max_recorded_kinds) return;
  index_by_id_.clear();
  for (FailureKind& kind : std::exchange(kinds, {})) {
    const auto first =
        std::ranges::find_if(kinds, [&](const auto& each) { return each.is_like(kind); });
    if (first == kinds.end()) {
      kinds.push_back(std::move(kind));
    } else {
      first->runs += kind.runs;
      first->joined_ids.push_back(kind.id);
    }
  }
}

std::string failure_folder(const FailureKind& kind) { return "failures/" + kind.id; }

}  // namespace ballast
