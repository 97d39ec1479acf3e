// Turns the options and files of `ballast sweep` into a plan.
#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "sim/command/cells.h"
#include "sim/command/load.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/version.h"
#include "sim/scenario/json.h"
#include "sim/sweep/commands/sweep.h"

namespace ballast {
namespace {

// Builds the plan of a sweep, with a cell for each file at each point of the grid.
class Planner {
 public:
  explicit Planner(const SweepCommand& command) : command_(command) { loaded_.plan = command.plan; }

  LoadedPlan make() {
    for (const std::string& file : command_.files) add_file(file);
    error_.append(problems_.to_error());
    if (!error_.reports.empty()) throw error_;
    ask_of_cells(cells_, command_.metrics, command_.scenario.require);
    for (const std::span<CellPlan> sides : cells_by_file(cells_)) share_defaults(sides);
    for (CellPlan& each : cells_) loaded_.add_cell(std::move(each));
    SweepPlan& plan = loaded_.plan;
    require_independent_axes(plan.axis_paths);
    for (std::size_t axis = 0; axis < plan.axis_paths.size(); ++axis) check_axis(axis);
    plan.axis_names = axis_names(command_.grid, plan.axis_paths);
    plan.tool = tool_version();
    plan.build = build_digest();
    plan.seeds = command_.seeds.text();
    plan.corpus = corpus_directory();
    plan.result_folder = result_folder();
    return std::move(loaded_);
  }

 private:
  void add_file(const std::string& file) {
    const FileText text = read_scenario_file(file);
    if (text.status != FileStatus::complete) return error_.append(text.to_error(file));
    ScenarioOptions options = command_.scenario;
    options.file = file;
    options_change_scenario_ = options_change_scenario_ || changes_scenario(options, text.text);
    for (const std::vector<std::string>& values : grid_points(command_.grid)) {
      options.varied.clear();
      for (std::size_t i = 0; i < values.size(); ++i) {
        options.varied.push_back(command_.grid[i].path + "=" + values[i]);
      }
      std::vector<std::string> paths;
      std::optional<Scenario> scenario = load_text(options, text.text, problems_, &paths);
      if (!scenario) continue;
      name_axes(paths);
      add_cell(options, values, std::move(*scenario));
    }
  }

  // The results name an axis by its full path, unless that path differs between the cells.
  void name_axes(const std::vector<std::string>& paths) {
    std::vector<std::string>& names = loaded_.plan.axis_paths;
    if (names.empty()) names = paths;
    for (std::size_t i = 0; i < paths.size(); ++i) {
      if (names[i] != paths[i]) names[i] = command_.grid[i].path;
    }
  }

  // Refuses an axis whose values would label runs that did not use them.
  void check_axis(std::size_t axis) const {
    if (command_.grid[axis].values.size() < 2) return;
    // The axis has an effect if two cells that differ only along it have different digests. The key
    // holds the values of the other axes, and the file in place of this axis.
    std::map<std::vector<std::string>, std::string> digests;
    for (const CellSpec& cell : loaded_.plan.cells) {
      std::vector<std::string> other_coordinates = cell.values;
      other_coordinates[axis] = cell.file;
      if (digests.emplace(std::move(other_coordinates), cell.digest).first->second != cell.digest)
        return;
    }
    throw UsageError{ErrorCode::no_effect,
                     "--vary " + command_.grid[axis].path +
                         " has no effect: all its values give the same scenario; another option or "
                         "setting, such as workload.load, may override it"};
  }

  // A scenario without faults is swept with the default profile.
  void add_cell(ScenarioOptions options, const std::vector<std::string>& values,
                Scenario scenario) {
    if (options.profile.empty() && scenario.faults.empty()) options.profile = "default";
    // The seed in the file must not affect the digest: a sweep uses its own seeds.
    scenario.seed = command_.seeds[0];
    try {
      cells_.push_back(cell_of(options, std::move(scenario)));
      cells_.back().spec.values = values;
    } catch (const InputError& error) {
      if (error.exit_code == ExitCode::usage) throw;
      // The errors of the scenarios are reported too, and those of the profile only once.
      if (!std::exchange(has_reported_profile_error_, true)) error_.append(error);
    }
  }

  // Whether --set, --until, --program or --require changes the scenario.
  static bool changes_scenario(const ScenarioOptions& options, const std::string& text) {
    if (!options.program.empty() || !options.require.empty()) return true;
    if (options.set.empty() && !options.until) return false;
    Problems ignored;
    const auto original = load_text(without_changes(options), text, ignored);
    const auto changed = load_text(options, text, ignored);
    return !original || !changed || resolved_json(*original) != resolved_json(*changed);
  }

  std::string corpus_directory() const {
    if (command_.corpus) return *command_.corpus;
    namespace fs = std::filesystem;
    std::error_code ignored;
    if (fs::is_directory(usual_corpus, ignored)) return std::string(usual_corpus);
    // The project may lie on the way down to the scenario.
    const fs::path given = fs::path(command_.files.front()).lexically_normal();
    for (fs::path folder = given.parent_path(); given.is_relative() && !folder.empty();
         folder = folder.parent_path()) {
      if (*folder.begin() != ".." && fs::is_directory(folder / usual_corpus, ignored))
        return folder / usual_corpus;
    }
    // The sweep may start in a subfolder of the project, which has the scenario too.
    const fs::path scenario = fs::weakly_canonical(fs::absolute(command_.files.front()), ignored);
    fs::path way_up;
    for (fs::path folder = fs::current_path(ignored);
         folder.has_relative_path() && !fs::exists(folder / ".git", ignored);) {
      folder = folder.parent_path();
      way_up /= "..";
      const bool has_scenario = std::ranges::mismatch(folder, scenario).in1 == folder.end();
      if (has_scenario && fs::is_directory(folder / usual_corpus, ignored))
        return way_up / usual_corpus;
    }
    return {};
  }

  // Returns "partition_minority/sweep-1..200", with a digest if there are several cells or changes.
  std::string result_folder() const {
    // A long list of seeds is replaced by its digest, because the length of a file name is limited.
    constexpr std::size_t max_seeds_characters = 60;
    const SweepPlan& plan = loaded_.plan;
    const std::string& seeds = plan.seeds;
    std::string name =
        stem_of(plan.cells.front().file) + "/sweep-" +
        (seeds.size() <= max_seeds_characters ? seeds : to_hex(ballast::digest(seeds)));
    if (plan.is_single_scenario() && !options_change_scenario_) return name;
    std::string all;
    for (const CellSpec& cell : plan.cells)
      all += cell.file + shell_arguments(cell.arguments) + cell.digest;
    return name + "-" + to_hex(ballast::digest(all)).substr(0, 8);
  }

  const SweepCommand& command_;
  Problems problems_;
  // Collects the errors of all files.
  InputError error_;
  bool has_reported_profile_error_ = false;
  std::vector<CellPlan> cells_;
  LoadedPlan loaded_;
  bool options_change_scenario_ = false;
};

}  // namespace

LoadedPlan load_plan(const SweepCommand& command) { return Planner(command).make(); }

}  // namespace ballast
