// Helps to present latencies together with the requests that have none: failed and open ones.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/wide.h"

namespace ballast {

// The footnote of a table that has latencies and failed requests.
inline constexpr std::string_view failures_count =
    "a failed request ranks above every success; mean and \"ok\" leave it out";

// Says that so many requests failed when their client crashed. Empty for 0.
std::string abandoned_text(std::uint64_t requests);

// Whether more than 1 % of the requests were open at the end. Every run ends with some open
// requests, but with so many, the failed share and the latencies of the others may hide an
// overload.
inline bool is_backlog(Wide open, Wide invoked) { return open * 100 > invoked; }

// Formats a share for files: "0.162000000". With nine decimals, plots round to the same three
// digits as tables. Empty if `whole` is 0.
std::string share_decimal(std::uint64_t part, std::uint64_t whole);

}  // namespace ballast
