// Counts and removes the items of a schedule: faults, scripted operations and scripted messages.
#pragma once

#include <string>
#include <vector>

#include "sim/sweep/shrink/shrink.h"

namespace ballast::shrinking {

// A schedule of more items is too long to be read item by item.
inline constexpr std::uint64_t max_items_of_readable_schedule = 20;

ScheduleSize size_of(const Scenario& scenario);

inline bool has_script(const Scenario& scenario) {
  return scenario.workload && scenario.workload->script;
}

// Returns the elements whose flag is true. REQUIRES a flag for each element.
template <class T>
std::vector<T> kept_items(const std::vector<T>& all, const std::vector<bool>& kept) {
  std::vector<T> some;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (kept[i]) some.push_back(all[i]);
  }
  return some;
}

// Numbers the items of a schedule from 0: faults, then operations, then scripted messages. The
// scenario must outlive this object, and must not change.
class ScheduleItems {
 public:
  explicit ScheduleItems(const Scenario& scenario);

  std::size_t size() const;
  // Returns the item as a scenario file would have it.
  std::string text(std::size_t index) const;
  // REQUIRES descending indexes, so that one removal does not renumber the next item.
  Scenario without(const std::vector<std::size_t>& indexes) const;

 private:
  const Scenario& scenario_;
  std::size_t first_operation_;
  std::size_t first_message_;
};

}  // namespace ballast::shrinking
