#include "sim/curve/commands/variants.h"

#include <algorithm>
#include <cctype>

#include "sim/base/escape.h"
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
  if (axis.values.size() < 2) {
    throw UsageError{ErrorCode::wrong_value,
                     formatted("--vary {}: got one value; expected two or more", axis.path)};
  }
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

std::vector<GridAxis> parse_axes(const std::vector<std::string>& texts) {
  std::vector<GridAxis> axes;
  std::size_t cells = 1;
  for (const std::string& text : texts) {
    cells *= axes.emplace_back(parse_axis(text)).values.size();
    if (cells <= GridAxis::max_cells) continue;
    throw UsageError{ErrorCode::too_large, formatted("--vary: the grid has more than {} cells",
                                                     with_commas(GridAxis::max_cells))};
  }
  return axes;
}

VariantGrid load_files(const Arguments& arguments, ScenarioLoader& loader) {
  VariantGrid grid{{{"file", {}}}, {"file"}};
  const auto add = [&](const std::string& name, Scenario scenario) {
    grid.axes[0].values.push_back(name);
    grid.cells.push_back({{name}, grid.scenarios.size()});
    grid.scenarios.push_back(std::move(scenario));
  };
  for (const std::string& file : arguments.all("FILES")) {
    std::vector<Scenario> sides = loader.load_with_real(scenario_options(arguments, file));
    add(visible(utf8(file)), std::move(sides.front()));
    if (loader.has_real()) add(visible(utf8(file)) + " (real)", std::move(sides.back()));
  }
  return grid;
}

// `errors` has one for each cell. A value without a valid cell is a mistake of the user.
void require_valid_cell_for_each_value(const VariantGrid& grid,
                                       const std::vector<InputError>& errors) {
  for (std::size_t axis = grid.axes.size(); axis-- > 0;) {
    for (const std::string& value : grid.axes[axis].values) {
      const auto has_value = [&](const auto& cell) { return cell.settings[axis] == value; };
      const auto is_valid = [&](const auto& cell) { return has_value(cell) && cell.variant; };
      if (std::ranges::any_of(grid.cells, is_valid)) continue;
      const auto first = std::ranges::find_if(grid.cells, has_value) - grid.cells.begin();
      InputError error = errors[static_cast<std::size_t>(first)];
      if (grid.axes.size() > 1) {
        error.text.insert(0, formatted("ballast: no cell with {}={} is valid; the first has:\n",
                                       grid.axes[axis].path, visible(value)));
      }
      throw error;
    }
  }
}

VariantGrid load_cells(const Arguments& arguments, ScenarioLoader& loader) {
  VariantGrid grid{parse_axes(arguments.all("--vary")), {}};
  ScenarioOptions options = scenario_options(arguments, arguments.all("FILES").front());
  loader.load(options, nullptr);  // An error of the file itself must not be blamed on a value.
  std::vector<std::string> paths;
  std::vector<InputError> errors;
  for (const std::vector<std::string>& settings : grid_points(grid.axes)) {
    options.varied.clear();
    for (std::size_t a = 0; a < settings.size(); ++a) {
      const std::string& path = grid.axes[a].path;
      options.varied.push_back(path == "setting" ? settings[a] : path + "=" + settings[a]);
    }
    VariantGrid::Cell& cell = grid.cells.emplace_back(VariantGrid::Cell{settings});
    errors.emplace_back();
    try {
      grid.scenarios.push_back(loader.load(options, &paths));
    } catch (const InputError& error) {
      errors.back() = error;
      if (!error.reports.empty()) cell.why_invalid = error.reports.front().message;
      continue;
    }
    cell.variant = grid.scenarios.size() - 1;
    require_independent_axes(paths);
    if (std::ranges::count(paths, "seed") > 0)
      throw UsageError{ErrorCode::no_effect, "--vary seed has no effect; use --seeds"};
  }
  require_valid_cell_for_each_value(grid, errors);
  grid.names = axis_names(grid.axes, paths);
  for (std::size_t a = 0; a < paths.size(); ++a) {
    if (grid.axes[a].path == "setting") {
      grid.names[a] = "setting";
    } else {
      grid.axes[a].path = paths[a];
    }
  }
  return grid;
}

}  // namespace

VariantGrid load_variants(const Arguments& arguments) {
  const std::vector<std::string>& files = arguments.all("FILES");
  const std::unique_ptr<ScenarioLoader> loader = loader_for(arguments, files);
  const bool has_sides = files.size() > 1 || loader->has_real();
  if (has_sides == arguments.has("--vary"))
    throw UsageError{ErrorCode::missing_argument,
                     "give either several files, or one file and --vary PATH=A,B,C"};
  return has_sides ? load_files(arguments, *loader) : load_cells(arguments, *loader);
}

}  // namespace ballast
