#include "sim/output/tiers.h"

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
  const auto latency = [&](Ratio share) {
    return tier.latencies.count() == 0 ? ResultCell() : ResultCell(tier.latencies.quantile(share));
  };
  return {{"tier", "tier", tier.group},
          {"requests", tier.requests},
          {"attempts", whole.attempts},
          {"offered_load", "offered/s", per_second(whole.attempts)},
          {"goodput", "goodput/s", tier.answers ? per_second(whole.good) : ResultCell()},
          {"retry_amplification", "amplification",
           metric_cell(MetricUnit::number, tier.amplification().number())},
          {"max_queue", "max queue", whole.max_queued},
          {"p50_ns", "p50", latency({1, 2})},
          {"p99_ns", "p99", latency({99, 100})}};
}

}  // namespace

ResultTable tier_table(const std::vector<TierReport>& tiers, const Throughput& throughput) {
  ResultTable table{"tiers"};
  for (const TierReport& tier : tiers) table.rows.push_back(tier_row(tier, throughput.ns));
  return table;
}

ResultTable tier_intervals(const std::vector<TierReport>& tiers) {
  ResultTable table;
  for (const TierReport& tier : tiers) {
    for (const TierInterval& each : tier.intervals) {
      table.rows.push_back({{"tier", tier.group},
                            {"from_ns", each.from - Time{}},
                            {"to_ns", each.to - Time{}},
                            {"attempts", each.attempts},
                            {"good", tier.answers ? ResultCell(each.good) : ResultCell()},
                            {"queued", each.queued},
                            {"max_queued", each.max_queued}});
    }
  }
  return table;
}

}  // namespace ballast
