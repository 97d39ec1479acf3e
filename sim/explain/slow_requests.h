// Where the time of the slowest 1 % of the successful requests went; see slow_request_meter.cc.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/time.h"
#include "sim/run/metrics/failure_table.h"

namespace ballast {

//   waiting   The request waited in a queue of the place: for a worker, a lock or a connection.
//   stalled   The place was frozen, or a message had reached it and waited for its CPU.
//   working   The place had the request, and waited neither in a queue nor for a call.
//   network   The request was on its way to the place, or the answer on its way back.
//   retrying  The place had sent an earlier attempt, and had yet to send the one that succeeded.
BALLAST_ENUM(TimeSpent, waiting, stalled, working, network, retrying);

struct SlowRequests {
  struct Row {
    TimeSpent spent = TimeSpent::waiting;
    std::string place;    // This is the name of a group, or "client".
    std::string setting;  // This is the path of the option that decides the time. It may be empty.
    Duration mean;        // This is the time per request, so the rows add up to the mean latency.
    LargestPart largest;  // The amount is a part of `mean`, in nanoseconds.
  };

  std::uint64_t count = 0;
  Duration mean_latency;
  std::vector<Row> rows;  // The largest comes first.
};

}  // namespace ballast
