// The row `at_events`: faults that begin and end at events. A short fault between two
// particular messages does what a long one at a random time hardly ever does.
//
// The faults come in bursts. All faults of a burst are armed at once, and each waits for a
// different number of events. Faults are therefore frequent when events are, as during an election.
#include <algorithm>

#include "sim/nemesis/families.h"
#include "sim/nemesis/fault_draws.h"
#include "sim/nemesis/wide_run.h"

namespace ballast {
namespace {

// A burst is a set of faults that are armed at once, and fire after different numbers of events.
struct BurstOdds {
  // A run draws the mean gap between its bursts once. A long run widens the gap to get about
  // `max_per_run` bursts, so that its schedule stays short.
  static constexpr PercentOfTimeout mean_gap{50, 200};
  static constexpr std::int64_t max_per_run = 12;
  // With this probability, the first burst is armed at time 0, and so hits the boot and the first
  // election.
  static constexpr Ratio at_boot{1, 2};

  // The spacing is the mean number of events between two faults of a burst. More servers make more
  // events, so it is multiplied by 1 for up to three servers, by 2 for up to six, at most by 10.
  static constexpr LogRange event_spacing{6, 100};
  static constexpr std::uint32_t servers_per_scale_step = 3;
  static constexpr std::uint32_t max_scaled_servers = 30;
  // A burst has `base_faults`, and as many more as fit into `events_per_burst`. For example, a
  // spacing of 100 gives 5 faults, and a spacing of 30 or less gives 12.
  static constexpr std::uint64_t base_faults = 2;
  static constexpr std::uint64_t events_per_burst = 300;
  static constexpr std::uint64_t max_faults = 12;
  // A fault ends after up to this many spacings, so the faults of a burst overlap.
  static constexpr std::uint64_t max_length_in_spacings = 12;
};

// Swarm testing within a run: a burst uses a mix of a few kinds of faults, with random weights.
struct BurstMixOdds {
  // A burst draws a new mix, or else keeps that of the previous burst.
  static constexpr Ratio new_mix{1, 3};
  // The common kinds are crashes, clogs and early timers.
  static constexpr Ratio includes_common_kind{2, 3};
  static constexpr Ratio includes_other_kind{1, 3};
  static constexpr UniformRange weight{1, 4};
};

struct EventFaultOdds {
  // A fault hits the node whose event triggered it, except with the probability `hits_other_node`.
  // It then aims at the leader with the probability `hits_leader` times Profile::targeted.
  static constexpr Ratio hits_other_node{1, 3};
  static constexpr Ratio hits_leader{1, 2};

  // A fault may silence the events that should end it, so it has a time limit too.
  static constexpr PercentOfTimeout time_limit{25, 800};
  static constexpr PercentOfTimeout clog_time_limit{100, 1600};
  static constexpr PercentOfTimeout downtime{1, 200};

  // Delays and replays catch the messages of a short window, and deliver them much later.
  static constexpr PercentOfTimeout late_message_window{1, 50};
  static constexpr PercentOfTimeout late_message_delay{25, 800};
  static constexpr Ratio replays_both_directions{1, 3};

  // A crash may keep a prefix of the step that it interrupts.
  static constexpr UniformRange torn_write_kept_records{0, 2};
};

// Generates faults that begin and end after a random number of events, instead of at a time.
class EventDrivenGenerator : FaultDraws {
 public:
  EventDrivenGenerator(const Profile& profile, const NemesisContext& context, std::uint64_t seed)
      : FaultDraws(profile, context, seed, NemesisStream::of(Family::event_driven)) {}

  std::vector<Fault> schedule() {
    const Duration gap =
        std::max(draw(BurstOdds::mean_gap), context_.duration / BurstOdds::max_per_run);
    const Time end = Time{} + context_.duration;
    choose_kinds();
    const Time first = chance(BurstOdds::at_boot) ? Time{} : Time{} + draw_time_up_to(gap);
    for (Time at = first; at < end; at += gap / 2 + draw_time_up_to(gap)) {
      if (chance(BurstMixOdds::new_mix)) choose_kinds();
      add_burst(at);
    }
    return std::move(faults_);
  }

 private:
  // choose_kinds() relies on the order: the common kinds come first, and `command` comes last.
  enum class Kind : std::uint8_t {
    crash,
    clog,
    early_timer,
    isolate,
    minority_partition,
    one_way,
    delay,
    replay,
    disk_stall,
    pause,
    torn_write,
    command
  };

  void choose_kinds() {
    weighted_kinds_.clear();
    const Kind last = context_.takes_commands ? Kind::command : Kind::torn_write;
    while (weighted_kinds_.empty()) {
      for (std::uint8_t kind = 0; kind <= static_cast<std::uint8_t>(last); ++kind) {
        const bool is_common = Kind{kind} <= Kind::early_timer;
        if (chance(is_common ? BurstMixOdds::includes_common_kind
                             : BurstMixOdds::includes_other_kind))
          weighted_kinds_.insert(weighted_kinds_.end(), draw(BurstMixOdds::weight), Kind{kind});
      }
    }
  }

  void add_burst(Time at) {
    const std::uint64_t spacing = draw(BurstOdds::event_spacing);
    constexpr std::uint32_t servers_per_step = BurstOdds::servers_per_scale_step;
    const std::uint64_t cluster_size_factor =
        (std::min(context_.servers, BurstOdds::max_scaled_servers) + servers_per_step - 1) /
        servers_per_step;
    const std::uint64_t fault_count = std::min(
        BurstOdds::max_faults, BurstOdds::base_faults + BurstOdds::events_per_burst / spacing);
    const UniformRange events_between_faults{1, 2 * spacing * cluster_size_factor};
    const UniformRange events_until_end{
        1, BurstOdds::max_length_in_spacings * spacing * cluster_size_factor};
    std::uint64_t trigger_event_number = 0;
    for (std::uint64_t i = 0; i < fault_count; ++i) {
      Fault& fault = faults_.emplace_back();
      fault.at = at;
      fault.optional = true;
      trigger_event_number += draw(events_between_faults);
      fault.when = When{TriggerEvent::any, {}, all_servers(), trigger_event_number};
      draw_action(weighted_kinds_[random_.below(weighted_kinds_.size())], fault);
      if (!fault.lasts) continue;
      fault.until = Until{TriggerEvent::any, {}, all_servers(), draw(events_until_end)};
    }
  }

  Selector draw_target() {
    if (!chance(EventFaultOdds::hits_other_node)) return Selector::of(Role::trigger);
    return chance(EventFaultOdds::hits_leader) && chance(profile_.targeted)
               ? Selector::of(Role::leader)
               : draw_server();
  }

  // Selects the links from or to the node: to one other server, or to all.
  template <class Action>
  Action on_links_of(const Selector& node) {
    auto action = on_links<Action>(node, coin_flip() ? all_servers() : Selector::of(Role::any));
    if (coin_flip()) std::swap(action.from, action.to);
    return action;
  }

  // Sets the action, and the longest duration if the action has one.
  void draw_action(Kind kind, Fault& fault) {
    const Selector node = draw_target();
    fault.lasts = draw(EventFaultOdds::time_limit);
    switch (kind) {
      case Kind::crash:
        fault.action = power_loss_of(node);
        fault.lasts = draw(EventFaultOdds::downtime);
        return;
      case Kind::clog:
        fault.action = on_links_of<LinkClog>(node);
        fault.lasts = draw(EventFaultOdds::clog_time_limit);
        return;
      case Kind::early_timer:
      case Kind::command:
        fault.action = kind == Kind::command ? FaultAction(operator_command()) : early_timer(node);
        fault.lasts.reset();
        return;
      case Kind::isolate:
        fault.action = fault_on<Isolate>(node);
        return;
      case Kind::minority_partition:
        fault.action = split_off(node);
        return;
      case Kind::one_way: {
        const auto links = on_links_of<OnLinks>(node);
        fault.action = Cut{*links.from, *links.to};
        return;
      }
      case Kind::delay: {
        auto delay = on_links_of<LinkDelay>(node);
        delay.add = Distribution::uniform({}, draw(EventFaultOdds::late_message_delay));
        fault.action = delay;
        fault.lasts = draw(EventFaultOdds::late_message_window);
        return;
      }
      case Kind::replay: {
        auto replay = chance(EventFaultOdds::replays_both_directions)
                          ? fault_on<LinkReplay>(node)
                          : on_links_of<LinkReplay>(node);
        replay.rate = {1, 1};
        replay.delay = Distribution::uniform({}, draw(EventFaultOdds::late_message_delay));
        fault.action = replay;
        fault.lasts = draw(EventFaultOdds::late_message_window);
        return;
      }
      case Kind::disk_stall:
        fault.action = fault_on<DiskStall>(node);
        return;
      case Kind::pause:
        fault.action =
            stalls_thread_instead() ? FaultAction(stalled_thread(node)) : fault_on<Pause>(node);
        return;
      case Kind::torn_write: {
        CrashAtWrite crash = fault_on<CrashAtWrite>(node);
        crash.keep = draw(EventFaultOdds::torn_write_kept_records);
        crash.down = draw(EventFaultOdds::downtime);
        fault.action = crash;
        return;
      }
    }
  }

  std::vector<Kind> weighted_kinds_;  // A kind of weight n appears n times.
};

std::vector<Fault> faults_at_events(const Profile& profile, const NemesisContext& context,
                                    std::uint64_t seed) {
  Stream random(seed, Purpose::nemesis, NemesisStream::extra_family);
  std::vector<Fault> faults =
      faults_of_families(extra_family(profile, random), profile, context, seed);
  faults.append_range(EventDrivenGenerator(profile, context, seed).schedule());
  return faults;
}

void draw_at_events(Scenario& scenario, const Swept& swept) {
  draw_spread_run(scenario, swept, faults_at_events);
}

const RegisterRow at_events_row({.name = "at_events",
                                 .share = WorkShare::event_driven,
                                 .needed_family = Family::event_driven,
                                 .cost = cost_of_spread_run,
                                 .draw = draw_at_events});

}  // namespace
}  // namespace ballast
