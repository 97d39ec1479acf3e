// The episode `recovery`: a second fault strikes while the system recovers from a first one. Code
// that runs only during a recovery is rarely tested, and often assumes that nothing else fails.
//
// Nobody knows how long a recovery takes. So the second fault waits for a number of events at the
// recovering node, which fits a small algorithm as well as a server that starts for seconds.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct RecoveryOdds {
  enum class Kind : std::uint8_t { restart, catch_up, takeover, reconfiguration };
  static constexpr std::array kinds{Kind::restart, Kind::catch_up, Kind::takeover,
                                    Kind::reconfiguration};
  static constexpr TripRange quick_downtime{{1, 10}, {10, 1}};
  // A node that must catch up has been away for this long, while the clients were busy.
  static constexpr PercentOfTimeout absence{25, 200};
  // Only the process dies, so that its unsynced files stay until a later loss of power.
  static constexpr Ratio kills_process_only{1, 3};
  // A second command follows before the first can have taken effect everywhere.
  static constexpr TripRange time_between_commands{{1, 4}, {8, 1}};
};

struct InterruptionOdds {
  static constexpr LogRange nth_event{1, 24};
  enum class Kind : std::uint8_t { crash, crash_at_write, cut_off, leader_crash, leader_cut_off };
  static constexpr std::array kinds{Kind::crash,   Kind::crash,        Kind::crash_at_write,
                                    Kind::cut_off, Kind::leader_crash, Kind::leader_cut_off};
  static constexpr LogRange nth_write{1, 4};
  static constexpr UniformRange kept_records{0, 2};
  // A cut is long enough for another election.
  static constexpr PercentOfTimeout cut_length{75, 150};
  // The next episode leaves the recovery this much time after a crash.
  static constexpr Ratio timeouts_to_recover{1, 2};
};

class RecoveryEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::both;
  static bool suits(const NemesisContext&) { return true; }

  DrawnFaults generate() {
    using Kind = RecoveryOdds::Kind;
    Kind kind = context_.members > 1 ? pick(RecoveryOdds::kinds) : Kind::restart;
    if (kind == Kind::reconfiguration && !context_.takes_commands) kind = Kind::catch_up;
    switch (kind) {
      case Kind::restart:
        return finish(add_restart());
      case Kind::catch_up:
        return finish(add_catch_up());
      case Kind::takeover:
        return finish(add_takeover());
      case Kind::reconfiguration:
        break;
    }
    return finish(add_reconfiguration());
  }

 private:
  // Each of the next four returns the end of the episode.

  Time add_restart() {
    const Selector node = Selector::of({any_member()});
    const Duration downtime = draw(RecoveryOdds::quick_downtime);
    // A process that dies in the middle of its work leaves more to recover than an idle one.
    const std::size_t first = faults_.size();
    const std::uint64_t nth = draw(InterruptionOdds::nth_event);
    add_fault_at_event(start_, node, nth, draw_crash(node), downtime);
    const Duration delay = downtime + draw_time_between(time_of_trips({1, 4}), longest_recovery());
    const Duration lasts = draw(RecoveryOdds::quick_downtime);
    add_dependent_fault(first, delay, draw_crash(node), lasts);
    return start_ + delay + lasts + longest_recovery();
  }

  Time add_catch_up() {
    const Selector node = Selector::of({any_member()});
    const Duration absence = draw(RecoveryOdds::absence);
    const FaultAction away = coin_flip()
                                 ? FaultAction(draw_crash(node))
                                 : Split{.sizes = Sizes::one, .with = node, .nodes = all_servers()};
    add_fault(start_, away, absence);
    add_load_burst(start_, absence);
    return add_interruption(start_ + absence, node);
  }

  // A crashed node leads no more, so the next event of a leader is one of the successor.
  Time add_takeover() {
    const Duration timeout = context_.inactivity_timeout;
    const Duration downtime = draw(RecoveryOdds::absence);
    const Selector leader = leader_or_member();
    add_fault(start_, draw_crash(leader), downtime);
    return add_interruption(start_ + Fault::min_firing_gap, leader) + timeout;
  }

  Time add_reconfiguration() {
    add_fault(start_, operator_command());
    if (coin_flip()) {
      const Time at = start_ + draw(RecoveryOdds::time_between_commands);
      add_fault(at, operator_command());
    }
    return add_interruption(start_, coin_flip() ? leader_or_member() : all_servers());
  }

  // Adds a fault that waits for a few events at the recovering node. Returns when it is over.
  Time add_interruption(Time at, const Selector& recovering) {
    using Odds = InterruptionOdds;
    using Kind = Odds::Kind;
    const Kind kind = pick(Odds::kinds);
    const bool hits_leader = kind == Kind::leader_crash || kind == Kind::leader_cut_off;
    const Selector victim = hits_leader ? leader_or_member() : Selector::of(Role::trigger);
    const std::uint64_t nth = draw(Odds::nth_event);
    if (kind == Kind::cut_off || kind == Kind::leader_cut_off) {
      const Duration lasts = draw(Odds::cut_length);
      add_fault_at_event(at, recovering, nth, split_off(victim), lasts);
      return at + lasts;
    }
    const Duration downtime = draw(RecoveryOdds::quick_downtime);
    if (kind == Kind::crash_at_write) {
      CrashAtWrite crash = fault_on<CrashAtWrite>(victim);
      crash.nth = draw(Odds::nth_write);
      crash.keep = draw(Odds::kept_records);
      crash.down = downtime;
      add_fault_at_event(at, recovering, 1, crash, context_.inactivity_timeout);
    } else {
      add_fault_at_event(at, recovering, nth, draw_crash(victim), downtime);
    }
    return at + downtime + longest_recovery();
  }

  Crash draw_crash(const Selector& node) {
    if (!chance(RecoveryOdds::kills_process_only)) return power_loss_of(node);
    Crash crash = crash_of(node);
    crash.refuse = true;
    return crash;
  }

  Duration longest_recovery() const {
    return std::max(scale_time(context_.inactivity_timeout, InterruptionOdds::timeouts_to_recover),
                    context_.trip_time);
  }
};

const RegisterRow recovery_row(row_of_episodes<RecoveryEpisode>("recovery", 5, Family::crash));

}  // namespace
}  // namespace ballast
