#include "sim/run/run_observer.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "sim/fault/following.h"
#include "sim/run/liveness/core.h"

namespace ballast {
namespace {

// A wrong setting stops the run as a violation does, but is reported as a reason for no verdict.
constexpr const char* wrong_setting_property = "wrong_setting";

// These occurrences change which nodes run or can reach each other.
constexpr OccurrenceMask connectivity_occurrences =
    mask_of(OccurrenceKind::cut) | mask_of(OccurrenceKind::healed) |
    mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted) |
    mask_of(OccurrenceKind::paused) | mask_of(OccurrenceKind::resumed);

constexpr OccurrenceMask trigger_only_occurrences = mask_of(OccurrenceKind::fired) |
                                                    mask_of(OccurrenceKind::persisted) |
                                                    mask_of(OccurrenceKind::flushed);

// The consistency check needs all client operations, and so does the metric lost_writes.
bool needs_history(const Scenario& scenario) {
  return scenario.check.linearizable || (scenario.workload && scenario.workload->final_reads);
}

std::vector<CheckInfo> wanted_checks(const Scenario& scenario, const RunDemands& demands) {
  if (!demands.checks) return {};
  std::vector<CheckInfo> wanted;
  for (const CheckInfo& info : checks()) {
    if (scenario.check.has(info.name)) wanted.push_back(info);
  }
  return wanted;
}

// Returns the collectors of metrics for this run. The list begins with the narrators, which only
// write sentences for the report, so a run that is not recorded skips them.
std::span<const MeterInfo> wanted_meters(const RunOptions& options) {
  std::span<const MeterInfo> all = meters();
  while (!options.is_recorded() && !all.empty() && !all.front().narrator.empty()) {
    all = all.subspan(1);
  }
  return all;
}

}  // namespace

RunObserver::RunObserver(const Scenario& scenario, const RunDemands& demands,
                         const RunOptions& options, FaultInjector& injector, WorkloadDriver* driver)
    : scenario_(scenario),
      recorder_(options.recorder),
      judges_objectives_(demands.judges_objectives),
      injector_(injector),
      driver_(driver),
      checks_(scenario.node_groups(), scenario.groups.size(), wanted_checks(scenario, demands),
              wanted_meters(options)),
      history_(demands.checks && needs_history(scenario)),
      metrics_(scenario, /*splits_at_faults=*/options.is_recorded()),
      voters_(initial_voters(scenario)),
      watches_links_(scenario.check.while_faults_stand()),
      names_receivers_(options.recorder != nullptr && !scenario.faults.empty()),
      follows_proxies_(options.recorder != nullptr && scenario.groups.size() > 1),
      settled_by_group_(voters_.size()),
      highest_slot_by_group_(voters_.size()) {
  checks_.follow_faults();
  group_of_.push_back(0);  // Nodes are numbered from 1.
  for (std::size_t g = 0; g < scenario.groups.size(); ++g)
    group_of_.insert(group_of_.end(), scenario.groups[g].count, g);
  group_of_.insert(group_of_.end(), scenario.client_count(), client_group_);
  executed_by_node_.resize(group_of_.size());
}

RunObserver::RunObserver(const RunObserver& original, FaultInjector& injector,
                         WorkloadDriver* driver)
    : scenario_(original.scenario_),
      injector_(injector),
      driver_(driver),
      checks_(scenario_.node_groups(), scenario_.groups.size(), /*wanted=*/{}),
      history_(original.history_.without_kept_operations()),
      metrics_(original.metrics_),
      group_of_(original.group_of_),
      voters_(original.voters_),
      names_receivers_(original.names_receivers_),
      follows_proxies_(original.follows_proxies_),
      settled_by_group_(original.settled_by_group_),
      highest_slot_by_group_(original.highest_slot_by_group_),
      executed_by_node_(original.executed_by_node_) {
  checks_.follow_faults();
  checks_.faults() = original.checks_.faults();
}

void RunObserver::listen(RunListener& listener) {
  const OccurrenceMask requests = listener.wants_requests() ? mask_of(OccurrenceKind::received) : 0;
  for (OccurrenceMask left = listener.wants() | requests; left != 0; left &= left - 1)
    listeners_[static_cast<std::size_t>(std::countr_zero(left))].push_back(&listener);
  all_listeners_.push_back(&listener);
  listen_to_facts(listener);
  if (listener.wants_lines()) line_listeners_.push_back(&listener);
}

void RunObserver::listen_to_facts(RunListener& listener) {
  listener.wanted_facts().for_each_index(
      [&](std::size_t kind) { fact_listeners_[kind].push_back(&listener); });
}

void RunObserver::stop_listening(const RunListener* listener) {
  std::erase(all_listeners_, listener);
  for (std::vector<RunListener*>& each : listeners_) std::erase(each, listener);
  listener->wanted_facts().for_each_index(
      [&](std::size_t kind) { std::erase(fact_listeners_[kind], listener); });
  std::erase(line_listeners_, listener);
}

OccurrenceMask RunObserver::wants() const {
  wants_messages_ = leaders().has_unaware_followers();
  injector_occurrences_ = injector_.occurrences();
  OccurrenceMask all =
      mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed) |
      mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::assertion_failed) |
      occurrences_wanted_by(checks_) | injector_occurrences_ |
      (watches_links_ ? connectivity_occurrences : 0) |
      (follows_proxies_ ? mask_of(OccurrenceKind::sent) : 0) |
      (wants_messages_ || names_receivers_ ? mask_of(OccurrenceKind::received) : 0);
  for (const RunListener* each : all_listeners_) all |= each->wants();
  recorded_occurrences_ = recorder_ != nullptr ? recorder_->wants() : 0;
  return all | recorded_occurrences_;
}

// Queues the node, so that its state is compared with its reports after this event. Consecutive
// reports usually come from one node, which is then queued only once.
[[gnu::always_inline]] inline void RunObserver::queue_for_verification(NodeId node,
                                                                       std::size_t group) {
  if (node == last_changed_node_ || checks_.accounts(group) == nullptr) return;
  if (last_changed_node_) earlier_changed_nodes_.emplace_back(last_changed_node_);
  last_changed_node_ = node;
}

FactSet RunObserver::own_facts() const {
  FactSet own = facts_where([](const FactKind& kind) { return kind.executes_command; });
  own |= facts<Invoked, Returned, Elected, Decided, CommandAnswered>();
  own |= membership_facts_;
  return own |= snapshot_facts_;
}

[[gnu::always_inline]] inline void RunObserver::hear_own_fact(const StatedFact& heard,
                                                              std::size_t group,
                                                              const World& world) {
  const FactKind& kind = heard.fact->kind();
  if (heard.fact->is<Invoked>() || heard.fact->is<Returned>()) {
    // The sender of the last message is the server that answered. If that message came from a
    // program on the client's own node, the server is unknown.
    if (group == client_group_ || driver_ != nullptr)
      record(
          history_.hear(heard, world.last_sender() == heard.node ? NodeId{} : world.last_sender()));
    return;
  }
  if (heard.fact->is<Elected>()) {
    if (group != client_group_ && voters_[group].note_election(heard.node)) see_new_voters();
    leader_feed_.elected(heard.node, world);
  } else if (const auto* decided = heard.fact->get_if<Decided>()) {
    highest_slot_by_group_[group] = std::max(highest_slot_by_group_[group], decided->slot.value);
    settled_by_group_[group].decided(heard.node, decided->slot);
  } else if (kind.executes_command) {
    highest_slot_by_group_[group] =
        std::max(highest_slot_by_group_[group], ++executed_by_node_[heard.node.value]);
  } else if (const auto* answer = heard.fact->get_if<CommandAnswered>()) {
    if (voters_[group_of(answer->sent_to)].hear(*answer)) see_new_voters();
  } else if (membership_facts_.contains(kind) && voters_[group].hear(heard)) {
    see_new_voters();
  }
  if (snapshot_facts_.contains(kind)) hear_snapshot_fact(heard, group);
}

// This is inlined because every fact of a run passes through it.
[[gnu::always_inline]] inline void RunObserver::hear(const Occurrence& seen, const World& world) {
  const StatedFact heard{seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation};
  const std::size_t group = group_of_[seen.node.value];
  const FactKind& kind = seen.fact->kind();
  checks_.hear(group, heard);
  if (driver_ != nullptr) driver_->hear(heard);
  queue_for_verification(seen.node, group);
  if (injector_.facts().contains(kind)) injector_.hear(heard);
  if (own_facts_.contains(kind)) hear_own_fact(heard, group, world);
  for (RunListener* each : fact_listeners_[kind.index]) each->hear(heard);
}

[[gnu::noinline]] void RunObserver::see_new_voters() {
  ++connectivity_changes_;
  leader_feed_.invalidate_reachability();
}

[[gnu::noinline]] void RunObserver::hear_snapshot_fact(const StatedFact& snapshot,
                                                       std::size_t group) {
  const Fact& fact = *snapshot.fact;
  if (fact.is<Downloaded>()) {
    last_chunk_at_ = snapshot.at;
    return;
  }
  const Slot slot = fact.is<Checkpointed>()    ? fact.get<Checkpointed>().slot
                    : fact.is<SnapshotTaken>() ? Slot{fact.get<SnapshotTaken>().index.value}
                                               : Slot{fact.get<SnapshotInstalled>().index.value};
  for (const auto& [first, end] : settled_by_group_[group].snapshot(snapshot.node, slot))
    checks_.settled(group, first, end);
}

// This is inlined because every message of a recorded run passes through it.
[[gnu::always_inline]] inline void RunObserver::see_arrival(const Occurrence& seen,
                                                            const World& world) {
  if (leaders().has_unaware_followers())
    injector_.leaders().received(seen.node, seen.peer, seen.cause, seen.at);
  if (names_receivers_ && seen.payload.type == Pools::request_type) {
    const RequestId& request = world.pools().requests()[seen.payload.slot].id;
    if (seen.peer == request.client) history_.note_arrival(request, seen.node);
  } else if (names_receivers_ && seen.payload.type == Pools::answer_type) {
    const RequestId& request = world.pools().answers()[seen.payload.slot].request;
    if (seen.node == request.client) history_.note_arrival_of_answer(request, seen.peer);
  }
  if (history_.keeps_operations() && seen.payload.type == Pools::answer_type &&
      group_of_[seen.node.value] != client_group_) {
    const auto& [request, response, header] = world.pools().answers()[seen.payload.slot];
    if (response.outcome == Outcome::ok)
      history_.note_relayed_answer(request, response.value, seen.peer, seen.node);
  }
}

void RunObserver::see_sending(const Occurrence& seen, const World& world) {
  if (follows_proxies_ && group_of_[seen.node.value] != client_group_) {
    if (seen.payload.type == Pools::request_type) {
      history_.note_passing_on(world.pools().requests()[seen.payload.slot].id, seen.node, seen.peer,
                               seen.at);
    } else if (seen.payload.type == Pools::answer_type) {
      history_.note_answer(world.pools().answers()[seen.payload.slot].request, seen.node);
    }
  }
  if (!checks_.message_watchers().empty()) see_non_fact(seen, world);
}

[[gnu::always_inline]] inline void RunObserver::pass_on(OccurrenceKind what, const Occurrence& seen,
                                                        const World& world) {
  if ((recorded_occurrences_ & mask_of(what)) != 0) recorder_->see(seen, world);
  if (what == OccurrenceKind::handled || what == OccurrenceKind::impending) return;
  for (RunListener* each : listeners_[static_cast<std::size_t>(what)]) each->see(seen, world);
  if (what == OccurrenceKind::stated) {
    hear(seen, world);
  } else if (what == OccurrenceKind::received) {
    see_arrival(seen, world);
  } else if (what == OccurrenceKind::sent) {
    see_sending(seen, world);
  } else if ((trigger_only_occurrences & mask_of(what)) == 0) {
    see_non_fact(seen, world);
  }
  if ((injector_.occurrences() & mask_of(what)) != 0) injector_.see(seen, world);
}

// Most occurrences are facts, so the compiler makes a copy of pass_on() without the other cases.
void RunObserver::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::stated) return pass_on(OccurrenceKind::stated, seen, world);
  pass_on(seen.what, seen, world);
}

[[gnu::noinline]] void RunObserver::see_non_fact(const Occurrence& seen, const World& world) {
  notify_checks(checks_, group_of_[seen.node.value], seen, world);
  if ((connectivity_occurrences & mask_of(seen.what)) != 0 || is_rerouting(seen))
    ++connectivity_changes_;
  if ((fault_occurrences & mask_of(seen.what)) != 0) leader_feed_.invalidate_reachability();
  if (seen.what == OccurrenceKind::crashed) {
    crashed(seen);
  } else if (seen.what == OccurrenceKind::booted) {
    injector_.booted(seen.node, seen.at);
    leader_feed_.booted(seen.node);
    queue_for_verification(seen.node, group_of_[seen.node.value]);
    connectivity_changes_ += voters_[group_of_[seen.node.value]].forget(seen.node);
  } else if (seen.what == OccurrenceKind::assertion_failed) {
    const BrokenRule& broken = *seen.broken_rule;
    checks_.violations().raise(
        {.property =
             std::string(broken.is_wrong_setting ? wrong_setting_property : broken.property),
         .sentence = broken.text(),
         .event = seen.event,
         .at = seen.at,
         .node = seen.node,
         .witnesses = {seen.event},
         .code = std::string(broken.rule.code),
         .quote = broken.quote,
         .promise = broken.promise,
         .known_as = broken.known_as,
         .step = seen.event,
         .values = broken.values});
  }
}

// Verifies that a node's actual state matches what it has reported to the checks. Skips a node that
// is down or whose reports wait for a flush, and all nodes once a disk may have lost durable data.
[[gnu::always_inline]] inline void RunObserver::verify_node_state(NodeId node, const World& world) {
  if (!checks_.violations().empty() || injector_.has_left_fault_model()) return;
  StateMatchesFacts* check = checks_.accounts(group_of_[node.value]);
  if (check == nullptr || !world.is_up(node) || !world.machine(node).is_settled()) return;
  if (!check->confirm(world.process(node), node, world.incarnation(node)))
    handle_state_mismatch(node, world);
}

void RunObserver::verify_changed_nodes(const World& world) {
  for (const NodeId node : earlier_changed_nodes_) verify_node_state(node, world);
  earlier_changed_nodes_.clear();
  verify_node_state(std::exchange(last_changed_node_, {}), world);
}

// Handles a node whose actual state, from account(), was not confirmed to match its reports. A
// difference or an exception is a violation. If the algorithm does not implement account(), its
// group is no longer compared.
[[gnu::noinline]] void RunObserver::handle_state_mismatch(NodeId node, const World& world) {
  const std::size_t group = group_of_[node.value];
  const StatedFact here{nullptr, world.last_event(),     {}, world.now(),
                        node,    world.incarnation(node)};
  const auto compare = [&] {
    const std::optional<ReportedState> actual_state = world.process(node).account();
    actual_state ? checks_.accounts(group)->compare(*actual_state, here)
                 : checks_.stop_comparing(group);
  };
  checks_.guarded(here, compare, "account");
}

[[gnu::flatten]] void RunObserver::record(const HistoryLine& line) {
  if (recorder_ != nullptr) recorder_->line(line);
  metrics_.record(line, faults_so_far());
  injector_.leaders().set_client_outage_start(
      std::min(metrics_.all().down_since(), metrics_.writes().down_since()));
  for (RunListener* each : line_listeners_) each->line(line);
}

void RunObserver::crashed(const Occurrence& seen) {
  injector_.crashed(seen.node, seen.at);
  if (driver_ != nullptr) driver_->crashed(seen.node);
  executed_by_node_[seen.node.value] = 0;
  for (const ClientOperation& op : history_.crashed(seen.node, seen.at)) {
    ++abandoned_requests_;
    record({.invocation = false,
            .operation = &op,
            .event = seen.event,
            .is_abandoned = true,
            .failure = HistoryRecorder::crash_of(seen.node)});
  }
}

void RunObserver::finish(Time at, EventId last, bool cut_short) {
  cut_short ? checks_.cut_short(at, last) : checks_.finish(at, last, judges_objectives_);
  checks_.release();
}

std::uint64_t RunObserver::bytes_held() const {
  return checks_.bytes_held() + history_.bytes_held();
}

std::uint64_t RunObserver::decisions() const {
  return std::ranges::fold_left(highest_slot_by_group_, std::uint64_t{0}, std::plus{});
}

Report RunObserver::report() const {
  Report report;
  for (const Violation& violation : checks_.violations().all()) {
    if (violation.property == wrong_setting_property) {
      report.cannot_judge_run(
          Note("wrong_setting", violation.sentence.text()).with("rule", violation.code));
    } else {
      report.violations.push_back(violation);
    }
  }
  for (const Checks::Active& check : checks_.active()) {
    const std::optional<Note>& why = check.decisions.why_undecided;
    report.checks.push_back({std::string(check.info.name), checks_.decided(check), why});
    if (!why) continue;
    const bool is_owed = why->code == "cut_short";
    if (is_owed || (check.info.judges_objectives && judges_objectives_)) {
      report.claims.push_back({ClaimKind::check, std::string(check.info.name),
                               is_owed ? ClaimState::undecided : ClaimState::starved,
                               reason_of_check(check.info.name, *why)});
    }
  }
  return report;
}

OperationCounts RunObserver::operation_counts() const {
  return {.invoked = history_.invoked_count(),
          .ok = history_.ended_count(Completion::ok),
          .fail = history_.ended_count(Completion::fail),
          .info = history_.ended_count(Completion::info),
          .abandoned = abandoned_requests_,
          .open = history_.open_count(),
          .by_kind = metrics_.operations()};
}

}  // namespace ballast
