#include "sim/run/metrics/bounds.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Returns a text such as "is at least 2.1 s, as the run ends without a leader".
std::string value_text(MetricUnit unit, const MetricValue& value, const MetricValue& within_run) {
  if (!value.is_observed()) return formatted("was not observed ({})", why_inexact(value));
  const std::string number = metric_words(unit, value.value);
  if (!value.is_exact()) return formatted("is at least {}, as {}", number, value.why);
  const bool has_grown = within_run.is_observed() && value.value != within_run.value;
  return joined({"is", number, has_grown ? "with its part after the end of the run" : value.why},
                " ");
}

Note missed_bound(const Requirement& bound, const MetricValue& value,
                  const RunMetrics& within_run) {
  const Metric& metric = bound.metric;
  Note missed(
      "bound_missed",
      formatted("{} {}, but the scenario expects {}", metric.name,
                value_text(metric.unit, value, within_run.value(metric)), bound_text(bound)),
      "expect." + metric.name);
  return missed.with("metric", metric.name)
      .with("relation", bound.sign())
      .with_json("bound", metric_decimal(metric.unit, bound.bound))
      .with_json("value", value.is_observed() ? metric_decimal(metric.unit, value.value) : "null")
      .with("unfinished", value.kind == MetricValue::Kind::at_least);
}

Note undecided_bound(const Metric& metric, const MetricValue& value) {
  return Note(value.code, formatted("{} cannot be judged: {}", metric.name, why_inexact(value)))
      .with("metric", metric.name);
}

}  // namespace

BoundsVerdict judge_bounds(std::span<const Requirement> bounds, std::span<const MetricValue> values,
                           const RunMetrics& within_run, bool must_decide) {
  SIM_ASSERT(bounds.size() == values.size(), "each bound has its value");
  BoundsVerdict verdict;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    const BoundStatus status = bounds[i].status_for(values[i]);
    if (status == BoundStatus::met) continue;
    if (status == BoundStatus::missed || must_decide) {
      verdict.missed.push_back(missed_bound(bounds[i], values[i], within_run));
    } else if (Note why = undecided_bound(bounds[i].metric, values[i]);
               std::ranges::count(verdict.undecided, why) == 0) {
      verdict.undecided.push_back(std::move(why));
    }
  }
  return verdict;
}

Note bounds_need_own_faults() {
  return {"bounds_need_own_faults",
          "the bounds of expect are for the scenario's own faults, and are not judged under random "
          "ones (off: --profile none)",
          "expect"};
}

}  // namespace ballast
