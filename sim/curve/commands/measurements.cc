#include "sim/curve/commands/measurements.h"

#include <algorithm>

#include "sim/base/csv.h"
#include "sim/base/similar_names.h"
#include "sim/command/load.h"

namespace ballast {
namespace {

constexpr std::size_t max_measured_rows = 1'000;

class MeasurementReader {
 public:
  MeasurementReader(const ScenarioOptions& options, const CsvRow& header, Problems& problems)
      : options_(options),
        scenario_(require_scenario(options)),
        metrics_(nameable_metrics(scenario_)),
        header_(header),
        problems_(problems) {}

  bool check_header() {
    const auto& names = header_.cells;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (std::count(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(i), names[i]) > 0) {
        problems_.add(ErrorCode::duplicate, header_.cell(i, "").at,
                      "the column " + in_quotes(names[i]) + " appears twice");
      }
    }
    const auto is_load = [](std::string_view name) { return name == "clients" || name == "load"; };
    if (std::none_of(names.begin(), names.end(), is_load)) {
      problems_.add(ErrorCode::missing_key, header_.cell(0, "").at,
                    "no column is called \"clients\" or \"load\"");
    }
    if (std::none_of(names.begin(), names.end(),
                     [&](auto name) { return find_metric(name, scenario_).metric; })) {
      problems_.add(ErrorCode::missing_key, header_.cell(0, "").at,
                    "no column holds a metric; expected " + one_of(metric_names()));
    }
    return problems_.empty();
  }

  MeasuredPoint read_row(const CsvRow& row) {
    MeasuredPoint point;
    if (!row.has_cells(header_.cells.size(), problems_)) return point;
    const std::size_t before = problems_.count();
    std::size_t loads = 0;
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      if (row.cells[i].empty()) continue;
      const Value cell = row.cell(i, header_.cells[i]);
      loads += cell.key == "clients" || cell.key == "load";
      read_cell(cell, point);
    }
    if (loads != 1)
      problems_.add(ErrorCode::wrong_value, row.cell(0, "").at,
                    "a row needs either clients or load");
    if (problems_.count() == before && point.values.empty()) {
      problems_.add(ErrorCode::missing_key, row.cell(0, "").at, "the row has no measured value");
    }
    point.label += to_text(point.load);
    return point;
  }

 private:
  std::vector<std::string_view> metric_names() const {
    std::vector<std::string_view> names;
    for (const Metric& metric : metrics_) names.push_back(metric.name);
    return names;
  }
  void wrong(const Value& cell, std::string_view expected) {
    problems_.add(ErrorCode::wrong_value, cell.at,
                  formatted("{} is {}; expected {}", cell.key, in_quotes(cell.text), expected));
  }

  void read_cell(const Value& cell, MeasuredPoint& point) {
    if (cell.key == "clients" || cell.key == "load") {
      const std::optional<OfferedLoad> load = parse_load(cell.text, cell.key == "clients");
      if (!load) return wrong(cell, load_form(cell.key == "clients"));
      point.load = *load;
    } else if (cell.key == "predict") {
      if (cell.text != "yes" && cell.text != "no") return wrong(cell, "yes or no");
      point.is_predicted = cell.text == "yes";
    } else if (const auto metric = find_metric(cell.key, scenario_).metric) {
      const std::optional<std::uint64_t> value = parse_bound(cell.text, metric->unit);
      if (!value || *value == 0)
        return wrong(cell, std::string(bound_form(metric->unit)) + ", above 0");
      point.metrics.push_back(*metric);
      point.values.push_back(*value);
    } else {
      read_setting(cell, point);
    }
  }

  void read_setting(const Value& cell, MeasuredPoint& point) {
    point.settings.push_back(cell.key + "=" + cell.text);
    ScenarioOptions changed = options_;
    changed.varied = point.settings;
    const Loaded loaded = load(changed);
    const std::string why = loaded.scenario ? why_load_is_fixed(*loaded.scenario)
                                            : loaded.problems.sorted().front().sentence;
    if (!why.empty()) {
      point.settings.pop_back();
      problems_.add(ErrorCode::unknown_key, cell.at,
                    formatted("the column {} is no metric ({}), and as a setting it fails: {}",
                              in_quotes(cell.key), one_of(metric_names()), why),
                    std::string(closest(cell.key, metric_names())));
    }
    const bool is_number = cell.text.find_first_of("0123456789") == 0;
    point.label += (is_number ? cell.key + " " : "") + cell.text + ", ";
  }

  const ScenarioOptions& options_;
  Scenario scenario_;
  std::vector<Metric> metrics_;
  const CsvRow& header_;
  Problems& problems_;
};

}  // namespace

std::vector<MeasuredPoint> read_measurements(const std::string& file,
                                             const ScenarioOptions& options) {
  FileText content = read_file(file);
  if (content.status != FileStatus::complete)
    throw input_error(content.error_code(), content.why, ExitCode::no_input);
  if (content.text.starts_with("\xEF\xBB\xBF")) content.text.erase(0, 3);  // as spreadsheets write
  Problems problems;
  const std::uint32_t source = problems.add_source(file, content.text);
  const std::vector<CsvRow> rows = csv_rows(content.text, source);
  std::vector<MeasuredPoint> points;
  if (rows.size() < 2 || rows.size() > max_measured_rows + 1) {
    problems.add(
        ErrorCode::wrong_value, {source},
        "expected a header and 1 to 1,000 rows, such as \"clients,throughput\" and \"100,19500\"");
  } else if (MeasurementReader reader(options, rows.front(), problems); reader.check_header()) {
    for (std::size_t i = 1; i < rows.size(); ++i) points.push_back(reader.read_row(rows[i]));
  }
  if (!problems.empty()) throw problems.to_error();
  return points;
}

}  // namespace ballast
