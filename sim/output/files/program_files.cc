#include "sim/output/files/program_files.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

std::string name_of_file(const std::string& path) { return utf8(path.substr(path.rfind('/') + 1)); }

std::string entry_of_file(const std::string& path) {
  return name_of_file(path) + ' ' + to_hex(programs().digest_of_file(path));
}

ProgramFiles program_files_of(const std::vector<std::string>& paths) {
  ProgramFiles files;
  for (const std::string& path : paths) files.insert(entry_of_file(path));
  return files;
}

}  // namespace

void write_program_identity(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome) {
  const std::string digest = programs_digest(scenario);
  if (digest.empty()) return;
  const ProgramFiles files = program_files_of(outcome.programs.files);
  w.member("program_digest", digest);
  if (const std::string trial = programs().trial_json(scenario); !trial.empty())
    w.key("trial_start").raw(trial);
  // An interpreter reads hundreds of files, so they all go on one line.
  w.key("program_files").raw(to_json(std::vector(files.begin(), files.end())));
}

std::vector<std::string> changed_program_files(const ProgramFiles& recorded,
                                               const std::vector<std::string>& read) {
  // Several files may have one name, so the old content must also be gone.
  const std::vector<std::string> gone = unread_program_files(recorded, read);
  std::vector<std::string> changed;
  ProgramFiles known = recorded;  // This also keeps out a second path of the same file.
  for (const std::string& path : read) {
    if (std::ranges::count(gone, name_of_file(path)) > 0 &&
        known.insert(entry_of_file(path)).second)
      changed.push_back(path);
  }
  return changed;
}

std::vector<std::string> unread_program_files(const ProgramFiles& recorded,
                                              const std::vector<std::string>& read) {
  const ProgramFiles present = program_files_of(read);
  std::vector<std::string> names;
  for (const std::string& entry : recorded) {
    if (!present.contains(entry)) names.push_back(entry.substr(0, entry.rfind(' ')));
  }
  return names;
}

}  // namespace ballast
