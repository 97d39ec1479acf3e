// Joins the parts of a sharded sweep into the result that one process would have written.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/output/files/results.h"
#include "sim/sweep/part.h"

namespace ballast {

// A shard's part.json, and the folder from which it was read.
struct FoundPart {
  std::string folder;
  SweepPart part;
};

struct FoundParts {
  std::vector<FoundPart> parts;  // They are sorted by shard.
  std::vector<Note> problems;    // There are none if the parts form one complete sweep.
};

// Reads the parts in the folders. A folder without a part.json stands for its subfolders.
FoundParts find_parts(const std::vector<std::string>& folders);

// Adds up the totals of all parts. REQUIRES that find_parts() has found no problem.
SweepPart join_parts(const std::vector<FoundPart>& parts);

// Writes all files of the joined sweep except the manifest. Returns a problem if the files
// of a part contradict its part.json.
std::optional<Note> write_merged(const std::vector<FoundPart>& parts, const SweepPart& whole,
                                 const ResultDirectory& directory);

}  // namespace ballast
