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

// Returns a line for each sentence of the steps. The first line of a step bears its number.
std::vector<std::string> numbered_steps(const Story& story,
                                        std::string (*text_of)(const StepSentence&)) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < story.steps.size(); ++i) {
    std::string opening = formatted("{}. ", i + 1);
    for (const StepSentence& each : story.steps[i]) {
      lines.push_back(
          formatted("{}At {}: {}", opening, to_brief_text(each.line.at), text_of(each)));
      opening.assign(opening.size(), ' ');
    }
  }
  return lines;
}

std::string steps_section(const Story& story) {
  const auto with_detail = [](const StepSentence& each) {
    return markdown(joined({each.line.text, each.detail}, " "));
  };
  std::string text;
  for (const std::string& line : numbered_steps(story, with_detail)) text += line + "\n";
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
    w.member("time", each.line.at.ns).member("event", each.line.event.value);
    w.member("node", each.node).member("kind", each.kind).member("clashes", each.is_witness);
    w.key("claim").raw(each.claim).end_object();
  }
  w.end_array();
}

std::string timeline_section(const Story& story) {
  if (story.rows.empty()) return {};
  std::string text =
      "\n## Timeline\n\n"
      "Any facts that conflict are bold. The last column names the causing event.\n\n"
      "| time | node | what | event | cause |\n|--:|---|---|--:|--:|\n";
  for (const StoryRow& row : story.rows) {
    const std::string emphasis = row.is_witness ? "**" : "";
    const bool has_no_other_cause = row.cause == row.event || !row.cause;
    text += "| " + to_microsecond_text(row.at) + " | " + markdown(row.node) + " | " + emphasis +
            markdown(row.what + row.detail) + emphasis + " | " + with_commas(row.event.value) +
            " | " + (has_no_other_cause ? std::string() : with_commas(row.cause.value)) + " |\n";
  }
  if (story.rows_left_out > 0) {
    text += "\nLeft out: " + with_commas(story.rows_left_out) + " more related events.\n";
  }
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
  text += steps_section(story);
  text += bullet_section("Earlier violations of other properties", before);
  text += timeline_section(story);
  text += bullet_section("Final state of the nodes involved", story.final_states);
  return text;
}

std::vector<std::string> in_short(const Story& story) {
  // The diagnosis of a stall begins with what matters most, and may go on with a line for each
  // node.
  constexpr std::size_t max_lines_of_diagnosis = 9;
  std::vector<std::string> lines{story.sentence + "."};
  append_texts(lines, story.earlier_violations, "before: ");
  for (std::string& line :
       numbered_steps(story, [](const StepSentence& each) { return each.line.text; }))
    lines.push_back(std::move(line));
  for (std::size_t i = 0; i < std::min(story.diagnosis.size(), max_lines_of_diagnosis); ++i)
    lines.push_back(story.diagnosis[i].text);
  return lines;
}

void write_json(JsonWriter& w, const Story& story) {
  w.begin_object().member("property", story.property).member("summary", story.summary);
  w.member("source", story.source).member("sentence", story.sentence).member("time", story.at.ns);
  w.member("event", story.event.value).member("left_out", story.rows_left_out);
  w.member("entry", story.disputed_entry).member("explanation", story.explanation);
  write_lines(w.key("before"), story.earlier_violations);
  write_lines(w.key("diagnosis"), story.diagnosis);
  w.key("steps").begin_array();
  for (const StoryStep& step : story.steps) write_step(w, step);
  w.end_array().key("rows").begin_array();
  for (const StoryRow& row : story.rows) {
    w.begin_object().member("text", row.what).member("detail", row.detail);
    w.member("time", row.at.ns).member("event", row.event.value);
    w.member("node", row.node).member("kind", row.kind);
    w.member("clashes", row.is_witness).member("named", row.is_named_operation).end_object();
  }
  w.end_array().end_object();
}

}  // namespace ballast
