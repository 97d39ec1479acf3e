// Compares the delay of each restart with the worker's options, in true time. A worker's clock may
// drift, so only a delay that is off by half is a violation.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "algorithms/recovery/config.h"
#include "algorithms/recovery/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::recovery {
namespace {

class RestartBackoff final : public Checker {
 public:
  explicit RestartBackoff(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<AttemptStatus>(this);
    if (group_.algorithm == "worker") faults_ = to.faults(this);
  }
  void crashed(NodeId node, Time) override { tasks_[node].clear(); }
  void clock_changed(NodeId node, const ClockChange& change) override {
    if (std::abs(change.drift_ppb) > 200'000'000) untimely_.push_back(node);
  }

  void on(const AttemptStatus& now, const StatedFact& heard) {
    const WorkerConfig* options = group_.options<WorkerConfig>(heard.node);
    if (options == nullptr || faults_ == nullptr) return;
    Course& course = tasks_[heard.node][now.task];
    const Course before = std::exchange(course, {now, heard.at, heard.event, {}});
    const Duration lasted = heard.at - before.since;
    const Duration slack = options->renewal() / 5;  // a fact may wait for the disk
    // A fact that has waited for a stalled disk comes after the end of the stall.
    const Time fault_window_start = before.since - std::max(options->backoff, slack);
    const bool timely = before.attempt == now.attempt &&
                        !faults_->held_since(heard.node, {}, fault_window_start) &&
                        std::count(untimely_.begin(), untimely_.end(), heard.node) == 0;
    if (now.status == Status::backing_off) {
      // A run that may have been long enough counts as a reset.
      const bool doubles = timely && lasted * 2 + slack < options->backoff_reset;
      course.least = std::clamp(doubles ? before.least * 2 : Duration{}, options->backoff,
                                options->max_backoff);
    }
    if (now.status != Status::running || before.status != Status::backing_off || !timely) return;
    course.least = before.least;
    decided();
    const bool early = lasted * 2 + slack * 2 < before.least;
    if (!early && lasted <= options->max_backoff * 2 + slack) return;
    raise(heard, early ? "too_early" : "too_late",
          early ? Sentence("{} restarted task {} after {}, although its back-off has reached {}",
                           heard.node, now.task, lasted, before.least)
                : Sentence("{} restarted task {} only after {}, although max_backoff is {}",
                           heard.node, now.task, lasted, options->max_backoff),
          {before.event});
  }

 private:
  struct Course : AttemptStatus {
    Time since;
    EventId event;
    Duration least;  // a lower bound of the latest back-off
  };

  Group group_;
  const FaultTimeline* faults_ = nullptr;
  PerNode<std::map<TaskId, Course>> tasks_;
  std::vector<NodeId> untimely_;  // the nodes whose clocks have drifted by more than 20 %
};

const RegisterCheck<RestartBackoff> restart_backoff_check(
    {.name = "restart_backoff",
     .summary =
         "The delay before the restart of a task doubles with each crash, from backoff up to "
         "max_backoff.",
     .source = "Kubernetes' manual, Pod Lifecycle",
     .counts_decisions = true});

}  // namespace
}  // namespace ballast::recovery
