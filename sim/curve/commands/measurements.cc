#include "sim/curve/commands/measurements.h"

#include <algorithm>

#include "sim/base/measured.h"
#include "sim/base/similar_names.h"
#include "sim/command/load.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr std::size_t max_measured_rows = 1'000;

struct NamedHeading {
  std::string name;
  std::string_view unit = {};
};

class MeasurementReader {
 public:
  MeasurementReader(const ScenarioOptions& options, Table& table, Problems& problems)
      : options_(options),
        scenario_(require_scenario(options)),
        metrics_(nameable_metrics(scenario_)),
        table_(table),
        problems_(problems) {}

  bool check_header(RecordingLines& file) {
    file.allow_roles(roles());
    for (const std::string_view role : roles()) {
      const NamedColumn* const named = file.named(role);
      if (named != nullptr && !named->column.empty() && !table_.find(plain_heading(named->column)))
        problems_.add(ErrorCode::missing_key, table_.at(0),
                      "no column is called " + in_quotes(named->column));
    }
    for (std::size_t i = 0; i < table_.headings().size(); ++i) {
      const NamedHeading heading = heading_at(i);
      if (std::ranges::contains(headings_, heading.name, &NamedHeading::name)) {
        problems_.add(ErrorCode::duplicate, table_.at(i),
                      "the column " + in_quotes(heading.name) + " appears twice");
      }
      headings_.push_back(heading);
    }
    if (std::ranges::none_of(headings_, is_load, &NamedHeading::name)) {
      problems_.add(ErrorCode::missing_key, table_.at(0),
                    "no column is called \"clients\" or \"load\"");
    }
    if (std::ranges::none_of(headings_, [&](const auto& each) { return is_metric(each.name); })) {
      problems_.add(ErrorCode::missing_key, table_.at(0),
                    "no column holds a metric; expected " + one_of(metric_names()));
    }
    return problems_.empty();
  }

  MeasuredPoint read_row() {
    MeasuredPoint point;
    std::size_t loads = 0;
    bool has_value = false;
    for (std::size_t i = 0; i < headings_.size(); ++i) {
      if (table_.cell(i).empty()) continue;
      loads += is_load(headings_[i].name);
      has_value |= is_metric(headings_[i].name);
      read_cell(i, point);
    }
    if (loads != 1)
      problems_.add(ErrorCode::wrong_value, table_.at(0), "a row needs either clients or load");
    if (!has_value)
      problems_.add(ErrorCode::missing_key, table_.at(0), "the row has no measured value");
    point.label += to_text(point.load);
    return point;
  }

 private:
  std::vector<std::string_view> metric_names() const {
    std::vector<std::string_view> names;
    for (const Metric& metric : metrics_) names.push_back(metric.name);
    return names;
  }
  std::vector<std::string_view> roles() const {
    std::vector<std::string_view> names = metric_names();
    names.append_range(std::array<std::string_view, 3>{"clients", "load", "predict"});
    return names;
  }
  static bool is_load(std::string_view name) { return name == "clients" || name == "load"; }
  bool is_metric(std::string_view name) const {
    return find_metric(name, scenario_).metric.has_value();
  }

  // The user may name the column of a metric or of the load. A setting keeps its spelling.
  NamedHeading heading_at(std::size_t index) {
    for (const std::string_view role : roles()) {
      const std::string plain = plain_heading(role);
      const std::string_view name = plain;
      const std::optional<Column> column = table_.column_for(role, {&name, 1}, false);
      if (column && column->index == index) return {std::string(role), column->unit};
    }
    const std::string& heading = table_.headings()[index];
    return {is_metric(lower(heading)) ? lower(heading) : heading};
  }

  void read_cell(std::size_t index, MeasuredPoint& point) {
    const auto& [name, unit] = headings_[index];
    if (is_load(name)) {
      const std::optional<OfferedLoad> load = parse_load(table_.number(index), name == "clients");
      if (!load) return table_.wrong(index, load_form(name == "clients"));
      point.load = *load;
    } else if (name == "predict") {
      const std::string answer = lower(table_.cell(index));
      if (answer != "yes" && answer != "no") return table_.wrong(index, "yes or no");
      point.is_predicted = answer == "yes";
    } else if (const auto metric = find_metric(name, scenario_).metric) {
      const std::optional<Duration> time = parse_measured(table_.number(index), unit);
      std::optional<std::uint64_t> value = parse_bound(table_.number(index), metric->unit);
      if (time && !value) value = parse_bound(to_text(*time), metric->unit);
      if (!value || *value == 0)
        return table_.wrong(index, std::string(bound_form(metric->unit)) + ", above 0");
      point.metrics.push_back(*metric);
      point.values.push_back(*value);
    } else {
      const bool is_number = parse_measured(table_.number(index), "s").has_value();
      read_setting({.kind = Value::Kind::string,
                    .text = is_number ? table_.number(index) : std::string(table_.cell(index)),
                    .at = table_.at(index),
                    .key = name},
                   point);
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
  Table& table_;
  Problems& problems_;
  std::vector<NamedHeading> headings_;
};

}  // namespace

std::vector<MeasuredPoint> read_measurements(const std::string& file,
                                             const ScenarioOptions& options) {
  const FileText content = read_file(file_without_columns(file));
  if (content.status != FileStatus::complete) throw content.to_error(file);
  Problems problems;
  std::vector<Note> notes;
  RecordingLines lines(file, problems, notes, content.text);
  std::vector<MeasuredPoint> points;
  while (problems.empty() && lines.next()) {
    Table table(lines);
    if (table.is_title()) continue;
    MeasurementReader reader(options, table, problems);
    for (const bool is_good = reader.check_header(lines);
         is_good && points.size() <= max_measured_rows && table.next();)
      points.push_back(reader.read_row());
    break;
  }
  if (problems.empty() && (points.empty() || points.size() > max_measured_rows)) {
    problems.add(
        ErrorCode::wrong_value, {lines.at().source},
        "expected a header and 1 to 1,000 rows, such as \"clients,throughput\" and \"100,19500\"");
  }
  if (!problems.empty()) throw problems.to_error();
  return points;
}

}  // namespace ballast
