#include "sim/run/cause.h"

#include <algorithm>

#include "sim/base/fingerprint.h"
#include "sim/base/text.h"
#include "sim/check/linearizable.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

std::string algorithm_with_mutant(const NodeGroup& group) {
  const std::string mutant(group.mutant());
  return std::string(group.algorithm->name) + (mutant.empty() ? "" : "." + mutant);
}

// A broken rule may quote the exception or the panic of a user's code, which has no types. Keeps
// the words without a digit, so that "tocommit(28)" and "tocommit(3)" are one failure.
std::string without_numbers(const std::string& text) {
  std::string kept;
  for (std::size_t from = 0, to = 0; to != std::string::npos; from = to + 1) {
    to = text.find_first_of(" ,:=()[]{}", from);
    const std::string word = text.substr(from, to - from);
    if (word.empty() || word.find_first_of("0123456789") != std::string::npos) continue;
    kept += (kept.empty() ? "" : " ") + word;
  }
  return kept;
}

}  // namespace

Cause cause_of(const Scenario& scenario, const RunOutcome& outcome) {
  const Violation& first = outcome.violations.front();
  Cause cause;
  for (const NodeGroup& group : scenario.groups) {
    cause.algorithms += algorithm_with_mutant(group) + " ";
  }
  cause.property = first.property;
  cause.rule = first.sentence.pattern();
  if (cause.property == "ensure") cause.rule = without_numbers(cause.rule);
  if (outcome.stall) cause.diagnosis = outcome.stall->diagnosis;
  return cause;
}

bool shows(const Cause& found, const Cause& wanted) {
  Cause sharpened = wanted;
  if (wanted.property == Linearizable::name && is_sharper_anomaly(found.rule, wanted.rule)) {
    sharpened.rule = found.rule;
  }
  return found == sharpened;
}

bool is_meant_to_fail(const Scenario& scenario) {
  return (scenario.expect && scenario.expect->verdict == Verdict::violated) ||
         std::any_of(scenario.groups.begin(), scenario.groups.end(), [](const NodeGroup& group) {
           return !group.mutant().empty() && group.mutant() != "none";
         });
}

std::string failure_id(const Cause& cause) {
  Fingerprint all;
  fold(all, cause.algorithms);
  fold(all, cause.property);
  fold(all, cause.rule);
  all.fold(static_cast<std::uint64_t>(cause.diagnosis.kind));
  for (const Obstacle each : cause.diagnosis.obstacles) all.fold(static_cast<std::uint64_t>(each));
  for (const std::string_view each : cause.diagnosis.ended_faults) fold(all, each);
  return to_hex(all.value()).substr(0, 12);
}

}  // namespace ballast
