// Makes a metric of each figure in the table of tiers, such as db.p99; see tier_meter.h.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"
#include "sim/run/metrics/tier_meter.h"

namespace ballast {
namespace {

using TierFigure = MetricValue (*)(const TierReport& tier, const MeasuredRun& run);

MetricValue per_second(std::uint64_t count, const MeasuredRun& run) {
  return MetricValue::quotient(MetricUnit::number, Wide{count} * static_cast<Wide>((1_s).ns),
                               run.requests.measured().requests().throughput.ns);
}

MetricValue requests_of(const TierReport& tier, const MeasuredRun&) {
  return MetricValue::exact(tier.requests);
}
MetricValue attempts_of(const TierReport& tier, const MeasuredRun&) {
  return MetricValue::exact(tier.whole().attempts);
}
MetricValue offered_load_of(const TierReport& tier, const MeasuredRun& run) {
  return per_second(tier.whole().attempts, run);
}
MetricValue goodput_of(const TierReport& tier, const MeasuredRun& run) {
  return tier.answers ? per_second(tier.whole().good, run) : tier.no_answers();
}
MetricValue amplification_of(const TierReport& tier, const MeasuredRun&) {
  return tier.amplification();
}
MetricValue max_queue_of(const TierReport& tier, const MeasuredRun&) {
  return MetricValue::exact(tier.whole().max_queued);
}
MetricValue hit_ratio_of(const TierReport& tier, const MeasuredRun&) { return tier.hit_ratio(); }
MetricValue p50_of(const TierReport& tier, const MeasuredRun&) { return tier.latency({1, 2}); }
MetricValue p99_of(const TierReport& tier, const MeasuredRun&) { return tier.latency({99, 100}); }

// These are the figures that a selection can apply to.
bool is_of_answers(MetricUnit unit) {
  return unit == MetricUnit::duration || unit == MetricUnit::share;
}

// The table of tiers has all requests, so a selection or a warm-up needs a meter of its own.
class MetricOfTiers : public ListeningMetric {
 public:
  MetricOfTiers(const RunView& run, const Metric& metric) : ListeningMetric(run, metric) {
    if ((!metric.selection().empty() || run.scenario.measured_from() > Time{}) &&
        run.scenario.workload)
      meter_.emplace(run.scenario, selection_);
  }

  OccurrenceMask wants() const override { return meter_ ? meter_->wants() : 0; }
  void see(const Occurrence& seen, const World& world) override { meter_->see(seen, world); }

 protected:
  std::vector<TierReport> tiers_of(const MeasuredRun& run) const {
    return meter_ ? meter_->reports(run.world) : run.tiers;
  }

 private:
  std::optional<TierMeter> meter_;
};

template <TierFigure Figure>
struct OfTier final : MetricOfTiers {
  using MetricOfTiers::MetricOfTiers;

  MetricValue value(const MeasuredRun& run) const override {
    if (const std::optional<TierReport> tier = tier_of(run)) return Figure(*tier, run);
    return MetricValue{}.because(
        "no_such_tier", formatted("no request of the workload leads to {}", in_quotes(group())));
  }
  std::optional<SteadinessMeter> waits(const MeasuredRun& run) const override {
    const std::optional<TierReport> tier = tier_of(run);
    if (!tier || selection_.span.to != Time::max()) return std::nullopt;
    // A few attempts cannot show a drift. That leaves their latency open, but not their rate.
    const std::uint64_t least_attempts = metric_.unit == MetricUnit::duration ? 1 : 256;
    if (!tier->answers || tier->ended.count() + tier->unanswered.count() < least_attempts)
      return std::nullopt;
    return tier->waits;
  }

 private:
  std::string_view group() const { return metric_.figure().substr(0, metric_.figure().rfind('.')); }
  std::optional<TierReport> tier_of(const MeasuredRun& run) const {
    const std::vector<TierReport> tiers = tiers_of(run);
    const auto tier = std::ranges::find(tiers, group(), &TierReport::group);
    return tier == tiers.end() ? std::nullopt : std::optional(*tier);
  }
};

// Says how much load retries and hedges add, without naming a tier.
struct HighestAmplification final : MetricOfTiers {
  using MetricOfTiers::MetricOfTiers;

  MetricValue value(const MeasuredRun& run) const override {
    MetricValue highest = no_requests();
    for (const TierReport& tier : tiers_of(run)) {
      if (const MetricValue own = tier.amplification(); own.value > highest.value) highest = own;
    }
    return highest;
  }
};

const RegisterMetric amplification_metric(
    {.info = {"amplification", MetricUnit::number,
              "The attempts for each different request, at the tier or behind the balancer where "
              "that is highest."},
     .rank = 100,
     .needs = MetricNeeds::tiers,
     .is_on_demand = true,
     .make = make_listening<HighestAmplification>});

template <TierFigure Figure>
struct RegisterTierFigure : RegisterMetric {
  explicit RegisterTierFigure(const MetricInfo& info)
      : RegisterMetric({.info = info,
                        .rank = 200,
                        .needs = MetricNeeds::tiers,
                        .tags = is_of_answers(info.unit) ? MetricTags::all : MetricTags::none,
                        .is_on_demand = true,
                        .make = make_listening<OfTier<Figure>>}) {}
};

const RegisterTierFigure<requests_of> tier_requests(
    {"TIER.requests", MetricUnit::count,
     "The different requests that reached a tier. TIER is the name of a group, in a service whose "
     "groups call each other."});
const RegisterTierFigure<attempts_of> tier_attempts(
    {"TIER.attempts", MetricUnit::count,
     "The attempts that reached a tier, retries and hedges included."});
const RegisterTierFigure<offered_load_of> tier_offered_load(
    {"TIER.offered_load", MetricUnit::number, "The attempts per second that reached a tier.",
     "per second"});
const RegisterTierFigure<goodput_of> tier_goodput(
    {"TIER.goodput", MetricUnit::number,
     "The successes per second of a tier that reached a caller which still waited for them.",
     "per second", /*higher_is_better=*/true});
const RegisterTierFigure<amplification_of> tier_amplification(
    {"TIER.amplification", MetricUnit::number,
     "The attempts that reached a tier, for each different request."});
const RegisterTierFigure<max_queue_of> tier_max_queue(
    {"TIER.max_queue", MetricUnit::count,
     "The most requests that waited at the nodes of a tier at one time."});
const RegisterTierFigure<hit_ratio_of> tier_hit_ratio(
    {"TIER.hit_ratio",
     MetricUnit::share,
     "The share of the lookups in the caches of a tier that found their key.",
     {},
     /*higher_is_better=*/true});
const RegisterTierFigure<p50_of> tier_p50(
    {"TIER.p50", MetricUnit::duration,
     "The median time from the arrival of an attempt at a tier to its answer. A failed attempt "
     "ranks above every success."});
const RegisterTierFigure<p99_of> tier_p99({"TIER.p99", MetricUnit::duration,
                                           "The 99th percentile of that time."});

}  // namespace
}  // namespace ballast
