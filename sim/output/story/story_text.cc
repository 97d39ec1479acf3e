#include "sim/base/escape.h"
#include "sim/output/story/story.h"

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

std::string timeline_section(const Story& story) {
  if (story.rows.empty()) return {};
  std::string text =
      "\n## Timeline\n\n"
      "Any facts that conflict are bold. The last column names the causing event.\n\n"
      "| time | node | what | event | cause |\n|--:|---|---|--:|--:|\n";
  for (const StoryRow& row : story.rows) {
    const std::string emphasis = row.is_witness ? "**" : "";
    const bool has_no_other_cause = row.cause == row.event || !row.cause;
    text += "| " + to_brief_text(row.at) + " | " + markdown(row.node) + " | " + emphasis +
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
  text += formatted("\n\nScenario \"{}\", seed {}, at {}, {}.\n", markdown(scenario.name),
                    scenario.seed, to_brief_text(story.at),
                    story.event ? "event " + with_commas(story.event.value)
                                : std::string("found when the run was over"));
  text += more;
  std::vector<std::string> causes;
  append_texts(causes, story.causes);
  append_texts(causes, story.crashes);
  std::vector<std::string> before;
  append_texts(before, story.earlier_violations);
  text += bullet_section("How it came about", causes);
  text += bullet_section("Earlier violations of other properties", before);
  text += timeline_section(story);
  text += bullet_section("Final state of the nodes involved", story.final_states);
  return text;
}

std::vector<std::string> in_short(const Story& story, std::size_t max_lines) {
  std::vector<std::string> lines{story.sentence + "."};
  append_texts(lines, story.earlier_violations, "before: ");
  append_texts(lines, story.causes);
  append_texts(lines, story.crashes);
  if (lines.size() > max_lines + story.quote_count) lines.resize(max_lines + story.quote_count);
  return lines;
}

}  // namespace ballast
