// The content of part.json: the plan, the shard, the progress and the totals. Shards, interrupted
// sweeps and running sweeps all have this file. Together with runs.csv, it is enough to resume a
// sweep or to merge shards.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/problems.h"
#include "sim/replay/corpus.h"
#include "sim/stored/formats.h"
#include "sim/sweep/plan.h"
#include "sim/sweep/totals.h"

namespace ballast {

// The reason why a sweep stopped.
BALLAST_ENUM(SweepEnd, running, all_made, at_failure, time_over, interrupted, covered);

// The progress and the totals of one shard, as part.json stores them. An unsharded sweep is a
// single part.
struct SweepPart {
  std::uint64_t format = present_formats.sweep;
  SweepPlan plan;
  Shard shard;
  // A part is complete if all runs are done, or if --fail-fast or --until-covered has ended it.
  bool complete = false;
  SweepEnd ended = SweepEnd::running;
  // The totals cover this many rows and bytes of runs.csv; only `bytes` includes the header. A
  // killed process may have written more, which a resumed sweep discards.
  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
  // A resumed sweep continues at this run number; see RunNumbering.
  std::uint64_t next_run = 0;
  std::vector<CorpusCase> corpus;  // Only the first shard replays the corpus.
  SweepTotals totals;

  static constexpr auto fields = Fields{field("format", &SweepPart::format).needed(),
                                        field("plan", &SweepPart::plan).needed(),
                                        field("shard", &SweepPart::shard).needed(),
                                        field("complete", &SweepPart::complete).needed(),
                                        field("ended", &SweepPart::ended).needed(),
                                        field("rows", &SweepPart::rows).needed(),
                                        field("bytes", &SweepPart::bytes).needed(),
                                        field("next", &SweepPart::next_run).needed(),
                                        field("corpus", &SweepPart::corpus).needed(),
                                        field("totals", &SweepPart::totals).needed()};
};

constexpr std::string_view part_file = "part.json";

std::string plan_json(const SweepPlan& plan);
std::string part_json(const SweepPart& part);
// A part holds the inner state of a sweep, which no upgrade translates. Returns why this version
// cannot go on with it if another one has written it, and otherwise an empty text.
std::string refusal_of_other_version(const std::string& text);
// Reads and validates the output of part_json(). Adds the errors to `problems`.
std::optional<SweepPart> read_part(const std::string& text, const std::string& name,
                                   Problems& problems);

}  // namespace ballast
