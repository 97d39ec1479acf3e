// The rule of liveness: after the duration, a healed core must answer each class of new requests
// within the limit, and then do its duties. excuses.cc has the table of the exceptions.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/core.h"
#include "sim/run/duties.h"
#include "sim/run/excuses.h"
#include "sim/run/livelock.h"
#include "sim/run/liveness.h"
#include "sim/run/request_classes.h"

namespace ballast {
namespace {

bool outsiders_may_disrupt(const Scenario& scenario) {
  switch (scenario.check.liveness->outside_core) {
    case OutsideCore::disruptive:
      return true;
    case OutsideCore::cut_off:
      return false;
    case OutsideCore::automatic:
      break;
  }
  return std::all_of(scenario.groups.begin(), scenario.groups.end(), [](const NodeGroup& group) {
    return group.traits().tolerates_disruptive_servers;
  });
}

// The deadline for the next answer. Each sign of progress renews it, up to twenty times the budget
// in total.
class ProgressDeadline {
 public:
  ProgressDeadline(Time healed, Time clear, Duration budget)
      : budget_(budget),
        last_answer_(healed),
        deadline_(saturating_add(clear, budget)),
        latest_(saturating_add(deadline_, budget * 19)) {}
  Time deadline() const { return deadline_; }
  Time last_answer() const { return last_answer_; }
  // The time from the last answer to the deadline, in whole milliseconds for display.
  Duration silence() const { return {(deadline_ - last_answer_).ns / 1'000'000 * 1'000'000}; }
  void renew(Time now) { deadline_ = std::min(saturating_add(now, budget_), latest_); }
  void cut_short(Time now) { deadline_ = latest_ = now; }
  void answered(Time now) { last_answer_ = now; }
  // Postpones an expired deadline, and returns whether it could.
  bool extend() {
    if (deadline_ >= latest_) return false;
    renew(deadline_);
    return true;
  }

 private:
  Duration budget_;
  Time last_answer_;
  Time deadline_;
  Time latest_;
};

class CoreLiveness final : public RunCheck {
 public:
  explicit CoreLiveness(const RunContext& run)
      : RunCheck(Liveness::name, run),
        spec_(*run.scenario.check.liveness),
        servers_(run.scenario.server_count()),
        budget_(liveness_limit(run.scenario)) {
    run.observer.listen(*this);
  }

  void on_operation(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    classes_.note(line, healed_);
    begun_before_ += line.invocation && op.invoked < healed_;
    if (op.invoked < healed_) return;
    if (line.invocation) {
      ++begun_;
      unanswered_ = op.invoked;
    } else if (op.outcome == Completion::ok) {
      begun_at_answer_ = begun_;
      if (answered_++ == 0) first_answer_ = op.returned;
      if (unanswered_ == op.invoked) unanswered_.reset();
    }
  }

  void extend(RunExtension& extension) override {
    run_.injector.freeze();
    core_ = choose_core(run_.scenario, run_.world, run_.observer.voters());
    if (!core_.why_none.empty()) return undecided(core_.why_none);
    if (has_unknown_voters(run_)) {
      core_.nodes = with_reserves(core_);
      for (std::vector<NodeId>& reserve : core_.reserves) reserve.clear();
    }
    if (!disrupts_) spare(core_, run_.scenario, run_.world, stores_);
    heal_core();
    run_.outcome.healed = healed_ = run_.world.now();
    for (NodeId node{1}; node.value <= servers_; node = node.next()) {
      if (!std::ranges::binary_search(core_.nodes, node)) run_.outcome.unhealed.push_back(node);
    }
    usage_at_healing_ = mark_usage(run_.scenario, run_.world);
    work_at_healing_ = work_done();
    run_.observer.metrics().stop_statistics();
    ProgressDeadline deadline(healed_, backlog_delivered_at(core_.nodes, run_.world), budget_);
    const Wait wait = wait_for_answers(extension, deadline);
    if (wait == Wait::answered) decided_ = answered_;
    if (wait == Wait::timed_out) judge_silence(deadline);
    if (wait != Wait::stopped && answered_ > 0) run_.outcome.recovery = first_answer_ - healed_;
    if (wait != Wait::answered) return;
    // A store that has come to need a dead node cannot restore its copies without it.
    if (recall(core_, stores_)) heal_core();
    // A leader outside the core owes nothing to a follower that it cannot reach. So every node that
    // can start joins the core, and the others are cut off.
    if (disrupts_) {
      core_.nodes = with_reserves(core_);
      heal(core_.nodes, servers_, /*may_disrupt=*/false, run_.world);
      reduce_load();
    }
    await_duties(run_, extension, core_, stores_);
  }

  void finish() override {
    if (decided_ == 0 && run_.outcome.cut_short) undecided(cut_short_at(), spec_.optional);
  }

  void report() override { tally(decided_); }

 private:
  enum class Wait : std::uint8_t { answered, timed_out, stopped };

  // The clients' request rate is divided by these factors, so that the core can clear its backlog.
  static constexpr std::uint64_t first_slowdown = 8;
  static constexpr std::uint64_t second_slowdown = 64;

  // Whether to wait for a class that no client has asked for again. A sweep waits only briefly,
  // because its other seeds meet the class.
  bool awaits_rare_class(const ProgressDeadline& deadline) const {
    constexpr std::uint64_t few = 48;
    if (classes_.have_all_recovered()) return false;
    if (run_.scenario.has_random_faults || run_.scenario.workload->is_finite())
      return begun_ < few && run_.world.now() - deadline.last_answer() < budget_;
    return begun_ < few + 4 * begun_before_;
  }

  void heal_core() {
    heal(core_.nodes, servers_, disrupts_, run_.world);
    // Maelstrom's services live on a client, and nodes call them without a timeout.
    if (run_.scenario.has_pinned_clients()) connect_clients(servers_, run_.world);
    reduce_load();
  }

  void reduce_load() {
    for (std::uint32_t client = servers_ + 1; client <= run_.world.node_count(); ++client) {
      run_.world.impose({client}, condition::RateMultiplier{{1, slowdown_}});
    }
  }

  // The survivors of a store may be overloaded by the work of the dead, and so may the few
  // connections of a proxy by slow links.
  bool may_be_overloaded() const {
    return !core_.spared.empty() || std::ranges::any_of(run_.scenario.groups, &NodeGroup::forwards);
  }

  // Counts the signs that nodes are processing a backlog.
  std::uint64_t work_done() const {
    return run_.observer.decisions() + run_.observer.stated(work_);
  }

  // Counts the answers that bring the wait nearer to its end.
  std::uint64_t useful_answers() const {
    return std::min<std::uint64_t>(answered_, spec_.operations) + classes_.recovered();
  }
  bool answers_some() const { return answered_ >= spec_.operations; }
  bool answers_all() const { return answers_some() && classes_.unanswered() == 0; }

  bool was_asked_enough(Time now) const {
    if (answers_some()) return classes_.stuck(now, budget_).has_value();
    return run_.scenario.network.loss.is_zero() ||
           begun_ - begun_at_answer_ >= requests_beyond_chance;
  }

  // Signs of work excuse no long silence once the wait is dear. A program with threads is so slow
  // that a tenth of the usual silence must then do.
  std::optional<Wait> end_if_too_dear(const WaitCost& cost, ProgressDeadline& deadline) {
    const Time now = run_.world.now();
    const Duration silence = now - deadline.last_answer();
    const std::uint64_t spent = std::max(cost.in_events(), cost.in_bytes());
    if (spent == 0) return std::nullopt;
    if (answers_all()) return Wait::answered;
    is_too_dear_ = cost.in_bytes() > 0;
    if (silence >= (is_too_dear_ ? budget_ / 10 : spent < WaitCost::most ? budget_ * 2 : budget_)) {
      deadline.cut_short(now);
      return Wait::timed_out;
    }
    if (spent < WaitCost::most) return std::nullopt;
    const std::string busy = overloaded_resource(run_.scenario, run_.world, usage_at_healing_);
    cannot_judge(
        "the wait after the healing cost over fifty times as much as the run, and too few "
        "operations were answered" +
        (busy.empty() ? "" : "; " + busy));
    return Wait::stopped;
  }

  Wait wait_for_answers(RunExtension& extension, ProgressDeadline& deadline) {
    const RunObserver& observer = run_.observer;
    const WaitCost cost(run_.world);
    std::uint64_t seen_work = work_done();
    std::uint64_t seen_answers = 0;
    std::uint64_t seen_changes = 0;
    contests_before_ = observer.stated(contests_);
    while (!answers_all() || awaits_rare_class(deadline)) {
      const RunExtension::Result result = extension.step(deadline.deadline());
      if (result == RunExtension::Result::stopped) return Wait::stopped;
      const bool idle = result == RunExtension::Result::idle;
      if (idle && answers_all()) {
        if (!deadline.extend()) break;
        continue;
      }
      // A change that was under way at the healing may have made a dead node indispensable.
      if ((idle || run_.world.counters().events % 64 == 0) && recall(core_, stores_)) {
        heal_core();
        deadline.renew(run_.world.now());
        continue;
      }
      if (idle && slowdown_ == first_slowdown && may_be_overloaded()) {
        slowdown_ = second_slowdown;
        reduce_load();
        deadline.renew(deadline.deadline());
        continue;
      }
      if (idle) {
        if (was_asked_enough(deadline.deadline()) || !deadline.extend()) return Wait::timed_out;
        continue;
      }
      const Time now = run_.world.now();
      if (run_.world.counters().events % 64 == 0) {
        if (const std::optional<Wait> end = end_if_too_dear(cost, deadline)) return *end;
      }
      // A membership change may have left the core without a quorum.
      if (observer.changes() != seen_changes) {
        seen_changes = observer.changes();
        if (widen(core_, run_.world, observer.voters())) {
          heal_core();
          deadline.renew(now);
        }
      }
      // A slow leader outside the core may be overloaded, so that all its answers come too late.
      // Under a lower load it either keeps up or is really stuck.
      if (slowdown_ == first_slowdown && !answers_all() &&
          now - deadline.last_answer() >= budget_) {
        slowdown_ = second_slowdown;
        reduce_load();
        if (may_be_overloaded()) deadline.renew(deadline.deadline());
      }
      if (useful_answers() > seen_answers || work_done() > seen_work) {
        if (useful_answers() > seen_answers) deadline.answered(now);
        seen_answers = useful_answers();
        seen_work = work_done();
        contests_before_ = observer.stated(contests_);
        deadline.renew(now);
      } else if (deadline.deadline() - now < budget_ / 2) {
        livelock_.look(run_.world, servers_);
      }
    }
    return Wait::answered;
  }

  Silence describe_silence(const ProgressDeadline& deadline, const RequestClass* stuck) const {
    const HistoryRecorder& history = run_.observer.history();
    Awaited awaited{&classes_, stuck, {}, run_.options.interrupted};
    history.for_each_open([&](const ClientOperation& op) {
      if (stuck != nullptr && classes_.class_of(op.operation, op.key) == *stuck)
        awaited.open.insert(op.request);
    });
    // A client that still waits for an earlier answer may begin no new operation.
    const bool is_retried = history.open() > 0 && asks_until_answered(*run_.scenario.workload);
    const std::uint64_t contests = run_.observer.stated(contests_) - contests_before_;
    return {.run = run_,
            .is_all_healed = core_.nodes.size() + core_.spared.size() == run_.world.node_count(),
            .core = &core_,
            .healing = usage_at_healing_,
            .length = deadline.silence(),
            .awaited = std::move(awaited),
            .was_asked = begun_ > 0 || is_retried,
            .was_asked_enough = was_asked_enough(deadline.deadline()),
            .is_pending = unanswered_ || is_retried || stuck != nullptr,
            .is_retried = is_retried,
            .nodes_worked = work_done() > work_at_healing_,
            .nodes_competed = contests * 10 >= spec_.timeout_multiple,
            .is_too_dear = is_too_dear_};
  }

  void judge_silence(const ProgressDeadline& deadline) {
    World& world = run_.world;
    world.advance(deadline.deadline());
    const std::optional<RequestClass> stuck =
        answers_some() ? classes_.stuck(world.now(), budget_) : std::nullopt;
    const Silence silence = describe_silence(deadline, stuck ? &*stuck : nullptr);
    if (is_excused(silence, spec_.optional)) return;
    StallEvidence evidence =
        is_too_dear_ ? observe_stall(world, deadline.last_answer())
                     : diagnose_stall(world, deadline.last_answer(), budget_, silence.awaited);
    if (silence.awaited.is_interrupted()) return cannot_judge("interrupted");
    decided_ = 1;
    std::vector<NodeId> servers = core_.nodes;
    std::erase_if(servers, [&](NodeId node) { return node.value > servers_; });
    const Sentence sentence =
        stuck ? Sentence("the core {} was healed at {} with all clients, but {}", servers, healed_,
                         classes_.accusation(*stuck))
              : Sentence(
                    "the core {} was healed at {} with all clients; of {} operations {}, {} were "
                    "answered, and none for {}; {}",
                    servers, healed_, begun_ > 0 ? begun_ : run_.observer.history().open(),
                    begun_ > 0 ? "begun since" : "under way", answered_, deadline.silence(),
                    livelock_.verdict());
    raise(sentence, deadline.deadline(), std::move(evidence));
  }

  const Liveness& spec_;
  const std::uint32_t servers_;
  const Duration budget_;
  const bool disrupts_ = outsiders_may_disrupt(run_.scenario);
  const std::vector<FaultTolerance*> stores_ = run_.observer.checks().all_of<FaultTolerance>();
  const FactSet work_ = FactSet::with(FactActivity::work);
  const FactSet contests_ = FactSet::with(FactActivity::contest);
  Core core_;
  LivelockDetector livelock_;
  std::uint64_t slowdown_ = first_slowdown;
  std::uint64_t contests_before_ = 0;  // at the last sign of progress
  std::uint64_t decided_ = 0;
  RequestClasses classes_{run_.scenario};
  Time healed_ = Time::max();
  UsageMark usage_at_healing_;
  std::uint64_t work_at_healing_ = 0;
  std::uint64_t begun_before_ = 0;  // the healing
  bool is_too_dear_ = false;
  // These refer to the operations that began after the healing.
  std::uint64_t begun_ = 0;
  std::uint64_t begun_at_answer_ = 0;  // at the last one
  std::uint64_t answered_ = 0;
  Time first_answer_;
  std::optional<Time> unanswered_;  // the start of the latest one, until it is answered
};

}  // namespace

std::unique_ptr<RunCheck> make_core_liveness(const RunContext& run) {
  return std::make_unique<CoreLiveness>(run);
}

}  // namespace ballast
