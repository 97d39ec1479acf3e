#include "sim/run/liveness/excuses.h"

#include <algorithm>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/random.h"
#include "sim/base/text.h"
#include "sim/run/liveness/request_classes.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// Each rule below returns a reason why unanswered requests may not be the nodes' fault, or an empty
// string if that reason does not apply.

std::string nothing_asked(const MissedDeadline& missed) {
  if (missed.was_asked) return {};
  return "no operation was begun after the healing at " + to_text(missed.usage_at_healing.at) +
         "; this check needs arrivals without a script or a stop";
}

std::string too_little_asked(const MissedDeadline& missed) {
  if (missed.was_asked_enough) return {};
  return std::string("too few operations were begun to rule out ") +
         (missed.run.scenario.network.loss.is_zero() ? "chance; raise the request rate"
                                                     : "message loss");
}

std::string clients_idle(const MissedDeadline& missed) {
  if (missed.has_unanswered_request) return {};
  return "the latest operation was answered, but the clients began no other for " +
         to_text(missed.time_without_answer) + "; raise \"timeout_multiple\" or the request rate";
}

std::string server_disabled(const MissedDeadline& missed) {
  if (std::ranges::none_of(missed.run.scenario.groups, &NodeGroup::forwards)) return {};
  std::set<std::int64_t> disabled;
  for (const OperatorCommand& each : missed.run.world.pools().commands) {
    if (each.what() == Administration::disable) disabled.insert(each.request.command.value);
    if (each.what() == Administration::enable) disabled.erase(each.request.command.value);
  }
  return disabled.empty()
             ? ""
             : "the operator has disabled a server, and the healing does not enable it";
}

// Returns a reason if replayed traffic may be overloading the servers, because the liveness check
// cannot slow a recording down. That is assumed if the nodes were working off a backlog, and always
// for `work` requests, whose servers report no such progress.
std::string recording_overloads(const MissedDeadline& missed) {
  const Workload& workload = *missed.run.scenario.workload;
  if (!std::holds_alternative<Replay>(workload.arrivals) ||
      (workload.operations.work == 0 && !missed.nodes_worked_on_backlog))
    return {};
  return "the replayed requests got no answer, but the check cannot slow down a recording to rule "
         "out overload; use \"poisson\" arrivals";
}

std::string resource_overloaded(const MissedDeadline& missed) {
  const std::string resource =
      overloaded_resource(missed.run.scenario, missed.run.world, missed.usage_at_healing);
  return resource.empty() ? ""
                          : "requests got no answer for " + to_text(missed.time_without_answer) +
                                ", while " + resource;
}

// Returns a reason if a snapshot download has advanced in the last quarter of the clients' wait.
std::string still_downloading(const MissedDeadline& missed) {
  if (!missed.run.observer.has_downloaded_since(missed.run.world.now() -
                                                missed.time_without_answer / 4))
    return {};
  return "a node was still fetching a snapshot when the wait ended";
}

std::string voters_lost(const MissedDeadline& missed) {
  const Core& core = *missed.core;
  const bool may_lack_voter =
      has_unknown_voters(missed.run) &&
      core.nodes.size() + core.left_dead.size() != missed.run.world.node_count();
  if (!may_lack_voter && has_quorums(core, missed.run.world, missed.run.observer.voters()))
    return {};
  return "the voters changed, and too few of them can start";
}

std::string voters_unknown(const MissedDeadline& missed) {
  for (std::size_t g = 0; g < missed.run.scenario.groups.size(); ++g) {
    if (std::string why = why_voters_may_be_gone(missed.run, g); !why.empty()) return why;
  }
  return {};
}

// The check has healed all nodes that can start.
std::string quorum_guessed(const MissedDeadline& missed) {
  if (!is_quorum_guessed(missed.run, *missed.core)) return {};
  return "a node with a damaged disk cannot start, and its group does not state its voters";
}

std::string no_path(const MissedDeadline& missed) {
  const NodeId first = missed.core->nodes.front();
  for (const NodeId node : missed.core->nodes) {
    if (node.value <= missed.run.scenario.server_count() &&
        !missed.run.world.network().has_path(first, node))
      return "network.topology has no path between " + to_text(first) + " and " + to_text(node);
  }
  return {};
}

// Returns a reason if lost requests may be holding all connections of a proxy. To test that, it
// restarts the proxies in a fault-free copy of the simulation, and sees whether answers resume.
std::string proxy_connections_held(const MissedDeadline& missed) {
  const Counters& counters = missed.run.world.counters();
  std::vector<NodeId> proxies;
  std::string name;
  for (const NodeGroup& group : missed.run.scenario.groups) {
    for (const NodeId node : missed.run.nodes_in(group)) {
      if (!group.traits(group.config_of(node)).holds_places) continue;
      proxies.push_back(node);
      name = group.name;
    }
  }
  if (proxies.empty() || counters.all_dropped() + counters.crashes == 0) return {};
  World copy = missed.run.world;
  for (const NodeId node : proxies) copy.crash(node);
  for (std::size_t i = enumerators(Obstacle{}).size(); i-- > 0;)
    repair(static_cast<Obstacle>(i), copy);
  if (!next_answer(std::move(copy), Time::max(), missed.awaited)) return {};
  return "lost requests may hold all connections of " + in_quotes(name) +
         ", because it waits for their answers; set its per_try_timeout to 10s or less";
}

// Continues a copy of the simulation with another seed, and returns the time until a client gets an
// answer, if one does. A longer search mistakes fewer slow algorithms for stuck ones. External
// programs get a shorter one, because each of their events costs as much as dozens of built-in
// ones. A stall is a livelock only if chance does not end it.
//
// One long run with a new seed tries as many random timeouts as several short ones, and copies the
// world only once. To be copied, an external program must repeat all its steps since it booted.
std::optional<Duration> answer_by_chance(const MissedDeadline& missed) {
  // These lengths are multiples of the events of the run so far.
  constexpr std::uint64_t long_search = 50;
  constexpr std::uint64_t short_search = 6;
  constexpr std::uint64_t shortest_search = 1;
  constexpr std::uint64_t max_events = 320'000;  // Five nodes can hold thousands of elections.
  std::uint64_t length =
      missed.run.scenario.all_have(Ability::cheap_experiments) ? long_search : short_search;
  if (missed.have_programs_spent_allowance) length = shortest_search;
  const World& world = missed.run.world;
  World copy = world;
  copy.reseed(mix(world.seed()) + 1);
  const std::uint64_t events = std::min(length * world.counters().events, max_events);
  const std::optional<Time> at = next_answer(std::move(copy), Time::max(), missed.awaited, events);
  return at ? std::optional(*at - world.now()) : std::nullopt;
}

// Returns a reason if the stall may be a streak of split votes: the nodes kept holding elections,
// and another seed brings an answer. The seed alone is not enough, because a leader that repeats
// one message forever is stuck, even if it is deposed some day.
std::string unlucky_timeouts(const MissedDeadline& missed) {
  const std::optional<Duration> later =
      missed.nodes_held_elections ? answer_by_chance(missed) : std::nullopt;
  if (!later) return {};
  return "no " + (missed.awaited.stuck == nullptr ? "operation" : to_text(*missed.awaited.stuck)) +
         " was answered for " + to_text(missed.time_without_answer) +
         ", but chance can end that: with another seed one is answered within " +
         to_text(1_s * (later->ns / (1_s).ns + 1));
}

bool was_told_to_change_voters(const World& world) {
  return std::ranges::any_of(world.pools().commands, [](const OperatorCommand& each) {
    return each.what() != Administration::transfer_leadership && !each.was_refused();
  });
}

// A client that does not retry learns of a dead or removed server only when a request times out
// there. With a timeout of 30 s and two such servers, it may need a minute to find a working one.
bool may_have_asked_only_dead_servers(const MissedDeadline& missed) {
  if (missed.is_client_retrying) return false;
  if (!missed.core->left_dead.empty()) return true;
  const RunView& run = missed.run;
  const std::int64_t max_dead = was_told_to_change_voters(run.world)
                                    ? run.scenario.server_count() - 1
                                    : run.world.node_count() - std::ssize(missed.core->nodes);
  // The client may also have spent a timeout on a server of the core that had no leader yet.
  return max_dead > 0 &&
         run.scenario.workload->timeout >= missed.time_without_answer / (max_dead + 1);
}

std::string unlucky_requests(const MissedDeadline& missed) {
  const bool may_miss = missed.awaited.stuck != nullptr || may_have_asked_only_dead_servers(missed);
  if (!may_miss || !answer_by_chance(missed)) return {};
  return "the few requests since the healing have failed by chance, as at a dead node";
}

struct ExcuseRule {
  NoteCode code;
  std::string (*why)(const MissedDeadline&);
  // The claim is starved if nothing was owed, and exempt if the plan of the run shows the reason.
  // How the nodes have behaved can only leave it undecided.
  ClaimState state;
  // The reason follows from a workload that ends, so with Liveness::optional the run can hold.
  bool spares_optional_check = false;
  bool needs_no_core = false;
};

// These are the reasons not to report a stall as a violation, in the order in which they are tried.
// The last three are expensive, because they simulate a copy of the run.
constexpr ExcuseRule excuse_rules[] = {
    // The clients must have asked.
    {"nothing_asked", nothing_asked, ClaimState::starved, /*spares_optional_check=*/true},
    {"too_little_asked", too_little_asked, ClaimState::undecided, /*spares_optional_check=*/true},
    {"clients_idle", clients_idle, ClaimState::starved, /*spares_optional_check=*/true},
    // The healed nodes must be a connected quorum that is allowed to serve.
    {"server_disabled", server_disabled, ClaimState::exempt},
    {.code = "voters_unknown",
     .why = voters_unknown,
     .state = ClaimState::exempt,
     .needs_no_core = true},
    {"voters_lost", voters_lost, ClaimState::exempt},
    {"quorum_guessed", quorum_guessed, ClaimState::exempt},
    {"no_path", no_path, ClaimState::exempt},
    // The nodes must not be overloaded, fetching a snapshot, or out of connections.
    {"recording_overloads", recording_overloads, ClaimState::exempt,
     /*spares_optional_check=*/true},
    {"still_downloading", still_downloading, ClaimState::undecided},
    {"resource_overloaded", resource_overloaded, ClaimState::undecided},
    {.code = "proxy_connections_held",
     .why = proxy_connections_held,
     .state = ClaimState::undecided,
     .needs_no_core = true},
    // Other random choices must not end the stall.
    {"unlucky_timeouts", unlucky_timeouts, ClaimState::undecided},
    {"unlucky_requests", unlucky_requests, ClaimState::undecided, /*spares_optional_check=*/true}};

}  // namespace

bool RunCheck::is_excused(const MissedDeadline& missed, bool optional) {
  for (const ExcuseRule& rule : excuse_rules) {
    if (missed.core == nullptr && !rule.needs_no_core) continue;
    std::string why = rule.why(missed);
    if (why.empty()) continue;
    doubt(rule.state, Note(rule.code, std::move(why)), optional && rule.spares_optional_check);
    return true;
  }
  return false;
}

bool is_quorum_guessed(const RunView& run, const Core& core) {
  for (std::size_t g = 0; g < run.scenario.groups.size(); ++g) {
    const NodeGroup& group = run.scenario.groups[g];
    const Voters& voters = run.observer.voters()[g];
    const bool may_have_other_voters =
        group.traits().black_box || (group.takes_commands() && !group.traits().states_voters);
    if (may_have_other_voters && !voters.are_stated() &&
        !std::ranges::includes(core.nodes, voters.members()))
      return true;
  }
  return false;
}

bool has_unknown_voters(const RunView& run) {
  return std::ranges::any_of(run.observer.voters(), &Voters::have_changed) ||
         (run.observer.checks().all_of<FaultTolerance>().empty() &&
          run.observer.stated(facts<Reconfigured, VotersChanged>()) == 0 &&
          was_told_to_change_voters(run.world));
}

// The operator may have added a node that never runs as a member, and removed nodes may have ended.
// So an added voter counts only while it is ready.
std::string why_voters_may_be_gone(const RunView& run, std::size_t group) {
  const std::optional<BlackBox> box = run.scenario.groups[group].traits().black_box;
  if (!box) return {};
  const Voters& voters = run.observer.voters()[group];
  const std::string name = in_quotes(run.scenario.groups[group].name);
  std::vector<NodeId> usable = voters.members();
  for (const OperatorCommand& each : run.world.pools().commands) {
    if (run.observer.group_of(each.sent_to) != group || !changes_members(each.what()) ||
        each.was_refused())
      continue;
    if (!voters.are_stated())
      return formatted(R"(the operator has changed the members of {}, which has no "voters")",
                       name);
    if (each.outcome != Outcome::ok && !box->logs_voters &&
        each.what() != Administration::add_learner)
      return formatted("the voters of {} are unknown, because the outcome of the command of {} is",
                       name, to_brief_text(each.issued));
    std::erase_if(usable, [&](NodeId node) {
      const bool is_named =
          each.what() == Administration::set_voters || node.value == each.request.command.value;
      return is_named && !(run.world.is_up(node) && run.world.process(node).is_ready());
    });
  }
  return voters.can_go_on(usable) ? "" : formatted("too few voters of {} have joined it", name);
}

std::optional<Note> fault_outside_model_of(NodeId node, const RunView& run) {
  if (!run.injector.has_left_fault_model()) return std::nullopt;
  const Scenario& scenario = run.scenario;
  const auto group_of = [&](NodeId each) {
    return each.value <= scenario.server_count() ? run.observer.group_of(each)
                                                 : run.index_of(scenario.workload_target());
  };
  const std::vector<bool> is_concerned = groups_connected_to(group_of(node), scenario.groups);
  for (FaultRecord each : run.injector.history()) {
    if (!each.outside_model) continue;
    // A fault of links without selectors hits them all.
    std::vector<NodeId> hit;
    for_each_selector(each.fault.action, [&](const Selector& selector) {
      std::ranges::copy(nodes_of(selector), std::back_inserter(hit));
    });
    if (!hit.empty() &&
        std::ranges::none_of(hit, [&](NodeId one) { return is_concerned[group_of(one)]; }))
      continue;
    return Note("outside_fault_model",
                formatted("the nodes owe no progress after the fault {} at {}, which their fault "
                          "model does not allow",
                          in_quotes(name_of(each.fault.action)), each.fault.at))
        .with("fault", name_of(each.fault.action));
  }
  return std::nullopt;
}

}  // namespace ballast
