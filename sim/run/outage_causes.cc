#include "sim/run/outage_causes.h"

#include <algorithm>
#include <set>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"

namespace ballast {
namespace {

// The faults that hold at one time.
class StandingFaults {
 public:
  StandingFaults(const FaultTimeline& timeline, Time at) {
    for (const FaultPeriod& each : timeline.periods()) {
      if (each.from > at || each.until <= at) continue;
      if (each.target == FaultTarget::crash || each.target == FaultTarget::pause)
        down_.insert(each.node);
      if (each.name == "cut") cuts_.push_back(each.links);
      if (each.name == cpu_overloaded) overloaded = each.node;
      names.insert(in_quotes(each.target == FaultTarget::crash ? "crash" : each.name));
    }
  }

  // Those of the nodes that run, and that can talk to `peer` if one is given.
  std::vector<NodeId> working(std::vector<NodeId> nodes, NodeId peer = {}) const {
    std::erase_if(nodes, [&](NodeId node) {
      return down_.contains(node) || std::ranges::any_of(cuts_, [&](const LinkSet& cut) {
               return cut.contains(node, peer) || cut.contains(peer, node);
             });
    });
    return nodes;
  }

  bool separate(const Group& senders, const Group& receivers) const {
    return std::ranges::all_of(senders.nodes,
                               [&](NodeId node) { return working(receivers.nodes, node).empty(); });
  }

  NodeId overloaded;
  std::set<std::string> names;

 private:
  std::set<NodeId> down_;
  std::vector<LinkSet> cuts_;
};

// Why the faults keep a group from serving; empty if they do not. A stateless group has no
// `voters`.
std::string why_stopped(const Group& group, const Voters* voters, const StandingFaults& faults) {
  const std::vector<NodeId> up = faults.working(group.nodes);
  const std::string name = in_quotes(group.name);
  if (up.empty()) return formatted("no node of {} is running", name);
  // A group without quorums, such as the servers of shards, counts as needing all its nodes.
  if (voters == nullptr || voters->fewest() >= std::max<std::size_t>(group.nodes.size(), 3))
    return "";
  if (!voters->can_go_on(up)) {
    return formatted("no quorum, with {} of the {} nodes of {} running", up.size(),
                     group.nodes.size(), name);
  }
  const auto can_lead = [&](NodeId node) { return voters->can_go_on(faults.working(up, node)); };
  return std::ranges::any_of(up, can_lead)
             ? ""
             : formatted("no quorum, because {} is partitioned", name);
}

// Looks at the groups that requests pass, in the middle of the outage.
std::string cause_of_outage(const RunContext& run, const Outage& outage,
                            std::span<const Failover> failovers) {
  const Scenario& s = run.scenario;
  const auto target = std::ranges::find(s.groups, s.workload->target, &NodeGroup::name);
  if (target == s.groups.end()) return {};
  for (const auto& [node, download] : run.observer.downloads()) {
    const Duration overlap =
        std::min(download.to, outage.to) - std::max(download.from, outage.from);
    // A download that outlasts the outage was not needed.
    if (download.to <= outage.to && overlap > outage.length() / 2)
      return formatted("{} was fetching a snapshot for {}", node,
                       rounded(download.to - download.from));
  }
  const StandingFaults faults(run.observer.checks().faults(), outage.from + outage.length() / 2);
  const std::vector<Group> groups = s.node_groups();
  const auto index = [&](const NodeGroup* group) {
    return static_cast<std::size_t>(group - s.groups.data());
  };
  std::set<NodeId> on_path;
  std::vector<std::string> reasons;  // for each group that serves requests itself
  for (const NodeGroup* group : s.reached_from(*target)) {
    const Group& own = groups[index(group)];
    on_path.insert(own.nodes.begin(), own.nodes.end());
    const bool is_stateless =
        group->forwards() || group->algorithm->options(group->config).capacity() > 0;
    std::string why =
        why_stopped(own, is_stateless ? nullptr : &run.observer.voters()[index(group)], faults);
    if (group == &*target && !why.empty()) return why;
    if (why.empty() && group != &*target && faults.separate(groups[index(&*target)], own))
      why = formatted("{} is cut off from {}", in_quotes(target->name), in_quotes(own.name));
    if (!group->forwards()) reasons.push_back(std::move(why));
  }
  if (!reasons.empty() && std::ranges::count(reasons, "") == 0) return first_few(reasons, 2);
  if (faults.separate(groups.back(), groups[index(&*target)]))
    return "the clients are cut off from " + in_quotes(target->name);
  for (const Failover& each : failovers) {
    if (!on_path.contains(each.lost) || each.overlap(outage) < outage.length() / 4) continue;
    return formatted("no leader for {} after the loss of {}", rounded(each.length()), each.lost);
  }
  if (on_path.contains(faults.overloaded))
    return formatted("the CPU of {} is overloaded", faults.overloaded);
  return faults.names.size() == 1 ? formatted("the only fault then is {}", *faults.names.begin())
                                  : "";
}

// Names the end of the last cut, if the outage went on for long while TCP was backing off.
std::string backoff_in(const RunContext& run, const Outage& outage) {
  const auto& hold = run.world.counters().longest_hold;
  Time healed;
  for (const FaultPeriod& each : run.observer.checks().faults().periods()) {
    if (each.name == "cut" && each.from < outage.to) healed = std::max(healed, each.until);
  }
  const Time resumed = std::min(hold.until, outage.to);
  if (healed <= std::max(outage.from, hold.until - hold.length) ||
      resumed - healed < outage.length() / 10)
    return {};
  return formatted("the links healed at {}, but TCP was still backing off", to_brief_text(healed));
}

}  // namespace

void tell_outages(const RunContext& run, std::span<const Outage> outages,
                  std::span<const Failover> failovers) {
  if (outages.empty()) return;
  const auto with_cause = [&](const std::string& text, const Outage& outage) {
    const std::string cause =
        joined({cause_of_outage(run, outage, failovers), backoff_in(run, outage)}, "; ");
    return joined({text, cause}, ": ");
  };
  const Outage& longest = *run.outcome.outage;
  run.outcome.findings.push_back(with_cause(
      formatted(
          "No request succeeded for {}, from {} to {}{}", rounded(longest.length()),
          to_brief_text(longest.from),
          longest.to == run.world.now() ? "the end of the run" : to_brief_text(longest.to),
          outages.size() == 1 ? "" : formatted(" (the longest of {} outages)", outages.size())),
      longest));
  if (const Outage& last = outages.back(); last.is_final) {
    run.outcome.final_outage =
        with_cause(formatted("unavailable from {} on", rounded(last.from - Time{})), last);
  }
}

// A few losses in a row are no news.
void tell_backoff(const RunContext& run) {
  const auto& [path, length, until] = run.world.counters().longest_hold;
  if (length < Duration{1'400'000'000}) return;
  run.outcome.findings.push_back(formatted(
      "TCP held up a message from {} to {} for {}, until {}: its retransmissions back off",
      run.world.name(path.from), run.world.name(path.to), rounded(length), to_brief_text(until)));
}

void tell_failing_clients(const RunContext& run) {
  RunOutcome& outcome = run.outcome;
  if (outcome.abandoned > 0) outcome.findings.push_back(abandoned_text(outcome.abandoned));
  std::set<NodeId> clients = run.observer.metrics().failing_clients();
  run.observer.history().for_each_open([&](const ClientOperation& op) {
    if (run.world.now() - op.invoked > outcome.latencies.max()) clients.insert(op.client);
  });
  if (outcome.failures.count() < 5 ||
      clients.size() > std::min(run.scenario.client_count() / 2, 4U))
    return;
  outcome.findings.push_back(
      Sentence("All failed requests were those of {}", std::vector(clients.begin(), clients.end()))
          .text(run.scenario.server_count()));
}

// A script places its few requests around the faults on purpose, and random faults are many.
void note_idle_faults(const RunContext& run) {
  if (run.observer.history().invoked() == 0 || run.scenario.workload->script ||
      run.scenario.has_random_faults || !run.observer.violations().empty())
    return;
  std::vector<std::string> idle;
  for (const FiredFault& each : run.injector.fired()) {
    const Fault& fault = each.fault;
    const Time end = fault.lasts ? saturating_add(fault.at, *fault.lasts) : Time::max();
    const FaultProperties kind = properties_of(fault.action);
    if (!each.fired || kind.instant || kind.needs == FaultNeeds::clients ||
        !run.observer.metrics().was_idle({fault.at, end}))
      continue;
    idle.push_back(formatted("{} at {}", name_of(fault.action), to_brief_text(fault.at)));
  }
  run.outcome.idle_faults = idle.size();
  if (idle.empty()) return;
  run.outcome.notes.push_back(
      formatted("{} met no request, and so tested nothing that clients see: {}",
                counted(idle.size(), "fault"), first_few(idle, 3)));
}

}  // namespace ballast
