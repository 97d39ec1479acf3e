// A failure as a file: all that is needed to repeat the run, and its expected result. The file
// holds the faults as they fired, so it stays valid when selectors change.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/output/files/program_files.h"
#include "sim/run/run.h"
#include "sim/stored/upgrade.h"

namespace ballast {

// The folder of a sweep's failure holds the shrunk run. This folder within it has the run that the
// sweep found, because the shrunk one could show another bug.
inline constexpr const char* original_folder = "original";

struct Repro {
  std::string tool;  // that wrote it
  Scenario scenario;
  Verdict verdict = Verdict::violated;
  std::string property;  // that broke first; empty if none did
  std::uint64_t schema = Fingerprint::schema;
  std::uint64_t fingerprint = 0;
  PrefixHashes prefixes;
  std::string program_digest = {};  // as recorded; see programs_digest()
  std::string sentence = {};        // of the violation
  std::string code = {};            // See Violation::code.
  ProgramFiles program_files = {};
  std::string promise = {};  // See Violation::promise.
  // The time of the violation, and Story::step, which is 0 if no single step shows it, as for a
  // stall. An entry of a corpus has neither.
  std::optional<Time> violated_at = {};
  EventId step = {};
  std::vector<Note> replacements = {};  // See StoredDocument.
};

struct Story;

// Whether events trigger all faults, as in the small run of real servers. A record keeps those
// triggers, so that the faults still hit their moment after a change of the code.
bool has_aimed_faults(const Scenario& scenario);

// repro.json of a run that was violated. Only its story knows the step behind a wrong answer.
std::string repro_json(const Scenario& scenario, const RunOutcome& outcome,
                       const Story* story = nullptr);
// The same form for the corpus: the failing schedule as it was, with the outcome that it has now.
std::string fixed_repro_json(const Repro& failure, const RunOutcome& present);
// Identifies a file that these functions wrote.
constexpr std::string_view repro_begins = "{\n  \"format\": ";

constexpr std::string_view usual_corpus = "tests/corpus";
// The command that confirms the fix of the failure at `path`, and keeps it in the corpus.
std::string fixed_command(const std::string& path, std::string_view corpus = usual_corpus);

// The command that stops a replay of the failure at `path` just before its violation.
std::string inspect_command(const std::string& path);

// How to read the programs of a recorded run.
struct ProgramChoices {
  std::string command = {};  // This is the value of --program.
  // Whether real servers get their trial start. If not, the record stands in for it, and only the
  // run itself can show that a server has changed.
  bool tries_servers = true;
};

// Reads repro.json, or scenario.resolved.json and summary.json of any run. If a run did not write
// them, returns nothing and adds the reasons to the problems.
struct NamedText {
  std::string name;
  std::string text;
};
std::optional<Repro> read_repro(const NamedText& repro, Problems& problems,
                                const ProgramChoices& choices = {});
std::optional<Repro> read_repro(const StoredDocument& repro, const std::string& file,
                                Problems& problems, const ProgramChoices& choices = {});
std::optional<Repro> read_result(const NamedText& scenario, const NamedText& summary,
                                 Problems& problems, const ProgramChoices& choices = {});
// Reads only the scenario of such a file.
std::optional<Scenario> read_recorded(Value scenario, const std::string& file, Problems& problems,
                                      const std::string& program,
                                      const Value* earlier_trial = nullptr);

// The files that define a run and its expected outcome: repro.json, or scenario.resolved.json and
// summary.json.
struct Sources {
  std::vector<NamedText> texts;
  std::string error;
};
// `path` is a repro.json or the directory of a run.
Sources find_sources(const std::string& path);
// REQUIRES that there was no error.
std::optional<Repro> read_sources(const Sources& sources, Problems& problems,
                                  const ProgramChoices& choices);

// The comparison of a replay with its expected result.
struct Comparison {
  bool same_program = true;  // the files of the scenario's programs are the recorded ones
  std::vector<std::string> changed_files;  // See changed_program_files().
  bool same_fingerprint = false;
  bool same_violation = false;  // the same verdict, and the same property broke first
  // The runs diverge between these event numbers. Both are equal if the place is unknown.
  std::uint64_t diverged_after = 0;
  std::uint64_t diverged_before = 0;
};
Comparison compare(const Repro& expected, const RunOutcome& outcome);

// Two runs are the same up to the first of these events. The second is the first at which their
// hashes differ, if any does.
struct CommonPrefix {
  std::uint64_t same_until = 0;
  std::optional<std::uint64_t> differs_at;
};
CommonPrefix common_prefix(const PrefixHashes& a, const PrefixHashes& b);

// Gives each group of servers the PATH that a record's `trial_start` has for it, unless the group
// has run a program from a folder that this machine lacks.
Value with_search_paths(Value scenario, const Value& trial);

}  // namespace ballast
