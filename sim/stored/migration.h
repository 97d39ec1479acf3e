// The history of the stored formats, as a list of steps. README.md says how to add one.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/value.h"
#include "sim/stored/formats.h"

namespace ballast::stored {

// The part of a result that a migration changes.
enum class Part : std::uint8_t {
  scenario,  // It is a stored scenario, or that of a repro.json.
  repro,
  run_summary,
  sweep_summary,
  curve_summary,
  comparison_summary,
  trace_record,  // Each line of trace.jsonl after the first is one.
  sweep_table    // runs.csv or grid.csv is a list of objects, whose members are strings.
};

// The file that is being upgraded.
struct StoredFile {
  std::string path;
  std::vector<Note> replacements = {};

  // Notes a setting whose successor is not exact: replaced(R"(budget "leaky")", R"("tokens")").
  void replaced(std::string_view old_setting, std::string_view successor);
};

struct Migration {
  Part part;
  void (*apply)(Value& value, StoredFile& file);
};

struct Version {
  std::uint64_t major = 0;
  std::uint64_t minor = 0;
  friend auto operator<=>(const Version&, const Version&) = default;
};

// The first version that has written these formats, and the migrations that lead to them from
// those of the step before.
struct FormatStep {
  Version version;
  StoredFormats formats;
  std::vector<Migration> migrations;
};

// The first step has no migrations, and the last has the present formats.
const std::vector<FormatStep>& steps();

std::vector<Migration> migrations_within_0_2();
std::vector<Migration> migrations_to_0_3();
std::vector<Migration> migrations_to_0_4();
std::vector<Migration> migrations_within_0_4();
std::vector<Migration> migrations_to_ready_clients();
std::vector<Migration> migrations_to_one_engine();
std::vector<Migration> migrations_to_small_runs();

}  // namespace ballast::stored
