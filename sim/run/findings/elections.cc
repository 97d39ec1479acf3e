#include "sim/run/findings/elections.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include "sim/base/mean.h"
#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/check/voters.h"

namespace ballast {
namespace {

// A trial run lasts for this many election timeouts. A longer one would give a group more chances
// to break its ties, but take longer to simulate.
constexpr std::int64_t trial_election_timeouts = 20;

// The timeout range of each node in the first group that elects a leader.
struct ElectionTimeouts {
  std::vector<DurationRange> ranges;
  std::size_t quorum = 0;
  std::size_t group = 0;

  Duration shortest() const {
    return std::min_element(ranges.begin(), ranges.end(),
                            [](const auto& a, const auto& b) { return a.min < b.min; })
        ->min;
  }
  Duration longest() const {
    return std::max_element(ranges.begin(), ranges.end(),
                            [](const auto& a, const auto& b) { return a.max < b.max; })
        ->max;
  }
};

std::optional<ElectionTimeouts> election_timeouts_of(const Scenario& scenario) {
  std::uint32_t first = 1;
  for (const NodeGroup& group : scenario.groups) {
    if (group.traits().election_timeout) {
      const std::size_t g = static_cast<std::size_t>(&group - scenario.groups.data());
      ElectionTimeouts timeouts{{}, Voters(scenario.node_groups()[g]).fewest(), g};
      for (std::uint32_t i = 0; i < group.count; ++i) {
        timeouts.ranges.push_back(*group.traits(group.config_of({first + i})).election_timeout);
      }
      return timeouts;
    }
    first += group.count;
  }
  return std::nullopt;
}

std::optional<Note> why_too_few_are_up(const Voters& voters, const World& world) {
  const auto is_up = [&](NodeId node) { return world.is_up(node); };
  std::vector<NodeId> up;
  std::ranges::copy_if(voters.members(), std::back_inserter(up), is_up);
  if (voters.can_go_on(up)) return {};
  const std::vector<NodeId> known = voters.present();
  const auto running = static_cast<std::uint64_t>(std::ranges::count_if(known, is_up));
  return Note("too_few_up_to_elect",
              formatted("no leader: only {} of {} {} were up in the end", running, known.size(),
                        voters.are_stated() ? "voters" : "nodes"))
      .with("nodes", running);
}

// Formats a duration for a sentence: "300 ms" instead of "300ms".
std::string with_spaced_unit(Duration d) {
  std::string text = to_text(d);
  const auto unit = std::find_if(text.begin(), text.end(), [](char c) { return c >= 'a'; });
  text.insert(unit, ' ');
  return text;
}

Duration round_to_two_digits(Duration d) {
  std::int64_t rounding_unit = 1;
  while (d.ns / rounding_unit >= 100) rounding_unit *= 10;
  return {(d.ns + rounding_unit / 2) / rounding_unit * rounding_unit};
}

std::string to_text(std::size_t number) {
  constexpr std::array<std::string_view, 11> words{"no",  "one",   "two",   "three", "four", "five",
                                                   "six", "seven", "eight", "nine",  "ten"};
  return number < words.size() ? std::string(words[number]) : with_commas(number);
}

// Returns a note such as "all five election timeouts are 300 ms" if so many nodes always time out
// together, and vote for themselves, that none can win.
std::optional<Note> describe_tied_timeouts(const ElectionTimeouts& all) {
  const std::size_t nodes = all.ranges.size();
  const Duration lowest_maximum =
      std::min_element(all.ranges.begin(), all.ranges.end(), [](const auto& a, const auto& b) {
        return a.max < b.max;
      })->max;
  if (all.shortest() < lowest_maximum) return {};
  const auto tied_nodes = static_cast<std::size_t>(
      std::count_if(all.ranges.begin(), all.ranges.end(),
                    [&](const DurationRange& range) { return range.max == lowest_maximum; }));
  if (1 + nodes - tied_nodes >= all.quorum) return {};
  std::string which = to_text(tied_nodes) + " of " + to_text(nodes);
  if (tied_nodes == nodes) which = nodes == 2 ? "both" : "all " + to_text(nodes);
  return Note("equal_timeouts",
              formatted("{} election timeouts are {}", which, with_spaced_unit(lowest_maximum)))
      .with("nodes", tied_nodes)
      .with("timeout_ns", lowest_maximum);
}

std::optional<Note> split_votes(const ElectionTimeouts& all, const Scenario& scenario) {
  if (all.ranges.size() < 2) return {};
  if (std::optional<Note> equal = describe_tied_timeouts(all)) return equal;
  // The cap keeps the rounding and the round trip from overflowing.
  const Duration latency =
      round_to_two_digits(std::min(mean_of(scenario.network.latency), Duration::max() / 4));
  if (all.longest() < latency * 2) {
    return Note(
               "timeouts_below_round_trip",
               formatted("the longest election timeout is {}, and a message and its answer take {}",
                         with_spaced_unit(all.longest()), with_spaced_unit(latency * 2)))
        .with("timeout_ns", all.longest())
        .with("round_trip_ns", latency * 2);
  }
  if (const Duration spread = all.longest() - all.shortest(); spread < latency) {
    return Note("timeouts_too_close",
                formatted("the election timeouts lie {} apart at most, and a message takes {}",
                          with_spaced_unit(spread), with_spaced_unit(latency)))
        .with("spread_ns", spread)
        .with("latency_ns", latency);
  }
  return {};
}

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

// Tells of the longest time in which the roles of two nodes of a group were both that of a leader.
// An algorithm that states its elections is judged by its terms instead, because a deposed leader
// of Raft may well not know it yet. For a server, the fact `stepped_down` must end such a tenure.
std::vector<Note> two_leaders_findings(const RunView& run, const NodeNames& names) {
  const bool ends_tenures = run.observer.stated(facts<SteppedDown>()) > 0;
  std::map<std::size_t, Tenure> longest_lasting;  // The key is the group.
  std::optional<std::pair<Tenure, Tenure>> worst;
  Duration longest;
  for (Tenure each : run.observer.leaders().tenures()) {
    if (each.is_reported && (!ends_tenures || run.scenario.all_have(Ability::visible_steps)))
      continue;
    each.to = std::min(each.to, run.world.now());
    Tenure& earlier = longest_lasting[each.group];
    if (const Duration overlap = std::min(earlier.to, each.to) - each.from; overlap > longest) {
      longest = overlap;
      worst = {earlier, each};
    }
    if (each.to > earlier.to) earlier = each;
  }
  if (!worst) return {};
  const auto& [first, second] = *worst;
  Findings findings(names);
  findings
      .add("two_leaders", {"{} and {} both had the role of a leader for {}, from {} on; if that "
                           "must never happen, add the check one_holder",
                           first.node, second.node, rounded(longest), second.from})
      .with("first", findings.name_of(first.node))
      .with("second", findings.name_of(second.node))
      .with("at", second.from)
      .with("length_ns", longest);
  return findings.all();
}

}  // namespace

Report report_leaders_and_meters(const RunView& run) {
  Report report;
  if (!run.is_recorded()) return report;
  const NodeNames names = run.scenario.node_names();
  report.findings = election_findings(run.observer.leaders(), names);
  std::ranges::move(two_leaders_findings(run, names), std::back_inserter(report.findings));
  std::ranges::move(run.observer.checks().findings(run.world.now(), names),
                    std::back_inserter(report.findings));
  // A split vote is told before the election that settles it.
  std::stable_partition(report.findings.begin(), report.findings.end(),
                        [](const Note& each) { return each.code == "split_vote"; });
  return report;
}

std::optional<Note> split_votes(const Scenario& scenario) {
  const std::optional<ElectionTimeouts> timeouts = election_timeouts_of(scenario);
  return timeouts ? split_votes(*timeouts, scenario) : std::nullopt;
}

std::string votes_will_split(const Scenario& scenario) {
  const std::optional<ElectionTimeouts> timeouts = election_timeouts_of(scenario);
  const std::optional<Note> reason = timeouts ? split_votes(*timeouts, scenario) : std::nullopt;
  if (!reason) return {};
  Scenario trial = scenario;
  trial.end_at(timeouts->longest() * trial_election_timeouts);
  trial.statistics.reset();
  return run(trial, RunDemands().for_measuring()).activity.elections() > 0 ? "" : reason->message;
}

std::optional<Note> why_no_leader(const RunView& run) {
  const Scenario& scenario = run.scenario;
  const std::optional<ElectionTimeouts> all = election_timeouts_of(scenario);
  if (all && run.world.now() - Time{} < all->shortest()) {
    return Note("ended_before_election",
                formatted("no leader: the run ended at {}, before the first election timeout of {}",
                          run.world.now(), with_spaced_unit(all->shortest())))
        .with("timeout_ns", all->shortest());
  }
  if (all) {
    if (std::optional<Note> why = why_too_few_are_up(run.observer.voters()[all->group], run.world))
      return why;
  }
  if (const std::optional<Note> split = split_votes(scenario)) return split->labelled("no leader");
  if (run.observer.stated(facts<Campaigned>()) > 0)
    return Note("no_candidate_elected", "nodes stood for election, but none was elected");
  if (!all) return {};
  return Note("no_candidate", "no leader: no node stood for election");
}

}  // namespace ballast
