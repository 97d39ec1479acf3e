// Divides a recorded run into about a hundred intervals, and gives the recorder a Sample of each.
#pragma once

#include "sim/run/run_view.h"

namespace ballast {

class Sampler {
 public:
  // Without a recorder, no sample is ever due.
  Sampler(const RunView& run, RunObserver& observer);

  Time next_at() const { return next_at_; }
  void take();
  // Samples the last, incomplete interval.
  void finish();

 private:
  Sample totals() const;

  const RunView run_;
  RunObserver& observer_;  // Each sample begins a new interval of its latencies and tiers.
  Recorder* recorder_;
  Duration interval_;
  Time next_at_;
  Sample last_totals_;
};

}  // namespace ballast
