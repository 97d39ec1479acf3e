#include "sim/measure/metric.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

void keep_least(std::optional<std::uint32_t>& least, std::optional<std::uint32_t> other) {
  if (other && (!least || *other < *least)) least = other;
}

void add_at(std::vector<std::uint64_t>& counts, std::size_t index, std::uint64_t more) {
  counts.resize(std::max(counts.size(), index + 1));
  counts[index] += more;
}

// Whether luck can explain that faults spared the leader in so many runs, if each node is as likely
// to lead. The chance must exceed what an interval leaves out on one side.
bool may_spare_leader_by_luck(std::uint32_t nodes, std::uint64_t runs, Ratio confidence) {
  if (nodes == 0) return false;
  const Wide one_side = Wide{confidence.denominator - confidence.numerator} << 31;
  Wide chance = Wide{confidence.denominator} << 32;
  for (; runs > 0 && chance > one_side; --runs) chance = chance * (nodes - 1) / nodes;
  return chance > one_side;
}

// Rounds the quotient to six decimals, or to fewer if its digits reach `enough` before that.
std::string quotient_text(WideSigned total, WideSigned divisor, WideSigned enough) {
  WideSigned size = std::max(total, -total);
  int decimals = 0;
  for (; decimals < 6 && size / divisor < enough && size % divisor != 0; ++decimals) size *= 10;
  const auto digits = static_cast<std::int64_t>((size + divisor / 2) / divisor);
  return fixed_point(total < 0 ? -digits : digits, decimals);
}

const SelectedTotals* totals_of(const std::vector<SelectedTotals>& all, const Metric& metric) {
  const auto found = std::ranges::find(all, metric.selection(), &SelectedTotals::selection);
  return found == all.end() ? nullptr : &*found;
}

SelectedTotals& place_of(std::vector<SelectedTotals>& all, const std::string& selection) {
  const auto found = std::ranges::find(all, selection, &SelectedTotals::selection);
  return found == all.end() ? all.emplace_back(SelectedTotals{selection}) : *found;
}

// A meter's latency may land on a failed request too. The mean over runs then has no value either.
bool has_failed_run(const Metric& metric, const std::vector<Quotient>& parts) {
  return !metric.is_pooled() && std::ranges::any_of(parts, [&](const Quotient& each) {
    return is_failed_latency(metric.unit, static_cast<WideSigned>(each.total));
  });
}

const Requests no_requests_selected;

// A selection may be empty because its clients hang, and its throughput is then 0.
bool has_value(const Requests& requests, const Metric& metric) {
  const bool is_part_of_throughput =
      metric.statistic == RequestStatistic::throughput && !metric.selection().empty();
  return is_part_of_throughput ? requests.throughput.ns > 0 : requests.count() > 0;
}

// A system that starts empty gets slower and fails more until it has settled.
void keep_lower_limit(const Metric& metric, const Steadiness& steadiness, MetricEstimate& e) {
  const bool is_rising = metric.is_pooled() && !metric.higher_is_better;
  if (!is_rising && !e.low) return;  // The figure is the same in all runs.
  e.is_settled = false;
  e.high.reset();
  e.low = e.low.value_or(e.value);
  if (!is_rising || steadiness.is_falling() || e.runs < min_steady_runs) e.low.reset();
}

}  // namespace

std::string Metric::selection() const {
  const std::size_t brace = figure().size();
  return brace == name.size() ? "" : name.substr(brace + 1, name.size() - brace - 2);
}

Metric Metric::of_successes() const {
  std::vector<std::string> tags = parts_between(',', selection());
  std::erase_if(tags, [](const std::string& tag) { return tag.find("outcome") < tag.find(':'); });
  tags.emplace_back("outcome:ok");
  Metric narrower = *this;
  narrower.name = std::string(figure()) + "{" + joined(tags, ",") + "}";
  return narrower;
}

Metric metric_from(const MetricInfo& info, RequestStatistic statistic) {
  return {std::string(info.name), info.unit,  info.higher_is_better, statistic,
          info.is_heavy_tailed,   info.shown, info.calm_value,       std::string(info.per),
          info.is_guardrail};
}

std::optional<Ratio> percentile_of(std::string_view name) {
  if (!name.starts_with('p') || name.size() > 9) return std::nullopt;
  std::string digits(name.substr(1));
  if (digits.find_first_not_of("0123456789.") != std::string::npos) return std::nullopt;
  if (digits.starts_with("99") && digits.size() > 2 && digits[2] != '.') digits.insert(2, ".");
  const std::optional<Ratio> share = parse_ratio(digits + "%").value;
  return share && !share->is_zero() && *share < Ratio{1, 1} ? share : std::nullopt;
}

std::uint64_t Throughput::milli() const {
  return ns == 0 ? 0 : static_cast<std::uint64_t>(static_cast<Wide>(ok) * 1'000'000'000'000 / ns);
}

Histogram Requests::ranked() const {
  Histogram all = answered;
  all.record_failures(failed);
  return all;
}

void Requests::add(const Requests& other) {
  answered.add(other.answered);
  failed += other.failed;
  throughput.ok += other.throughput.ok;
  throughput.ns += other.throughput.ns;
}

MetricValue Requests::value(const Metric& metric) const {
  if (!has_value(*this, metric)) return no_requests(metric);
  switch (metric.statistic) {
    case RequestStatistic::failed:
      // The share rounds up, so that one failure among millions still breaks "failed<=0".
      return MetricValue::exact((failed * scale_of(MetricUnit::share) + count() - 1) / count());
    case RequestStatistic::throughput:
      return MetricValue::exact(throughput.milli() * 1000);
    case RequestStatistic::mean:
      return MetricValue::exact(answered.count() > 0 ? answered.mean() : Duration::max());
    case RequestStatistic::max:
      return MetricValue::exact(failed == 0 ? answered.max() : Duration::max());
    case RequestStatistic::percentile:
    case RequestStatistic::none:
      break;
  }
  SIM_ASSERT(metric.is_pooled(), "the metric is one of the requests");
  return MetricValue::exact(ranked().quantile(percentile_of(metric.figure()).value()));
}

const Requests& RunMetrics::requests_of(const Metric& metric) const {
  if (metric.selection().empty()) return requests;
  const auto found = selected.find(metric.selection());
  return found == selected.end() ? no_requests_selected : found->second;
}

MetricValue RunMetrics::value(const Metric& metric) const {
  return metric.is_pooled() ? requests_of(metric).value(metric) : others.of(metric.name);
}

std::optional<Quotient> RunMetrics::part(const Metric& metric) const {
  if (!metric.is_pooled()) {
    const MetricValue own = value(metric);
    return own.is_observed() ? std::optional(Quotient{own.value, 1}) : std::nullopt;
  }
  const Wide scale = scale_of(metric.unit);
  const auto& [answered, failed, throughput] = requests_of(metric);
  if (!has_value(requests_of(metric), metric)) return std::nullopt;
  switch (metric.statistic) {
    case RequestStatistic::failed:
      return Quotient{scale * failed, answered.count() + failed};
    case RequestStatistic::mean:
      return Quotient{answered.sum(), answered.count()};
    case RequestStatistic::throughput:
      return Quotient{scale * throughput.ok * 1'000'000'000, throughput.ns};
    default:
      return Quotient{};
  }
}

void MetricTotals::add(std::span<const Metric> metrics, const RunMetrics& run,
                       std::uint64_t place) {
  requests.add(run.requests);
  steadiness.add(run.steadiness);
  keep_least(spared_leader_group_size, run.spared_leader_group_size);
  runs.add_latencies(place, run.requests.ranked());
  for (const auto& [selection, some] : run.selected) {
    SelectedTotals& totals = place_of(selected, selection);
    totals.requests.add(some);
    totals.latencies.add_latencies(place, some.ranked());
  }
  for (std::size_t i = 0; i < metrics.size(); ++i) {
    if (const std::optional<Quotient> part = run.part(metrics[i])) runs.add_value(place, i, *part);
    if (!metrics[i].is_pooled() && run.value(metrics[i]).kind == MetricValue::Kind::at_least)
      add_at(limited_runs, i, 1);
  }
}

void MetricTotals::add(const MetricTotals& other) {
  requests.add(other.requests);
  runs.add(other.runs);
  steadiness.add(other.steadiness);
  for (const SelectedTotals& each : other.selected) {
    SelectedTotals& totals = place_of(selected, each.selection);
    totals.requests.add(each.requests);
    totals.latencies.add(each.latencies);
  }
  for (std::size_t i = 0; i < other.limited_runs.size(); ++i)
    add_at(limited_runs, i, other.limited_runs[i]);
  keep_least(spared_leader_group_size, other.spared_leader_group_size);
}

const Requests& MetricTotals::requests_of(const Metric& metric) const {
  if (metric.selection().empty()) return requests;
  const SelectedTotals* totals = totals_of(selected, metric);
  return totals == nullptr ? no_requests_selected : totals->requests;
}

std::optional<std::uint64_t> MetricTotals::value(std::span<const Metric> metrics,
                                                 std::size_t index) const {
  if (runs.runs(index) == 0) return std::nullopt;
  if (metrics[index].is_pooled()) return requests_of(metrics[index]).value(metrics[index]).number();
  if (has_failed_run(metrics[index], runs.parts(index))) return failed_latency;
  Wide total = 0;
  for (const Quotient& part : runs.parts(index)) total += part.total;
  return static_cast<std::uint64_t>(total / runs.runs(index));
}

MetricEstimate MetricTotals::estimate(std::span<const Metric> metrics, std::size_t index,
                                      Ratio confidence) const {
  const std::vector<Quotient> parts = runs.parts(index);
  const Metric& metric = metrics[index];
  const bool is_steady = steadiness.runs > 0;
  const std::uint64_t min_runs =
      is_steady && metric.is_pooled() ? min_steady_runs : min_runs_for_interval;
  MetricEstimate e =
      parts.empty() ? MetricEstimate{} : estimate_mean(linearised(parts), confidence, min_runs);
  e.runs = runs.runs(index);
  if (e.runs == 0) return e;
  if (has_failed_run(metric, parts)) return {e.runs, WideSigned{failed_latency} << fine_bits};
  const Requests& own = requests_of(metric);
  if (metric.is_pooled()) e.value = WideSigned{own.value(metric).value} << fine_bits;
  if (metric.is_latency() && is_failed_latency(metric.unit, e.value, 1 << fine_bits))
    e.of_successes = own.successes().value(metric).number();
  e.limited_runs = index < limited_runs.size() ? limited_runs[index] : 0;
  e.lacks_lost_leader =
      !metric.is_heavy_tailed &&
      may_spare_leader_by_luck(spared_leader_group_size.value_or(0), e.runs, confidence);
  if (metric.is_heavy_tailed || e.lacks_lost_leader) {
    e.low = e.high = std::nullopt;
  } else if (metric.statistic == RequestStatistic::mean && is_steady && e.high) {
    // Runs that have missed the rare long queues lie too low, and agree too well.
    *e.high += e.value * missed_bursts / (steadiness.independent_of(own.count()) + 1);
  } else if (const std::optional<Ratio> share = percentile_of(metric.figure());
             share && metric.is_pooled()) {
    const SelectedTotals* totals = totals_of(selected, metric);
    std::optional<std::uint64_t> independent;
    if (is_steady) independent = std::max<std::uint64_t>(steadiness.independent_of(own.count()), 1);
    (totals == nullptr ? runs : totals->latencies)
        .bound_percentile(own.ranked(), *share, confidence, independent, e);
  }
  // A few shares can exceed 100 %, such as that of the replicas that moved.
  const auto is_within_whole = [&](const Quotient& part) {
    return part.total <= Wide{part.weight} * scale_of(MetricUnit::share);
  };
  if (e.high && metric.unit == MetricUnit::share && std::ranges::all_of(parts, is_within_whole))
    e.high = std::min(*e.high, WideSigned{scale_of(metric.unit)} << fine_bits);
  // The value of a pooled metric is rounded, which must not put it outside.
  if (e.low) e.low = std::min(*e.low, e.value);
  if (e.high) e.high = std::max(*e.high, e.value);
  if (e.limited_runs > 0) {
    e.low = e.low.value_or(e.value);
    e.high.reset();
  }
  if (!steadiness.is_settled()) keep_lower_limit(metric, steadiness, e);
  return e;
}

MetricValue no_requests(const Metric& metric) {
  if (!metric.selection().empty())
    return MetricValue{}.because("no_requests", "its selection has no request");
  return MetricValue{}.because("no_requests", "no request has ended",
                               "add a workload, or let it run for longer");
}

std::string why_inexact(const MetricValue& value) {
  return joined(
      {value.why.empty() ? "nothing that it measures happened in the run, or only in its warmup"
                         : value.why,
       value.advice},
      "; ");
}

std::vector<std::string> names_of_metrics(std::span<const Metric> metrics) {
  std::vector<std::string> names;
  for (const Metric& each : metrics) names.push_back(each.name);
  return names;
}

std::size_t index_of(std::span<const Metric> metrics, std::string_view name) {
  return static_cast<std::size_t>(std::ranges::find(metrics, name, &Metric::name) -
                                  metrics.begin());
}

std::string metric_decimal(MetricUnit unit, WideSigned total, std::uint64_t divisor) {
  if (is_failed_latency(unit, total, divisor)) return "null";
  return quotient_text(total, WideSigned{divisor} * scale_of(unit),
                       unit == MetricUnit::duration ? 0 : MetricValue::most / 100);
}

std::string metric_words(MetricUnit unit, WideSigned total, std::uint64_t divisor) {
  if (is_failed_latency(unit, total, divisor)) return "failed";
  const WideSigned one = WideSigned{divisor} * scale_of(unit);
  if (unit == MetricUnit::share) {
    // Rounding up to 100 % would hide the few that are missing.
    const bool almost_all = total < one && total * 10'000 >= one * 9'995;
    if (almost_all) return fixed_point(static_cast<std::int64_t>(total * 100'000 / one), 3) + " %";
    return quotient_text(total * 100, one, 100) + " %";
  }
  if (unit != MetricUnit::duration) return quotient_text(total, one, 100);
  if (total == 0) return "0 s";
  const WideSigned length = std::min<WideSigned>(std::max(total, -total) / one, MetricValue::most);
  const DurationUnit shown = readable_unit({static_cast<std::int64_t>(length)});
  return quotient_text(total, one * shown.ns, 100) + std::string(shown.suffix);
}

}  // namespace ballast
