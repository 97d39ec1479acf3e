// The family `combined`: a node loses its office without knowing, while a second fault undermines
// the promises that should protect its successor. Leases and failovers survive each fault alone.
#include <algorithm>

#include "sim/fault/fault_draws.h"

namespace ballast {
namespace {

class CombinedGenerator : FaultDraws {
 public:
  CombinedGenerator(const Profile& profile, const NemesisContext& context, std::uint64_t seed)
      : FaultDraws(profile, context, seed, Family::combined) {}

  std::vector<Fault> schedule() {
    constexpr std::int64_t max_episodes = 12;
    const Duration timeout = context_.inactivity_timeout;
    const Time end = Time{} + context_.duration;
    for (Time at = Time{} + timeout / 2 + up_to(timeout * 2); at < end;) {
      const Duration lasts = timeouts(70, 300);
      const Selector victim = one_in(4) ? one() : Selector::of(Role::leader);
      add_outage(victim, at, lasts);
      for (std::uint64_t more = 1 + random_.below(3); more > 0; --more)
        add_second(victim, at, lasts);
      if (!one_in(3)) hasten_successor(at);
      if (context_.clients > 0 && one_in(2)) {
        RateChange busy;
        busy.factor = {between(2, 10), 1};
        add(at, busy, std::min(lasts, timeout * 2));
      }
      at += std::max(lasts, context_.duration / max_episodes) + timeouts(1, 100);
    }
    std::erase_if(faults_, [&](const Fault& fault) { return fault.at >= end; });
    return std::move(faults_);
  }

 private:
  Fault& add(Time at, FaultAction action, Duration lasts) {
    Fault& fault = faults_.emplace_back();
    fault.at = std::max(at, Time{});
    fault.optional = true;
    if (has_duration(action)) fault.lasts = lasts;
    fault.action = std::move(action);
    return fault;
  }

  // Half of the outages begin directly after an event, such as the check of a lease.
  void add_outage(const Selector& victim, Time at, Duration lasts) {
    Fault& fault = add(at, outage(victim), lasts);
    if (one_in(2)) fault.when = When{TriggerEvent::any, {}, servers(), between(1, 30)};
  }

  FaultAction outage(const Selector& victim) {
    switch (random_.below(10)) {
      case 0:
        return on<Pause>(victim);
      case 1:
        return crash_of(victim);
      case 2:
        return one_in(2) ? Cut{victim, servers()} : Cut{servers(), victim};
      case 3:
        return Cut{victim, Selector::of(Role::follower)};
      case 4:
      case 5: {  // its last messages arrive after those of its successor
        LinkClog clog;
        clog.from = victim;
        clog.to = servers();
        return clog;
      }
      default: {
        const Sizes sizes = context_.servers > 4 && one_in(2) ? Sizes::minority : Sizes::one;
        return Split{.sizes = sizes, .with = victim, .nodes = servers(), .clients = one_in(4)};
      }
    }
  }

  void add_second(const Selector& victim, Time outage, Duration lasts) {
    const Duration timeout = context_.inactivity_timeout;
    const Time inside = outage + timeouts(1, 150);
    switch (random_.below(5)) {
      case 0:
        return add_clock_fault(victim, inside, lasts);
      case 1: {  // a quick restart, which forgets promises
        const Selector nodes = one_in(2)   ? one()
                               : one_in(3) ? Selector::of(Role::random)
                                           : quorum_of_followers();
        const Time at = one_in(2)   ? inside
                        : one_in(4) ? outage - timeouts(1, 100)
                                    : outage + up_to(lasts);
        const Duration down = timeouts(1, 20);
        add(at, crash_of(nodes), down);
        if (one_in(2)) hasten_successor(at + down);
        return;
      }
      case 2: {  // a promise or a request that is old when it arrives
        LinkDelay delay;
        delay.from = victim;
        delay.to = one_in(2) ? servers() : Selector::of(Role::follower);
        if (one_in(2)) std::swap(delay.from, delay.to);
        delay.add = Distribution::constant(timeouts(20, 300));
        const Duration before = up_to(timeout * 2) + Duration{1};
        add(outage - before, delay, before + up_to(timeout));
        return;
      }
      case 3: {  // copies of earlier messages that arrive around the outage
        LinkReplay replay;
        replay.from = one_in(2) ? victim : servers();
        replay.rate = {1, between(1, 4)};
        const Duration before = timeouts(50, 400);
        replay.delay = Distribution::uniform({}, before + lasts);
        add(outage - before, replay, before);
        return;
      }
      default: {  // another node fails too, such as the successor
        const Selector other = one();
        const Time at = outage + up_to(lasts);
        add_outage(other, at, timeouts(25, 300));
      }
    }
  }

  Selector quorum_of_followers() const {
    Selector followers = Selector::of(Role::follower);
    followers.parts.resize(std::max(1U, std::min(context_.members / 2 + 1, context_.members - 1)),
                           followers.parts.front());
    return followers;
  }

  // Timeouts usually outlast leases, and so hide a broken promise. A timer that fires early leaves
  // only the promise.
  void hasten_successor(Time at) {
    for (std::uint64_t count = between(1, 4); count > 0; --count) {
      at += timeouts(1, 50);
      FireTimer fire = early_timer(Selector::of(Role::follower));
      fire.timer.clear();
      add(at, fire, {});
    }
  }

  // The victim's clock falls behind, or the others' clocks run ahead.
  void add_clock_fault(const Selector& victim, Time at, Duration lasts) {
    const Selector others = Selector::of(one_in(2) ? Role::follower : Role::all);
    const bool of_victim = one_in(2);
    const Selector nodes = of_victim ? victim : others;
    if (of_victim && one_in(3)) {
      add(at, on<ClockFreeze>(nodes), lasts);
    } else if (one_in(4)) {
      const auto ppm = static_cast<std::int64_t>(between(20'000, 200'000));
      add(at - lasts, ClockDrift{nodes, of_victim ? -ppm : ppm}, lasts * 2);
    } else {
      const Duration by = timeouts(50, 2'000);
      add(at, ClockJump{nodes, of_victim ? -by : by}, {});
    }
  }

  std::vector<Fault> faults_;
};

}  // namespace

std::vector<Fault> combined_faults(const Profile& profile, const NemesisContext& context,
                                   std::uint64_t seed) {
  return CombinedGenerator(profile, context, seed).schedule();
}

}  // namespace ballast
