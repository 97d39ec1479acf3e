#include "sim/output/story/wording.h"

#include <algorithm>
#include <ranges>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/check/checks.h"
#include "sim/output/story/outages.h"
#include "sim/output/story/stall_wording.h"
#include "sim/output/story/step_wording.h"
#include "sim/output/text/json_text.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

// These limits trade detail for lines that stay readable. A final state has a line to itself, so it
// may be longer than a state within a sentence.
constexpr std::size_t max_final_state_bytes = 600;
constexpr std::size_t max_final_states = 9;
constexpr std::size_t max_earlier_violations = 3;
// So many lines leave room on the screen for the schedule and the commands.
constexpr std::size_t lines_of_short_story = 40;

struct PropertyText {
  std::string_view summary;
  std::string_view source;
};

PropertyText property_text(std::string_view name) {
  if (const CheckInfo* info = find_check(name)) return {info->summary, info->source};
  if (const RunCheckInfo* info = find_run_check(name)) return {info->summary, ""};
  return {"The algorithm's own assertions hold.", "ensure() in its code"};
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
        words_(scenario, log, outcome),
        quick_succession_(quick_succession(scenario)) {}

  // `verbosity` is that of the steps which the violation does not name.
  Story write(Verbosity verbosity) const {
    const Violation& violation = outcome_.violations.front();
    const PropertyText property = property_text(violation.property);
    Story story;
    story.property = violation.property;
    story.summary = property.summary;
    story.source = property.source;
    story.sentence = names_.brief(violation.sentence);
    story.explanation = outcome_.evidence.explanation;
    story.at = violation.at;
    const std::optional<StallEvidence>& stall = outcome_.evidence.stall;
    if (!violation.witnesses.empty() || (stall && violation.at == outcome_.ended))
      story.event = violation.event;
    const std::set<std::uint64_t>& entries = selection_.witnesses.subjects.entries;
    if (!entries.empty()) story.disputed_entry = *entries.begin();
    story.left_out = selection_.left_out;
    // An early violation of one property often explains a later violation of another.
    for (const Violation& earlier : log_.violations()) {
      if (earlier.property != violation.property && earlier.event <= violation.event &&
          story.earlier_violations.size() < max_earlier_violations)
        story.earlier_violations.push_back(line_of(earlier));
    }
    if (stall) {
      story.diagnosis = describe_stall(*stall, select_stall(*stall, violation.at, log_, names_),
                                       describe_active_faults(log_.faults(), violation.at), names_);
    }
    story.outline = outline();
    story.outline_suffices = selection_.outline_suffices;
    for (const StorySelection::Paragraph& each : selection_.paragraphs)
      story.steps.push_back(step_of(each, verbosity));
    story.is_bare = verbosity == Verbosity::bare;
    story.final_states = final_states();
    for (const Statement& each : selection_.statements) story.rows.push_back(row_of(each));
    story.step = step_of_violation();
    return story;
  }

 private:
  EventId step_of_violation() const {
    EventId step = outcome_.violations.front().step;
    if (step) return step;
    for (const Statement& each : selection_.statements) {
      if (each.kind == StatementKind::answered && each.is_witness)
        step = each.record->cause ? each.record->cause : each.event;
    }
    return step;
  }

  StoryLine line_of(const Violation& earlier) const {
    return {.text = earlier.property + " at " + to_brief_text(earlier.at) + ": " +
                    names_.brief(earlier.sentence),
            .at = earlier.at,
            .event = earlier.event,
            .property = earlier.property,
            .summary = std::string(property_text(earlier.property).summary)};
  }

  // Faults that follow each other share a step.
  std::vector<StoryStep> outline() const {
    const std::vector<Statement>& all = selection_.outline;
    std::vector<StoryStep> steps;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (i == 0 || !all[i - 1].tells_fault() || !all[i].tells_fault()) steps.emplace_back();
      complete(steps.back().emplace_back(sentence_of(all, {i}, Verbosity::outline)),
               all[i].record == nullptr ? std::vector<NodeId>{} : std::vector{all[i].record->node});
    }
    return steps;
  }

  void complete(StepSentence& sentence, const std::vector<NodeId>& subjects) const {
    std::string& text = sentence.line.text;
    if (!subjects.empty()) text = names_.brief({"{} ", subjects}) + text;
    if (sentence.claim != StatementKind::logged && !text.ends_with('.')) text += ".";
  }

  // The page finds the record of a statement by this name. A step goes by its witness.
  std::string kind_of(const Statement& statement) const {
    const TraceRecord* record = statement.record;
    if (record == nullptr) return "fault";
    for (const TraceRecord* effect : statement.effects) {
      if (selection_.witnesses.records.contains(effect->number)) record = effect;
    }
    return std::string(record->fact ? record->fact->name() : name_of(record->what));
  }

  // The text of the result still lacks its subject and its full stop.
  StepSentence sentence_of(const std::vector<Statement>& statements,
                           const StorySelection::Line& line, Verbosity verbosity) const {
    const Statement& first = statements[line.front()];
    StepSentence sentence{.line = {"", first.at, first.event},
                          .until = statements[line.back()].until(),
                          .kind = kind_of(first),
                          .is_witness = first.is_witness,
                          .claim = first.kind};
    if (first.record != nullptr) sentence.node = names_.of(first.record->node);
    if (first.fault != nullptr) sentence.fault = name_of(first.fault->action);
    if (first.crashed_node) sentence.crashed_node = names_.of(first.crashed_node);
    for (const std::size_t index : line) {
      const Statement& each = statements[index];
      const StatementText text = words_.text_of(each, verbosity);
      sentence.line.text = joined({sentence.line.text, text.clause}, "; then ");
      sentence.detail = joined({sentence.detail, text.detail}, " ");
      sentence.events.push_back(each.event);
      for (const TraceRecord* tick : each.ticks) sentence.events.push_back(tick->event);
    }
    return sentence;
  }

  // In a folded story, nodes that did exactly the same in quick succession share a sentence. The
  // order of each node's own sentences must stay as it is.
  StoryStep step_of(const StorySelection::Paragraph& paragraph, Verbosity verbosity) const {
    StoryStep sentences;
    std::vector<std::vector<NodeId>> subjects;
    std::map<NodeId, std::size_t> first_free;
    for (const StorySelection::Line& line : paragraph) {
      const Statement& first = selection_.statements[line.front()];
      const bool may_shorten = first.is_step() && !first.is_witness;
      StepSentence sentence =
          sentence_of(selection_.statements, line, may_shorten ? verbosity : Verbosity::usual);
      const TraceRecord* record = first.record;
      const bool may_share =
          selection_.is_folded && sentence.claim == StatementKind::step && !sentence.is_witness;
      std::size_t place = may_share ? first_free[record->node] : sentences.size();
      const auto says_the_same = [&](const StepSentence& earlier) {
        return earlier.line.text == sentence.line.text && earlier.detail == sentence.detail &&
               sentence.line.at - earlier.line.at <= quick_succession_;
      };
      while (place < sentences.size() && !says_the_same(sentences[place])) ++place;
      if (place < sentences.size()) {
        sentences[place].until = std::max(sentences[place].until, sentence.until);
        std::ranges::copy(sentence.events, std::back_inserter(sentences[place].events));
      } else {
        sentences.push_back(std::move(sentence));
        subjects.emplace_back();
      }
      if (record == nullptr) continue;
      subjects[place].push_back(record->node);
      first_free[record->node] = place + 1;
    }
    for (std::size_t i = 0; i < sentences.size(); ++i) complete(sentences[i], subjects[i]);
    return sentences;
  }

  StoryRow row_of(const Statement& statement) const {
    const TraceRecord* record = statement.record;
    return {.at = statement.at,
            .node = record == nullptr ? "" : names_.of(record->node),
            .what = words_.text_of(statement, Verbosity::complete).clause,
            .event = statement.event,
            .cause = record == nullptr ? EventId{} : record->cause,
            .is_witness = statement.is_witness && statement.kind != StatementKind::answered,
            .kind = kind_of(statement),
            .is_named = statement.is_named};
  }

  // A large cluster has room only for the nodes that the violation names. A stall names none.
  std::vector<std::string> final_states() const {
    std::set<NodeId> nodes = selection_.witnesses.subjects.nodes;
    if (nodes.empty() || scenario_.server_count() <= max_final_states) {
      for (NodeId node{1}; node.value <= scenario_.server_count(); node = node.next())
        nodes.insert(node);
    }
    std::vector<std::string> states;
    for (const NodeId node : nodes) {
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
  StatementWriter words_;
  Duration quick_succession_;
};

}  // namespace

Story story_in_words(const StorySelection& selection, const Scenario& scenario, const EventLog& log,
                     const RunOutcome& outcome) {
  const StoryWriter writer(selection, scenario, log, outcome);
  Story story = writer.write(selection.is_folded ? Verbosity::terse : Verbosity::usual);
  const auto lines_of = [](const Story& told) {
    const std::vector<std::string> sentences = in_short(told);
    return lines_in_terminal(sentences | std::views::drop(1));  // The first is the headline.
  };
  const std::size_t lines = lines_of(story);
  if (lines <= lines_of_short_story) return story;
  // All steps in fewer words tell more than the last steps in full.
  Story bare = writer.write(Verbosity::bare);
  const std::size_t bare_lines = lines_of(bare);
  return bare_lines < lines && bare_lines <= lines_of_screen ? std::move(bare) : std::move(story);
}

}  // namespace ballast
