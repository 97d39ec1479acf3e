// Keeps a tally of all requests of a run, one of the writes, one for each shard, and one for each
// selection that a metric names. A copy goes on from where the original stands.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "sim/run/liveness/request_classes.h"
#include "sim/run/metrics/request_tally.h"
#include "sim/run/run.h"

namespace ballast {

struct FaultsSoFar {
  std::span<const FaultRecord> firings;
  std::span<const FaultPeriod> periods;
};

class ClientMetrics {
 public:
  ClientMetrics(const Scenario& scenario, bool splits_at_faults);

  void record(const HistoryLine& line, const FaultsSoFar& faults);
  // These two pass the call on to each RequestTally.
  void end_duration(Time now, Time workload_start, const FaultsSoFar& faults);
  void give_up(const ClientOperation& op, Time now, RequestTally::Guess guess);

  const RequestTally& all() const { return tallies_[0]; }
  // These two have the requests after the warm-up; see Workload::measure_from.
  const RequestTally& writes() const { return tallies_[1]; }
  const RequestTally& measured() const { return tallies_[tally_by_selection_.at("")]; }
  // REQUIRES a metric without a selection, or one of Scenario::asked_metrics.
  const RequestTally& of(const Metric& metric) const {
    return tallies_[tally_by_selection_.at(metric.selection())];
  }
  // Returns the requests that show whether leaders serve: the writes, or without any the others.
  // Each shard has its own, because the successes of one say nothing about another.
  std::vector<const RequestTally*> witnesses_of_leaders() const;
  const std::map<Operation, OperationTally>& operations() const { return operations_; }
  // Returns the requests before the first fault, from then to the end of the last, and after it.
  // The list is empty unless the constructor was told to split, and a fault has fired.
  std::vector<SelectedRequests> phases() const;

  // These REQUIRE end_duration(). They concern the requests that began within the duration.
  bool awaits(const ClientOperation& op) const { return op.number < begun_ && op.is_open(); }
  bool has_awaited_requests() const { return all().requests().count() < all().begun(); }

 private:
  // Returns null if the service has no shards.
  RequestTally* shard_of(const ClientOperation& op);
  void split_at_faults(const FaultsSoFar& faults);
  // Returns Time::max() while a fault holds.
  Time end_of_faults(std::span<const FaultPeriod> periods);
  void add_to_phases(const ClientOperation& op, const RequestFailure& failure);

  const Scenario* scenario_;
  std::size_t ended_periods_ = 0;  // So many at the start of the timeline of faults are over.
  Time last_fault_end_;
  std::vector<RequestTally> tallies_;
  std::map<std::string, std::size_t> tally_by_selection_{{"", 0}};
  std::optional<RequestClasses> classes_;
  std::vector<RequestTally> shards_;
  std::vector<SelectedRequests> phases_;
  std::map<Operation, OperationTally> operations_;
  Time first_invocation_ = Time::max();
  Time last_return_;
  std::uint64_t begun_ = ~std::uint64_t{0};  // So many requests have begun within the duration.
  bool has_duration_ended_ = false;
};

}  // namespace ballast
