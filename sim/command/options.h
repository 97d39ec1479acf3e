// The options that several commands share.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/command/arguments.h"
#include "sim/command/terminal.h"
#include "sim/output/record/trace_level.h"
#include "sim/trials/seeds.h"

namespace ballast {

enum class Format : std::uint8_t { text, json };

// A scenario file and the changes to apply to it.
struct ScenarioOptions {
  std::string file;
  std::vector<std::string> set;          // path=value
  std::optional<Duration> until;         // shortens the run
  std::vector<std::string> varied = {};  // path=value, after --set: a point of --vary
  // The profile of random faults: a built-in name, a file, or "none". Empty means "default" in a
  // sweep of a scenario without faults, and "none" otherwise.
  std::string profile = {};
  std::string recordings = {};  // an additional folder from which recordings may be read
  std::string program = {};     // the value of --program
  bool allow_programs = false;  // --allow-programs
  // Only the command applies these bounds of --require, because one of its cells may lack a metric.
  std::vector<std::string> require = {};
};

std::vector<std::string> profile_names(std::string_view);

inline constexpr OptionSpec help_option{"-h,--help", "", "Show the help"};
inline constexpr OptionSpec file_option{"FILE", "", "Scenario file", Occurs::once};
inline constexpr OptionSpec files_option{"FILES", "", "Scenario files", Occurs::at_least_once};
inline constexpr OptionSpec failure_option{
    "PATH", "", "A repro.json, the directory of a run, or a scenario", Occurs::once};
inline constexpr OptionSpec set_option{"--set", "PATH=VALUE",
                                       "Change the scenario, as in network.loss=2% or loss=2%; "
                                       "faults.+=JSON adds a fault; may be repeated",
                                       Occurs::any_number};
inline constexpr OptionSpec until_option{
    "--until", "TIME", "End each run at this simulated time at the latest, as in 5s"};
inline constexpr OptionSpec profile_option{
    "--profile",
    "NAME|FILE|none",
    "Add random faults from this profile; a sweep of a scenario without faults uses \"default\"",
    Occurs::at_most_once,
    {},
    profile_names};
inline constexpr OptionSpec recordings_option{
    "--recordings", "DIR", "Also let scenarios read recordings below this directory"};
inline constexpr OptionSpec program_option{
    "--program", "COMMAND", "Run this in place of the first program, or of the first algorithm"};
inline constexpr OptionSpec allow_programs_option{
    "--allow-programs", "", "Start the programs that the files name, without asking"};
inline constexpr OptionSpec trace_option =
    choice_option<TraceLevel>("--trace", "Detail of the trace; default messages");
inline constexpr OptionSpec trace_cap_option{
    "--trace-cap", "N",
    "Keep N records of the trace, around the faults and the end; default about 20 MB"};
inline constexpr OptionSpec out_option{"--out", "DIR",
                                       "Directory for the results; default a folder in results/"};
inline constexpr OptionSpec expect_option{"--expect", "violation",
                                          "Exit with 0 only if a property is violated"};
inline constexpr OptionSpec quiet_option{"-q,--quiet", "", "Show only the verdict"};
inline constexpr OptionSpec jobs_option{
    "-j,--jobs", "N", "Number of parallel runs; default one per CPU, if memory allows"};
inline constexpr OptionSpec for_option{"--for", "TIME",
                                       "Stop after this much wall-clock time, as in 10m"};
inline constexpr OptionSpec resume_option{"--resume", "",
                                          "Continue where the same command has stopped"};
inline constexpr OptionSpec json_option{"--json", "", "Print the result as JSON"};
inline constexpr OptionSpec markdown_option{"--markdown", "",
                                            "Print a page of the guide's reference"};
inline constexpr OptionSpec color_option =
    choice_option<ColorChoice>("--color", "When to use colour; default auto");

// Reads --set, --until, --recordings, --program and --allow-programs, and also --profile and
// --require if the command has them.
ScenarioOptions scenario_options(const Arguments& arguments, std::string file);
// Returns the options by which the user has allowed programs, each with a leading space, for a
// printed command that runs the same programs. Such a command never goes into a file.
std::string consent_arguments(const Arguments& arguments);
SeedList seeds_of(const Arguments& arguments, std::string_view fallback = {});
// Returns the value of --jobs, or 0 for the default.
std::uint32_t jobs_of(const Arguments& arguments);
// Returns `jobs` unless it is 0. The default is a job for each CPU that the process may use, but no
// more than its memory holds if each run takes all of its budget.megabytes. Without scenarios,
// the default of that key counts.
std::uint32_t jobs_or_default(std::uint32_t jobs, std::span<const Scenario> scenarios);
TraceLevel trace_of(const Arguments& arguments);
// Returns 0 if the option is not given; see RecordingOptions::trace_cap.
std::uint64_t trace_cap_of(const Arguments& arguments);
bool expects_violation(const Arguments& arguments);
Format format_of(const Arguments& arguments);
// Returns ExitCode::held, or io_error if the text could not be written.
ExitCode print_text(const std::string& text);
// Prints a text that has no structure, such as a script; with --json, as {"text": ...}.
ExitCode print_document(const Arguments& arguments, const std::string& text);
Painter painter_of(const Arguments& arguments);

std::uint64_t whole_milliseconds(Duration duration);

}  // namespace ballast
