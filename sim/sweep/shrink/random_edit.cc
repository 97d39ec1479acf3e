#include "sim/sweep/shrink/random_edit.h"

#include <algorithm>
#include <array>
#include <set>

#include "sim/base/sort.h"
#include "sim/run/round_trip.h"
#include "sim/sweep/shrink/items.h"
#include "sim/sweep/shrink/subset.h"

namespace ballast::shrinking {
namespace {

// The seed appears in the shrunk file, where a short number is easier to read.
constexpr std::uint64_t max_drawn_seed = 1000;
// No edit removes servers from a cluster of this size. It is the smallest in which a majority
// survives a crash.
constexpr std::uint32_t small_cluster_size = 3;

// A kind of edit is drawn in proportion to its weight. The weights only decide where the search
// spends its runs, because every candidate must still show the failure.
template <class Kind>
struct Weighted {
  Kind kind;
  std::uint64_t weight;
};

enum class Simplification : std::uint8_t {
  drop_faults,
  drop_kind_of_fault,
  merge_faults,
  drop_operations,
  drop_keys,
  drop_messages,
  drop_servers,
  drop_randomness,
  cut_time_span,
};
constexpr auto simplification_odds = std::to_array<Weighted<Simplification>>({
    {Simplification::drop_faults, 5},
    {Simplification::drop_kind_of_fault, 1},
    {Simplification::merge_faults, 3},
    {Simplification::drop_operations, 2},
    {Simplification::drop_keys, 2},
    {Simplification::drop_messages, 1},
    {Simplification::drop_servers, 1},
    {Simplification::drop_randomness, 2},
    {Simplification::cut_time_span, 5},
});

// An edit that gains little is worth a run only once runs are cheap. If a run takes more work than
// this, such edits get rarer in proportion.
constexpr std::uint64_t work_of_cheap_run = 1000;

// A perturbation changes the run, but not the number of items.
enum class Perturbation : std::uint8_t {
  move_fault,
  resize_fault,
  make_fault_plain,
  move_operation,
  make_message_earlier,
  shift_from_fault,
  shift_from_operation,
  change_options,
  change_seed,
};
constexpr auto perturbation_odds = std::to_array<Weighted<Perturbation>>({
    {Perturbation::move_fault, 2},
    {Perturbation::resize_fault, 1},
    {Perturbation::make_fault_plain, 1},
    {Perturbation::move_operation, 2},
    {Perturbation::make_message_earlier, 1},
    {Perturbation::shift_from_fault, 1},
    {Perturbation::shift_from_operation, 1},
    {Perturbation::change_options, 1},
    {Perturbation::change_seed, 3},
});

// Adds `offset` to every time at or after `from`. A negative offset also pushes earlier times ahead
// of it, so that the items keep their order: from 10 s by -3 s, the times 6, 8 and 11 s become 6, 7
// and 8 s.
void shift_times_from(Scenario& scenario, Time from, Duration offset) {
  const auto moved = [&](Time at) {
    return std::max(at < from ? std::min(at, from + offset) : at + offset, Time{});
  };
  for (Fault& fault : scenario.faults) {
    if (fault.lasts)
      fault.lasts =
          std::max(moved(fault.at + *fault.lasts) - moved(fault.at), Fault::min_firing_gap);
    fault.at = moved(fault.at);
  }
  scenario.duration = std::max(moved(Time{} + scenario.duration) - Time{}, Fault::min_firing_gap);
  if (!scenario.workload) return;
  Workload& workload = *scenario.workload;
  if (offset < Duration{}) workload.start = moved(Time{} + workload.earliest_start()) - Time{};
  if (workload.stop) workload.stop = moved(Time{} + *workload.stop) - Time{};
  if (workload.has_final_reads_within_duration())
    workload.final_reads->at = moved(*workload.final_reads->at);
  if (!workload.script) return;
  for (ScriptedOperation& each : *workload.script) each.at = moved(each.at);
}

// Varies the algorithm's options of one random group anew, starting from those in
// `unvaried_scenario`. Other options may allow a shorter schedule: for example, fewer requests
// reach a lower threshold for snapshots. Changes nothing if `unvaried_scenario` is null.
void redraw_options(Scenario& scenario, const Scenario* unvaried_scenario, Stream& random) {
  NodeGroup& group = scenario.groups[random.below(scenario.groups.size())];
  if (unvaried_scenario == nullptr || !group.variants.empty()) return;
  group.config = std::ranges::find(unvaried_scenario->groups, group.name, &NodeGroup::name)->config;
  group.algorithm->options(group.config).vary(random, round_trip(scenario));
}

// Whether the fault stops all messages on some links.
bool severs_links(const Fault& fault) {
  return fault.action.is<Cut>() || fault.action.is<LinkClog>() || fault.action.is<Partition>() ||
         fault.action.is<Isolate>();
}

// A fault without a length counts as an instant.
Time end_of(const Fault& fault) {
  return saturating_add(fault.at, fault.lasts.value_or(Duration{}));
}

// Returns the largest power of ten that is at most a quarter of a round trip, and at least 1 us.
// Such a step is fine enough to move an item between two messages, and adds few digits.
Duration time_step_for(const Scenario& scenario) {
  const Duration max_step = round_trip(scenario) / 4;
  Duration step = 1_us;
  while (step <= max_step / 10) step = step * 10;
  return step;
}

// A node may crash only if the schedule crashes it. A clog only holds messages back, so a schedule
// that has nothing worse must not get a partition, which loses them.
std::vector<FaultAction> plain_faults_like(const Scenario& scenario) {
  std::map<NodeId, Crash> crashes;
  bool cuts_links = false;
  for (const Fault& fault : scenario.faults) {
    cuts_links |= severs_links(fault) && !fault.action.is<LinkClog>();
    if (const auto* armed = fault.action.get_if<CrashAtWrite>()) {
      for (const NodeId node : nodes_of(armed->nodes))
        crashes.try_emplace(node, Crash{Selector::of({node})});
    }
    if (const auto* crash = fault.action.get_if<Crash>();
        crash != nullptr && crash->offsets.empty()) {
      for (const NodeId node : nodes_of(crash->nodes))
        (crashes[node] = *crash).nodes = Selector::of({node});
    }
  }
  std::vector<FaultAction> plain;
  for (const auto& [node, crash] : crashes) plain.emplace_back(crash);
  if (!cuts_links || scenario.server_count() < 2) return plain;
  std::vector<NodeId> servers;
  for (NodeId node{1}; node.value <= scenario.server_count(); node = node.next())
    servers.push_back(node);
  for (const NodeId alone : servers) {
    std::vector<NodeId> others = servers;
    std::erase(others, alone);
    plain.emplace_back(Partition{{Selector::of({alone}), Selector::of(others)}});
  }
  return plain;
}

class RandomEdit {
 public:
  RandomEdit(const Scenario& scenario, std::uint64_t work, const EditLimits& limits, Stream random)
      : scenario_(scenario),
        work_(work),
        limits_(limits),
        time_step_(limits.time_step()),
        random_(random) {}

  std::optional<Scenario> make() {
    // Some edits only perturb. That leads to a schedule of the same size, from which a later
    // removal may succeed.
    const bool simplifies = !(one_in(4) && is_worth_small_gain());
    if (simplifies && !simplify()) return std::nullopt;
    const std::uint64_t perturbations = (simplifies ? 0U : 1U) + random_.below(2);
    for (std::uint64_t i = 0; i < perturbations; ++i) perturb();
    sort_by(scenario_.faults, [](const Fault& fault) { return fault.at.ns; });
    sort_by(script(), [](const ScriptedOperation& each) { return each.at.ns; });
    if (!limits_.allow(scenario_)) return std::nullopt;
    return std::move(scenario_);
  }

 private:
  // Returns false if the chosen simplification does not apply.
  bool simplify() {
    switch (draw_weighted(simplification_odds)) {
      case Simplification::drop_faults:
        return remove_share(scenario_.faults);
      case Simplification::drop_kind_of_fault:
        return remove_kind_of_fault();
      case Simplification::merge_faults:
        return limits_.may_rearrange_faults() && is_worth_small_gain() && merge_faults();
      case Simplification::drop_operations:
        return size_of(scenario_).has_random_workload ? start_workload_later()
                                                      : remove_share(script());
      case Simplification::drop_keys:
        return remove_keys();
      case Simplification::drop_messages:
        return remove_share(scenario_.network.messages);
      case Simplification::drop_servers:
        return remove_servers();
      case Simplification::drop_randomness:
        return remove_randomness();
      case Simplification::cut_time_span:
        remove_time_span();
        return true;
    }
    return false;
  }

  bool is_worth_small_gain() { return random_.below(work_ + 1) < work_of_cheap_run; }

  bool remove_kind_of_fault() {
    const Fault* example = pick_or_null(scenario_.faults);
    if (example == nullptr) return false;
    const std::size_t kind = example->action.index();
    std::erase_if(scenario_.faults, [&](const Fault& each) { return each.action.index() == kind; });
    return true;
  }

  // A stall keeps its random workload, because it needs requests until its deadline.
  bool start_workload_later() {
    Workload& workload = *scenario_.workload;
    if (scenario_.has_template() || workload.earliest_start() >= scenario_.duration) return false;
    workload.start =
        workload.earliest_start() + uniform_up_to(scenario_.duration - workload.earliest_start());
    return true;
  }

  // A write and the reads of its key are of use only together.
  bool remove_keys() {
    std::set<std::uint64_t> keys;
    for (const ScriptedOperation& each : script()) keys.insert(each.command().key);
    std::vector<std::uint64_t> kept(keys.begin(), keys.end());
    if (kept.size() < 2) return false;
    remove_share(kept);
    std::erase_if(script(), [&](const ScriptedOperation& each) {
      return !std::ranges::binary_search(kept, each.command().key);
    });
    return true;
  }

  // The span may reach beyond either end of the run, so that the ends are cut as often as the
  // middle. A span from one fault to another lets the second take the place of the first, which
  // keeps the rhythm of a repeating fault.
  void remove_time_span() {
    const Duration length =
        is_worth_small_gain() && one_in(2)
            ? random_length()
            : time_step_ * static_cast<std::int64_t>(share_of(steps_up_to(scenario_.duration)));
    Time from = Time{} + uniform_up_to(scenario_.duration) - length / 2;
    Time to = std::min(from + length, Time{} + scenario_.duration);
    if (!limits_.may_rearrange_faults() && one_in(2)) {
      for (Time* bound : {&from, &to}) {
        const auto next = std::ranges::find_if(
            scenario_.faults, [&](const Fault& each) { return each.at >= *bound; });
        if (next != scenario_.faults.end()) *bound = next->at;
      }
    }
    from = std::max(from, Time{});
    if (from < to) cut_time_span(scenario_, from, to - from);
    if (!one_in(4)) remove_reads_of_unchanged_keys();
  }

  void remove_reads_of_unchanged_keys() {
    std::set<std::uint64_t> changed;
    for (const ScriptedOperation& each : script()) {
      if (each.command().operation != Operation::read) changed.insert(each.command().key);
    }
    std::erase_if(script(),
                  [&](const auto& each) { return !changed.contains(each.command().key); });
  }

  // One fault, often a plain one, may do the work of two that are close in time. And a timer that a
  // fault has fired early can expire by itself if the rest of the schedule waits.
  bool merge_faults() {
    std::vector<Fault>& faults = scenario_.faults;
    if (faults.size() < 2) return false;
    const std::size_t earlier = random_.below(faults.size() - 1);
    const std::size_t later = earlier + log_uniform(random_, 1, faults.size() - 1 - earlier);
    if (one_in(2)) std::swap(faults[earlier], faults[later]);
    const Fault removed = std::move(faults[later]);
    faults.erase(faults.begin() + static_cast<std::ptrdiff_t>(later));
    if (removed.action.is<FireTimer>() && one_in(3)) {
      shift_times_from(scenario_, removed.at, uniform_up_to(inactivity_timeout_of(scenario_)));
      change_seed();
      return true;
    }
    Fault& kept = faults[earlier];
    if (one_in(2)) make_plain(kept);
    const Time end = std::max(end_of(kept), end_of(removed));
    if (!one_in(4)) kept.at = std::min(kept.at, removed.at);
    if (kept.lasts) kept.lasts = end - kept.at;
    return true;
  }

  void make_plain(Fault& fault) {
    std::vector<FaultAction> plain = plain_faults_like(scenario_);
    if (plain.empty()) return;
    fault.action = *pick_or_null(plain);
    if (!fault.lasts) fault.lasts = random_length();
  }

  // A cluster of odd size usually loses two servers, so that its size stays odd.
  bool remove_servers() {
    std::vector<bool> kept(scenario_.server_count() + scenario_.client_count(), true);
    kept[random_.below(scenario_.server_count())] = false;
    if (scenario_.server_count() % 2 == 1) kept[random_.below(scenario_.server_count())] = false;
    std::optional<Scenario> fewer = scenario_.server_count() > small_cluster_size
                                        ? with_only_nodes(scenario_, kept)
                                        : std::nullopt;
    if (fewer) scenario_ = std::move(*fewer);
    return fewer.has_value();
  }

  // Makes the network reliable, or replaces a random delay with one of its values, or a random loss
  // with a period of total loss. Total loss amounts to a cut link, so it is only allowed if the
  // schedule severs links already.
  bool remove_randomness() {
    if (one_in(4)) {
      Ratio& rate = one_in(2) ? scenario_.network.loss : scenario_.network.duplicate;
      return !std::exchange(rate, {}).is_zero();
    }
    Fault* fault = pick_or_null(scenario_.faults);
    Distribution* distribution = one_in(2) ? &scenario_.network.latency : &scenario_.disk.flush;
    if (fault != nullptr && hits_messages_at_random(*fault)) {
      if (auto* delay = fault->action.get_if<LinkDelay>()) distribution = &delay->add;
      if (auto* loss = fault->action.get_if<LinkLoss>();
          loss != nullptr && limits_.may_rearrange_faults() &&
          std::ranges::any_of(scenario_.faults, severs_links)) {
        loss->rate = {1, 1};
        fault->at += random_length();
        fault->lasts = random_length();
        return true;
      }
    }
    if (distribution->min() == distribution->max()) return false;
    *distribution = Distribution::constant(std::max(
        distribution->min(), time_step_ * (distribution->at(random_.next()).ns / time_step_.ns)));
    return true;
  }

  // Changes the seed instead if the schedule has no item for the chosen perturbation.
  void perturb() {
    const Duration length = random_length();
    const Duration offset = one_in(2) ? length : -length;
    Fault* fault = limits_.may_rearrange_faults() ? pick_or_null(scenario_.faults) : nullptr;
    ScriptedOperation* operation = pick_or_null(script());
    MessageSpec* message = pick_or_null(scenario_.network.messages);
    const Perturbation kind = draw_weighted(perturbation_odds);
    if (kind == Perturbation::move_fault && fault != nullptr) {
      fault->at = std::max(fault->at + offset, Time{});
      const bool keeps_end = fault->lasts && one_in(2);
      if (keeps_end) fault->lasts = std::max(*fault->lasts - offset, time_step_);
    } else if (kind == Perturbation::resize_fault && fault != nullptr && fault->lasts) {
      fault->lasts = std::max(*fault->lasts + offset, time_step_);
    } else if (kind == Perturbation::make_fault_plain && fault != nullptr) {
      make_plain(*fault);
    } else if (kind == Perturbation::move_operation && operation != nullptr) {
      operation->at = std::max(operation->at + offset, Time{});
      if (one_in(2) && !scenario_.has_pinned_clients() && limits_.may_rearrange_faults())
        operation->server = pick_server();
    } else if (kind == Perturbation::make_message_earlier && message != nullptr) {
      std::optional<Duration>& delay = message->copy ? message->copy : message->delay;
      if (delay && length < *delay) *delay -= length;
      if (message->nth > 1 && one_in(2)) --message->nth;
    } else if (kind == Perturbation::shift_from_fault && fault != nullptr) {
      shift_times_from(scenario_, fault->at, offset);
    } else if (kind == Perturbation::shift_from_operation && operation != nullptr &&
               limits_.may_rearrange_faults()) {
      shift_times_from(scenario_, operation->at, offset);
    } else if (kind == Perturbation::change_options) {
      redraw_options(scenario_, limits_.unvaried_scenario(), random_);
    } else {
      change_seed();
    }
  }

  void change_seed() { scenario_.seed = 1 + random_.below(max_drawn_seed); }

  template <class Kind, std::size_t Count>
  Kind draw_weighted(const std::array<Weighted<Kind>, Count>& odds) {
    std::uint64_t total = 0;
    for (const Weighted<Kind>& each : odds) total += each.weight;
    std::uint64_t rest = random_.below(total);
    std::size_t chosen = 0;
    while (rest >= odds[chosen].weight) rest -= odds[chosen++].weight;
    return odds[chosen].kind;
  }
  bool one_in(std::uint64_t n) { return random_.below(n) == 0; }
  // Counts the multiples of the time step from zero to `time`, both included.
  std::uint64_t steps_up_to(Duration time) const {
    return static_cast<std::uint64_t>(time.ns / time_step_.ns) + 1;
  }
  Duration uniform_up_to(Duration longest) {
    return time_step_ * static_cast<std::int64_t>(random_.below(steps_up_to(longest)));
  }
  // The length is log-uniform, so that edits on the scale of a message are as likely as edits on
  // the scale of the run.
  Duration random_length() {
    return time_step_ *
           static_cast<std::int64_t>(log_uniform(random_, 1, steps_up_to(scenario_.duration / 2)));
  }
  NodeId pick_server() {
    return {1 + static_cast<std::uint32_t>(random_.below(scenario_.server_count()))};
  }
  std::vector<ScriptedOperation>& script() {
    return has_script(scenario_) ? *scenario_.workload->script : empty_script_;
  }
  template <class T>
  T* pick_or_null(std::vector<T>& all) {
    return all.empty() ? nullptr : &all[random_.below(all.size())];
  }
  // Draws up to half of a count, and at least 1. A small gain is a twentieth.
  std::uint64_t share_of(std::uint64_t count) {
    return log_uniform(random_,
                       std::max<std::uint64_t>(count / (is_worth_small_gain() ? 20 : 8), 1),
                       (count + 1) / 2);
  }

  // Removes a random share of the elements, which are either neighbours or scattered.
  template <class T>
  bool remove_share(std::vector<T>& all) {
    if (all.empty()) return false;
    std::vector<bool> kept(all.size(), true);
    const bool are_neighbours = one_in(2);
    std::size_t next = random_.below(all.size());
    for (std::uint64_t left = share_of(all.size()); left > 0; --left) {
      kept[next] = false;
      next = are_neighbours ? (next + 1) % all.size() : random_.below(all.size());
    }
    all = kept_items(all, kept);
    return true;
  }

  Scenario scenario_;
  std::uint64_t work_;
  const EditLimits& limits_;
  Duration time_step_;
  Stream random_;
  std::vector<ScriptedOperation> empty_script_;
};

}  // namespace

void cut_time_span(Scenario& scenario, Time from, Duration length) {
  const Time to = from + length;
  std::erase_if(scenario.faults, [&](const Fault& fault) {
    const Duration lasts =
        fault.lasts.value_or(has_duration(fault.action) ? scenario.duration : Duration{});
    return fault.at >= from && fault.at + lasts < to;
  });
  if (has_script(scenario))
    std::erase_if(*scenario.workload->script,
                  [&](const auto& each) { return each.at >= from && each.at < to; });
  shift_times_from(scenario, to, -length);
}

EditLimits::EditLimits(const Search& search)
    : original_(search.original()),
      time_step_(time_step_for(search.scenario())),
      spacing_(search.spacing()) {
  for (const Fault& fault : search.scenario().faults) {
    Duration& longest = longest_by_kind_[fault.action.index()];
    longest = std::max(longest, fault.lasts.value_or(Duration::max()));
  }
}

// Correct code may rely on a profile's limits for pauses, delays and clock faults, so only crashes
// and severed links may grow.
bool EditLimits::allow(const Scenario& candidate) const {
  const auto is_short_enough = [&](const Fault& fault) {
    return !fault.lasts || severs_links(fault) || fault.action.is<Crash>() ||
           *fault.lasts <= longest_by_kind_.at(fault.action.index());
  };
  return std::ranges::all_of(candidate.faults, is_short_enough) && spacing_.allows(candidate);
}

std::optional<Scenario> randomly_edited(const Scenario& scenario, std::uint64_t work,
                                        const EditLimits& limits, Stream random) {
  return RandomEdit(scenario, work, limits, random).make();
}

}  // namespace ballast::shrinking
