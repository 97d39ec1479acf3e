#include "sim/cli/catalogue_entries.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/embedded.h"
#include "sim/base/glossary.h"
#include "sim/base/invocation.h"
#include "sim/base/problems.h"
#include "sim/check/checks.h"
#include "sim/cli/commands.h"
#include "sim/command/load.h"
#include "sim/command/shipped.h"
#include "sim/nemesis/random_faults.h"
#include "sim/protocol/area.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/register.h"
#include "sim/scenario/hardware.h"
#include "sim/scenario/json.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/programs.h"

namespace ballast::reference {
namespace {

namespace fs = std::filesystem;

// Lists coverage goals, one per line.
std::string goals(std::span<const GoalInfo> all) {
  std::string text;
  for (const GoalInfo& goal : all) {
    text += wrap("  " + std::string(goal.name) + ": ", goal.doc, 4);
  }
  return text.empty() ? text : "\nCoverage goals:\n" + text;
}

// Lists the metrics that are measured for an algorithm, one per line.
std::string metric_list(std::string_view algorithm) {
  const Group group{.name = {}, .nodes = {}, .algorithm = algorithm};
  std::string text;
  for (const MetricInfo& metric : meter_metrics({&group, 1})) {
    text += wrap("  " + std::string(metric.name) + ": ", metric.summary, 4);
  }
  return text.empty() ? text : "\nMetrics:\n" + text;
}

std::vector<Entry> algorithm_entries() {
  std::vector<Entry> entries;
  for (const AlgorithmInfo& info : algorithms()) {
    std::string details;
    for (const Operation operation : info.operations) {
      details += (details.empty() ? "Serves: " : ", ") + std::string(name_of(operation));
    }
    details += details.empty() ? "Serves no requests." : ".";
    entries.push_back({.name = std::string(info.name),
                       .summary = std::string(info.summary),
                       .details = wrap("", details, 2),
                       .options = info.config.info(),
                       .appendix = metric_list(info.name) + goals(info.goals),
                       .area = area_of(info.file)});
  }
  return entries;
}

std::vector<Entry> policy_entries() {
  std::vector<Entry> entries;
  for (const CatalogueEntry& each : catalogue()) {
    if (each.kind != "policy") continue;
    Entry& entry =
        entries.emplace_back(Entry{std::string(each.name), std::string(each.summary), ""});
    entry.source = each.source;
    if (!each.products.empty()) entry.details = wrap("As in: ", each.products, 2);
    if (each.options != nullptr) entry.options = each.options().info();
    entry.topic = each.topic;
    if (is_area(each.topic)) entry.area = each.topic;
  }
  return entries;
}

std::vector<Entry> typed_entries(const std::vector<TypeInfo>& types) {
  std::vector<Entry> entries;
  for (const TypeInfo& type : types) entries.push_back({type.name, type.doc, "", type});
  return entries;
}

std::vector<Entry> fault_entries() {
  std::vector<Entry> entries = typed_entries(fault_infos());
  for (Entry& entry : entries) entry.topic = topic_of_fault(entry.name);
  for (std::size_t kind = 0; kind < AnyFault::names.size(); ++kind) {
    for (Entry& entry : entries) {
      if (entry.name == AnyFault::names[kind])
        entry.has_duration = !AnyFault::properties[kind].instant;
    }
  }
  return entries;
}

std::vector<Entry> trigger_entries() { return typed_entries(trigger_infos()); }

std::vector<Entry> fact_entries() {
  const Checks all({{"server", {NodeId{1}}}}, 1, checks());
  std::vector<Entry> entries;
  for (const FactKind* kind : fact_kinds()) {
    std::string fields;
    for (const std::string_view name : kind->field_names()) add_listed(fields, name);
    std::string listeners;
    for (const Checks::Active& check : all.active()) {
      if (check.facts.contains(*kind)) add_listed(listeners, check.info.name);
    }
    entries.push_back({std::string(kind->name), std::string(kind->summary),
                       wrap("Fields: ", fields.empty() ? "none" : fields, 2) +
                           wrap("Checks: ", listeners.empty() ? "none" : listeners, 2)});
    entries.back().area = area_of(kind->file);
  }
  return entries;
}

std::vector<Entry> check_entries() {
  const Checks all({{"server", {NodeId{1}}}}, 1, checks());
  std::vector<Entry> entries;
  for (const Checks::Active& check : all.active()) {
    const CheckInfo& info = check.info;
    std::string names;
    for (const FactKind* kind : fact_kinds()) {
      if (check.facts.contains(*kind)) add_listed(names, kind->name);
    }
    entries.push_back(
        {std::string(info.name), std::string(info.summary), wrap("Facts: ", names, 2)});
    entries.back().source = info.source;
    entries.back().area = area_of(info.file);
  }
  for (Entry& entry : typed_entries(run_check_infos())) entries.push_back(std::move(entry));
  return entries;
}

Entry metric_entry(const MetricInfo& metric, const std::string& where) {
  return {std::string(metric.name), std::string(metric.summary),
          "Unit: " + std::string(name_of(metric.unit)) + "\n" + wrap("Measured for: ", where, 2)};
}

std::vector<Entry> metric_entries() {
  std::vector<Entry> entries;
  for (const MetricInfo& metric : request_metric_infos())
    entries.push_back(metric_entry(metric, "every workload"));
  for (const MetricInfo& metric : service_metric_infos())
    entries.push_back(metric_entry(metric, "every algorithm"));
  for (const MeterInfo& meter : meters()) {
    std::string where;
    for (const std::string_view algorithm : meter.algorithms) add_listed(where, algorithm);
    const AlgorithmInfo* first =
        meter.algorithms.empty() ? nullptr : find_algorithm(meter.algorithms.front());
    for (const MetricInfo& metric : meter.metrics)
      entries.emplace_back(metric_entry(metric, where)).area = area_of(first ? first->file : "");
  }
  return entries;
}

std::vector<Entry> goal_entries() {
  std::vector<Entry> entries;
  for (const AlgorithmInfo& info : algorithms()) {
    for (const GoalInfo& goal : info.goals) {
      const std::string name(goal.name);
      entries.push_back({std::string(info.name) + "." + name, std::string(goal.doc), ""});
      entries.back().aliases = {name};
      entries.back().area = area_of(info.file);
    }
  }
  return entries;
}

std::vector<Entry> command_entries() {
  std::vector<Entry> entries;
  for (const CommandSpec& spec : all_commands()) {
    const std::string name(spec.name);
    entries.push_back({name, std::string(spec.summary) + ".",
                       formatted("Its options: {}{}\n", own_command("help"), name)});
  }
  return entries;
}

std::vector<Entry> term_entries() {
  std::vector<Entry> entries;
  for (const auto& [names, definition] : glossary_terms()) {
    entries.push_back({names.front(), definition, ""});
    entries.back().aliases.assign(names.begin() + 1, names.end());
  }
  return entries;
}

std::vector<Entry> distribution_entries() { return typed_entries(distribution_infos()); }

// Each entry includes the profile's JSON, so that users can copy it.
std::vector<Entry> profile_entries() {
  std::vector<Entry> entries;
  for (const NamedProfile& each : built_in_profiles()) {
    const Profile profile = *find_profile(each.name);
    entries.push_back({std::string(each.name), profile.description, std::string(each.text),
                       type_info<Profile>()});
  }
  return entries;
}

std::vector<Entry> hardware_entries() {
  std::vector<Entry> entries;
  for (const std::string_view name : hardware_names()) {
    const Hardware hardware = hardware_named(name);
    entries.push_back(
        {std::string(name), hardware.description,
         formatted("{}\n{}nic      {}\ndisk     {}\nlatency  {}\n",
                   wrap("Source: ", hardware.source, 2),
                   wrap("cpu      ", replaced(to_json(hardware.cpu), ",", ", "), 9),
                   to_json(hardware.nic), to_json(hardware.disk), to_json(hardware.latency))});
  }
  return entries;
}

std::vector<Entry> resource_entries() {
  return typed_entries({type_info<CpuSpec>(), type_info<NicSpec>(), type_info<DiskSpec>()});
}

// Lists the files in the nearest scenarios/ folder, searching upwards from the working directory.
// Without such a folder, lists the shipped ones.
std::vector<Entry> scenario_entries() {
  std::error_code error;
  fs::path root = "scenarios";
  for (int up = 0; up < 8 && !fs::is_directory(root, error); ++up) root = ".." / root;
  const std::string shipped = fs::is_directory(root, error) ? "" : shipped_root();
  if (!shipped.empty()) root = shipped + "scenarios";
  std::vector<Entry> entries;
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() != ".json") continue;
    const std::string file = at->path().string();
    Problems ignored;
    const Value tree = parse_limited_json(read_file(file).text, file, ignored).value_or(Value{});
    // A listing starts no program.
    if (!names_program(tree) && !load({file, {}, std::nullopt}).scenario) continue;
    const auto text = [&](std::string_view key) {
      return tree.find(key) == nullptr ? "" : visible(tree.find(key)->text);
    };
    entries.push_back(
        {visible(file.substr(shipped.size())), text("name"), text("description") + "\n"});
  }
  std::stable_sort(entries.begin(), entries.end(),
                   [](const Entry& a, const Entry& b) { return a.name < b.name; });
  return entries;
}

constexpr std::array core_kinds{
    Kind{"algorithm", "algorithms", algorithm_entries},
    Kind{"policy", "policies", policy_entries},
    Kind{"fault", "faults", fault_entries},
    Kind{"trigger", "triggers", trigger_entries},
    Kind{"profile", "profiles", profile_entries},
    Kind{"check", "checks", check_entries},
    Kind{"metric", "metrics", metric_entries},
    Kind{"goal", "coverage", goal_entries},
    Kind{"fact", "facts", fact_entries},
    Kind{"distribution", "distributions", distribution_entries},
    Kind{"resource", "resources", resource_entries},
    Kind{"hardware", "hardware", hardware_entries},
    Kind{"term", "terms", term_entries},
    Kind{"command", "commands", command_entries},
    Kind{"scenario", "scenarios", scenario_entries},
};

struct KindRegister {
  std::vector<Kind> kinds{core_kinds.begin(), core_kinds.end()};
  std::vector<Lookup> lookups;
};

KindRegister& kind_register() {
  static KindRegister registered;
  return registered;
}

}  // namespace

RegisterKind::RegisterKind(const Kind& kind) {
  std::vector<Kind>& all = kind_register().kinds;
  all.insert(std::ranges::upper_bound(all.begin() + core_kinds.size(), all.end(), kind.one, {},
                                      &Kind::one),
             kind);
}

RegisterKind::RegisterKind(const Lookup& lookup) { kind_register().lookups.push_back(lookup); }

std::span<const Kind> kinds() { return kind_register().kinds; }
std::span<const Lookup> lookups() { return kind_register().lookups; }

const Lookup* find_lookup(std::string_view kind) {
  const auto found = std::ranges::find(lookups(), kind, &Lookup::kind);
  return found == lookups().end() ? nullptr : &*found;
}

void add_listed(std::string& list, std::string_view name) {
  if (!list.empty()) list += ", ";
  list += name;
}

}  // namespace ballast::reference
