// The ways to draw a run, and the one rule that shares a sweep among them. Each way is a row, with
// a file in rows/.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "sim/nemesis/context.h"
#include "sim/nemesis/profile.h"

namespace ballast {

// What is being swept. It is the same for all seeds.
struct Swept {
  const Scenario& scenario;
  const Profile& profile;
  const BaselineRuns& baseline_runs;
  const Baseline& baseline = baseline_runs.of(scenario, profile);

  // Describes the first group of the scenario, or of a run that has been drawn from it.
  NemesisContext context() const { return context(scenario); }
  NemesisContext context(const Scenario& run) const {
    return context_of(run, run.groups.front(), baseline);
  }
  // Estimates the events of a run with faults that lasts so long.
  std::uint64_t events_in(Duration length) const;
};

struct NemesisRow {
  std::string_view name;
  // The profile gives this share of the work to several rows, which divide it by their weights.
  WorkShare share;
  std::uint64_t weight = 1;
  std::optional<Family> needed_family = {};
  bool (*suits)(const Swept&) = [](const Swept&) { return true; };
  // Estimates the events of a usual run.
  std::uint64_t (*cost)(const Swept&);
  // Turns a copy of the scenario, which already has its seed, into the run.
  void (*draw)(Scenario&, const Swept&);
  bool checks_liveness = true;

  bool is_allowed_by(const Profile& profile) const;
  bool is_drawn_for(const Swept& swept) const {
    return is_allowed_by(swept.profile) && suits(swept);
  }
};

// A constant of this type adds its row to the table.
struct RegisterRow {
  explicit RegisterRow(const NemesisRow& row);
};

// The rows are sorted by name.
std::span<const NemesisRow> nemesis_table();

const NemesisRow& row_of_seed(const Swept& swept, std::uint64_t seed);

}  // namespace ballast
