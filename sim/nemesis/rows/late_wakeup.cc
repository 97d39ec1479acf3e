// The episode `late_wakeup`: a node wakes into the past. After an ordinary pause, each link
// delivers its whole backlog at once, so the node learns of a new leader together with the old
// messages. Here each link gets a lag of its own that outlasts the pause. The backlog then arrives
// with its original spacing, while the clients are prompt, and the node acts on a world that is
// long gone.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct LateWakeupOdds {
  // With this probability, the victim is any member, and else the leader.
  static constexpr Ratio any_victim{1, 8};
  // All links are slow for a while before, so that exchanges are under way when the lags begin.
  static constexpr Ratio slow_start_in_timeouts{1, 4};
  static constexpr PercentOfTimeout slow_start_delay{1, 10};
  // The victim runs for up to this long without hearing from its peers.
  static constexpr Ratio max_timeouts_before_pause{1, 5};
  // The pause is long enough for a successor to take over and serve.
  static constexpr PercentOfTimeout pause{100, 175};
  // The first old message of a link arrives up to this long after the pause.
  static constexpr Ratio max_timeouts_after_pause{3, 4};
  // In a larger system, all links share one lag, so that the schedule stays short.
  static constexpr std::uint32_t max_separate_lags = 9;
};

class LateWakeupEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::stale_reads;
  static bool suits(const NemesisContext& context) { return has_peers(context); }

  DrawnFaults generate() {
    using Odds = LateWakeupOdds;
    const Duration timeout = context_.inactivity_timeout;
    const Selector victim =
        chance(Odds::any_victim) ? Selector::of({any_member()}) : leader_or_member();
    const Duration slow_start = scale_time(timeout, Odds::slow_start_in_timeouts);
    const Duration until_pause =
        draw_time_up_to(scale_time(timeout, Odds::max_timeouts_before_pause));
    const Duration pause = draw(Odds::pause);
    const Duration after_pause = scale_time(timeout, Odds::max_timeouts_after_pause);

    const auto delay = Distribution::constant(draw(Odds::slow_start_delay));
    const std::size_t first = faults_.size();
    add_fault_at_event(start_, victim, 1, slow_links(all_servers(), all_servers(), delay),
                       slow_start);
    const Selector trigger = Selector::of(Role::trigger);
    for (const Selector& peer : senders()) {
      const Duration lag = until_pause + pause + draw_time_up_to(after_pause);
      // The fault lasts as long as its lag, or a later message could overtake the backlog.
      add_dependent_fault(first, slow_start, slow_links(peer, trigger, Distribution::constant(lag)),
                          lag);
    }
    add_dependent_fault(first, slow_start + until_pause, fault_on<Pause>(trigger), pause);
    return finish(start_ + slow_start + until_pause + pause + after_pause);
  }

 private:
  std::vector<Selector> senders() const {
    const std::uint32_t count = context_.targets_all_groups ? context_.servers : context_.members;
    if (count > LateWakeupOdds::max_separate_lags) return {all_servers()};
    std::vector<Selector> each;
    for (std::uint32_t node = 1; node <= count; ++node)
      each.push_back(Selector::of({NodeId{node}}));
    return each;
  }
};

const RegisterRow late_wakeup_row(row_of_episodes<LateWakeupEpisode>("late_wakeup", 4,
                                                                     Family::pause));

}  // namespace
}  // namespace ballast
