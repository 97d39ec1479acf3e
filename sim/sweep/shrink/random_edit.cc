#include "sim/sweep/shrink/random_edit.h"

#include <algorithm>
#include <array>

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

// A kind of edit is drawn in proportion to its weight. The weights only decide where the walk
// spends its runs, because every candidate must still show the failure.
template <class Kind>
struct Weighted {
  Kind kind;
  std::uint64_t weight;
};

// A simplification removes one of these from the schedule.
enum class Simplification : std::uint8_t {
  operation,
  message,
  randomness_or_servers,  // A coin decides: make a delay or a loss certain, or remove servers.
  time_span,
  fault
};
constexpr auto simplification_odds = std::to_array<Weighted<Simplification>>({
    {Simplification::operation, 2},
    {Simplification::message, 1},
    {Simplification::randomness_or_servers, 1},
    {Simplification::time_span, 1},
    {Simplification::fault, 4},
});

// A perturbation changes the run, but not the number of items.
enum class Perturbation : std::uint8_t {
  move_fault,
  resize_fault,
  widen_fault,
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
    {Perturbation::widen_fault, 1},
    {Perturbation::move_operation, 2},
    {Perturbation::make_message_earlier, 1},
    {Perturbation::shift_from_fault, 1},
    {Perturbation::shift_from_operation, 1},
    {Perturbation::change_options, 1},
    {Perturbation::change_seed, 1},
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
  if (offset < Duration{}) workload.start = moved(Time{} + workload.start) - Time{};
  if (workload.final_reads) workload.final_reads->at = moved(workload.final_reads->at);
  if (!workload.script) return;
  for (ScriptedOperation& each : *workload.script) each.at = moved(each.at);
}

class RandomEdit {
 public:
  RandomEdit(const Scenario& scenario, const Scenario* unvaried_scenario, Duration time_step,
             std::uint64_t seed)
      : scenario_(scenario),
        unvaried_(unvaried_scenario),
        time_step_(time_step),
        random_(seed, Purpose::choice, 0) {}

  std::optional<Scenario> make() {
    // Two of three edits simplify. The others only perturb, which moves the walk to a schedule of
    // the same size from which a later removal may succeed.
    const bool simplifies = !one_in(3);
    if (simplifies && !simplify()) return std::nullopt;
    const std::uint64_t perturbations = (simplifies ? 0U : 1U) + random_.below(2);
    for (std::uint64_t i = 0; i < perturbations; ++i) perturb();
    sort_by(scenario_.faults, [](const Fault& fault) { return fault.at.ns; });
    sort_by(script(), [](const ScriptedOperation& each) { return each.at.ns; });
    return std::move(scenario_);
  }

 private:
  // Returns false if the chosen simplification does not apply.
  bool simplify() {
    switch (draw_weighted(simplification_odds)) {
      case Simplification::operation:
        return remove_operation();
      case Simplification::message:
        return remove_random_element(scenario_.network.messages).has_value();
      case Simplification::randomness_or_servers:
        return one_in(2) ? remove_randomness() : remove_servers();
      case Simplification::time_span: {
        const Time from = Time{} + uniform_up_to(scenario_.duration);
        cut_time_span(scenario_, from, random_length());
        return true;
      }
      case Simplification::fault:
        return remove_fault();
    }
    return false;
  }

  // A scripted message is identified by its number on its link. The messages of the removed request
  // disappear, so the fifth message may become the fourth. Which links they used is unknown here,
  // so half of the edits lower most of the numbers, and the other half lower none.
  bool remove_operation() {
    const bool renumbers = one_in(2);
    for (MessageSpec& each : scenario_.network.messages) {
      if (renumbers && each.nth > 1 && !one_in(4)) --each.nth;
    }
    return remove_random_element(script()).has_value();
  }

  // Something else may be able to do the work of the removed fault. A timer that the fault fired
  // early can expire by itself if the rest of the schedule waits. A lasting fault can be replaced
  // by stretching another one over both periods.
  bool remove_fault() {
    const std::optional<Fault> removed = remove_random_element(scenario_.faults);
    if (!removed) return false;
    Fault* other = pick_or_null(scenario_.faults);
    if (removed->action.is<FireTimer>() && one_in(2)) {
      const Duration timeout = inactivity_timeout_of(scenario_);
      shift_times_from(scenario_, removed->at, uniform_up_to(timeout));
      change_seed();
    } else if (other != nullptr && other->lasts && removed->lasts && one_in(2)) {
      const Time end = std::max(other->at + *other->lasts, removed->at + *removed->lasts);
      other->at = std::min(other->at, removed->at);
      other->lasts = end - other->at;
    }
    return true;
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

  // Replaces a random delay with one of its values, or a random loss with a period of total loss.
  // Total loss amounts to a cut link, so it is only allowed if the schedule severs links already.
  bool remove_randomness() {
    Fault* fault = pick_or_null(scenario_.faults);
    Distribution* distribution = one_in(2) ? &scenario_.network.latency : &scenario_.disk.flush;
    if (fault != nullptr && hits_messages_at_random(*fault)) {
      if (auto* delay = fault->action.get_if<LinkDelay>()) distribution = &delay->add;
      if (auto* loss = fault->action.get_if<LinkLoss>();
          loss != nullptr && std::ranges::any_of(scenario_.faults, severs_links)) {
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
    Fault* fault = pick_or_null(scenario_.faults);
    ScriptedOperation* operation = pick_or_null(script());
    MessageSpec* message = pick_or_null(scenario_.network.messages);
    const Perturbation kind = draw_weighted(perturbation_odds);
    if (kind == Perturbation::move_fault && fault != nullptr) {
      fault->at = std::max(fault->at + offset, Time{});
      const bool keeps_end = fault->lasts && one_in(2);
      if (keeps_end) fault->lasts = std::max(*fault->lasts - offset, time_step_);
    } else if (kind == Perturbation::resize_fault && fault != nullptr && fault->lasts) {
      fault->lasts = std::max(*fault->lasts + offset, time_step_);
    } else if (kind == Perturbation::widen_fault && fault != nullptr) {
      widen_to_partition(*fault);
    } else if (kind == Perturbation::move_operation && operation != nullptr) {
      operation->at = std::max(operation->at + offset, Time{});
      if (one_in(2) && !scenario_.has_pinned_clients()) operation->server = pick_server();
    } else if (kind == Perturbation::make_message_earlier && message != nullptr) {
      std::optional<Duration>& delay = message->copy ? message->copy : message->delay;
      if (delay && length < *delay) *delay -= length;
      if (message->nth > 1 && one_in(2)) --message->nth;
    } else if (kind == Perturbation::shift_from_fault && fault != nullptr) {
      shift_times_from(scenario_, fault->at, offset);
    } else if (kind == Perturbation::shift_from_operation && operation != nullptr) {
      shift_times_from(scenario_, operation->at, offset);
    } else if (kind == Perturbation::change_options) {
      redraw_options(scenario_, unvaried_, random_);
    } else {
      change_seed();
    }
  }

  // A partition can do the work of several faults of single links. But a clog only holds messages
  // back, so a schedule that has nothing worse must not get a partition, which loses them.
  void widen_to_partition(Fault& fault) {
    const auto cuts_links = [](const Fault& each) {
      return severs_links(each) && !each.action.is<LinkClog>();
    };
    if (!severs_links(fault) || std::ranges::none_of(scenario_.faults, cuts_links)) return;
    const NodeId alone = pick_server();
    std::vector<NodeId> others;
    for (NodeId node{1}; node.value <= scenario_.server_count(); node = node.next()) {
      if (node != alone) others.push_back(node);
    }
    if (!others.empty()) fault.action = Partition{{Selector::of({alone}), Selector::of(others)}};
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
  template <class T>
  std::optional<T> remove_random_element(std::vector<T>& all) {
    T* chosen = pick_or_null(all);
    if (chosen == nullptr) return std::nullopt;
    T taken = std::move(*chosen);
    all.erase(all.begin() + (chosen - all.data()));
    return taken;
  }

  Scenario scenario_;
  const Scenario* unvaried_;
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

void redraw_options(Scenario& scenario, const Scenario* unvaried_scenario, Stream& random) {
  NodeGroup& group = scenario.groups[random.below(scenario.groups.size())];
  if (unvaried_scenario == nullptr || !group.variants.empty()) return;
  group.config = std::ranges::find(unvaried_scenario->groups, group.name, &NodeGroup::name)->config;
  group.algorithm->options(group.config).vary(random, round_trip(scenario));
}

bool severs_links(const Fault& fault) {
  return fault.action.is<Cut>() || fault.action.is<LinkClog>() || fault.action.is<Partition>() ||
         fault.action.is<Isolate>();
}

std::optional<Scenario> randomly_edited(const Scenario& scenario, const Scenario* unvaried_scenario,
                                        Duration time_step, std::uint64_t edit_seed) {
  return RandomEdit(scenario, unvaried_scenario, time_step, edit_seed).make();
}

}  // namespace ballast::shrinking
