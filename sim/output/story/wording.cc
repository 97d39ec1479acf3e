#include "sim/output/story/wording.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/check/checks.h"
#include "sim/output/story/outages.h"
#include "sim/output/story/stall_wording.h"
#include "sim/output/text/json_text.h"
#include "sim/run/run_check.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// These limits trade detail for lines that stay readable. A final state has a line to itself, so it
// may be longer than a state within a sentence.
constexpr std::size_t max_state_bytes = 220;
constexpr std::size_t max_final_state_bytes = 600;
constexpr std::size_t max_quote_bytes = 110;
// The list of what a crash did to files ends with the item that reaches this length.
constexpr std::size_t file_changes_cutoff_bytes = 400;
constexpr std::size_t real_server_file_changes_cutoff_bytes = 100;
// A stall involves every server, however large the cluster is.
constexpr std::size_t max_final_states = 9;
// One step may answer a whole batch of requests, and its effects share one row.
constexpr std::size_t max_effects_of_step = 5;

struct PropertyText {
  std::string_view summary;
  std::string_view source;
};

PropertyText property_text(std::string_view name) {
  if (const CheckInfo* info = find_check(name)) return {info->summary, info->source};
  if (const RunCheckInfo* info = find_run_check(name)) return {info->summary, ""};
  return {"The algorithm's own assertions hold.", "ensure() in its code"};
}

// Cuts a long line, between two words if it can.
std::string shortened_quote(const std::string& log_line) {
  if (log_line.size() <= max_quote_bytes) return log_line;
  const std::size_t end = std::min(log_line.rfind(' ', max_quote_bytes), max_quote_bytes);
  return utf8(log_line.substr(0, end)) + " ...";
}

// Says what began a step: "on receiving Vote (term 2) from n3".
std::string trigger_text(const TraceRecord& start, const Names& names) {
  if (start.what == OccurrenceKind::booted) return "when it started";
  if (start.name == synced_message) return "on returning from fsync";
  if (start.what == OccurrenceKind::received)
    return formatted("on receiving {} from {}", message_text(start.name, start.json, names),
                     names.of(start.peer));
  return start.name == sleep_timer ? "when it woke from a sleep"
                                   : formatted("when its timer \"{}\" fired", start.name);
}

// Says what a step did: "; term 1 -> 2; wrote Vote (term 2); sent Vote (granted true) back".
std::string effects_text(const TraceRecord& start, const EventLog& log, const Names& names) {
  std::vector<std::string> parts{state_change(start.state, start.state_after, names).text};
  if (const TraceRecord* records = log.written_by(start.event))
    parts.push_back("wrote " + records_text(records->json, names, Detail::full));
  // A reply shows how the node has taken the message. Other messages have rows of their own.
  for (std::uint64_t i = start.number; i <= log.all().back().number; ++i) {
    const TraceRecord& each = log[i];
    if (each.what != OccurrenceKind::sent || each.cause != start.event) continue;
    if (each.peer == each.node || (each.peer != start.peer && !names.is_client(each.peer)))
      continue;
    parts.push_back("sent " + message_text(each.name, each.json, names) +
                    (each.request ? "" : " back"));
    if (parts.size() >= max_effects_of_step) break;
  }
  const std::string text = joined(parts, "; ");
  return text.empty() ? text : "; " + text;
}

class StoryWriter {
 public:
  StoryWriter(const StorySelection& selection, const Scenario& scenario, const EventLog& log,
              const RunOutcome& outcome)
      : selection_(selection),
        scenario_(scenario),
        names_(scenario),
        log_(log),
        outcome_(outcome) {}

  Story write() const {
    const Violation& violation = outcome_.violations.front();
    const PropertyText property = property_text(violation.property);
    Story story;
    story.property = violation.property;
    story.summary = property.summary;
    story.source = property.source;
    story.sentence = names_.brief(violation.sentence);
    story.explanation = outcome_.explanation;
    story.at = violation.at;
    story.event = selection_.event;
    story.disputed_entry = selection_.disputed_entry;
    story.quote_count = selection_.quote_count;
    story.rows_left_out = selection_.rows_left_out;
    for (const Violation* earlier : selection_.earlier_violations) {
      story.earlier_violations.push_back(line_of(*earlier));
    }
    if (selection_.stall) {
      story.causes = describe_stall(*outcome_.stall, *selection_.stall,
                                    describe_active_faults(log_.faults(), violation.at), names_);
    }
    for (const Statement& cause : selection_.causes) story.causes.push_back(line_of(cause));
    for (const Statement& crash : selection_.crashes) story.crashes.push_back(line_of(crash));
    story.final_states = final_states();
    story.rows = timeline();
    return story;
  }

 private:
  StoryLine line_of(const Violation& earlier) const {
    return {.text = earlier.property + " at " + to_brief_text(earlier.at) + ": " +
                    names_.brief(earlier.sentence),
            .at = earlier.at,
            .event = earlier.event,
            .property = earlier.property,
            .summary = std::string(property_text(earlier.property).summary)};
  }

  StoryLine line_of(const Statement& statement) const {
    const TraceRecord& record = *statement.record;
    const auto to_sentence = [&](const auto& content) { return sentence(record, content); };
    return {std::visit(to_sentence, statement.content), record.at, record.event};
  }

  // A chain reads: "n4 was elected leader of term 7 at 1.203 s, on receiving VoteReply (...) from
  // n3, which n3 had sent at 1.199 s on receiving RequestVote (...) from n4, which ..."
  std::string sentence(const TraceRecord& witness, const Statement::CausalChain& chain) const {
    std::string text =
        formatted("{} {} at {} (event {})", names_.of(witness.node), action_text(witness),
                  to_brief_text(witness.at), with_commas(witness.event.value));
    if (!chain.hops.empty() && chain.hops.front().trigger->what == OccurrenceKind::received)
      text += ",";
    for (const auto& [trigger, sending] : chain.hops) {
      text += " " + trigger_text(*trigger, names_);
      if (sending == nullptr) break;
      text += formatted(", which {} had {} at {}", names_.of(trigger->peer),
                        trigger->name == synced_message ? "called" : "sent",
                        to_brief_text(sending->at));
    }
    return text + ".";
  }

  std::string sentence(const TraceRecord& arrival,
                       const Statement::DeliveredTwice& delivered) const {
    return names_.brief(
        {"{} received {} from {} at {}{}.", arrival.node, *arrival.request, arrival.peer,
         arrival.at, delivered.is_first ? "" : ", its second delivery. " + outcome_.why_repeated});
  }

  std::string sentence(const TraceRecord& answer, const Statement::Answered& answered) const {
    return formatted("{} answered {} at {}{}.", names_.of(answer.node),
                     request_text(answered.request), to_brief_text(answer.at),
                     state_clause(", with ", answer.state));
  }

  std::string sentence(const TraceRecord& election, const Statement::LeaderAtAnswer& leader) const {
    if (leader.gave_the_answer) {
      return formatted("{} was the leader then, elected in term {} at {}.",
                       names_.of(election.node), leader.term, to_brief_text(election.at));
    }
    const std::string state =
        leader.last_state == nullptr ? "" : state_clause(", with ", leader.last_state->state);
    return formatted("The leader then was {}, elected in term {} at {}{}.",
                     names_.of(election.node), leader.term, to_brief_text(election.at), state);
  }

  std::string sentence(const TraceRecord& line, Statement::Logged) const {
    return formatted("{} logged at {}: {}", names_.of(line.node), to_brief_text(line.at),
                     shortened_quote(line.name));
  }

  std::string sentence(const TraceRecord& crash, Statement::Crashed) const {
    return formatted("{} {} at {} and {}.", names_.of(crash.node), main_clause(crash),
                     to_brief_text(crash.at), loss_text(crash));
  }

  std::string sentence(const TraceRecord& boot, const Statement::Restarted& restarted) const {
    std::string state = state_text(boot.json, names_, max_state_bytes);
    const TraceRecord* before = restarted.state_before_crash;
    if (before != nullptr && !state.empty() && before->state != boot.json)
      state += "; the restart changed " + state_change(before->state, boot.json, names_).text;
    return formatted("{} started again at {}{}{}.", names_.of(boot.node), to_brief_text(boot.at),
                     state.empty() ? "" : " with ", state);
  }

  std::string sentence(const TraceRecord& crash, Statement::UpdateNotDurable) const {
    return names_.brief({"{} crashed at {}, before its record of {} was durable.", crash.node,
                         crash.at, update_text()});
  }

  std::string sentence(const TraceRecord& ack, const Statement::UpdateAcknowledged& update) const {
    return names_.brief(
        {"{} acknowledged {} at {} {}{}. By then it had reached {}{}, and {} had a record of it.",
         ack.node, update_text(), ack.at, trigger_text(*update.trigger, names_),
         state_clause(", with ", ack.state), update.reached.size() == 1 ? "only " : "",
         update.reached,
         update.written_by.empty() ? Sentence("nobody") : Sentence("{}", update.written_by)});
  }

  std::string sentence(const TraceRecord& arrival, Statement::UpdateIgnored) const {
    return names_.brief({"{} received {} from {} at {}, but wrote no record of it.", arrival.node,
                         update_text(), arrival.peer, arrival.at});
  }

  std::string sentence(const TraceRecord& answer, Statement::UpdateNeverSent) const {
    return names_.brief(
        {"No server had sent {} to {} when it answered.", update_text(), answer.node});
  }

  std::string sentence(const TraceRecord& sent, const Statement::UpdateUndelivered& update) const {
    const NodeId reader = sent.peer;
    return names_.brief(
        {"{} sent {} to {} at {} in {}, which {}.", sent.node, update_text(), reader, sent.at,
         sent.name,
         update.drop != nullptr
             ? Sentence("was dropped ({}); {} never got it", update.drop->reason, reader)
             : Sentence("was still on its way when {} answered", reader)});
  }

  std::string sentence(const TraceRecord& arrival, const Statement::UpdateReceived& update) const {
    Sentence text("{} got {} at {} {}", update.reader, update_text(), arrival.at,
                  trigger_text(arrival, names_));
    text += update.write == nullptr
                ? std::string(", and never wrote it to disk.")
                : ", and at " + to_brief_text(update.write->at) + " wrote " +
                      records_text(update.write->json, names_, Detail::full) + ".";
    if (const TraceRecord* last = update.gone_after) {
      const char* ending = last->is_exit ? "its exit at " : "its crash at ";
      text += Sentence(" Nothing that {} sent or wrote after {}{} holds it.", update.reader,
                       last->what == OccurrenceKind::crashed ? ending : "", last->at);
    }
    return names_.brief(text);
  }

  std::string sentence(const TraceRecord& arrival,
                       const Statement::LastPeerMessage& contact) const {
    const std::string change = state_change(arrival.state, arrival.state_after, names_).text;
    return names_.brief(
        {"{} acted at {} {}{}. {} had sent that at {} {}, {} {}.", arrival.node, arrival.at,
         trigger_text(arrival, names_), change.empty() ? "" : ": " + change, contact.sending->node,
         contact.sending->at, trigger_text(*contact.sender_trigger, names_),
         contact.sender_had_update ? "after it got" : "without having got", update_text()});
  }

  // Names the update that the trail follows: "write 4".
  std::string update_text() const {
    SIM_ASSERT(selection_.followed_update != nullptr, "a trail has an update");
    const Invoked& update = *selection_.followed_update;
    return formatted("{} {}",
                     update.operation == Operation::cas ? "the cas to" : name_of(update.operation),
                     update.value);
  }

  // Returns null if the start of the operation has left the log.
  const Invoked* invocation(RequestId request) const {
    for (const TraceRecord& logged : log_.all()) {
      const Invoked* begun = logged.fact ? logged.fact->get_if<Invoked>() : nullptr;
      if (begun != nullptr && begun->request == request) return begun;
    }
    return nullptr;
  }

  // The bytes of a real server's request say little, so this adds the operation.
  std::string request_text(RequestId request) const {
    const Invoked* begun = selection_.servers_are_opaque ? invocation(request) : nullptr;
    if (begun == nullptr) return names_.of(Sentence("{}", request));
    return formatted("{}'s {}{} of key {}", names_.of(request.client), name_of(begun->operation),
                     begun->value == 0 ? "" : " " + std::to_string(begun->value), begun->key);
  }

  // The words of Returned leave out a 0, which for a read is a result.
  std::string fact_text(const Fact& fact) const {
    const auto* ended = fact.get_if<Returned>();
    const bool is_zero = ended != nullptr && ended->outcome == Completion::ok && ended->value == 0;
    const Invoked* begun = is_zero ? invocation(ended->request) : nullptr;
    const bool is_read = begun != nullptr && begun->operation == Operation::read;
    return names_.words(fact) + (is_read ? " with the result 0" : "");
  }

  std::string action_text(const TraceRecord& logged) const {
    if (is_step_witness(logged)) {
      const std::string change = state_change(logged.state, logged.state_after, names_).text;
      return change.empty() ? "showed this state" : "changed its state (" + change + ")";
    }
    return logged.fact ? fact_text(*logged.fact) : "failed the assertion \"" + logged.name + "\"";
  }

  // Says what a crash or damage destroyed. For a program, the record's name lists the changes to
  // its files.
  std::string loss_text(const TraceRecord& crash) const {
    const std::size_t longest = selection_.servers_are_opaque
                                    ? real_server_file_changes_cutoff_bytes
                                    : file_changes_cutoff_bytes;
    const std::size_t end = crash.name.find("; ", longest);
    if (!crash.name.empty())
      return formatted("{}{}", crash.name.substr(0, end),
                       end == std::string::npos ? "" : "; and more, which the trace lists");
    if (crash.records == 0) return "lost no record";
    return formatted("lost {}{} not durable yet: {}", with_commas(crash.records),
                     crash.records == 1 ? " record that was" : " records that were",
                     records_text(crash.json, names_));
  }

  std::string main_clause(const TraceRecord& logged) const {
    switch (logged.what) {
      case OccurrenceKind::received:
        return logged.name == synced_message ? "returned from fsync" : arrival_text(logged);
      case OccurrenceKind::fired:
        if (logged.name == sleep_timer) return "woke from a sleep";
        return "timer " + logged.name + " fired";
      case OccurrenceKind::booted:
        return logged.incarnation > Incarnation{1} ? "started again" : "started";
      case OccurrenceKind::stated:
      case OccurrenceKind::assertion_failed:
        return action_text(logged);
      case OccurrenceKind::crashed:
        if (logged.is_exit) return "exited";
        return logged.is_kill ? "was killed" : "crashed (power loss)";
      case OccurrenceKind::logged:
        return "logged: " + logged.name;
      case OccurrenceKind::paused:
        return "was frozen";
      case OccurrenceKind::damaged:
        return formatted("its disk was damaged, unnoticed until it recovers ({})",
                         loss_text(logged));
      case OccurrenceKind::refused:
        return "did not start";
      case OccurrenceKind::persisted:
      case OccurrenceKind::sent:
      case OccurrenceKind::dropped:
      case OccurrenceKind::finished:
      case OccurrenceKind::retransmitted:
      case OccurrenceKind::held_up:
      case OccurrenceKind::flushed:
      case OccurrenceKind::resumed:
      case OccurrenceKind::cut:
      case OccurrenceKind::healed:
      case OccurrenceKind::clock_set:
      case OccurrenceKind::imposed:
      case OccurrenceKind::lifted:
      case OccurrenceKind::corrupted:
        break;
    }
    return std::string(name_of(logged.what));
  }

  // Continues main_clause(), and begins with its own punctuation.
  std::string detail_clause(const StorySelection::Row& row) const {
    const TraceRecord& logged = *row.record;
    if (logged.what == OccurrenceKind::booted)
      return state_clause(": ", logged.json) +
             (selection_.shows_steps ? effects_text(logged, log_, names_) : "");
    if (selection_.shows_steps &&
        (logged.what == OccurrenceKind::received || logged.what == OccurrenceKind::fired))
      return effects_text(logged, log_, names_);
    if (logged.what == OccurrenceKind::stated) return vote_record_clause(logged);
    if (logged.what == OccurrenceKind::crashed) return ", " + loss_text(logged);
    if (logged.what == OccurrenceKind::refused) return ": it found its journal unreadable";
    const bool shows_state = logged.what == OccurrenceKind::received && row.shows_state;
    return shows_state && !logged.state.empty() ? state_clause("; had ", logged.state) : "";
  }

  // Returns the opening and the state, or nothing at all if the node shows no state.
  std::string state_clause(const char* prefix, const std::string& state) const {
    const std::string words = state_text(state, names_, max_state_bytes);
    return words.empty() ? words : prefix + words;
  }

  std::string arrival_text(const TraceRecord& logged) const {
    const TraceRecord* sending = log_.sending(logged.message);
    std::string text =
        formatted("received {} from {}",
                  message_text(logged.name, logged.json, names_,
                               selection_.shows_steps ? Detail::full : Detail::brief),
                  names_.of(logged.peer));
    if (sending != nullptr && (logged.peer != logged.node || !selection_.shows_steps))
      text += ", sent at " + to_brief_text(sending->at);
    return text;
  }

  // Votes and promises must be written down before they are given, so their rows say what the
  // step wrote.
  std::string vote_record_clause(const TraceRecord& logged) const {
    if (!logged.fact->kind().is_vote) return {};
    const TraceRecord* records = log_.written_by(logged.cause);
    if (records == nullptr) return "; wrote nothing";
    return "; wrote " + records_text(records->json, names_);
  }

  StoryRow row_of(const StorySelection::Row& row) const {
    const TraceRecord& logged = *row.record;
    std::string details = detail_clause(row);
    if (row.repeats > 0) details += " (and " + with_commas(row.repeats) + " more like it)";
    return {.at = logged.at,
            .node = names_.of(logged.node),
            .what = main_clause(logged),
            .event = logged.event,
            .cause = logged.cause,
            .is_witness = row.is_witness,
            .kind = std::string(logged.fact ? logged.fact->name() : name_of(logged.what)),
            .is_named_operation = row.is_named_operation,
            .detail = std::move(details)};
  }

  // A fault fires between two events, and bears the number of the earlier one.
  static EventId event_of(const Fault& fault) { return {fault.after_event.value_or(0)}; }

  StoryRow row_of(const Fault& fault) const {
    std::string text = "fault: " + std::string(name_of(fault.action));
    const std::string options = options_text(fault.action, scenario_);
    if (!options.empty()) text += ", " + options;
    if (fault.lasts) text += names_.brief({", for {}", *fault.lasts});
    return {.at = fault.at, .what = text, .event = event_of(fault)};
  }

  // Merges the faults into the rows of the nodes. Faults after the last of those rows are left out.
  std::vector<StoryRow> timeline() const {
    std::vector<StoryRow> rows;
    auto fault = selection_.faults.begin();
    for (const StorySelection::Row& row : selection_.rows) {
      for (; fault != selection_.faults.end() && event_of(**fault) < row.record->event; ++fault) {
        rows.push_back(row_of(**fault));
      }
      rows.push_back(row_of(row));
    }
    return rows;
  }

  std::vector<std::string> final_states() const {
    std::vector<std::string> states;
    for (const NodeId node : selection_.involved_nodes) {
      if (states.size() == max_final_states) break;
      if (names_.is_client(node) || log_.state(node).empty()) continue;
      const std::string state = state_text(log_.state(node), names_, max_final_state_bytes);
      if (!state.empty()) states.push_back(names_.of(node) + ": " + state);
    }
    return states;
  }

  const StorySelection& selection_;
  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
  const RunOutcome& outcome_;
};

}  // namespace

Story story_in_words(const StorySelection& selection, const Scenario& scenario, const EventLog& log,
                     const RunOutcome& outcome) {
  return StoryWriter(selection, scenario, log, outcome).write();
}

}  // namespace ballast
