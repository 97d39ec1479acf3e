#include "sim/command/cells.h"

#include <algorithm>

#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/scenario/offered_load.h"

namespace ballast {
namespace {

void note_shared(CellPlan& side, const std::string& path, const std::string& value) {
  side.note_setting(path, value);
  side.scenario.notes.push_back(
      setting_note("default_shared", path, formatted("is {} here too, as on another side", value)));
}

// Calls `take` for each side that leaves the key open and lacks the `special` default, if another
// such side has it. `take` returns the new value as --set takes it.
void share(std::span<CellPlan> sides, const std::string& path, bool OpenKeys::* key,
           const auto& is_special, const auto& take) {
  const auto has_it = [&](const CellPlan& side) {
    return side.scenario.open_keys.*key && is_special(side.scenario);
  };
  if (std::ranges::none_of(sides, has_it)) return;
  for (CellPlan& side : sides) {
    Scenario& scenario = side.scenario;
    if (!(scenario.open_keys.*key) || has_it(side)) continue;
    note_shared(side, path, take(scenario));
  }
}

// A short run looks better than a long one. No side gets shorter, since it might lose a fault.
void share_duration(std::span<CellPlan> sides) {
  Duration longest;
  for (const CellPlan& side : sides) longest = std::max(longest, side.scenario.duration);
  for (CellPlan& side : sides) {
    Scenario& scenario = side.scenario;
    if (scenario.open_keys.duration && scenario.duration != longest)
      note_shared(side, "duration", to_text(scenario.duration = longest));
  }
}

void note_unequal_traffic(std::span<CellPlan> sides) {
  const auto differ = [](const CellPlan& a, const CellPlan& b) {
    return does_traffic_follow_capacity(a.scenario, b.scenario);
  };
  if (std::ranges::adjacent_find(sides, differ) == sides.end()) return;
  for (CellPlan& side : sides) {
    side.scenario.notes.push_back(
        {"traffic_follows_capacity",
         "the load is a share of the capacity, so more capacity gets more traffic; for equal "
         "traffic, give workload.arrivals in place of workload.load",
         "workload.load"});
  }
}

}  // namespace

CellPlan cell_of(const ScenarioOptions& options, Scenario scenario) {
  CellPlan cell{{}, std::move(scenario)};
  cell.spec.file = options.file;
  cell.spec.arguments = scenario_words(options);
  if (!options.profile.empty() && options.profile != "none")
    cell.profile = require_profile(options.profile);
  return cell;
}

std::vector<Scenario> scenarios_of(std::span<const CellPlan> cells) {
  std::vector<Scenario> scenarios;
  for (const CellPlan& each : cells) scenarios.push_back(each.scenario);
  return scenarios;
}

std::vector<Metric> ask_of_cells(std::span<CellPlan> cells, const std::string& metrics,
                                 const std::vector<std::string>& bounds) {
  if (metrics.empty() && bounds.empty()) return {};
  const std::vector<Scenario> scenarios = scenarios_of(cells);
  const std::vector<Requirement> required = parse_requirements("--require", bounds, scenarios);
  const std::vector<Metric> asked = parse_metrics(metrics, scenarios);
  for (CellPlan& cell : cells) {
    ask_for_metrics(cell.scenario, asked);
    require_bounds(cell.scenario, required);
    std::vector<std::string> names;
    for (const Metric& each : asked) {
      if (changes_workload(each, cell.scenario)) names.push_back(each.name);
    }
    std::vector<std::string>& arguments = cell.spec.arguments;
    if (!names.empty()) arguments.insert(arguments.end(), {"--metrics", joined(names, ",")});
  }
  return asked;
}

void share_defaults(std::span<CellPlan> sides) {
  share(
      sides, "network.transport", &OpenKeys::transport,
      [](const Scenario& s) { return s.network.transport == Transport::tcp; },
      [](Scenario& s) {
        return std::string(name_of(s.network.transport.emplace(Transport::tcp)));
      });
  share(
      sides, "workload.retry_after", &OpenKeys::retry_after,
      [](const Scenario& s) { return !s.workload->retry_after; },
      [](Scenario& s) {
        s.workload->retry_after.reset();
        return "null";
      });
  share_duration(sides);
  note_unequal_traffic(sides);
  for (CellPlan& side : sides) side.describe();
}

}  // namespace ballast
