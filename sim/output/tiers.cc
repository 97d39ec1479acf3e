#include "sim/output/tiers.h"

#include "sim/base/text.h"
#include "sim/output/requests.h"

namespace ballast {
namespace {

ResultCell quotient_cell(Wide dividend, std::uint64_t divisor) {
  if (divisor == 0) return {};
  return metric_cell(MetricUnit::number,
                     static_cast<std::uint64_t>(dividend * scale_of(MetricUnit::number) / divisor));
}

ResultRow tier_row(const TierReport& tier, std::uint64_t period_ns) {
  const TierInterval whole = tier.whole();
  const auto per_second = [&](std::uint64_t count) {
    return quotient_cell(Wide{count} * static_cast<Wide>((1_s).ns), period_ns);
  };
  std::vector<std::string> lower_limits;
  const auto percentile = [&](const std::string& name) -> NamedCell {
    const Ratio share = percentile_of(name).value();
    const MetricValue value = tier.latency(share);
    ResultCell cell = metric_cell(MetricUnit::duration, value.number());
    if (value.kind == MetricValue::Kind::at_least) {
      cell.text.insert(0, ">=");
      lower_limits.push_back(name + "_ns");
    }
    if (value.value == failed_latency && tier.ended.answered.count() > 0)
      cell.text += formatted(" (ok: {})", latency_cell(tier.ended.successes(), name).text);
    return {name + "_ns", name, cell};
  };
  const NamedCell p50 = percentile("p50"), p99 = percentile("p99");
  return {{"tier", "tier", tier.group},
          {"requests", tier.requests},
          {"attempts", whole.attempts},
          {"offered_load", "offered/s", per_second(whole.attempts)},
          {"goodput", "goodput/s", tier.answers ? per_second(whole.good) : ResultCell()},
          {"retry_amplification", "amplification",
           metric_cell(MetricUnit::number, tier.amplification().number())},
          {"max_queue", "max queue", whole.max_queued},
          p50,
          p99,
          {"p50{outcome:ok}_ns", latency_cell(tier.ended.successes(), "p50")},
          {"p99{outcome:ok}_ns", latency_cell(tier.ended.successes(), "p99")},
          {"lower_limits", json_cell(to_json(lower_limits))}};
}

bool any_tier_has(const std::vector<TierReport>& tiers, std::uint64_t TierInterval::* count) {
  return std::ranges::any_of(tiers,
                             [&](const TierReport& each) { return each.whole().*count > 0; });
}

}  // namespace

ResultTable tier_table(const std::vector<TierReport>& tiers, std::uint64_t period_ns) {
  ResultTable table{"tiers"};
  const bool has_caches = any_tier_has(tiers, &TierInterval::lookups);
  const bool has_degraded = any_tier_has(tiers, &TierInterval::degraded);
  for (const TierReport& tier : tiers) {
    ResultRow& row = table.rows.emplace_back(tier_row(tier, period_ns));
    if (has_caches)
      row.emplace_back("hit_ratio", "hit ratio",
                       metric_cell(MetricUnit::share, tier.hit_ratio().number()));
    if (has_degraded) row.emplace_back("degraded", "degraded", tier.whole().degraded);
  }
  return table;
}

ResultTable tier_intervals(const std::vector<TierReport>& tiers) {
  ResultTable table;
  const bool has_caches = any_tier_has(tiers, &TierInterval::lookups);
  for (const TierReport& tier : tiers) {
    for (const TierInterval& each : tier.intervals) {
      table.rows.push_back({{"tier", tier.group},
                            {"from_ns", each.from - Time{}},
                            {"to_ns", each.to - Time{}},
                            {"attempts", each.attempts},
                            {"good", tier.answers ? ResultCell(each.good) : ResultCell()},
                            {"queued", each.queued},
                            {"max_queued", each.max_queued}});
      if (!has_caches) continue;
      table.rows.back().emplace_back("lookups", each.lookups);
      table.rows.back().emplace_back("hits", each.hits);
    }
  }
  return table;
}

}  // namespace ballast
