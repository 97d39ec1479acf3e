// The corpus is a directory of past failures. A sweep replays them before it tries new seeds.
#pragma once

#include <string>
#include <vector>

#include "sim/base/problems.h"
#include "sim/output/files/repro.h"

namespace ballast {

// The outcome of replaying a corpus entry.
enum class CorpusResult : std::uint8_t {
  held,            // a fixed bug that stays away
  regression,      // a fixed bug that is back: some property is violated
  inconclusive,    // a fixed bug whose run is now inconclusive
  reproduced,      // a canary that fails as recorded, bit for bit
  same_violation,  // a canary that violates the same property with another trace
  missed,          // a canary that no longer violates its property
  skipped,         // an entry of another scenario, which still exists
  orphaned,        // an entry that no scenario can play any more
  stale            // an entry that holds, although one of its faults does not fire any more
};
constexpr auto enumerators(CorpusResult) {
  return std::array<std::string_view, 9>{"held",       "regression",     "inconclusive",
                                         "reproduced", "same_violation", "missed",
                                         "skipped",    "orphaned",       "stale"};
}

struct CorpusCase {
  std::string file;
  std::string property;  // the property that the entry records
  CorpusResult result = CorpusResult::held;
  std::string sentence;      // the violation, or why the run is inconclusive or tests nothing
  std::string servers = {};  // the swept file whose real servers the entry has run, if it has any
  bool tests_nothing() const {
    return result == CorpusResult::skipped || result == CorpusResult::orphaned ||
           result == CorpusResult::stale;
  }
  Claim claim() const;
  bool passes() const { return exit_code_of(claim()) == ExitCode::held; }
  // The command that repeats the entry as the sweep has judged it.
  std::string command() const;
  static constexpr auto fields = Fields{
      field("file", &CorpusCase::file).needed(), field("property", &CorpusCase::property).needed(),
      field("result", &CorpusCase::result).needed(),
      field("sentence", &CorpusCase::sentence).needed(), field("servers", &CorpusCase::servers)};
};

std::string to_text(const CorpusCase& each);

// The files *repro.json of a directory and of its subdirectories, sorted by path.
struct Corpus {
  struct Entry {
    std::string file;
    Repro repro;
  };
  std::vector<Entry> entries;
  std::vector<CorpusCase> skipped;
};
// An entry never runs the program that it has recorded, but that of the `swept` scenarios.
// Throws InputError with the mistakes of all entries.
Corpus load_corpus(const std::string& directory, const std::vector<Scenario>& swept);

// An entry that expects a violation is a canary: it must violate the recorded
// property, which shows that the check still works. Any other entry is a fixed bug and must hold.
CorpusResult judge_entry(const Repro& repro, const RunOutcome& outcome);
// Names a fault of the run that did not fire; empty if all did.
std::string why_stale(const RunOutcome& outcome);
// Replays and judges each entry.
// If the work is cancelled, the result lacks the entries that were not finished.
std::vector<CorpusCase> replay_corpus(const Corpus& corpus);

}  // namespace ballast
