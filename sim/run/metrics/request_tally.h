// Sums up what one selection of the clients' requests has met, in constant memory.
#pragma once

#include <optional>
#include <set>

#include "sim/measure/availability.h"
#include "sim/scenario/selection.h"

namespace ballast {

// Says what became of the requests that were open at the end of the duration; see aftermath.h.
struct OpenRequests {
  std::uint64_t count = 0;
  std::uint64_t failures = 0;
  bool are_estimated = false;      // The requests were not simulated to their end.
  AvailabilityTally availability;  // They add this much to the availability.
};

// Describes the outage that was under way at the end of the duration, as far as it is known.
struct FinalOutage {
  Outage outage;
  // A success ends the outage. It also ends when no request is open, provided that none has failed
  // or that no more may come.
  bool has_ended = true;
  bool outlasts_workload = false;  // It has ended only because the workload has.
};

// After end_duration(), a tally counts only the ends of the requests that were open then, and
// follows only the outage that was under way.
class RequestTally {
 public:
  RequestTally(const RequestSelection& selection, const AvailabilityTally& empty_availability);

  void record(const HistoryLine& line);
  // Does the same for a part of the `whole`, which has taken the line. A part may get so few
  // requests that its failures are far apart by chance. So the time between them counts only once
  // they are too many in a row for the rate of failures of the whole.
  void record_as_part(const HistoryLine& line, const RequestTally& whole);
  // `asking` is the period of the workload, and `begun` counts all requests of the run so far.
  void end_duration(Time now, const Period& asking, std::uint64_t begun, bool may_be_over);
  // Accounts for an open request whose end will not be simulated. One that is overdue has waited
  // for longer than any success.
  enum class Guess : std::uint8_t { succeeds, is_overdue, fails };
  void give_up(const ClientOperation& op, Time now, Guess guess);

  const RequestSelection& selection() const { return selection_; }
  const Requests& requests() const { return selected_.requests; }
  std::uint64_t degraded() const { return degraded_; }
  const FailureCounts& failures() const { return failures_; }
  const std::set<NodeId>& failing_clients() const { return failing_clients_; }
  // These two leave out what happens after the duration.
  std::uint64_t begun() const { return begun_; }
  Time last_failure() const { return last_failure_; }
  const LatestRequest& latest_request() const { return latest_request_; }
  const OutageTracker& outages() const { return outages_; }
  Time down_since() const { return outages_.down_since(); }

  // All further functions REQUIRE end_duration().
  const std::optional<Outage>& longest_outage() const { return end_.value().longest_outage; }
  const OpenRequests& open_requests() const { return open_requests_; }
  // Whether the service is down at the end. A request that merely waits is not enough.
  bool is_down() const;
  FinalOutage final_outage(Time now, bool may_be_over) const;

 private:
  struct End {
    Time at;
    std::uint64_t begun = 0;  // A request with a lower number has begun within the duration.
    std::optional<Outage> longest_outage;  // Of one that is under way, only the part so far counts.
    // The outage that was under way is more than bad luck, should its requests fail.
    bool is_conclusive = false;
    bool has_overdue_request = false;
    std::optional<Outage> ended_outage = {};  // It is empty while that outage goes on.
  };

  bool selects(const ClientOperation& op) const {
    return selection_.has_tags(op.operation, op.client) && selection_.has_time(op.invoked);
  }
  // A session of a closed loop sends nothing while it waits, so the rest of that wait must count.
  bool waits_into_span(const ClientOperation& op) const {
    return open_requests_.availability.weighs_by_time && selection_.is_open_at_start(op);
  }
  void follow_outage(const HistoryLine& line);
  void follow_request_outside_span(const HistoryLine& line);
  void enter_span(Time now);
  Duration time_until_end(const ClientOperation& op) const;

  RequestSelection selection_;
  SelectedRequests selected_;
  OpenRequests open_requests_;
  std::uint64_t degraded_ = 0;
  FailureCounts failures_;
  std::set<NodeId> failing_clients_;
  std::uint64_t begun_ = 0;
  // These open requests began before the span. They count only in its outages and availability.
  std::uint64_t open_before_span_ = 0;
  bool has_entered_span_ = false;
  Time last_failure_;
  OutageTracker outages_;
  LatestRequest latest_request_;
  std::optional<End> end_;
};

}  // namespace ballast
