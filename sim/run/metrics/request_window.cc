#include "sim/run/metrics/request_window.h"

#include <utility>

namespace ballast {

RequestWindow::RequestWindow(const Scenario& scenario, Time from, std::uint64_t begun,
                             std::uint64_t open)
    : from_(from), begun_before_(begun), open_from_before_(open) {
  for (const Metric& each : scenario.asked_metrics) {
    if (each.is_pooled() && !each.selection().empty())
      selected_.try_emplace(each.selection(), selection_of(each.selection(), scenario));
  }
}

void RequestWindow::add(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  open_from_before_ -= op.number < begun_before_;
  steadiness_.add(op.returned - op.invoked);
  all_.add(op, line.failure);
  for (auto& [tags, some] : selected_) some.add(op, line.failure);
  if (line.failure) ++failures_[line.failure];
}

void RequestWindow::close(Time to, const Scenario& scenario, RunOutcome& outcome) {
  RunMetrics& metrics = outcome.metrics;
  all_.close({from_, to});
  metrics.requests = all_.requests;
  for (auto& [tags, some] : selected_) {
    some.close({from_, to});
    metrics.selected[tags] = some.requests;
  }
  metrics.steadiness = steadiness_.of_window(to - from_, open_from_before_ > 0);
  outcome.service.failures = failure_rows(failures_, scenario);
}

}  // namespace ballast
