// Runs a sweep, or one shard of it, and writes its result directory.
#pragma once

#include <optional>
#include <string>

#include "sim/replay/corpus.h"
#include "sim/sweep/results/sweep_log.h"

namespace ballast {

struct SweepRecordOptions {
  std::optional<std::uint64_t> deadline;  // See EngineOptions.
  // Without a shard, the whole sweep runs.
  std::optional<Shard> shard;
  // Each distinct failure is shrunk for at most this long, and zero disables shrinking. Without a
  // value, each gets the usual budget of work.
  std::optional<std::uint64_t> shrink_milliseconds;
  bool quiet = false;  // A quiet sweep shows no progress.
  // The manifest records the command line.
  std::string command_line;
};

struct RecordedSweep {
  SweepPart part;
  std::vector<RunRow> uncounted_failures;  // See run_sweep().
};

// Replays the corpus, runs the sweep from the checkpoint if there is one, and commits the
// directory. Throws OutputError, for example on a full disk; the furthest checkpoint then stays for
// --resume.
RecordedSweep record_sweep(const LoadedPlan& loaded, const Corpus& corpus,
                           const std::optional<SweepCheckpoint>& checkpoint,
                           const SweepRecordOptions& options, WorkerPool& pool,
                           ResultDirectory& directory);

}  // namespace ballast
