// Finds out how the requests, outages and failovers end that are still under way when the
// scenario's duration is over.
//
// A history cannot tell a request that is about to be answered from one that never will be, nor a
// short failover from an endless one. So a copy of the run goes on, under the scenario's own
// faults.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "sim/run/metrics/service_report.h"
#include "sim/run/run_view.h"

namespace ballast {

// Holds the requests of a run, completed with what became of those that were still open at the end
// of the scenario's duration.
struct Aftermath {
  // These hold the latencies of the successful and of the failed requests. A failure counts as at
  // least the client's timeout.
  Histogram latencies;
  Histogram failure_latencies;
  OpenRequests open_requests;
  bool ends_in_outage = false;  // See ServiceReport.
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
  Duration downtime;
  // A success ends the outage. It also ends when no request is open, provided that none has failed
  // or the workload may be over.
  bool has_ended = true;
  bool outlasts_workload = false;  // It has ended only because the workload has.
};

// A copy of the run that goes on past the end of the duration, without checks. The run must stand
// still while the copy exists.
class Continuation final : public Observer {
 public:
  explicit Continuation(const RunView& run);

  // Steps until the requests have ended that were open. Call this once, before any other step.
  Aftermath finish_open_requests();
  // Returns false if nothing is left to happen, or the events are used up.
  bool step();
  bool is_out_of_events() const { return events_left_ == 0; }

  Time now() const { return world_.now(); }
  FinalOutage final_outage(OutageOf which) const;
  const LeaderTimeline& leaders() const { return injector_.roles().leaders(); }
  // These leave out the waits that begin after the end of the duration.
  const std::vector<CatchUpTracker>& catch_ups() const { return catch_ups_; }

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
  struct OpenRequest {
    Operation operation;
    Time began;
  };

  OccurrenceMask wants() const override;
  void see(const Occurrence& seen, const World& world) override;
  void follow_catch_ups(const Occurrence& seen);
  void on_fact(const Occurrence& seen);
  void record(const OpenRequest& request, RequestEvent event);
  void end_request(RequestId request, RequestEvent how);
  void give_up_on_requests();

  const RunView run_;
  World world_;
  FaultInjector injector_;
  LeaderFeed leader_feed_;
  FollowedOutage outage_;
  FollowedOutage write_outage_;
  std::vector<CatchUpTracker> catch_ups_;  // This is empty unless there are bounds.
  std::uint64_t events_left_;
  std::map<RequestId, OpenRequest> open_requests_;
  // Maps each unfinished request that began within the duration to the time at which it began.
  std::map<RequestId, Time> awaited_requests_;
  Aftermath aftermath_;
};

}  // namespace ballast
