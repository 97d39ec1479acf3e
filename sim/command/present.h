// Formats the summary of a run for the terminal, in about ten lines.
#pragma once

#include <string>

#include "sim/command/terminal.h"
#include "sim/output/story/story.h"
#include "sim/run/run.h"

namespace ballast {

struct Presentation {
  std::string file;        // of the scenario
  std::string results;     // the directory
  std::string replay;      // the command
  bool quiet = false;      // the verdict only
  std::string fixed = {};  // the command that confirms the fix of a violation
};

std::string present(const Scenario& scenario, const RunOutcome& outcome, const Story* story,
                    const Presentation& about, const Painter& paint);

// Formats the verdict with the violated property or the reason, without a newline.
std::string verdict_line(const Scenario& scenario, const RunOutcome& outcome, const Painter& paint);

// Wraps a sentence into indented lines.
std::string wrapped(std::string_view sentence);

// Formats one line of a summary: an indented label, and the text in a fixed column.
std::string labelled(std::string_view label, const std::string& text);

// "p99 of the successes: 3.04 s", if so many requests failed that the p99 of all is a timeout.
// Otherwise empty.
std::string p99_of_successes(const Histogram& answered, const Histogram& failed);

// Formats an indented table. The first column is flush left, and so is the last if it is text.
std::string aligned(const std::vector<std::vector<std::string>>& rows, bool last_is_text = false);

}  // namespace ballast
