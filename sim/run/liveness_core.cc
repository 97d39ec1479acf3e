// Liveness: after the duration, a healed core must answer new operations, and then do its duties.
#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "sim/run/core.h"
#include "sim/run/duties.h"
#include "sim/run/livelock.h"
#include "sim/run/liveness.h"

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
// in total. On a lossy network it also extends until clients have sent enough requests.
class ProgressDeadline {
 public:
  ProgressDeadline(Time healed, Time clear, Duration budget, bool lossy)
      : budget_(budget),
        last_answer_(healed),
        deadline_(saturating_add(clear, budget)),
        latest_(saturating_add(deadline_, budget * 19)),
        lossy_(lossy) {}
  Time deadline() const { return deadline_; }
  Time last_answer() const { return last_answer_; }
  // The time from the last answer to the deadline, in whole milliseconds for display.
  Duration silence() const { return {(deadline_ - last_answer_).ns / 1'000'000 * 1'000'000}; }
  void renew(Time now) { deadline_ = std::min(saturating_add(now, budget_), latest_); }
  void cut_short(Time now) { deadline_ = latest_ = now; }
  // Here and below, `asked` is the number of operations begun so far.
  void answered(Time now, std::uint64_t asked) {
    last_answer_ = now;
    asked_ = asked;
  }
  // Postpones an expired deadline if too few operations were begun. Returns whether it did.
  bool extend(std::uint64_t asked) {
    if (!too_few(asked) || deadline_ >= latest_) return false;
    renew(deadline_);
    return true;
  }
  // Whether message loss alone could explain the silence since the last answer.
  bool too_few(std::uint64_t asked) const { return lossy_ && asked - asked_ < enough; }

 private:
  // With 50 % loss and no retries, this many requests all fail in one case out of 5,600.
  static constexpr std::uint64_t enough = 30;
  Duration budget_;
  Time last_answer_;
  std::uint64_t asked_ = 0;
  Time deadline_;
  Time latest_;
  bool lossy_;
};

class CoreLiveness final : public RunCheck {
 public:
  explicit CoreLiveness(const RunContext& run)
      : RunCheck(Liveness::name, run),
        spec_(*run.scenario.check.liveness),
        servers_(run.scenario.server_count()),
        budget_(liveness_limit(run.scenario)) {}

  void on_operation(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (op.invoked < healed_) return;
    if (line.invocation) {
      ++begun_;
      unanswered_ = op.invoked;
    } else if (op.outcome == Completion::ok) {
      if (answered_++ == 0) first_answer_ = op.returned;
      if (unanswered_ == op.invoked) unanswered_.reset();
    }
  }

  void extend(RunExtension& extension) override {
    run_.injector.freeze();
    core_ = choose_core(run_.scenario, run_.world, run_.observer.voters());
    if (!core_.why_none.empty()) return undecided(core_.why_none);
    if (has_unknown_voters()) {
      core_.nodes = with_reserves(core_);
      for (std::vector<NodeId>& reserve : core_.reserves) reserve.clear();
    }
    if (!disrupts_) spare(core_, run_.scenario, run_.world, stores_);
    heal_core();
    healed_ = run_.world.now();
    bytes_at_healing_ = bytes_exchanged();
    work_at_healing_ = work_done();
    run_.observer.metrics().stop_statistics();
    run_.observer.listen(*this);
    ProgressDeadline deadline(healed_, backlog_delivered_at(core_.nodes, run_.world), budget_,
                              !run_.scenario.network.loss.is_zero());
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

  // Whether an operator may have changed the voters of nodes that state no memberships.
  bool has_unknown_voters() const {
    const auto changes_voters = [](const auto& issued) {
      return static_cast<Administration>(issued.first.command.key) !=
             Administration::transfer_leadership;
    };
    return stores_.empty() && run_.observer.stated(facts<Reconfigured, VotersChanged>()) == 0 &&
           std::ranges::any_of(run_.world.pools().commands, changes_voters);
  }

  // Whether the operator's last word to a balancer about some server was `disable`.
  bool has_disabled_server() const {
    if (std::ranges::none_of(run_.scenario.groups, &NodeGroup::forwards)) return false;
    std::set<std::int64_t> disabled;
    for (const auto& [request, issued] : run_.world.pools().commands) {
      const auto what = static_cast<Administration>(request.command.key);
      if (what == Administration::disable) disabled.insert(request.command.value);
      if (what == Administration::enable) disabled.erase(request.command.value);
    }
    return !disabled.empty();
  }

  void heal_core() {
    heal(core_.nodes, servers_, disrupts_, run_.world);
    // Maelstrom's services live on a client, and nodes call them without a timeout.
    if (run_.scenario.dialect() != nullptr) connect_clients(servers_, run_.world);
    reduce_load();
  }

  void reduce_load() {
    for (std::uint32_t client = servers_ + 1; client <= run_.world.node_count(); ++client) {
      run_.world.impose({client}, condition::RateMultiplier{{1, slowdown_}});
    }
  }

  // Counts the signs that nodes are processing a backlog.
  std::uint64_t work_done() const {
    return run_.observer.decisions() + run_.observer.stated(work_);
  }

  // reduce_load() does not slow a recording down. Servers give no sign when they finish a request
  // of the kind `work` too late.
  bool may_be_overloaded_by_recording() const {
    const Workload& workload = *run_.scenario.workload;
    return std::holds_alternative<Replay>(workload.arrivals) &&
           (workload.operations.work > 0 || work_done() > work_at_healing_);
  }

  std::uint64_t bytes_exchanged() const {
    std::uint64_t bytes = 0;
    for (NodeId node{1}; node.value <= servers_; ++node.value) {
      bytes += run_.world.process(node).bytes_exchanged();
    }
    return bytes;
  }

  // A program with threads is slow, and a stuck one often sends and saves ever more. Once the wait
  // has cost ten times as much as the run, a tenth of the silence is enough.
  std::optional<Wait> end_if_too_dear(ProgressDeadline& deadline) {
    const std::uint64_t allowance = std::max<std::uint64_t>(10 * bytes_at_healing_, 4 << 20);
    const std::uint64_t spent = bytes_exchanged() - bytes_at_healing_;
    const Time now = run_.world.now();
    if (spent > allowance && now - deadline.last_answer() >= budget_ / 10) {
      is_too_dear_ = true;
      deadline.cut_short(now);
      return Wait::timed_out;
    }
    if (spent <= 5 * allowance) return std::nullopt;
    cannot_judge("the programs sent and saved " + with_commas(spent >> 20) +
                 " MiB after the healing, and still answered too few operations");
    return Wait::stopped;
  }

  Wait wait_for_answers(RunExtension& extension, ProgressDeadline& deadline) {
    const RunObserver& observer = run_.observer;
    std::uint64_t seen_work = work_done();
    std::uint64_t seen_answers = 0;
    std::uint64_t seen_changes = 0;
    contests_before_ = observer.stated(contests_);
    while (seen_answers < spec_.operations) {
      const RunExtension::Result result = extension.step(deadline.deadline());
      if (result == RunExtension::Result::stopped) return Wait::stopped;
      const bool idle = result == RunExtension::Result::idle;
      // A change that was under way at the healing may have made a dead node indispensable.
      if ((idle || run_.world.counters().events % 64 == 0) && recall(core_, stores_)) {
        heal_core();
        deadline.renew(run_.world.now());
        continue;
      }
      // The survivors of a store may be overloaded by the work of the dead.
      if (idle && !core_.spared.empty() && slowdown_ == first_slowdown) {
        slowdown_ = second_slowdown;
        reduce_load();
        deadline.renew(deadline.deadline());
        continue;
      }
      if (idle) {
        if (!deadline.extend(begun_)) return Wait::timed_out;
        continue;
      }
      const Time now = run_.world.now();
      if (bytes_at_healing_ > 0 && run_.world.counters().events % 64 == 0) {
        if (const std::optional<Wait> end = end_if_too_dear(deadline)) return *end;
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
      if (slowdown_ == first_slowdown && now - deadline.last_answer() >= budget_) {
        slowdown_ = second_slowdown;
        reduce_load();
      }
      if (answered_ > seen_answers || work_done() > seen_work) {
        if (answered_ > seen_answers) deadline.answered(now, begun_);
        seen_answers = answered_;
        seen_work = work_done();
        contests_before_ = observer.stated(contests_);
        deadline.renew(now);
      } else if (deadline.deadline() - now < budget_ / 2) {
        livelock_.look(run_.world, servers_);
      }
    }
    return Wait::answered;
  }

  // Whether nodes kept competing during the silence. Only then can random timeouts excuse it: a
  // leader that repeats one message forever is stuck, even if it may be deposed some day.
  bool nodes_competed() const {
    return (run_.observer.stated(contests_) - contests_before_) * 10 >= spec_.timeout_multiple;
  }

  // The longer the search, the fewer slow algorithms are taken for stuck. An event of a program
  // costs as much as some dozens of built-in ones.
  std::optional<Duration> answer_by_chance() const {
    const bool has_program = std::ranges::any_of(
        run_.scenario.groups, [](const NodeGroup& group) { return group.program.has_value(); });
    return answer_with_another_seed(run_.world, is_too_dear_ ? 1 : has_program ? 6 : 50);
  }

  void judge_silence(const ProgressDeadline& deadline) {
    World& world = run_.world;
    world.advance(deadline.deadline());
    // A client that still waits for an earlier answer may begin no new operation.
    const std::uint64_t open = run_.observer.history().open();
    const bool waiting = open > 0 && asks_until_answered(*run_.scenario.workload);
    if (begun_ == 0 && !waiting) {
      return undecided("no operation was begun after the healing at " + to_text(healed_) +
                           "; this check needs arrivals without a script or a stop",
                       spec_.optional);
    }
    if (deadline.too_few(begun_)) {
      return undecided("too few operations were begun to rule out message loss", spec_.optional);
    }
    if (has_disabled_server()) {
      return undecided("the operator has disabled a server, and the healing does not enable it");
    }
    if (!unanswered_ && !waiting) {
      return undecided("the latest operation was answered, but the clients began no other for " +
                           to_text(deadline.silence()) +
                           "; raise \"timeout_multiple\" or the request rate",
                       spec_.optional);
    }
    if (may_be_overloaded_by_recording()) {
      return undecided(
          "the replayed requests got no answer, but the check cannot slow down a recording to "
          "rule out overload; use \"poisson\" arrivals",
          spec_.optional);
    }
    const bool may_lack_voter =
        has_unknown_voters() && core_.nodes.size() + core_.spared.size() < world.node_count();
    if (may_lack_voter || !has_quorums(core_, world, run_.observer.voters())) {
      return undecided("the voters changed, and too few of them can start");
    }
    for (const NodeId node : core_.nodes) {
      if (node.value > servers_ || world.network().has_path(core_.nodes.front(), node)) continue;
      return undecided("network.topology has no path between " + to_text(core_.nodes.front()) +
                       " and " + to_text(node));
    }
    if (const auto later = nodes_competed() ? answer_by_chance() : std::nullopt) {
      const Duration rounded{(later->ns / 1'000'000'000 + 1) * 1'000'000'000};
      return cannot_judge("no operation was answered for " + to_text(deadline.silence()) +
                          ", but chance can end that: with another seed one is answered within " +
                          to_text(rounded));
    }
    if (!core_.spared.empty() && !waiting && answer_by_chance()) {
      return undecided("the few requests since the healing have all gone to dead nodes",
                       spec_.optional);
    }
    decided_ = 1;
    std::vector<NodeId> servers = core_.nodes;
    std::erase_if(servers, [&](NodeId node) { return node.value > servers_; });
    raise(Sentence("the core {} was healed at {} with all clients; of {} operations {}, {} were "
                   "answered, and none for {}; {}",
                   servers, healed_, begun_ > 0 ? begun_ : open,
                   begun_ > 0 ? "begun since" : "under way", answered_, deadline.silence(),
                   livelock_.verdict()),
          deadline.deadline(),
          is_too_dear_ ? observe_stall(world, deadline.last_answer())
                       : diagnose_stall(world, deadline.last_answer(), budget_));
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
  Time healed_;
  std::uint64_t bytes_at_healing_ = 0;
  std::uint64_t work_at_healing_ = 0;
  bool is_too_dear_ = false;
  // These four refer to the operations that began after the healing.
  std::uint64_t begun_ = 0;
  std::uint64_t answered_ = 0;
  Time first_answer_;
  std::optional<Time> unanswered_;  // the start of the latest one, until it is answered
};

}  // namespace

std::unique_ptr<RunCheck> make_core_liveness(const RunContext& run) {
  return std::make_unique<CoreLiveness>(run);
}

}  // namespace ballast
