// Finds out how the requests, outages and failovers end that are still under way when the
// scenario's duration is over.
//
// A history cannot tell a request that is about to be answered from one that never will be, nor a
// short failover from an endless one. So a copy of the run goes on, under the scenario's own
// faults.
#pragma once

#include <optional>

#include "sim/run/metrics/service_report.h"
#include "sim/run/run_view.h"
#include "sim/run/simulation.h"

namespace ballast {

// Says how some requests fare at the end of the duration.
struct ServiceAtEnd {
  bool is_down = false;  // A request that merely waits is not enough.
  LatestRequest latest_request;
};

// Holds the requests of a run, completed with what became of those that were still open at the end
// of the scenario's duration.
struct Aftermath {
  // These hold the latencies of the successful and of the failed requests. A failure counts as at
  // least the client's timeout.
  Histogram latencies;
  Histogram failure_latencies;
  FailureCounts failures;
  OpenRequests open_requests;
  ServiceAtEnd all_requests;
  ServiceAtEnd writes;

  const ServiceAtEnd& of(OutageOf which) const {
    return which == OutageOf::writes ? writes : all_requests;
  }
};

// Whether to simulate a copy of the run past its end. Copying doubles the memory of the simulation,
// and an external program must repeat all its steps for it.
bool is_copy_worthwhile(const RunView& run);

// Estimates the results of the open requests without a copy. One counts as failed once it has
// waited longer than the slowest success. It lowers the availability from then on, or from the
// latency limit if that is shorter. Younger requests do not count.
Aftermath estimate_aftermath(const RunView& run);

// Describes the outage that was under way at the end of the duration, as far as a copy has come.
struct FinalOutage {
  Outage outage;
  // A success ends the outage. It also ends when no request is open, provided that none has failed
  // or the workload may be over.
  bool has_ended = true;
  bool outlasts_workload = false;  // It has ended only because the workload has.
};

// A copy of the run that goes on past the end of the duration, without checks. The run must stand
// still while the copy exists.
class Continuation final : private OperationListener {
 public:
  explicit Continuation(const RunView& run);

  // Steps until the requests have ended that were open. Call this once, before any other step.
  Aftermath finish_open_requests();
  // Takes one step to decide a bound on the length of something that is under way. If nothing is
  // left to happen, that goes on for ever, and so the clock moves past the bound. Returns false if
  // the copy can go no further.
  bool step_towards(Duration bound);
  bool is_out_of_events() const { return events_left_ == 0; }

  Time now() const { return copy_.world.now(); }
  FinalOutage final_outage(OutageOf which) const;
  // Its catch_ups() leave out the waits that begin after the end of the duration.
  const RunObserver& observer() const { return copy_.observer; }

 private:
  // Follows the outage that is under way, and ignores later ones.
  class FollowedOutage {
   public:
    FollowedOutage(const ClientMetrics& clients, OutageOf which, Time now);

    // `began` is the start of the request that the event belongs to.
    void record(RequestEvent event, Time began, Time at);
    Outage as_of(Time now) const { return ended_outage_ ? *ended_outage_ : *tracker_.ongoing(now); }
    const LatestRequest& latest_request() const { return latest_request_; }

   private:
    OutageTracker tracker_;
    LatestRequest latest_request_;
    std::optional<Outage> ended_outage_;
  };

  bool step();
  void on_operation(const HistoryLine& line) override;
  void record(const ClientOperation& op, RequestEvent event, const RequestFailure& failure);
  bool was_open(const ClientOperation& op) const;
  void give_up_on_requests();

  const RunView run_;
  Simulation copy_;
  FollowedOutage outage_;
  FollowedOutage write_outage_;
  std::uint64_t events_left_;
  std::uint64_t awaited_requests_;  // So many of those that were open have not ended yet.
  Aftermath aftermath_;
};

}  // namespace ballast
