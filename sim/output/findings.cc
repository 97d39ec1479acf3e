#include "sim/output/findings.h"

#include <algorithm>
#include <map>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/output/outages.h"
#include "sim/run/operator_commands.h"

namespace ballast {
namespace {

Sentence elections_of_group(const std::vector<Tenure>& tenures) {
  // A finding should fit a line, so a longer series names only its first and last election.
  constexpr std::size_t max_named_elections = 4;
  Sentence words("{} was elected at {}", tenures.front().node, tenures.front().from);
  if (tenures.size() > max_named_elections) {
    return words +=
           Sentence("; {} followed, the last of {} at {}", counted(tenures.size() - 1, "election"),
                    tenures.back().node, tenures.back().from);
  }
  for (const Tenure& each : std::span(tenures).subspan(1))
    words += Sentence(", then {} at {}", each.node, each.from);
  return words;
}

std::vector<Note> election_findings(const LeaderTimeline& leaders, const NodeNames& names) {
  // A sharded service has many groups, whose elections would crowd out the other findings.
  constexpr std::size_t max_groups = 3;
  std::map<std::size_t, std::vector<Tenure>> by_group;
  for (const Tenure& each : leaders.tenures()) {
    if (!each.is_renewal) by_group[each.group].push_back(each);
  }
  Findings findings(names);
  for (const auto& [group, all] : by_group) {
    if (findings.all().size() == max_groups) break;
    findings.add("leaders_elected", elections_of_group(all))
        .with("elections", all.size())
        .with("first", findings.name_of(all.front().node))
        .with("last", findings.name_of(all.back().node))
        .with("last_at", all.back().from);
  }
  if (by_group.size() > max_groups)
    findings.add("more_groups_elected",
                 {"{} elected leaders too", counted(by_group.size() - max_groups, "more group")});
  return findings.all();
}

std::vector<Note> command_findings(const std::vector<FaultRecord>& faults) {
  constexpr std::size_t max_listed = 12;
  std::vector<Note> notes;
  std::uint64_t further = 0, further_effective = 0;
  for (const FaultRecord& each : faults) {
    if (!each.command) continue;
    if (notes.size() < max_listed) {
      notes.emplace_back(note_on_command(each.fault, *each.command)).message.insert(0, "The ");
    } else {
      ++further;
      further_effective += each.command->took_effect_at.has_value();
    }
  }
  if (further > 0) {
    notes.push_back({"further_commands",
                     formatted("Of {}, {} took effect; summary.json has each under \"faults\"",
                               counted(further, "further command"), further_effective)});
  }
  return notes;
}

// Has an operator for each kind of RunFinding.
struct Wording {
  const Scenario& scenario;
  const RunOutcome& outcome;
  Findings findings{scenario.node_names()};

  void operator()(const TwoLeaders& found) {
    const auto& [first, second, longest] = found;
    findings
        .add("two_leaders", {"{} and {} both had the role of a leader for {}, from {} on; if that "
                             "must never happen, add the check one_holder",
                             first.node, second.node, rounded(longest), second.from})
        .with("first", findings.name_of(first.node))
        .with("second", findings.name_of(second.node))
        .with("at", second.from)
        .with("length_ns", longest);
  }

  void operator()(const DecidingDefaults& found) {
    if (found.silent_peer) {
      findings.add("silent_crash",
                   {"The crash of {} is a loss of power, so its callers wait for their "
                    "timeouts; with \"refuse\": true, only the process dies",
                    found.silent_peer});
    }
    if (found.dead_target) {
      findings.add(
          "clients_without_health_checks",
          {"Clients have no health checks, so {} keeps its share of their jobs while it is "
           "down; see workload.attempts and workload.sticky",
           found.dead_target});
    }
    if (found.errors_not_retried > 0) {
      findings
          .add("errors_not_retried",
               {"A client retries only an unanswered job (workload.attempts), and {} of the jobs "
                "ended with an error; a balancer or a call can retry those",
                share_text(found.errors_not_retried, found.ended_jobs)})
          .with("count", found.errors_not_retried);
    }
    if (found.slow_jobs_retried > 0) {
      findings
          .add(
              "slow_jobs_retried",
              {"A client retries a job after {} even if nothing has failed (workload.retry_after), "
               "and {} of the jobs took longer",
               to_text(*scenario.workload->retry_after),
               share_text(found.slow_jobs_retried, found.ended_jobs)})
          .with("count", found.slow_jobs_retried);
    }
  }

  void operator()(const TcpBackoff& found) {
    findings
        .add("tcp_backoff",
             {"TCP held up a message from {} to {} for {}, until {}: its retransmissions back off",
              findings.name_of(found.from), findings.name_of(found.to),
              rounded(found.held.length()), to_brief_text(found.held.to)})
        .with("held_ns", found.held.length())
        .with("until", found.held.to);
  }

  void operator()(const FewClientsFailed& found) {
    findings.add("few_clients_failed", {"All failed requests were those of {}", found.clients})
        .with("clients", findings.names_of(found.clients));
  }

  void operator()(const RollingRestartEnded& found) {
    findings.add("rolling_restart_ended", {"A rolling restart took {}", rounded(found.longest)})
        .with("duration", found.longest);
  }

  void operator()(const ReplicaBehind& found) {
    const std::string node = findings.name_of(found.oldest.node);
    Sentence words("{} is still behind at the end, after {}", node,
                   rounded(outcome.service.measured_until - found.oldest.since));
    if (found.oldest.snapshots > 1)
      words += Sentence(" and {} snapshots in a row (the log behind a snapshot may be too short)",
                        found.oldest.snapshots);
    if (found.replicas > 1) words += Sentence("; {} replicas are behind in all", found.replicas);
    findings.add("replica_behind", words)
        .with("node", node)
        .with("since", found.oldest.since)
        .with("snapshots", found.oldest.snapshots)
        .with("replicas", found.replicas);
  }
};

}  // namespace

std::vector<Note> findings_of(const Scenario& scenario, const RunOutcome& outcome) {
  std::vector<Note> all;
  const auto add = [&](const std::vector<Note>& more) {
    all.insert(all.end(), more.begin(), more.end());
  };
  const Explanation& explanation = explanation_of(outcome);
  for (const OutageReport& each : explanation.outages) {
    if (each.is_worth_reporting) all.push_back(finding_on(each, scenario, outcome));
  }
  add(command_findings(outcome.faults));
  const auto elections = static_cast<std::ptrdiff_t>(all.size());
  add(election_findings(outcome.activity.leaders, scenario.node_names()));
  add(outcome.findings);
  // A split vote is told before the election that settles it.
  std::stable_partition(all.begin() + elections, all.end(),
                        [](const Note& each) { return each.code == "split_vote"; });
  Wording wording{scenario, outcome};
  for (const RunFinding& each : explanation.findings) std::visit(wording, each);
  add(wording.findings.all());
  return all;
}

std::vector<Note> notes_of(const Scenario& scenario, const RunOutcome& outcome) {
  std::vector<Note> notes = outcome.notes;
  if (const std::optional<Note> omitted = note_on_omitted_requests(scenario, outcome))
    notes.push_back(*omitted);
  return notes;
}

}  // namespace ballast
