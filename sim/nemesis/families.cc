#include "sim/nemesis/families.h"

#include <algorithm>
#include <utility>

#include "sim/nemesis/family_odds.h"
#include "sim/nemesis/fault_draws.h"

namespace ballast {
namespace {

// Generates the faults of one family for one run.
class FamilyGenerator : FaultDraws {
 public:
  FamilyGenerator(const Profile& profile, const NemesisContext& context, std::uint64_t seed,
                  Family family)
      : FaultDraws(profile, context, seed, NemesisStream::of(family)),
        mean_gap_(draw_mean(profile.interval)),
        mean_duration_(draw_mean(profile.duration)) {
    if (family == Family::triggered) mean_gap_ = scale_time(mean_gap_, TriggerOdds::gap_factor);
    mean_gap_ = std::max(mean_gap_, context.duration / TimingOdds::max_faults_per_family);
  }

  std::vector<Fault> schedule(Family family) {
    std::vector<Fault> faults;
    for (Time at = Time{} + first_gap(); at < Time{} + context_.duration;) {
      Fault fault;
      fault.at = at;
      fault.optional = true;
      fault.action = draw_action(family);
      const Duration lasts = draw_time_around(mean_duration_);
      if (has_duration(fault.action) && !chance(profile_.permanent_share)) fault.lasts = lasts;
      complete_options(fault, lasts);
      if (family == Family::triggered) add_trigger(fault);
      faults.push_back(std::move(fault));
      at = saturating_add(saturating_add(at, lasts), draw_time_around(mean_gap_));
    }
    if (family == Family::crash) plan_restarts(faults);
    return faults;
  }

 private:
  Duration draw_mean(const TimeoutMultiples& range) {
    const Duration timeout = context_.inactivity_timeout;
    const Duration shortest = std::max(scale_time(timeout, range.min), TimingOdds::min_mean);
    const Duration longest = std::max(scale_time(timeout, range.max), shortest);
    return log_uniform_time(random_, shortest, longest);
  }
  // Draws a uniform time from half to twice `mean`.
  Duration draw_time_around(Duration mean) {
    const auto half = static_cast<std::uint64_t>(mean.ns / 2);
    return {static_cast<std::int64_t>(half + random_.below(3 * half + 1))};
  }
  Duration first_gap() {
    if (chance(TimingOdds::late_start)) return draw_time_around(mean_gap_);
    return draw_time_up_to(std::min(mean_gap_, context_.inactivity_timeout));
  }
  // Draws a time within a fault, such as an added delay or the jump of a clock.
  Duration draw_effect_time() { return draw(TimingOdds::effect_time); }
  Ratio draw_message_share() { return Ratio{draw(LinkOdds::affected_per_mille), 1000}.reduced(); }

  NodeId any_client() {
    return {context_.servers + 1 + static_cast<std::uint32_t>(random_.below(context_.clients))};
  }
  // Selects one node or a minority; more if the profile's `all_down` allows it.
  Selector draw_server_set() {
    if (chance(ScopeOdds::minority))
      return Selector::of(has_nonempty_minority() ? Role::minority : Role::any);
    if (chance(ScopeOdds::beyond_minority) && chance(profile_.all_down))
      return Selector::of(pick(ScopeOdds::larger_sets));
    return draw_server();
  }
  bool has_nonempty_minority() const { return context_.members > 2; }

  FaultAction draw_action(Family family);
  FaultAction draw_link_fault(Family family);
  FaultAction draw_partition();
  FaultAction draw_partial_partition();
  FaultAction draw_crash();
  FaultAction draw_torn_write();
  FaultAction draw_disk_fault();
  FaultAction draw_clock_fault();
  FaultAction draw_pause();
  FaultAction draw_gray_failure();
  FaultAction draw_slowdown();
  FaultAction draw_flap();
  FaultAction draw_disk_loss();

  // Gives the fault a repeated trigger. A short fault at the right moment is enough, and repetition
  // finds bugs that need several leaders to fail in a row.
  void add_trigger(Fault& fault) {
    fault.lasts = draw_effect_time();
    When& when = fault.when.emplace();
    when.what = pick(TriggerOdds::events);
    const bool is_frequent =
        when.what == TriggerEvent::stated || when.what == TriggerEvent::persisted;
    when.nth = draw(is_frequent ? TriggerOdds::nth_frequent_event : TriggerOdds::nth_rare_event);
    when.repeated = true;
    if (coin_flip()) {
      const Duration shortest = TriggerOdds::min_delay;
      const Duration longest =
          scale_time(context_.inactivity_timeout, TriggerOdds::max_delay_in_timeouts) + 2_ns;
      fault.delay = log_uniform_time(random_, shortest, std::max(longest, shortest));
    }
  }

  // Sets the options that depend on the fault's duration or on the algorithm.
  void complete_options(Fault& fault, Duration lasts) {
    if (auto* at_write = fault.action.get_if<CrashAtWrite>()) at_write->down = lasts;
    if (auto* crash = fault.action.get_if<Crash>()) {
      crash->keep_memory = context_.is_diskless;
      crash->refuse = crash->unflushed == Unflushed::lost && coin_flip();
      if (crash->refuse && chance(CrashOdds::later_power_loss))
        crash->power_loss_after = lasts / 2 + 1_ns;
    }
    if (auto* loop = fault.action.get_if<CrashLoop>()) loop->keep_memory = context_.is_diskless;
    if (auto* write_error = fault.action.get_if<WriteError>()) write_error->down = lasts;
    if (auto* swizzle = fault.action.get_if<Swizzle>()) {
      swizzle->over = std::max(lasts, 2_ns);
      fault.lasts.reset();
    }
  }

  // May turn the crashes of a schedule into planned restarts. A group without disks keeps its
  // crashes, because only they spare the majority that holds its state.
  void plan_restarts(std::vector<Fault>& faults) {
    using Odds = PlannedRestartOdds;
    if (context_.is_diskless || !chance(Odds::schedule)) return;
    // A run without clients ends its faults at a fixed time, which a rolling restart does not have.
    // A schedule gets only one, because several at once would take down a majority.
    bool may_roll = context_.clients > 0;
    for (Fault& fault : faults) {
      const auto* crash = fault.action.get_if<Crash>();
      if (crash == nullptr || !fault.lasts) continue;
      const Duration lasts = std::max(*fault.lasts, 1_us);
      const Duration grace =
          chance(Odds::short_grace) ? log_uniform_time(random_, 1_us, lasts) : lasts;
      if (!chance(Odds::rolling) || !std::exchange(may_roll, false)) {
        fault.action = GracefulStop{crash->nodes, grace};
        continue;
      }
      const auto order =
          static_cast<RestartOrder>(random_.below(enumerators(RestartOrder{}).size()));
      const Duration per_node = lasts / context_.members + 1_ns;
      fault.action = RollingRestart{.nodes = Selector::all(),
                                    .order = order,
                                    .grace = grace,
                                    .down = per_node,
                                    .wait = log_uniform_time(random_, 1_us, lasts)};
      fault.lasts.reset();
    }
  }

  // The constructor draws these two at random, so swapping them would give each seed other faults.
  Duration mean_gap_;
  Duration mean_duration_;
};

FaultAction FamilyGenerator::draw_partition() {
  Split split;
  if (chance(PartitionOdds::single_node)) {
    if (profile_.cuts_clients) return fault_on<Isolate>(draw_server());
    split.sizes = Sizes::one;
    return split;
  }
  split.sizes = pick(PartitionOdds::sizes);
  if (context_.members >= PartitionOdds::min_members_for_three_parts &&
      chance(PartitionOdds::three_parts))
    split.into = 3;
  if (chance(profile_.targeted)) split.with = Selector::of(Role::leader);
  split.clients = coin_flip() && profile_.cuts_clients;
  if (hits_other_groups()) split.nodes = all_servers();
  return split;
}

// A larger group gets no ring, chain, star or swizzle fault. These list every node, which
// would cost more to simulate than the group's traffic.
constexpr std::uint32_t max_listed_nodes = 64;

FaultAction FamilyGenerator::draw_partial_partition() {
  const Bridge bridge{draw_server()};
  if (context_.members > max_listed_nodes) return bridge;
  return pick(std::array<FaultAction, 7>{bridge, MajoritiesRing{}, Chain{}, Star{},
                                         ConstrainedElection{}, OldLeaderBridge{}, TwoLeaf{}});
}

FaultAction FamilyGenerator::draw_link_fault(Family family) {
  std::optional<Selector> affected_server;
  if (!chance(LinkOdds::all_links)) affected_server = draw_server();
  const auto on_its_links = [&](auto action) {
    action.nodes = affected_server;
    return action;
  };
  if (family == Family::delay) {
    LinkDelay delay;
    delay.add = coin_flip() ? Distribution::constant(draw_effect_time())
                            : Distribution::uniform({}, draw_effect_time());
    return on_its_links(delay);
  }
  if (family == Family::loss) {
    LinkLoss loss;
    loss.rate = draw_message_share();
    if (coin_flip())
      loss.correlation = Ratio{draw(LinkOdds::loss_correlation_per_mille), 1000}.reduced();
    return on_its_links(loss);
  }
  if (family == Family::duplicate) {
    if (coin_flip()) {
      LinkReplay replay;
      replay.rate = draw_message_share();
      replay.delay = Distribution::uniform({}, draw_effect_time() * LinkOdds::late_copy_factor);
      return on_its_links(replay);
    }
    LinkDuplicate duplicate;
    duplicate.rate = draw_message_share();
    return on_its_links(duplicate);
  }
  if (family == Family::reorder) {
    LinkReorder reorder;
    reorder.share = draw_message_share();
    reorder.window = draw_effect_time();
    return on_its_links(reorder);
  }
  if (family == Family::bandwidth) {
    LinkBandwidth bandwidth;
    bandwidth.rate = {draw(LinkOdds::bytes_per_second), 1_s};
    bandwidth.queue = static_cast<std::uint32_t>(draw(LinkOdds::queue_length));
    return on_its_links(bandwidth);
  }
  if (family == Family::corruption) {
    LinkCorrupt corrupt;
    corrupt.rate = draw_message_share();
    corrupt.detected = false;
    return on_its_links(corrupt);
  }
  if (has_nonempty_minority() && context_.members <= max_listed_nodes && chance(LinkOdds::swizzle))
    return Swizzle{};
  return on_its_links(LinkClog{});
}

FaultAction FamilyGenerator::draw_crash() {
  if (chance(CrashOdds::crash_loop)) {
    CrashLoop loop = fault_on<CrashLoop>(draw_server());
    loop.times = draw(CrashOdds::crashes_per_loop);
    loop.down = draw_effect_time();
    loop.up = draw_effect_time();
    return loop;
  }
  Crash crash = power_loss_of(draw_server_set());
  if (chance(CrashOdds::staggered)) crash.stagger = draw_effect_time();
  return crash;
}

FaultAction FamilyGenerator::draw_torn_write() {
  if (chance(TornWriteOdds::torn_record)) {
    Crash crash = fault_on<Crash>(Selector::of(Role::unflushed));
    crash.unflushed = coin_flip() ? Unflushed::subset : Unflushed::prefix;
    crash.torn = Torn::detected;
    return crash;
  }
  CrashAtWrite at_write = fault_on<CrashAtWrite>(draw_server());
  at_write.nth = draw(TornWriteOdds::nth_write);
  at_write.keep = draw(TornWriteOdds::kept_records);
  return at_write;
}

FaultAction FamilyGenerator::draw_disk_fault() {
  switch (pick(DiskOdds::kinds)) {
    case DiskOdds::Kind::full:
      return fault_on<DiskFull>(draw_server());
    case DiskOdds::Kind::write_error: {
      WriteError write_error = fault_on<WriteError>(draw_server());
      write_error.nth = draw(DiskOdds::nth_write_fails);
      return write_error;
    }
    case DiskOdds::Kind::stall:
      return fault_on<DiskStall>(draw_server());
    case DiskOdds::Kind::bit_rot:
      break;
  }
  if (context_.survives_damaged_files) return file_damage(Selector::of(Role::any));
  return fault_on<BitRot>(Selector::of(Role::any));
}

FaultAction FamilyGenerator::draw_clock_fault() {
  switch (pick(ClockOdds::kinds)) {
    case ClockOdds::Kind::jump: {
      ClockJump jump = fault_on<ClockJump>(draw_server());
      jump.by = draw_effect_time();
      if (coin_flip()) jump.by = -jump.by;
      return jump;
    }
    case ClockOdds::Kind::strobe: {
      ClockStrobe strobe = fault_on<ClockStrobe>(draw_server());
      strobe.by = draw_effect_time();
      strobe.period = draw_effect_time();
      return strobe;
    }
    case ClockOdds::Kind::freeze:
      return fault_on<ClockFreeze>(draw_server());
    case ClockOdds::Kind::late_timers: {
      LateTimers late = fault_on<LateTimers>(draw_server());
      late.delay = Distribution::uniform({}, draw_effect_time());
      return late;
    }
    case ClockOdds::Kind::drift:
      break;
  }
  ClockDrift drift = fault_on<ClockDrift>(draw_server());
  drift.ppm = static_cast<std::int64_t>(draw(ClockOdds::drift_ppm));
  if (coin_flip()) drift.ppm = -drift.ppm;
  return drift;
}

FaultAction FamilyGenerator::draw_disk_loss() {
  if (coin_flip()) return fault_on<Wipe>(Selector::of(Role::any));
  return fault_on<Rollback>(Selector::of(Role::any));
}

FaultAction FamilyGenerator::draw_flap() {
  Flap flap;
  flap.between = {draw_server(), Selector::of(Role::random)};
  flap.down = draw_effect_time();
  flap.up = draw_effect_time();
  return flap;
}

FaultAction FamilyGenerator::draw_pause() {
  if (stalls_thread_instead()) return stalled_thread(draw_server());
  Pause pause = fault_on<Pause>(draw_server_set());
  pause.clock_jump = !chance(SlowdownOdds::pause_stops_clock);
  return pause;
}

FaultAction FamilyGenerator::draw_gray_failure() {
  const Selector victim =
      Selector::of({context_.endpoints[random_.below(context_.endpoints.size())]});
  if (coin_flip())
    return SlowNode{.nodes = victim, .factor = Ratio{draw(SlowdownOdds::work_factor), 1}};
  FailRequests failure = fault_on<FailRequests>(victim);
  failure.share = {1, draw(SlowdownOdds::requests_per_error)};
  failure.after_work = coin_flip();
  failure.probes = coin_flip();
  return failure;
}

FaultAction FamilyGenerator::draw_slowdown() {
  if (!context_.endpoints.empty() && chance(SlowdownOdds::gray_failure)) return draw_gray_failure();
  if (coin_flip()) {
    SlowDisk disk = fault_on<SlowDisk>(draw_server_set());
    disk.flush = Distribution::uniform({}, draw_effect_time());
    return disk;
  }
  SlowNode node = fault_on<SlowNode>(draw_server());
  node.service = Distribution::uniform(
      {}, scale_time(draw_effect_time(), SlowdownOdds::service_time_factor) + 1_ns);
  return node;
}

FaultAction FamilyGenerator::draw_action(Family family) {
  switch (family) {
    case Family::partition:
      return draw_partition();
    case Family::one_way:
      if (chance(PartitionOdds::one_way_to_some_peers)) {
        Cut cut;
        cut.from = draw_server();
        cut.to = Selector::of(Role::random);
        return cut;
      }
      if (coin_flip()) return fault_on<DropInbound>(draw_server());
      return fault_on<DropOutbound>(draw_server());
    case Family::partial:
      return draw_partial_partition();
    case Family::flapping:
      return draw_flap();
    case Family::delay:
    case Family::loss:
    case Family::duplicate:
    case Family::reorder:
    case Family::clog:
    case Family::bandwidth:
      return draw_link_fault(family);
    case Family::crash:
      return draw_crash();
    case Family::torn:
      return draw_torn_write();
    case Family::pause:
      return draw_pause();
    case Family::slow:
      return draw_slowdown();
    case Family::disk:
      return draw_disk_fault();
    case Family::clock:
      return draw_clock_fault();
    case Family::leadership:
      return early_timer(Selector::of(Role::any));
    case Family::operator_:
      return operator_command();
    case Family::load: {
      RateChange rate;
      rate.factor = {draw(LinkOdds::load_factor), 1};
      return rate;
    }
    case Family::client:
      if (coin_flip()) return fault_on<Crash>(Selector::of({any_client()}));
      return DoubleSubmit{};
    case Family::triggered:
      return outage_of(hits_other_groups() ? draw_server()
                                           : Selector::of(pick(TriggerOdds::targets)));
    case Family::amnesia:
      return draw_disk_loss();
    case Family::lying_disk:
      return fault_on<LyingDisk>(draw_server_set());
    case Family::corruption:
      if (coin_flip()) {
        BitRot rot = fault_on<BitRot>(Selector::of(Role::any));
        rot.on_recovery = Finding::undetected;
        return rot;
      }
      return draw_link_fault(family);
    case Family::event_driven:
      break;  // This family is a row of its own.
  }
  return Restart{};
}

}  // namespace

std::vector<Family> extra_family(const Profile& profile, Stream& random) {
  std::vector<Family> families = profile.families;
  std::erase(families, Family::triggered);
  std::erase(families, Family::event_driven);
  if (families.empty() || !SwarmOdds::extra_family.happens(random.next())) return {};
  return {families[random.below(families.size())]};
}

std::vector<Family> enabled_families(const Profile& profile, std::uint64_t seed) {
  Stream random(seed, Purpose::nemesis, NemesisStream::ordinary_families);
  std::vector<Family> families = profile.families;
  // Triggered faults are enabled independently of the other families.
  const bool has_triggered = std::erase(families, Family::triggered) > 0;
  std::erase(families, Family::event_driven);
  if (profile.few_families_share.happens(random.next()) &&
      families.size() > SwarmOdds::few_families_count.max) {
    const std::size_t count = SwarmOdds::few_families_count.draw(random);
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

std::vector<Fault> faults_of_families(const std::vector<Family>& families, const Profile& profile,
                                      const NemesisContext& context, std::uint64_t seed) {
  std::vector<Fault> all;
  for (const Family family : families) {
    const bool for_clients = family == Family::load || family == Family::client;
    if (for_clients && context.clients == 0) continue;
    if (family == Family::operator_ && !context.takes_commands) continue;
    all.append_range(FamilyGenerator(profile, context, seed, family).schedule(family));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const Fault& a, const Fault& b) { return a.at.ns < b.at.ns; });
  return all;
}

}  // namespace ballast
