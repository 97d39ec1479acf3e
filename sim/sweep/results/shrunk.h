// The files of a shrunk failure: a readable scenario, a repro and the story.
#pragma once

#include <string>
#include <vector>

#include "sim/output/files/results.h"
#include "sim/sweep/shrink/shrink.h"

namespace ballast {

struct ShrunkFiles {
  std::string scenario;               // shrunk.json: read back it is the same run, bit for bit
  std::string repro;                  // shrunk.repro.json
  std::string story;                  // shrunk.md, or violation.md of a failure that was shrunk
  std::string id;                     // see failure_id()
  std::vector<std::string> in_short;  // the story, for a terminal
  PageRun page;                       // for the page that shows it beside the full run
};
// `place` is the path of the files without their endings, such as results/latest/shrunk, for the
// commands that the story gives.
ShrunkFiles shrunk_files(const Shrunk& shrunk, const std::string& place);

// Writes shrunk.json and shrunk.repro.json beside the failure below `prefix` (empty, or a folder
// ending in "/"), and puts the shrunk story into violation.md and both runs into report.html.
// `path` is their final location. Returns the story in short.
std::vector<std::string> record_shrunk(const Shrunk& shrunk, const PageRun& full,
                                       const ResultDirectory& directory, const std::string& prefix,
                                       const std::string& path);

// "crash n3 at 0.187 s; write 7 by c1 at 0.2 s": the schedule in one line.
std::string schedule_text(const Scenario& scenario);

// The verdict without this item, such as "holds", and any items that are needed jointly with it.
std::string to_text(const Ablation& need);

}  // namespace ballast
