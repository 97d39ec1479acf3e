#include "sim/trials/cell.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Adds to a list that is sorted by `key`. An element whose key is known is passed to `merge`.
template <class T>
void add_sorted(std::vector<T>& sum, const std::vector<T>& more, const auto& key,
                const auto& merge) {
  for (const T& each : more) {
    const auto place = std::ranges::lower_bound(sum, std::invoke(key, each), {}, key);
    if (place == sum.end() || std::invoke(key, *place) != std::invoke(key, each)) {
      sum.insert(place, each);
    } else {
      merge(*place, each);
    }
  }
}

auto key_of(const ClaimTotal& total) { return std::tie(total.kind, total.name); }
auto rank_of(const ClaimTotal& total) { return std::pair(total.worst, !total.is_expected); }

void add_claim(ClaimTotal& total, const ClaimTotal& more) {
  total.met += more.met;
  total.exempt += more.exempt;
  total.starved += more.starved;
  if (rank_of(more) > rank_of(total)) {
    total.worst = more.worst;
    total.is_expected = more.is_expected;
    total.runs_with_worst = more.runs_with_worst;
    total.first_with_worst = more.first_with_worst;
  } else if (rank_of(more) == rank_of(total)) {
    total.runs_with_worst += more.runs_with_worst;
    keep_earliest(total.first_with_worst, more.first_with_worst);
  }
}

void add_undecided(UndecidedTotal& sum, const UndecidedTotal& more) {
  sum.runs += more.runs;
  if (more.first.run < sum.first.run) sum.first = more.first;
}

void add_lists(CellTotals& sum, const CellTotals& more) {
  const auto add_counts = [](auto& known, const auto& each) { known.count += each.count; };
  add_sorted(sum.fired_faults, more.fired_faults, &FaultCount::kind, add_counts);
  add_sorted(sum.failures, more.failures, &FailureCount::label, add_counts);
  add_sorted(sum.undecided_checks, more.undecided_checks, &UndecidedTotal::name, add_undecided);
  add_sorted(sum.inexact_metrics, more.inexact_metrics, &UndecidedTotal::name, add_undecided);
  add_sorted(sum.warnings, more.warnings, std::identity{}, [](const Note&, const Note&) {});
  add_sorted(sum.claims, more.claims, key_of, add_claim);
  add_goals(sum.goals, more.goals);
  if (sum.runs() == 0) sum.unused_files_and_patterns = more.unused_files_and_patterns;
  std::erase_if(sum.unused_files_and_patterns, [&](const std::string& each) {
    return std::ranges::count(more.unused_files_and_patterns, each) == 0;
  });
}

}  // namespace

void keep_earliest(std::optional<ExampleRun>& kept, const std::optional<ExampleRun>& other) {
  if (other && (!kept || other->run < kept->run)) kept = other;
}

void join_claims(std::vector<ClaimTotal>& of_seed, const std::vector<ClaimTotal>& more) {
  for (const ClaimTotal& each : more) {
    const auto known = std::ranges::find(of_seed, key_of(each), key_of);
    if (known == of_seed.end()) {
      of_seed.push_back(each);
    } else if (rank_of(each) > rank_of(*known)) {
      *known = each;
    }
  }
}

std::string GoalTotal::label() const {
  return algorithm.empty() ? formatted("\"{}\"", visible(goal))
                           : formatted("{}.{}", algorithm, goal);
}

void add_goals(std::vector<GoalTotal>& sum, const std::vector<GoalTotal>& more) {
  for (const GoalTotal& each : more) {
    const auto known = std::find_if(sum.begin(), sum.end(), [&](const GoalTotal& other) {
      return other.algorithm == each.algorithm && other.goal == each.goal;
    });
    if (known == sum.end()) {
      // Runs discover assertions one by one. These goals come last and are sorted, so that their
      // order does not depend on the shards.
      const auto is_later = [&](const GoalTotal& other) {
        return other.algorithm.empty() && (!each.algorithm.empty() || other.goal > each.goal);
      };
      sum.insert(std::ranges::find_if(sum, is_later), each);
      continue;
    }
    known->runs += each.runs;
    known->count += each.count;
    known->reachable_runs += each.reachable_runs;
    known->demanded = known->demanded || each.demanded;
  }
}

Duration rounded_up_outage(Duration outage) {
  for (Duration power{1}; power <= Duration::max() / 10; power = power * 10) {
    for (const int digit : {1, 2, 5}) {
      if (power * digit >= outage) return power * digit;
    }
  }
  return Duration::max();
}

void CellTotals::add(const CellTotals& other) {
  if (other.runs() == 0) return;
  add_lists(*this, other);
  using T = CellTotals;
  for (const auto count : {&T::held,
                           &T::violated,
                           &T::inconclusive,
                           &T::starved,
                           &T::runs_missing_bound,
                           &T::undecided_runs,
                           &T::events,
                           &T::sim_ns,
                           &T::invoked_operations,
                           &T::ok_operations,
                           &T::open_operations,
                           &T::abandoned_operations,
                           &T::elections,
                           &T::decisions,
                           &T::crashes,
                           &T::dropped_messages,
                           &T::fired_fault_count,
                           &T::runs_with_idle_faults,
                           &T::runs_with_failover,
                           &T::runs_ending_in_outage,
                           &T::runs_ending_in_failover})
    this->*count += other.*count;
  for (const auto first :
       {&T::first_violated, &T::first_missed_bound, &T::first_inconclusive, &T::first_starved})
    keep_earliest(this->*first, other.*first);
  // Among equally long outages, the earliest run wins, so that the order of adding does not matter.
  if (other.outages.max() > outages.max()) worst_outage.reset();
  if (other.outages.max() >= outages.max()) keep_earliest(worst_outage, other.worst_outage);
  for (const auto times : {&T::failovers, &T::outages, &T::rounded_outages, &T::recoveries})
    (this->*times).add(other.*times);
  metrics.add(other.metrics);
  tallies.add(other.tallies);
}

}  // namespace ballast
