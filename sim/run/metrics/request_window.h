// Measures the requests that end within a window of a run. In the steady state, these are as good a
// sample as those that begin in it, and none of them has to be waited for.
#pragma once

#include <map>
#include <string>

#include "sim/run/run.h"
#include "sim/scenario/selection.h"

namespace ballast {

class RequestWindow {
 public:
  // So many requests have `begun` before the window, and so many of those are still `open`.
  RequestWindow(const Scenario& scenario, Time from, std::uint64_t begun, std::uint64_t open);

  // Takes the end of a request.
  void add(const HistoryLine& line);
  Time from() const { return from_; }
  const Requests& requests() const { return all_.requests; }

  // Puts the window's requests in the place of the whole run's. The other metrics stay.
  void close(Time to, const Scenario& scenario, RunOutcome& outcome);

 private:
  Time from_;
  std::uint64_t begun_before_;
  std::uint64_t open_from_before_;
  SelectedRequests all_;
  std::map<std::string, SelectedRequests> selected_;  // The key is a Metric::selection().
  FailureCounts failures_;
  SteadinessMeter steadiness_;
};

}  // namespace ballast
