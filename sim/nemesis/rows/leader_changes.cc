// The episode `leader_changes`: several leaders in a row, each deposed with writes under way. Dense
// runs do that by firing timers, which a real server or a program with its own clock ignores. This
// episode waits for the nodes' own timeouts instead, and uses only cuts, pauses and delays.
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
  // All messages get the same delay, or else each a random one, so that they overtake each other.
  static constexpr Ratio constant_delay{1, 2};
  // Some messages arrive only one or two leaders later.
  static constexpr Ratio stragglers{1, 2};
  static constexpr LogRange messages_per_straggler{3, 16};
  static constexpr PercentOfTimeout straggler_delay{50, 300};
  static constexpr Ratio load_burst{1, 4};
};

struct DeposalOdds {
  // `hold` keeps the victim's messages until the round is over, and `mute` drops them.
  enum class Kind : std::uint8_t { cut_off, pause, hold, mute };
  static constexpr std::array kinds{Kind::cut_off, Kind::cut_off, Kind::cut_off,
                                    Kind::pause,   Kind::hold,    Kind::mute};
  // Shortly before its outage, the victim's writes stop reaching some of its peers.
  static constexpr Ratio partial_replication{1, 2};
  static constexpr PercentOfTimeout partial_replication_time{5, 40};
};

class LeaderChangesEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::both;
  static bool suits(const NemesisContext& context) { return has_peers(context); }

  EpisodeSchedule generate() {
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
    if (chance(Odds::stragglers)) add_stragglers(end - start_);
    if (chance(Odds::load_burst)) add_load_burst(start_, end - start_);
    return finish(end);
  }

 private:
  void add_round(const Selector& victim, Time at, Duration length) {
    if (chance(DeposalOdds::partial_replication)) {
      const Duration lasts = draw(DeposalOdds::partial_replication_time);
      add_fault(at - lasts, Cut{victim, Selector::of(Role::random)}, lasts);
    }
    switch (pick(DeposalOdds::kinds)) {
      case DeposalOdds::Kind::cut_off:
        add_fault(at, split_off(victim), length);
        return;
      case DeposalOdds::Kind::pause:
        add_fault(at, fault_on<Pause>(victim), length);
        return;
      case DeposalOdds::Kind::hold:
        add_fault(at, on_links<LinkClog>(victim, all_servers()), length);
        return;
      case DeposalOdds::Kind::mute:
        add_fault(at, Cut{victim, all_servers()}, length);
        return;
    }
  }

  void add_slow_links(Duration lasts) {
    const Duration longest = draw(LeaderChangeOdds::link_delay);
    const Distribution delay = chance(LeaderChangeOdds::constant_delay)
                                   ? Distribution::constant(longest)
                                   : Distribution::uniform({}, longest * 2);
    add_fault(start_, slow_links(all_servers(), all_servers(), delay), lasts);
  }

  void add_stragglers(Duration lasts) {
    auto late = on_links<LinkReorder>(all_servers(), all_servers());
    late.share = {1, draw(LeaderChangeOdds::messages_per_straggler)};
    late.window = draw(LeaderChangeOdds::straggler_delay);
    add_fault(start_, late, lasts);
  }
};

const RegisterRow leader_changes_row(row_of_episodes<LeaderChangesEpisode>("leader_changes", 3,
                                                                           Family::partition));

}  // namespace
}  // namespace ballast
