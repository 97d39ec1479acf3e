// Delta debugging ends when no single item can go. In a schedule of random faults, many items then
// remain only because they give the others their timing. So this pass takes a random walk among the
// schedules that fail: it moves items, changes the seed, and tries removals on the way.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/run/round_trip.h"
#include "sim/sweep/shrink/search.h"
#include "sim/sweep/shrink/subset.h"

namespace ballast {
namespace {

// Moves all that happens from a time on.
void shift(Scenario& s, Time from, Duration by) {
  const auto moved = [&](Time at) {
    return std::max(at < from ? std::min(at, from + by) : at + by, Time{});
  };
  for (Fault& fault : s.faults) {
    if (fault.lasts)
      fault.lasts = std::max(moved(fault.at + *fault.lasts) - moved(fault.at), Fault::least_gap);
    fault.at = moved(fault.at);
  }
  s.duration = std::max(moved(Time{} + s.duration) - Time{}, Fault::least_gap);
  if (!s.workload) return;
  Workload& workload = *s.workload;
  if (by < Duration{}) workload.start = moved(Time{} + workload.start) - Time{};
  if (workload.final_reads) workload.final_reads->at = moved(workload.final_reads->at);
  if (!workload.script) return;
  for (ScriptedOperation& each : *workload.script) each.at = moved(each.at);
}

// Removes a span of time, with the items that lie within it.
void cut_out(Scenario& s, Time from, Duration length) {
  const Time to = from + length;
  std::erase_if(s.faults, [&](const Fault& fault) {
    const Duration lasts =
        fault.lasts.value_or(has_duration(fault.action) ? s.duration : Duration{});
    return fault.at >= from && fault.at + lasts < to;
  });
  if (s.workload && s.workload->script)
    std::erase_if(*s.workload->script,
                  [&](const auto& each) { return each.at >= from && each.at < to; });
  shift(s, to, -length);
}

// A lower threshold needs fewer requests.
void redraw_options(Scenario& s, const Scenario* unvaried, Stream& random) {
  NodeGroup& group = s.groups[random.below(s.groups.size())];
  if (unvaried == nullptr || !group.variants.empty()) return;
  group.config = std::ranges::find(unvaried->groups, group.name, &NodeGroup::name)->config;
  group.algorithm->options(group.config).vary(random, round_trip(s));
}

bool severs_links(const Fault& fault) {
  return fault.action.is<Cut>() || fault.action.is<LinkClog>() || fault.action.is<Partition>() ||
         fault.action.is<Isolate>();
}

// Correct code may rely on a profile's limits for pauses, delays and clock faults.
bool outgrows(const Scenario& next, const Scenario& base) {
  return std::ranges::any_of(next.faults, [&](const Fault& fault) {
    if (!fault.lasts || severs_links(fault) || fault.action.is<Crash>()) return false;
    return std::ranges::none_of(base.faults, [&](const Fault& old) {
      return old.action.index() == fault.action.index() && (!old.lasts || old.lasts >= fault.lasts);
    });
  });
}

// Makes one random change of a schedule. A new time is a multiple of `unit`.
class Mutation {
 public:
  Mutation(const Scenario& scenario, const Scenario* unvaried, Duration unit, std::uint64_t number)
      : s_(scenario), unvaried_(unvaried), unit_(unit), random_(number, Purpose::choice, 0) {}

  std::optional<Scenario> make() {
    const bool simplifies = !one_in(3);
    if (simplifies && !simplify()) return std::nullopt;
    for (std::uint64_t left = random_.below(2) + !simplifies; left > 0; --left) perturb();
    sort_by(s_.faults, [](const Fault& fault) { return fault.at.ns; });
    sort_by(script(), [](const ScriptedOperation& each) { return each.at.ns; });
    return std::move(s_);
  }

 private:
  bool simplify() {
    switch (random_.below(9)) {
      case 0:
      case 1:
        return remove_operation();
      case 2:
        return take(s_.network.messages).has_value();
      case 3:
        return one_in(2) ? remove_chance() : remove_node();
      case 4: {
        const Time from =
            Time{} + unit_ * static_cast<std::int64_t>(random_.below(units(s_.duration)));
        cut_out(s_, from, span());
        return true;
      }
      default:
        return remove_fault();
    }
  }

  // The messages of the request go too, so later ones get lower numbers.
  bool remove_operation() {
    const bool renumbers = one_in(2);
    for (MessageSpec& each : s_.network.messages)
      each.nth -= renumbers && each.nth > 1 && !one_in(4);
    return take(script()).has_value();
  }

  // Another fault may take its place, or a timeout may.
  bool remove_fault() {
    const std::optional<Fault> gone = take(s_.faults);
    if (!gone) return false;
    Fault* other = any(s_.faults);
    if (gone->action.is<FireTimer>() && one_in(2)) {
      const Duration timeout = inactivity_timeout_of(s_);
      shift(s_, gone->at, unit_ * static_cast<std::int64_t>(random_.below(units(timeout))));
      s_.seed = 1 + random_.below(1000);
    } else if (other != nullptr && other->lasts && gone->lasts && one_in(2)) {
      const Time end = std::max(other->at + *other->lasts, gone->at + *gone->lasts);
      other->at = std::min(other->at, gone->at);
      other->lasts = end - other->at;
    }
    return true;
  }

  bool remove_node() {
    std::vector<bool> kept(s_.server_count() + s_.client_count(), true);
    kept[random_.below(s_.server_count())] = false;
    if (s_.server_count() % 2 == 1) kept[random_.below(s_.server_count())] = false;
    std::optional<Scenario> fewer = s_.server_count() > 3 ? with_nodes(s_, kept) : std::nullopt;
    if (fewer) s_ = std::move(*fewer);
    return fewer.has_value();
  }

  bool remove_chance() {
    Fault* fault = any(s_.faults);
    Distribution* law = one_in(2) ? &s_.network.latency : &s_.disk.flush;
    if (fault != nullptr && is_left_to_chance(*fault)) {
      if (auto* delay = fault->action.get_if<LinkDelay>()) law = &delay->add;
      if (auto* loss = fault->action.get_if<LinkLoss>();
          loss != nullptr && std::ranges::any_of(s_.faults, severs_links)) {
        loss->rate = {1, 1};
        fault->at += span();
        fault->lasts = span();
        return true;
      }
    }
    if (law->min() == law->max()) return false;
    *law = Distribution::constant(
        std::max(law->min(), unit_ * (law->at(random_.next()).ns / unit_.ns)));
    return true;
  }

  void perturb() {
    const Duration length = span();
    const Duration by = one_in(2) ? length : -length;
    Fault* fault = any(s_.faults);
    ScriptedOperation* operation = any(script());
    MessageSpec* message = any(s_.network.messages);
    const std::uint64_t kind = random_.below(11);
    if (kind < 2 && fault != nullptr) {
      fault->at = std::max(fault->at + by, Time{});
      if (fault->lasts && one_in(2)) fault->lasts = std::max(*fault->lasts - by, unit_);
    } else if (kind == 2 && fault != nullptr && fault->lasts) {
      fault->lasts = std::max(*fault->lasts + by, unit_);
    } else if (kind == 3 && fault != nullptr) {
      widen(*fault);
    } else if ((kind == 4 || kind == 5) && operation != nullptr) {
      operation->at = std::max(operation->at + by, Time{});
      if (one_in(2) && !s_.has_pinned_clients()) operation->server = any_server();
    } else if (kind == 6 && message != nullptr) {
      std::optional<Duration>& time = message->copy ? message->copy : message->delay;
      if (time && length < *time) *time -= length;
      if (message->nth > 1 && one_in(2)) --message->nth;
    } else if (kind == 7 && fault != nullptr) {
      shift(s_, fault->at, by);
    } else if (kind == 8 && operation != nullptr) {
      shift(s_, operation->at, by);
    } else if (kind == 9) {
      redraw_options(s_, unvaried_, random_);
    } else {
      s_.seed = 1 + random_.below(1000);
    }
  }

  // A partition can do the work of several faults of single links.
  void widen(Fault& fault) {
    if (!severs_links(fault) || std::ranges::all_of(s_.faults, [](const Fault& each) {
          return !severs_links(each) || each.action.is<LinkClog>();
        }))
      return;
    const NodeId alone = any_server();
    std::vector<NodeId> others;
    for (NodeId node{1}; node.value <= s_.server_count(); node = node.next()) {
      if (node != alone) others.push_back(node);
    }
    if (!others.empty()) fault.action = Partition{{Selector::of({alone}), Selector::of(others)}};
  }

  bool one_in(std::uint64_t n) { return random_.below(n) == 0; }
  std::uint64_t units(Duration time) const {
    return static_cast<std::uint64_t>(time.ns / unit_.ns) + 1;
  }
  Duration span() {
    return unit_ * static_cast<std::int64_t>(log_uniform(random_, 1, units(s_.duration / 2)));
  }
  NodeId any_server() { return {1 + static_cast<std::uint32_t>(random_.below(s_.server_count()))}; }
  std::vector<ScriptedOperation>& script() {
    return s_.workload && s_.workload->script ? *s_.workload->script : no_script_;
  }
  template <class T>
  T* any(std::vector<T>& all) {
    return all.empty() ? nullptr : &all[random_.below(all.size())];
  }
  template <class T>
  std::optional<T> take(std::vector<T>& all) {
    T* chosen = any(all);
    if (chosen == nullptr) return std::nullopt;
    T taken = std::move(*chosen);
    all.erase(all.begin() + (chosen - all.data()));
    return taken;
  }

  Scenario s_;
  const Scenario* unvaried_;
  Duration unit_;
  Stream random_;
  std::vector<ScriptedOperation> no_script_;
};

// No Mutation raises this.
std::uint64_t complexity(const Scenario& s) {
  return size_of(s).items() + s.server_count() +
         (s.network.latency.min() != s.network.latency.max()) +
         static_cast<std::uint64_t>(std::ranges::count_if(s.faults, is_left_to_chance));
}

bool is_easy_to_read(const Scenario& s) {
  const ScheduleSize size = size_of(s);
  return size.faults + size.messages <= 3 && size.operations <= 4 &&
         std::ranges::none_of(s.faults, is_left_to_chance);
}

}  // namespace

// Most bugs need only a short part of a long run. A cut changes all later random draws, so each one
// gets several seeds.
void ShrinkSearch::cut_time() {
  if (written_.has_real_servers()) return;  // too dear
  for (std::size_t parts = 2; parts <= 16 && parts * 4 < items();) {
    const Scenario base = result_.scenario;
    const bool has_reads = base.workload && base.workload->final_reads;
    const Duration whole = has_reads ? base.workload->final_reads->at - Time{} : base.duration;
    const Duration length = whole / static_cast<std::int64_t>(parts);
    const std::size_t seeds = std::min<std::size_t>(1 + items() / 8, 24);
    const auto found = attempt(parts * seeds, [&](std::size_t i) {
      std::optional<Scenario> s = base;
      cut_out(*s, Time{} + length * static_cast<std::int64_t>(i % parts), length);
      s->seed += i / parts;
      if (Stream random(s->seed, Purpose::choice, 0); i / parts % 2 == 1)
        redraw_options(*s, unvaried_, random);
      return size_of(*s).items() < items() ? s : std::nullopt;
    });
    if (found) truncate();
    if (!found) parts *= 2;
  }
}

bool ShrinkSearch::wander(std::uint64_t few) {
  constexpr std::uint64_t tries_per_item = 1000;
  constexpr std::size_t batch = 64;
  Duration unit{1'000};
  for (const Duration trip = round_trip(result_.scenario); unit * 40 <= trip;) unit = unit * 10;
  const Duration longest = result_.scenario.duration + inactivity_timeout_of(result_.scenario) * 4;
  const std::uint64_t enough_events = spent_ + 20'000'000;
  Found best = keep();
  std::uint64_t tries = 0;
  std::uint64_t last_gain = 0;
  while (items() > few && tries - last_gain < tries_per_item * items() && spent_ < enough_events &&
         !walk_clock_.out_of_time() && !is_easy_to_read(best.scenario)) {
    Scenario base = result_.scenario;
    base.end_at(result_.outcome.violations.front().at - Time{} + unit);
    if (!result_.outcome.stall) base.duration += unit * 200;  // the violation may come later
    tries += 1 + attempt(batch, [&](std::size_t i) {
                   std::optional<Scenario> next = Mutation(base, unvaried_, unit, tries + i).make();
                   if (next && (next->duration > longest + unit * 200 || outgrows(*next, base)))
                     next.reset();
                   return next;
                 }).value_or(batch - 1);
    if (complexity(result_.scenario) >= complexity(best.scenario)) continue;
    best = keep();
    last_gain = tries;
  }
  adopt(std::move(best));
  is_cut_short_ = walk_clock_.out_of_time() && !is_easy_to_read(result_.scenario);
  return last_gain > 0;
}

}  // namespace ballast
