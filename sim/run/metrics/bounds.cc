#include "sim/run/metrics/bounds.h"

#include <utility>

#include "sim/base/text.h"
#include "sim/run/run_claims.h"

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
  std::string text = value_text(metric.unit, value, within_run.value(metric));
  if (metric.is_latency() && is_failed_latency(metric.unit, value.value)) {
    const MetricValue of_successes = within_run.requests_of(metric).successes().value(metric);
    text = "lands on a failed request";
    if (of_successes.is_observed())
      text += formatted(" ({} is {})", metric.of_successes().name,
                        metric_words(metric.unit, of_successes.value));
  }
  Note missed("bound_missed",
              formatted("{} {}, but the scenario expects {}", metric.name, text, bound_text(bound)),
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

Claim judge_bound(const Requirement& bound, const MetricValue& value, const RunOutcome& outcome,
                  const std::optional<Note>& why_partial) {
  const auto claim = [&](ClaimState state, std::optional<Note> why) {
    return Claim{ClaimKind::bound, bound.metric.name, state, std::move(why)};
  };
  const BoundStatus status = bound.status_for(value);
  const bool is_violated = !outcome.violations.empty();
  // The rest of a run that was cut short could have changed the value, but no lower limit.
  const bool stays_missed = status == BoundStatus::missed && !value.is_exact();
  if (why_partial && !is_violated && !stays_missed &&
      (status == BoundStatus::met || outcome.cut_short)) {
    return claim(ClaimState::undecided,
                 why_partial->labelled(bound.metric.name + " cannot be judged")
                     .with("metric", bound.metric.name));
  }
  if (status == BoundStatus::met) return claim(ClaimState::met, std::nullopt);
  // A run with an expected violation must not pass with an open bound.
  if (status == BoundStatus::missed || is_violated)
    return claim(ClaimState::broken, missed_bound(bound, value, outcome.metrics));
  return claim(ClaimState::undecided, undecided_bound(bound.metric, value));
}

}  // namespace

std::vector<Claim> judge_bounds(const RunView& run, const RunOutcome& outcome,
                                const MeasuredBounds& measured) {
  if (!run.scenario.expect) return {};
  const std::vector<Requirement>& bounds = run.scenario.expect->bounds;
  std::optional<Note> why_idle;
  if (!run.demands.judges_objectives) {
    why_idle = Note("bounds_need_own_faults", "a bound is not judged under random faults");
  } else if (!outcome.violations.empty() &&
             !is_as_expected(run.scenario, Verdict::violated, outcome.violations)) {
    why_idle = Note("violated", "a violation has ended the run");
  }
  std::vector<Claim> claims;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    claims.push_back(
        why_idle
            ? Claim{ClaimKind::bound, bounds[i].metric.name, ClaimState::idle, why_idle}
            : judge_bound(bounds[i], measured.values.at(i), outcome, measured.why_partial.at(i)));
  }
  return claims;
}

}  // namespace ballast
