#include "sim/output/story/step_wording.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/output/story/fault_wording.h"
#include "sim/output/text/json_text.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// One step may answer a whole batch of requests, or greet a large cluster.
constexpr std::size_t max_listed_effects = 6;

// Cuts a long line of a server's log, between two words if it can.
std::string shortened_quote(const std::string& log_line) {
  constexpr std::size_t max_quote_bytes = 200;
  if (log_line.size() <= max_quote_bytes) return log_line;
  const std::size_t end = std::min(log_line.rfind(' ', max_quote_bytes), max_quote_bytes);
  return utf8(log_line.substr(0, end)) + " ...";
}

// Returns "a", "a and b", "a, b and c", or with more than `most` parts "a, b and 3 more".
std::string with_and(std::vector<std::string> parts, std::size_t most = max_listed_effects) {
  if (parts.size() < 2 || parts.size() > most) return first_few(parts, most);
  const std::string last = std::move(parts.back());
  parts.pop_back();
  return joined(parts) + " and " + last;
}

std::string with_all_options(const Fault& fault, const Scenario& scenario) {
  return joined({formatted("fault: {}", name_of(fault.action)),
                 options_text(fault.action, scenario),
                 fault.lasts ? "for " + rounded(*fault.lasts) : ""});
}

// The files that the server looked for afterwards come first, and last those that it had removed
// itself, such as scratch files. A server that never syncs can lose hundreds, so only the trace
// names them all.
std::string files_text(FileLoss loss) {
  constexpr std::size_t max_changes_per_file = 4, max_files = 8;
  std::ranges::stable_sort(loss.files, {}, [](const FileLoss::File& file) {
    return std::pair(!file.was_looked_for, file.was_removed);
  });
  std::vector<std::string> parts;
  const std::size_t named = std::min(loss.files.size(), max_files);
  for (const FileLoss::File& file : std::span(loss.files).first(named)) {
    parts.push_back(first_few(file.changes, max_changes_per_file) +
                    (file.was_looked_for ? " (the server looked for it afterwards)" : ""));
  }
  if (named < loss.files.size())
    parts.push_back("changes of " + counted(loss.files.size() - named, "more file"));
  parts.push_back(loss.remark);
  return joined(parts, "; ");
}

}  // namespace

StatementWriter::StatementWriter(const Scenario& scenario, const EventLog& log,
                                 const RunOutcome& outcome)
    : scenario_(scenario),
      names_(scenario),
      log_(log),
      outcome_(outcome),
      short_time_(quick_succession(scenario)) {}

StatementText StatementWriter::text_of(const Statement& statement, Verbosity verbosity) const {
  StatementText text = text_of_kind(statement, verbosity);
  if (statement.repeats > 0)
    text.clause += " (and " + with_commas(statement.repeats) + " more like it)";
  return text;
}

StatementText StatementWriter::text_of_kind(const Statement& statement, Verbosity verbosity) const {
  const TraceRecord* record = statement.record;
  switch (statement.kind) {
    case StatementKind::fault:
      return {verbosity == Verbosity::complete ? with_all_options(*statement.fault, scenario_)
                                               : fault(statement)};
    case StatementKind::liveness_began: {
      const std::vector<NodeId>& others = outcome_.healing.unhealed_servers;
      return {"The check of liveness began" +
              (others.empty() ? "" : names_.brief({", and healed all servers but {}", others}))};
    }
    case StatementKind::scripted_message:
      return {scripted_message(statement)};
    case StatementKind::crashed:
      return {crash(*record)};
    case StatementKind::damaged:
      if (record->what == OccurrenceKind::refused)
        return {"found its journal unreadable, and did not start"};
      return {formatted("had its disk damaged ({})", lost_files(*record))};
    case StatementKind::restarted:
    case StatementKind::step:
      return step(statement, verbosity);
    case StatementKind::logged:
      return {"logged: " +
              (verbosity == Verbosity::complete ? record->name : shortened_quote(record->name))};
    case StatementKind::answered: {
      const std::string state = state_text(record->state, names_);
      return {answer(statement) + occasion(statement, verbosity),
              state.empty() || !statement.is_witness ? "" : "Its state: " + state + "."};
    }
    case StatementKind::happened:
      return {action(*record) + occasion(statement, verbosity)};
    case StatementKind::invoked:
    case StatementKind::returned:
      break;
  }
  return {action(*record)};
}

std::string StatementWriter::action(const TraceRecord& record) const {
  if (!record.fact) return "failed the assertion \"" + record.name + "\"";
  if (!scenario_.has_template()) return names_.words(*record.fact);
  if (const auto* start = record.fact->get_if<Invoked>())
    return formatted("started {} as command {}", name_of(start->operation), start->value);
  if (const auto* end = record.fact->get_if<Returned>()) {
    return end->outcome == Completion::info
               ? formatted("saw command {} get killed", end->request.sequence)
               : formatted("saw command {} exit with status {}", end->request.sequence, end->value);
  }
  return names_.words(*record.fact);
}

// --- Faults --------------------------------------------------------------------------------------

std::string StatementWriter::fault(const Statement& statement) const {
  std::optional<Time> liveness_start = outcome_.healing.at;
  if (scenario_.check.heals(Heal::all) && outcome_.ended > Time{} + scenario_.length())
    liveness_start = Time{} + scenario_.length();
  return statement.crashed_node
             ? spoiled_pause_sentence(*statement.fault, statement.crashed_node, names_)
             : fault_sentence(*statement.fault, scenario_, liveness_start);
}

std::string StatementWriter::scripted_message(const Statement& statement) const {
  const MessageSpec& fate = *statement.fate;
  const TraceRecord& sending = *statement.record;
  const std::string what =
      fate.lost ? "was lost"
                : joined({fate.delay ? "took " + rounded(*fate.delay) : "",
                          fate.copy ? "arrived again after " + rounded(*fate.copy) : ""},
                         " and ");
  return formatted("sent {} to {}, which {}", message_text(sending.name, sending.json, names_),
                   names_.label(sending.peer), what);
}

std::string StatementWriter::crash(const TraceRecord& crash) const {
  const char* how = crash.is_exit   ? "exited"
                    : crash.is_kill ? "was killed"
                                    : "crashed (power loss)";
  if (!crash.name.empty()) return formatted("{} and {}", how, lost_files(crash));
  if (crash.records == 0)
    return crash.is_exit || crash.is_kill ? how : formatted("{} and lost nothing unsynced", how);
  return joined({formatted("{} and lost {} that {} not durable yet", how,
                           counted(crash.records, "record"), crash.records == 1 ? "was" : "were"),
                 records_text(crash.json, names_, Detail::full)},
                ": ");
}

// Two crashes of a node may have the same sentence. The log may have forgotten the first ones, so
// they are matched with their losses from the end.
std::string StatementWriter::lost_files(const TraceRecord& record) const {
  const std::vector<FileLoss>& losses = outcome_.programs.file_losses;
  std::uint64_t later = 0;
  for (auto each = log_.all().rbegin(); &*each != &record; ++each)
    later += each->node == record.node && each->name == record.name;
  for (auto loss = losses.rbegin(); loss != losses.rend(); ++loss) {
    if (loss->node == record.node && record.name == power_loss_undid + loss->sentence &&
        later-- == 0 && !loss->files.empty())
      return power_loss_undid + files_text(*loss);
  }
  return record.name;
}

// --- Requests and steps --------------------------------------------------------------------------

std::string StatementWriter::answer(const Statement& statement) const {
  const Returned& result = *statement.result;
  const Invoked* begun = statement.invocation;
  if (begun == nullptr || begun->operation == Operation::work || is_custom(begun->operation))
    return names_.brief({"answered {}", result.request});
  // The result of reading a list is in the headline, which shows it as a list.
  const std::optional<Linearizable>& check = scenario_.check.linearizable;
  const bool shows_result = begun->operation != Operation::write &&
                            begun->operation != Operation::enqueue &&
                            !(check && check->model == ModelOption::list);
  const std::string outcome = begun->operation == Operation::cas
                                  ? (result.value == 0 ? " with a refusal" : " with success")
                              : shows_result ? formatted(" with {}", result.value)
                                             : "";
  return formatted("answered {}'s {}{} of key {}{}", names_.label(result.request.client),
                   name_of(begun->operation),
                   begun->value == 0 ? "" : " " + std::to_string(begun->value), begun->key,
                   outcome);
}

// A restart tells the whole state. If it also tells changes, that state becomes the detail.
StatementText StatementWriter::step(const Statement& step, Verbosity verbosity) const {
  if (step.kind == StatementKind::restarted && !step.shows_state) return {"started again"};
  auto [changed, detail] = changes(step, verbosity);
  std::vector<std::string> actions{trigger(*step.record, verbosity)};
  if (step.kind == StatementKind::restarted && verbosity != Verbosity::complete &&
      !changed.empty()) {
    actions = {"started again"};
    if (const std::string state = state_text(step.record->json, names_); !state.empty())
      detail = joined({detail, "Its state: " + state + "."}, " ");
  }
  if (!step.ticks.empty()) actions.front() += " " + with_commas(step.ticks.size() + 1) + " times";
  for (const TraceRecord* effect : step.effects) {
    if (effect->fact) actions.push_back(action(*effect));
  }
  // Any of the facts may be the one that the violation names.
  const std::size_t most = step.is_witness || step.is_named ? actions.size() : max_listed_effects;
  const std::string effects = joined({changed, messages(step, verbosity)}, "; ");
  StatementText text{joined({with_and(actions, most), effects}, ": "), detail};
  const std::vector<EventId>& arrivals = outcome_.evidence.duplicate_arrivals;
  if (!arrivals.empty() && step.event == arrivals.back())
    text.clause += ". This was its second delivery. " + outcome_.evidence.why_repeated;
  return text;
}

std::string StatementWriter::trigger(const TraceRecord& start, Verbosity verbosity) const {
  if (start.what == OccurrenceKind::booted) {
    const char* verb = start.incarnation > Incarnation{1} ? "started again" : "started";
    return joined({verb, names_.is_client(start.node) ? "" : state_text(start.json, names_)},
                  " with ");
  }
  if (start.what == OccurrenceKind::imposed) return "received SIGTERM";
  if (start.what == OccurrenceKind::fired)
    return start.name == sleep_timer ? "woke from a sleep"
                                     : "handled the timer " + in_quotes(start.name);
  if (start.name == synced_message) return "returned from fsync";
  const std::string message =
      (verbosity == Verbosity::terse || verbosity == Verbosity::bare) && !start.request
          ? start.name
          : message_text(start.name, start.json, names_,
                         verbosity == Verbosity::complete ? Detail::full : Detail::brief);
  const TraceRecord* sending = log_.sending(start.message);
  const bool is_late = sending != nullptr && start.at - sending->at > short_time_;
  const bool names_sender = start.name == Request::name && names_.is_client(start.peer);
  return joined({"received " + message, names_sender ? "" : "from " + names_.label(start.peer),
                 is_late ? "(sent at " + to_brief_text(sending->at) + ")" : ""},
                " ");
}

std::string StatementWriter::occasion(const Statement& statement, Verbosity verbosity) const {
  const TraceRecord* start = statement.trigger;
  if (start == nullptr) return {};
  const bool is_retry = statement.kind == StatementKind::answered && start->name == Request::name &&
                        start->request == statement.result->request;
  return ", when it " + (is_retry ? "received that request again" : trigger(*start, verbosity));
}

// For a restart, the state is compared with the last one before the crash.
StatementText StatementWriter::changes(const Statement& step, Verbosity verbosity) const {
  const TraceRecord& start = *step.record;
  if (verbosity == Verbosity::outline || names_.is_client(start.node)) return {};
  const TraceRecord& last = step.ticks.empty() ? start : *step.ticks.back();
  const std::string changed = state_change(start.state, last.state_after, names_);
  const bool is_bare = verbosity == Verbosity::bare && !changed.empty();
  std::string written, detail;
  for (const TraceRecord* write : step.effects) {
    if (write->what != OccurrenceKind::persisted) continue;
    const std::string verb = write->replaces_journal ? "replaced the journal by " : "wrote ";
    written = verb + records_text(write->json, names_, Detail::full);
    if (!is_bare) continue;
    detail = "It " + written + ".";
    written = verb + joined(record_types(write->json));
  }
  const auto is_vote = [](const TraceRecord* each) {
    return each->fact && each->fact->kind().is_vote;
  };
  if (written.empty() && std::ranges::any_of(step.effects, is_vote)) written = "wrote nothing";
  return {joined({changed, written}, "; "), detail};
}

// Unless all messages are wanted, this tells those that were lost at random, and those that were
// long under way at the violation. Of a series of ticks, it tells only those of the first.
std::string StatementWriter::messages(const Statement& step, Verbosity verbosity) const {
  std::vector<std::string> parts;
  const TraceRecord* previous = nullptr;
  for (const TraceRecord* sent : step.effects) {
    if (sent->what != OccurrenceKind::sent || sent->name == synced_message) continue;
    const auto drop = std::ranges::find_if(step.effects, [&](const TraceRecord* each) {
      return each->what == OccurrenceKind::dropped && each->message == sent->message;
    });
    const bool is_dropped = drop != step.effects.end();
    const bool is_overdue = std::ranges::count(step.in_flight, sent) > 0 &&
                            outcome_.violations.front().at - sent->at > short_time_;
    if (verbosity != Verbosity::complete && !is_overdue && !(is_dropped && is_random_loss(**drop)))
      continue;
    const std::string fate = is_dropped   ? formatted(" (dropped: {})", (*drop)->reason)
                             : is_overdue ? " (not received before the violation)"
                                          : "";
    const bool is_copy =
        previous != nullptr && previous->name == sent->name && previous->json == sent->json;
    const std::string message = verbosity == Verbosity::complete
                                    ? message_text(sent->name, sent->json, names_)
                                    : sent->name;
    parts.push_back(
        formatted("{}to {}{}", is_copy ? "" : message + " ", names_.label(sent->peer), fate));
    previous = sent;
  }
  if (parts.empty()) return {};
  return (step.ticks.empty() ? "sent " : "the first time, sent ") + with_and(parts);
}

}  // namespace ballast
