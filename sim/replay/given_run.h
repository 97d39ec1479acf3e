// A run that the command line names. A command repeats it to see more than its files hold. If this
// version cannot repeat a stored run, the command reads those files instead.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/command/sources.h"
#include "sim/replay/stored_run.h"

namespace ballast {

// The members throw InputError.
class GivenRun {
 public:
  // See find_run().
  GivenRun(const std::string& path, const Arguments& arguments,
           const std::vector<std::string>& changes = {});

  // Refuses a stored run whose scenario this version cannot read, as when its program is gone.
  const NamedRun& named() const;
  // The scenario, or for such a run its outline; see outline_of().
  const Scenario& outline() const { return named_ ? named_->scenario : stored()->outline(); }

  // Runs the scenario. Returns nothing unless that gives the run that was recorded.
  std::optional<RunOutcome> repeat(Recorder* recorder = nullptr) const;
  // Says how a repeat differs from the record, or returns "". A fingerprint covers neither the
  // verdict nor the logs, which another version or a changed program may give otherwise.
  std::string change_in(const RunOutcome& repeated) const;
  // Returns the error for a command that cannot do without repeat().
  InputError why_not_repeated() const;

  // Returns nothing unless the run has a folder.
  const std::optional<StoredRun>& stored() const;
  bool has_trace() const { return stored() && stored()->trace(); }
  // Returns the folder of a run that repeat() has failed on, and refuses one without a trace.
  const StoredRun& stored_with_trace() const;
  // Returns the notes on those settings of a stored scenario that have no exact successor.
  std::vector<Note> replacements() const;
  // Says that the run does not repeat, and what a command works from instead. `change` is the
  // result of change_in(), if there was a repeat.
  Note note_on_stored(const std::string& change) const;

 private:
  std::string path_;
  bool is_changed_;
  bool has_given_program_;
  std::optional<NamedRun> named_;
  InputError unreadable_;
  // Most commands never need the files, and a trace is large.
  mutable std::optional<std::optional<StoredRun>> stored_;
};

}  // namespace ballast
