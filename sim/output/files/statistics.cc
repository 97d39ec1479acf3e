#include "sim/output/files/statistics.h"

#include <array>
#include <bit>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/base/wide.h"

namespace ballast {
namespace {

struct FineUnit {
  std::int64_t ns;
  std::string_view name;
};
constexpr std::array<FineUnit, 4> fine_units{
    {{1'000'000'000, " s"}, {1'000'000, " ms"}, {1'000, " us"}, {1, " ns"}}};

const FineUnit& unit_of(std::int64_t fine) {
  const std::int64_t ns = (fine < 0 ? -fine : fine) >> fine_bits;
  for (const FineUnit& unit : fine_units) {
    if (ns >= unit.ns) return unit;
  }
  return fine_units.back();
}

std::string in_unit(std::int64_t fine, const FineUnit& unit, int decimals) {
  WideSigned scale = 1;
  for (int i = 0; i < decimals; ++i) scale *= 10;
  const WideSigned whole = static_cast<WideSigned>(unit.ns) << fine_bits;
  const WideSigned product = static_cast<WideSigned>(fine) * scale;
  const WideSigned half = product < 0 ? -whole / 2 : whole / 2;
  return fixed_point(static_cast<std::int64_t>((product + half) / whole), decimals) +
         std::string(unit.name);
}

// The number of decimals that shows this many significant digits in this unit.
int decimals_for(std::int64_t fine, const FineUnit& unit, int digits) {
  WideSigned rest = fine < 0 ? -static_cast<WideSigned>(fine) : fine;
  const WideSigned whole = static_cast<WideSigned>(unit.ns) << fine_bits;
  int decimals = digits;
  for (; decimals > 0 && rest >= whole; --decimals) rest /= 10;
  for (; decimals < 6 && rest > 0 && rest * 10 < whole; ++decimals) rest *= 10;
  return decimals;
}

void write_estimate(JsonWriter& w, const Estimate& e) {
  w.begin_object().key("ns").raw(fine_json(e.mean)).key("half_width_ns");
  if (e.half_width >= unbounded) {
    w.null();
  } else {
    w.raw(fine_json(static_cast<std::int64_t>(e.half_width)));
  }
  w.member("batches", e.values).end_object();
}

std::string_view rule_of(const StatisticsReport& report) {
  if (report.spec.warmup.time) return "time";
  if (report.spec.warmup.operations) return "operations";
  return report.cut_by_mser ? "mser-5" : "correlation time";
}

}  // namespace

std::string fine_text(std::int64_t fine, int digits) {
  const FineUnit& unit = unit_of(fine);
  return in_unit(fine, unit, decimals_for(fine, unit, digits));
}

std::string to_text(const Estimate& e) {
  if (e.half_width >= unbounded) return fine_text(e.mean, 4);
  const FineUnit& unit = unit_of(e.mean);
  const auto half = static_cast<std::int64_t>(e.half_width);
  const int decimals = decimals_for(half, unit, 2);
  return in_unit(e.mean, unit, decimals) + " +- " + in_unit(half, unit, decimals);
}

std::string fine_json(std::int64_t fine) {
  const WideSigned milli = (static_cast<WideSigned>(fine) * 1000) >> fine_bits;
  return fixed_point(static_cast<std::int64_t>(milli), 3);
}

std::string percent_text(Ratio share) {
  const Wide milli = static_cast<Wide>(share.numerator) * 100'000 / share.denominator;
  return short_fixed_point(static_cast<std::int64_t>(milli), 3) + " %";
}

void write_json(JsonWriter& w, const StatisticsReport& report) {
  w.begin_object();
  w.key("converged");
  report.spec.precision ? w.value(report.converged) : w.null();
  w.member("metric", name_of(report.spec.metric));
  w.key("confidence");
  write_json(w, report.spec.confidence);
  w.key("precision");
  write_json(w, report.spec.precision);
  w.member("began", report.began).member("measured", report.measured);
  w.member("not_ok", report.not_ok);
  w.key("warmup").begin_object().member("operations", report.cut);
  w.member("until_ns", report.cut_until.ns).member("rule", rule_of(report)).end_object();
  w.key("latency").begin_object();
  constexpr auto names = enumerators(LatencyStatistic{});
  for (std::size_t i = 0; i < names.size(); ++i) {
    w.key(names[i]);
    if (report.estimates[i]) {
      write_estimate(w, *report.estimates[i]);
    } else {
      w.null();
    }
  }
  w.end_object();
  w.key("lag_1").raw(fixed_point(report.lag_1_milli, 3));
  w.key("greatest_batch")
      .raw(fixed_point(static_cast<std::int64_t>(report.greatest_batch_milli), 3));
  w.key("hill_index");
  if (report.hill_index_milli == 0) {
    w.null();
  } else {
    w.raw(fixed_point(static_cast<std::int64_t>(report.hill_index_milli), 3));
  }
  w.key("problems").begin_array();
  for (const std::string& problem : report.problems) w.value(std::string_view(problem));
  w.end_array().end_object();
}

std::vector<std::string> to_text(const StatisticsReport& report) {
  std::vector<std::string> lines;
  std::string text;
  constexpr auto names = enumerators(LatencyStatistic{});
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!report.estimates[i]) continue;
    text +=
        (text.empty() ? "" : ", ") + std::string(names[i]) + " " + to_text(*report.estimates[i]);
  }
  const std::optional<Estimate>& wanted = report.of(report.spec.metric);
  if (!text.empty()) lines.push_back(text + " (" + percent_text(report.spec.confidence) + ")");
  text = "measured " + with_commas(report.measured) + " operations";
  if (wanted) {
    text += formatted(" in {} batches, lag-1 correlation {}", wanted->values,
                      fixed_point(report.lag_1_milli, 2 + 1));
  }
  text += formatted("; left out the first {} ({})", with_commas(report.cut), rule_of(report));
  if (report.not_ok > 0) {
    text += "; " + with_commas(report.not_ok) +
            " more failed, which rank last in the quantiles, and are not in the mean";
  }
  lines.push_back(text);
  if (report.spec.precision && report.converged) {
    lines.push_back(formatted("the {} is known to {}, as asked",
                              names[static_cast<std::size_t>(report.spec.metric)],
                              percent_text(*report.spec.precision)));
  } else if (!report.spec.precision) {
    for (const std::string& problem : report.problems) lines.push_back("BEWARE: " + problem);
  }
  return lines;
}

}  // namespace ballast
