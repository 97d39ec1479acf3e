// Finds outages that concern only some requests: the writes, one kind of operation, one shard or
// one client.
//
// Each of these sets has outages as measure/outages.h defines them. One is partial if other
// requests succeed meanwhile, too many for bad luck to explain it, and if no outage of the whole
// service makes up the greater part of it.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "sim/explain/outage_report.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {

bool belongs_to(const ClientOperation& op, const RequestSet& set, const RequestClasses& classes);

// Tracks the outages that hit only the writes, one kind of operation, one shard or one client.
class PartialOutages {
 public:
  explicit PartialOutages(const Scenario& scenario);

  // `service_outage` is the outage of the whole service that this line ends, or null.
  void record(const HistoryLine& line, const Outage* service_outage);

  // Returns the partial outage that hit the most requests, and prefers one in which some failed.
  // `service_outage` is the ongoing outage of the whole service. Call this once, at the end.
  std::optional<OutageReport> worst(Time now, const std::optional<Outage>& service_outage);

 private:
  // The requests of all sets together.
  struct RequestCounts {
    std::uint64_t begun = 0;
    std::uint64_t succeeded = 0;
  };
  struct CandidateOutage {
    Outage outage;
    RequestCounts during_outage;
    FailureCounts failures = {};
    // A client of a closed loop sends nothing while it waits, so its outage may have only one
    // request. This estimates how many it would have sent, from the mean of the other clients.
    std::uint64_t unsent_requests = 0;

    auto severity() const {
      return std::pair(outage.failures > 0, outage.requests + unsent_requests);
    }
  };
  struct RequestSetState {
    OutageTracker outages;
    RequestCounts at_outage_start;
    RequestCounts at_last_failure;
    FailureCounts failures;  // These are those since the last success.
    std::optional<CandidateOutage> worst;
  };

  void note_service_outage(const Outage& outage);
  void keep_if_worst(const RequestSet& set, const Outage& outage, const RequestCounts& at_end,
                     RequestSetState& state) const;
  bool is_significant(const CandidateOutage& candidate) const;

  RequestClasses request_classes_;
  std::uint32_t closed_loop_clients_ = 0;
  std::map<RequestSet, RequestSetState> sets_;
  RequestCounts total_counts_;
  // The outages of the whole service that no later one exceeds, in the order of time. The first
  // that ends after some moment is thus the longest since then.
  std::vector<Outage> longest_service_outages_;
};

}  // namespace ballast
