#include "sim/run/run_check.h"

#include <utility>

#include "sim/base/text.h"
#include "sim/run/liveness/excuses.h"

namespace ballast {

bool RunCheck::is_excused(const MissedDeadline& missed, bool optional) {
  const std::optional<Excuse> excuse = find_excuse(missed);
  if (!excuse) return false;
  if (excuse->scope == Excuse::Scope::sweep) {
    cannot_judge(excuse->why);
  } else {
    undecided(excuse->why, optional && excuse->scope == Excuse::Scope::run_unless_optional);
  }
  return true;
}

void RunCheck::raise(std::string code, Sentence sentence, Time at, StallEvidence stall) {
  if (const std::string busy = overloaded_resource(run_.scenario, run_.world); !busy.empty())
    sentence += "; " + busy;
  report_.evidence.stall = std::move(stall);
  report_.violations.push_back(
      {std::string(property_), sentence, run_.world.last_event(), at, {}, {}, std::move(code)});
}

void RunCheck::cannot_judge(const Note& reason) {
  report_.reasons.push_back(reason_of_check(property_, reason));
}

void RunCheck::undecided(const Note& reason, bool optional) {
  if (why_undecided_) return;
  why_undecided_ = reason;
  if (!optional) report_.mark_too_little_work(reason_of_check(property_, reason));
}

Note RunCheck::cut_short_at() const {
  return {"cut_short", "the run was cut short at " + to_text(run_.world.now())};
}

void RunCheck::tally(std::uint64_t decided) {
  report_.checks.push_back({std::string(property_), decided, why_undecided_});
}

namespace {

std::vector<RunCheckInfo>& all_run_checks() {
  static std::vector<RunCheckInfo> all;
  return all;
}

}  // namespace

RegisterRunCheck::RegisterRunCheck(const RunCheckInfo& info) {
  std::vector<RunCheckInfo>& all = all_run_checks();
  const auto is_later = [&](const RunCheckInfo& other) { return other.rank > info.rank; };
  all.insert(std::find_if(all.begin(), all.end(), is_later), info);
}

const RunCheckInfo* find_run_check(std::string_view name) {
  for (const RunCheckInfo& info : all_run_checks()) {
    if (info.name == name) return &info;
  }
  return nullptr;
}

std::vector<std::unique_ptr<RunCheck>> make_run_checks(const RunView& run) {
  std::vector<std::unique_ptr<RunCheck>> all;
  for (const RunCheckInfo& info : all_run_checks()) {
    if (info.make == nullptr) continue;
    if (auto check = info.make(run)) all.push_back(std::move(check));
  }
  return all;
}

}  // namespace ballast
