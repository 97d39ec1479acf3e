// The catalogue of mutants, each with its source, the property that it breaks, and a scenario in
// which a sweep finds it. The entries come from the bugs.json beside each algorithm.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/value.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Classifies a mutant by the median number of events until its first violation, with all checks on:
// up to 10^3, and so on. The last class also holds all that are rarer.
enum class Rarity : std::uint8_t { e3, e4, e5, e6, e7 };
constexpr auto enumerators(Rarity) {
  return std::array<std::string_view, 5>{"1e3", "1e4", "1e5", "1e6", "1e7"};
}

// A mutant is an algorithm with one known bug. `source` cites the report of the bug, `property`
// names what it violates, and `needs` lists the faults and options that expose it.
struct MutantInfo {
  std::string id;
  std::string source;
  std::string property;
  std::vector<std::string> needs;
  std::uint32_t min_nodes = 3;
  Rarity rarity = Rarity::e5;
  // An equivalent mutant is harmless, so any violation is a false alarm.
  bool equivalent = false;
  // The default sweep is known to miss a mutant that survives.
  bool survives = false;
  // This option of the algorithm enables the mutant.
  std::string option = "bug";
  std::string scenario;
  std::string profile;
  std::string why;

  // Returns the name of the mutant's scenario, which defaults to the name of its algorithm.
  std::string scenario_name() const {
    return scenario.empty() ? id.substr(0, id.find('.')) : scenario;
  }
  // Returns the id without its algorithm, which is the value for the option `bug`.
  std::string bug_name() const { return id.substr(id.find('.') + 1); }

  static constexpr std::string_view name = "mutant";
  static constexpr auto fields = Fields{
      field("id", &MutantInfo::id, "The algorithm and the mutant: raft.commit_prior_term.")
          .needed(),
      field("source", &MutantInfo::source, "The bug report or paper that describes it.").needed(),
      field("property", &MutantInfo::property, "The violated property; empty if harmless.")
          .needed(),
      field("needs", &MutantInfo::needs, "The faults and options that expose the bug."),
      field("smallest", &MutantInfo::min_nodes, "The fewest nodes with which it shows."),
      field("class", &MutantInfo::rarity,
            "A bound on the median number of events until it is found."),
      field("equivalent", &MutantInfo::equivalent,
            "Whether the mutant is harmless: any violation is then a false alarm."),
      field("survives", &MutantInfo::survives,
            "Whether the default sweep is known not to find it within 10^7 events; once it does, "
            "the benchmark fails until this mark is removed."),
      field("option", &MutantInfo::option,
            "The option that enables the mutant: bug, or the name of a boolean option."),
      field("scenario", &MutantInfo::scenario,
            "The scenario to run; defaults to the one named after the algorithm."),
      field("profile", &MutantInfo::profile,
            "Replaces the default profile, if the correct algorithm does not tolerate its faults."),
      field("why", &MutantInfo::why, "Further notes.")};
};

class BugCatalogue {
 public:
  // Reads a bugs.json: {"scenarios": {name: scenario}, "bugs": [mutant]}. Reports every error
  // in it and returns false if there is any.
  bool add(std::string_view text, std::string_view name, Problems& problems);

  const std::vector<MutantInfo>& mutants() const { return mutants_; }
  const MutantInfo* find(std::string_view id) const;

  // These load the mutant's scenario. They throw InputError if it is missing or invalid.
  Scenario with_mutant(const MutantInfo& mutant) const;
  Scenario without_mutant(const MutantInfo& mutant) const;

 private:
  const Value& scenario_of(const MutantInfo& mutant) const;

  std::vector<Value> scenarios_;  // Value::key holds the name of each.
  std::vector<MutantInfo> mutants_;
};

// Loads the bugs.json files of all registered algorithms.
BugCatalogue built_in_bugs();

}  // namespace ballast
