#include "sim/run/run_check.h"

#include <utility>

#include "sim/base/text.h"
#include "sim/run/liveness/core.h"
#include "sim/run/usage.h"

namespace ballast {

void RunCheck::raise(std::string code, Sentence sentence, Time at, StallEvidence stall) {
  if (const std::string busy = overloaded_resource(run_.scenario, run_.world); !busy.empty())
    sentence += "; " + busy;
  report_.evidence.stall = std::move(stall);
  report_.violations.push_back(
      {std::string(property_), sentence, run_.world.last_event(), at, {}, {}, std::move(code)});
}

void RunCheck::doubt(ClaimState state, const Note& reason, bool optional) {
  // The faults that a profile draws are all optional.
  const auto is_written_damage = [](const FaultRecord& each) {
    return each.outside_model && !each.fault.optional;
  };
  if (state == ClaimState::exempt &&
      (run_.demands.stands_alone ||
       std::ranges::any_of(run_.injector.history(), is_written_damage)))
    state = ClaimState::undecided;
  if (!why_undecided_) why_undecided_ = reason;
  if (optional || state <= worst_doubt_) return;
  worst_doubt_ = state;
  report_.claims.push_back(
      {ClaimKind::check, std::string(property_), state, reason_of_check(property_, reason)});
}

bool RunCheck::run_until(Time end, RunExtension& extension) {
  RunExtension::Result result = extension.step(end);
  while (result == RunExtension::Result::executed) result = extension.step(end);
  if (result == RunExtension::Result::stopped) return false;
  extension.take_over().advance(end);
  return true;
}

Time RunCheck::heal_everything(RunExtension& extension) {
  World& world = extension.take_over();
  for (const NodeId node : heal_without_killing(world)) {
    // The end of the grace period bounds this wait.
    while (world.machine(node).is_stopping()) {
      if (extension.step(Time::max()) != RunExtension::Result::executed) return world.now();
    }
    world.restart(node);
  }
  return backlog_delivered_at(NodeSet::first(world.node_count()).nodes(), world);
}

std::optional<Note> RunCheck::why_not_healed() const {
  for (NodeId node{1}; node.value <= run_.world.node_count(); node = node.next()) {
    if (run_.world.refuses_to_start(node) && !run_.world.is_up(node))
      return Note("node_cannot_start",
                  formatted("{} has a damaged disk, so the healing could not start it", node));
  }
  return std::nullopt;
}

Note cut_short_at(Time end) { return {"cut_short", "the run was cut short at " + to_text(end)}; }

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
  all.insert(std::ranges::upper_bound(all, info.rank, {}, &RunCheckInfo::rank), info);
}

const RunCheckInfo* find_run_check(std::string_view name) {
  for (const RunCheckInfo& info : all_run_checks()) {
    if (info.name == name && !name.empty()) return &info;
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
