// What a sweep remembers about a scenario that it varies.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/scenario/keys.h"

namespace ballast {

struct SweepState {
  // These are the full paths of the values that --set and --vary have given. A profile of random
  // faults leaves them as they are, so that the label of a run is true.
  std::vector<std::string> pinned_paths;
  bool has_random_faults = false;
  bool has_fixed_keys = false;

  // Whether replacing the setting at this full path would change a value of `pinned_paths`.
  bool is_pinned(std::string_view path) const;

  // A recorded run must say these itself, because `ballast shrink` does not know its sweep.
  static constexpr auto recorded_fields =
      Fields{format_key("has_random_faults", &SweepState::has_random_faults,
                        "Marks a scenario to which a profile has added faults. Objectives for the "
                        "scenario's own faults are then not checked. This key adds no faults.",
                        {.written = KeyWritten::if_set}),
             format_key("has_fixed_keys", &SweepState::has_fixed_keys,
                        "Marks a run that its sweep has kept to the workload's keys. Shrinking "
                        "then tries no further keys.",
                        {.written = KeyWritten::if_set})};
};

}  // namespace ballast
