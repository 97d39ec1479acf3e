#include "sim/measure/metric.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"

namespace ballast {
namespace {

static_assert(MetricValue::most <= OverRuns::most);

// Rounds the quotient to six decimals, or to fewer if its digits reach `enough` before that.
std::string quotient_text(WideSigned total, WideSigned divisor, WideSigned enough) {
  WideSigned size = std::max(total, -total);
  int decimals = 0;
  for (; decimals < 6 && size / divisor < enough && size % divisor != 0; ++decimals) size *= 10;
  const auto digits = static_cast<std::int64_t>((size + divisor / 2) / divisor);
  return fixed_point(total < 0 ? -digits : digits, decimals);
}

}  // namespace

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

void Requests::add(const Requests& other) {
  answered.add(other.answered);
  failed.add(other.failed);
  throughput.ok += other.throughput.ok;
  throughput.ns += other.throughput.ns;
}

std::optional<std::uint64_t> Requests::value(std::string_view name) const {
  if (count() == 0) return std::nullopt;
  // The share rounds up, so that one failure among millions still breaks "failed<=0".
  if (name == "failed")
    return (failed.count() * scale_of(MetricUnit::share) + count() - 1) / count();
  if (name == "throughput") return throughput.milli() * 1000;
  if (name == "mean") return static_cast<std::uint64_t>((answered.sum() + failed.sum()) / count());
  const Duration latency =
      name == "max" ? std::max(answered.max(), failed.max())
                    : all_requests(answered, failed).quantile(percentile_of(name).value());
  return static_cast<std::uint64_t>(latency.ns);
}

std::optional<std::uint64_t> RunMetrics::value(const Metric& metric) const {
  if (metric.is_pooled) return requests.value(metric.name);
  const MetricValue* found = others.find(metric.name);
  return found == nullptr ? std::nullopt : std::optional(found->value);
}

void MetricTotals::add(std::span<const Metric> metrics, const RunMetrics& run) {
  requests.add(run.requests);
  runs.resize(metrics.size());
  for (std::size_t i = 0; i < metrics.size(); ++i) {
    if (const auto value = run.value(metrics[i])) runs[i].add(*value);
  }
}

void MetricTotals::add(const MetricTotals& other) {
  requests.add(other.requests);
  runs.resize(std::max(runs.size(), other.runs.size()));
  for (std::size_t i = 0; i < other.runs.size(); ++i) runs[i].add(other.runs[i]);
}

Estimate MetricTotals::estimate(std::span<const Metric> metrics, std::size_t index,
                                Ratio confidence) const {
  Estimate e = (index < runs.size() ? runs[index] : OverRuns{}).estimate(confidence);
  if (e.values == 0 || !metrics[index].is_pooled) return e;
  e.mean = static_cast<std::int64_t>(requests.value(metrics[index].name).value_or(0) << fine_bits);
  if (metrics[index].name == "max") e.half_width = 0;  // it is the value of one run
  return e;
}

std::size_t index_of(std::span<const Metric> metrics, std::string_view name) {
  return static_cast<std::size_t>(std::ranges::find(metrics, name, &Metric::name) -
                                  metrics.begin());
}

std::string metric_decimal(MetricUnit unit, WideSigned total, std::uint64_t divisor) {
  return quotient_text(total, WideSigned{divisor} * scale_of(unit),
                       unit == MetricUnit::duration ? 0 : MetricValue::most);
}

std::string metric_words(MetricUnit unit, WideSigned total, std::uint64_t divisor) {
  WideSigned one = WideSigned{divisor} * scale_of(unit);
  if (unit == MetricUnit::share) {
    // Rounding up to 100 % would hide the few that are missing.
    const bool almost_all = total < one && total * 10'000 >= one * 9'995;
    if (almost_all) return fixed_point(static_cast<std::int64_t>(total * 100'000 / one), 3) + " %";
    return quotient_text(total * 100, one, 100) + " %";
  }
  if (unit != MetricUnit::duration) return quotient_text(total, one, 100);
  if (total == 0) return "0 s";
  for (const char* name : {" ns", " us", " ms"}) {
    if (std::max(total, -total) < one * 1000) return quotient_text(total, one, 100) + name;
    one *= 1000;
  }
  return quotient_text(total, one, 100) + " s";
}

}  // namespace ballast
