// Holds the passes that remove checks and reset settings, which makes the shrunk file shorter.
#include <algorithm>
#include <utility>

#include "sim/run/round_trip.h"
#include "sim/scenario/json.h"
#include "sim/scenario/stores.h"
#include "sim/sweep/shrink/passes.h"

namespace ballast::shrinking {
namespace {

// A group without hardware of its own gets the scenario's. That must be the default by now, or the
// group could get worse hardware than the user gave it.
void drop_group_hardware(Search& search) {
  const Scenario defaults;
  const Scenario& current = search.scenario();
  for (std::size_t group = 0; group < current.groups.size(); ++group) {
    const auto inherit = [&](auto group_member, auto scenario_member) {
      if (current.groups[group].*group_member &&
          to_json(current.*scenario_member) == to_json(defaults.*scenario_member))
        search.try_change(
            [&](Scenario& candidate) { (candidate.groups[group].*group_member).reset(); });
    };
    inherit(&NodeGroup::cpu, &Scenario::cpu);
    inherit(&NodeGroup::nic, &Scenario::nic);
    inherit(&NodeGroup::disk, &Scenario::disk);
    inherit(&NodeGroup::clock, &Scenario::clock);
  }
}

}  // namespace

void drop_checks(Search& search) {
  const auto drop = [&search](auto check) {
    using Check =
        typename std::remove_cvref_t<decltype(search.scenario().check.*check)>::value_type;
    if (!(search.scenario().check.*check) || search.original().cause.property == Check::name)
      return;
    search.try_change([check](Scenario& candidate) {
      (candidate.check.*check).reset();
      if (Check::name == Linearizable::name && usual_linearizable(candidate))
        candidate.check.except.emplace_back(Check::name);
    });
  };
  drop(&CheckSpec::liveness);
  drop(&CheckSpec::quorum_liveness);
  drop(&CheckSpec::linearizable);
  drop(&CheckSpec::stable_leader);
}

void restore_default_checks(Search& search, const Scenario& original) {
  Scenario candidate = search.scenario();
  const bool has_all_safety_checks =
      !candidate.check.safety ||
      candidate.check.safety->size() + candidate.check.except.size() >= checks().size();
  if (!candidate.workload || !has_all_safety_checks || candidate.check.linearizable ||
      !original.check.linearizable)
    return;
  candidate.check.linearizable = original.check.linearizable;
  std::erase(candidate.check.except, Linearizable::name);
  Evaluation result = search.evaluate(std::move(candidate));
  if (result.has_same_cause()) search.adopt(std::move(result.run));
}

void drop_until(Search& search) {
  if (!search.scenario().until) return;
  search.try_change([](Scenario& candidate) { candidate.until.reset(); });
}

void drop_random_faults_flag(Search& search) {
  if (!search.scenario().has_random_faults) return;
  search.try_change(
      [](Scenario& candidate) { candidate.has_random_faults = candidate.has_fixed_keys = false; });
}

void reset_environment(Search& search) {
  const Scenario defaults;
  const Scenario& current = search.scenario();
  const auto differs = [&](auto member) {
    return to_json(current.*member) != to_json(defaults.*member);
  };
  const auto try_default = [&](auto member) {
    search.try_change([&](Scenario& candidate) { candidate.*member = defaults.*member; });
  };
  if (differs(&Scenario::cpu)) try_default(&Scenario::cpu);
  if (current.nic.bandwidth) try_default(&Scenario::nic);
  if (differs(&Scenario::disk)) try_default(&Scenario::disk);
  if (differs(&Scenario::clock)) try_default(&Scenario::clock);
  if (current.ties != defaults.ties) try_default(&Scenario::ties);
  // The default network may be worse than one that the user has described.
  const bool has_own_network =
      to_json(search.original().user_scenario.network) != to_json(defaults.network);
  if (!has_own_network && differs(&Scenario::network)) {
    search.try_change([](Scenario& candidate) {
      std::vector<MessageSpec> messages = std::move(candidate.network.messages);
      candidate.network = {};
      candidate.network.messages = std::move(messages);
    });
  }
  if (differs(&Scenario::budget)) try_default(&Scenario::budget);
  drop_group_hardware(search);
}

void reset_workload_settings(Search& search) {
  const Scenario& current = search.scenario();
  if (current.client_count() == 0) return;
  const auto try_value = [&](auto member, const auto& value) {
    if ((*current.workload).*member == value) return;
    search.try_change([&](Scenario& candidate) { (*candidate.workload).*member = value; });
  };
  if (current.statistics)
    search.try_change([](Scenario& candidate) { candidate.statistics.reset(); });
  const Workload defaults;
  if (current.workload->script && current.workload->key_names.empty())
    try_value(&Workload::keys, defaults.keys);
  const Workload& written = *search.original().user_scenario.workload;
  // Only a profile makes clients wait for ever, so that timeout cannot be the user's.
  try_value(&Workload::timeout,
            written.timeout == max_estimated_wait ? defaults.timeout : written.timeout);
  try_value(&Workload::retry_after, written.retry_after);
}

void reset_algorithm_options(Search& search) {
  for (std::size_t group = 0; group < search.scenario().groups.size(); ++group) {
    const ConfigSpec& spec = search.scenario().groups[group].algorithm->config;
    const auto tree_of = [&](const std::any& config) {
      std::string json;
      JsonWriter writer(json);
      spec.write(writer, config);
      Problems ignored;
      return parse_json(json, "", ignored).value_or(Value{});
    };
    const Value user_options =
        tree_of(std::ranges::find(search.original().user_scenario.groups,
                                  search.scenario().groups[group].name, &NodeGroup::name)
                    ->config);
    for (const Value& written : user_options.children) {
      // The reader gets all options, because some may be required.
      Value options = tree_of(search.scenario().groups[group].config);
      const auto current = std::find_if(options.children.begin(), options.children.end(),
                                        [&](const Value& each) { return each.key == written.key; });
      if (current == options.children.end() || to_json(*current) == to_json(written)) continue;
      *current = written;
      Scenario candidate = search.scenario();
      Problems problems;
      Reader reader(problems, "config");
      if (spec.read(options, candidate.groups[group].config, reader))
        search.try_scenario(std::move(candidate));
    }
  }
}

}  // namespace ballast::shrinking
