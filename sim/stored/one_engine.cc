// The migrations to the formats in which a line of a curve has one unit of load, and a lower limit
// has no upper end.
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/base/wide.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"

namespace ballast::stored {
namespace {

// The loads within and beyond an objective were offered ones, and the capacity a throughput.
void count_successes(Value& summary, StoredFile&) {
  for (Value* line : all_at(summary, "lines.*")) {
    const Ratio cost = parse_ratio(text_at(*line, "cost_of_faults")).value.value_or(Ratio{});
    const Value* within = line->find("within_objective");
    for (Value* confirmation : all_at(*line, "confirmation")) {
      if (within != nullptr) put_if_absent(*confirmation, "offered", *within);
    }
    for (const char* key : {"within_objective", "beyond_objective"}) {
      const std::optional<Ratio> offered = parse_ratio(text_at(*line, key)).value;
      if (!offered || cost.is_zero() || Ratio{1, 1} < cost) continue;
      const std::uint64_t milli = offered->of(1000);
      put(*line, key, json(fixed_point(static_cast<std::int64_t>(milli - cost.of(milli)), 3)));
    }
  }
}

void list_objectives(Value& summary, StoredFile&) {
  const Value* objective = summary.find("objective");
  const bool has_one = objective != nullptr && objective->is(Value::Kind::object);
  put_if_absent(summary, "objectives", json("[" + (has_one ? to_json(*objective) : "") + "]"));
}

void list_panels(Value& summary, StoredFile&) {
  std::vector<std::string> panels;
  for (const Value* name : all_at(summary, "asked_metrics.*")) panels.push_back(name->text);
  panels.emplace_back("throughput");
  put_if_absent(summary, "panels", json(to_json(panels)));
}

void open_lower_limits(Value& summary, StoredFile&) {
  for (Value* figure : all_at(summary, "values.*.*")) {
    const Value* value = figure->find("value");
    if (value == nullptr || figure->find("limited_runs") == nullptr) continue;
    if (text_at(*figure, "low").empty()) put(*figure, "low", *value);
    for (const char* key : {"high", "half_width"}) put(*figure, key, json("null"));
  }
}

}  // namespace

std::vector<Migration> migrations_to_one_engine() {
  return {{Part::curve_summary, count_successes},
          {Part::curve_summary, list_objectives},
          {Part::curve_summary, list_panels},
          {Part::curve_summary, open_lower_limits},
          {Part::comparison_summary, open_lower_limits},
          {Part::sweep_summary, open_lower_limits}};
}

}  // namespace ballast::stored
