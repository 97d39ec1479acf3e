#include "sim/scenario/hardware.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/embedded.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

constexpr std::string_view hardware_folder = "sim/scenario/hardware/";
constexpr std::string_view hardware_ending = ".json";

// The value of one of the group's options; empty if its algorithm has no such option.
std::string option_text(const NodeGroup& group, std::string_view name) {
  const Value whole = json_tree(group);
  const Value* option = whole.find("config")->find(name);
  return option == nullptr ? "" : option->text;
}

}  // namespace

std::vector<std::string_view> hardware_names() {
  std::vector<std::string_view> names;
  for (const EmbeddedFile& file : embedded_files(hardware_folder)) {
    names.push_back(file.path.substr(hardware_folder.size()));
    names.back().remove_suffix(hardware_ending.size());
  }
  return names;
}

Hardware hardware_named(std::string_view name) {
  const std::string path = std::string(hardware_folder).append(name).append(hardware_ending);
  Problems problems;
  Reader r(problems, "hardware");
  Hardware hardware;
  const std::optional<Value> tree = parse_json(embedded_files(path).front().text, path, problems);
  const bool is_read = tree && read(*tree, hardware, r);
  SIM_ASSERT(is_read, "the presets that come with the tool can be read");
  return hardware;
}

std::string preset_scope(const Scenario& scenario) {
  if (scenario.hardware.empty()) return {};
  const FittedTo fitted = hardware_named(scenario.hardware).fitted_to;
  const std::string from =
      fitted.min_servers < fitted.max_servers ? with_commas(fitted.min_servers) + " to " : "";
  return "the costs of the preset " + scenario.hardware + " were fitted to " + fitted.algorithm +
         " on " + from + counted(fitted.max_servers, "server") + ", with " +
         (fitted.reads.empty() ? "" : "reads by " + fitted.reads + " and ") + "writes of " +
         counted(fitted.value_size, "byte");
}

std::vector<std::string> beyond_preset(const Scenario& scenario) {
  if (scenario.hardware.empty() || !scenario.workload) return {};
  const Hardware preset = hardware_named(scenario.hardware);
  const FittedTo& fitted = preset.fitted_to;
  std::vector<std::string> phrases;
  const auto add_if = [&](bool leaves, const std::string& phrase) {
    if (leaves && std::ranges::count(phrases, phrase) == 0) phrases.push_back(phrase);
  };
  const bool has_reads = std::ranges::count(operations_of(*scenario.workload), Operation::read) > 0;
  for (const NodeGroup& group : scenario.groups) {
    if (!scenario.gets_workload(group)) continue;
    add_if(group.algorithm->name != fitted.algorithm, std::string(group.algorithm->name));
    if (group.forwards()) continue;
    add_if(group.count < fitted.min_servers || group.count > fitted.max_servers,
           counted(group.count, "server"));
    const std::string reads = option_text(group, "reads");
    add_if(has_reads && (reads.empty() || reads != fitted.reads),
           reads.empty() || fitted.reads.empty() ? "reads" : "reads by " + reads);
    add_if(!fitted.unbatched && option_text(group, "max_batch") == "1", "batches of 1");
    add_if(to_json(scenario.cpu_of(group)) != to_json(preset.cpu), "another CPU");
    add_if(to_json(scenario.nic_of(group)) != to_json(preset.nic), "another NIC");
    add_if(to_json(scenario.disk_of(group)) != to_json(preset.disk), "another disk");
  }
  // Sizes within a factor of two count as equal, and so do all that a message's header outweighs.
  constexpr std::uint64_t small = 128;
  const std::uint64_t size = scenario.workload->value_size;
  const std::uint64_t smaller = std::max(std::min(size, fitted.value_size), small);
  add_if(std::max(size, fitted.value_size) > 2 * smaller, "values of " + counted(size, "byte"));
  return phrases;
}

}  // namespace ballast
