// The notes on what programs and real servers have done in a run.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/run/run_view.h"

namespace ballast {

// Collects the reports of all nodes.
ProgramRemarks program_remarks(const RunView& run);

// Reads the logs of a run for the host's warnings, and for the errors that clients have got.
class ProgramLogReader final : public RunListener {
 public:
  explicit ProgramLogReader(const RunView& run) : run_(run) {}

  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::logged); }
  bool wants_lines() const override { return false; }
  void see(const Occurrence& line, const World& world) override;
  // Returns program_remarks(), with the host's warnings.
  ProgramRemarks remarks() const;
  // Returns the notes on those remarks, and the tally of the programs' assertions.
  Report report(const ProgramRemarks& remarks) const;

 private:
  const RunView run_;
  std::set<Note> host_warnings_;
  std::map<std::string, std::uint64_t> client_error_counts_;
};

// Returns a note for each of the first few warnings, and one note for all that is unused.
std::vector<Note> program_notes(std::vector<Note> warnings, const std::vector<std::string>& unused);

}  // namespace ballast
