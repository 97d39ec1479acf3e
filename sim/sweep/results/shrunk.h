// The files of a shrunk failure: a readable scenario, a repro and the story.
#pragma once

#include <string>
#include <vector>

#include "sim/output/files/results.h"
#include "sim/sweep/shrink/shrink.h"

namespace ballast {

struct ShrunkFiles {
  // The text of shrunk.json gives the same run, bit for bit, when it is read back.
  std::string scenario;
  std::string repro;
  // `ballast shrink` writes the story to shrunk.md, and record_shrunk() to violation.md.
  std::string story;
  std::string story_json;
  std::string id;  // See failure_id().
  // A terminal shows these lines instead of the whole story.
  std::vector<std::string> in_short;
  // The HTML report shows this run beside the full one.
  PageRun page;
};
// Runs the shrunk scenario again to build its files. `path_stem` is their path without extensions,
// such as results/latest/shrunk. The commands in the story refer to it.
ShrunkFiles shrunk_files(const ShrinkResult& shrunk, const std::string& path_stem);
// Fills in only the scenario, the repro and the id, which need no rerun.
ShrunkFiles shrunk_files_without_story(const ShrinkResult& shrunk);

// Writes shrunk.json and shrunk.repro.json beside the failure below `prefix` (empty, or a folder
// ending in "/"), and puts the shrunk story into violation.md and both runs into report.html.
// `path` is their final location. Returns the story in short.
std::vector<std::string> record_shrunk(const ShrinkResult& shrunk, const PageRun& full_run,
                                       const ResultDirectory& directory, const std::string& prefix,
                                       const std::string& path);

// Lists the faults, the scripted requests and the scripted messages in one line, separated
// by semicolons. If there are none, the line says so.
std::string schedule_text(const ShrinkResult& shrunk);

// The verdict without this item, such as "holds", and any items that are needed jointly with it.
std::string to_text(const Ablation& ablation);

}  // namespace ballast
