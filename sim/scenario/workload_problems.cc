// Implements validate_workload().
#include <algorithm>
#include <array>
#include <map>

#include "sim/check/linearizable.h"
#include "sim/scenario/defaults.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"
#include "sim/scenario/validator.h"

namespace ballast {
namespace {

class WorkloadValidator : Validator {
 public:
  WorkloadValidator(Scenario& scenario, const Places& places, Reader& r)
      : Validator(scenario, r, places.workload), workload_(*scenario.workload), places_(places) {}

  bool check(const NodeGroup& target) {
    const std::vector<const NodeGroup*> serving = scenario_.serving_groups(target);
    if (!serving.empty() && !is_unstarted(*serving.front())) choose_operations(*serving.front());
    for (const NodeGroup* group : serving) check_operations(*group);
    check_script(target);
    check_job_model();
    // Of Maelstrom's workloads, only lin-kv has registers.
    if (scenario_.has_pinned_clients() && (workload_.write_once || workload_.final_reads) &&
        !scenario_.check.linearizable && !usual_linearizable(scenario_))
      wrong(ErrorCode::unsupported,
            "write_once and final_reads need the workload lin-kv and the check linearizable; "
            "remove them");
    if (workload_.final_reads) {
      for (const NodeGroup* group : serving)
        check_served("workload.final_reads", Operation::read, *group);
    }
    if (workload_.has_final_reads_within_duration()) {
      const FinalReads& reads = *workload_.final_reads;
      // Shrinking cuts the duration after the read that fails.
      const Time last = scenario_.has_random_faults ? *reads.at : reads.turn(target.count);
      if (last > Time{} + scenario_.duration)
        wrong(ErrorCode::conflict, "workload.final_reads last until " + to_text(last) +
                                       ", after the end of the run; raise the duration");
    }
    if (workload_.measure_from >= scenario_.duration && !scenario_.has_random_faults) {
      wrong(ErrorCode::conflict, "workload.measure_from is " + to_text(*workload_.measure_from) +
                                     ", so no request would count; raise the duration");
    }
    const auto rate_is_zero = [](const auto& arrivals) {
      if constexpr (requires { arrivals.rate; }) return arrivals.rate.is_zero();
      return false;
    };
    if (std::visit(rate_is_zero, workload_.arrivals)) {
      wrong(ErrorCode::wrong_value,
            "workload.arrivals has a rate of 0; leave the workload out instead");
    }
    return good_;
  }

 private:
  void choose_operations(const NodeGroup& group) {
    const OperationMix usual = served_operations(group);
    if (workload_.operations.total() == 0) {
      workload_.operations = workload_.write_once ? OperationMix{.read = 1, .write = 1} : usual;
      if (usual.total() > 0) return;
      wrong(ErrorCode::unsupported, "the workload asks " + in_quotes(workload_.target) + ", but " +
                                        std::string(group.algorithm->name) + " serves no requests");
    } else if (workload_.script && workload_.operations.weights() != usual.weights()) {
      scenario_.notes.push_back(
          no_effect_note("workload.operations", "the script lists every request"));
    }
  }

  void check_operations(const NodeGroup& group) {
    if (workload_.script) {
      for (const ScriptedOperation& each : *workload_.script)
        check_served("workload.script", each.command().operation, group);
    } else if (!is_unstarted(group)) {
      for (const Operation each : operations_of(workload_))
        check_served("workload.operations", each, group);
    }
  }

  // Checks that the group serves the operation, and that the linearizability model supports it.
  void check_served(std::string_view who, Operation operation, const NodeGroup& group) {
    const AlgorithmInfo& algorithm = *group.algorithm;
    if (is_custom(operation) && is_unstarted(group)) return;
    if (!group.support(operation).served) {
      std::vector<std::string_view> served;
      for (const Operation each : algorithm.operations) {
        if (group.support(each).served) served.push_back(name_of(each));
      }
      const std::string advice = group.support(operation).advice;
      return wrong(ErrorCode::unsupported,
                   std::string(who) + " asks for " + in_quotes(name_of(operation)) + ", which " +
                       std::string(algorithm.name) + " does not serve; it serves " +
                       (served.empty() ? "nothing" : one_of(served)) +
                       (advice.empty() ? "" : "; " + advice));
    }
    if (!scenario_.check.linearizable) return;
    const ModelOption judged = scenario_.check.linearizable->model;
    const auto model = model_that_knows(std::array{operation});
    if (knows(model_of(judged), operation) || !model) return;
    wrong(ErrorCode::conflict, places_.check,
          "linearizable uses the model " + in_quotes(name_of(judged)) + ", which does not know " +
              in_quotes(name_of(operation)) + " of " + std::string(who) + "; the model " +
              in_quotes(name_of(*model)) + " does");
  }

  void check_script(const NodeGroup& target) {
    if (!workload_.script) return;
    const std::vector<NodeId> servers =
        named_nodes(Selector::group(target.name), scenario_.node_groups());
    std::map<std::uint64_t, std::int64_t> appends;  // by key
    for (const ScriptedOperation& each : *workload_.script) {
      const auto* append = std::get_if<scripted::Append>(&each.action);
      if (append != nullptr && appends[append->key]++ == greatest_element)
        wrong(ErrorCode::too_large, "workload.script appends more than nine elements to key " +
                                        std::to_string(append->key) + "; use further keys");
      if (each.server && scenario_.has_pinned_clients()) {
        wrong(ErrorCode::unsupported,
              "workload.script names a server, but a client of this protocol keeps to one node");
      } else if (each.server && !std::ranges::contains(servers, each.server)) {
        wrong(ErrorCode::conflict,
              formatted("workload.script names the server {}, which is not in the target group {}",
                        to_text(each.server), in_quotes(target.name)));
      }
      if (each.client > workload_.clients) {
        wrong(ErrorCode::unknown_name,
              formatted("workload.script names client {}; the workload has {}", each.client,
                        workload_.clients));
      }
      if (each.at > Time{} + scenario_.duration) {
        wrong(ErrorCode::conflict,
              "an operation of workload.script begins at " + to_text(each.at - Time{}) +
                  ", after the end of the run at " + to_text(scenario_.duration));
      }
    }
  }

  bool is_sent_jobs(const NodeGroup& group) const {
    if (group.name == workload_.target) return true;
    for (const NodeGroup& sender : scenario_.groups) {
      if (sender.has_member(group) && sender.traits().takes(workload_.jobs.name())) return true;
    }
    return false;
  }

  void check_job_model() {
    const ChosenJobModel& jobs = workload_.jobs;
    if (jobs && workload_.fan_out > 1)
      wrong(ErrorCode::conflict, jobs.path() + " needs a fan_out of 1");
    for (const NodeGroup& group : scenario_.groups) {
      const Traits traits = group.traits();
      if (traits.takes(jobs.name())) continue;
      const std::string runs = formatted("nodes.{} runs {}", group.name, group.algorithm->name);
      for (const JobModelInfo& needed : job_models()) {
        if (needed.name != traits.job_model) continue;
        wrong(ErrorCode::missing_key, group.at,
              runs + ", which needs a job model; give the workload " + in_quotes(needed.name) +
                  ": " + std::string(needed.example));
      }
      if (traits.job_model.empty() && is_sent_jobs(group)) {
        wrong(ErrorCode::conflict, group.at,
              runs + ", which cannot serve the jobs of " + jobs.path() +
                  "; see \"ballast list algorithms\"");
      }
    }
  }

  Workload& workload_;
  const Places& places_;
};

}  // namespace

bool validate_workload(Scenario& scenario, const Places& places, Reader& r) {
  return WorkloadValidator(scenario, places, r).check(scenario.workload_target());
}

}  // namespace ballast
