#include "sim/curve/commands/variants.h"

#include <algorithm>
#include <cctype>

#include "sim/base/escape.h"
#include "sim/command/cells.h"
#include "sim/command/load.h"

namespace ballast {
namespace {

// Returns the path of a value of --vary that begins another setting, as in "PATH=A", or else "".
std::string own_path(const std::string& value) {
  const auto end = std::ranges::find_if_not(value, [](unsigned char each) {
    return std::isalnum(each) != 0 || each == '_' || each == '.' || each == '-';
  });
  return end != value.end() && *end == '=' ? std::string(value.begin(), end) : "";
}

GridAxis parse_axis(const std::string& text) {
  GridAxis axis = parse_grid(text);
  if (std::ranges::all_of(axis.values, [](const auto& each) { return own_path(each).empty(); }))
    return axis;
  std::string path = std::exchange(axis.path, "setting");
  for (std::string& value : axis.values) {
    if (const std::string other = own_path(value); !other.empty()) {
      path = other;
    } else {
      value = formatted("{}={}", path, value);
    }
  }
  return axis;
}

std::vector<GridAxis> axes_of(const Arguments& arguments, std::size_t max_cells) {
  std::vector<GridAxis> axes;
  if (arguments.all("FILES").size() > 1) axes.push_back({"file", arguments.all("FILES")});
  for (const std::string& text : arguments.all("--vary")) axes.push_back(parse_axis(text));
  std::size_t cells = 1;
  for (const GridAxis& axis : axes) {
    cells *= axis.values.size();
    if (cells <= max_cells) continue;
    throw UsageError{
        ErrorCode::too_large,
        formatted("the files and --vary make more than {} settings", with_commas(max_cells))};
  }
  return axes;
}

// Each model is followed by its real product.
VariantGrid load_with_real(const Arguments& arguments, ScenarioLoader& loader) {
  if (arguments.has("--vary"))
    throw UsageError{ErrorCode::conflict, "--vary cannot change a real product"};
  VariantGrid grid{{{"file", {}}}, {"file"}};
  grid.has_real = true;
  for (const std::string& file : arguments.all("FILES")) {
    const ScenarioOptions options = scenario_options(arguments, file);
    for (Scenario& side : loader.load_with_real(options)) {
      const std::string name = visible(utf8(file)) + (grid.plans.size() % 2 == 1 ? " (real)" : "");
      grid.axes[0].values.push_back(name);
      grid.cells.push_back({{name}, grid.plans.size()});
      grid.plans.push_back(cell_of(options, std::move(side)));
    }
  }
  return grid;
}

// A value without a valid cell is a mistake of the user.
void require_valid_cell_for_each_value(const VariantGrid& grid) {
  for (std::size_t axis = grid.axes.size(); axis-- > 0;) {
    for (const std::string& value : grid.axes[axis].values) {
      const auto has_value = [&](const auto& cell) { return cell.settings[axis] == value; };
      const auto is_valid = [&](const auto& cell) { return has_value(cell) && cell.variant; };
      if (std::ranges::any_of(grid.cells, is_valid)) continue;
      InputError error = std::ranges::find_if(grid.cells, has_value)->error;
      if (grid.axes.size() > 1) {
        error.text.insert(0, formatted("ballast: no cell with {}={} is valid; the first has:\n",
                                       grid.axes[axis].path, visible(value)));
      }
      throw error;
    }
  }
}

// Returns the full path of each axis, unless the cell is invalid.
std::optional<std::vector<std::string>> load_cell(const Arguments& arguments,
                                                  ScenarioLoader& loader, VariantGrid& grid,
                                                  VariantGrid::Cell& cell) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const bool has_files = files.size() > 1;
  ScenarioOptions options = scenario_options(arguments, has_files ? cell.settings[0] : files[0]);
  for (std::size_t a = has_files; a < grid.axes.size(); ++a) {
    const std::string& path = grid.axes[a].path;
    options.varied.push_back((path == "setting" ? "" : path + "=") + cell.settings[a]);
  }
  std::vector<std::string> paths;
  std::optional<Scenario> scenario;
  try {
    scenario = loader.load(options, &paths);
  } catch (const InputError& error) {
    if (options.varied.empty()) throw;
    cell.error = error;
    return std::nullopt;
  }
  cell.variant = grid.plans.size();
  grid.plans.push_back(cell_of(options, std::move(*scenario)));
  require_independent_axes(paths);
  if (std::ranges::count(paths, "seed") > 0)
    throw UsageError{ErrorCode::no_effect, "--vary seed has no effect; use --seeds"};
  if (has_files) paths.insert(paths.begin(), "file");
  return paths;
}

}  // namespace

VariantGrid load_variants(const Arguments& arguments, std::size_t max_cells,
                          bool chooses_arrivals) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  if (loader->has_real()) return load_with_real(arguments, *loader);
  VariantGrid grid{axes_of(arguments, max_cells), {}};
  // An error of a file itself must not be blamed on a value.
  if (arguments.has("--vary")) {
    for (const std::string& file : files) loader->load(scenario_options(arguments, file), nullptr);
  }
  std::vector<std::string> paths;
  for (const std::vector<std::string>& settings : grid_points(grid.axes)) {
    VariantGrid::Cell& cell = grid.cells.emplace_back(VariantGrid::Cell{settings});
    paths = load_cell(arguments, *loader, grid, cell).value_or(paths);
    if (cell.variant && chooses_arrivals) loader->drop_arrivals(grid.plans.back().scenario);
  }
  require_valid_cell_for_each_value(grid);
  grid.names = axis_names(grid.axes, paths);
  for (std::size_t a = 0; a < paths.size(); ++a) {
    grid.typed_paths.push_back(grid.axes[a].path);
    if (grid.axes[a].path != "setting") grid.axes[a].path = paths[a];
  }
  if (files.size() == 1) return grid;
  for (std::string& file : grid.axes[0].values) file = visible(utf8(file));
  for (VariantGrid::Cell& cell : grid.cells) cell.settings[0] = visible(utf8(cell.settings[0]));
  return grid;
}

}  // namespace ballast
