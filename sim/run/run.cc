#include "sim/run/run.h"

#include <algorithm>
#include <utility>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/base/work_meter.h"
#include "sim/run/explainer.h"
#include "sim/run/fault_reports.h"
#include "sim/run/metrics/absent_clients.h"
#include "sim/run/metrics/measurement.h"
#include "sim/run/operator_commands.h"
#include "sim/run/prefix.h"
#include "sim/run/program_notes.h"
#include "sim/run/run_check.h"
#include "sim/run/run_claims.h"
#include "sim/run/sampler.h"
#include "sim/run/simulation.h"
#include "sim/run/usage.h"

namespace ballast {
namespace {

struct RequestList final : RunListener {
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    all.resize(std::max<std::size_t>(all.size(), op.number + 1));
    all[op.number] = op;
  }
  std::vector<ClientOperation> all;
};

class Runner final : public RunExtension {
 public:
  Runner(const Scenario& scenario, const RunDemands& demands, const RunOptions& options)
      : scenario_(scenario),
        demands_(demands),
        options_(options),
        simulation_(scenario, demands, options),
        sampler_(view(), measurement_.tier_meter()),
        cutoff_time_(scenario.until ? Time{} + *scenario.until : Time::max()),
        reseed_event_(options.reseed ? options.reseed->after_event : never) {
    if (demands.checks) checks_ = make_run_checks(view());
    for (const auto& check : checks_) {
      if (check->watches() != RunCheck::Watch::nothing) per_event_checks_.push_back(check.get());
      if (auto* listener = dynamic_cast<RunListener*>(check.get())) observer_.listen(*listener);
    }
    observer_.listen(program_logs_);
    if (has_slow_nodes_) observer_.listen(request_list_);
    if (options.is_recorded()) observer_.listen(sampler_);
    if (operator_commands_.is_wanted()) observer_.listen(operator_commands_);
    if (fault_reports_.seeks_idle_faults()) duration_listeners_.push_back(&fault_reports_);
    for (const auto& explainer : explainers_) {
      if (auto* listener = dynamic_cast<RunListener*>(explainer.get()))
        duration_listeners_.push_back(listener);
    }
    for (RunListener* listener : duration_listeners_) observer_.listen(*listener);
  }

  RunOutcome run() {
    if (options_.recorder != nullptr) {
      options_.recorder->begin(scenario_, world_);
      observer_.listen_to_facts(*options_.recorder);
    }
    simulation_.boot();
    status_.is_stopped = !observer_.violations().empty();
    after_faults();
    run_phase([&] { run_duration(); });
    end_duration();
    run_later_phases();
    return finish();
  }

  Result step(Time limit) override {
    if (!world_.step(std::min(limit, cutoff_time_))) {
      if (limit <= cutoff_time_) return Result::idle;
      stop_at_cutoff();
      return Result::stopped;
    }
    observer_.after_step(world_);
    status_.is_stopped = !observer_.violations().empty();
    after_event();
    return status_.is_stopped ? Result::stopped : Result::executed;
  }

  World& take_over() override {
    injector_.freeze();
    return world_;
  }

  Checks& fact_checks() override { return observer_.checks(); }
  WorkloadDriver& driver() override { return *simulation_.driver; }

 private:
  static constexpr std::uint64_t never = ~std::uint64_t{0};
  // Budgets are tested only this often, to keep them out of the loop over events.
  static constexpr std::uint64_t events_per_periodic_work = 256;
  // is_message_storm() judges windows of this many events, so a shorter burst is never a storm.
  static constexpr std::uint64_t storm_window_events = 1 << 20;

  RunView view() const { return {scenario_, demands_, options_, status_, simulation_}; }

  // The observer gets the violations, so that the other checks and the metrics know of them.
  void take_report_of(RunCheck& check) {
    Report report = check.take_report();
    if (!report.violations.empty() && observer_.violations().empty())
      report_.evidence = std::move(report.evidence);
    for (Violation& each : std::exchange(report.violations, {}))
      observer_.violations().raise(std::move(each));
    report_.add(std::move(report));
  }

  void take_news_of(RunCheck& check) {
    if (!check.has_news()) return;
    take_report_of(check);
    status_.is_stopped |= !observer_.violations().empty();
  }

  // Runs a part of the run that may take long. If that is cancelled and the caller wants the
  // partial result, this cuts the run short and returns false.
  template <class Phase>
  bool run_phase(const Phase& phase) try {
    phase();
    return true;
  } catch (const Cancelled&) {
    if (!options_.keeps_partial_result) throw;
    if (!std::exchange(status_.is_interrupted, true)) cut_short(interruption());
    return false;
  }

  Note interruption() const { return {"interrupted", "interrupted at " + to_text(world_.now())}; }

  void cut_short(Note why) {
    report_.cannot_judge_run(why.with("at", world_.now()));
    status_.is_stopped = status_.is_cut_short = true;
  }

  // Executes the scenario's duration. A sample comes before the faults and events of its instant.
  void run_duration() {
    const Time end = Time{} + scenario_.length();
    while (sampler_.next_at() <= end) {
      if (!execute_until(sampler_.next_at() - 1_ns)) return;
      world_.advance(sampler_.next_at());
      sampler_.take();
    }
    if (execute_until(end)) world_.advance(end);
  }

  // Executes every fault and event up to `last`. Returns false if the duration ends before that.
  bool execute_until(Time last) {
    while (!status_.is_stopped && !status_.duration_ended_at) {
      const Simulation::Step done = simulation_.step(last);
      if (done == Simulation::Step::idle) return true;
      status_.is_stopped = !observer_.violations().empty();
      done == Simulation::Step::event ? after_event() : after_faults();
    }
    return false;
  }

  [[gnu::always_inline]] void after_event() {
    if (world_.counters().events >= next_periodic_work_event_) do_periodic_work();
    for (RunCheck* check : per_event_checks_) {
      check->after_event();
      take_news_of(*check);
    }
  }

  // A node that boots takes a step outside any event of the queue, and may break a promise in it.
  void after_faults() {
    reseed_if_due();
    for (AbsentClients& each : absent_clients_) each.after_faults();
    for (RunCheck* check : per_event_checks_) {
      check->after_faults();
      take_news_of(*check);
    }
  }

  // Does the work that is too slow to follow every event; see events_per_periodic_work.
  void do_periodic_work() {
    const std::uint64_t events = world_.counters().events;
    reseed_if_due();
    prefix_hasher_.hash_if_due(world_);
    if (options_.progress != nullptr) options_.progress->reached(world_.now(), events);
    for (const auto& check : checks_) {
      if (!status_.is_stopped) check->judge_history_so_far(observer_.history());
      take_news_of(*check);
    }
    if (auto why = status_.is_stopped ? std::nullopt : spent_budget(events)) cut_short(*why);
    SteadyState* statistics = measurement_.statistics();
    if (!status_.duration_ended_at && (events >= scenario_.budget.duration_events.value_or(never) ||
                                       (statistics != nullptr && statistics->enough())))
      status_.duration_ended_at = world_.now();
    const std::uint64_t next_regular_event =
        (events / events_per_periodic_work + 1) * events_per_periodic_work;
    next_periodic_work_event_ =
        std::min({next_regular_event, scenario_.budget.events, reseed_event_});
  }

  void stop_at_cutoff() {
    world_.advance(cutoff_time_);
    status_.is_stopped = status_.is_cut_short = true;
  }

  // Applies RunOptions::reseed once its event has been executed.
  void reseed_if_due() {
    if (world_.counters().events < reseed_event_) return;
    world_.reseed(options_.reseed->seed);
    injector_.reseed(options_.reseed->seed);
    reseed_event_ = never;
  }

  // Returns why the run must be cut short, if it must.
  std::optional<Note> spent_budget(std::uint64_t events) {
    const Time now = world_.now();
    // Sent messages count too, because each is a future event.
    if (std::max(events, world_.counters().sent) >= scenario_.budget.events) {
      const std::string busy = overloaded_resource(scenario_, world_);
      return Note("event_budget_spent", formatted("the budget of {} events was spent at {}{}",
                                                  with_commas(scenario_.budget.events), now,
                                                  busy.empty() ? "" : ", while " + busy));
    }
    if (work_.units() >= max_work_)
      return Note("work_budget_spent",
                  formatted("the budget of {} units of work was spent at {}; a server may be "
                            "looping, or set budget.work",
                            with_commas(max_work_), now));
    if (events >= storm_window_end_ && is_message_storm())
      return Note("message_storm",
                  formatted("a storm of messages that no timer or client drives went "
                            "on at {}; set budget.events to let it run",
                            now));
    if (options_.stop != nullptr && *options_.stop) return interruption();
    constexpr std::uint64_t bytes_per_megabyte = 1 << 20;
    if (bytes_held(events) / bytes_per_megabyte < scenario_.budget.megabytes) return {};
    return Note("memory_budget_spent", formatted("the budget of {} MB of memory was spent at {}",
                                                 with_commas(scenario_.budget.megabytes), now));
  }

  // Whether nodes seem to answer each other forever, which would spend the whole event budget. All
  // useful work, a client's request included, begins at a timer, so the sign is that too few timers
  // fired in the last window of events.
  bool is_message_storm() {
    // The limit is generous, because a false alarm would make a correct run inconclusive.
    constexpr std::uint64_t max_events_per_timer_and_node = 1000;
    storm_window_end_ += storm_window_events;
    const std::uint64_t timers =
        world_.counters().timers -
        std::exchange(timers_fired_before_storm_window_, world_.counters().timers);
    const std::uint64_t fan_out = scenario_.workload ? scenario_.workload->fan_out : 1;
    return demands_.stops_message_storms &&
           (timers + 1) * fan_out * world_.node_count() * max_events_per_timer_and_node <
               storm_window_events;
  }

  // Estimates the run's memory from counts, so that a run stops at the same event on every machine
  // (see README.md). tests/scripts/growth_test.py compares the sum with the resident memory.
  std::uint64_t bytes_held(std::uint64_t events) {
    if (events >= next_memory_estimate_event_) {
      constexpr std::uint64_t bytes_per_fault = 2000;
      constexpr std::uint64_t bytes_to_check_operation = 288;
      // Asking every node and check is slow, so their share is cached. The interval grows with the
      // number of nodes, which bounds the cost for each event.
      constexpr std::uint64_t min_recount_events = 8192;
      constexpr std::uint64_t recount_events_per_node = 32;
      cached_bytes_ = world_.bytes_of_nodes() + observer_.bytes_held() +
                      observer_.history().kept_operations().size() * bytes_to_check_operation +
                      injector_.history().size() * bytes_per_fault +
                      simulation_.catch_ups.bytes_held();
      for (const auto& check : checks_) cached_bytes_ += check->bytes_held();
      next_memory_estimate_event_ =
          events + min_recount_events + recount_events_per_node * world_.node_count();
    }
    return cached_bytes_ + world_.bytes_held();
  }

  // Replaces a violation of liveness by one of linearizability, if the history has one. Nodes whose
  // data has diverged often stall later, and the wrong answer is nearer to the cause.
  void prefer_linearizability_violation() {
    Violations stall = std::exchange(observer_.violations(), {});
    for (const auto& check : checks_) {
      const bool is_judged = run_phase([&] { check->judge_history(observer_.history()); });
      take_report_of(*check);
      // Without the answer, nobody knows which of the two violations a replay would show.
      if (!is_judged) return report_.evidence.stall.reset();
    }
    if (!observer_.violations().empty()) return report_.evidence.stall.reset();
    observer_.violations() = std::move(stall);
  }

  // The metrics are taken now, before the liveness check heals faults and extends the run.
  void end_duration() {
    std::erase_if(per_event_checks_,
                  [](RunCheck* each) { return each->watches() != RunCheck::Watch::all_phases; });
    for (const RunListener* listener : duration_listeners_) observer_.stop_listening(listener);
    sampler_.end_duration();
    const auto measure = [&] { report_.add(measurement_.end_duration()); };
    if (!run_phase(measure)) measure();  // A run that has stopped is measured without a copy.
    for (const auto& explainer : explainers_) explainer->end_duration(measurement_.measured_run());
    if (!status_.is_stopped && !status_.duration_ended_at &&
        scenario_.length() < scenario_.duration)
      stop_at_cutoff();
    for (const AbsentClients& each : absent_clients_)
      why_bounds_are_open_.push_back(status_.is_cut_short ? cut_short_at(world_.now())
                                                          : each.why_blind());
    report_.add(fault_reports_.end_duration());
    operator_commands_.end_duration();
    // Asking for lost_writes must not add thousands of reads to the other figures.
    if (scenario_.final_reads() && !scenario_.workload->has_final_reads_within_duration())
      metered_ = read_meters();
  }

  MetricValues read_meters() {
    MetricValues values = observer_.checks().measure(world_.now(), world_.last_event());
    if (options_.is_recorded())
      report_.findings = observer_.checks().findings(world_.now(), scenario_.node_names());
    return values;
  }

  void run_later_phases() {
    for (const auto& check : checks_) {
      if (status_.is_stopped || !observer_.violations().empty()) return;
      run_phase([&] { check->extend(*this); });
      take_report_of(*check);
      after_faults();  // The check may have restarted nodes.
    }
  }

  Report finish_checks() {
    if (demands_.checks && observer_.violations().empty()) {
      observer_.finish(world_.now(), world_.last_event(), status_.is_cut_short);
      for (const auto& check : checks_) {
        run_phase([&] {
          check->judge_history(observer_.history());
          check->finish();
        });
        take_report_of(*check);
      }
    } else if (report_.evidence.stall) {
      prefer_linearizability_violation();
    }
    injector_.finish();
    return observer_.report();
  }

  // A diagnosis is part of a violation's identity, so a run that is interrupted in one has none.
  void explain(RunOutcome& outcome) {
    const auto explain_all = [&] {
      for (const auto& explainer : explainers_) explainer->end_run(outcome);
    };
    if (run_phase(explain_all) || !(outcome.evidence.stall || outcome.evidence.suspect)) return;
    outcome.violations.clear();
    outcome.evidence = {};
  }

  RunOutcome finish() {
    sampler_.finish();
    // The meters and the history are read first, because finish_checks() frees them.
    report_.add(operator_commands_.end_run());
    report_.add(measurement_.end_run(metered_ ? std::move(*metered_) : read_meters()));
    report_.add(finish_checks());
    ProgramRemarks programs = program_logs_.remarks();
    report_.add(program_logs_.report(programs));
    for (const auto& check : checks_) {
      check->sum_up();
      report_.add(check->take_report());
    }
    report_.add(fault_reports_.end_run());

    RunOutcome outcome = counts_of(view());
    operator_commands_.annotate(outcome.faults);
    outcome.programs = std::move(programs);
    outcome.violations = std::move(report_.violations);
    outcome.evidence = std::move(report_.evidence);
    outcome.metrics = measurement_.run_metrics(std::move(report_.metrics));
    outcome.service = measurement_.service_report();
    if (const SteadyState* statistics = measurement_.statistics())
      outcome.statistics = statistics->report();
    outcome.idle_faults = fault_reports_.idle_count();
    outcome.prefixes = prefix_hasher_.take();
    if (!outcome.violations.empty()) outcome.requests = std::move(request_list_.all);
    explain(outcome);
    if (options_.recorder != nullptr)
      run_phase([&] { options_.recorder->end(world_, outcome.evidence); });
    outcome.cut_short = status_.is_cut_short;
    std::vector<MetricValue> values_of_bounds = measurement_.values_of_bounds(outcome.metrics);
    return with_verdict(view(), std::move(outcome), std::move(report_),
                        {std::move(values_of_bounds), why_bounds_are_open_});
  }

  const Scenario& scenario_;
  const RunDemands& demands_;
  const RunOptions& options_;
  const bool has_slow_nodes_ = !scenario_.all_have(Ability::quick_runs);
  const WorkMeter work_;
  const std::uint64_t max_work_ =
      scenario_.budget.work.value_or(has_slow_nodes_ ? BudgetSpec::usual_work_of_servers : never);
  RunStatus status_;
  Simulation simulation_;
  World& world_ = simulation_.world;
  FaultInjector& injector_ = simulation_.injector;
  RunObserver& observer_ = simulation_.observer;
  Report report_;  // This is the sum of what all parts have reported so far.
  Measurement measurement_{view(), report_.healing};
  std::optional<MetricValues> metered_;
  Sampler sampler_;
  PrefixHasher prefix_hasher_;
  std::vector<std::unique_ptr<RunCheck>> checks_;
  std::vector<RunCheck*> per_event_checks_;
  OperatorCommands operator_commands_{view()};
  ProgramLogReader program_logs_{view()};
  FaultReports fault_reports_{view()};
  RequestList request_list_;
  std::vector<AbsentClients> absent_clients_ = AbsentClients::for_bounds(view());
  std::vector<std::unique_ptr<Explainer>> explainers_ = make_explainers(view());
  // These listen until the end of the duration.
  std::vector<RunListener*> duration_listeners_ = measurement_.listeners();
  std::vector<std::optional<Note>> why_bounds_are_open_;  // See MeasuredBounds.
  // Scenario::until cuts the run short at this time. Without it, this is Time::max().
  const Time cutoff_time_;
  std::uint64_t next_periodic_work_event_ = 0;
  std::uint64_t next_memory_estimate_event_ = 0;
  std::uint64_t cached_bytes_ = 0;
  std::uint64_t storm_window_end_ = storm_window_events;
  // This many timers had fired when the current window of is_message_storm() began.
  std::uint64_t timers_fired_before_storm_window_ = 0;
  std::uint64_t reseed_event_;
};

}  // namespace

RunOutcome run(const Scenario& scenario, const RunDemands& demands, const RunOptions& options) {
  return Runner(scenario, demands, options).run();
}

}  // namespace ballast
