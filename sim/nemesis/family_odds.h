// The odds with which the nemesis chooses families, and draws the faults of the ordinary ones.
// The other rows have their odds beside their generators. See odds.h for how to read them.
#pragma once

#include <array>
#include <cstdint>

#include "sim/fault/fault.h"
#include "sim/nemesis/odds.h"

namespace ballast {

// Swarm testing: each run enables only some families of faults, which these odds help to choose.
struct SwarmOdds {
  // A run with event-driven faults or episodes also gets one ordinary family.
  static constexpr Ratio extra_family{1, 3};
  // The profile's `few_families_share` of the other runs enables this many families.
  static constexpr UniformRange few_families_count{1, 3};
};

struct TimingOdds {
  // The mean gap is at least the run's duration divided by this, so that a long run of an algorithm
  // with a short timeout does not get thousands of faults.
  static constexpr std::int64_t max_faults_per_family = 40;
  // Mean gaps and durations stay positive even if the profile's range starts at 0.
  static constexpr Duration min_mean = 1_us;
  // A family may wait a whole gap for its first fault. Otherwise it starts within one timeout, to
  // hit one-off events such as the first election or a single decision.
  static constexpr Ratio late_start{1, 2};
  // Times within a fault, such as an added delay or the jump of a clock, range from hardly
  // noticeable to long enough for several timeouts.
  static constexpr PercentOfTimeout effect_time{1, 300};
};

// Crashes, pauses, slow disks and lying disks may hit several nodes at once.
struct ScopeOdds {
  static constexpr Ratio minority{1, 4};
  // Of the others, this share times Profile::all_down hits more.
  static constexpr Ratio beyond_minority{1, 3};
  static constexpr std::array larger_sets{Role::majority, Role::random, Role::all};
};

struct PartitionOdds {
  // A partition cuts off a single node, or else splits the nodes by one of the `sizes`.
  static constexpr Ratio single_node{1, 3};
  static constexpr std::array sizes{Sizes::halves, Sizes::minority, Sizes::majority, Sizes::uniform,
                                    Sizes::coin};
  // A larger group may fall into three parts, of which none need have a majority.
  static constexpr Ratio three_parts{1, 4};
  static constexpr std::uint32_t min_members_for_three_parts = 5;
  // A one-way fault cuts a node's links to some peers, or else all its links in one direction.
  static constexpr Ratio one_way_to_some_peers{1, 3};
};

struct LinkOdds {
  // A fault affects the whole network, or else the links of one server.
  static constexpr Ratio all_links{1, 3};
  // A fault loses, copies, reorders or corrupts 1 % to 50 % of the messages on its links.
  static constexpr LogRange affected_per_mille{10, 500};
  // Half of the faults that lose messages do so in bursts.
  static constexpr LogRange loss_correlation_per_mille{100, 950};
  // Copies may arrive long after their originals, up to this multiple of TimingOdds::effect_time.
  // By then the receiver may be several elections further.
  static constexpr std::int64_t late_copy_factor = 10;
  // The family `bandwidth` makes links slow and their queues short.
  static constexpr LogRange bytes_per_second{2'000, 2'000'000};
  static constexpr LogRange queue_length{2, 64};
  // The family `load` multiplies the rate of requests.
  static constexpr LogRange load_factor{2, 20};
  // The family `clog` may clog several nodes one after another, in place of a single clog.
  static constexpr Ratio swizzle{1, 3};
};

struct CrashOdds {
  // A node crashes several times in a row, which can interrupt its recovery.
  static constexpr Ratio crash_loop{1, 8};
  static constexpr LogRange crashes_per_loop{2, 8};
  // A machine whose process was killed loses power halfway through the downtime.
  static constexpr Ratio later_power_loss{1, 3};
  // The nodes of one crash go down at different times.
  static constexpr Ratio staggered{1, 4};
};

// Planned restarts are milder than crashes, so they replace them in few schedules.
struct PlannedRestartOdds {
  static constexpr Ratio schedule{1, 8};
  // In such a schedule, a crash becomes a rolling restart, or else a single graceful stop.
  static constexpr Ratio rolling{1, 3};
  // The grace period is short, so that the kill can interrupt the node's handler.
  static constexpr Ratio short_grace{1, 3};
};

struct TornWriteOdds {
  // A node with unflushed records crashes, and one record fails its checksum. The survivors are
  // drawn as a subset, or else as a prefix.
  static constexpr Ratio torn_record{1, 3};
  // The other faults crash a node between the records of one step.
  static constexpr LogRange nth_write{1, 20};
  static constexpr UniformRange kept_records{0, 3};
};

struct DiskOdds {
  enum class Kind : std::uint8_t { full, write_error, stall, bit_rot };
  static constexpr std::array kinds{Kind::full, Kind::write_error, Kind::stall, Kind::bit_rot};
  static constexpr LogRange nth_write_fails{1, 20};
};

struct ClockOdds {
  enum class Kind : std::uint8_t { jump, strobe, freeze, late_timers, drift };
  static constexpr std::array kinds{Kind::jump, Kind::strobe, Kind::freeze, Kind::late_timers,
                                    Kind::drift};
  // The drift ranges from that of a healthy quartz to 20 %, in either direction.
  static constexpr LogRange drift_ppm{10, 200'000};
};

struct SlowdownOdds {
  // A paused node's clock misses the pause, as in a migrated virtual machine.
  static constexpr Ratio pause_stops_clock{1, 4};
  // The service time is at most this fraction of TimingOdds::effect_time, so 1 % of the timeout.
  // The node should be slow, not overloaded.
  static constexpr Ratio service_time_factor{1, 300};
  // If there are endpoints, this share of the family slows down their work, or fails it. The ranges
  // reach from a loss that spare capacity or one retry hides, to that of the whole server.
  static constexpr Ratio gray_failure{2, 3};
  static constexpr LogRange work_factor{2, 20};
  static constexpr LogRange requests_per_error{1, 16};
};

struct TriggerOdds {
  // Most triggers never fire, so the gaps between them shrink to this fraction.
  static constexpr Ratio gap_factor{1, 4};
  static constexpr std::array targets{Role::leader, Role::leader, Role::unflushed, Role::any};
  static constexpr std::array events{
      TriggerEvent::uncommitted, TriggerEvent::uncommitted, TriggerEvent::leaderless,
      TriggerEvent::two_leaders, TriggerEvent::candidates,  TriggerEvent::stated,
      TriggerEvent::stated,      TriggerEvent::persisted,   TriggerEvent::persisted};
  // A trigger fires at every nth occurrence. Nodes state facts and persist records all the time, so
  // these two events get a larger n.
  static constexpr LogRange nth_frequent_event{1, 40};
  static constexpr LogRange nth_rare_event{1, 4};
  // A delayed fault hits the consequences of its event. The delay is log-uniform, and its upper
  // bound is a fraction of the timeout.
  static constexpr Duration min_delay = 1_us;
  static constexpr Ratio max_delay_in_timeouts{1, 10};
};

}  // namespace ballast
