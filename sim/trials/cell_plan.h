// A cell is one scenario at one point of a grid. For example, two files with `--vary
// network.loss=0,0.1,0.2` make six cells. This file says how the runs of a cell are made.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/note.h"
#include "sim/nemesis/baseline_runs.h"
#include "sim/nemesis/profile.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Says how a run differs from the one that its cell and its seed stand for.
struct RunVariant {
  // The run has no random faults and has not grown, because some bounds are meant for that.
  bool is_as_written = false;
  bool has_larger_budget = false;  // A first attempt has spent the usual one.
  bool has_empty_disks = false;    // In a first attempt, a server has refused its kept disk.
  BALLAST_DESCRIBE(RunVariant, is_as_written, has_larger_budget, has_empty_disks);
};

// What the results need to know of a cell. The shards of a sweep store it.
struct CellSpec {
  std::string file;
  std::vector<std::string> values;  // The cell has one value for each axis of its grid.
  std::string name;                 // The scenario gives itself this name.
  // These options turn the file into this cell. They come in pairs: "--set", "loss=2%".
  std::vector<std::string> arguments;
  // The digest covers the resolved scenario and the profile, before settle() has chosen a duration.
  std::string digest;
  std::optional<Verdict> expect;
  // The profile of random faults is kept as JSON. It is empty if the cell has none.
  std::string profile;
  // The notes warn of settings that may not do what the user expects.
  std::vector<Note> notes = {};
  // A user's replicated store could state its decisions with this line of code. A sweep suggests
  // the line if no run has stated any. It is empty if the advice does not apply.
  std::string decided_line = {};
  bool has_own_faults = false;
  // A run that has spent its budget gets these limits; see BudgetSpec.
  std::uint64_t larger_events = 0;
  std::uint64_t larger_megabytes = 0;
  // With a warm-up, the figures of the requests leave it out, and are meant to be those of the
  // steady state. Otherwise they are those of the span from `measure_from` on.
  Duration length = {};
  Duration measure_from = {};
  std::optional<Duration> warmup = {};
  bool has_settled_pilot = false;  // Other seeds have settled within this length.

  static constexpr auto fields = Fields{field("file", &CellSpec::file).needed(),
                                        field("values", &CellSpec::values).needed(),
                                        field("name", &CellSpec::name).needed(),
                                        field("arguments", &CellSpec::arguments).needed(),
                                        field("digest", &CellSpec::digest).needed(),
                                        field("expect", &CellSpec::expect).needed(),
                                        field("profile", &CellSpec::profile).needed(),
                                        field("notes", &CellSpec::notes),
                                        field("decided_line", &CellSpec::decided_line),
                                        field("has_own_faults", &CellSpec::has_own_faults),
                                        field("larger_events", &CellSpec::larger_events),
                                        field("larger_megabytes", &CellSpec::larger_megabytes),
                                        field("length", &CellSpec::length),
                                        field("warmup", &CellSpec::warmup),
                                        field("measure_from", &CellSpec::measure_from),
                                        field("has_settled_pilot", &CellSpec::has_settled_pilot)};
  friend bool operator==(const CellSpec&, const CellSpec&) = default;
};

// A bound on a count or an extreme is stricter in a longer run, so it is meant for the usual one.
// But an extreme must meet the recurring faults. REQUIRES a scenario that has a cycle_of().
bool is_about_usual_duration(const Requirement& bound, const Scenario& scenario, Duration usual);

struct CellPlan {
  CellSpec spec;
  Scenario scenario;
  std::optional<Profile> profile = {};
  BaselineRuns baseline_runs = {};
  // This is set if the runs have grown, and some bounds depend on the duration. Only the run that
  // is as written has those bounds, and this duration.
  std::optional<Duration> usual_duration = {};

  // Derives the other members of `spec` from the scenario. Call it after the last change of that.
  void describe();
  // Records in the arguments that the scenario has been changed as by --set.
  void note_setting(const std::string& path, const std::string& value);
  // Returns the scenario of one run, including its random faults.
  Scenario scenario_of(std::uint64_t seed, RunVariant variant = {}) const;
};

// Quotes the cell's arguments for a shell, each with a leading space. The value of --program is
// replaced by the shell variable PROGRAM. That option allows a command to run, and the cell may
// come from an untrusted part.json, so the user must supply the command.
//
// For the terminal, pass the consent_arguments() that the user has typed. They come last, and their
// --program takes the place of the variable.
std::string replay_arguments(const CellSpec& cell, const std::string& consent_flags = {});

// Returns the command that repeats one run: "ballast run FILE --seed N", and replay_arguments().
std::string run_command(const CellSpec& cell, std::uint64_t seed, RunVariant variant = {},
                        const std::string& consent_flags = {});

}  // namespace ballast
