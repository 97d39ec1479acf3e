// The episode `held_message`: one kind of message is held back during a failover, so that a node
// stays ignorant of the change. Further crashes then make its knowledge matter. The kind is drawn
// evenly, so a rare message, such as the start of a view, is held as often as a heartbeat.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct HeldMessageOdds {
  static constexpr PercentOfTimeout outage{100, 250};
  static constexpr PercentOfTimeout hold{50, 300};
  static constexpr LogRange nth_message{1, 3};
  static constexpr UniformRange crashes{1, 3};
  static constexpr TripRange quick_downtime{{1, 2}, {4, 1}};
};

class HeldMessageEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::both;
  static bool suits(const NemesisContext& context) {
    return context.members > 1 && !context.message_kinds.empty();
  }

  EpisodeSchedule generate() {
    using Odds = HeldMessageOdds;
    const Duration timeout = context_.inactivity_timeout;
    const Selector leader = leader_or_member();
    // The old leader may have writes that only some of its peers know.
    if (coin_flip()) add_fault(start_, Cut{leader, Selector::of(Role::random)}, timeout / 4);
    const Time failover = start_ + timeout / 4;
    const FaultAction outage = coin_flip() ? FaultAction(crash_of(leader)) : split_off(leader);
    add_fault(failover, outage, draw(Odds::outage));

    // A clog acts when a message arrives, and so also holds the one that has triggered it.
    const Selector sender = Selector::of(Role::trigger);
    const Selector receivers = coin_flip() ? Selector::all() : Selector::of({any_member()});
    const std::string& kind = context_.message_kinds[random_.below(context_.message_kinds.size())];
    const Duration hold = draw(Odds::hold);
    const std::size_t held = faults_.size();
    const When when{TriggerEvent::sent, kind, Selector::all(), draw(Odds::nth_message)};
    add_fault(failover, on_links<LinkClog>(sender, receivers), hold).when = when;

    for (std::uint64_t left = draw(Odds::crashes); left > 0; --left) {
      Crash crash = crash_of(coin_flip() ? sender : Selector::of({any_member()}));
      if (coin_flip()) crash.unflushed = Unflushed::prefix;
      const Duration delay =
          draw_time_between(time_of_trips({1, 4}), std::max(hold, time_of_trips({1, 4})));
      const Duration downtime = coin_flip() ? draw(Odds::quick_downtime) : draw(Odds::outage);
      add_dependent_fault(held, delay, crash, downtime);
    }
    return finish(failover + timeout + hold);
  }
};

const RegisterRow held_message_row(row_of_episodes<HeldMessageEpisode>("held_message", 2,
                                                                       Family::delay));

}  // namespace
}  // namespace ballast
