#include "sim/run/sampler.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// More samples would give finer plots, but leave fewer requests for the percentiles of each.
constexpr std::int64_t samples_per_run = 100;
constexpr Duration min_sample_interval = 1_ms;

}  // namespace

Sampler::Sampler(const RunView& run, TierMeter* tiers)
    : run_(run),
      tiers_(tiers),
      recorder_(run.options.recorder),
      interval_(std::max(min_sample_interval, run.scenario.length() / samples_per_run)),
      next_at_(recorder_ == nullptr ? Time::max() : Time{} + interval_) {}

void Sampler::line(const HistoryLine& line) {
  if (line.invocation) return;
  if (line.failure) {
    ++failures_[line.failure];
  } else {
    latencies_.record(line.operation->returned - line.operation->invoked);
  }
}

void Sampler::take() {
  SIM_ASSERT(recorder_ != nullptr, "no sample is due without a recorder");
  const auto growth = [](std::uint64_t& before, std::uint64_t total) {
    return total - std::exchange(before, total);
  };
  const HistoryRecorder& history = run_.observer.history();
  const Counters& counters = run_.world.counters();
  Sample sample;
  sample.to = run_.world.now();
  sample.from = std::exchange(last_totals_.to, sample.to);
  sample.invoked = growth(last_totals_.invoked, history.invoked_count());
  sample.ok = growth(last_totals_.ok, history.ended_count(Completion::ok));
  sample.fail = growth(last_totals_.fail, history.ended_count(Completion::fail));
  sample.info = growth(last_totals_.info, history.ended_count(Completion::info));
  sample.sent = growth(last_totals_.sent, counters.sent);
  sample.received = growth(last_totals_.received, counters.received);
  sample.dropped = growth(last_totals_.dropped, counters.all_dropped());
  sample.elections = growth(last_totals_.elections, run_.observer.elections());
  sample.p50 = latencies_.quantile({1, 2});
  sample.p99 = latencies_.quantile({99, 100});
  sample.max = latencies_.max();
  for (std::uint32_t node = 1, last = run_.scenario.server_count(); node <= last; ++node) {
    sample.nodes_up += run_.world.is_up({node});
  }
  latencies_.clear();
  sample.failures = std::exchange(failures_, {});
  if (tiers_ != nullptr) tiers_->end_interval(run_.world);
  recorder_->sample(sample);
  next_at_ = saturating_add(next_at_, interval_);
}

void Sampler::finish() {
  if (recorder_ != nullptr && run_.world.now() > last_totals_.to) take();
}

}  // namespace ballast
