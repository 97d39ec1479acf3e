#include "sim/nemesis/context.h"

#include <algorithm>

#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// A trip needs a length even if the network and the disks take no time.
constexpr Duration shortest_trip{10'000};

// A short baseline misses the rarest writes, so the kinds that need no knowledge of the node are
// always among them.
std::vector<std::string> rare_writes_of(const NodeGroup& group, const Baseline& baseline) {
  if (!group.algorithm->writes) return {};
  std::vector<std::string> kinds = baseline.rare_writes;
  const auto add = [&](std::string_view kind) {
    if (std::ranges::count(kinds, kind) == 0) kinds.emplace_back(kind);
  };
  if (group.abilities.has(Ability::visible_steps)) add(WriteKinds::replace);
  if (!group.abilities.has(Ability::threads)) return kinds;
  for (const std::string_view kind : WriteKinds::rare_in_files) add(kind);
  return kinds;
}

// A run without faults lacks the messages of repairs, such as a snapshot or a transfer of state. So
// only a program, which declares no messages, has to make do with those of the baseline.
std::vector<std::string> message_kinds_of(const NodeGroup& group, const Baseline& baseline) {
  const std::span<const std::string_view> declared = group.algorithm->messages;
  if (declared.empty()) return baseline.message_kinds;
  return {declared.begin(), declared.end()};
}

// Whether the clients test the first group, and all other groups are spared. Faults on the links of
// those would only thin out the faults among the members.
bool has_only_auditors(const Scenario& scenario) {
  return scenario.client_count() > 0 && &scenario.workload_target() == &scenario.groups.front() &&
         scenario.groups.size() > 1 &&
         std::all_of(scenario.groups.begin() + 1, scenario.groups.end(),
                     [](const NodeGroup& each) { return each.is_spared; });
}

}  // namespace

NemesisContext context_of(const Scenario& scenario, const NodeGroup& first,
                          const Baseline& baseline) {
  NemesisContext context;
  context.members = first.count;
  context.servers = scenario.server_count();
  context.clients = scenario.client_count();
  context.inactivity_timeout = inactivity_timeout_of(scenario);
  // round_trip() estimates a slow exchange, and a request takes about two exchanges, so both are
  // halved. The measured latency matters for code that replicates only with its heartbeats.
  context.trip_time =
      std::max({round_trip(scenario) / 2, baseline.median_latency / 2, shortest_trip});
  context.duration = scenario.duration;
  context.rare_writes = rare_writes_of(first, baseline);
  context.record_kinds = baseline.record_kinds;
  context.message_kinds = message_kinds_of(first, baseline);
  context.forms_quorums = baseline.forms_quorums;
  context.is_diskless =
      first.algorithm->forgets || std::ranges::any_of(scenario.groups, [&](const NodeGroup& each) {
        return each.algorithm->forgets && is_called(scenario, each);
      });
  context.targets_all_groups = has_connected_groups(scenario) && !has_only_auditors(scenario);
  context.has_stated_leader = std::ranges::any_of(scenario.groups, &NodeGroup::states_leader);
  NodeId node;
  for (const NodeGroup& group : scenario.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      node = node.next();
      if (scenario.has(group, Ability::gray_failures)) context.endpoints.push_back(node);
    }
  }
  context.timers.assign(first.algorithm->timers.begin(), first.algorithm->timers.end());
  context.may_count_ticks = !first.abilities.has(Ability::timeout_timers);
  context.has_threads = first.abilities.has(Ability::threads);
  context.survives_damaged_files = first.abilities.has(Ability::damaged_files);
  context.takes_commands = first.takes_commands() && scenario.has(first, Ability::commands) &&
                           why_no_commands(scenario).empty();
  return context;
}

std::string_view why_no_commands(const Scenario& scenario) {
  if (scenario.groups.size() > 1 && !has_only_auditors(scenario))
    return "other groups may rely on its members";
  // A command names the voters in a bit mask.
  constexpr std::uint32_t voter_mask_bits = 64;
  if (scenario.groups.front().count >= voter_mask_bits) return "it has more than 63 nodes";
  return {};
}

}  // namespace ballast
