#include "sim/run/sampler.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// More samples would give finer plots, but leave fewer requests for the percentiles of each.
constexpr std::int64_t samples_per_run = 100;
constexpr Duration min_sample_interval = 1_ms;

}  // namespace

Sampler::Sampler(const RunView& run, RunObserver& observer)
    : run_(run),
      observer_(observer),
      recorder_(run.options.recorder),
      interval_(std::max(min_sample_interval, run.scenario.length() / samples_per_run)),
      next_at_(recorder_ == nullptr ? Time::max() : Time{} + interval_) {}

void Sampler::take() {
  SIM_ASSERT(recorder_ != nullptr, "no sample is due without a recorder");
  Sample sample = totals();
  const Sample now = sample;
  sample.from = last_totals_.to;
  sample.invoked -= last_totals_.invoked;
  sample.ok -= last_totals_.ok;
  sample.fail -= last_totals_.fail;
  sample.info -= last_totals_.info;
  sample.sent -= last_totals_.sent;
  sample.received -= last_totals_.received;
  sample.dropped -= last_totals_.dropped;
  sample.elections -= last_totals_.elections;
  Histogram& latencies = observer_.metrics().interval_latencies();
  sample.p50 = latencies.quantile({1, 2});
  sample.p99 = latencies.quantile({99, 100});
  sample.max = latencies.max();
  for (std::uint32_t node = 1, last = run_.scenario.server_count(); node <= last; ++node) {
    sample.nodes_up += run_.world.is_up({node});
  }
  latencies.clear();
  sample.failures = observer_.metrics().take_interval_failures();
  if (auto& tiers = observer_.tier_meter()) tiers->end_interval(run_.world);
  recorder_->sample(sample);
  last_totals_ = now;
  next_at_ = saturating_add(next_at_, interval_);
}

Sample Sampler::totals() const {
  Sample sample;
  sample.to = run_.world.now();
  sample.invoked = run_.observer.history().invoked_count();
  sample.ok = run_.observer.history().ended_count(Completion::ok);
  sample.fail = run_.observer.history().ended_count(Completion::fail);
  sample.info = run_.observer.history().ended_count(Completion::info);
  sample.sent = run_.world.counters().sent;
  sample.received = run_.world.counters().received;
  sample.dropped = run_.world.counters().all_dropped();
  sample.elections = run_.observer.elections();
  return sample;
}

void Sampler::finish() {
  if (recorder_ != nullptr && run_.world.now() > last_totals_.to) take();
}

}  // namespace ballast
