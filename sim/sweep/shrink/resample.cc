// Shrinks a schedule whose faults still have triggers and selectors.
#include <algorithm>

#include "sim/sweep/shrink/search.h"

namespace ballast {
namespace {

constexpr std::uint64_t many_other_seeds = 64;

}  // namespace

// Removes triggered faults before their times are fixed; afterwards each removal shifts the rest.
void ShrinkSearch::resample() {
  drop_checks();
  seeds_ = many_other_seeds;
  start_faults_early();
  truncate();
  shorten_run();
  drop_fault_families();
  drop_faults();
  start_faults_early();
  truncate();
  shorten_run();
  reset_parts();
  reset_configs();
  round_times();
  seeds_ = 1;
}

// Shifts all faults so that the first one is at time zero.
void ShrinkSearch::start_faults_early() {
  const Scenario base = result_.scenario;
  if (base.faults.empty()) return;
  Time first = base.faults.front().at;
  for (const Fault& fault : base.faults) first = std::min(first, fault.at);
  if (first == Time{}) return;
  attempt(seeds_, [&](std::size_t i) -> std::optional<Scenario> {
    Scenario s = base;
    s.seed += i;
    for (Fault& fault : s.faults) fault.at = Time{} + (fault.at - first);
    return s;
  });
}

void ShrinkSearch::shorten_run() {
  for (bool shorter = true; shorter;) {
    const Scenario base = result_.scenario;
    shorter = attempt(seeds_, [&](std::size_t i) -> std::optional<Scenario> {
                Scenario s = base;
                s.seed += i;
                s.end_at({base.duration.ns / 3 * 2 + 1});
                if (s.duration == base.duration) return std::nullopt;
                return s;
              }).has_value();
  }
}

}  // namespace ballast
