// Liveness with a healed core. After the duration, the check does this:
//
//   1. It heals a random quorum (core.h), and slows the clients down.
//   2. It waits until new requests have been answered: a few in all, and one of each class that the
//      clients ask for (request_classes.h). Each sign of progress renews the deadline.
//   3. If the deadline passes, it reports a violation, unless an excuse applies (excuses.cc).
//      If the quorum was only a guess, it first heals all nodes and waits again.
//   4. Otherwise it waits for the background duties of the nodes (duties.h).
//
// sim/run/README.md says why the check watches the scenario's own clients, and sends no probe.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/liveness/core.h"
#include "sim/run/liveness/duties.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/liveness/livelock.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {
namespace {

bool may_unhealed_nodes_disrupt(const Scenario& scenario) {
  switch (scenario.check.liveness->outside_core) {
    case OutsideCore::disruptive:
      return true;
    case OutsideCore::cut_off:
      return false;
    case OutsideCore::automatic:
      break;
  }
  return std::ranges::all_of(scenario.groups, [](const NodeGroup& group) {
    return group.traits().tolerates_disruptive_servers;
  });
}

// The deadline for the next answer. A correct cluster may have to work off a long backlog first, so
// each sign of progress renews the deadline. A livelocked one shows such signs forever, so the
// whole wait is bounded too.
class ProgressDeadline {
 public:
  static constexpr std::int64_t max_wait_in_timeouts = 20;

  // The wait counts from `backlog_delivered`, when the messages from before the healing have
  // arrived.
  ProgressDeadline(Time healed, Time backlog_delivered, Duration limit)
      : progress_timeout_(limit),
        last_answer_(healed),
        deadline_(saturating_add(backlog_delivered, limit)),
        hard_deadline_(saturating_add(deadline_, limit * (max_wait_in_timeouts - 1))) {}
  Time deadline() const { return deadline_; }
  Time last_answer() const { return last_answer_; }
  // The time from the last answer to the deadline, in whole milliseconds for display.
  Duration time_without_answer() const {
    return {(deadline_ - last_answer_).ns / 1'000'000 * 1'000'000};
  }
  // Early progress must not take away the time that the backlog of a slow link needs.
  void renew(Time now) {
    deadline_ = std::clamp(saturating_add(now, progress_timeout_), deadline_, hard_deadline_);
  }
  void cut_short(Time now) { deadline_ = hard_deadline_ = now; }
  void answered(Time now) { last_answer_ = now; }
  // Postpones an expired deadline, and returns whether it could.
  bool extend() {
    if (deadline_ >= hard_deadline_) return false;
    renew(deadline_);
    return true;
  }

 private:
  Duration progress_timeout_;
  Time last_answer_;
  Time deadline_;
  Time hard_deadline_;
};

// Heals a random quorum, the core, and checks that it answers new requests in time.
class CoreLiveness final : public RunCheck, public RunListener {
 public:
  explicit CoreLiveness(const RunView& run)
      : RunCheck(Liveness::name, run),
        spec_(*run.scenario.check.liveness),
        server_count_(run.scenario.server_count()),
        progress_timeout_(liveness_limit(run.scenario)) {}

  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    request_classes_.record(line, healed_at_);
    requests_before_healing_ += line.invocation && op.invoked < healed_at_;
    if (op.invoked < healed_at_) return;
    if (line.invocation) {
      ++requests_since_healing_;
      unanswered_since_ = op.invoked;
    } else if (op.outcome == Completion::ok) {
      requests_at_last_answer_ = requests_since_healing_;
      if (answers_since_healing_++ == 0) first_answer_at_ = op.returned;
      if (unanswered_since_ == op.invoked) unanswered_since_.reset();
    }
  }

  void extend(RunExtension& extension) override {
    if (const auto why = fault_outside_model_of({run_.world.node_count()}, run_))
      return waive(*why);
    world_ = &extension.take_over();
    core_ = choose_core(run_.scenario, run_.world, run_.observer.voters());
    if (core_.why_no_quorum) return waive(*core_.why_no_quorum);
    if (has_unknown_voters(run_)) admit_reserves();
    if (!may_unhealed_disrupt_)
      leave_tolerated_nodes_dead(core_, run_.scenario, run_.world, fault_tolerances_);
    ProgressDeadline deadline = begin_wait();
    WaitResult wait = wait_for_answers(extension, deadline);
    if (wait == WaitResult::timed_out && is_quorum_guessed(run_, core_)) {
      world_->advance(deadline.deadline());
      admit_reserves();
      load_divisor_ = first_load_divisor;
      deadline = begin_wait();
      wait = wait_for_answers(extension, deadline);
    }
    if (wait == WaitResult::answered) judged_count_ = answers_since_healing_;
    if (wait == WaitResult::timed_out) judge_miss(deadline);
    if (wait != WaitResult::stopped && answers_since_healing_ > 0)
      report_.healing.recovery_time = first_answer_at_ - healed_at_;
    if (wait != WaitResult::answered) return;
    // A node that was left broken may have become indispensable. It is healed now, because the
    // system cannot re-replicate its data without it.
    if (readmit_needed_nodes(core_, fault_tolerances_)) heal_core();
    // Next, the followers must catch up, but an unhealed leader may be unable to reach them. So
    // every node that can start is healed, and the others are cut off.
    if (may_unhealed_disrupt_) {
      core_.nodes = with_reserves(core_);
      heal(core_.nodes, server_count_, /*may_unhealed_disrupt=*/false, *world_);
      reduce_load();
    }
    if (const auto claim = await_duties(run_, extension, core_, fault_tolerances_))
      doubt(claim->state, *claim->why);
  }

  void finish() override {
    if (judged_count_ == 0 && run_.status.is_cut_short) cut_short();
  }

  void sum_up() override { tally(judged_count_); }

 private:
  enum class WaitResult : std::uint8_t { answered, timed_out, stopped };

  // The clients' request rate is divided by these factors, so that the healed nodes can clear their
  // backlog. The first applies from the healing on, and the second after `progress_timeout_`
  // without an answer.
  static constexpr std::uint64_t first_load_divisor = 8;
  static constexpr std::uint64_t second_load_divisor = 64;
  // While it waits for answers, the check tests only once in this many events whether the wait has
  // become too expensive to simulate, and whether a node that it left broken must be healed.
  static constexpr std::uint64_t events_between_cost_checks = 64;
  // The nodes count as holding elections if one began at least every so many inactivity timeouts.
  static constexpr std::uint64_t max_timeouts_between_elections = 10;

  // Whether to go on waiting for a class of requests, such as writes to one shard, that clients
  // sent before the healing but not since. A class that came once in n requests comes again within
  // 4n in 98 % of all cases. The wait is short if the workload is finite, or if the runs of other
  // seeds will meet the class. But an operation that random faults have starved is tried again.
  bool awaits_rare_class(const ProgressDeadline& deadline) const {
    constexpr std::uint64_t min_awaited_requests = 48;
    constexpr std::uint64_t requests_per_earlier_request = 4;
    if (request_classes_.have_all_recovered()) return false;
    if ((!run_.demands.stands_alone && !has_starved_operation(run_)) ||
        run_.scenario.workload->is_finite())
      return requests_since_healing_ < min_awaited_requests &&
             run_.world.now() - deadline.last_answer() < progress_timeout_;
    return requests_since_healing_ <
           min_awaited_requests + requests_per_earlier_request * requests_before_healing_;
  }

  void admit_reserves() {
    core_.nodes = with_reserves(core_);
    for (std::vector<NodeId>& reserve : core_.reserves) reserve.clear();
  }

  // Heals the core, and forgets the requests so far. Returns the deadline for the new ones.
  ProgressDeadline begin_wait() {
    heal_core();
    report_.healing.at = healed_at_ = run_.world.now();
    report_.healing.unhealed_servers = (NodeSet::first(server_count_) - core_.nodes).nodes();
    usage_at_healing_ = mark_usage(run_.scenario, run_.world);
    work_at_healing_ = work_done();
    requests_since_healing_ = requests_at_last_answer_ = answers_since_healing_ = 0;
    answers_at_last_progress_ = 0;
    unanswered_since_.reset();
    return {healed_at_, backlog_delivered_at(core_.nodes, run_.world), progress_timeout_};
  }

  void heal_core() {
    heal(core_.nodes, server_count_, may_unhealed_disrupt_, *world_);
    // Maelstrom's services, such as its key-value store, run on a client node. Servers call them
    // without a timeout, so even the unhealed servers must reach the clients.
    if (run_.scenario.has_pinned_clients()) connect_clients(server_count_, *world_);
    reduce_load();
  }

  void reduce_load() { slow_clients_down(load_divisor_, server_count_, *world_); }

  // Whether even the reduced load may be too much, although no node reports a backlog. If some
  // nodes were left broken, the others get their requests too. If there is a proxy, slow links can
  // tie up all its connections.
  bool may_be_overloaded() const {
    return !core_.left_dead.empty() ||
           std::ranges::any_of(run_.scenario.groups, &NodeGroup::forwards);
  }

  // Counts the signs that nodes are processing a backlog.
  std::uint64_t work_done() const {
    return run_.observer.decisions() + run_.observer.stated(work_facts_);
  }

  // Measures progress since the healing: the successes, up to the required number, plus the classes
  // of requests (by operation and shard) that have had one.
  std::uint64_t answer_progress() const {
    return std::min<std::uint64_t>(answers_since_healing_, spec_.operations) +
           request_classes_.recovered_count();
  }
  bool has_enough_answers() const { return answers_since_healing_ >= spec_.operations; }
  bool has_answered_each_class() const {
    return has_enough_answers() && request_classes_.unanswered_count() == 0;
  }

  bool was_asked_enough(Time now) const {
    if (has_enough_answers())
      return request_classes_.find_stuck(now, progress_timeout_).has_value();
    return run_.scenario.network.loss.is_zero() ||
           requests_since_healing_ - requests_at_last_answer_ >= min_failures_despite_loss;
  }

  // Returns how long clients may go without an answer once the wait has become expensive to
  // simulate. Background work then no longer counts as progress, because a livelocked cluster works
  // forever. `allowances_spent` is the cost so far, in units of about twenty times the events
  // before the wait. The check gives up at WaitCost::max_allowances.
  Duration max_time_without_answer(std::uint64_t allowances_spent) const {
    // A stuck program exchanges more bytes with each step, and might never reach the usual limit.
    const Duration for_slow_programs = progress_timeout_ / 10;
    // Until the check must give up anyway, it leaves a margin for slow but correct nodes.
    const Duration with_margin = progress_timeout_ * 2;
    if (have_programs_spent_allowance_) return for_slow_programs;
    return allowances_spent < WaitCost::max_allowances ? with_margin : progress_timeout_;
  }

  // Returns how the wait ends, or nothing if it is cheap enough to go on.
  std::optional<WaitResult> end_if_too_expensive(const WaitCost& cost, ProgressDeadline& deadline) {
    const Time now = run_.world.now();
    const std::uint64_t spent =
        std::max(cost.event_allowances_spent(), cost.byte_allowances_spent());
    if (spent == 0) return std::nullopt;
    if (has_answered_each_class()) return WaitResult::answered;
    have_programs_spent_allowance_ = cost.byte_allowances_spent() > 0;
    if (now - deadline.last_answer() >= max_time_without_answer(spent)) {
      deadline.cut_short(now);
      return WaitResult::timed_out;
    }
    if (spent < WaitCost::max_allowances) return std::nullopt;
    const std::string busy = overloaded_resource(run_.scenario, run_.world, usage_at_healing_);
    cannot_judge(
        {"wait_too_expensive",
         "the wait after the healing cost over fifty times as much as the run, and too few "
         "operations were answered" +
             (busy.empty() ? "" : "; " + busy)});
    return WaitResult::stopped;
  }

  WaitResult wait_for_answers(RunExtension& extension, ProgressDeadline& deadline) {
    const WaitCost cost(run_.world);
    work_at_last_progress_ = work_done();
    candidacies_at_last_progress_ = run_.observer.stated(candidacy_facts_);
    while (!has_answered_each_class() || awaits_rare_class(deadline)) {
      const RunExtension::Result result = extension.step(deadline.deadline());
      if (result == RunExtension::Result::stopped) return WaitResult::stopped;
      if (result == RunExtension::Result::idle) {
        if (try_postpone(deadline)) continue;
        return has_answered_each_class() ? WaitResult::answered : WaitResult::timed_out;
      }
      const std::uint64_t interval =
          events_between_cost_checks * events_per_scan(core_.left_dead.size());
      if (run_.world.counters().events % interval == 0) {
        if (heal_needed_nodes(deadline)) continue;
        if (const std::optional<WaitResult> end = end_if_too_expensive(cost, deadline)) return *end;
      }
      heal_after_membership_change(deadline);
      // A leader that was not healed may be slow and overloaded, so that all its answers come too
      // late. Under a lower load it either keeps up or is really stuck.
      if (load_divisor_ == first_load_divisor && !has_answered_each_class() &&
          run_.world.now() - deadline.last_answer() >= progress_timeout_)
        reduce_load_further(deadline);
      renew_deadline_on_progress(deadline);
    }
    return WaitResult::answered;
  }

  // Handles an expired deadline, and returns whether to go on waiting. The nodes get more time if
  // another node must be healed, if the load may be too high, or if too few requests were sent.
  bool try_postpone(ProgressDeadline& deadline) {
    if (has_answered_each_class()) return deadline.extend();  // Only a rare class is missing.
    if (heal_needed_nodes(deadline)) return true;
    if (load_divisor_ == first_load_divisor && may_be_overloaded()) {
      reduce_load_further(deadline);
      return true;
    }
    return !was_asked_enough(deadline.deadline()) && deadline.extend();
  }

  // Heals the nodes that were left broken but have become indispensable, as when an in-sync set
  // shrinks. Returns whether there were any, and if so renews the deadline.
  bool heal_needed_nodes(ProgressDeadline& deadline) {
    if (!readmit_needed_nodes(core_, fault_tolerances_)) return false;
    heal_core();
    deadline.renew(run_.world.now());
    return true;
  }

  // If a membership change has left the healed nodes without a quorum, this heals more of them.
  void heal_after_membership_change(ProgressDeadline& deadline) {
    if (connectivity_changes_seen_ == run_.observer.connectivity_changes()) return;
    connectivity_changes_seen_ = run_.observer.connectivity_changes();
    if (!restore_quorums(core_, run_.world, run_.observer.voters())) return;
    heal_core();
    deadline.renew(run_.world.now());
  }

  void reduce_load_further(ProgressDeadline& deadline) {
    load_divisor_ = second_load_divisor;
    reduce_load();
    if (may_be_overloaded()) deadline.renew(deadline.deadline());
  }

  void renew_deadline_on_progress(ProgressDeadline& deadline) {
    const Time now = run_.world.now();
    const bool has_new_answer = answer_progress() > answers_at_last_progress_;
    if (has_new_answer) deadline.answered(now);
    if (has_new_answer || work_done() > work_at_last_progress_) {
      answers_at_last_progress_ = answer_progress();
      work_at_last_progress_ = work_done();
      candidacies_at_last_progress_ = run_.observer.stated(candidacy_facts_);
      deadline.renew(now);
    } else if (deadline.deadline() - now < progress_timeout_ / 2) {
      // Hashing all states is slow, so it begins only when a violation has become likely.
      livelock_.record_state(run_.world, server_count_);
    }
  }

  MissedDeadline describe_miss(const ProgressDeadline& deadline, const RequestClass* stuck) const {
    const HistoryRecorder& history = run_.observer.history();
    // A client that still waits for an earlier answer may begin no new operation.
    const bool is_retried =
        history.open_count() > 0 && asks_until_answered(*run_.scenario.workload);
    const std::uint64_t candidacies =
        run_.observer.stated(candidacy_facts_) - candidacies_at_last_progress_;
    return {.run = run_,
            .core = &core_,
            .usage_at_healing = usage_at_healing_,
            .time_without_answer = deadline.time_without_answer(),
            .awaited = awaited_answer(request_classes_, stuck, history),
            .was_asked = requests_since_healing_ > 0 || is_retried,
            .was_asked_enough = was_asked_enough(deadline.deadline()),
            .has_unanswered_request = unanswered_since_ || is_retried || stuck != nullptr,
            .is_client_retrying = is_retried,
            .nodes_worked_on_backlog = work_done() > work_at_healing_,
            .nodes_held_elections =
                candidacies * max_timeouts_between_elections >= spec_.timeout_multiple,
            .have_programs_spent_allowance = have_programs_spent_allowance_};
  }

  void judge_miss(const ProgressDeadline& deadline) {
    World& world = *world_;
    world.advance(deadline.deadline());
    const std::optional<RequestClass> stuck =
        has_enough_answers() ? request_classes_.find_stuck(world.now(), progress_timeout_)
                             : std::nullopt;
    const MissedDeadline missed = describe_miss(deadline, stuck ? &*stuck : nullptr);
    if (is_excused(missed, spec_.optional)) return;
    StallEvidence evidence = observe_stall(world, deadline.last_answer(), progress_timeout_);
    if (have_programs_spent_allowance_) evidence.time_to_recover.reset();  // That is too expensive.
    evidence.stuck = stuck;
    evidence.is_livelock = livelock_.is_livelock();
    judged_count_ = 1;
    const std::vector<NodeId> servers = (NodeSet::first(server_count_) & core_.nodes).nodes();
    Sentence sentence =
        stuck ? Sentence("the core {} was healed at {} with all clients, but {}", servers,
                         healed_at_, request_classes_.describe_unanswered(*stuck))
              : Sentence(
                    "the core {} was healed at {} with all clients; of {} operations {}, {} were "
                    "answered, and none for {}",
                    servers, healed_at_,
                    requests_since_healing_ > 0 ? requests_since_healing_
                                                : run_.observer.history().open_count(),
                    requests_since_healing_ > 0 ? "begun since" : "under way",
                    answers_since_healing_, deadline.time_without_answer());
    if (const auto activity = livelock_.describe_activity(); activity && !stuck)
      sentence += Sentence("; {}", *activity);
    raise(stuck ? "class_unanswered" : "no_answer", sentence, deadline.deadline(),
          std::move(evidence));
  }

  const Liveness& spec_;
  const std::uint32_t server_count_;
  const Duration progress_timeout_;
  const bool may_unhealed_disrupt_ = may_unhealed_nodes_disrupt(run_.scenario);
  const std::vector<FaultTolerance*> fault_tolerances_ =
      run_.observer.checks().all_of<FaultTolerance>();
  const FactSet work_facts_ = FactSet::with(FactActivity::work);
  const FactSet candidacy_facts_ = FactSet::with(FactActivity::contest);
  World* world_ = nullptr;  // This is set once the check has taken over.
  Core core_;
  LivelockDetector livelock_;
  std::uint64_t load_divisor_ = first_load_divisor;
  std::uint64_t candidacies_at_last_progress_ = 0;
  std::uint64_t work_at_last_progress_ = 0;
  std::uint64_t answers_at_last_progress_ = 0;
  std::uint64_t connectivity_changes_seen_ = 0;
  // Counts the answers if the check has passed. It is 1 after a violation, and 0 without a verdict.
  std::uint64_t judged_count_ = 0;
  RequestClasses request_classes_{run_.scenario};
  Time healed_at_ = Time::max();
  UsageMark usage_at_healing_;
  std::uint64_t work_at_healing_ = 0;
  std::uint64_t requests_before_healing_ = 0;
  bool have_programs_spent_allowance_ = false;
  // These refer to the operations that began after the healing.
  std::uint64_t requests_since_healing_ = 0;
  std::uint64_t requests_at_last_answer_ = 0;
  std::uint64_t answers_since_healing_ = 0;
  Time first_answer_at_;
  std::optional<Time> unanswered_since_;  // This is empty if the latest request was answered.
};

const RegisterRunCheck heal_core_check(liveness_check_info<CoreLiveness, Heal::core>);

}  // namespace
}  // namespace ballast
