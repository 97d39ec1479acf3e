#include "sim/output/grid_table.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t terminal_columns = 100;
// A table with this many rows leaves room on one screen for the answer below it.
constexpr std::size_t screen_rows = 24;
// A table that cannot be made shorter is cut off here.
constexpr std::size_t max_terminal_rows = 40;

std::size_t width_in_terminal(const ResultTable& table) {
  constexpr std::size_t gap = 2;
  const std::vector<std::vector<std::string>> texts = table.texts();
  std::size_t total = 0;
  for (std::size_t column = 0; !texts.empty() && column < texts.front().size(); ++column) {
    std::size_t widest = 0;
    for (const auto& row : texts) widest = std::max(widest, row[column].size());
    total += gap + widest;
  }
  return total;
}

void cut_off(ResultTable& table, std::size_t max_rows, std::string_view complete_source) {
  if (table.rows.size() <= max_rows) return;
  table.footnotes.push_back(formatted("and {}; {} has all cells",
                                      counted(table.rows.size() - max_rows, "more row"),
                                      complete_source));
  table.rows.resize(max_rows);
}

ResultTable row_for_each_cell(const GridTable& grid, bool with_intervals) {
  const bool has_remarks =
      std::ranges::any_of(grid.cells, [](const auto& cell) { return !cell.remark.empty(); });
  ResultTable table;
  for (const GridTable::Cell& cell : grid.cells) {
    ResultRow row;
    for (std::size_t a = 0; a < grid.axes.size(); ++a)
      row.push_back({"", grid.axes[a], cell.settings[a]});
    for (std::size_t m = 0; m < grid.metrics.size(); ++m) {
      const Metric& metric = grid.metrics[m];
      row.push_back({"", metric.name,
                     with_intervals ? estimate_cell(metric.unit, cell.values[m])
                                    : brief_estimate_cell(metric.unit, cell.values[m])});
    }
    if (has_remarks) row.push_back({"", "remark", cell.remark});
    table.rows.push_back(std::move(row));
  }
  return table;
}

// Groups the cells that differ only along one axis.
std::vector<std::vector<const GridTable::Cell*>> lines_along(const GridTable& grid,
                                                             std::size_t axis) {
  std::vector<std::vector<const GridTable::Cell*>> lines;
  for (const GridTable::Cell& cell : grid.cells) {
    const auto line = std::ranges::find_if(lines, [&](const auto& each) {
      std::vector<std::string> moved = each.front()->settings;
      moved[axis] = cell.settings[axis];
      return moved == cell.settings;
    });
    (line == lines.end() ? lines.emplace_back() : *line).push_back(&cell);
  }
  return lines;
}

// Each line along the axis gets a row for each metric, and one for its remarks if it has any.
ResultTable with_axis_as_columns(const GridTable& grid, std::size_t axis) {
  ResultTable table;
  for (const std::vector<const GridTable::Cell*>& line : lines_along(grid, axis)) {
    const std::size_t first_row = table.rows.size();
    const auto add_row = [&](const std::string& name, const auto& value_of) {
      ResultRow row;
      for (std::size_t a = 0; a < grid.axes.size(); ++a) {
        if (a == axis) continue;
        row.push_back(
            {"", grid.axes[a], table.rows.size() == first_row ? line.front()->settings[a] : ""});
      }
      row.push_back({"", grid.axes[axis] + ":", name});
      for (const GridTable::Cell* cell : line)
        row.push_back({"", visible(cell->settings[axis]), value_of(*cell)});
      table.rows.push_back(std::move(row));
    };
    for (std::size_t m = 0; m < grid.metrics.size(); ++m) {
      add_row(grid.metrics[m].name, [&](const GridTable::Cell& cell) {
        return brief_estimate_cell(grid.metrics[m].unit, cell.values[m]);
      });
    }
    if (std::ranges::any_of(line, [](const auto* cell) { return !cell->remark.empty(); }))
      add_row("", [](const GridTable::Cell& cell) { return ResultCell(cell.remark); });
  }
  return table;
}

// Tries each axis as the columns, from the last one on, until the table has few enough rows.
void turn_to_shorten(const GridTable& grid, std::size_t few_rows, ResultTable& table) {
  for (std::size_t axis = grid.axes.size(); axis-- > 0 && table.rows.size() > few_rows;) {
    ResultTable turned = with_axis_as_columns(grid, axis);
    if (turned.rows.size() < table.rows.size() && width_in_terminal(turned) <= terminal_columns)
      table = std::move(turned);
  }
}

}  // namespace

ResultTable GridTable::in_full(std::size_t max_rows, std::string_view complete_source) const {
  ResultTable table = row_for_each_cell(*this, /*with_intervals=*/true);
  cut_off(table, max_rows, complete_source);
  table.add_caveats_of_cells();
  return table;
}

ResultTable GridTable::for_terminal(std::string_view complete_source) const {
  ResultTable table = in_full(max_terminal_rows, complete_source);
  if (cells.size() <= screen_rows && width_in_terminal(table) <= terminal_columns) return table;
  table = row_for_each_cell(*this, /*with_intervals=*/false);
  if (axes.size() > 1) turn_to_shorten(*this, screen_rows, table);
  cut_off(table, max_terminal_rows, complete_source);
  table.footnotes.push_back(formatted("{} has the intervals", complete_source));
  return table;
}

ResultTable GridTable::as_map(std::string_view complete_source) const {
  ResultTable table = row_for_each_cell(*this, /*with_intervals=*/false);
  turn_to_shorten(*this, /*few_rows=*/0, table);
  cut_off(table, max_terminal_rows, complete_source);
  return table;
}

std::string GridTable::cells_with(std::string_view remark, std::size_t most) const {
  const std::size_t last = axes.size() - 1;
  std::vector<std::vector<std::string>> phrases;  // Each has a list of values for each axis.
  for (const std::vector<const Cell*>& line : lines_along(*this, last)) {
    std::vector<std::string> values;
    for (const Cell* cell : line) {
      if (cell->remark == remark) values.push_back(cell->settings[last]);
    }
    if (values.empty()) continue;
    std::vector<std::string> phrase = line.front()->settings;
    phrase[last] = joined(values, ",");
    // Two lines share a phrase if they differ only in the axis before the last.
    const auto alike = std::ranges::find_if(phrases, [&](std::vector<std::string> other) {
      other[last - 1] = phrase[last - 1];
      return other == phrase;
    });
    if (alike == phrases.end()) {
      phrases.push_back(std::move(phrase));
    } else {
      (*alike)[last - 1] += "," + phrase[last - 1];
    }
  }
  std::vector<std::string> texts;
  for (const std::vector<std::string>& phrase : phrases) {
    if (texts.size() < most) texts.push_back(visible(grid_label(axes, phrase, " with ")));
  }
  if (phrases.size() > most) texts.push_back(formatted("and {} more", phrases.size() - most));
  return joined(texts, "; ");
}

std::string grid_label(std::span<const std::string> axes, std::span<const std::string> settings,
                       std::string_view separator) {
  std::vector<std::string> parts;
  for (std::size_t a = 0; a < axes.size(); ++a) {
    const bool speaks_for_itself = axes[a] == "file" || axes[a] == "setting";
    parts.push_back(speaks_for_itself ? settings[a] : formatted("{}={}", axes[a], settings[a]));
  }
  return joined(parts, separator);
}

std::string span_text(const CellSpec& cell) {
  if (!cell.profile.empty()) return "runs with random faults";
  const Duration from = cell.warmup.value_or(cell.measure_from);
  if (from == Duration{}) return "the first " + to_text(cell.length);
  return formatted("the time after the warm-up, from {} to {}", from, cell.length);
}

ResultRow span_columns(const CellSpec& cell, const CellTotals& totals) {
  const std::string span =
      to_text(cell.warmup.value_or(cell.measure_from)) + ".." + to_text(cell.length);
  return {{"steady", cell.warmup.has_value() && totals.metrics.steadiness.is_settled()},
          {"span", cell.profile.empty() ? span : ResultCell()}};
}

}  // namespace ballast
