#include "sim/run/excuses.h"

#include <algorithm>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/run/request_classes.h"

namespace ballast {
namespace {

// Each of these functions returns its reason for the user, or nothing if it does not apply.

std::string nothing_asked(const Silence& s) {
  if (s.was_asked) return {};
  return "no operation was begun after the healing at " + to_text(s.healing.at) +
         "; this check needs arrivals without a script or a stop";
}

std::string too_little_asked(const Silence& s) {
  if (s.was_asked_enough) return {};
  return std::string("too few operations were begun to rule out ") +
         (s.run.scenario.network.loss.is_zero() ? "chance; raise the request rate"
                                                : "message loss");
}

std::string clients_idle(const Silence& s) {
  if (s.is_pending) return {};
  return "the latest operation was answered, but the clients began no other for " +
         to_text(s.length) + "; raise \"timeout_multiple\" or the request rate";
}

std::string server_disabled(const Silence& s) {
  if (std::ranges::none_of(s.run.scenario.groups, &NodeGroup::forwards)) return {};
  std::set<std::int64_t> disabled;
  for (const auto& [request, issued] : s.run.world.pools().commands) {
    const auto what = static_cast<Administration>(request.command.key);
    if (what == Administration::disable) disabled.insert(request.command.value);
    if (what == Administration::enable) disabled.erase(request.command.value);
  }
  return disabled.empty()
             ? ""
             : "the operator has disabled a server, and the healing does not enable it";
}

// Servers give no sign when they finish a request of the kind `work` too late.
std::string recording_overloads(const Silence& s) {
  const Workload& workload = *s.run.scenario.workload;
  if (!std::holds_alternative<Replay>(workload.arrivals) ||
      (workload.operations.work == 0 && !s.nodes_worked))
    return {};
  return "the replayed requests got no answer, but the check cannot slow down a recording to rule "
         "out overload; use \"poisson\" arrivals";
}

std::string resource_overloaded(const Silence& s) {
  const std::string resource = overloaded_resource(s.run.scenario, s.run.world, s.healing);
  return resource.empty()
             ? ""
             : "requests got no answer for " + to_text(s.length) + ", while " + resource;
}

std::string still_downloading(const Silence& s) {
  if (!s.run.observer.has_downloaded_since(s.run.world.now() - s.length / 4)) return {};
  return "a node was still fetching a snapshot when the wait ended";
}

std::string voters_lost(const Silence& s) {
  const bool may_lack_voter = has_unknown_voters(s.run) && !s.is_all_healed;
  if (!may_lack_voter && has_quorums(*s.core, s.run.world, s.run.observer.voters())) return {};
  return "the voters changed, and too few of them can start";
}

std::string quorum_guessed(const Silence& s) {
  for (std::size_t g = 0; g < s.run.scenario.groups.size() && !s.is_all_healed; ++g) {
    const NodeGroup& group = s.run.scenario.groups[g];
    const Traits traits = group.traits();
    if (!traits.takes_commands || traits.states_voters || s.run.observer.voters()[g].are_stated())
      continue;
    return in_quotes(group.name) +
           " takes an operator's commands but states no voters, so the majority that stalled may "
           "be no quorum; state them at each start, as in " +
           (group.program ? R"({"do": "observe", "fact": {"reconfigured": )"
                            R"({"index": 0, "voters": 7, "outgoing": 0, "learners": 0}}})"
                          : "step.observe(Reconfigured{{}, 7})") +
           " for n1, n2 and n3";
  }
  return {};
}

std::string no_path(const Silence& s) {
  const NodeId first = s.core->nodes.front();
  for (const NodeId node : s.core->nodes) {
    if (node.value <= s.run.scenario.server_count() && !s.run.world.network().has_path(first, node))
      return "network.topology has no path between " + to_text(first) + " and " + to_text(node);
  }
  return {};
}

// A restart frees the connections of a proxy. If the stall outlasts that, it has another cause.
std::string places_held(const Silence& s) {
  const Counters& counters = s.run.world.counters();
  std::vector<NodeId> proxies;
  std::string name;
  NodeId node;
  for (const NodeGroup& group : s.run.scenario.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      node = node.next();
      if (!group.traits(group.config_of(node)).holds_places) continue;
      proxies.push_back(node);
      name = group.name;
    }
  }
  if (proxies.empty() || counters.all_dropped() + counters.crashes == 0 ||
      !answers_after_restart(s.run.world, proxies, s.awaited))
    return {};
  return "lost requests may hold all connections of " + in_quotes(name) +
         ", because it waits for their answers; set its per_try_timeout to 10s or less";
}

// The longer the search, the fewer slow algorithms are taken for stuck. An event of a program
// costs as much as some dozens of built-in ones.
std::optional<Duration> answer_by_chance(const Silence& s) {
  const bool has_program = !s.run.scenario.all_have(Ability::cheap_experiments);
  return answer_with_another_seed(s.run.world, s.is_too_dear ? 1 : has_program ? 6 : 50, s.awaited);
}

// A leader that repeats one message forever is stuck, even if it may be deposed some day.
std::string unlucky_timeouts(const Silence& s) {
  const std::optional<Duration> later = s.nodes_competed ? answer_by_chance(s) : std::nullopt;
  if (!later) return {};
  return "no " + (s.awaited.stuck == nullptr ? "operation" : to_text(*s.awaited.stuck)) +
         " was answered for " + to_text(s.length) +
         ", but chance can end that: with another seed one is answered within " +
         to_text(Duration{(later->ns / 1'000'000'000 + 1) * 1'000'000'000});
}

std::string unlucky_requests(const Silence& s) {
  const bool may_miss = s.awaited.stuck != nullptr || (!s.core->spared.empty() && !s.is_retried);
  if (!may_miss || !answer_by_chance(s)) return {};
  return "the few requests since the healing have failed by chance, as at a dead node";
}

struct ExcuseRule {
  std::string (*why)(const Silence&);
  Excuse::Weight weight;
  bool is_for_all_checks = false;
};

// The experiments are dear, and come last.
constexpr ExcuseRule excuse_rules[] = {
    // The clients must have asked.
    {nothing_asked, Excuse::Weight::optional},
    {too_little_asked, Excuse::Weight::optional},
    {clients_idle, Excuse::Weight::optional},
    // The healed nodes must be a connected quorum that is allowed to serve.
    {server_disabled, Excuse::Weight::starved},
    {voters_lost, Excuse::Weight::starved},
    {quorum_guessed, Excuse::Weight::starved, /*is_for_all_checks=*/true},
    {no_path, Excuse::Weight::starved},
    // The world must give the nodes what they rely on.
    {recording_overloads, Excuse::Weight::optional},
    {still_downloading, Excuse::Weight::doubt},
    {resource_overloaded, Excuse::Weight::doubt},
    {places_held, Excuse::Weight::starved, /*is_for_all_checks=*/true},
    // Other random choices must not end the stall.
    {unlucky_timeouts, Excuse::Weight::doubt},
    {unlucky_requests, Excuse::Weight::optional}};

}  // namespace

std::optional<Excuse> find_excuse(const Silence& silence) {
  for (const ExcuseRule& rule : excuse_rules) {
    if (silence.core == nullptr && !rule.is_for_all_checks) continue;
    if (std::string why = rule.why(silence); !why.empty())
      return Excuse{rule.weight, std::move(why)};
  }
  return std::nullopt;
}

bool has_unknown_voters(const RunContext& run) {
  const auto changes_voters = [](const auto& issued) {
    return static_cast<Administration>(issued.first.command.key) !=
           Administration::transfer_leadership;
  };
  return run.observer.checks().all_of<FaultTolerance>().empty() &&
         run.observer.stated(facts<Reconfigured, VotersChanged>()) == 0 &&
         std::ranges::any_of(run.world.pools().commands, changes_voters);
}

}  // namespace ballast
