// The episode `leader_changes`: several leaders in a row, each deposed with writes under way. The
// row `forced_elections` does that by firing timers, which a real server or a program with its own
// clock ignores. This episode waits for the nodes' own timeouts instead.
//
// Timeouts are far longer than a round trip, so a fault at a random time would hardly ever fall
// between an election and the first commit. Slow links stretch that window.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct LeaderChangeOdds {
  static constexpr UniformRange round_count{2, 5};
  // A round leaves about the time for one election. A node that was away returns with the next.
  static constexpr PercentOfTimeout round_length{60, 200};
  // The rounds of an episode are aimed at the leader, or else at members in a random order. These
  // also hit a new leader before anybody can tell that it leads.
  static constexpr Ratio aims_at_leader{1, 2};

  static constexpr Ratio slow_links{2, 3};
  static constexpr PercentOfTimeout link_delay{2, 20};
  // Some messages arrive only one or two leaders later.
  static constexpr LogRange messages_per_straggler{3, 16};
  static constexpr PercentOfTimeout straggler_delay{50, 300};
  // Shortly before its outage, the victim's writes may stop reaching some of its peers.
  static constexpr PercentOfTimeout partial_replication_time{5, 40};
};

class LeaderChangesEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::both;
  static bool suits(const NemesisContext& context) { return has_peers(context); }

  DrawnFaults generate() {
    using Odds = LeaderChangeOdds;
    const bool aims_at_leader = chance(Odds::aims_at_leader);
    Time end = start_;
    NodeId member;
    for (std::uint64_t left = draw(Odds::round_count); left > 0; --left) {
      member = other_member(member);
      const Duration length = draw(Odds::round_length);
      add_round(aims_at_leader ? leader_or_member() : Selector::of({member}), end, length);
      end += length;
    }
    if (chance(Odds::slow_links)) add_slow_links(end - start_);
    if (coin_flip()) add_stragglers(end - start_);
    return finish(end);
  }

 private:
  void add_round(const Selector& victim, Time at, Duration length) {
    if (coin_flip()) {
      const Duration lasts = draw(LeaderChangeOdds::partial_replication_time);
      add_fault(at - lasts, Cut{victim, Selector::of(Role::random)}, lasts);
    }
    add_fault(at, outage_of(victim), length);
  }

  void add_slow_links(Duration lasts) {
    const Duration longest = draw(LeaderChangeOdds::link_delay);
    const Distribution delay =
        coin_flip() ? Distribution::constant(longest) : Distribution::uniform({}, longest * 2);
    add_fault(start_, slow_links(all_servers(), all_servers(), delay), lasts);
  }

  void add_stragglers(Duration lasts) {
    auto late = on_links<LinkReorder>(all_servers(), all_servers());
    late.share = {1, draw(LeaderChangeOdds::messages_per_straggler)};
    late.window = draw(LeaderChangeOdds::straggler_delay);
    add_fault(start_, late, lasts);
  }
};

const RegisterRow leader_changes_row(row_of_episodes<LeaderChangesEpisode>("leader_changes", 2,
                                                                           Family::partition));

}  // namespace
}  // namespace ballast
