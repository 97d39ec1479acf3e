#include "sim/output/story/selection.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>

#include "sim/output/story/listing.h"
#include "sim/output/story/log_lines.h"
#include "sim/output/text/json_text.h"
#include "sim/run/round_trip.h"

namespace ballast {
namespace {

using Paragraph = StorySelection::Paragraph;

// These limits decide only how much there is to read, and never what a step means.
constexpr std::size_t max_unfolded_lines = 24;
constexpr std::size_t max_steps_per_line = 4;
constexpr std::size_t max_lines_of_whole_run = 100;
constexpr std::size_t max_background_rows = 200;
// A large run has room for so many statements of each sort. Requests have their own
// limit, or they would crowd out the few lines that a real server logs.
constexpr std::size_t faults_of_large_run = 16;
constexpr std::size_t steps_of_large_run = 12;
constexpr std::size_t requests_of_large_run = 6;
constexpr std::size_t background_rows_of_large_run = 30;
// The timeline has so many of the last lines of each server's log that no pattern has marked.
constexpr std::size_t unmarked_lines_per_server = 8;

// Two statements are alike if they differ only in values. For steps, the trigger, the members that
// change, and the kinds of records and facts must be the same.
std::vector<std::string> shape_of(const Statement& statement) {
  const TraceRecord& record = *statement.record;
  if (statement.kind == StatementKind::logged) return {shape_of_line(record.name)};
  std::vector<std::string> shape{record.name};
  if (!statement.is_step()) return shape;
  for (MemberChange& change : changed_members(record.state, record.state_after))
    shape.push_back(std::move(change.key));
  std::set<std::string> kinds;
  for (const TraceRecord* effect : statement.effects) {
    if (effect->fact) kinds.emplace(effect->fact->name());
    if (effect->what == OccurrenceKind::persisted) kinds.insert_range(record_types(effect->json));
  }
  shape.insert(shape.end(), kinds.begin(), kinds.end());
  return shape;
}

// The nodes of a stall repeat themselves until the deadline. So from `since` on, and between two
// faults, a node's first statement of each shape stands for all later ones.
void count_repeats(std::vector<Statement>& statements, Time since) {
  std::vector<Statement> kept;
  std::map<std::tuple<NodeId, StatementKind, bool, std::vector<std::string>>, std::size_t> firsts;
  for (Statement& each : statements) {
    if (each.tells_fault()) firsts.clear();
    if (each.at > since && !each.tells_fault()) {
      const auto [first, is_new] = firsts.try_emplace(
          {each.record->node, each.kind, each.is_background, shape_of(each)}, kept.size());
      if (!is_new) {
        ++kept[first->second].repeats;
        continue;
      }
    }
    kept.push_back(std::move(each));
  }
  statements = std::move(kept);
}

// An exchange is a step with all that its messages cause. One that neither changes anything nor
// serves a client, such as an idle heartbeat, is not even worth rows of the timeline.
void drop_idle_exchanges(std::vector<Statement>& statements, const EventLog& log) {
  std::map<EventId, EventId> first_steps;
  std::set<EventId> busy;
  for (const Statement& each : statements) {
    if (!each.is_step()) continue;
    const TraceRecord* sending = log.sending(each.record->message);
    const auto sender = sending == nullptr ? first_steps.end() : first_steps.find(sending->cause);
    const EventId first = sender == first_steps.end() ? each.event : sender->second;
    first_steps[each.event] = first;
    const auto is_for_client = [](const TraceRecord* record) {
      return record->request.has_value();
    };
    if (!each.is_background || each.is_named || is_for_client(each.record) ||
        std::ranges::any_of(each.effects, is_for_client))
      busy.insert(first);
  }
  std::erase_if(statements, [&](const Statement& each) {
    return each.is_step() && each.repeats == 0 && !busy.contains(first_steps[each.event]);
  });
}

// Returns how a step has changed its node's counters, if it is a timer that has done nothing else
// that a story tells. Returns an empty list for any other statement.
std::vector<MemberChange> counted_by(const Statement& step) {
  const auto is_told = [](const TraceRecord* effect) {
    return effect->fact || effect->what == OccurrenceKind::persisted || is_random_loss(*effect);
  };
  if (step.kind != StatementKind::step || step.record->what != OccurrenceKind::fired ||
      step.is_witness || step.repeats > 0 || std::ranges::any_of(step.effects, is_told))
    return {};
  std::vector<MemberChange> changes = changed_members(step.record->state, step.record->state_after);
  if (std::ranges::any_of(changes, [](const MemberChange& each) { return !each.increase; }))
    return {};
  return changes;
}

// Many nodes count the ticks of a timer in their state, which would make every run large. So
// successive steps of one timer become one statement if each adds the same amounts to the same
// members. That loses no value: "30 times: elapsed 0 -> 30".
void fold_ticks(std::vector<Statement>& statements) {
  struct Series {
    std::size_t first;  // This is an index into `kept`.
    std::vector<MemberChange> counted;
  };
  std::vector<Statement> kept;
  std::map<NodeId, Series> open;
  for (Statement& each : statements) {
    if (!each.is_background && each.tells_fault()) {
      open.clear();
    } else if (!each.is_background) {
      std::vector<MemberChange> counted = counted_by(each);
      Series& series = open[each.record->node];
      if (!counted.empty() && counted == series.counted &&
          each.record->name == kept[series.first].record->name) {
        kept[series.first].ticks.push_back(each.record);
        continue;
      }
      series = {kept.size(), std::move(counted)};
    }
    kept.push_back(std::move(each));
  }
  statements = std::move(kept);
}

// Returns the statements with those first that are nearest to the subjects, and then the latest.
std::vector<Statement*> nearest_first(std::vector<Statement>& statements, Time subjects) {
  std::vector<Statement*> order;
  for (Statement& each : statements | std::views::reverse) order.push_back(&each);
  std::ranges::stable_sort(
      order, {}, [&](const Statement* each) { return distance_from_subjects(each->at, subjects); });
  return order;
}

// Keeps only the background near the subjects, and the end of each log.
void limit_background(std::vector<Statement>& statements, std::size_t max_rows, Time subjects) {
  const auto is_limited = [](const Statement& each) {
    return each.is_background && !each.is_named;
  };
  std::vector<bool> is_dropped(statements.size());
  std::size_t rows = 0;
  for (const Statement* each : nearest_first(statements, subjects)) {
    if (is_limited(*each) && each->kind != StatementKind::logged)
      is_dropped[static_cast<std::size_t>(each - statements.data())] = ++rows > max_rows;
  }
  std::map<NodeId, std::size_t> log_lines;
  std::vector<Statement> kept;
  for (std::size_t i = statements.size(); i-- > 0;) {
    Statement& each = statements[i];
    if (is_limited(each) && each.kind == StatementKind::logged)
      is_dropped[i] = ++log_lines[each.record->node] > unmarked_lines_per_server;
    if (!is_dropped[i]) kept.push_back(std::move(each));
  }
  std::ranges::reverse(kept);
  statements = std::move(kept);
}

// Keeps the statements near the subjects, and those that the violation names. Returns how many
// others there were.
std::uint64_t centre_on(Time subjects, std::vector<Statement>& statements) {
  std::uint64_t left_out = 0, faults = 0, requests = 0, steps = 0;
  for (Statement* each : nearest_first(statements, subjects)) {
    if (each->is_background || each->is_witness || each->is_named) continue;
    each->is_background = each->tells_fault()     ? ++faults > faults_of_large_run
                          : each->tells_request() ? ++requests > requests_of_large_run
                                                  : ++steps > steps_of_large_run;
    left_out += each->is_background;
  }
  limit_background(statements, background_rows_of_large_run, subjects);
  return left_out;
}

// A paragraph ends with a pause of more than `max_gap`. Within it, a step joins the line of its
// node's previous step if it follows that one as quickly. A request starts a new line, and so does
// anything else that the node has done in between, such as answering.
std::vector<Paragraph> paragraphs_of(const std::vector<Statement>& statements, Duration max_gap,
                                     std::size_t steps_per_line) {
  std::vector<Paragraph> paragraphs;
  std::map<NodeId, std::size_t> open_lines;
  const Statement* previous = nullptr;
  for (std::size_t i = 0; i < statements.size(); ++i) {
    const Statement& each = statements[i];
    if (each.is_background) continue;
    const bool continues = previous != nullptr && previous->tells_fault() == each.tells_fault() &&
                           !previous->is_witness &&
                           (each.tells_fault() || each.at - previous->at <= max_gap);
    if (!continues) {
      paragraphs.emplace_back();
      open_lines.clear();
    }
    previous = &each;
    Paragraph& lines = paragraphs.back();
    if (each.kind != StatementKind::step || each.is_witness) {
      if (each.record != nullptr) open_lines.erase(each.record->node);
      lines.push_back({i});
      continue;
    }
    const auto [open, is_new] = open_lines.try_emplace(each.record->node);
    if (is_new || each.record->request ||
        each.at - statements[lines[open->second].back()].until() > max_gap) {
      open->second = lines.size();
      lines.emplace_back();
    }
    lines[open->second].push_back(i);
    if (lines[open->second].size() == steps_per_line) open_lines.erase(open);
  }
  return paragraphs;
}

std::size_t line_count(const std::vector<Paragraph>& paragraphs) {
  std::size_t count = 0;
  for (const Paragraph& each : paragraphs) count += each.size();
  return count;
}

std::vector<Statement> outline_of(const std::vector<Statement>& statements,
                                  const Witnesses& witnesses, const EventLog& log) {
  std::vector<Statement> outline;
  for (const Statement& each : statements) {
    const bool is_wrong_answer = each.kind == StatementKind::answered && each.is_witness;
    if ((each.tells_fault() || is_wrong_answer) && !each.is_background)
      outline.emplace_back(each).effects.clear();
  }
  for (const TraceRecord* fact : witnesses.key_facts) {
    Statement& told = outline.emplace_back(Statement::about(*fact, StatementKind::happened));
    told.is_witness = witnesses.records.contains(fact->number);
    if (told.is_witness || fact->fact->is<Truncated>()) told.trigger = log.start_of(fact->cause);
  }
  std::ranges::stable_sort(outline, {}, &Statement::place);
  return outline;
}

// Fills in the paragraphs. Statements are left out only if folding them is not enough.
void arrange(StorySelection& story, const EventLog& log, Duration max_gap, Time subjects) {
  const auto fits = [&](std::size_t steps_per_line, std::size_t max_lines) {
    story.paragraphs = paragraphs_of(story.statements, max_gap, steps_per_line);
    return line_count(story.paragraphs) <= max_lines;
  };
  // The log of a very long run has forgotten its beginning.
  if (log.all().empty() || log.all().front().number == 0) {
    if (fits(1, max_unfolded_lines)) return;
    story.is_folded = fits(max_steps_per_line, max_lines_of_whole_run);
    if (story.is_folded) return;
  }
  story.left_out = std::max<std::uint64_t>(centre_on(subjects, story.statements), 1);
  story.paragraphs = paragraphs_of(story.statements, max_gap, 1);
}

}  // namespace

Duration quick_succession(const Scenario& scenario) {
  return std::max(round_trip(scenario), inactivity_timeout_of(scenario) / 20);
}

StorySelection select_story(const Scenario& scenario, const EventLog& log,
                            const RunOutcome& outcome) {
  SIM_ASSERT(!outcome.violations.empty(), "a story needs a violation");
  StorySelection story;
  story.witnesses = find_witnesses(scenario, log, outcome);
  story.statements = list_statements(scenario, log, outcome, story.witnesses);
  choose_log_lines(story.statements, scenario, outcome);
  if (outcome.evidence.stall) count_repeats(story.statements, outcome.evidence.stall->since);
  drop_idle_exchanges(story.statements, log);
  fold_ticks(story.statements);
  limit_background(story.statements, max_background_rows, outcome.subject_time());
  arrange(story, log, quick_succession(scenario), outcome.subject_time());

  bool has_facts = false;
  for (const TraceRecord* each : story.witnesses.key_facts) {
    if (!describes_state(*each->fact)) continue;
    has_facts = true;
    story.outline_suffices |= story.witnesses.records.contains(each->number);
  }
  if (story.outline_suffices || (has_facts && story.is_folded))
    story.outline = outline_of(story.statements, story.witnesses, log);
  return story;
}

}  // namespace ballast
