#include "sim/scenario/prompt_problems.h"

namespace ballast {
namespace {

bool is_sent_prompts(const Scenario& scenario, const NodeGroup& group) {
  for (const NodeGroup& sender : scenario.groups) {
    for (const std::string& member : sender.members) {
      if (member == group.name && sender.algorithm->use_prompts != nullptr) return true;
    }
  }
  return false;
}

}  // namespace

std::vector<Problem> prompt_problems(const Scenario& scenario, Position workload_at) {
  const Workload& workload = *scenario.workload;
  std::vector<Problem> problems;
  if (workload.inference && workload.fan_out > 1) {
    problems.push_back({workload_at, "workload.inference needs a fan_out of 1"});
  }
  for (const NodeGroup& group : scenario.groups) {
    const std::string runs = "nodes." + group.name + " runs " + std::string(group.algorithm->name);
    if (group.algorithm->use_prompts != nullptr) {
      std::any config = group.config;
      if (workload.inference || group.algorithm->use_prompts(config, nullptr)) continue;
      problems.push_back(
          {group.at, runs + ", which needs prompts; give the workload \"inference\": {\"prompt\": "
                            "500, \"answer\": 200}"});
    } else if (workload.inference &&
               (group.name == workload.target || is_sent_prompts(scenario, group))) {
      problems.push_back(
          {group.at, runs + ", which cannot serve the prompts of workload.inference; see \"ballast "
                            "list algorithms\""});
    }
  }
  return problems;
}

}  // namespace ballast
