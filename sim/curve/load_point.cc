#include "sim/curve/load_point.h"

#include <algorithm>
#include <span>
#include <vector>

#include "sim/base/fixed_math.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"
#include "sim/measure/steady_state.h"
#include "sim/run/metrics/request_window.h"
#include "sim/run/readiness.h"
#include "sim/run/run.h"
#include "sim/scenario/selection.h"
#include "sim/trials/steady_window.h"

namespace ballast {
namespace {

// The window lasts at least this many times the latency of the first answer.
constexpr std::int64_t window_latencies = 15;
// A window is at most this many times as long as asked for; see enough_requests().
constexpr std::uint64_t max_window_factor = 3;
// A window has this many requests for each one that is open at its beginning.
constexpr std::uint64_t requests_per_open_request = 10;
// Faults may leave a backlog at any load, so a run with faults gives up only with this many open.
constexpr std::int64_t max_open_requests = 200'000;
// A run does not wait for the cycles of its faults if one would have more requests than this.
constexpr std::uint64_t max_cycle_requests = 300'000;

// Finds the window of a run, measures it, and then stops the run.
class LoadWindow final : public Recorder {
 public:
  LoadWindow(const LoadPlan& plan, OfferedLoad load, Time earliest)
      : requests_(std::max(plan.requests, requests_per_open_request * load.clients)),
        in_overload_(plan.in_overload),
        warms_up_for_(std::max(requests_, plan.warms_up_for)),
        next_warmup_test_(warms_up_for_ / 2),
        earliest_(earliest) {}

  bool wants_findings() const override { return false; }

  void begin(const Scenario& scenario, const World& world) override {
    world_ = &world;
    scenario_ = &scenario;
    const Workload& workload = *scenario.workload;
    start_ = Time{} + start_of_workload(scenario);
    usage = usage_before = std::vector<Usage>(scenario.server_count());
    earliest_ =
        std::max(earliest_,
                 saturating_add(start_, workload.jobs ? workload.jobs->warmup_time() : Duration{}));
    if (keeps_its_times(scenario)) {
      latest_ = Time{} + std::min(scenario.length(), workload.stop.value_or(Duration::max()));
      return;
    }
    earliest_ = std::max(earliest_, latest_selected_time(scenario));
    if (!scenario.faults.empty()) cycle_ = cycle_of_faults(scenario).value();
  }

  void line(const HistoryLine& line) override {
    if (to) return;
    const ClientOperation& op = *line.operation;
    const Time now = world_->now();
    if (line.invocation) return invoke(now);
    --open_;
    if (!window && op.number < priming_requests_) return;
    const Duration waited = op.returned - op.invoked;
    const bool is_ok = op.outcome == Completion::ok;
    if (!first_latency_) first_latency_ = is_ok ? waited : Duration{};
    if (!window) return warmup_.ended(op.number - priming_requests_, is_ok, waited);
    if (!latest_) window->add(line);
  }

  // With faults the window ends with the run, whose last sample comes just before.
  void sample(const Sample& sample) override {
    if (latest_ && window && !to && sample.to >= *latest_) close(sample.to);
  }

  std::int64_t backlog_growth() const { return growth_between(first_in_window_, begun()); }
  std::int64_t earlier_growth() const {
    return latest_ ? backlog_growth() : 4 * growth_between(first_in_window_ / 4, begun() / 4);
  }
  std::uint64_t mean_backlog() const {
    return static_cast<std::uint64_t>(open_sums_.back() - open_sums_[first_in_window_]) /
           std::max<std::uint64_t>(invoked, 1);
  }

  bool stop = false;
  std::optional<RequestWindow> window;
  std::optional<Time> to;
  std::uint64_t invoked = 0;  // since the warm-up or the window began
  std::uint64_t priming_events = 0;
  Time primed_at;
  bool has_given_up = false;
  bool misses_faults = false;  // See max_cycle_requests.
  // Each server has used this much within the window, and before it.
  std::vector<Usage> usage;
  std::vector<Usage> usage_before;

 private:
  std::size_t begun() const { return open_sums_.size() - 1; }

  // Returns the trend of the open requests from one invocation of the run to another. That is twice
  // the rise of their mean from the first half to the second.
  std::int64_t growth_between(std::size_t first, std::size_t end) const {
    const std::size_t half = (end - first) / 2;
    if (half == 0) return 0;
    const std::int64_t rise =
        open_sums_[first + 2 * half] - 2 * open_sums_[first + half] + open_sums_[first];
    return 2 * rise / static_cast<std::int64_t>(half);
  }

  // Whether a window that began at `since` has had its requests, and has lasted long enough.
  bool is_over(Time since, Time now, std::uint64_t requests) const {
    return invoked >= requests && has_lasted(now - since, window_latencies);
  }
  bool has_lasted(Duration time, std::int64_t latencies) const {
    return first_latency_ && time / latencies >= *first_latency_;
  }

  // A quarter of the window is always measured, because a trend needs a sample.
  bool gives_up(Time now) const {
    if (!scenario_->faults.empty()) return open_ > max_open_requests;
    if (in_overload_ != InOverload::gives_up || !is_over(window->from(), now, requests_ / 4))
      return false;
    const RequestCounts so_far{.invoked = requests_,
                               .failed = window->requests().failed,
                               .backlog_growth = backlog_growth()};
    return so_far.unserved() > requests_ / 10;
  }

  // A long queue changes slowly. The limit ends a run whose backlog grows for ever.
  std::uint64_t enough_requests() const {
    return std::clamp(static_cast<std::uint64_t>(open_) * requests_per_open_request, requests_,
                      max_window_factor * requests_);
  }

  // The test needs a sample, so it is first made after half as many requests as the window has, and
  // then whenever a quarter more have begun. An overloaded system never warms up. Its window begins
  // after half of the longest window, and shows that its backlog grows.
  bool may_begin_window(Time now) {
    // By now the rate of requests is known, also in a closed loop, and so the size of a cycle.
    if (invoked == requests_ / 3 &&
        cycle_ / max_cycle_requests * static_cast<std::int64_t>(invoked) > now - start_) {
      cycle_ = {};
      misses_faults = true;
    }
    if (now < std::max(earliest_, start_ + cycle_)) return false;
    if (latest_) return first_latency_.has_value();
    if (in_overload_ == InOverload::gives_up)
      return invoked >= requests_ / 3 && has_lasted(now - start_, window_latencies / 3);
    if (invoked < next_warmup_test_) return false;
    next_warmup_test_ = invoked + invoked / 4;
    if (in_overload_ == InOverload::settles) {
      const std::uint64_t latest = invoked / 5;
      const RequestCounts recent{.invoked = latest,
                                 .ok = latest,
                                 .backlog_growth = growth_between(invoked - latest, invoked)};
      return recent.keep_up() || invoked >= max_settling_windows * warms_up_for_;
    }
    return warmup_.has_warmed_up() || is_over(start_, now, max_window_factor * requests_ / 2);
  }

  // Both halves of a window have whole cycles of the faults, so that its trend is not theirs.
  bool may_end_window(Time now) const {
    const Time from = window->from();
    return !latest_ && is_over(from, now, requests_) &&
           (cycle_ == Duration{} || (now - from) / (2 * cycle_) > (last_ - from) / (2 * cycle_));
  }

  // A warm-up does not count if some node has filled its cache for free in it.
  bool repeats_warmup(Time now) {
    std::uint64_t steps = 0;
    for (NodeId node{1}; node.value <= scenario_->server_count(); node = node.next())
      steps += world_->process(node).priming_steps();
    if (std::exchange(priming_steps_, steps) == steps) return false;
    priming_requests_ += begun();
    priming_events = world_->last_event().value;
    primed_at = now;
    open_sums_ = {0};
    invoked = 0;
    start_ = now;
    first_latency_.reset();
    warmup_ = SteadyState(StatisticsSpec{});
    next_warmup_test_ = warms_up_for_ / 2;
    return true;
  }

  void invoke(Time now) {
    if (!window && may_begin_window(now) && !repeats_warmup(now)) {
      window.emplace(*scenario_, now, priming_requests_ + begun(), open_);
      if (in_overload_ != InOverload::settles) requests_ = enough_requests();
      first_in_window_ = begun();
      invoked = 0;
      add_usage(usage, -1);
      add_usage(usage_before, 1);
    } else if (!window) {
      warmup_.began(now, static_cast<std::uint64_t>(open_));
    } else if (has_given_up = gives_up(now); has_given_up || may_end_window(now)) {
      return close(now);
    }
    last_ = now;
    ++invoked;
    ++open_;
    open_sums_.push_back(open_sums_.back() + open_);
  }

  void close(Time now) {
    to = now;
    add_usage(usage, 1);
    stop = !latest_ || has_given_up;
  }

  void add_usage(std::vector<Usage>& sums, std::int64_t sign) const {
    for (std::uint32_t i = 0; i < sums.size(); ++i)
      sums[i].add(world_->machine({i + 1}).usage, sign);
  }

  std::uint64_t requests_;
  InOverload in_overload_;
  std::uint64_t warms_up_for_;
  SteadyState warmup_{StatisticsSpec{}};  // It hears the requests until the window begins.
  std::uint64_t next_warmup_test_;
  const World* world_ = nullptr;
  const Scenario* scenario_ = nullptr;
  Time start_;
  Time earliest_;
  std::optional<Time> latest_;  // set if the scenario keeps its own times
  Duration cycle_;              // See cycle_of_faults().
  Time last_;                   // The latest request began then.
  std::optional<Duration> first_latency_;
  std::int64_t open_ = 0;
  std::vector<std::int64_t> open_sums_{0};  // of open_, up to each invocation of the run
  std::size_t first_in_window_ = 0;
  std::uint64_t priming_steps_ = 0;
  std::uint64_t priming_requests_ = 0;  // These came before the present warm-up.
};

// The metrics of the service count from a time that a run must know beforehand. They may cover its
// warm-up, but neither the free filling of the caches nor a part of a cycle of the faults.
Time start_of_service_metrics(const Scenario& s, const LoadWindow& first_run) {
  const bool are_asked = !std::ranges::all_of(s.asked_metrics, &Metric::is_pooled);
  const bool has_cycle = cycle_of_faults(s) > Duration{} && first_run.to;
  if (has_cycle && (are_asked || s.workload->latency_limit)) return first_run.window->from();
  return are_asked ? first_run.primed_at : Time{};
}

// In a short window, the busiest of a hundred equal servers has mostly been unlucky. So among
// independent servers, the warm-up chooses the busiest and the window measures it.
auto busiest_by_group(const Scenario& s, const LoadWindow& window) {
  const Time from = window.window->from();
  const std::vector<BusyResources> measured = busy_by_server(s, window.usage, *window.to - from);
  const std::vector<BusyResources> before =
      busy_by_server(s, window.usage_before, std::max(from - Time{}, 1_ns));
  std::vector<std::vector<BusiestNode>> groups;
  std::size_t first = 0;
  for (const NodeGroup& group : s.groups) {
    const std::span choosing =
        std::span(group.traits().independent_nodes && s.faults.empty() ? before : measured)
            .subspan(first, group.count);
    std::vector<BusiestNode>& busiest = groups.emplace_back(resource_count);
    for (std::size_t r = 0; r < resource_count && !choosing.empty(); ++r) {
      const auto most = std::ranges::max_element(
          choosing, {}, [&](const BusyResources& server) { return server[r].share; });
      busiest[r] = measured[first + static_cast<std::size_t>(most - choosing.begin())][r];
    }
    first += group.count;
  }
  return groups;
}

}  // namespace

std::string violation_as_written(const Scenario& scenario) {
  Scenario s = scenario;
  s.budget.events = std::min<std::uint64_t>(s.budget.events, 5'000'000);
  const RunRow row = row_of(s, run(s, demands_of(s)), {}, {s.seed});
  return row.verdict == Verdict::violated ? "under the scenario's own load, " + trouble_of(row)
                                          : "";
}

std::string to_text(OfferedLoad load) {
  if (load.clients > 0)
    return with_commas(load.clients) + (load.clients == 1 ? " client" : " clients");
  if (load.milli >= 100'000) return with_commas((load.milli + 500) / 1000) + "/s";
  if (load.milli >= 1'000 && load.milli < 10'000 && load.milli % 100 != 0)
    return fixed_point(static_cast<std::int64_t>(load.milli + 5) / 10, 2) + "/s";
  if (load.milli >= 1'000)
    return fixed_point(static_cast<std::int64_t>(load.milli + 50) / 100, 1) + "/s";
  return fixed_point(static_cast<std::int64_t>(load.milli), 3) + "/s";
}

std::optional<OfferedLoad> parse_load(std::string_view text, bool is_closed) {
  if (is_closed) {
    const std::optional<std::uint64_t> count = parse_bound(text, MetricUnit::count);
    if (!count || *count == 0 || *count > OfferedLoad::max_clients) return std::nullopt;
    return OfferedLoad{.clients = static_cast<std::uint32_t>(*count)};
  }
  const bool has_unit = text.contains('/');
  const std::optional<Rate> rate = parse_rate(std::string(text) + (has_unit ? "" : "/s")).value;
  if (!rate) return std::nullopt;
  const Wide milli = Wide{rate->count} * 1'000'000'000'000 / static_cast<Wide>(rate->per.ns);
  if (milli == 0 || milli > OfferedLoad::max_milli) return std::nullopt;
  return OfferedLoad{static_cast<std::uint64_t>(milli)};
}

std::string_view load_form(bool is_closed) {
  return is_closed ? "a number of clients from 1 to 10000"
                   : "a rate from 0.001/s to 4000000/s, such as 500/s";
}

bool RequestCounts::keep_up(std::uint64_t excused) const {
  // The faults hit a varying number of requests, so three standard deviations more are excused.
  const std::uint64_t usual = invoked * excused / millionths;
  const std::uint64_t most = usual + 3 * fixed::square_root(usual);
  return ok > 0 && failed <= most + invoked / 100 && unserved() <= most + invoked / 50;
}

void RequestCounts::add(const RequestCounts& other) {
  invoked += other.invoked;
  ok += other.ok;
  failed += other.failed;
  refused += other.refused;
  backlog_growth += other.backlog_growth;
}

std::uint64_t RequestCounts::unserved() const {
  return std::min(failed + static_cast<std::uint64_t>(std::max<std::int64_t>(backlog_growth, 0)),
                  invoked);
}

std::string why_load_is_fixed(const Scenario& scenario) {
  if (!scenario.workload) return "the scenario has no workload; add \"workload\": {}";
  if (!scenario.all_have(Ability::simulated_capacity))
    return "a real server computes in no simulated time, so its capacity would be false. Measure "
           "that "
           "on real machines; `compare` shows what its settings do under faults";
  const Workload& workload = *scenario.workload;
  if (workload.script) return "workload.script fixes every request; remove it";
  if (std::holds_alternative<Replay>(workload.arrivals) || workload.jobs.recorded_count() > 0) {
    return "the workload plays a recording, which fixes every request; give it a rate instead";
  }
  return {};
}

std::optional<Note> lost_by_load(const Scenario& scenario) {
  const Arrivals& arrivals = scenario.workload->arrivals;
  if (std::holds_alternative<Poisson>(arrivals) || std::holds_alternative<Periodic>(arrivals) ||
      std::holds_alternative<Closed>(arrivals)) {
    return std::nullopt;
  }
  return Note("arrivals_replaced",
              "a steady load takes the place of the scenario's changing arrivals",
              "workload.arrivals");
}

bool has_finite_resource(const Scenario& s) {
  const auto is_finite = [&](const NodeGroup& group) {
    const DiskSpec& disk = s.disk_of(group);
    const bool has_disk = disk.bandwidth || (!disk.group_commit && disk.flush.max() > Duration{});
    return s.cpu_of(group).has_costs() || s.nic_of(group).bandwidth ||
           (has_disk && group.algorithm->writes) ||
           group.algorithm->options(group.config).capacity() > 0;
  };
  const auto limits = [](const Fault& fault) {
    return properties_of(fault.action).limits_throughput;
  };
  return std::any_of(s.groups.begin(), s.groups.end(), is_finite) ||
         std::any_of(s.faults.begin(), s.faults.end(), limits) || (s.workload && s.workload->jobs);
}

bool keeps_its_times(const Scenario& scenario) {
  return !scenario.faults.empty() && !cycle_of_faults(scenario);
}

Scenario under_load(const Scenario& scenario, OfferedLoad load, std::uint64_t seed) {
  Scenario s = scenario;
  s.seed = seed;
  s.check.drop_later_phases();
  s.check.quorum_liveness.reset();
  s.check.stable_leader.reset();
  s.expect.reset();
  s.statistics.reset();
  for (NodeGroup& group : s.groups) {
    group.algorithm->options(group.config).shrink_reserves();
    for (auto& variant : group.variants) group.algorithm->options(variant.config).shrink_reserves();
  }
  Workload& workload = *s.workload;
  workload.load.reset();
  if (load.clients > 0) {
    const auto* own = std::get_if<Closed>(&workload.arrivals);
    Closed closed = own == nullptr ? Closed{} : *own;
    closed.total = load.clients;
    workload.arrivals = closed;
  } else {
    const Rate rate = Rate{load.milli, {1'000'000'000'000}}.reduced();
    const bool is_periodic = std::holds_alternative<Periodic>(workload.arrivals);
    workload.arrivals = is_periodic ? Arrivals(Periodic{rate}) : Arrivals(Poisson{rate});
  }
  if (keeps_its_times(s)) return s;
  for (NodeGroup& group : s.groups) {
    group.algorithm->options(group.config).begin_settled();
    for (auto& variant : group.variants) group.algorithm->options(variant.config).begin_settled();
  }
  if (workload.final_reads) workload.final_reads->at.reset();
  workload.stop.reset();
  // The window ends the run long before these 52 days.
  s.duration = workload.earliest_start() + Duration{std::int64_t{1} << 52};
  workload.start = start_of_workload(s);
  return s;
}

RunRow measure_load(const Scenario& scenario, OfferedLoad load, const LoadPlan& plan,
                    std::span<const Metric> metrics, RunPlace place) {
  Scenario s = under_load(scenario, load, place.seed);
  LoadWindow recorder(plan, load, scenario.measured_from());
  RunDemands demands = demands_of(s);
  demands.checks = plan.checks;
  demands.follows_open_requests = keeps_its_times(s);
  RunOutcome outcome = run(s, demands, {.recorder = &recorder, .stop = &recorder.stop});
  if (const Time from = start_of_service_metrics(s, recorder); from > s.measured_from()) {
    s.workload->measure_from = from - Time{};
    recorder = LoadWindow(plan, load, scenario.measured_from());
    outcome = run(s, demands, {.recorder = &recorder, .stop = &recorder.stop});
  }
  outcome.claims.clear();
  if (!outcome.violations.empty() || !recorder.to || *recorder.to == recorder.window->from()) {
    outcome.metrics = {};
    if (outcome.violations.empty()) outcome.verdict = Verdict::inconclusive;
    if (outcome.ended >= Time{} + s.length() || outcome.reasons.empty()) {
      outcome.reasons = {{"no_window", formatted("the run ended at {}, before its window",
                                                 to_text(outcome.ended))}};
    }
    return row_of(s, outcome, metrics, place);
  }
  if (keeps_its_times(s)) {
    recorder.invoked = std::max(recorder.invoked, outcome.metrics.requests.count());
  } else {
    recorder.window->close(*recorder.to, s, outcome);
    doubt_window(s, *recorder.to - recorder.window->from(), outcome.metrics);
  }
  outcome.verdict = Verdict::held;
  // A longer window does not make the filling of the caches dearer.
  outcome.counters.events -= recorder.priming_events;
  RunRow row = row_of(s, outcome, metrics, place);
  row.load = {.invoked = recorder.invoked,
              .backlog_growth = recorder.backlog_growth(),
              .earlier_growth = recorder.earlier_growth(),
              .mean_backlog = recorder.mean_backlog(),
              .has_given_up = recorder.has_given_up,
              .misses_faults = recorder.misses_faults,
              .busiest = busiest_by_group(s, recorder)};
  for (const Usage& used : recorder.usage) {
    row.load.refused += used.refused;
    row.load.arrivals_at_servers += used.requests;
  }
  return row;
}

RequestCounts counts_of(const RunRow& run) {
  const Requests& requests = run.totals.metrics.requests;
  return {run.load.invoked, requests.answered.count(), requests.failed, run.load.refused,
          run.load.backlog_growth};
}

std::string trouble_of(const RunRow& run) {
  return run.property.empty() ? run.sentence : run.property + " is violated: " + run.sentence;
}

}  // namespace ballast
