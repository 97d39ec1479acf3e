#include "sim/fault/nemesis.h"

#include <algorithm>
#include <utility>

#include "sim/fault/fault_draws.h"

namespace ballast {
namespace {

// Limits a family's faults per run: the mean gap is at least the duration divided by this.
constexpr std::int64_t max_faults_per_family = 40;

// Generates the faults of one family for one run.
class FamilyGenerator : FaultDraws {
 public:
  FamilyGenerator(const Profile& profile, const NemesisContext& context, std::uint64_t seed,
                  Family family)
      : FaultDraws(profile, context, seed, family),
        gap_(scaled(profile.interval)),
        dwell_(scaled(profile.duration)),
        refusals_(seed, Purpose::refusal, static_cast<std::uint64_t>(family)) {
    if (family == Family::triggered) gap_.ns /= 4;  // most triggers never fire
    gap_ = std::max(gap_, Duration{context.duration.ns / max_faults_per_family});
  }

  std::vector<Fault> schedule(Family family) {
    std::vector<Fault> faults;
    for (Time at = Time{} + first(); at < Time{} + context_.duration;) {
      Fault fault;
      fault.at = at;
      fault.optional = true;
      fault.action = draw_action(family);
      const Duration lasts = dwell();
      if (has_duration(fault.action) && !chance(profile_.permanent_share)) fault.lasts = lasts;
      complete_options(fault, lasts);
      if (family == Family::triggered) add_trigger(fault);
      faults.push_back(std::move(fault));
      at = saturating_add(saturating_add(at, lasts), wait());
    }
    return faults;
  }

 private:
  Duration times(Duration d, Ratio factor) {
    return {static_cast<std::int64_t>(factor.of(static_cast<std::uint64_t>(d.ns)))};
  }
  Duration scaled(const Multiples& range) {
    const Duration least = std::max(times(context_.inactivity_timeout, range.min), Duration{1'000});
    const Duration most = std::max(times(context_.inactivity_timeout, range.max), least);
    return {static_cast<std::int64_t>(
        between(static_cast<std::uint64_t>(least.ns), static_cast<std::uint64_t>(most.ns)))};
  }
  // A random time from half to twice the mean, for gaps and durations.
  Duration around(Duration mean) {
    const auto half = static_cast<std::uint64_t>(mean.ns / 2);
    return {static_cast<std::int64_t>(half + random_.below(3 * half + 1))};
  }
  Duration wait() { return around(gap_); }
  // The time of the first fault. Half of the families start early, to hit one-off events such as
  // the first election or a single decision.
  Duration first() {
    if (one_in(2)) return wait();
    return up_to(std::min(gap_, context_.inactivity_timeout));
  }
  Duration dwell() { return around(dwell_); }
  Duration timeout_scale() { return timeouts(1, 300); }
  Ratio share() { return Ratio{between(10, 500), 1000}.reduced(); }

  NodeId client() {
    return {context_.servers + 1 + static_cast<std::uint32_t>(random_.below(context_.clients))};
  }
  // Selects one node or a minority; more if the profile's `all_down` allows it.
  Selector some() {
    switch (random_.below(4)) {
      case 0:
        return Selector::of(context_.members > 2 ? Role::minority : Role::any);
      case 1:
        if (chance(profile_.all_down)) {
          constexpr std::array roles{Role::majority, Role::random, Role::all};
          return Selector::of(roles[random_.below(roles.size())]);
        }
        return one();
      default:
        return one();
    }
  }

  FaultAction draw_action(Family family);
  FaultAction network(Family family);
  FaultAction split();
  FaultAction shape();
  FaultAction crash();
  FaultAction torn();
  FaultAction disk();
  FaultAction clocks();
  FaultAction pause();
  FaultAction slow();
  FaultAction flap();
  FaultAction triggered();
  FaultAction amnesia();

  // Gives the fault a repeated trigger. A short fault at the right moment is enough, and repetition
  // finds bugs that need several leaders to fail in a row.
  void add_trigger(Fault& fault) {
    fault.lasts = timeout_scale();
    constexpr std::array events{
        TriggerEvent::uncommitted, TriggerEvent::uncommitted, TriggerEvent::leaderless,
        TriggerEvent::two_leaders, TriggerEvent::candidates,  TriggerEvent::stated,
        TriggerEvent::stated,      TriggerEvent::persisted,   TriggerEvent::persisted};
    When& when = fault.when.emplace();
    if (!trigger_event_ || one_in(4)) trigger_event_ = events[random_.below(events.size())];
    when.what = *trigger_event_;
    const bool often = when.what == TriggerEvent::stated || when.what == TriggerEvent::persisted;
    when.nth = between(1, often ? 40 : 4);
    when.repeated = true;
    if (one_in(2)) {
      const auto longest = static_cast<std::uint64_t>(context_.inactivity_timeout.ns / 10 + 2);
      fault.delay = {
          static_cast<std::int64_t>(between(1'000, std::max<std::uint64_t>(longest, 1'000)))};
    }
  }

  // Sets the options that depend on the fault's duration or on the algorithm.
  void complete_options(Fault& fault, Duration lasts) {
    if (auto* at_write = fault.action.get_if<CrashAtWrite>()) at_write->down = lasts;
    if (auto* crash = fault.action.get_if<Crash>()) {
      crash->keep_memory = context_.forgets;
      crash->refuse = refusals_.below(2) == 0 && crash->unflushed == Unflushed::lost;
      if (crash->refuse && refusals_.below(3) == 0)
        crash->power_loss_after = lasts / 2 + Duration{1};
    }
    if (auto* loop = fault.action.get_if<CrashLoop>()) loop->keep_memory = context_.forgets;
    if (auto* failing = fault.action.get_if<WriteError>()) failing->down = lasts;
    if (auto* swizzle = fault.action.get_if<Swizzle>()) {
      swizzle->over = std::max(lasts, Duration{2});
      fault.lasts.reset();
    }
  }

  Duration gap_;
  Duration dwell_;
  Stream refusals_;
  std::optional<TriggerEvent> trigger_event_;  // reused by most triggers of this run
};

FaultAction FamilyGenerator::split() {
  Split split;
  if (one_in(3)) {
    if (profile_.cuts_clients) return on<Isolate>(one());
    split.sizes = Sizes::one;
    return split;
  }
  constexpr std::array sizes{Sizes::halves, Sizes::minority, Sizes::majority, Sizes::uniform,
                             Sizes::coin};
  split.sizes = sizes[random_.below(sizes.size())];
  if (context_.members > 4 && one_in(4)) split.into = 3;
  if (chance(profile_.targeted)) split.with = Selector::of(Role::leader);
  split.clients = one_in(2) && profile_.cuts_clients;
  if (hits_other_groups()) split.nodes = servers();
  return split;
}

// A ring, a chain, a star and a swizzle list every node, or every pair. They are aimed at quorums,
// and would cost a larger group more than its traffic does.
constexpr std::uint32_t max_listed_nodes = 64;

FaultAction FamilyGenerator::shape() {
  constexpr std::uint64_t shapes = 7;
  switch (context_.members > max_listed_nodes ? shapes : random_.below(shapes)) {
    case 0:
      return MajoritiesRing{};
    case 1:
      return Chain{};
    case 2:
      return Star{};
    case 3:
      return ConstrainedElection{};
    case 4:
      return OldLeaderBridge{};
    case 5:
      return TwoLeaf{};
    default: {
      Bridge bridge;
      bridge.node = one();
      return bridge;
    }
  }
}

FaultAction FamilyGenerator::network(Family family) {
  // All links, or those of some nodes.
  std::optional<Selector> where;
  if (!one_in(3)) where = one();
  const auto at = [&](auto action) {
    action.nodes = where;
    return action;
  };
  if (family == Family::delay) {
    LinkDelay delay;
    delay.add = one_in(2) ? Distribution::constant(timeout_scale())
                          : Distribution::uniform({}, timeout_scale());
    return at(delay);
  }
  if (family == Family::loss) {
    LinkLoss loss;
    loss.rate = share();
    if (one_in(2)) loss.correlation = Ratio{between(100, 950), 1000}.reduced();
    return at(loss);
  }
  if (family == Family::duplicate) {
    if (one_in(2)) {
      LinkReplay replay;
      replay.rate = share();
      replay.delay = Distribution::uniform({}, {timeout_scale().ns * 10});
      return at(replay);
    }
    LinkDuplicate duplicate;
    duplicate.rate = share();
    return at(duplicate);
  }
  if (family == Family::reorder) {
    LinkReorder reorder;
    reorder.share = share();
    reorder.window = timeout_scale();
    return at(reorder);
  }
  if (family == Family::bandwidth) {
    LinkBandwidth thin;
    thin.rate = {between(2'000, 2'000'000), {1'000'000'000}};
    thin.queue = static_cast<std::uint32_t>(between(2, 64));
    return at(thin);
  }
  if (family == Family::corruption) {
    LinkCorrupt corrupt;
    corrupt.rate = share();
    corrupt.detected = false;
    return at(corrupt);
  }
  if (context_.members > 2 && context_.members <= max_listed_nodes && one_in(3)) return Swizzle{};
  return at(LinkClog{});
}

FaultAction FamilyGenerator::crash() {
  if (one_in(8)) {
    CrashLoop loop = on<CrashLoop>(one());
    loop.times = between(2, 8);
    loop.down = timeout_scale();
    loop.up = timeout_scale();
    return loop;
  }
  Crash crash = on<Crash>(some());
  if (one_in(2)) crash.unflushed = Unflushed::prefix;
  if (one_in(4)) crash.stagger = timeout_scale();
  return crash;
}

FaultAction FamilyGenerator::torn() {
  if (one_in(3)) {
    Crash crash = on<Crash>(Selector::of(Role::unflushed));
    crash.unflushed = one_in(2) ? Unflushed::subset : Unflushed::prefix;
    crash.torn = Torn::detected;
    return crash;
  }
  CrashAtWrite at_write = on<CrashAtWrite>(one());
  at_write.nth = between(1, 20);
  at_write.keep = random_.below(4);
  return at_write;
}

FaultAction FamilyGenerator::disk() {
  switch (random_.below(4)) {
    case 0:
      return on<DiskFull>(one());
    case 1: {
      WriteError failing = on<WriteError>(one());
      failing.nth = between(1, 20);
      return failing;
    }
    case 2:
      return on<DiskStall>(one());
    default:
      return on<BitRot>(Selector::of(Role::any));
  }
}

FaultAction FamilyGenerator::clocks() {
  switch (random_.below(5)) {
    case 0: {
      ClockJump jump = on<ClockJump>(one());
      jump.by = timeout_scale();
      if (one_in(2)) jump.by = -jump.by;
      return jump;
    }
    case 1: {
      ClockStrobe strobe = on<ClockStrobe>(one());
      strobe.by = timeout_scale();
      strobe.period = timeout_scale();
      return strobe;
    }
    case 2:
      return on<ClockFreeze>(one());
    case 3: {
      LateTimers late = on<LateTimers>(one());
      late.delay = Distribution::uniform({}, timeout_scale());
      return late;
    }
    default: {
      ClockDrift drift = on<ClockDrift>(one());
      drift.ppm = static_cast<std::int64_t>(between(10, 200'000));
      if (one_in(2)) drift.ppm = -drift.ppm;
      return drift;
    }
  }
}

FaultAction FamilyGenerator::triggered() {
  // The leader, the node that has just written something, or any node.
  constexpr std::array roles{Role::leader, Role::leader, Role::unflushed, Role::any};
  const Selector target =
      hits_other_groups() ? one() : Selector::of(roles[random_.below(roles.size())]);
  switch (random_.below(4)) {
    case 0:
      return on<Isolate>(target);
    case 1:
      return on<Pause>(target);
    case 2:
      return on<DropOutbound>(target);
    default:
      return on<Crash>(target);
  }
}

FaultAction FamilyGenerator::amnesia() {
  if (one_in(2)) return on<Wipe>(Selector::of(Role::any));
  return on<Rollback>(Selector::of(Role::any));
}

FaultAction FamilyGenerator::flap() {
  Flap flap;
  flap.between = {one(), Selector::of(Role::random)};
  flap.down = timeout_scale();
  flap.up = timeout_scale();
  return flap;
}

FaultAction FamilyGenerator::pause() {
  if (context_.has_threads && one_in(2)) return stalled_thread(one());
  Pause pause = on<Pause>(some());
  pause.clock_jump = !one_in(4);
  return pause;
}

FaultAction FamilyGenerator::slow() {
  if (one_in(2)) {
    SlowDisk disk = on<SlowDisk>(some());
    disk.flush = Distribution::uniform({}, timeout_scale());
    return disk;
  }
  // Keep the service time short: the node should be slow, not overloaded.
  SlowNode node = on<SlowNode>(one());
  node.service = Distribution::uniform({}, {timeout_scale().ns / 300 + 1});
  return node;
}

FaultAction FamilyGenerator::draw_action(Family family) {
  switch (family) {
    case Family::partition:
      return split();
    case Family::one_way:
      if (one_in(3)) {
        Cut cut;
        cut.from = one();
        cut.to = Selector::of(Role::random);
        return cut;
      }
      if (one_in(2)) return on<DropInbound>(one());
      return on<DropOutbound>(one());
    case Family::partial:
      return shape();
    case Family::flapping:
      return flap();
    case Family::delay:
    case Family::loss:
    case Family::duplicate:
    case Family::reorder:
    case Family::clog:
    case Family::bandwidth:
      return network(family);
    case Family::crash:
      return crash();
    case Family::torn:
      return torn();
    case Family::pause:
      return pause();
    case Family::slow:
      return slow();
    case Family::disk:
      return disk();
    case Family::clock:
      return clocks();
    case Family::leadership:
      return early_timer(Selector::of(Role::any));
    case Family::operator_:
      return command();
    case Family::load: {
      RateChange rate;
      rate.factor = {between(2, 20), 1};
      return rate;
    }
    case Family::client:
      if (one_in(2)) return on<Crash>(Selector::of({client()}));
      return DoubleSubmit{};
    case Family::triggered:
      return triggered();
    case Family::amnesia:
      return amnesia();
    case Family::lying_disk:
      return on<LyingDisk>(some());
    case Family::corruption:
      if (one_in(3)) {
        BitRot rot = on<BitRot>(Selector::of(Role::any));
        rot.on_recovery = Finding::undetected;
        return rot;
      }
      return network(family);
    case Family::event_driven:
    case Family::combined:
      break;  // these have generators of their own
  }
  return Restart{};
}

}  // namespace

std::string Multiples::problem() const { return max < min ? "max must not be less than min" : ""; }

std::vector<Family> swarm(const Profile& profile, std::uint64_t seed) {
  Stream random(seed, Purpose::nemesis, 0);
  std::vector<Family> families = profile.families;
  // Triggered faults are enabled independently of the other families.
  const bool has_triggered = std::erase(families, Family::triggered) > 0;
  const bool has_event_driven = std::erase(families, Family::event_driven) > 0;
  const bool has_combined = std::erase(families, Family::combined) > 0;
  // These two need a system that works between their faults, so they get little company.
  Stream style(seed, Purpose::nemesis, ~std::uint64_t{0});
  const bool event_driven = profile.event_driven_share.happens(style.next()) && has_event_driven;
  const bool combined = profile.combined_share.happens(style.next()) && has_combined;
  if (event_driven || combined) {
    std::vector<Family> chosen;
    if (!families.empty() && style.below(3) == 0) chosen = {families[style.below(families.size())]};
    chosen.push_back(event_driven ? Family::event_driven : Family::combined);
    std::stable_sort(chosen.begin(), chosen.end());
    return chosen;
  }
  if (profile.few_families_share.happens(random.next()) && families.size() > 3) {
    const std::size_t count = 1 + random.below(3);
    for (std::size_t i = 0; i < count; ++i) {
      std::swap(families[i], families[i + random.below(families.size() - i)]);
    }
    families.resize(count);
  } else {
    std::erase_if(families,
                  [&](Family) { return !profile.family_probability.happens(random.next()); });
  }
  if (has_triggered && profile.triggered_share.happens(random.next()))
    families.push_back(Family::triggered);
  std::stable_sort(families.begin(), families.end());
  return families;
}

std::vector<Fault> nemesis(const Profile& profile, const NemesisContext& context,
                           std::uint64_t seed) {
  std::vector<Fault> all;
  for (const Family family : swarm(profile, seed)) {
    const bool for_clients = family == Family::load || family == Family::client;
    if (for_clients && context.clients == 0) continue;
    if (family == Family::operator_ && !context.takes_commands) continue;
    std::vector<Fault> faults =
        family == Family::event_driven ? event_driven_faults(profile, context, seed)
        : family == Family::combined
            ? combined_faults(profile, context, seed)
            : FamilyGenerator(profile, context, seed, family).schedule(family);
    all.insert(all.end(), std::make_move_iterator(faults.begin()),
               std::make_move_iterator(faults.end()));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const Fault& a, const Fault& b) { return a.at.ns < b.at.ns; });
  return all;
}

}  // namespace ballast
