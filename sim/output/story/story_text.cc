#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/story/story.h"
#include "sim/run/liveness/liveness.h"

namespace ballast {
namespace {

std::string bullet_section(std::string_view heading, const std::vector<std::string>& items) {
  if (items.empty()) return {};
  std::string text = "\n## " + std::string(heading) + "\n\n";
  for (const std::string& item : items) text += "- " + markdown(item) + "\n";
  return text;
}

void append_texts(std::vector<std::string>& texts, const std::vector<StoryLine>& lines,
                  const std::string& opening = {}) {
  for (const StoryLine& line : lines) texts.push_back(opening + line.text);
}

std::string time_of(const StepSentence& sentence) {
  const std::string from = to_brief_text(sentence.line.at), to = to_brief_text(sentence.until);
  return from == to ? "At " + from : formatted("From {} to {}", from, to);
}

// Returns a line for each sentence of the steps. The first line of a step bears its number.
std::vector<std::string> numbered_steps(const std::vector<StoryStep>& steps,
                                        std::string (*text_of)(const StepSentence&)) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    std::string opening = formatted("{}. ", i + 1);
    for (const StepSentence& each : steps[i]) {
      lines.push_back(formatted("{}{}: {}", opening, time_of(each), text_of(each)));
      opening.assign(opening.size(), ' ');
    }
  }
  return lines;
}

// Returns an empty string for a run that is told whole.
std::string notice_of(const Story& story) {
  if (story.left_out == 0) return {};
  return "This run is too large to be told whole. These are only the events that the check names, "
         "and the faults and steps near them, so the cause may be missing.";
}

std::string steps_md(const std::vector<StoryStep>& steps) {
  const auto with_detail = [](const StepSentence& each) {
    return markdown(joined({each.line.text, each.detail}, " "));
  };
  std::string text;
  for (const std::string& line : numbered_steps(steps, with_detail)) text += line + "\n";
  return text;
}

std::string steps_section(const Story& story) {
  std::string text = joined({notice_of(story), steps_md(story.steps)}, "\n\n");
  if (!text.empty() && !story.diagnosis.empty()) text += "\n";
  for (const StoryLine& line : story.diagnosis) text += "- " + markdown(line.text) + "\n";
  return text.empty() ? text : "\n## How it came about\n\n" + text;
}

void write_lines(JsonWriter& w, const std::vector<StoryLine>& lines) {
  w.begin_array();
  for (const StoryLine& line : lines) {
    w.begin_object().member("text", line.text).member("time", line.at.ns);
    w.member("event", line.event.value).member("property", line.property);
    w.member("summary", line.summary).end_object();
  }
  w.end_array();
}

void write_step(JsonWriter& w, const StoryStep& step) {
  w.begin_array();
  for (const StepSentence& each : step) {
    w.begin_object().member("text", each.line.text).member("detail", each.detail);
    w.member("time", each.line.at.ns).member("until", each.until.ns);
    w.member("event", each.line.event.value);
    w.member("node", each.node).member("kind", each.kind).member("clashes", each.is_witness);
    w.key("claim").begin_object().member("is", name_of(each.claim));
    write_json(w.key("events"), each.events);
    if (!each.fault.empty()) w.member("fault", each.fault);
    if (!each.crashed_node.empty()) w.member("crashed_node", each.crashed_node);
    w.end_object().end_object();
  }
  w.end_array();
}

std::string timeline_section(const Story& story) {
  if (story.rows.empty()) return {};
  std::string text =
      "\n## Timeline\n\n"
      "These are the single steps with their messages, also some that changed nothing. Events that "
      "conflict are bold. The last column names the causing event.\n\n"
      "| time | node | what | event | cause |\n|--:|---|---|--:|--:|\n";
  for (const StoryRow& row : story.rows) {
    const std::string emphasis = row.is_witness ? "**" : "";
    const bool has_no_other_cause = row.cause == row.event || !row.cause;
    text += "| " + to_microsecond_text(row.at) + " | " + markdown(row.node) + " | " + emphasis +
            markdown(row.what) + emphasis + " | " + with_commas(row.event.value) + " | " +
            (has_no_other_cause ? std::string() : with_commas(row.cause.value)) + " |\n";
  }
  return text;
}

// An indented block of code cannot be ended by anything that a program has printed.
std::string stacks_section(std::string_view stacks) {
  std::string text = stacks.empty() ? "" : "\n## Where the threads wait\n\n";
  while (!stacks.empty()) text += formatted("    {}\n", take_line(stacks));
  return text;
}

}  // namespace

std::string violation_md(const Scenario& scenario, const Story& story, std::string_view more) {
  std::string text = formatted("# {} is violated\n\n**{}.**\n\n", markdown(story.property),
                               markdown(story.sentence));
  if (!story.explanation.empty()) text += "In detail: " + markdown(story.explanation) + ".\n\n";
  text += "The property: " + markdown(story.summary);
  if (!story.source.empty()) text += " (" + markdown(story.source) + ")";
  const bool is_expected = scenario.expect && scenario.expect->verdict == Verdict::violated;
  if (story.property == Liveness::name && !is_expected)
    text += "\n\nNote: " + markdown(weaker_liveness_note().message) + ".";
  text += formatted("\n\nScenario \"{}\", seed {}, at {}, {}.\n", markdown(scenario.name),
                    scenario.seed, to_brief_text(story.at),
                    story.event ? "event " + with_commas(story.event.value)
                                : std::string("found when the run was over"));
  text += more;
  std::vector<std::string> before;
  append_texts(before, story.earlier_violations);
  if (!story.outline.empty()) text += "\n## In outline\n\n" + steps_md(story.outline);
  text += steps_section(story);
  text += bullet_section("Earlier violations of other properties", before);
  text += timeline_section(story);
  text += bullet_section("Final state of the nodes", story.final_states);
  text += stacks_section(story.stacks);
  return text;
}

std::vector<std::string> in_short(const Story& story) {
  // The diagnosis of a stall begins with what matters most, and may go on with a line for each
  // node.
  constexpr std::size_t max_lines_of_diagnosis = 9;
  std::vector<std::string> lines{story.sentence + "."};
  append_texts(lines, story.earlier_violations, "before: ");
  const auto add_steps = [&](const std::vector<StoryStep>& steps) {
    for (std::string& line :
         numbered_steps(steps, [](const StepSentence& each) { return each.line.text; }))
      lines.push_back(std::move(line));
  };
  if (story.left_out > 0) lines.push_back(notice_of(story));
  add_steps(story.outline);
  if (story.outline_suffices) {
    lines.emplace_back("This is the outline. The story's file also tells the steps in between.");
    return lines;
  }
  if (!story.outline.empty()) lines.emplace_back("That is the outline. The whole run:");
  add_steps(story.steps);
  if (story.is_bare)
    lines.emplace_back("The story's file also has the contents of the messages and records.");
  for (std::size_t i = 0; i < std::min(story.diagnosis.size(), max_lines_of_diagnosis); ++i)
    lines.push_back(story.diagnosis[i].text);
  if (!story.stacks.empty())
    lines.emplace_back("The story's file ends with the places where the threads wait.");
  return lines;
}

std::size_t lines_in_terminal(std::span<const std::string> sentences) {
  constexpr std::size_t letters_per_line = 92;
  std::size_t lines = 0;
  for (const std::string& each : sentences) lines += each.size() / letters_per_line + 1;
  return lines;
}

void write_json(JsonWriter& w, const Story& story) {
  w.begin_object().member("property", story.property).member("summary", story.summary);
  w.member("source", story.source).member("sentence", story.sentence).member("time", story.at.ns);
  w.member("event", story.event.value).member("left_out", story.left_out);
  w.member("notice", notice_of(story));
  w.member("entry", story.disputed_entry).member("explanation", story.explanation);
  write_lines(w.key("before"), story.earlier_violations);
  write_lines(w.key("diagnosis"), story.diagnosis);
  if (!story.stacks.empty()) w.member("stacks", story.stacks);
  w.key("outline").begin_array();
  for (const StoryStep& step : story.outline) write_step(w, step);
  w.end_array().key("steps").begin_array();
  for (const StoryStep& step : story.steps) write_step(w, step);
  w.end_array().key("rows").begin_array();
  for (const StoryRow& row : story.rows) {
    w.begin_object().member("text", row.what);
    w.member("time", row.at.ns).member("event", row.event.value);
    w.member("node", row.node).member("kind", row.kind);
    w.member("clashes", row.is_witness).member("named", row.is_named).end_object();
  }
  w.end_array().end_object();
}

}  // namespace ballast
