// Divides a recorded run into about a hundred intervals, and gives the recorder a Sample of each.
#pragma once

#include "sim/run/metrics/tier_meter.h"
#include "sim/run/run_view.h"

namespace ballast {

class Sampler final : public RunListener {
 public:
  // Without a recorder, no sample is ever due. `tiers` may be null.
  Sampler(const RunView& run, TierMeter* tiers);

  // Only a recorded run needs the latencies and the failures of each interval.
  void line(const HistoryLine& line) override;

  Time next_at() const { return next_at_; }
  void take();
  void end_duration() { tiers_ = nullptr; }
  // Samples the last, incomplete interval.
  void finish();

 private:
  const RunView run_;
  TierMeter* tiers_;  // Each sample begins a new interval there.
  Recorder* recorder_;
  Duration interval_;
  Time next_at_;
  Sample last_totals_;
  Histogram latencies_;
  FailureCounts failures_;
};

}  // namespace ballast
