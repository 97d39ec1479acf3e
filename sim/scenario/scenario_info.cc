// Describes the scenario format as data. Described structs supply their own parts; this file adds
// the structure around them, and must match read_scenario().
#include <algorithm>
#include <array>

#include "sim/protocol/checking/checker.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

using Kind = TypeInfo::Kind;

template <class T>
FieldInfo field_info(std::string_view name, const T& usual, std::string_view doc) {
  return FieldInfo::optional(name, type_info<T>(), doc, to_json(usual));
}

TypeInfo group_info() {
  std::vector<std::string_view> names;
  std::vector<TypeInfo> configs;
  for (const AlgorithmInfo& info : algorithms()) {
    names.push_back(info.name);
    configs.push_back(info.config.info());
    configs.back().name = info.name;
  }
  std::vector<TypeInfo> changes = configs;
  changes.push_back(TypeInfo::map_of(TypeInfo::of(Kind::any)));  // of a program
  const TypeInfo variant = TypeInfo::object(
      "variant", "Nodes of the group whose options differ.",
      {FieldInfo::required("nodes", type_info<Selector>(), "The nodes, by number."),
       FieldInfo::required("config", TypeInfo::one_of(std::move(changes)),
                           "The options that differ from those of the group.")});
  FieldInfo config = FieldInfo::optional(
      "config", TypeInfo::one_of(std::move(configs)),
      "The options of the algorithm; `ballast describe algorithm NAME` shows them.");
  config.chosen_by = "algorithm";
  TypeInfo group = TypeInfo::object(
      "group", "Nodes that run the same algorithm.",
      {FieldInfo::optional("count", type_info<std::uint32_t>({1, max_nodes}),
                           "The number of nodes.", "1"),
       FieldInfo::optional(
           "algorithm", TypeInfo::word(names),
           "The algorithm that the nodes run; required without `program` or `server`."),
       config,
       FieldInfo::optional("variants", TypeInfo::list_of(variant),
                           "Nodes of the group with options of their own.")
           .for_example(R"([{"nodes": 1, "config": {}}])"),
       FieldInfo::optional(
           "members", type_info<std::vector<std::string>>(),
           "The groups that form these nodes' member list; by default their own group.")
           .for_example(R"(["server"])"),
       FieldInfo::optional(
           "spared", type_info<bool>(),
           "Whether random faults spare the processes, disks and clocks of these nodes, as for an "
           "auditor. Their links still fail, and the scenario's own faults still hit them.",
           "false"),
       FieldInfo::optional("cpu", type_info<CpuSpec>(), "Overrides `cpu` for this group."),
       FieldInfo::optional("nic", type_info<NicSpec>(), "Overrides `nic` for this group."),
       FieldInfo::optional("disk", type_info<DiskSpec>(), "Overrides `disk` for this group."),
       FieldInfo::optional("clock", type_info<ClockSpec>(), "Overrides `clock` for this group.")});
  for (FieldInfo& each : programs().fields()) group.fields.push_back(std::move(each));
  return group;
}

TypeInfo detector_info() {
  std::vector<TypeInfo> forms;
  for (const AlgorithmInfo& info : algorithms()) {
    if (!info.detects) continue;
    TypeInfo options = info.config.info();
    options.name = info.name;
    forms.push_back(TypeInfo::named(std::move(options)));
  }
  TypeInfo info = TypeInfo::one_of(std::move(forms));
  info.may_be_null = true;
  return info;
}

TypeInfo check_info() {
  std::vector<std::string_view> names;
  for (const CheckInfo& info : checks()) names.push_back(info.name);
  std::vector<TypeInfo> forms{TypeInfo::word(names)};
  const std::vector<TypeInfo> run_checks = run_check_infos();
  for (const TypeInfo& info : run_checks) {
    forms.push_back(TypeInfo::named(info));
    names.push_back(info.name);
  }
  const TypeInfo name = TypeInfo::word(names);
  forms.push_back(TypeInfo::object(
      "", "",
      {FieldInfo::required("except", TypeInfo::one_of({name, TypeInfo::list_of(name)}),
                           "Checks that stay off although they are on by default.")}));
  TypeInfo info = TypeInfo::one_of(std::move(forms));
  info.name = "check";
  return info;
}

// The bodies of the alternatives {"name": body} of a variant.
std::vector<TypeInfo> bodies(const TypeInfo& variant) {
  std::vector<TypeInfo> found;
  for (const TypeInfo& form : variant.parts) {
    if (form.kind != Kind::object || form.fields.size() != 1 || !form.name.empty()) continue;
    const TypeInfo& content = form.fields[0].type;
    found.push_back(content.kind == Kind::one_of ? content.parts[0] : content);
    found.back().name = form.fields[0].name;
  }
  return found;
}

TypeInfo expect_info() {
  TypeInfo info = type_info<ExpectSpec>();
  info.parts = {TypeInfo{}};  // the bounds
  return info;
}

// Returns the keys that most scenarios do without.
std::vector<FieldInfo> further_fields() {
  const Scenario usual;
  return {
      FieldInfo::optional("$schema", TypeInfo::of(Kind::text), "For editors: this schema."),
      FieldInfo::optional(
          "caveats", type_info<std::vector<std::string>>(),
          "Known differences from the real system. Each run repeats them as notes."),
      FieldInfo::optional("until", type_info<std::optional<Duration>>({1, Limits{}.max}),
                          "Cuts the run short at this time, as --until does. Such a run is "
                          "accused of no missed deadline.",
                          "null"),
      field_info("ties", usual.ties,
                 "The order of events at one instant: as they were scheduled, or shuffled by the "
                 "seed."),
      FieldInfo::optional(
          "failure_detector", detector_info(),
          "A failure detector that every server runs beside its algorithm, like Consul's agent. "
          "Algorithms that watch other nodes then follow its verdicts."),
      FieldInfo::optional("hardware", TypeInfo::word(hardware_names()),
                          "A measured set-up that gives cpu, nic, disk and the network's latency. "
                          "Those keys then say what differs. A balancer then has only the `cpu` "
                          "of its own group. See `ballast list hardware`."),
      FieldInfo::optional("clock", type_info<ClockSpec>(), ClockSpec::doc),
      field_info("has_random_faults", usual.has_random_faults,
                 "Marks a scenario to which a profile has added faults. Objectives for the "
                 "scenario's own faults are then not checked. This key adds no faults."),
      field_info("has_fixed_keys", usual.has_fixed_keys,
                 "Marks a run that its sweep has kept to the workload's keys. Shrinking then "
                 "tries no further keys."),
      field_info("known_failures", usual.known_failures,
                 "Failures of programs and servers that are only counted, so that a run goes on: "
                 "\"assertion: MESSAGE\", \"exit of COMMAND\" or \"last words: TEXT\". * stands "
                 "for any text."),
      FieldInfo::optional("statistics", type_info<StatisticsSpec>(), StatisticsSpec::doc),
      FieldInfo::optional("budget", type_info<BudgetSpec>(), BudgetSpec::doc)};
}

}  // namespace

TypeInfo scenario_info() {
  const Scenario usual;
  TypeInfo info = TypeInfo::object(
      "scenario", "An experiment: nodes, algorithms, network, workload, faults and checks.",
      {FieldInfo::required("nodes", TypeInfo::map_of(group_info()),
                           "Groups of nodes by name. Nodes are numbered consecutively, from 1.")
           .for_example(R"({"server": {"count": 5, "algorithm": "raft"}})"),
       FieldInfo::optional("network", type_info<NetworkSpec>(), NetworkSpec::doc),
       FieldInfo::optional(
           "workload", type_info<Workload>(),
           "The clients and their requests. Without a workload there are no clients."),
       FieldInfo::optional("faults", type_info<std::vector<Fault>>(), "The fault schedule.")
           .for_example(R"([{"at": "3s", "crash": "leader", "for": "2s"}])"),
       FieldInfo::optional("duration", type_info<Duration>({1, Limits{}.max}),
                           "How long the run lasts, in simulated time. If it is left out, a longer "
                           "recording in the workload is played to its end.",
                           to_json(usual.duration)),
       FieldInfo::optional(
           "check", TypeInfo::list_of(check_info()),
           "The properties to check. If no safety check is named, all of them run. The entry "
           "{\"except\": [\"log_matching\"]} turns single checks off.")
           .for_example(R"(["agreement", "liveness"])"),
       FieldInfo::optional("expect", expect_info(), ExpectSpec::doc),
       field_info("seed", usual.seed, "The seed of all random choices."),
       FieldInfo::optional("cpu", type_info<CpuSpec>(), CpuSpec::doc),
       FieldInfo::optional("nic", type_info<NicSpec>(), NicSpec::doc),
       FieldInfo::optional("disk", type_info<DiskSpec>(), DiskSpec::doc),
       FieldInfo::optional("name", TypeInfo::of(Kind::text),
                           "The title in reports; by default the name of the file."),
       FieldInfo::optional("description", TypeInfo::of(Kind::text),
                           "The purpose of the scenario.")});
  for (FieldInfo& each : further_fields())
    info.fields.push_back(std::move(each).under("Further keys"));
  return info;
}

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
  const TypeInfo fault = type_info<Fault>();
  std::vector<TypeInfo> infos;
  for (const FieldInfo& field : fault.fields) {
    if (field.type.kind != Kind::one_of || field.type.parts[0].name != field.name) continue;
    if (field.name == When::name || field.name == After::name || field.name == Until::name)
      continue;
    infos.push_back(field.type.parts[0]);
  }
  return infos;
}

std::vector<TypeInfo> trigger_infos() {
  return {type_info<When>(), type_info<After>(), type_info<Until>()};
}

std::vector<TypeInfo> run_check_infos() {
  return {type_info<Linearizable>(), type_info<Liveness>(),   type_info<QuorumLiveness>(),
          type_info<StableLeader>(), type_info<AtMostOnce>(), type_info<OneHolder>(),
          type_info<Eventually>()};
}

std::vector<TypeInfo> distribution_infos() { return bodies(type_info<Distribution>()); }

}  // namespace ballast
