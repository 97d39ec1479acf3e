// The `statistics` settings of a scenario.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "sim/base/describe.h"
#include "sim/base/ratio.h"
#include "sim/base/read.h"
#include "sim/base/type_info.h"

namespace ballast {

// The warm-up to discard: an initial time, or a number of operations. With neither, SteadyState
// detects it.
struct Warmup {
  std::optional<Duration> time;
  std::optional<std::uint64_t> operations;
  bool found() const { return !time && !operations; }
};
// "auto", "30s" or 100000.
bool read(const Value& v, Warmup& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const Warmup& v);
TypeInfo make_type_info(Type<Warmup>, const Limits&);

// The metric that `precision` applies to: the mean latency, or a quantile.
BALLAST_ENUM(LatencyStatistic, mean, p50, p90, p99, p999);
// REQUIRES metric != mean.
constexpr Ratio share_of(LatencyStatistic metric) {
  constexpr std::array<Ratio, 5> shares{{{0, 1}, {1, 2}, {9, 10}, {99, 100}, {999, 1000}}};
  return shares[static_cast<std::size_t>(metric)];
}

struct StatisticsSpec {
  Warmup warmup;
  std::optional<Ratio> precision;
  Ratio confidence{95, 100};
  LatencyStatistic metric = LatencyStatistic::mean;
  std::optional<std::uint64_t> max_requests;

  std::string problem() const {
    if (precision && precision->is_zero()) return "a precision of 0 would take for ever";
    if (confidence.is_zero() || !(confidence < Ratio{1, 1})) {
      return "the confidence must be more than 0% and less than 100%";
    }
    return "";
  }

  static constexpr std::string_view name = "statistics";
  static constexpr std::string_view doc =
      "Latencies with confidence intervals from batch means. Operations that began during the "
      "warm-up are discarded.";
  static constexpr auto fields = Fields{
      field("warmup", &StatisticsSpec::warmup,
            "The warm-up to discard: a time, a number of operations, or \"auto\" (MSER-5, but at "
            "least five correlation times)."),
      field("precision", &StatisticsSpec::precision,
            "The target half width of the interval, as a share of the metric. The run ends when "
            "three consecutive checks meet it, and is inconclusive (not converged) if it never is "
            "met. Null runs to the end and only reports the interval."),
      field("confidence", &StatisticsSpec::confidence, "The confidence level of the intervals."),
      field("metric", &StatisticsSpec::metric, "The metric that the precision applies to."),
      field("max_requests", &StatisticsSpec::max_requests,
            "Measures only this many operations, and ends the run when they have finished. Null "
            "for no limit.")
          .at_least(1)};
};

}  // namespace ballast
