// Writes the self-contained HTML pages of all commands. This code hands over data; the
// JavaScript modules beside it draw the page. See sim/output/README.md.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "sim/output/record/recording.h"
#include "sim/output/result.h"
#include "sim/output/story/story.h"

namespace ballast {

// The prefix of every page; see OutputFile::begins.
inline constexpr std::string_view report_begins = "<!doctype html>\n<!-- A report of ballast. -->";

struct PageRun {
  std::string json;     // summary, metrics, story, and the table of contents of the records
  std::string records;  // see PackedTrace
  // The run in the commands of the page. A path `beside` the page starts at the page's folder.
  std::string path = {};
  bool beside = true;
  bool replayable = true;  // false for a scenario file
  bool is_shrunk = false;
  std::string note = {};  // The page shows this sentence below its headline.
};

// `story` may be null.
PageRun page_run(const Scenario& scenario, const RunOutcome& outcome, const Story* story,
                 const Recording& recording);

// Repeats a run, and keeps the records around an event. Without one, it keeps those around the
// faults and the end of the story.
PageRun page_run_around(const Scenario& scenario, const RunDemands& demands, const Story* story,
                        EventId event = {}, RecordingOptions options = {});

// The page of one run, or of a failure and its shrunk form. With `divergence`, one diagram shows
// both runs, which diverge at that event. `program` starts the commands to copy.
std::string run_page(std::initializer_list<const PageRun*> runs, const std::string& program,
                     std::uint64_t divergence = 0);

// The page of any other command. `picture` is the path of an image beside the page, or empty.
// `folder` may hold further built-in styles and modules, which add to `drawings` in result.js.
std::string result_page(const Result& result, std::string_view picture = {},
                        std::string_view folder = {});

// The page of a sweep, from the texts of summary.json and grid.csv, and a histogram.
std::string sweep_page(std::string_view summary, std::string_view grid,
                       const Histogram& recoveries);

}  // namespace ballast
