// Runs a sweep, or one shard of it, and writes its result directory.
#pragma once

#include <optional>
#include <string>

#include "sim/replay/corpus.h"
#include "sim/sweep/engine.h"
#include "sim/sweep/results/sweep_log.h"

namespace ballast {

struct SweepRecordOptions {
  EngineOptions engine;                   // `interrupted` must be set
  std::optional<Shard> shard;             // none for a whole sweep
  std::uint64_t shrink_milliseconds = 0;  // for each distinct failure; 0 disables shrinking
  std::string command_line;               // for the manifest
};

// Replays the corpus, runs the sweep from the checkpoint if there is one, and commits the
// directory. Throws OutputError, for example on a full disk; the furthest checkpoint then stays for
// --resume.
SweepPart record_sweep(const LoadedPlan& loaded, const Corpus& corpus,
                       const std::optional<SweepCheckpoint>& checkpoint,
                       const SweepRecordOptions& options, ResultDirectory& directory);

}  // namespace ballast
