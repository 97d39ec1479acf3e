#include "sim/trials/baseline_runs.h"

#include <algorithm>

#include "sim/run/run.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

class FirstAnswer final : public Recorder {
 public:
  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    if (!at && line.operation->succeeded()) at = line.operation->returned;
  }
  std::optional<Time> at;
};

bool works(Scenario scenario) {
  if (!is_valid(scenario)) return false;
  const RunOutcome outcome = run(scenario);
  return outcome.violations.empty() &&
         std::ranges::all_of(outcome.operations, [](const OperationTally& each) {
           return each.ok * 2 >= each.invoked;
         });
}

// The code may have its size or its quorum built in, so three nodes must work with one of them
// down.
bool works_with_three(Scenario s) {
  const NetworkSpec& network = s.network;
  if (s.groups.size() > 1 || s.groups[0].count <= 3 || !s.groups[0].variants.empty()) return false;
  if (!network.zones.empty() || !std::holds_alternative<FullMesh>(network.topology)) return false;
  if (!network.links.empty() || !network.messages.empty()) return false;
  s.groups[0].count = 3;
  s.faults.emplace_back().action = Crash{Selector::of({NodeId{3}})};
  return works(std::move(s));
}

// The code may ignore the key, or have room for a few. These requests are too slow and too few to
// meet any other bug.
bool keeps_keys_apart(Scenario s, const Baseline& baseline) {
  Time at = baseline.first_answer;
  auto& script = s.workload->script.emplace();
  for (const Operation operation : {Operation::write, Operation::read}) {
    for (std::uint64_t i = 0; i < 70; ++i) {
      const std::uint64_t key = i < 68 ? i : i == 68 ? 1000 : 1024;
      script.push_back(
          ScriptedOperation::of(at, 1, {operation, key, static_cast<std::int64_t>(key) + 1}));
      at += baseline.latency * 3 + Duration{1};
    }
  }
  s.duration = at - Time{} + inactivity_timeout_of(s);
  return works(std::move(s));
}

Baseline measure_baseline(Scenario s, const Profile& profile) {
  constexpr std::uint64_t enough_events = 8192;
  constexpr std::uint32_t max_nodes = 9;
  Baseline baseline;
  if (!may_end_early(s) || !s.faults.empty() || s.until || s.workload->final_reads) return baseline;
  const bool is_dense = !profile.dense_share.is_zero() && !s.has_real_servers(),
             writes_once = !profile.write_once_share.is_zero();
  if (!is_dense && !writes_once && profile.event_cap_share.is_zero()) return baseline;
  s.seed = 1;
  s.expect.reset();
  s.check.liveness.reset();
  s.budget.events = std::min(s.budget.events, enough_events);
  FirstAnswer first;
  const RunOutcome outcome = run(s, {.recorder = &first, .follows_open_requests = false});
  if (!outcome.violations.empty() || !first.at) return baseline;
  const Ratio whole{static_cast<std::uint64_t>(s.duration.ns),
                    static_cast<std::uint64_t>(outcome.ended.ns) + 1};
  baseline.events = whole.of(outcome.counters.events);
  baseline.requests = whole.of(outcome.invoked);
  const std::vector<Store> stores = stores_of(s);
  if (stores.size() != 1 || stores[0].groups[0]->count > max_nodes) return baseline;
  const NodeGroup& store = *stores[0].groups[0];
  baseline.store = &store - s.groups.data();
  baseline.latency = outcome.latencies.quantile({1, 2});
  baseline.first_answer = *first.at;
  baseline.fewest_nodes = is_dense && works_with_three(s) ? 3 : store.count;
  const Workload& workload = *s.workload;
  if (!writes_once || !s.check.linearizable || s.has_pinned_clients() ||
      !workload.key_names.empty())
    return baseline;
  if (workload.operations.read == 0 || workload.operations.write + workload.operations.append == 0)
    return baseline;
  baseline.takes_fresh_keys = workload.has_fresh_keys() || keeps_keys_apart(s, baseline);
  if (!baseline.takes_fresh_keys) {
    baseline.why_no_fresh_keys =
        "even without faults, the store fails to write and read 70 keys between 0 and 1024, so "
        "the sweep keeps to workload.keys; for a single register, that is as it should be";
  }
  return baseline;
}

}  // namespace

const Baseline& BaselineRuns::of(const Scenario& scenario, const Profile& profile) const {
  const std::scoped_lock lock(shared_->mutex);
  if (!shared_->baseline) shared_->baseline = measure_baseline(scenario, profile);
  return *shared_->baseline;
}

bool may_end_early(const Scenario& s) {
  if (!s.workload || s.workload->script || s.workload->stop || s.statistics) return false;
  if (s.check.while_faults_stand()) return false;
  const Arrivals& arrivals = s.workload->arrivals;
  return !std::holds_alternative<RateCurve>(arrivals) &&
         !std::holds_alternative<Diurnal>(arrivals) && !std::holds_alternative<Replay>(arrivals);
}

}  // namespace ballast
