// Data for plots besides summary.json and metrics.csv, in constant memory: histograms as tables,
// and the spread of requests over endpoints.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/hash_map.h"
#include "sim/measure/histogram.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/fact.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// A row for each non-empty bucket, in ascending order: its upper bound and its count. Each row
// starts with `before`.
inline constexpr std::string_view histogram_columns = "up_to_ns,count\n";
std::string histogram_rows(const Histogram& histogram, std::string_view before = {});
// The same for the successes. The failed requests follow in a last row, which has no upper bound.
inline constexpr std::string_view latency_columns = "up_to_ns,count,failed\n";
std::string latency_rows(const Requests& requests, std::string_view before = {});
// The same for the requests that a metric has selected by these tags.
inline constexpr std::string_view selection_columns = "selection,up_to_ns,count,failed\n";
std::string selection_rows(std::string_view tags, const Requests& requests,
                           const std::string& before = {});

// Counts the picks and the requests in flight for each endpoint, from the facts of balancers. A
// request is in flight at the endpoint of its last attempt until it ends or its balancer crashes.
// Work that an endpoint continues after the balancer gave up does not count.
class EndpointLoad {
 public:
  void begin(const Scenario& scenario);
  // REQUIRES begin().
  FactSet wanted_facts() const {
    return place_of_.empty() ? facts<Routed, Ended>() : facts<Routed, Ended, Invoked, Returned>();
  }
  void hear(const StatedFact& heard);
  void crashed(NodeId node, Time at);

  // Counts since the last call: all picks, the picks of the busiest endpoint, and the picks that
  // moved a key to another endpoint (0 if there is only one key).
  struct Interval {
    std::uint64_t routed = 0;
    std::uint64_t most = 0;
    std::uint64_t moved = 0;
  };
  Interval take_interval();

  bool heard_any() const { return routed_ > 0; }
  // A header line and one row for each node of a group that was routed to.
  std::string endpoints_csv(Time end) const;
  // A header line and, for each number of requests in flight, the time that endpoints spent at that
  // number in total.
  std::string queue_csv(Time end) const;
  // A JSON object with the time that requests have been in flight so far, in microseconds, by the
  // number of the endpoint.
  std::string request_times_json(Time now) const;

 private:
  // Longer queues than this count as this long.
  static constexpr std::uint64_t longest = 1U << 16;

  struct Endpoint {
    std::uint64_t routed = 0;
    std::uint64_t in_interval = 0;
    std::uint64_t under_way = 0;
    std::uint64_t max_under_way = 0;
    Wide request_time = 0;  // under_way times nanoseconds, up to `since`
    Time since;             // when under_way last changed
    Wide request_time_at(Time now) const {
      return request_time +
             static_cast<Wide>(under_way) * static_cast<std::uint64_t>((now - since).ns);
    }
  };
  std::vector<std::size_t> those_routed_to() const;
  void change(NodeId endpoint, bool up, Time at);
  void place_key(const Routed& routed);

  std::vector<std::string> names_;             // by node; [0] is nobody
  std::vector<std::size_t> group_of_;          // by node
  std::vector<Endpoint> endpoints_;            // by node
  std::vector<HashMap<Ticket, NodeId>> open_;  // by balancer: where its tickets are
  std::vector<std::uint64_t> time_at_;         // by requests under way
  std::uint64_t routed_ = 0;
  std::map<RequestId, std::uint64_t> key_of_;  // of requests that have not returned
  std::vector<NodeId> place_of_;               // by key: where the last request about it went
  std::uint64_t moved_ = 0;                    // in this interval
};

}  // namespace ballast
