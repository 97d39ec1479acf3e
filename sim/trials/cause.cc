#include "sim/trials/cause.h"

#include <algorithm>
#include <utility>

#include "sim/base/fingerprint.h"
#include "sim/base/text.h"
#include "sim/check/linearizable.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

// Returns the message of an exception or panic without the words that contain a digit, so that
// "tocommit(28)" and "tocommit(3)" count as one failure. The line number in "node.py:12" stays,
// because two places are two bugs.
std::string without_numbers(const std::string& text) {
  std::string kept;
  bool follows_file_name = false;
  for (std::size_t from = 0, to = 0; to != std::string::npos; from = to + 1) {
    to = text.find_first_of(" ,:=()[]{}", from);
    const std::string word = text.substr(from, to - from);
    const bool has_digit = word.find_first_of("0123456789") != std::string::npos;
    const bool is_line_number =
        std::exchange(follows_file_name, !has_digit && word.contains('.') &&
                                             to != std::string::npos && text[to] == ':');
    if (word.empty() || (has_digit && !is_line_number)) continue;
    kept += (kept.empty() ? "" : " ") + word;
  }
  return kept;
}

}  // namespace

Cause cause_of(const Scenario& scenario, const RunOutcome& outcome) {
  const Violation& first = outcome.violations.front();
  Cause cause;
  for (const NodeGroup& group : scenario.groups)
    cause.algorithms +=
        joined({std::string(group.algorithm->name), std::string(group.mutant())}, ".") + " ";
  cause.property = first.property;
  cause.code = first.code;
  cause.quote = joined({first.promise, without_numbers(first.quote)});
  if (outcome.evidence.stall) cause.diagnosis = outcome.evidence.stall->diagnosis;
  return cause;
}

bool is_same_failure(const Cause& found, const Cause& wanted) {
  Cause acceptable = wanted;
  // This one property stands for all assertions, exceptions and exits of the code under test.
  if (wanted.property != assertion_property) acceptable.code = found.code;
  if (wanted.diagnosis.kind == StallCause::Kind::none) acceptable.diagnosis = found.diagnosis;
  return found == acceptable;
}

bool is_meant_to_fail(const Scenario& scenario) {
  return (scenario.expect && scenario.expect->verdict == Verdict::violated) ||
         std::any_of(scenario.groups.begin(), scenario.groups.end(), [](const NodeGroup& group) {
           return !group.mutant().empty() && group.mutant() != "none";
         });
}

bool drops_or_copies_messages(const Fault& fault) {
  return fault.action.is<LinkLoss>() || fault.action.is<LinkDuplicate>() ||
         fault.action.is<LinkReplay>();
}

bool hits_messages_at_random(const Fault& fault) {
  if (const auto* delay = fault.action.get_if<LinkDelay>())
    return delay->add.min() != delay->add.max();
  if (const auto* loss = fault.action.get_if<LinkLoss>()) return loss->rate < Ratio{1, 1};
  return fault.action.is<LinkReorder>() || drops_or_copies_messages(fault);
}

bool looks_drawn(const Fault& fault, Time start_of_load) {
  return fault.optional || (fault.at <= start_of_load && hits_messages_at_random(fault));
}

std::string failure_id(const Cause& cause) {
  Fingerprint hash;
  fold(hash, cause.algorithms);
  fold(hash, cause.property);
  fold(hash, cause.code);
  fold(hash, cause.quote);
  hash.fold(static_cast<std::uint64_t>(cause.diagnosis.kind));
  for (const Obstacle each : cause.diagnosis.obstacles) hash.fold(static_cast<std::uint64_t>(each));
  for (const std::string_view each : cause.diagnosis.ended_faults) fold(hash, each);
  return to_hex(hash.value()).substr(0, 12);
}

std::string symptom_id(Cause cause) {
  if (is_missed_write(cause.code)) cause.code.clear();
  return failure_id(cause);
}

}  // namespace ballast
