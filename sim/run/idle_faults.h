// Finds the faults that met no request, and so tested nothing that clients see.
#pragma once

#include <string>
#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

class IdleFaults final : public RunListener {
 public:
  explicit IdleFaults(const RunView& run) : run_(run) {}

  // A script places its few requests around the faults on purpose, and of random faults some often
  // miss the requests.
  bool is_wanted() const;
  void line(const HistoryLine& line) override;
  // Returns a note on them, if there are any. Call this at the end of the duration.
  Report end_duration();
  std::uint64_t count() const { return idle_firings_.size(); }

 private:
  bool was_idle(Period period) const;

  const RunView run_;
  std::size_t faults_seen_ = 0;
  Time last_return_;
  // The periods without an open request, in the order of time. Only those in which a fault began
  // are kept, so that the list does not grow with the requests.
  std::vector<Period> idle_periods_;
  std::vector<std::string> idle_firings_;
};

}  // namespace ballast
