// A profile tells the nemesis which random faults to generate, and how many. Profiles are JSON; the
// built-in ones are in sim/nemesis/profiles/.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/problems.h"
#include "sim/base/ratio.h"
#include "sim/base/type_info.h"

namespace ballast {

// The families of random faults. Each run omits some families entirely (swarm testing: Groce et
// al., "Swarm Testing", ISSTA 2012). The last three are outside the fault model of consensus
// algorithms.
//
//   partition   the network falls apart: halves, minorities, single nodes
//   one_way     links that carry one direction only
//   partial     partitions that isolate no node completely: bridges, rings, stars
//   flapping    links that come and go
//   delay       slow links and spikes
//   loss        lost messages, one by one and in bursts
//   duplicate   messages that arrive twice, or again much later
//   reorder     messages that overtake each other
//   clog        links that hold messages and then deliver them all at once
//   bandwidth   low-bandwidth links with short queues
//   crash       nodes that lose their memory, one, several or all, and come back or not
//   torn        crashes during a write
//   pause       paused nodes
//   slow        slow nodes and disks, and endpoints that answer with errors
//   disk        full disks, failing writes, detected bit rot, within a minority
//   clock       clocks that jump, drift, swing and stop, and late timers
//   leadership  needless elections
//   load        bursts of requests
//   client      clients that crash or send duplicates
//   triggered   faults on an uncommitted entry, two leaders at once, and so on
//   operator    leadership transfers and changes of membership, if the algorithm takes them
//   event_driven  faults of many kinds that begin and end at events, at the node of the event
//   amnesia     disks that are lost, or go back in time
//   lying_disk  disks that claim to have written
//   corruption  messages and records that change unnoticed
enum class Family : std::uint8_t {
  partition,
  one_way,
  partial,
  flapping,
  delay,
  loss,
  duplicate,
  reorder,
  clog,
  bandwidth,
  crash,
  torn,
  pause,
  slow,
  disk,
  clock,
  leadership,
  load,
  client,
  triggered,
  operator_,
  event_driven,
  amnesia,
  lying_disk,
  corruption
};
constexpr auto enumerators(Family) {
  return std::array<std::string_view, 25>{
      "partition",    "one_way", "partial",    "flapping",  "delay",  "loss",      "duplicate",
      "reorder",      "clog",    "bandwidth",  "crash",     "torn",   "pause",     "slow",
      "disk",         "clock",   "leadership", "load",      "client", "triggered", "operator",
      "event_driven", "amnesia", "lying_disk", "corruption"};
}
constexpr bool is_outside_model(Family family) { return family >= Family::amnesia; }

// The keys of a profile by which it shares the work among the rows of table.h. Faults at random
// times get the rest.
enum class WorkShare : std::uint8_t { restarts, dense, episodes, event_driven, rest };

// Returns the names of the rows that have WorkShare::episodes.
std::vector<std::string> all_episodes();

// A range of times, in multiples of the algorithm's inactivity timeout.
struct TimeoutMultiples {
  Ratio min{1, 1};
  Ratio max{1, 1};
  // Returns an error message, or an empty string if the range is valid.
  std::string problem() const;
  static constexpr std::string_view name = "multiples";
  static constexpr auto fields =
      Fields{field("min", &TimeoutMultiples::min, "The lower bound.").at_most(1'000'000),
             field("max", &TimeoutMultiples::max, "The upper bound.").at_most(1'000'000)};
};

// `fields` below explains each member. For the odds that users cannot set, see odds.h.
struct Profile {
  std::string title;
  std::string description;
  std::vector<Family> families;
  Ratio family_probability{1, 2};
  Ratio dense_share{0, 1};
  Ratio episode_share{0, 1};
  std::vector<std::string> episodes = all_episodes();
  Ratio restart_share{0, 1};
  Ratio few_families_share{1, 4};
  Ratio triggered_share{1, 2};
  Ratio event_driven_share{1, 3};
  Ratio write_once_share{0, 1};
  Ratio event_cap_share{0, 1};  // In these runs, faults stop after a number of events.
  TimeoutMultiples interval{{1, 1}, {20, 1}};  // Bounds the mean time between two faults.
  TimeoutMultiples duration{{1, 10}, {10, 1}};
  Ratio permanent_share{1, 16};
  Ratio targeted{1, 2};  // This share of the faults picks its node by role.
  Ratio vary_options{1, 2};
  Ratio network{1, 2};
  Ratio vary_clients{0, 1};
  Ratio cpu_share{1, 8};           // In these runs, messages cost CPU time.
  Ratio asynchronous_share{0, 1};  // In these runs, any message in flight may arrive next.
  Ratio short_run_share{0, 1};
  Ratio no_timeout_share{0, 1};
  Ratio all_down{1, 8};  // This share of the crashes may take down a majority.
  bool cuts_clients = true;
  std::uint32_t liveness = 200;  // A healed quorum may stall for this many inactivity timeouts.

  std::string only_row;  // No key sets this. A measurement gives one row all the work.

  // Returns the share in parts of a number that all usual denominators divide.
  std::uint64_t work_for(WorkShare share) const;
  bool has(Family family) const { return std::ranges::find(families, family) != families.end(); }
  // Returns an error message, or an empty string if the shares fit together.
  std::string problem() const;

  static constexpr std::string_view name = "profile";
  static constexpr std::string_view doc =
      "The kinds and the intensity of the random faults in each run of a sweep. Times are "
      "multiples of the algorithm's inactivity timeout, such as Raft's longest election timeout.";
  static constexpr auto fields = Fields{
      field("name", &Profile::title, "The name of the profile.").needed(),
      field("description", &Profile::description, "The purpose of the profile."),
      field("families", &Profile::families,
            "The kinds of faults that a run may have. amnesia, lying_disk and corruption are "
            "outside the fault model: safety is still checked, liveness is waived, and the verdict "
            "says so."),
      field("family_probability", &Profile::family_probability,
            "The probability that a run enables each family."),
      field("few_families_share", &Profile::few_families_share,
            "The share of runs that enable only one to three families, regardless of "
            "`family_probability`."),
      field("triggered_share", &Profile::triggered_share,
            "The share of runs that also have triggered faults, such as a crash during an "
            "election. Needs \"triggered\" in `families`."),
      field("event_driven_share", &Profile::event_driven_share,
            "The share of the remaining work that goes to the row at_events, if `families` has "
            "\"event_driven\". The rest goes to random_times and repeated_values."),
      field("episode_share", &Profile::episode_share,
            "The share of the work that goes to the rows of `episodes`. Each is a short sequence "
            "of related faults, timed by the nodes' own timeout and round trip. It uses only "
            "faults of `families`."),
      field("episodes", &Profile::episodes,
            "Some of failover, late_wakeup, leader_changes, rare_write, recovery and "
            "rotating_quorum. The guide's page on sweeps has the table of all rows."),
      field("dense_share", &Profile::dense_share,
            "The share of the work that goes to the rows forced_elections and each_write, which "
            "ignore `families`. They need a store of up to nine nodes whose elections a timer can "
            "force, in a scenario that has no faults and could end early; see `short_run_share`. "
            "They check only safety, so a scenario that names `liveness` gets neither."),
      field("restart_share", &Profile::restart_share,
            "The share of the work that goes to the row restarts; the other shares are of the "
            "rest. It needs nodes that keep files, \"crash\" in `families`, and a scenario that "
            "has no faults and could end early. A store gets a single node if it works so, unless "
            "`all_down` is 0."),
      field("write_once_share", &Profile::write_once_share,
            "The share of runs whose clients write each key once, or append to lists if the store "
            "has them, and in the end read all keys from every server. Applies to a store of up to "
            "nine nodes, in a scenario that has no faults and could end early."),
      field("event_cap_share", &Profile::event_cap_share,
            "The share of the other runs whose random faults end after three times the events of a "
            "run without faults. Applies as `short_run_share` does, to a scenario that has no "
            "faults."),
      field("interval", &Profile::interval,
            "The mean time between two faults of a family, drawn log-uniformly once for each run "
            "and family."),
      field("duration", &Profile::duration, "The mean duration of a fault, drawn like `interval`."),
      field("permanent_share", &Profile::permanent_share,
            "The share of faults that never end: no heal, no restart."),
      field("targeted", &Profile::targeted,
            "The share of faults that choose their target by role: the leader, a follower, a node "
            "with unflushed writes, or the node with the shortest log."),
      field(
          "vary_options", &Profile::vary_options,
          "The share of runs that also randomise the algorithms' options (timeouts, batch sizes)."),
      field("network", &Profile::network,
            "The share of runs that also randomise the network's delay, loss and duplication. As "
            "many have slower disks, if `families` has \"slow\"."),
      field("vary_clients", &Profile::vary_clients,
            "The share of runs whose clients look for stale state, with some of the workload's "
            "options sticky, spread_reads, read_back and a shorter retry_after. Applies only to "
            "clients that retry, and to runs that could end early; see `short_run_share`. With 0, "
            "no run repeats values either."),
      field("cpu_share", &Profile::cpu_share,
            "The share of runs in which messages have small random CPU costs, so that "
            "timers and messages queue. Applies only if the scenario has no `cpu`."),
      field("asynchronous_share", &Profile::asynchronous_share,
            "The share of runs in which each message has a log-uniform delay of up to the "
            "inactivity timeout, so that any message in flight may arrive next."),
      field("short_run_share", &Profile::short_run_share,
            "The share of runs that end early, at a log-uniform time from two inactivity timeouts "
            "on, but not before the scenario's own faults end. A run keeps its full duration if it "
            "has no clients, is measured (`statistics`), has clients that follow a script, a curve "
            "or a recording, or is checked for availability during faults."),
      field("no_timeout_share", &Profile::no_timeout_share,
            "The share of runs whose clients never time out. Applies only if the scenario keeps "
            "the default `timeout`."),
      field("all_down", &Profile::all_down,
            "The share of crashes that may take down a majority or all at once; the others keep a "
            "majority up."),
      field("cuts_clients", &Profile::cuts_clients,
            "Whether a partition may also cut clients off from servers."),
      field("liveness", &Profile::liveness,
            "How long a healed quorum may go without progress after the faults, in inactivity "
            "timeouts; 0 turns the check off.")};
};

// A built-in profile: its name and its JSON text.
struct NamedProfile {
  std::string_view name;
  std::string_view text;
};
std::vector<NamedProfile> built_in_profiles();

// Reads a profile and reports every error in it to `problems`. Returns nothing after an error.
std::optional<Profile> read_profile(const Value& value, Problems& problems);

// Looks up a built-in profile. Returns nothing for an unknown name.
std::optional<Profile> find_profile(std::string_view name);

}  // namespace ballast
