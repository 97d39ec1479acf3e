// What a sweep remembers about a scenario that it varies.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/scenario/keys.h"

namespace ballast {

struct KeptDisks {
  std::vector<std::string> drawn_options = {};
  static constexpr std::string_view name = "kept_disks";
  static constexpr std::string_view doc =
      "Real servers begin as after a kill, with the disks that a first start without faults and "
      "clients has left. A sweep sets this if a restart costs much less than that start.";
  static constexpr auto fields =
      Fields{field("drawn_options", &KeptDisks::drawn_options,
                   "A sweep has drawn these options, such as \"db.fsync\". The first start has the "
                   "first value that their `vary` offers.")};
};

struct SweepState {
  // These are the full paths of the values that --set and --vary have given. A profile of random
  // faults leaves them as they are, so that the label of a run is true.
  std::vector<std::string> pinned_paths;
  bool has_random_faults = false;
  bool has_fixed_keys = false;
  std::optional<KeptDisks> kept_disks;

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
                        {.written = KeyWritten::if_set}),
             format_key("kept_disks", &SweepState::kept_disks, KeptDisks::doc,
                        {.written = KeyWritten::if_set})};
};

}  // namespace ballast
