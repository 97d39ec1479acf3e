// The parts of the scenario format that `ballast list` and `ballast describe` show by themselves.
#include <algorithm>
#include <array>

#include "sim/scenario/scenario.h"

namespace ballast {

std::vector<OptionRow> scenario_keys() {
  const auto is_elsewhere = [faults = fault_infos()](const OptionRow& row) {
    const auto is_below = [&](const std::string& path) { return row.path.starts_with(path); };
    for (const TypeInfo& fault : faults) {
      if (row.path == "faults[]." + fault.name || is_below("faults[]." + fault.name + "."))
        return true;
    }
    // A group's resources have the same keys as those of the scenario.
    return std::ranges::any_of(
        std::array{"check[].", "nodes.NAME.cpu.", "nodes.NAME.nic.", "nodes.NAME.disk.",
                   "nodes.NAME.clock.", "nodes.NAME.variants[].config.", "failure_detector."},
        is_below);
  };
  std::vector<OptionRow> rows = option_rows(scenario_info());
  std::erase_if(rows, is_elsewhere);
  return rows;
}

std::vector<TypeInfo> fault_infos() {
  std::vector<TypeInfo> infos;
  for (std::size_t kind = 0; kind < AnyFault::names.size(); ++kind)
    infos.push_back(options_info(FaultAction::with_defaults(kind)));
  return infos;
}

std::vector<TypeInfo> trigger_infos() {
  return {type_info<When>(), type_info<After>(), type_info<Until>()};
}

std::vector<TypeInfo> distribution_infos() {
  std::vector<TypeInfo> infos;
  for (const DescribeFunction describe : alternatives_of(Type<Distribution::Parameters>{}))
    infos.push_back(describe({}));
  return infos;
}

}  // namespace ballast
