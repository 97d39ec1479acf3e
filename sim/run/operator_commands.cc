#include "sim/run/operator_commands.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// If several nodes get a command, most of them may only point to the leader.
int weight_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::ok:
      return 3;
    case Outcome::failed:
    case Outcome::overloaded:
      return 2;
    case Outcome::unknown:
      return 1;
    case Outcome::redirect:
      break;
  }
  return 0;
}

std::string default_reason(Outcome outcome) {
  if (outcome == Outcome::redirect) return "it is not the leader";
  return outcome == Outcome::overloaded ? "it is overloaded" : "it gave no reason";
}

CommandResult without_effect(std::string_view answerer) {
  return {CommandOutcome::no_effect,
          formatted("{} accepted it, but the group shows no effect", answerer)};
}

}  // namespace

bool OperatorCommands::is_wanted() const {
  return std::ranges::any_of(run_.scenario.faults, [&](const Fault& fault) {
    return fault.action.is<Administer>() && (!fault.optional || run_.is_recorded());
  });
}

void OperatorCommands::hear(const StatedFact& heard) {
  const std::size_t group = run_.observer.group_of(heard.node);
  CommittedMemberships& memberships = memberships_[group];
  if (const auto* committed = heard.fact->get_if<Committed>()) {
    memberships.on(*committed, heard);
  } else if (const auto* reconfigured = heard.fact->get_if<Reconfigured>()) {
    memberships.on(*reconfigured, heard);
  } else if (const auto* changed = heard.fact->get_if<VotersChanged>()) {
    memberships.on(*changed, heard);
  } else if (const auto* snapshot = heard.fact->get_if<SnapshotInstalled>()) {
    memberships.on(*snapshot, heard);
  } else if (const auto* answer = heard.fact->get_if<CommandAnswered>()) {
    const bool is_from_client = group == run_.scenario.groups.size();
    answers_.push_back({*answer, heard.at, is_from_client ? answer->sent_to : heard.node});
  }
}

void OperatorCommands::see(const Occurrence& crash, const World& /*world*/) {
  memberships_[run_.observer.group_of(crash.node)].crashed(crash.node, crash.at);
}

// Returns null if nobody has answered, or if only followers have, while another node was silent.
auto OperatorCommands::decisive_answer(const Fault& fault) const -> const StatedAnswer* {
  const Administer& order = fault.action.get<Administer>();
  const std::vector<NodeId> receivers = nodes_of(order.nodes);
  const StatedAnswer* best = nullptr;
  std::size_t count = 0;
  for (const StatedAnswer& each : answers_) {
    if (each.issued != fault.at || each.command != order.command || each.value != order.value() ||
        std::ranges::count(receivers, each.sent_to) == 0)
      continue;
    ++count;
    if (best == nullptr || weight_of(each.outcome) > weight_of(best->outcome)) best = &each;
  }
  return best != nullptr && best->outcome == Outcome::redirect && count < receivers.size() ? nullptr
                                                                                           : best;
}

// A command that asks for the present members has no later membership, and counts from its answer.
// As in the check command_takes_effect, that needs a confirming node without a newer membership.
std::optional<Time> OperatorCommands::time_of_change(const Fault& fault, std::size_t group,
                                                     const StatedAnswer* acceptance) const {
  const Administer& order = fault.action.get<Administer>();
  const std::uint64_t all = Memberships::set_of(run_.observer.voters()[group].members());
  const auto fulfils = [&](const Memberships::Stated& each) {
    // A joint membership is only half a change.
    return each.outgoing == 0 && each.fulfils(order.command, order.value(), all);
  };
  const std::optional<Time> accepted_at = time_of(acceptance);
  const CommittedMemberships& committed = memberships_[group];
  // The log of a real server shows only the voters.
  const bool is_black_box = run_.scenario.groups[group].traits().black_box.has_value();
  if (committed.all().empty() || (is_black_box && order.command == Administration::add_learner))
    return accepted_at;
  const bool was_ahead = acceptance != nullptr && committed.was_ahead(acceptance->by, fault.at);
  if (fulfils(committed.before(fault.at)) && !was_ahead) return accepted_at;
  const auto later = CommittedMemberships::since(fault.at, committed.all());
  const auto first = std::ranges::find_if(later, fulfils);
  if (first == later.end()) return std::nullopt;
  // Without an answer, a later command may be the cause. A real server may also change its members
  // by itself, as Consul does with a dead one.
  if (!accepted_at && (is_black_box || was_repeated_by(fault, first->at))) return std::nullopt;
  return first->at;
}

bool OperatorCommands::was_repeated_by(const Fault& fault, Time end) const {
  const Administer& order = fault.action.get<Administer>();
  return std::ranges::any_of(run_.injector.history(), [&](const FaultRecord& each) {
    if (!each.fired || !each.fault.action.is<Administer>()) return false;
    const Administer& other = each.fault.action.get<Administer>();
    return fault.at < each.fault.at && each.fault.at <= end && other.command == order.command &&
           other.value() == order.value();
  });
}

// A leader gives a transfer up after an election timeout (Ongaro 2014, 3.10). So a target that wins
// any later has won by chance.
std::optional<Time> OperatorCommands::time_of_transfer(const Fault& fault, std::size_t group,
                                                       Time accepted_at) const {
  const NodeId target{static_cast<std::uint32_t>(fault.action.get<Administer>().value())};
  const Time deadline =
      saturating_add(accepted_at, run_.scenario.groups[group].traits().inactivity_timeout);
  NodeId old_leader;
  for (const Tenure& each : run_.observer.leaders().tenures()) {
    if (each.group != group || each.is_renewal) continue;
    if (each.from <= fault.at) {
      old_leader = each.node;
    } else if (!target || target != old_leader) {
      const bool is_wanted = target ? each.node == target : each.node != old_leader;
      return is_wanted && each.from <= deadline ? std::optional(each.from) : std::nullopt;
    }
  }
  return target && target == old_leader ? std::optional(accepted_at) : std::nullopt;
}

std::optional<Time> OperatorCommands::time_of_effect(const Fault& fault,
                                                     const StatedAnswer* answer) const {
  const Administer& order = fault.action.get<Administer>();
  const std::size_t group =
      run_.observer.group_of(answer != nullptr ? answer->by : nodes_of(order.nodes).front());
  const StatedAnswer* acceptance =
      answer != nullptr && answer->outcome == Outcome::ok ? answer : nullptr;
  const std::optional<Time> accepted_at = time_of(acceptance);
  if (group == run_.scenario.groups.size()) return accepted_at;
  if (changes_members(order.command)) return time_of_change(fault, group, acceptance);
  if (order.command == Administration::transfer_leadership && accepted_at &&
      run_.observer.leaders().states_leader(group))
    return time_of_transfer(fault, group, *accepted_at);
  return accepted_at;
}

CommandResult OperatorCommands::result_of(const Fault& fault) const {
  const StatedAnswer* answer = decisive_answer(fault);
  const Outcome outcome = answer != nullptr ? answer->outcome : Outcome::unknown;
  const std::string answerer(answer != nullptr ? run_.world.name(answer->by) : "");
  const std::string reason = answer == nullptr || answer->reason == Blob()
                                 ? default_reason(outcome)
                                 : visible(answer->reason.bytes());
  if (outcome != Outcome::ok && outcome != Outcome::unknown)
    return {CommandOutcome::refused, formatted("{} refused it: {}", answerer, reason)};
  if (const std::optional<Time> at = time_of_effect(fault, answer))
    return {CommandOutcome::took_effect, {}, at};
  if (outcome == Outcome::ok) return without_effect(answerer);
  if (answer == nullptr)
    return {CommandOutcome::unknown, "it got no answer, and nothing shows that it was carried out"};
  return {CommandOutcome::unknown, formatted("{} left its outcome open: {}", answerer, reason)};
}

Note note_on_command(const Fault& fault, const CommandResult& result) {
  const Administer& order = fault.action.get<Administer>();
  const std::string subject =
      formatted("command {} of {}", command_words(order.command, order.value()).text(),
                to_brief_text(fault.at));
  Note note =
      result.took_effect_at
          ? Note("command_took_effect",
                 formatted("{} took effect at {}", subject, to_brief_text(*result.took_effect_at)))
          : Note("command_failed", formatted("{} did not take effect: {}", subject, result.reason));
  return note.with("command", name_of(order.command))
      .with("at", fault.at)
      .with("outcome", name_of(result.outcome));
}

void OperatorCommands::end_duration() {
  if (!is_wanted()) return;
  is_cut_short_ = run_.status.is_cut_short;
  const std::vector<FaultRecord>& history = run_.injector.history();
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (history[i].fired && history[i].fault.action.is<Administer>())
      results_[i] = result_of(history[i].fault);
  }
}

Claim OperatorCommands::claim_of(std::size_t entry) const {
  const Fault& fault = run_.scenario.faults[entry];
  Claim claim{ClaimKind::command,
              formatted("{} of faults.{}", name_of(fault.action.get<Administer>().command), entry),
              ClaimState::met};
  if (effective_entries_.contains(entry)) return claim;
  const std::vector<FaultRecord>& history = run_.injector.history();
  const auto first = std::ranges::find_if(
      results_, [&](const auto& each) { return history[each.first].schedule_index == entry; });
  if (first == results_.end()) {
    claim.why = Note("command_not_sent", formatted("the command {} was never sent", claim.name));
  } else {
    claim.why = note_on_command(history[first->first].fault, first->second);
    claim.why->message =
        formatted("the {}; if that is intended, add \"optional\": true", claim.why->message);
  }
  // Random faults may keep a command from being sent or accepted. An accepted one is owed.
  const bool is_owed =
      run_.demands.stands_alone || is_cut_short_ ||
      (first != results_.end() && first->second.outcome == CommandOutcome::no_effect);
  // A fault that never fires has a reason of its own; see work.cc.
  const bool has_other_reason =
      !run_.observer.violations().empty() || (first == results_.end() && !is_cut_short_);
  claim.state = has_other_reason ? ClaimState::idle
                : is_owed        ? ClaimState::undecided
                                 : ClaimState::starved;
  return claim;
}

// The check knows more at the end of the run than at the end of the duration, and its word counts.
Report OperatorCommands::end_run() {
  for (auto& [index, result] : results_) {
    if (!result.took_effect_at) continue;
    const FaultRecord& firing = run_.injector.history()[index];
    const StatedAnswer* answer = decisive_answer(firing.fault);
    for (const CommandJudge* check : run_.observer.checks().all_of<CommandJudge>()) {
      if (answer != nullptr && check->lacks_effect(*answer))
        result = without_effect(run_.world.name(answer->by));
    }
    if (result.took_effect_at) effective_entries_.insert(firing.schedule_index);
  }
  Report report;
  for (std::size_t entry = 0; entry < run_.scenario.faults.size(); ++entry) {
    const Fault& fault = run_.scenario.faults[entry];
    if (fault.action.is<Administer>() && !fault.optional) report.claims.push_back(claim_of(entry));
  }
  return report;
}

void OperatorCommands::annotate(std::vector<FaultRecord>& faults) const {
  for (const auto& [index, result] : results_) {
    faults[index].command = result;
    if (!result.took_effect_at && effective_entries_.contains(faults[index].schedule_index))
      faults[index].fault.optional = true;
  }
}

}  // namespace ballast
