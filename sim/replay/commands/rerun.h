// Repeats the run that the command line names, for commands that need more than its files hold.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/replay/excerpt.h"
#include "sim/replay/given_run.h"

namespace ballast {

inline constexpr OptionSpec rerun_option{
    "RUN", "", "A scenario, FILE@SEED, a repro.json or the directory of a run", Occurs::once};
inline constexpr OptionSpec window_from_option{
    "--from", "TIME", "Leave out the events before this simulated time, as in 4s"};
inline constexpr OptionSpec window_until_option{
    "--until", "TIME", "Leave out the events after this simulated time, as in 5s"};

// The members throw UsageError and InputError.
class Rerun {
 public:
  // Reads RUN, --set, --from, --until, --recordings and --program.
  explicit Rerun(const Arguments& arguments);

  const GivenRun& given() const { return given_; }
  const Scenario& scenario() const { return given_.named().scenario; }
  Time from() const { return from_; }
  Time until() const { return until_; }
  // The arguments that name the same run and window, for a shell.
  const std::string& words() const { return words_; }

  // Runs the scenario, and refuses a result that differs from the recorded one.
  RunOutcome record(Recorder& recorder);
  // Does the same, but then returns the stored run, and the recorder has seen another one.
  const StoredRun* record_or_stored(Recorder& recorder);
  // Completes the options with the window and --limit.
  Excerpt excerpt(const Arguments& arguments, ExcerptOptions options);
  // Identifies the run and the window. REQUIRES record().
  std::uint64_t id() const { return outcome_.fingerprint + static_cast<std::uint64_t>(from_.ns); }
  // Returns the run's verdict in words. REQUIRES record().
  std::string headline() const;
  // Says that the run does not repeat as it was recorded, or else what the upgrade has replaced.
  std::vector<Note> notes() const;

 private:
  Time from_;
  Time until_;
  std::string words_;
  GivenRun given_;
  const StoredRun* stored_ = nullptr;
  std::string change_;  // See GivenRun::change_in().
  RunOutcome outcome_;
};

}  // namespace ballast
