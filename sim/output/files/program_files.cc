#include "sim/output/files/program_files.h"

#include "sim/base/escape.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

std::string start_of_entry(const std::string& path) {
  return utf8(path.substr(path.rfind('/') + 1)) + ' ';
}

std::string entry_of_file(const std::string& path) {
  return start_of_entry(path) + to_hex(programs().digest_of_file(path));
}

}  // namespace

ProgramFiles program_files_of(const RunOutcome& outcome) {
  ProgramFiles files;
  for (const std::string& path : outcome.program_files) files.insert(entry_of_file(path));
  return files;
}

void write_program_identity(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome) {
  const std::string digest = programs_digest(scenario);
  if (digest.empty()) return;
  const ProgramFiles files = program_files_of(outcome);
  w.member("program_digest", digest);
  // An interpreter reads hundreds of files, so they all go on one line.
  w.key("program_files").raw(to_json(std::vector(files.begin(), files.end())));
}

std::vector<std::string> changed_program_files(const ProgramFiles& recorded,
                                               const RunOutcome& replay) {
  // Several files may have one name, so the old content must also be gone.
  ProgramFiles gone = recorded;
  for (const std::string& entry : program_files_of(replay)) gone.erase(entry);
  std::vector<std::string> changed;
  ProgramFiles known = recorded;  // This also keeps out a second path of the same file.
  for (const std::string& path : replay.program_files) {
    const auto old = gone.lower_bound(start_of_entry(path));
    if (old != gone.end() && old->starts_with(start_of_entry(path)) &&
        known.insert(entry_of_file(path)).second)
      changed.push_back(path);
  }
  return changed;
}

}  // namespace ballast
