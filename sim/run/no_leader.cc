#include "sim/run/no_leader.h"

#include <algorithm>
#include <array>
#include <cctype>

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

  Duration shortest() const { return std::ranges::min(ranges, {}, &DurationRange::min).min; }
  Duration longest() const { return std::ranges::max(ranges, {}, &DurationRange::max).max; }
};

std::optional<ElectionTimeouts> election_timeouts_of(const Scenario& scenario) {
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const NodeGroup& group = scenario.groups[g];
    if (!group.traits().election_timeout) continue;
    const Voters voters(scenario.node_groups()[g]);
    ElectionTimeouts timeouts{{}, voters.fewest(), g};
    for (const NodeId node : voters.members())
      timeouts.ranges.push_back(*group.traits(group.config_of(node)).election_timeout);
    return timeouts;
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
  const Duration lowest_maximum = std::ranges::min(all.ranges, {}, &DurationRange::max).max;
  if (all.shortest() < lowest_maximum) return {};
  const auto tied_nodes =
      static_cast<std::size_t>(std::ranges::count(all.ranges, lowest_maximum, &DurationRange::max));
  if (1 + nodes - tied_nodes >= all.quorum) return {};
  std::string which = to_text(tied_nodes) + " of " + to_text(nodes);
  if (tied_nodes == nodes) which = nodes == 2 ? "both" : "all " + to_text(nodes);
  return Note("equal_timeouts",
              formatted("{} election timeouts are {}", which, with_spaced_unit(lowest_maximum)))
      .with("nodes", tied_nodes)
      .with("timeout_ns", lowest_maximum);
}

}  // namespace

std::optional<Note> split_votes(const Scenario& scenario) {
  const std::optional<ElectionTimeouts> timeouts = election_timeouts_of(scenario);
  if (!timeouts || timeouts->ranges.size() < 2) return {};
  const ElectionTimeouts& all = *timeouts;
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

std::string votes_will_split(const Scenario& scenario) {
  const std::optional<Note> reason = split_votes(scenario);
  if (!reason) return {};
  Scenario trial = scenario;
  trial.end_at(election_timeouts_of(scenario)->longest() * trial_election_timeouts);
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
