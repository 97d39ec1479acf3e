#include "sim/output/story/fault_selection.h"

#include <algorithm>

#include "sim/fault/act.h"

namespace ballast {
namespace {

// Returns the sending of the message that the scenario means, or null if the log lacks it.
const TraceRecord* find_scripted_message(const MessageSpec& fate, const EventLog& log, Time until) {
  // The messages are counted from the start of the run.
  if (log.all().front().number > 0) return nullptr;
  std::uint64_t count = 0;
  for (const TraceRecord& entry : log.all()) {
    if (entry.at > until) break;
    if (entry.what == OccurrenceKind::sent && entry.name == fate.message &&
        entry.node == fate.from.parts.front().node && entry.peer == fate.to.parts.front().node &&
        ++count == fate.nth)
      return &entry;
  }
  return nullptr;
}

// Returns null if the node was still down at `until`.
const TraceRecord* restart_after(const TraceRecord& crash, const EventLog& log, Time until) {
  for (std::uint64_t i = crash.number; i <= log.all().back().number && log[i].at <= until; ++i) {
    if (log[i].what == OccurrenceKind::booted && log[i].node == crash.node) return &log[i];
  }
  return nullptr;
}

// Whether the statement about some crash already tells this fault.
bool is_told_as_crash(const Fault& fault, const std::vector<Statement>& crashes) {
  const auto* crash = fault.action.get_if<Crash>();
  return crash != nullptr && std::ranges::any_of(crashes, [&](const Statement& each) {
           return each.record->at == fault.at &&
                  std::ranges::count(crash->nodes.parts, each.record->node, &Selector::Part::node) >
                      0;
         });
}

// A node's messages to itself use no link. An episode may still draw a delay for them, because it
// does not know in advance which node will be its victim.
bool delays_no_link(const Fault& fault) {
  const auto* delay = fault.action.get_if<LinkDelay>();
  return delay != nullptr && delay->from && delay->from == delay->to &&
         nodes_of(*delay->from).size() == 1;
}

Time end_of(const Fault& fault) {
  if (fault.lasts) return saturating_add(fault.at, *fault.lasts);
  return has_duration(fault.action) ? Time::max() : fault.at;
}

Statement injection_statement(const Fault& fault, const EventLog& log, Time until) {
  Statement::Injected injected{&fault};
  const auto* pause = fault.action.get_if<Pause>();
  if (pause == nullptr) return {nullptr, injected};
  for (const TraceRecord& entry : log.all()) {
    if (injected.crashed_node || entry.at > until || entry.at >= end_of(fault)) break;
    if (entry.what != OccurrenceKind::crashed ||
        std::ranges::count(pause->nodes.parts, entry.node, &Selector::Part::node) == 0)
      continue;
    if (restart_after(entry, log, fault.at) == nullptr) injected.crashed_node = entry.node;
  }
  return {nullptr, injected};
}

// Crashes are left out, because the story tells those of the nodes involved in any case.
std::vector<Statement> select_last_faults(const std::vector<const Fault*>& injected,
                                          const EventLog& log, Time since, Time until) {
  std::vector<const Fault*> told;
  for (const Fault* fault : injected) {
    if (end_of(*fault) >= since && !fault->action.is<Crash>() && !delays_no_link(*fault))
      told.push_back(fault);
  }
  if (told.size() > max_told_of_many_faults)
    told.erase(told.begin(), told.end() - max_told_of_many_faults);
  std::vector<Statement> statements{
      {nullptr, Statement::UntoldFaults{injected.front(), injected.size()}}};
  for (const Fault* fault : told) statements.push_back(injection_statement(*fault, log, until));
  return statements;
}

}  // namespace

Statement crash_statement(const TraceRecord& crash, const EventLog& log, Time until) {
  return {&crash, Statement::Crashed{restart_after(crash, log, until)}};
}

std::vector<Statement> select_faults(const Scenario& scenario, const EventLog& log,
                                     const RunOutcome& outcome, Time conflict_start, Time until) {
  std::vector<const Fault*> injected;
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired && each.fault.at <= until) injected.push_back(&each.fault);
  }
  if (injected.size() > max_told_faults)
    return select_last_faults(injected, log, conflict_start, until);
  std::erase_if(injected, [](const Fault* fault) { return delays_no_link(*fault); });

  // One fault may crash many nodes, or one node many times. It then speaks for the later crashes.
  std::vector<Statement> crashes;
  for (const TraceRecord& entry : log.all()) {
    if (entry.at > until || crashes.size() == max_told_faults) break;
    if (entry.what == OccurrenceKind::crashed)
      crashes.push_back(crash_statement(entry, log, until));
  }
  std::vector<Statement> statements;
  for (const Fault* fault : injected) {
    if (crashes.size() == max_told_faults || !is_told_as_crash(*fault, crashes))
      statements.push_back(injection_statement(*fault, log, until));
  }
  std::ranges::move(crashes, std::back_inserter(statements));
  if (scenario.network.messages.size() > max_told_faults) return statements;
  for (const MessageSpec& fate : scenario.network.messages) {
    if (const TraceRecord* sending = find_scripted_message(fate, log, until))
      statements.push_back({sending, Statement::ScriptedMessage{&fate}});
  }
  return statements;
}

}  // namespace ballast
