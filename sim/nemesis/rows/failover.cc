// The episode `failover`: a leader is replaced without knowing it, while a second fault undermines
// the promises, such as leases and votes, that should protect its successor. Leases and failovers
// survive each fault alone.
#include <algorithm>

#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

// A failover is one outage of a victim, with further faults at about the same time.
struct FailoverOdds {
  // With this probability, the outage hits a server chosen as for other faults, and else the
  // leader.
  static constexpr Ratio any_victim{1, 4};
  // Most outages outlast the timeout, so that a successor takes over.
  static constexpr PercentOfTimeout outage_length{70, 300};
  // An outage may begin directly after an event, such as the check of a lease.
  static constexpr LogRange nth_event{1, 30};
  static constexpr UniformRange second_fault_count{1, 3};
  // With this probability, the followers wait for their timeouts. Otherwise their timers fire
  // early.
  static constexpr Ratio election_by_timeout{1, 3};
  static constexpr LogRange early_timer_count{1, 4};
  static constexpr PercentOfTimeout early_timer_gap{1, 50};
};

// A second fault comes at about the time of the victim's outage, to disturb the failover.
struct SecondFaultOdds {
  enum class Kind : std::uint8_t { clock, quick_restart, slow_link, late_copies, outage };
  static constexpr std::array kinds{Kind::clock, Kind::quick_restart, Kind::slow_link,
                                    Kind::late_copies, Kind::outage};
  // Clock faults and restarts aim at the failover, which is guessed to be this far into the outage.
  static constexpr PercentOfTimeout time_to_failover{1, 150};
  // A second outage hits another node, such as the successor.
  static constexpr PercentOfTimeout outage_length{25, 300};
};

// A node that restarts quickly may forget a promise that is still valid.
struct QuickRestartOdds {
  // These are tried in order. If neither happens, a quorum of followers restarts.
  static constexpr Ratio one_server{1, 2};
  static constexpr Ratio random_servers{1, 3};
  // These are tried in order. If neither happens, the restart comes at any time in the outage.
  static constexpr Ratio at_failover{1, 2};
  static constexpr Ratio before_outage{1, 4};
  static constexpr PercentOfTimeout time_before_outage{1, 100};
  static constexpr PercentOfTimeout downtime{1, 20};
};

// On a slow link, a promise or a request is already old when it arrives.
struct SlowLinkOdds {
  static constexpr PercentOfTimeout delay{20, 300};
  static constexpr std::int64_t max_timeouts_before_outage = 2;
};

// Messages from before the outage are copied, and the copies arrive around the outage.
struct LateCopyOdds {
  static constexpr LogRange messages_per_copy{1, 4};
  static constexpr PercentOfTimeout time_before_outage{50, 400};
};

// The victim's clock falls behind, or other clocks run ahead. Either way, the victim may trust a
// lease that the others consider expired.
struct LeaseClockOdds {
  // These are tried in order, and only a victim's clock freezes. If neither happens, clocks jump.
  static constexpr Ratio freeze{1, 3};
  static constexpr Ratio drift{1, 4};
  static constexpr LogRange drift_ppm{20'000, 200'000};
  static constexpr PercentOfTimeout jump{50, 2'000};
};

class FailoverEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::stale_reads;
  static bool suits(const NemesisContext& context) { return has_peers(context); }

  DrawnFaults generate() {
    const Duration lasts = draw(FailoverOdds::outage_length);
    const Selector victim =
        chance(FailoverOdds::any_victim) ? draw_server() : Selector::of(Role::leader);
    add_outage(victim, start_, lasts);
    for (std::uint64_t more = draw(FailoverOdds::second_fault_count); more > 0; --more)
      add_second_fault(victim, start_, lasts);
    if (!chance(FailoverOdds::election_by_timeout)) add_early_election(start_);
    return finish(start_ + lasts);
  }

 private:
  void add_outage(const Selector& victim, Time at, Duration lasts) {
    Fault& fault = add_fault(at, outage_of(victim), lasts);
    if (coin_flip())
      fault.when = When{TriggerEvent::any, {}, all_servers(), draw(FailoverOdds::nth_event)};
  }

  // Here and below, `lasts` is the length of the victim's outage.
  void add_second_fault(const Selector& victim, Time outage_start, Duration lasts) {
    using Kind = SecondFaultOdds::Kind;
    const Time failover_at = outage_start + draw(SecondFaultOdds::time_to_failover);
    switch (pick(SecondFaultOdds::kinds)) {
      case Kind::clock:
        return add_clock_fault(victim, failover_at, lasts);
      case Kind::quick_restart:
        return add_quick_restart(outage_start, lasts, failover_at);
      case Kind::slow_link:
        return add_slow_link(victim, outage_start);
      case Kind::late_copies:
        return add_late_copies(victim, outage_start, lasts);
      case Kind::outage: {
        const Selector other = draw_server();
        const Time at = outage_start + draw_time_up_to(lasts);
        return add_outage(other, at, draw(SecondFaultOdds::outage_length));
      }
    }
  }

  void add_quick_restart(Time outage_start, Duration lasts, Time failover_at) {
    using Odds = QuickRestartOdds;
    const Selector nodes = chance(Odds::one_server)       ? draw_server()
                           : chance(Odds::random_servers) ? Selector::of(Role::random)
                                                          : quorum_of_followers();
    const Time at = chance(Odds::at_failover)     ? failover_at
                    : chance(Odds::before_outage) ? outage_start - draw(Odds::time_before_outage)
                                                  : outage_start + draw_time_up_to(lasts);
    const Duration downtime = draw(Odds::downtime);
    add_fault(at, crash_of(nodes), downtime);
    if (coin_flip()) add_early_election(at + downtime);
  }

  void add_slow_link(const Selector& victim, Time outage_start) {
    const Duration timeout = context_.inactivity_timeout;
    LinkDelay delay;
    delay.from = victim;
    delay.to = coin_flip() ? all_servers() : Selector::of(Role::follower);
    if (coin_flip()) std::swap(delay.from, delay.to);
    delay.add = Distribution::constant(draw(SlowLinkOdds::delay));
    const Duration lead_time =
        draw_time_up_to(timeout * SlowLinkOdds::max_timeouts_before_outage) + Duration{1};
    add_fault(outage_start - lead_time, delay, lead_time + draw_time_up_to(timeout));
  }

  void add_late_copies(const Selector& victim, Time outage_start, Duration lasts) {
    LinkReplay replay;
    replay.from = coin_flip() ? victim : all_servers();
    replay.rate = {1, draw(LateCopyOdds::messages_per_copy)};
    const Duration lead_time = draw(LateCopyOdds::time_before_outage);
    replay.delay = Distribution::uniform({}, lead_time + lasts);
    add_fault(outage_start - lead_time, replay, lead_time);
  }

  Selector quorum_of_followers() const {
    Selector followers = Selector::of(Role::follower);
    followers.parts.resize(std::max(1U, std::min(context_.members / 2 + 1, context_.members - 1)),
                           followers.parts.front());
    return followers;
  }

  // An election timeout usually outlasts the lease, and so hides a node that fails to honour it.
  // When a follower's timer fires early, only the lease itself prevents a second leader.
  void add_early_election(Time at) {
    for (std::uint64_t count = draw(FailoverOdds::early_timer_count); count > 0; --count) {
      at += draw(FailoverOdds::early_timer_gap);
      FireTimer fire = early_timer(Selector::of(Role::follower));
      fire.timer.clear();
      add_fault(at, fire);
    }
  }

  void add_clock_fault(const Selector& victim, Time at, Duration lasts) {
    const Selector others = Selector::of(coin_flip() ? Role::follower : Role::all);
    const bool on_victim = coin_flip();
    const Selector nodes = on_victim ? victim : others;
    if (on_victim && chance(LeaseClockOdds::freeze)) {
      add_fault(at, fault_on<ClockFreeze>(nodes), lasts);
    } else if (chance(LeaseClockOdds::drift)) {
      const auto ppm = static_cast<std::int64_t>(draw(LeaseClockOdds::drift_ppm));
      // The drift begins early, because the error needs time to build up.
      add_fault(at - lasts, ClockDrift{nodes, on_victim ? -ppm : ppm}, lasts * 2);
      // A margin may cover one such clock, but not two that drift apart.
      if (on_victim)
        add_fault(at - lasts, ClockDrift{Selector::of(Role::follower), ppm}, lasts * 2);
    } else {
      const Duration by = draw(LeaseClockOdds::jump);
      add_fault(at, ClockJump{nodes, on_victim ? -by : by});
    }
  }
};

const RegisterRow failover_row(row_of_episodes<FailoverEpisode>("failover", 8, Family::partition));

}  // namespace
}  // namespace ballast
