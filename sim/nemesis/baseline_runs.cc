#include "sim/nemesis/baseline_runs.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <vector>

#include "sim/kernel/world.h"
#include "sim/run/round_trip.h"
#include "sim/run/run.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// A baseline reads only what happens within the duration.
RunDemands baseline_demands(const Scenario& scenario) {
  RunDemands demands = demands_of(scenario);
  demands.follows_open_requests = false;
  return demands;
}

// A baseline run stops after this many events. More would refine the estimates, but delay a sweep.
constexpr std::uint64_t max_baseline_events = 8192;
// Dense runs and final reads address the nodes one by one, which suits only a small store.
constexpr std::uint32_t max_store_nodes = 9;
// No smaller group keeps a majority when it loses a node.
constexpr std::uint32_t min_fault_tolerant_nodes = 3;

// Notes when the first request succeeds, and counts the first group's writes by their kind.
class BaselineRecorder final : public Recorder {
 public:
  explicit BaselineRecorder(const Scenario& scenario) : members_(scenario.groups.front().count) {}

  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::persisted); }
  bool wants_states() const override { return false; }
  void see(const Occurrence& seen, const World& world) override {
    if (seen.what != OccurrenceKind::persisted || seen.node.value > members_) return;
    const std::uint64_t end = world.machine(seen.node).disk.written();
    for (std::uint64_t record = end - seen.records; record < end; ++record)
      ++writes_by_kind_[std::string(world.process(seen.node).write_kind(record))];
  }
  void line(const HistoryLine& line) override {
    if (!first_answer_at && line.operation->succeeded()) first_answer_at = line.operation->returned;
  }

  std::vector<std::string> rare_writes() const {
    const auto commonest =
        std::ranges::max_element(writes_by_kind_, {}, [](const auto& each) { return each.second; });
    std::vector<std::string> kinds;
    for (const auto& [kind, count] : writes_by_kind_) {
      if (kind != commonest->first) kinds.push_back(kind);
    }
    return kinds;
  }

  std::optional<Time> first_answer_at;

 private:
  std::uint32_t members_;
  std::map<std::string, std::uint64_t> writes_by_kind_;
};

// Notes whether a timer that a fault has fired makes its node send a message.
class ForcedTimerRecorder final : public Recorder {
 public:
  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::imposed) | mask_of(OccurrenceKind::fired) |
           mask_of(OccurrenceKind::sent);
  }
  bool wants_states() const override { return false; }
  void see(const Occurrence& seen, const World&) override {
    if (seen.what == OccurrenceKind::imposed && seen.sentence == FireTimer::name)
      forced_nodes_.insert(seen.node);
    if (seen.what == OccurrenceKind::fired && forced_nodes_.erase(seen.node) > 0)
      forced_steps_.insert(seen.event);
    if (seen.what == OccurrenceKind::sent && seen.peer != seen.node)
      has_sent = has_sent || forced_steps_.contains(seen.cause);
  }

  bool has_sent = false;

 private:
  std::set<NodeId> forced_nodes_;
  std::set<EventId> forced_steps_;
};

// Whether the scenario passes its checks, and at least half of each operation's requests succeed.
bool serves_clients(Scenario scenario) {
  if (!is_valid(scenario)) return false;
  const RunOutcome outcome = run(scenario, demands_of(scenario));
  return outcome.violations.empty() &&
         std::ranges::all_of(outcome.operations.by_kind, [](const auto& each) {
           return each.second.ok * 2 >= each.second.invoked;
         });
}

// The code may have its size or its quorum built in, so three nodes must work while one is down.
// Scenarios whose settings may refer to particular nodes keep their size.
bool works_with_three_nodes(Scenario scenario) {
  const NetworkSpec& network = scenario.network;
  if (scenario.groups.size() > 1 || scenario.groups[0].count <= min_fault_tolerant_nodes ||
      !scenario.groups[0].variants.empty())
    return false;
  if (!network.zones.empty() || !std::holds_alternative<FullMesh>(network.topology)) return false;
  if (!network.links.empty() || !network.messages.empty()) return false;
  scenario.groups[0].count = min_fault_tolerant_nodes;
  scenario.faults.emplace_back().action = Crash{Selector::of({NodeId{min_fault_tolerant_nodes}})};
  return serves_clients(std::move(scenario));
}

// Fires a timer of the store's first node, and looks for an election before any timeout can expire.
// The run takes half of the shortest timeout, because a node that counts ticks may round it down.
bool states_forced_election(Scenario scenario, NodeId node, DurationRange election_timeout) {
  Fault& fault = scenario.faults.emplace_back();
  fault.at += Fault::min_firing_gap;
  fault.action = FireTimer{Selector::of({node})};
  scenario.duration = election_timeout.min / 2;
  const RunOutcome outcome = run(scenario, baseline_demands(scenario));
  return outcome.activity.candidacies + outcome.activity.elections() > 0;
}

// Nodes that state no elections can show one only by their messages. This fires a follower's timer
// as soon as the store has served a request, and looks whether that node sends anything.
bool sends_on_forced_timer(Scenario scenario, const Baseline& baseline, bool may_count_ticks) {
  // This many ticks exceed the election timeout of the usual libraries.
  constexpr std::uint64_t ticks = 32;
  Fault& fault = scenario.faults.emplace_back();
  fault.at = baseline.first_answer_at;
  fault.action = FireTimer{Selector::of(Role::follower), {}, may_count_ticks ? ticks : 1};
  scenario.duration =
      fault.at - Time{} + Fault::min_firing_gap * (ticks + 1) + round_trip(scenario);
  ForcedTimerRecorder recorder;
  run(scenario, demands_of(scenario).for_measuring(), {.recorder = &recorder});
  return recorder.has_sent;
}

bool ignores_forced_elections(const Scenario& scenario, const Baseline& baseline) {
  const NodeGroup& store = scenario.groups[*baseline.store_group];
  const bool has_timeout_timers = store.abilities.has(Ability::timeout_timers);
  if (const auto timeout = store.traits().election_timeout; timeout && has_timeout_timers) {
    const NodeId first = scenario.node_groups()[*baseline.store_group].nodes.front();
    return !states_forced_election(scenario, first, *timeout);
  }
  // A role such as "follower" selects only in the first group.
  return store.count > 1 && *baseline.store_group == 0 &&
         !sends_on_forced_timer(scenario, baseline, !has_timeout_timers);
}

// The consecutive keys overflow a table of 64 entries. The two large ones collide with key 0 in
// code that takes keys modulo 1000 or 1024. `why_no_fresh_keys` quotes the count and the range.
std::vector<std::uint64_t> probe_keys() {
  constexpr std::size_t consecutive_keys = 68;
  std::vector<std::uint64_t> keys(consecutive_keys);
  std::iota(keys.begin(), keys.end(), std::uint64_t{0});
  keys.insert(keys.end(), {1000, 1024});
  return keys;
}

// The code may ignore the key, or have room for only a few. So one client writes a different value
// to each key, and then reads them all.
bool stores_keys_independently(Scenario scenario, const Baseline& baseline) {
  // The requests should not overlap, or a concurrency bug could fail the test.
  constexpr std::int64_t latencies_between_requests = 3;
  Time at = baseline.first_answer_at;
  auto& script = scenario.workload->script.emplace();
  for (const Operation operation : {Operation::write, Operation::read}) {
    for (const std::uint64_t key : probe_keys()) {
      script.push_back(
          ScriptedOperation::of(at, 1, {operation, key, static_cast<std::int64_t>(key) + 1}));
      at += baseline.median_latency * latencies_between_requests + Duration{1};
    }
  }
  scenario.duration = at - Time{} + inactivity_timeout_of(scenario);
  return serves_clients(std::move(scenario));
}

Baseline measure_baseline(Scenario scenario, const Profile& profile) {
  Baseline baseline;
  if (!may_be_shortened(scenario) || !scenario.faults.empty() || scenario.until ||
      scenario.workload->final_reads)
    return baseline;
  const bool may_draw_dense_runs =
                 !profile.dense_share.is_zero() && scenario.all_have(Ability::instant_start),
             may_write_keys_once = !profile.write_once_share.is_zero();
  if (!may_draw_dense_runs && !may_write_keys_once && profile.event_cap_share.is_zero() &&
      profile.episode_share.is_zero())
    return baseline;
  scenario.seed = 1;  // The result must not depend on which seed of a sweep asks first.
  scenario.expect.reset();
  scenario.check.drop_later_phases();
  scenario.budget.events = std::min(scenario.budget.events, max_baseline_events);
  BaselineRecorder recorder(scenario);
  const RunOutcome outcome = run(scenario, baseline_demands(scenario), {.recorder = &recorder});
  if (!outcome.violations.empty() || !recorder.first_answer_at) return baseline;
  const Ratio extrapolation{static_cast<std::uint64_t>(scenario.duration.ns),
                            static_cast<std::uint64_t>(outcome.ended.ns) + 1};
  baseline.events = extrapolation.of(outcome.counters.events);
  baseline.requests = extrapolation.of(outcome.operations.invoked);
  baseline.median_latency = outcome.metrics.requests.answered.quantile({1, 2});
  baseline.first_answer_at = *recorder.first_answer_at;
  // A command may take the whole run, and faults must not wait for its end.
  if (scenario.has_template()) baseline.first_answer_at = Time{} + scenario.workload->start;
  baseline.rare_writes = recorder.rare_writes();
  const std::vector<Store> stores = stores_of(scenario);
  if (stores.size() != 1 || stores[0].groups[0]->count > max_store_nodes) return baseline;
  const NodeGroup& store = *stores[0].groups[0];
  baseline.store_group = &store - scenario.groups.data();
  baseline.min_store_nodes = may_draw_dense_runs && works_with_three_nodes(scenario)
                                 ? min_fault_tolerant_nodes
                                 : store.count;
  baseline.ignores_forced_elections =
      may_draw_dense_runs && ignores_forced_elections(scenario, baseline);
  const Workload& workload = *scenario.workload;
  if (!may_write_keys_once || !scenario.check.linearizable || !workload.key_names.empty())
    return baseline;
  if (workload.operations.read == 0 || workload.operations.write + workload.operations.append == 0)
    return baseline;
  // A run with fresh keys has a mix of its own, which would leave the user's operations untested.
  if (std::ranges::any_of(operations_of(workload), is_custom)) return baseline;
  baseline.supports_fresh_keys =
      workload.has_fresh_keys() || stores_keys_independently(scenario, baseline);
  if (!baseline.supports_fresh_keys) {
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

const RunMix& BaselineRuns::mix(const Scenario& scenario, const Profile& profile,
                                MixEstimator estimate) const {
  const Baseline& baseline = of(scenario, profile);
  const std::scoped_lock lock(shared_->mutex);
  if (!shared_->mix) shared_->mix = estimate(scenario, profile, baseline);
  return *shared_->mix;
}

bool may_be_shortened(const Scenario& scenario) {
  if (!scenario.workload || scenario.workload->script || scenario.workload->stop ||
      scenario.statistics)
    return false;
  if (scenario.check.while_faults_stand()) return false;
  const Arrivals& arrivals = scenario.workload->arrivals;
  return !std::holds_alternative<RateCurve>(arrivals) && !std::holds_alternative<Replay>(arrivals);
}

}  // namespace ballast
