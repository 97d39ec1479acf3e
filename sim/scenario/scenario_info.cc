// The parts of the scenario format that `ballast list` and `ballast describe` show by themselves.
#include "sim/scenario/scenario.h"

namespace ballast {

std::vector<OptionRow> scenario_keys() {
  std::vector<OptionRow> rows = option_rows(scenario_info());
  for (const TypeInfo& fault : fault_infos()) {
    const std::string below = "faults[]." + fault.name + ".";
    std::erase_if(rows, [&](const OptionRow& row) { return (row.path + ".").starts_with(below); });
  }
  // A group's resources have the same keys as those of the scenario.
  for (const char* below :
       {"check[].", "nodes.NAME.cpu.", "nodes.NAME.nic.", "nodes.NAME.disk.", "nodes.NAME.clock.",
        "nodes.NAME.variants[].config.", "failure_detector."})
    std::erase_if(rows, [&](const OptionRow& row) { return row.path.starts_with(below); });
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
