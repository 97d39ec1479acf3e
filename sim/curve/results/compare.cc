#include "sim/curve/results/compare.h"

#include <algorithm>
#include <functional>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"
#include "sim/output/grid_table.h"
#include "sim/output/requests.h"

namespace ballast {
namespace {

std::string setting_of(const GridAxis& axis) { return axis.path.substr(axis.path.rfind('.') + 1); }

// Returns what the table calls a value. A long list or object gets its position, as in "#2".
std::string short_name(const GridAxis& axis, std::size_t index) {
  constexpr std::size_t max_width = 32;  // The other columns need the rest of a terminal's line.
  const std::string& value = axis.values[index];
  const bool is_long_json =
      value.size() > max_width && (value.ends_with(']') || value.ends_with('}'));
  return is_long_json ? formatted("#{}", index + 1) : value;
}

std::string value_words(const MetricComparison& compared, std::size_t variant) {
  return estimate_words(compared.metric.unit, compared.values[variant]);
}

class ComparisonReport {
 public:
  ComparisonReport(const GridAxis& axis, const PairedComparison& compared,
                   std::span<const Metric> asked)
      : axis_(axis), names_(axis.values), all_(compared), asked_(asked) {}

  struct Answer {
    std::string sentence;
    std::optional<std::string> winner = {};
    std::size_t best = 0;
  };

  Answer answer() const {
    const MetricComparison& deciding = deciding_metric();
    const Answer by_metric = answer_by(deciding);
    // If the latencies of all values have failed, the shares of the failures still tell them apart.
    const MetricComparison& failed = all_.of(failed_metric.info.name);
    const bool is_open = !by_metric.winner && (asked_.empty() || deciding.metric.is_latency()) &&
                         !deciding.is_better(deciding.best, failed.best);
    const Answer by_failures = answer_by(failed);
    return is_open && by_failures.winner ? by_failures : by_metric;
  }

  // Whether the service would have answered the requests of a crashed client is unknown.
  std::string caveat() const {
    std::vector<std::string> names;
    for (std::size_t v = 0; v < names_.size(); ++v) {
      const CellTotals& each = all_.variants[v];
      if (2 * each.abandoned_operations > each.metrics.requests.failed) names.push_back(names_[v]);
    }
    if (names.empty()) return {};
    return formatted(
        " Under {}, most failed requests were open when their client crashed; keep the clients up "
        "to compare the service alone.",
        enumerated(names));
  }

  ResultTable for_people() const {
    ResultTable table;
    const auto add = [&](std::string_view metric, std::string_view name, ResultCell value,
                         const std::string& difference = {}, std::string_view remark = {}) {
      table.rows.push_back({{"", "metric", metric},
                            {"", setting_of(axis_), name},
                            {"", "value", std::move(value)},
                            {"", "against the best", difference},
                            {"", " ", remark}});
    };
    for (const MetricComparison& each : all_.metrics) {
      const Metric& metric = each.metric;
      if (!shows(each)) continue;
      if (each.is_tie())
        add(metric.name, "all", estimate_cell(metric.unit, each.values[0]),
            "the same with every seed");
      for (std::size_t v = 0; v < names_.size() && !each.is_tie(); ++v) {
        const Difference pair = each.between(v, each.best);
        const std::string amount =
            is_failed_latency(metric.unit, each.values[v].value, 1 << fine_bits)
                ? ""
                : (pair.estimate.value > 0 ? "+" : "") +
                      estimate_cell(metric.unit, pair.estimate).text;
        add(v == 0 ? metric.name : "", short_name(axis_, v),
            estimate_cell(metric.unit, each.values[v]), v == each.best ? "best" : amount,
            pair.estimate.runs == 0 ? ""
            : pair.is_significant   ? "significant"
                                    : "not significant");
      }
    }
    for (std::size_t v = 0; v < names_.size(); ++v) {
      const std::string name = short_name(axis_, v);
      if (name != names_[v]) table.footnotes.push_back(formatted("{} is {}", name, names_[v]));
      const CellTotals& each = all_.variants[v];
      const std::string remarks = joined(
          {failover_remark(each), abandoned_text(each.abandoned_operations),
           each.runs_missing_bound > 0
               ? counted(each.runs_missing_bound, "run") + " did not meet the bounds of expect"
               : "",
           is_backlog(each.open_operations, each.invoked_operations)
               ? share_text(each.open_operations, each.invoked_operations) +
                     " of the requests were still open at the end"
               : ""},
          "; ");
      if (!remarks.empty()) table.footnotes.push_back(formatted("{}: {}", name, remarks));
    }
    table.add_caveats_of_cells();
    if (std::ranges::any_of(all_.of(failed_metric.info.name).values, &MetricEstimate::value))
      table.footnotes.emplace_back(failures_count);
    table.footnotes.emplace_back(all_.same_jobs
                                     ? "every value got the same requests at the same times"
                                     : "the requests differ between the values: the workloads or "
                                       "their starts differ, or clients react to answers");
    return table;
  }

  ResultTable values() const {
    ResultTable table{"values"};
    for (std::size_t v = 0; v < names_.size(); ++v) {
      table.rows.push_back({{"of", names_[v]}});
      table.rows.back().append_range(variant_columns(all_, v));
    }
    return table;
  }

  ResultTable pairs() const {
    ResultTable table{"differences"};
    for (const MetricComparison& each : all_.metrics) {
      for (const Difference& pair : each.differences) {
        table.rows.push_back(
            {{"metric", each.metric.name},
             {"of", names_[pair.a]},
             {"minus", names_[pair.b]},
             {"difference", estimate_cell(each.metric.unit, pair.estimate)},
             {"significant", pair.is_significant},
             {"variance_ratio",
              number_cell(fixed_point(static_cast<std::int64_t>(pair.gain_milli), 3))}});
      }
    }
    return table;
  }

  // Failed requests are always shown. By default, the extreme latencies and the ties are not.
  bool shows(const MetricComparison& each) const {
    const std::string& name = each.metric.name;
    if (index_of(asked_, name) < asked_.size()) return true;
    if (each.values[each.best].runs == 0) return false;
    if (each.metric.is_share_of_failures()) return true;
    const bool decides_by_default = &each == &all_.of(p99_metric.info.name);
    return asked_.empty() && each.metric.shown != MetricShown::on_request &&
           (decides_by_default || !each.is_tie());
  }

 private:
  // Without requests, the first metric decides in which the values differ.
  const MetricComparison& deciding_metric() const {
    const MetricComparison& first =
        all_.of(asked_.empty() ? p99_metric.info.name : asked_.front().name);
    if (!asked_.empty() || first.values[first.best].runs > 0) return first;
    const auto differs = std::ranges::find_if_not(all_.metrics, &MetricComparison::is_tie);
    return differs == all_.metrics.end() ? first : *differs;
  }

  // Whether a fault hits the leader often depends on luck. No run is then near the mean.
  static std::string failover_remark(const CellTotals& variant) {
    const std::size_t runs = variant.runs();
    if (variant.runs_with_failover == 0 || variant.runs_with_failover == runs) return {};
    return formatted("only {} of {} runs lost a leader", variant.runs_with_failover, runs);
  }

  std::string lack_of_seeds(const MetricComparison& compared) const {
    const std::uint64_t seeds =
        compared.differences.empty() ? 0 : compared.differences[0].estimate.runs;
    const std::uint64_t needed = seeds_needed(names_.size(), all_.test_confidence);
    if (seeds >= needed) return {};
    return formatted("A significant lead needs {} seeds that have a value; give more --seeds.",
                     needed);
  }

  std::string failed_text(std::size_t variant) const {
    const Requests& requests = all_.variants[variant].metrics.requests;
    return share_text(requests.failed, requests.count());
  }

  // Returns a text such as "p99 (20 ms, against 5 ms under random)" if some value without a
  // violation is significantly better in this metric than the variant.
  std::string drawback_of(std::size_t variant, const MetricComparison& compared) const {
    std::optional<std::size_t> better;
    for (std::size_t v = 0; v < names_.size(); ++v) {
      const bool is_better = all_.variants[v].violated == 0 && all_.is_worse(compared, variant, v);
      if (is_better && (!better || v == compared.best)) better = v;
    }
    if (!better) return {};
    return formatted("{} ({}, against {} under {})", compared.metric.name,
                     value_words(compared, variant), value_words(compared, *better),
                     names_[*better]);
  }

  // Says in which guardrails, and other metrics that the user has named, the best value is
  // significantly worse. Failed requests have a sentence of their own.
  std::string trade_offs(const MetricComparison& deciding, bool is_first_drawback) const {
    std::vector<std::string> parts;
    for (const MetricComparison& each : all_.metrics) {
      const Metric& metric = each.metric;
      if (&each == &deciding || metric.is_share_of_failures() ||
          (!metric.guards(deciding.metric) && index_of(asked_, metric.name) == asked_.size()))
        continue;
      if (std::string part = drawback_of(deciding.best, each); !part.empty())
        parts.push_back(std::move(part));
    }
    return parts.empty()
               ? ""
               : formatted("{} significantly worse in {}.",
                           is_first_drawback ? "But it is" : "It is also", enumerated(parts));
  }

  // A closed loop sends few requests into an outage, so a setting that freezes all its clients can
  // have the best percentile.
  bool breaks_guardrail(const MetricComparison& deciding) const {
    return std::ranges::any_of(all_.metrics, [&](const MetricComparison& each) {
      return each.metric.guards(deciding.metric) && !drawback_of(deciding.best, each).empty();
    });
  }

  Answer answer_by(const MetricComparison& compared) const {
    const Metric& metric = compared.metric;
    const std::size_t best = compared.best;
    if (compared.values[best].runs == 0)
      return {formatted("No run has a value for {}.", metric.name)};
    if (all_.variants[best].violated > 0)
      return {"No value wins: each of them violates a property."};
    if (is_failed_latency(metric.unit, compared.values[best].value, 1 << fine_bits))
      return {
          formatted("No value wins: {} lands on a failed request under all of them.", metric.name)};
    if (compared.is_tie())
      return {formatted("No value wins: {} {} under all of them.", metric.name,
                        compared.values[best].is_one_sided() ? "is only a limit" : "is the same")};
    std::vector<std::string> beaten, level, safer, violated, unknown;
    for (std::size_t v = 0; v < names_.size(); ++v) {
      if (v == best) continue;
      if (all_.variants[v].violated > 0 || compared.values[v].runs == 0) {
        (all_.variants[v].violated > 0 ? violated : unknown).push_back(names_[v]);
      } else if (all_.fails_more(best, v)) {
        safer.push_back(formatted("{} ({})", names_[v], failed_text(v)));
      } else {
        (compared.is_better(best, v) ? beaten : level)
            .push_back(formatted("{} ({})", names_[v], value_words(compared, v)));
      }
    }
    const auto about = [](TextPattern<1> pattern, const std::vector<std::string>& some) {
      return some.empty()
                 ? ""
                 : formatted(pattern, some.size() > 4 ? first_few(some, 3) : enumerated(some));
    };
    const bool wins =
        level.empty() && safer.empty() && unknown.empty() && !breaks_guardrail(compared);
    const bool is_failures = metric.is_share_of_failures();
    const std::string lead = formatted(
        "{} {} the {} {}, {}{}.", value_in_sentence(axis_, best), wins ? "wins with" : "has",
        metric.higher_is_better ? "highest" : "lowest",
        is_failures ? "share of failed requests" : metric.name, value_words(compared, best),
        is_failures || all_.variants[best].metrics.requests.failed == 0
            ? ""
            : formatted(", and {} failed", failed_text(best)));
    return {
        joined({lead, about("That beats {}.", beaten),
                about("Its lead over {} is not significant.", level),
                level.empty() ? "" : lack_of_seeds(compared),
                about("But it fails clearly more than {}.", safer),
                trade_offs(compared, safer.empty()), about("A violation rules out {}.", violated),
                about("The runs of {} have no such value.", unknown)},
               " "),
        wins ? std::optional(names_[best]) : std::nullopt, best};
  }

  const GridAxis& axis_;
  const std::vector<std::string>& names_;
  const PairedComparison& all_;
  std::span<const Metric> asked_;
};

}  // namespace

std::string value_in_sentence(const GridAxis& axis, std::size_t index) {
  const std::string& name = axis.values[index];
  const bool is_bare = name.find_first_of("0123456789[{") == 0 || name == "true" || name == "false";
  return is_bare && axis.path != "file" ? formatted("{}={}", setting_of(axis), name) : name;
}

std::vector<std::string> VariantGrid::labels() const {
  std::vector<std::string> all;
  for (const Cell& cell : cells) {
    if (cell.variant)
      all.push_back(axes.size() == 1 ? cell.settings[0] : grid_label(names, cell.settings));
  }
  return all;
}

std::vector<ResultRow> failure_rows(const CellTotals& variant, const std::string& name,
                                    const std::string& short_name) {
  std::vector<FailureCount> reasons = variant.failures;
  std::ranges::stable_sort(reasons, std::greater(), &FailureCount::count);
  std::vector<ResultRow> rows;
  for (const auto& [label, count] : reasons) {
    const ResultCell share = share_cell(count, variant.metrics.requests.count());
    ResultRow& row = rows.emplace_back(failure_label_cells(label));
    row.insert(row.begin(), {"of", name});
    row.insert(row.end(), {{"count", count}, {"failed", share}});
    if (short_name.empty()) continue;
    row.insert(row.end(), {{"", "under", rows.size() == 1 ? short_name : ""},
                           {"", "failed", share},
                           {"", "why", label.text()}});
  }
  return rows;
}

ResultRow variant_columns(const PairedComparison& compared, std::size_t variant) {
  const CellTotals& totals = compared.variants[variant];
  ResultRow row{{"invoked", totals.invoked_operations}, {"open", totals.open_operations}};
  for (const MetricComparison& each : compared.metrics)
    row.push_back({each.metric.key(), estimate_cell(each.metric.unit, each.values[variant])});
  return row;
}

std::pair<Result, std::size_t> comparison_result(const GridAxis& axis,
                                                 const PairedComparison& compared,
                                                 std::span<const Metric> asked) {
  const ComparisonReport report(axis, compared, asked);
  const auto [headline, winner, best] = report.answer();
  std::vector<std::string> shown;
  for (const MetricComparison& each : compared.metrics) {
    if (report.shows(each) && !each.metric.is_share_of_failures())
      shown.push_back(each.metric.name);
  }
  ResultTable failures{"failures"};
  for (std::size_t v = 0; v < compared.variants.size(); ++v)
    failures.rows.append_range(
        failure_rows(compared.variants[v], axis.values[v], short_name(axis, v)));
  Result result{.tables = {report.values(), report.pairs(), report.for_people(), failures},
                .headline = headline + report.caveat(),
                .data = {{"winner", winner},
                         {"path", axis.path},
                         {"confidence", json_cell(to_json(compared.confidence))},
                         {"same_jobs", compared.same_jobs},
                         {"asked_metrics", json_cell(to_json(shown))}}};
  return {std::move(result), best};
}

}  // namespace ballast
