#include "sim/output/story/wording.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/check/checks.h"
#include "sim/output/story/outages.h"
#include "sim/output/story/record_words.h"
#include "sim/output/story/stall_wording.h"
#include "sim/output/story/step_wording.h"
#include "sim/output/text/json_text.h"
#include "sim/run/run_check.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// These limits trade detail for lines that stay readable. A final state has a line to itself, so it
// may be longer than a state within a sentence.
constexpr std::size_t max_final_state_bytes = 600;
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
        outcome_(outcome),
        words_(scenario, log) {}

  Story write() const {
    const Violation& violation = outcome_.violations.front();
    const PropertyText property = property_text(violation.property);
    Story story;
    story.property = violation.property;
    story.summary = property.summary;
    story.source = property.source;
    story.sentence = names_.brief(violation.sentence);
    story.explanation = outcome_.evidence.explanation;
    story.at = violation.at;
    story.event = selection_.event;
    story.disputed_entry = selection_.disputed_entry;
    story.rows_left_out = selection_.rows_left_out;
    for (const Violation* earlier : selection_.earlier_violations) {
      story.earlier_violations.push_back(line_of(*earlier));
    }
    if (selection_.stall) {
      story.diagnosis = describe_stall(*outcome_.evidence.stall, *selection_.stall,
                                       describe_active_faults(log_.faults(), violation.at), names_);
    }
    story.steps = steps_in_words(selection_, words_, outcome_);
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
        return words_.action(logged);
      case OccurrenceKind::crashed:
        return RecordWords::crash(logged);
      case OccurrenceKind::logged:
        return "logged: " + logged.name;
      case OccurrenceKind::paused:
        return "was frozen";
      case OccurrenceKind::damaged:
        return formatted("its disk was damaged, unnoticed until it recovers ({})",
                         words_.loss(logged));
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
      return words_.state(": ", logged.json) +
             (selection_.shows_steps ? effects_text(logged, log_, names_) : "");
    if (selection_.shows_steps &&
        (logged.what == OccurrenceKind::received || logged.what == OccurrenceKind::fired))
      return effects_text(logged, log_, names_);
    if (logged.what == OccurrenceKind::stated) return vote_record_clause(logged);
    if (logged.what == OccurrenceKind::crashed) return ", " + words_.loss(logged);
    if (logged.what == OccurrenceKind::refused) return ": it found its journal unreadable";
    const bool shows_state = logged.what == OccurrenceKind::received && row.shows_state;
    return shows_state && !logged.state.empty() ? words_.state("; had ", logged.state) : "";
  }

  std::string arrival_text(const TraceRecord& logged) const {
    const TraceRecord* sending = log_.sending(logged.message);
    std::string text =
        formatted("received {} from {}",
                  message_text(logged.name, logged.json, names_,
                               selection_.shows_steps ? Detail::full : Detail::brief),
                  names_.label(logged.peer));
    if (sending != nullptr && (logged.peer != logged.node || !selection_.shows_steps))
      text += ", sent at " + to_microsecond_text(sending->at);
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
      if (!state.empty()) states.push_back(names_.label(node) + ": " + state);
    }
    return states;
  }

  const StorySelection& selection_;
  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
  const RunOutcome& outcome_;
  RecordWords words_;
};

}  // namespace

Story story_in_words(const StorySelection& selection, const Scenario& scenario, const EventLog& log,
                     const RunOutcome& outcome) {
  return StoryWriter(selection, scenario, log, outcome).write();
}

}  // namespace ballast
