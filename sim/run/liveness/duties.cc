#include "sim/run/liveness/duties.h"

#include <algorithm>
#include <utility>

#include "sim/run/liveness/excuses.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/round_trip.h"
#include "sim/run/usage.h"

namespace ballast {
namespace {

// A transfer of a snapshot or a shard may take many round trips without visible progress. So
// background work may stand still for this many times the default time limit of `liveness`.
constexpr std::int64_t duty_limit_factor = 10;
// Some background work needs an operator's command, which a node may be unable to act on at first.
// So the command is sent up to this many times, spread evenly over that default limit.
constexpr int duty_command_attempts = 10;

// Extends a run until the healed nodes have done their duties: background work such as bringing a
// follower up to date.
class BackgroundWorkWait {
 public:
  BackgroundWorkWait(const RunView& run, RunExtension& extension, Core core,
                     const std::vector<FaultTolerance*>& fault_tolerances)
      : run_(run),
        extension_(extension),
        core_(std::move(core)),
        fault_tolerances_(fault_tolerances),
        healing_{core_.nodes, run.world.now(), round_trip(run.scenario)} {}

  void run() {
    guarded([&] {
      for (Duty* duty : extension_.fact_checks().all_of<Duty>()) {
        if (duty->begin(healing_)) unfinished_duties_.push_back({duty});
      }
    });
    // The scenario's own limit says how soon clients must be served, and not how soon background
    // repairs must end. So it can lengthen this wait, but not shorten it.
    const Duration default_limit =
        std::min(Liveness{}.limit(inactivity_timeout_of(run_.scenario)), max_estimated_wait);
    const Duration limit =
        std::max(liveness_limit(run_.scenario), default_limit * duty_limit_factor);
    update_remaining_work();
    if (unfinished_duties_.empty()) return;
    if (const std::optional<Note> why = excuse())
      return give_up(NoteCode::received(why->code), why->message, ClaimState::idle);
    const Duration backoff = run_.world.tcp().resumes_at(core_.nodes) - run_.world.now();
    if (backoff > Duration{} && !wait_for_duties(backoff)) return;
    for (int i = 0; i < duty_command_attempts; ++i) {
      for (const UnfinishedDuty& each : unfinished_duties_) {
        if (each.remaining_work.command)
          world_.administer(each.remaining_work.node, *each.remaining_work.command);
      }
      if (!wait_for_duties(default_limit / duty_command_attempts)) return;
    }
    // The clients are paused, because under load even a correct follower may stay behind forever.
    for (const NodeId client : clients_in(world_, run_.scenario.server_count()).nodes())
      world_.pause(client);
    healing_.clients_paused = true;
    update_remaining_work();
    for (;;) {
      for (UnfinishedDuty& each : unfinished_duties_)
        each.amount_before_wait = each.remaining_work.amount;
      const UsageMark before = mark_usage(run_.scenario, run_.world);
      if (!wait_for_duties(limit)) return;
      if (run_.observer.has_downloaded_since(run_.world.now() - limit)) continue;
      if (const std::string busy = overloaded_resource(run_.scenario, run_.world, before);
          !busy.empty())
        return give_up("resource_overloaded", busy);
      if (readmit_needed_nodes(core_, fault_tolerances_) ||
          !has_quorums(core_, run_.world, run_.observer.voters()))
        return give_up("voters_lost",
                       "the healed nodes have lost their quorum through a change of membership",
                       ClaimState::exempt);
      for (const UnfinishedDuty& each : unfinished_duties_) {
        if (each.remaining_work.amount < each.amount_before_wait) continue;
        const std::optional<Note> why = fault_outside_model_of(each.remaining_work.node, run_);
        if (!why) return report_violation(each);
        return give_up("outside_fault_model", why->message, ClaimState::exempt);
      }
    }
  }

  const std::optional<Claim>& unfinished_claim() const { return claim_; }

 private:
  struct UnfinishedDuty {
    Duty* duty;
    Debt remaining_work = {};
    std::uint64_t amount_before_wait = 0;
  };

  StatedFact current_event(NodeId node = {}) const {
    return {nullptr, run_.world.last_event(), {}, run_.world.now(), node, {}};
  }
  void guarded(const auto& call) { extension_.fact_checks().guarded(current_event(), call); }

  // Returns why even correct nodes may never finish background work, such as catching up a
  // follower, under the scenario's permanent settings. Returns nothing if there is no such reason.
  std::optional<Note> excuse() const {
    const NetworkSpec& network = run_.scenario.network;
    const auto loses = [](const LinkSpec& link) { return link.loss && !link.loss->is_zero(); };
    if (!network.loss.is_zero() || std::any_of(network.links.begin(), network.links.end(), loses))
      return Note("lossy_network", "the network always loses messages");
    for (const NodeId node : core_.nodes) {
      if (node.value <= run_.scenario.server_count() &&
          !run_.world.network().has_path(core_.nodes.front(), node))
        return Note("no_path", "network.topology does not connect the healed nodes");
    }
    if (healing_.round_trip > inactivity_timeout_of(run_.scenario))
      return Note("timeout_too_short",
                  "a round trip between two servers may take longer than their timeout");
    return std::nullopt;
  }

  void update_remaining_work() {
    guarded([&] {
      for (UnfinishedDuty& each : unfinished_duties_) {
        if (std::optional<Debt> remaining_work = each.duty->debt(healing_)) {
          each.remaining_work = std::move(*remaining_work);
        } else {
          std::exchange(each.duty, nullptr)->decided();
        }
      }
    });
    std::erase_if(unfinished_duties_,
                  [](const UnfinishedDuty& each) { return each.duty == nullptr; });
  }

  // Executes events for at most `time`. Returns true if the nodes still have background work left
  // after that, and false if they have finished it or the run cannot go on.
  bool wait_for_duties(Duration time) {
    const Time end = saturating_add(run_.world.now(), time);
    const std::uint64_t scan_interval = events_per_scan(run_.scenario.server_count());
    std::uint64_t unscanned_events = 0;
    while (!unfinished_duties_.empty() && run_.observer.violations().empty()) {
      const RunExtension::Result result = extension_.step(end);
      if (result == RunExtension::Result::stopped) {
        if (run_.status.is_cut_short) give_up("cut_short", "the run was cut short");
        return false;
      }
      if (result == RunExtension::Result::idle) {
        world_.advance(end);
        if (unscanned_events > 0) update_remaining_work();
        return !unfinished_duties_.empty();
      }
      unscanned_events = (unscanned_events + 1) % scan_interval;
      if (unscanned_events == 0) update_remaining_work();
      if (wait_cost_.event_allowances_spent() < WaitCost::max_allowances) continue;
      give_up("wait_too_expensive", "the wait has cost a hundred times as much as the run");
      break;
    }
    return false;
  }

  void give_up(NoteCode code, const std::string& why, ClaimState state = ClaimState::undecided) {
    for (const UnfinishedDuty& each : unfinished_duties_) each.duty->undecided(code, why);
    if (unfinished_duties_.empty() || state == ClaimState::idle) return;
    const Sentence& owed = unfinished_duties_.front().remaining_work.sentence;
    claim_ = {ClaimKind::check, std::string(Liveness::name), state,
              Note(code, formatted("{}, but {}", owed.brief(run_.scenario.node_names()), why))};
  }

  void report_violation(const UnfinishedDuty& unfinished) const {
    const NodeSet servers = NodeSet::first(run_.scenario.server_count()) & healing_.core;
    unfinished.duty->raise(
        current_event(unfinished.remaining_work.node),
        Sentence("{}, although {} have run and reached each other since {}",
                 unfinished.remaining_work.sentence, servers.nodes(), healing_.at));
  }

  const RunView& run_;
  RunExtension& extension_;
  World& world_ = extension_.take_over();
  Core core_;
  const std::vector<FaultTolerance*>& fault_tolerances_;
  const WaitCost wait_cost_{run_.world};
  Healing healing_;
  std::vector<UnfinishedDuty> unfinished_duties_;
  std::optional<Claim> claim_;
};

}  // namespace

std::optional<Claim> await_duties(const RunView& run, RunExtension& extension, Core core,
                                  const std::vector<FaultTolerance*>& fault_tolerances) {
  BackgroundWorkWait wait(run, extension, std::move(core), fault_tolerances);
  wait.run();
  return wait.unfinished_claim();
}

}  // namespace ballast
