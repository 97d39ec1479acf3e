#include "sim/run/run_check.h"

#include <utility>

#include "sim/base/text.h"

namespace ballast {

void RunCheck::raise(const Sentence& sentence, Time at, StallEvidence stall) {
  Violations& violations = run_.observer.violations();
  if (violations.empty()) run_.outcome.stall = std::move(stall);
  violations.raise({std::string(property_), sentence, run_.world.last_event(), at, {}, {}});
}

void RunCheck::cannot_judge(const std::string& reason) {
  run_.outcome.reasons.push_back(std::string(property_) + ": " + reason);
}

void RunCheck::undecided(const std::string& reason, bool optional) {
  if (!why_undecided_.empty()) return;
  why_undecided_ = reason;
  if (!optional) run_.outcome.lack(std::string(property_) + ": " + reason);
}

std::string RunCheck::cut_short_at() const {
  return "the run was cut short at " + to_text(run_.world.now());
}

void RunCheck::tally(std::uint64_t decided) {
  run_.outcome.checks.push_back({std::string(property_), decided, why_undecided_});
}

std::vector<std::unique_ptr<RunCheck>> make_run_checks(const RunContext& run) {
  const CheckSpec& wanted = run.scenario.check;
  std::vector<std::unique_ptr<RunCheck>> all;
  if (wanted.linearizable) all.push_back(make_linearizable_check(run));
  if (wanted.progress) all.push_back(make_progress_check(run));
  if (wanted.liveness) all.push_back(make_liveness_check(run));
  if (wanted.availability) all.push_back(make_availability_check(run));
  if (wanted.stable_leader) all.push_back(make_stable_leader_check(run));
  if (wanted.recovery) all.push_back(make_recovery_check(run));
  // This check comes last, because it stops the clients.
  if (auto check = make_maelstrom_check(run)) all.push_back(std::move(check));
  return all;
}

}  // namespace ballast
