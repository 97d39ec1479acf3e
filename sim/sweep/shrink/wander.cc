// Delta debugging ends when no single item can go. In a schedule of random faults, many items then
// remain only because they give the others their timing. So this pass takes a random walk among the
// schedules that fail: it moves items, changes the seed, and tries removals on the way.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/run/round_trip.h"
#include "sim/sweep/shrink/random_edit.h"
#include "sim/sweep/shrink/search.h"

namespace ballast {
namespace {

using namespace shrinking;

// Correct code may rely on a profile's limits for pauses, delays and clock faults.
bool outgrows(const Scenario& next, const Scenario& base) {
  return std::ranges::any_of(next.faults, [&](const Fault& fault) {
    if (!fault.lasts || severs_links(fault) || fault.action.is<Crash>()) return false;
    return std::ranges::none_of(base.faults, [&](const Fault& old) {
      return old.action.index() == fault.action.index() && (!old.lasts || old.lasts >= fault.lasts);
    });
  });
}

// No random edit raises this.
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
                   std::optional<Scenario> next = randomly_edited(base, unvaried_, unit, tries + i);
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
