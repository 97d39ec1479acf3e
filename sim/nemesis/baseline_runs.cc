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
#include "sim/scenario/programs.h"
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
// Forced elections and final reads address the nodes one by one, which suits only a small store.
constexpr std::uint32_t max_store_nodes = 9;
// No smaller group keeps a majority when it loses a node.
constexpr std::uint32_t min_fault_tolerant_nodes = 3;

// Returns a pattern for the files that differ from this one only by their numbers: "wal/0001f.log"
// becomes "wal/*.log".
std::string kind_of_file(std::string_view path) {
  std::string pattern;
  while (!path.empty()) {
    const std::string_view word = path.substr(0, path.find_first_of("/.-_"));
    const bool has_digit = word.find_first_of("0123456789") != std::string_view::npos;
    pattern.append(has_digit ? "*" : word).append(path.substr(word.size(), 1));
    path.remove_prefix(std::min(word.size() + 1, path.size()));
  }
  return pattern;
}

// Notes when the first request succeeds, which nodes keep files, and what the first group writes
// and sends.
class BaselineRecorder final : public Recorder {
 public:
  explicit BaselineRecorder(const Scenario& scenario) : members_(scenario.groups.front().count) {}

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::persisted) | mask_of(OccurrenceKind::sent);
  }
  bool wants_states() const override { return false; }
  void see(const Occurrence& seen, const World& world) override {
    if (world.process(seen.node).keeps_files()) nodes_with_files.insert(seen.node);
    if (seen.node.value > members_) return;
    if (seen.what == OccurrenceKind::sent && seen.peer != seen.node && seen.peer.value <= members_)
      message_kinds.emplace(world.pools()[seen.payload].message_name(seen.payload.slot));
    if (seen.what != OccurrenceKind::persisted) return;
    const std::uint64_t end = world.machine(seen.node).disk.written();
    const std::string_view last_record = world.process(seen.node).record_name(end - 1);
    record_kinds.emplace(last_record);
    const std::string_view file = world.process(seen.node).written_file(end - 1);
    if (first_answer_at)
      steady_record_kinds.insert(file.empty() ? std::string(last_record) : kind_of_file(file));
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
  std::set<NodeId> nodes_with_files;
  std::set<std::string> record_kinds, steady_record_kinds, message_kinds;

 private:
  std::uint32_t members_;
  std::map<std::string, std::uint64_t> writes_by_kind_;
};

// Notes the first success of all, and the first of a request that began after a restart.
class RecoveryRecorder final : public Recorder {
 public:
  explicit RecoveryRecorder(Time restart) : restart_(restart) {}

  OccurrenceMask wants() const override { return {}; }
  bool wants_states() const override { return false; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    const ClientOperation& operation = *line.operation;
    if (!operation.succeeded()) return;
    std::optional<Time>& first = operation.invoked > restart_ ? recovered_at : first_answer_at;
    if (!first) first = operation.returned;
  }

  std::optional<Time> first_answer_at, recovered_at;

 private:
  Time restart_;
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
  return outcome.violations.empty() && outcome.operations.invoked > 0 &&
         std::ranges::all_of(outcome.operations.by_kind, [](const auto& each) {
           return each.second.ok * 2 >= each.second.invoked;
         });
}

// Whether some setting may refer to particular nodes. Such a scenario keeps its size.
bool may_name_nodes(const Scenario& scenario) {
  const NetworkSpec& network = scenario.network;
  return !network.zones.empty() || !std::holds_alternative<FullMesh>(network.topology) ||
         !network.links.empty() || !network.messages.empty() ||
         std::ranges::any_of(scenario.groups,
                             [](const NodeGroup& each) { return !each.variants.empty(); });
}

// The code may have its size or its quorum built in, so three nodes must work while one is down.
bool works_with_three_nodes(Scenario scenario) {
  if (scenario.groups.size() > 1 || scenario.groups[0].count <= min_fault_tolerant_nodes ||
      may_name_nodes(scenario))
    return false;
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

// Returns the indexes of the groups that have one of these nodes, and are not spared.
std::vector<std::size_t> groups_of(const std::set<NodeId>& nodes, const Scenario& scenario) {
  std::vector<std::size_t> found;
  const std::vector<Group> groups = scenario.node_groups();
  for (std::size_t i = 0; i < scenario.groups.size(); ++i) {
    if (!scenario.groups[i].is_spared &&
        std::ranges::any_of(groups[i].nodes, [&](NodeId node) { return nodes.contains(node); }))
      found.push_back(i);
  }
  return found;
}

// Kills all nodes with files once they have served for a while. Returns nothing unless requests
// succeed both before and after that.
std::optional<RestartTimes> measure_restart(Scenario scenario, const Baseline& baseline) {
  std::vector<NodeId> nodes;
  for (const std::size_t group : baseline.groups_with_files)
    std::ranges::copy(scenario.node_groups()[group].nodes, std::back_inserter(nodes));
  Fault& kill = scenario.faults.emplace_back();
  // Another number of nodes may need another election for its first answer.
  kill.at = baseline.first_answer_at + inactivity_timeout_of(scenario);
  kill.lasts = Fault::min_firing_gap;
  kill.action = Crash{.nodes = Selector::of(nodes), .refuse = true};
  scenario.duration += kill.at - Time{};
  scenario.budget.events = max_baseline_events * 2;
  if (!is_valid(scenario)) return std::nullopt;
  RecoveryRecorder recorder(kill.at);
  const RunOutcome outcome =
      run(scenario, baseline_demands(scenario).for_measuring(), {.recorder = &recorder});
  if (!recorder.first_answer_at || !recorder.recovered_at) return std::nullopt;
  return RestartTimes{*recorder.first_answer_at, outcome.metrics.requests.answered.quantile({1, 2}),
                      *recorder.recovered_at - kill.at};
}

// An event may fail to come just because the node that would state it is gone. And a profile that
// never takes a majority down says that the data may rest on the replicas alone.
bool may_run_alone(const Scenario& scenario, const Profile& profile, const NodeGroup& store) {
  if (scenario.has_template() || scenario.has_pinned_clients() || may_name_nodes(scenario) ||
      std::ranges::any_of(scenario.check.events, is_eventually))
    return false;
  return store.count == 1 ||
         (!profile.all_down.is_zero() && !scenario.is_pinned("nodes." + store.name + ".count") &&
          programs().may_shrink(scenario, store));
}

// A single client reads all keys after a restart before it overwrites any.
Scenario alone(Scenario scenario, const Baseline& baseline) {
  scenario.groups[*baseline.store_group].count = 1;
  if (!scenario.is_pinned("workload.clients")) scenario.workload->clients = 1;
  return scenario;
}

// The result must not depend on which seed of a sweep asks first. Neither may a cut or a budget
// change the faults that a seed draws.
Scenario for_trial_run(Scenario scenario, std::optional<KeptDisks> kept_disks) {
  start_clients_at_once(scenario);
  scenario.kept_disks = std::move(kept_disks);
  scenario.seed = 1;
  scenario.faults.clear();
  scenario.expect.reset();
  scenario.check.drop_later_phases();
  scenario.until.reset();
  if (scenario.workload) scenario.workload->measure_from.reset();
  scenario.budget.events = max_baseline_events;
  scenario.budget.megabytes = std::max(scenario.budget.megabytes, BudgetSpec{}.megabytes);
  scenario.budget.work.reset();
  return scenario;
}

bool has_served(const Scenario& scenario, const RunOutcome& outcome) {
  return outcome.violations.empty() &&
         !std::ranges::contains(outcome.reasons, "wrong_setting", &Note::code) &&
         (!scenario.workload || outcome.operations.ok > 0);
}

// If the nodes do not recover, the runs of restarts will show why. Their first start stands in.
RestartBaseline measure_restarts(const Scenario& original, const Profile& profile,
                                 const Baseline& baseline) {
  const Scenario scenario = for_trial_run(original, baseline.kept_disks);
  const RestartTimes of_first_start{baseline.first_answer_at, baseline.median_latency,
                                    baseline.first_answer_at - Time{}};
  RestartBaseline restarts{measure_restart(scenario, baseline).value_or(of_first_start), {}};
  if (baseline.store_group &&
      may_run_alone(scenario, profile, scenario.groups[*baseline.store_group]))
    restarts.times_alone = measure_restart(alone(scenario, baseline), baseline);
  return restarts;
}

using Activity = std::atomic<const char*>;

Baseline measure_baseline(const Scenario& original, const Profile& profile, Activity& activity) {
  Baseline baseline;
  activity = "trying a restart of the servers";
  const bool may_draw_busy_runs =
                 !profile.dense_share.is_zero() && original.all_have(Ability::instant_start),
             may_write_keys_once = !profile.write_once_share.is_zero();
  const bool needs_figures = may_draw_busy_runs || may_write_keys_once ||
                             !profile.event_cap_share.is_zero() ||
                             !profile.episode_share.is_zero() || !profile.restart_share.is_zero();
  if (!may_be_shortened(original) || !original.faults.empty() || original.workload->final_reads ||
      !needs_figures) {
    baseline.kept_disks = tested_kept_disks(original);
    return baseline;
  }
  Scenario scenario = for_trial_run(original, programs().disks_worth_keeping(original));
  activity = "a trial run without faults";
  BaselineRecorder recorder(scenario);
  RunOutcome outcome = run(scenario, baseline_demands(scenario), {.recorder = &recorder});
  if (scenario.kept_disks && !has_served(scenario, outcome)) {
    scenario.kept_disks.reset();
    recorder = BaselineRecorder(scenario);
    outcome = run(scenario, baseline_demands(scenario), {.recorder = &recorder});
  }
  baseline.kept_disks = scenario.kept_disks;
  if (!outcome.violations.empty() || !recorder.first_answer_at) return baseline;
  const Ratio extrapolation{static_cast<std::uint64_t>(scenario.duration.ns),
                            static_cast<std::uint64_t>(outcome.ended.ns) + 1};
  baseline.events = extrapolation.of(outcome.counters.events);
  baseline.requests = extrapolation.of(outcome.operations.invoked);
  baseline.median_latency = outcome.metrics.requests.answered.quantile({1, 2});
  baseline.first_answer_at = *recorder.first_answer_at;
  // A command may take the whole run, and faults must not wait for its end.
  if (scenario.has_template())
    baseline.first_answer_at = Time{} + scenario.workload->earliest_start();
  baseline.rare_writes = recorder.rare_writes();
  baseline.record_kinds.assign(recorder.record_kinds.begin(), recorder.record_kinds.end());
  baseline.steady_record_kinds.assign(recorder.steady_record_kinds.begin(),
                                      recorder.steady_record_kinds.end());
  baseline.message_kinds.assign(recorder.message_kinds.begin(), recorder.message_kinds.end());
  const NodeGroup& first = scenario.groups.front();
  baseline.forms_quorums =
      !baseline.message_kinds.empty() && fewest(first.traits().quorums, first.count) < first.count;
  baseline.groups_with_files = groups_of(recorder.nodes_with_files, scenario);
  const std::vector<Store> stores = stores_of(scenario);
  if (stores.size() == 1 && stores[0].groups[0]->count <= max_store_nodes)
    baseline.store_group = stores[0].groups[0] - scenario.groups.data();
  if (!baseline.store_group) return baseline;
  const NodeGroup& store = scenario.groups[*baseline.store_group];
  baseline.min_store_nodes = may_draw_busy_runs && works_with_three_nodes(scenario)
                                 ? min_fault_tolerant_nodes
                                 : store.count;
  baseline.ignores_forced_elections =
      may_draw_busy_runs && ignores_forced_elections(scenario, baseline);
  const Workload& workload = *scenario.workload;
  if (!may_write_keys_once || !scenario.check.linearizable || !workload.key_names.empty())
    return baseline;
  if (workload.operations.read == 0 || workload.operations.write + workload.operations.append == 0)
    return baseline;
  activity = "a trial run with further keys";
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
  if (!shared_->baseline)
    shared_->baseline = measure_baseline(scenario, profile, shared_->activity);
  shared_->activity = nullptr;
  return *shared_->baseline;
}

const RestartBaseline& BaselineRuns::restarts(const Scenario& scenario,
                                              const Profile& profile) const {
  const Baseline& baseline = of(scenario, profile);
  const std::scoped_lock lock(shared_->mutex);
  if (shared_->restarts) return *shared_->restarts;
  shared_->activity = "trial runs with a restart";
  shared_->restarts = measure_restarts(scenario, profile, baseline);
  shared_->activity = nullptr;
  return *shared_->restarts;
}

const BaselineRuns::Weights& BaselineRuns::seed_weights(const Swept& swept,
                                                        Weights (*weigh)(const Swept&)) const {
  const std::scoped_lock lock(shared_->mutex);
  if (!shared_->seed_weights) shared_->seed_weights = weigh(swept);
  return *shared_->seed_weights;
}

bool shrink_store(Scenario& scenario, const Baseline& baseline, const RestartBaseline& restarts) {
  if (!restarts.times_alone) return false;
  Scenario smaller = alone(scenario, baseline);
  if (scenario.groups[*baseline.store_group].count > 1) {
    constexpr std::int64_t trial_requests = 40;
    const RestartTimes& times = *restarts.times_alone;
    Scenario trial = smaller;
    trial.seed = 1;  // The baseline has measured the time of the first answer with this seed.
    trial.expect.reset();
    trial.check.drop_later_phases();
    trial.workload->measure_from.reset();
    trial.workload->start = times.first_answer_at - Time{};
    const Duration length = times.recovery_time + times.median_latency * trial_requests;
    trial.duration = trial.workload->earliest_start() + length;
    trial.workload->arrivals = Closed{.think = Distribution::constant(length / trial_requests)};
    if (!serves_clients(std::move(trial))) return false;
  }
  scenario = std::move(smaller);
  return true;
}

std::optional<KeptDisks> tested_kept_disks(const Scenario& scenario) {
  const std::optional<KeptDisks> kept = programs().disks_worth_keeping(scenario);
  if (!kept) return std::nullopt;
  const Scenario trial = for_trial_run(scenario, kept);
  return has_served(trial, run(trial, baseline_demands(trial))) ? kept : std::nullopt;
}

bool attacks_first_start(const Scenario& scenario) {
  const Time ready =
      Time{} + (scenario.workload ? scenario.workload->earliest_start() : Duration{});
  return std::ranges::any_of(scenario.faults, [&](const Fault& fault) {
    return fault.action.is<Wipe>() ||
           (fault.at < ready && properties_of(fault.action).hits_machine);
  });
}

void start_clients_at_once(Scenario& scenario) {
  if (scenario.workload && !scenario.workload->script && !scenario.is_pinned("workload.start"))
    scenario.workload->start = scenario.workload->earliest_start();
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
