// Judges the history of a Maelstrom workload. The run's own linearizability check judges lin-kv.
#pragma once

#include "sim/check/client_operation.h"
#include "sim/extensions/programs/maelstrom/workload.h"
#include "sim/protocol/checking/sentence.h"

namespace ballast::maelstrom {

constexpr std::string_view property = "workload";
constexpr std::string_view property_summary =
    "The replies keep the promise of their Maelstrom workload.";

struct RecordedCall : Call {
  ClientOperation operation;  // has the outcome and the true times
};

struct Finding {
  const RecordedCall* call = nullptr;  // shows the violation; null if there is none
  Sentence sentence = {};              // without a call: why nothing was proved, or empty
};

// `calls` are in the order of their invocations. `read_all` tells that every final read succeeded.
Finding judge_calls(const Options& options, const std::vector<RecordedCall>& calls, bool read_all);

}  // namespace ballast::maelstrom
