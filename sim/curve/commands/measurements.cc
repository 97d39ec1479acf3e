#include "sim/curve/commands/measurements.h"

#include <algorithm>
#include <set>

#include "sim/base/measured.h"
#include "sim/base/similar_names.h"
#include "sim/command/load.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr std::size_t max_measured_rows = 1'000;

struct NamedHeading {
  std::string name;
  std::string unit = {};    // Bare numbers have this one: "ms", "%" or "/s", for example.
  bool is_renamed = false;  // The user has given the name, so it says nothing about the unit.
};

// Takes the unit off a heading such as "p99 (ms)", "p95_ms", "failed %" or "load [req/s]".
NamedHeading split_off_unit(const std::string& heading) {
  std::string text = lower(heading);
  const bool is_bracketed = text.ends_with(')') || text.ends_with(']');
  if (is_bracketed) text.pop_back();
  if (!is_bracketed && text.ends_with('%')) text.insert(text.size() - 1, " ");
  const std::size_t mark = text.find_last_of(is_bracketed ? "([" : "_ ");
  std::string unit = text.substr(mark + 1);
  if (unit.contains('/')) {
    // Any other word may be a multiple, as in kops/s, and stays.
    constexpr std::string_view counts =
        "  1 r req reqs request requests op ops operations queries tx txn txns transactions writes "
        "reads msg msgs messages jobs calls ";
    if (counts.contains(' ' + unit.substr(0, unit.find('/')) + ' ')) unit.erase(0, unit.find('/'));
    if (unit.starts_with('/') && unit_named(unit.substr(1)) == "s") unit = "/s";
  } else if (unit == "rps" || unit == "qps") {
    unit = "/s";
  } else if (!unit_named(unit).empty()) {
    unit = unit_named(unit);
  } else if (unit != "%" && !is_bracketed) {
    return {text};
  }
  if (mark == text.npos) return {lower(heading), is_bracketed ? "" : unit};
  return {text.substr(0, text.find_last_not_of("_ ", mark - 1) + 1), unit};
}

// Writes 1.5e+02 as 150, to nine decimals. Any other text stays as it is.
std::string without_exponent(const std::string& text) {
  const bool is_bare = text.find_first_of("eE") != text.npos && !parse_measured(text, "");
  const std::optional<Duration> billionths = is_bare ? parse_measured(text, "s") : std::nullopt;
  return billionths > Duration{} ? short_fixed_point(billionths->ns, 9) : text;
}

class MeasurementReader {
 public:
  MeasurementReader(const ScenarioOptions& options, Table& table, Problems& problems)
      : options_(options),
        scenario_(require_scenario(options)),
        metrics_(nameable_metrics(scenario_)),
        table_(table),
        problems_(problems) {
    for (const std::string& heading : table.headings()) {
      const std::string name = split_off_unit(heading).name;
      if (is_metric(name)) own_metrics_.push_back(name);
    }
  }

  // A title may have commas too.
  bool is_title(const RecordingLines& file) const {
    const auto is_known = [&](const std::string& heading) {
      const std::string name = split_off_unit(heading).name;
      return is_load(name) || is_metric(name);
    };
    return !file.has_named_columns() && std::ranges::none_of(table_.headings(), is_known);
  }

  bool check_header(RecordingLines& file) {
    file.allow_roles(roles(), /*has_rates=*/true);
    for (const std::string_view role : roles()) {
      const NamedColumn* const named = file.named(role);
      if (named != nullptr && !named->column.empty() && !table_.find(plain_heading(named->column)))
        problems_.add(ErrorCode::missing_key, table_.at(0),
                      "no column is called " + in_quotes(named->column));
    }
    for (std::size_t i = 0; i < table_.headings().size(); ++i) {
      const NamedHeading heading = heading_at(i, file);
      if (std::ranges::contains(headings_, heading.name, &NamedHeading::name)) {
        problems_.add(ErrorCode::duplicate, table_.at(i),
                      "the column " + in_quotes(heading.name) + " appears twice");
      }
      if (plain_heading(split_off_unit(heading.name).name) == "latency") {
        problems_.add(ErrorCode::wrong_value, table_.at(i),
                      "\"latency\" may be a metric or a setting; call the column \"mean\", "
                      "\"p50\" or \"network.latency\"");
      }
      headings_.push_back(heading);
    }
    if (std::ranges::none_of(headings_, is_load, &NamedHeading::name)) {
      problems_.add(ErrorCode::missing_key, table_.at(0),
                    R"(no column is called "clients" or "load"; to use another, )" +
                        file.advice_to_name("load=COLUMN"));
    }
    if (std::ranges::none_of(headings_, [&](const auto& each) { return is_metric(each.name); })) {
      problems_.add(ErrorCode::missing_key, table_.at(0),
                    formatted("no column holds a metric; expected {}; to use another, {}",
                              one_of(metric_names()), file.advice_to_name("p99=COLUMN:ms")));
    }
    return problems_.empty();
  }

  MeasuredPoint read_row(const RecordingLines& file) {
    MeasuredPoint point;
    std::size_t loads = 0;
    bool has_value = false;
    for (std::size_t i = 0; i < headings_.size(); ++i) {
      if (table_.cell(i).empty()) continue;
      loads += is_load(headings_[i].name);
      has_value |= is_metric(headings_[i].name);
      read_cell(i, point, file);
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
    for (const std::string& name : own_metrics_) {
      if (!std::ranges::contains(names, name)) names.push_back(name);
    }
    return names;
  }
  static bool is_load(std::string_view name) { return name == "clients" || name == "load"; }
  bool is_metric(std::string_view name) const {
    return find_metric(name, scenario_).metric.has_value();
  }

  // The user may name the column of a metric or of the load. A setting keeps its spelling.
  NamedHeading heading_at(std::size_t index, const RecordingLines& file) {
    const std::string& heading = table_.headings()[index];
    const NamedHeading own = split_off_unit(heading);
    for (const std::string_view role : roles()) {
      const NamedColumn* const named = file.named(role);
      const bool is_its_column =
          named != nullptr && !named->column.empty()
              ? table_.column_for(role, {}).value_or(Column{~index}).index == index
              : plain_heading(own.name) == plain_heading(role);
      if (!is_its_column) continue;
      return {std::string(role), named != nullptr && !named->unit.empty() ? named->unit : own.unit,
              plain_heading(own.name) != plain_heading(role)};
    }
    return {heading};
  }

  // Returns the cell with the unit of its column, unless it has its own.
  std::string quantity_at(std::size_t index) {
    const std::string number = without_exponent(table_.number(index));
    const bool is_bare = !parse_measured(number, "") && parse_measured(number, "ns");
    return is_bare ? number + headings_[index].unit : number;
  }

  // Returns the unit that the user may have meant for a rate or a share, and else an empty text.
  std::string_view likely_unit_of(const std::string& name) const {
    const std::optional<Metric> metric = find_metric(name, scenario_).metric;
    if (name == "load" || (metric && metric->statistic == RequestStatistic::throughput))
      return "/s";
    return metric && metric->unit == MetricUnit::share ? "%" : "";
  }

  void read_cell(std::size_t index, MeasuredPoint& point, const RecordingLines& file) {
    const auto& [name, unit, is_renamed] = headings_[index];
    const bool is_bare = table_.number(index).find_first_of("/%") == std::string::npos;
    if (is_renamed && unit.empty() && is_bare && !likely_unit_of(name).empty()) {
      const std::string words =
          formatted("{}={}:{}", name, table_.headings()[index], likely_unit_of(name));
      const std::string for_fractions =
          likely_unit_of(name) == "%" ? "; fractions need the heading " + in_quotes(name) : "";
      return table_.wrong(index,
                          "a unit; add it to the values, or if that is the one, name the "
                          "file as " +
                              in_quotes(file.name_with(words)) + for_fractions);
    }
    if (unit.contains('/') && !unit.starts_with('/'))
      return table_.wrong(index, formatted("requests a second, and not {}", in_quotes(unit)));
    if (is_load(name)) {
      const std::optional<OfferedLoad> load = parse_load(quantity_at(index), name == "clients");
      if (!load) return table_.wrong(index, load_form(name == "clients"));
      point.load = *load;
    } else if (name == "predict") {
      const std::string answer = lower(table_.cell(index));
      if (answer != "yes" && answer != "no") return table_.wrong(index, "yes or no");
      point.is_predicted = answer == "yes";
    } else if (const auto metric = find_metric(name, scenario_).metric) {
      const std::optional<Duration> time = parse_measured(quantity_at(index), "");
      std::optional<std::uint64_t> value = parse_bound(quantity_at(index), metric->unit);
      if (time && !value) value = parse_bound(to_text(*time), metric->unit);
      if (!value && !time && metric->unit == MetricUnit::duration &&
          headings_[index].unit.empty()) {
        table_.duration({index}, name);  // This reports the cell, with advice on its unit.
        return;
      }
      if (!value || *value == 0)
        return table_.wrong(index, std::string(bound_form(metric->unit)) + ", above 0");
      point.metrics.push_back(*metric);
      point.values.push_back(*value);
    } else {
      const bool is_number = parse_measured(table_.number(index), "s").has_value();
      read_setting({.kind = Value::Kind::string,
                    .text = is_number ? without_exponent(table_.number(index))
                                      : std::string(table_.cell(index)),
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
    if (!why.empty()) point.settings.pop_back();
    if (!why.empty() && failed_settings_.insert(cell.key).second) {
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
  std::vector<std::string> own_metrics_;  // The headings name these, such as p95.
  std::vector<NamedHeading> headings_;
  std::set<std::string> failed_settings_;
};

}  // namespace

std::vector<MeasuredPoint> read_measurements(const std::string& file,
                                             const ScenarioOptions& options,
                                             std::vector<Note>& notes) {
  const FileText content = read_file(file_without_columns(file));
  if (content.status != FileStatus::complete) throw content.to_error(file);
  Problems problems;
  RecordingLines lines(file, problems, notes, content.text);
  std::vector<MeasuredPoint> points;
  while (problems.empty() && lines.next()) {
    Table table(lines);
    if (table.is_title()) continue;
    MeasurementReader reader(options, table, problems);
    if (reader.is_title(lines)) continue;
    for (const bool is_good = reader.check_header(lines);
         is_good && points.size() <= max_measured_rows && table.next();)
      points.push_back(reader.read_row(lines));
    break;
  }
  if (problems.empty() && (points.empty() || points.size() > max_measured_rows)) {
    problems.add(
        ErrorCode::wrong_value, {lines.at().source},
        R"(expected a header and 1 to 1,000 rows, such as "clients,throughput" and "100,19500"; )"
        "for other headings, " +
            lines.advice_to_name("load=COLUMN,p99=COLUMN:ms"));
  }
  if (!problems.empty()) throw problems.to_error();
  return points;
}

}  // namespace ballast
