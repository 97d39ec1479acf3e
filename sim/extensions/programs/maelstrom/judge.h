// Judges the history of a Maelstrom workload. The run's own linearizability check judges lin-kv.
#pragma once

#include "sim/base/sentence.h"
#include "sim/check/client_operation.h"
#include "sim/extensions/programs/maelstrom/workload.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::maelstrom {

constexpr std::string_view property = "workload";
constexpr std::string_view property_summary =
    "The replies keep the promise of their Maelstrom workload.";

inline constexpr MetricInfo metrics[] = {
    {"server_messages_per_operation", MetricUnit::number,
     "The messages among nodes and services per request: Maelstrom's msgs-per-op of the servers."},
    {"stable_latency_median", MetricUnit::duration,
     "The median time until every read returns a broadcast message."},
    {"stable_latency_max", MetricUnit::duration, "The longest such time."}};

// A call from a file has no server, and the number of its operation is its line.
struct RecordedCall : Call {
  ClientOperation operation;  // has the outcome and the true times
};

struct Finding {
  const RecordedCall* call = nullptr;  // shows the violation; null if there is none
  Sentence sentence = {};              // without a call: why nothing was proved, or empty
  std::string code = {};               // See Violation::code.
};

// `calls` are in the order of their invocations. `read_all` tells that every final read succeeded.
Finding judge_calls(const Options& options, const std::vector<RecordedCall>& calls, bool read_all);

// For each element of a set that was not lost, as in Jepsen's set-full: the time from its first
// confirmation to the start of the last read without it. Ascending.
std::vector<Duration> stable_latencies(const std::vector<RecordedCall>& calls);

}  // namespace ballast::maelstrom
