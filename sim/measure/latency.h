// Request latencies, including those of failed requests. All tables, files and plots take their
// latencies and failure rates from here.
//
// Omitting unanswered requests would make a service that drops its slow requests look fast. Such a
// request therefore counts as its timeout, or as its actual wait if that is longer.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/wide.h"
#include "sim/measure/histogram.h"

namespace ballast {

struct LatencySummary {
  std::uint64_t requests = 0;  // that were answered or failed
  std::uint64_t failed = 0;
  Duration mean;
  Duration p50;
  Duration p90;
  Duration p99;
  Duration p999;
  Duration max;
};

// The note that accompanies any output with failed requests.
inline constexpr std::string_view failures_count =
    "a request that failed counts as at least its timeout in every latency";

// Says that so many requests failed when their client crashed. Empty for 0.
std::string abandoned_text(std::uint64_t requests);

// Merges the latencies of successful and failed requests.
Histogram all_requests(const Histogram& answered, const Histogram& failed);
LatencySummary latency_summary(const Histogram& answered, const Histogram& failed);

// Whether more than 1 % of the requests were open at the end. Every run ends with some open
// requests, but with so many, the failed share and the latencies of the others may hide an
// overload.
inline bool is_backlog(Wide open, Wide invoked) { return open * 100 > invoked; }

// Formats a share for files: "0.162000000". With nine decimals, plots round to the same three
// digits as tables. Empty if `whole` is 0.
std::string share_decimal(std::uint64_t part, std::uint64_t whole);

}  // namespace ballast
