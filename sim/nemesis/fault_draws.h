// The random choices from which the nemesis builds its faults: times, shares and targets.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "sim/nemesis/context.h"
#include "sim/nemesis/odds.h"

namespace ballast {

// Numbers the random streams that generate faults.
struct NemesisStream {
  static constexpr std::uint64_t extra_family = ~std::uint64_t{0};
  static constexpr std::uint64_t ordinary_families = 0;
  static constexpr std::uint64_t of(Family family) {
    return static_cast<std::uint64_t>(family) + 1;
  }
  static constexpr std::uint64_t restarts = 999;
  // This stream chooses the episodes of a run and their times. Each episode has a stream too.
  static constexpr std::uint64_t episodes = 1000;
  static constexpr std::uint64_t of_episode(std::uint64_t number) { return episodes + 1 + number; }
};

struct TargetOdds {
  // If several groups form one system, this share of the faults stays within the first group.
  static constexpr Ratio first_group{1, 3};
  // The profile's `targeted` share of the faults hits one of these roles.
  static constexpr std::array roles{Role::leader, Role::leader, Role::follower, Role::unflushed,
                                    Role::shortest_log};
};

struct OutageOdds {
  enum class Kind : std::uint8_t { pause, crash, one_way, cut_to_follower, clog, partition };
  static constexpr std::array kinds{
      Kind::pause, Kind::crash,     Kind::one_way,   Kind::cut_to_follower, Kind::clog,
      Kind::clog,  Kind::partition, Kind::partition, Kind::partition,       Kind::partition};
  // Clients usually reach both sides, and so can see the old and the new leader disagree.
  static constexpr Ratio splits_clients{1, 4};
};

struct ProgramOdds {
  static constexpr LogRange nth_call_stalls{1, 64};
  // A program that counts ticks times out only if its timer fires many times in a row.
  static constexpr LogRange timer_repetitions{4, 40};
};

struct OperatorOdds {
  static constexpr std::array commands{
      Administration::transfer_leadership, Administration::add_learner, Administration::add_voter,
      Administration::add_voter,           Administration::remove,      Administration::set_voters};
  static constexpr std::array new_voters{Role::majority, Role::all, Role::random};
};

struct DrawnFaults {
  std::vector<Fault> faults;
  Time end;  // They are planned to be over by then.
};

// The base class of the generators. Each family draws from a stream of its own.
//
// Never draw in two arguments of one call, or on both sides of a sum. Compilers evaluate them in
// different orders, and a seed must give the same faults with every compiler.
class FaultDraws {
 protected:
  FaultDraws(const Profile& profile, const NemesisContext& context, std::uint64_t seed,
             std::uint64_t stream)
      : profile_(profile), context_(context), random_(seed, Purpose::nemesis, stream) {}

  // All drawn faults are optional.
  Fault& add_fault(Time at, FaultAction action, Duration lasts = {}) {
    Fault& fault = faults_.emplace_back();
    fault.at = std::max(at, Time{});
    fault.optional = true;
    if (has_duration(action)) fault.lasts = std::max(lasts, Duration{1});
    fault.action = std::move(action);
    return fault;
  }

  bool chance(Ratio probability) { return probability.happens(random_.next()); }
  // Decides between two cases if nothing speaks for either.
  bool coin_flip() { return chance({1, 2}); }
  std::uint64_t draw(UniformRange range) { return range.draw(random_); }
  std::uint64_t draw(LogRange range) { return range.draw(random_); }
  // Returns at least a nanosecond, however short the timeout is.
  Duration draw(PercentOfTimeout range) {
    const auto timeout = static_cast<std::uint64_t>(context_.inactivity_timeout.ns);
    const std::uint64_t shortest = Ratio{range.min, 100}.of(timeout) + 1;
    const std::uint64_t longest = std::max(shortest, Ratio{range.max, 100}.of(timeout));
    return {static_cast<std::int64_t>(log_uniform(random_, shortest, longest))};
  }
  // The added nanosecond keeps the lower bound positive, as a log-uniform draw requires.
  Duration draw_time_between(Duration shortest, Duration longest) {
    return log_uniform_time(random_, shortest + Duration{1}, longest + Duration{1});
  }
  // A trip is the usual time for one exchange of messages between the nodes.
  Duration time_of_trips(Ratio count) const { return scale_time(context_.trip_time, count); }
  Duration draw(TripRange range) {
    return draw_time_between(time_of_trips(range.min), time_of_trips(range.max));
  }
  // Draws a uniform time from 0 to `longest`.
  Duration draw_time_up_to(Duration longest) {
    return {static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(longest.ns) + 1))};
  }
  template <class T, std::size_t N>
  T pick(const std::array<T, N>& among) {
    return among[random_.below(N)];
  }

  // Draws whether the next fault reaches beyond the first group.
  bool hits_other_groups() {
    return context_.targets_all_groups && context_.servers > context_.members &&
           !chance(TargetOdds::first_group);
  }
  // Selects one server, at random or by its role.
  Selector draw_server() {
    if (hits_other_groups()) {
      const auto nth =
          static_cast<std::uint32_t>(random_.below(context_.servers - context_.members));
      return Selector::of({NodeId{context_.members + 1 + nth}});
    }
    if (!chance(profile_.targeted)) return Selector::of(Role::any);
    return Selector::of(pick(TargetOdds::roles));
  }
  // Selects all servers that faults may hit.
  Selector all_servers() const {
    if (!context_.targets_all_groups || context_.servers == context_.members)
      return Selector::all();
    std::vector<NodeId> all;
    for (std::uint32_t node = 1; node <= context_.servers; ++node) all.push_back({node});
    return Selector::of(std::move(all));
  }

  template <class Action>
  static Action fault_on(Selector nodes) {
    Action action;
    action.nodes = std::move(nodes);
    return action;
  }
  Crash crash_of(Selector nodes) const {
    Crash crash = fault_on<Crash>(std::move(nodes));
    crash.keep_memory = context_.is_diskless;
    return crash;
  }

  // Without a surviving prefix, no crash would fall between two records of one step.
  Crash power_loss_of(Selector nodes) {
    Crash crash = crash_of(std::move(nodes));
    if (coin_flip()) crash.unflushed = Unflushed::prefix;
    return crash;
  }
  template <class Action>
  static Action on_links(Selector from, Selector to) {
    Action action;
    action.from = std::move(from);
    action.to = std::move(to);
    return action;
  }
  // Cuts the node off from the other servers. In a large group it may keep a minority with it.
  Split split_off(const Selector& node) {
    const bool keeps_minority = context_.servers >= 5 && coin_flip();
    return {.sizes = keeps_minority ? Sizes::minority : Sizes::one,
            .with = node,
            .nodes = all_servers()};
  }
  // Keeps the victim from some or all of its peers.
  FaultAction outage_of(const Selector& victim) {
    switch (pick(OutageOdds::kinds)) {
      case OutageOdds::Kind::pause:
        return fault_on<Pause>(victim);
      case OutageOdds::Kind::crash:
        return crash_of(victim);
      case OutageOdds::Kind::one_way:
        return coin_flip() ? Cut{victim, all_servers()} : Cut{all_servers(), victim};
      case OutageOdds::Kind::cut_to_follower:
        return Cut{victim, Selector::of(Role::follower)};
      case OutageOdds::Kind::clog:  // The victim's last messages arrive after those of its
                                    // successor.
        return on_links<LinkClog>(victim, all_servers());
      case OutageOdds::Kind::partition:
        break;
    }
    Split split = split_off(victim);
    split.clients = chance(OutageOdds::splits_clients) && profile_.cuts_clients;
    return split;
  }

  // A program with threads may get one stalled thread in place of a pause or a stalled disk.
  bool stalls_thread_instead() { return context_.has_threads && coin_flip(); }
  StallThread stalled_thread(Selector nodes) {
    StallThread stall = fault_on<StallThread>(std::move(nodes));
    stall.call = draw(ProgramOdds::nth_call_stalls);
    return stall;
  }

  // Flips a bit in a file, or truncates one.
  BitRot file_damage(Selector nodes) {
    BitRot rot = fault_on<BitRot>(std::move(nodes));
    rot.on_recovery = coin_flip() ? Finding::undetected : Finding::truncate;
    return rot;
  }

  FireTimer early_timer(Selector nodes) {
    FireTimer fire = fault_on<FireTimer>(std::move(nodes));
    if (!context_.timers.empty())
      fire.timer = context_.timers[random_.below(context_.timers.size())];
    if (context_.may_count_ticks && coin_flip()) fire.times = draw(ProgramOdds::timer_repetitions);
    return fire;
  }

  // The command goes to all members, because any of them may lead by then. Only the leader acts.
  Administer operator_command() {
    Administer administer = fault_on<Administer>(Selector::all());
    administer.command = pick(OperatorOdds::commands);
    const bool sets_voters = administer.command == Administration::set_voters;
    administer.node = Selector::of(sets_voters ? pick(OperatorOdds::new_voters) : Role::any);
    return administer;
  }

  const Profile& profile_;
  const NemesisContext& context_;
  Stream random_;
  std::vector<Fault> faults_;
};

}  // namespace ballast
