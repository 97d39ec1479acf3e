// The result of `ballast compare` for a grid, or under bounds.
#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/curve/results/compare.h"
#include "sim/measure/latency.h"
#include "sim/output/files/statistics.h"
#include "sim/output/grid_table.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

class ChoiceReport {
 public:
  ChoiceReport(const VariantGrid& grid, const ChoiceQuestion& question, const Choice& choice)
      : grid_(grid),
        question_(question),
        choice_(choice),
        labels_(grid.labels()),
        shown_(question.metrics) {
    for (const CellPlan& plan : grid.plans) {
      if (!plan.scenario.expect) continue;
      for (const Requirement& each : plan.scenario.expect->bounds) {
        const std::string text = each.metric.name + bound_text(each);
        if (!std::ranges::contains(bounds_, text)) bounds_.push_back(text);
      }
    }
    // Failed requests need no column unless the user has named them, or they distort a latency.
    shown_.resize(question.named_count);
    if (has_distorted_latency()) add_metrics(shown_, std::array{failed_metric.metric()});
  }

  Result result() const {
    std::vector<ResultRow> axes;
    for (std::size_t a = 0; a < grid_.axes.size(); ++a)
      axes.push_back({{"path", grid_.axes[a].path}, {"name", grid_.names[a]}});
    const bool is_clear = count_of(&Choice::Setting::is_tied) == 0 && !breaks_guardrail();
    ResultTable failures{"failures"};
    for (std::size_t v = 0; v < labels_.size(); ++v)
      failures.rows.append_range(failure_rows(choice_.settings[v].first.variants[0], labels_[v]));
    return {.tables = {values(), for_people(), failures},
            .headline = choice_.chosen ? chosen_sentence() : no_choice_sentence(),
            .ends_with_answer = true,
            .data = {{"choice", label_of(choice_.chosen)},
                     {"winner", label_of(is_clear ? choice_.chosen : std::nullopt)},
                     {"closest", label_of(choice_.closest)},
                     {"confirmation", confirmation()},
                     {"trade_offs", trade_off_rows()},
                     {"axes", list_cell(axes)},
                     {"bounds", json_cell(to_json(bounds_))},
                     {"may_miss", json_cell(to_json(question_.may_miss))},
                     {"confidence", json_cell(to_json(question_.confidence))},
                     {"asked_metrics", json_cell(to_json(names_of_metrics(shown_)))}}};
  }

 private:
  ResultCell label_of(std::optional<std::size_t> variant) const {
    return variant ? ResultCell(labels_[*variant]) : ResultCell();
  }

  // Returns "heartbeat=100ms with election_timeout=1s".
  std::string in_words(std::size_t variant) const {
    const auto cell = std::ranges::find(grid_.cells, variant, &VariantGrid::Cell::variant);
    return visible(
        grid_label(grid_.names, cell->settings, grid_.axes.size() == 2 ? " with " : " "));
  }

  std::size_t count_of(bool Choice::Setting::* quality) const {
    return static_cast<std::size_t>(std::ranges::count_if(choice_.settings, quality));
  }

  bool breaks_guardrail() const {
    return std::ranges::any_of(choice_.trade_offs, [&](const TradeOff& each) {
      const Metric& metric = question_.metrics[each.metric];
      return metric.is_share_of_failures() || metric.guards(question_.metrics[0]);
    });
  }

  bool has_distorted_latency() const {
    const auto has_failures = [](const Choice::Setting& each) {
      return each.first.variants[0].metrics.requests.failed > 0;
    };
    return std::ranges::any_of(choice_.settings, has_failures) &&
           std::ranges::any_of(shown_, &Metric::is_latency);
  }

  static std::string value_text(const PairedComparison& setting, const Metric& metric) {
    return estimate_cell(metric.unit, setting.of(metric.name).values[0]).text;
  }

  std::string remark_on(std::size_t variant) const {
    const Choice::Setting& setting = choice_.settings[variant];
    if (variant == choice_.chosen) return "CHOSEN";
    if (setting.is_tied) return "tied";
    const CellTotals& runs = setting.latest().variants[0];
    const auto count = [&](std::uint64_t some, std::string_view what) {
      return formatted("{}/{} {}", some, runs.runs(), what);
    };
    if (runs.violated > 0) return count(runs.violated, "violated");
    if (setting.is_acceptable) return bounds_.empty() ? "" : "meets";
    if (runs.misses() == 0) return "undecided";
    return count(runs.misses(), runs.runs_missing_bound > 0 ? "missed" : "inconclusive");
  }

  // A grid has too many settings for a row each, so this names the largest reason of each only
  // once.
  void add_largest_reasons(ResultTable& table) const {
    std::map<FailureLabel, std::vector<std::string>> settings_by_reason;
    for (std::size_t v = 0; v < labels_.size(); ++v) {
      const auto& failures = choice_.settings[v].first.variants[0].failures;
      const auto largest = std::ranges::max_element(failures, {}, &FailureCount::count);
      if (largest != failures.end()) settings_by_reason[largest->label].push_back(in_words(v));
    }
    for (const auto& [reason, settings] : settings_by_reason) {
      table.footnotes.push_back(formatted("the largest reason of failures under {}: {}",
                                          first_few(settings, 2), reason.text()));
    }
  }

  ResultTable for_people() const {
    GridTable grid{grid_.names, shown_};
    for (const VariantGrid::Cell& cell : grid_.cells) {
      GridTable::Cell shown{cell.settings, std::vector<MetricEstimate>(grid.metrics.size()),
                            cell.variant ? remark_on(*cell.variant) : "invalid"};
      for (std::size_t m = 0; m < grid.metrics.size() && cell.variant; ++m)
        shown.values[m] = choice_.settings[*cell.variant].first.metrics[m].values[0];
      grid.cells.push_back(std::move(shown));
    }
    ResultTable table = grid.for_terminal("--json");
    if (has_distorted_latency()) table.footnotes.emplace_back(failures_count);
    add_largest_reasons(table);
    const auto invalid =
        std::ranges::find_if(grid_.cells, [](const auto& cell) { return !cell.variant; });
    if (invalid != grid_.cells.end() && !invalid->error.reports.empty()) {
      table.footnotes.push_back(
          visible(formatted("{} is invalid: {}", grid_label(grid_.names, invalid->settings),
                            invalid->error.reports.front().message)));
    }
    if (!bounds_.empty() && question_.may_miss.is_zero())
      table.footnotes.emplace_back(
          "a bound must hold in every run; --may-miss 5% allows some misses");
    if (choice_.chosen) table.footnotes.push_back(confirmation_text());
    return table;
  }

  std::string confirmation_text() const {
    const PairedComparison& fresh = *choice_.settings[*choice_.chosen].fresh;
    std::vector<std::string> values;
    for (const Metric& metric : shown_)
      values.push_back(formatted("{} {}", metric.name, value_text(fresh, metric)));
    const std::uint64_t missed = fresh.variants[0].misses();
    const std::uint64_t runs = choice_.fresh_seeds.size();
    const std::string misses = formatted(
        "; {} of {} missed a bound, so the probability of a miss is below {}", missed,
        counted(runs, "run"), percent(failure_probability(missed, runs).high, Bound::upper));
    return formatted("the choice with the fresh seeds {}: {}{}", choice_.fresh_seeds.text(),
                     joined(values), bounds_.empty() ? "" : misses);
  }

  // Returns "p99<200ms and failed<=1% in 95 % of the runs".
  std::string bounds_text() const {
    if (question_.may_miss.is_zero()) return enumerated(bounds_);
    const auto [missing, all] = question_.may_miss;
    return formatted("{} in {} of the runs", enumerated(bounds_),
                     percent_text({all - missing, all}));
  }

  std::string chosen_sentence() const {
    const Metric& objective = question_.metrics[0];
    const std::size_t acceptable = count_of(&Choice::Setting::is_acceptable);
    const MetricEstimate& fresh = choice_.settings[*choice_.chosen].fresh->metrics[0].values[0];
    const std::string value = estimate_words(objective.unit, fresh);
    const std::string name =
        objective.is_share_of_failures() ? "share of failed requests" : objective.name;
    const std::string subject = in_words(*choice_.chosen);
    if (acceptable == 1) {
      return formatted("Only {} {}; it has {} {}.", subject,
                       bounds_.empty() ? "holds" : "keeps " + bounds_text(), name, value);
    }
    const std::string condition = !bounds_.empty() ? " that keep " + bounds_text()
                                  : acceptable < choice_.settings.size() ? " whose runs hold"
                                                                         : "";
    const std::string_view lowest = objective.unit == MetricUnit::count ? "fewest" : "lowest";
    const std::string lead =
        formatted("Of the {} settings{}, {} has the {} {}, {}", acceptable, condition, subject,
                  objective.higher_is_better ? "highest" : lowest, name, value);
    return joined({lead, ties_clause(acceptable), trade_off_clause()}, "; ") + ".";
  }

  std::string ties_clause(std::size_t acceptable) const {
    const std::size_t tied = count_of(&Choice::Setting::is_tied);
    if (tied == 0) return {};
    const std::size_t seeds = choice_.settings[0].first.variants[0].runs();
    if (seeds < seeds_needed(2, for_all(question_.confidence, acceptable - 1)))
      return "the seeds are too few to show a significant lead";
    if (tied > 1) return formatted("{} others are tied", tied);
    const auto other = std::ranges::find_if(choice_.settings, &Choice::Setting::is_tied);
    return in_words(static_cast<std::size_t>(other - choice_.settings.begin())) + " is tied";
  }

  std::string trade_off_clause() const {
    std::vector<std::string> parts;
    for (const TradeOff& each : choice_.trade_offs) {
      const Metric& metric = question_.metrics[each.metric];
      parts.push_back(formatted(
          "in {} (by {}) than {}", metric.is_share_of_failures() ? "failed requests" : metric.name,
          metric_words(metric.unit, each.gain, 1 << fine_bits), in_words(each.setting)));
    }
    return parts.empty() ? "" : "but the choice is significantly worse " + enumerated(parts);
  }

  bool has_value_anywhere(std::string_view metric) const {
    return std::ranges::any_of(choice_.settings, [&](const Choice::Setting& each) {
      return each.first.of(metric).values[0].runs > 0;
    });
  }

  std::string no_choice_sentence() const {
    if (std::ranges::any_of(choice_.settings, &Choice::Setting::is_acceptable)) {
      return formatted("No setting{} has a value for {}; name another metric with --metrics.",
                       bounds_.empty() ? "" : " that keeps " + bounds_text(),
                       question_.metrics[0].name);
    }
    if (!choice_.closest) return "No setting can be chosen: each of them violates a property.";
    const std::optional<ExpectSpec>& expect = grid_.plans[*choice_.closest].scenario.expect;
    if (!expect || expect->bounds.empty())
      return "No setting can be chosen: each of them has runs that are not as expected.";
    const PairedComparison& latest = choice_.settings[*choice_.closest].latest();
    if (const CellTotals& runs = latest.variants[0]; runs.runs_missing_bound == 0) {
      return formatted("It is unknown whether a setting keeps {}: under {}, {}.", bounds_text(),
                       in_words(*choice_.closest),
                       runs.misses() == 0 ? "the runs leave that undecided"
                                          : formatted("{} of {} are inconclusive", runs.misses(),
                                                      counted(runs.runs(), "run")));
    }
    std::vector<std::string> values;
    for (const Requirement& each : expect->bounds) {
      const std::string& name = each.metric.name;
      if (!has_value_anywhere(name))
        return formatted("No setting keeps {}, because no run has a value for {}.", bounds_text(),
                         name);
      values.push_back(latest.of(name).values[0].runs == 0
                           ? "no value for " + name
                           : formatted("{} {}", name, value_text(latest, each.metric)));
    }
    return formatted("No setting keeps {}; the closest is {}, which misses in {} of {} and has {}.",
                     bounds_text(), in_words(*choice_.closest), latest.variants[0].misses(),
                     counted(latest.variants[0].runs(), "run"), enumerated(values));
  }

  ResultTable values() const {
    ResultTable table{"values"};
    for (const VariantGrid::Cell& cell : grid_.cells) {
      if (!cell.variant) continue;
      const Choice::Setting& setting = choice_.settings[*cell.variant];
      const CellTotals& runs = setting.first.variants[0];
      ResultRow row{{"of", labels_[*cell.variant]}};
      for (std::size_t a = 0; a < grid_.axes.size(); ++a)
        row.push_back({grid_.axes[a].path, cell.settings[a]});
      row.insert(row.end(), {{"runs", runs.runs()},
                             {"violated", runs.violated},
                             {"inconclusive", runs.inconclusive},
                             {"missed", runs.misses()},
                             {"acceptable", setting.is_acceptable},
                             {"tied", setting.is_tied}});
      row.append_range(variant_columns(setting.first, 0));
      table.rows.push_back(std::move(row));
    }
    return table;
  }

  ResultCell confirmation() const {
    if (!choice_.chosen) return {};
    const PairedComparison& fresh = *choice_.settings[*choice_.chosen].fresh;
    ResultRow row{{"seeds", choice_.fresh_seeds.text()}, {"missed", fresh.variants[0].misses()}};
    row.append_range(variant_columns(fresh, 0));
    return object_cell(row);
  }

  ResultCell trade_off_rows() const {
    std::vector<ResultRow> rows;
    for (const TradeOff& each : choice_.trade_offs) {
      const Metric& metric = question_.metrics[each.metric];
      rows.push_back({{"metric", metric.name},
                      {"better", labels_[each.setting]},
                      {"by", number_cell(metric_decimal(metric.unit, each.gain, 1 << fine_bits))}});
    }
    return list_cell(rows);
  }

  const VariantGrid& grid_;
  const ChoiceQuestion& question_;
  const Choice& choice_;
  std::vector<std::string> labels_;
  std::vector<Metric> shown_;
  std::vector<std::string> bounds_;  // Each reads as in --require: "p99<200ms".
};

}  // namespace

Result choice_result(const VariantGrid& grid, const ChoiceQuestion& question,
                     const Choice& choice) {
  return ChoiceReport(grid, question, choice).result();
}

}  // namespace ballast
