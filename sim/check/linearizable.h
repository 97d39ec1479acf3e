// Checks that the client operations of a run are linearizable (Herlihy and Wing, 1990).
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sim/base/sentence.h"
#include "sim/check/client_operation.h"
#include "sim/history/model.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast {

// Whether the model defines the operation.
bool knows(history::Model model, Operation operation);

using history::Linearizability;

struct LinearizabilityResult {
  Linearizability answer = Linearizability::yes;
  std::uint64_t succeeded = 0;  // the operations that were judged and had succeeded
  // For `no`: the headline. Its subjects are the key, and the request, client and server of each
  // operation that clashes. For `unknown`: the budget that ran out.
  Sentence sentence;
  std::string symptom;      // for `no`: the headline without the name of the anomaly
  std::string explanation;  // for `no`: the argument with exact times
  Time at;                  // for `no`: when the last answer arrived that the headline rests on
  NodeId client;            // for `no`: the client of that answer
  std::uint64_t key = 0;    // for `no`
  // If the history is not linearizable, this is the code of a history::ObjectAnomaly.
  std::string_view anomaly = {};
};

// Limits the configurations that a check visits.
struct SearchBudget {
  // This is for the verdict on one key. All keys together get three times as many, or some 200 for
  // each operation.
  std::uint64_t verdict = 0;
  std::uint64_t explanation = 200'000;  // This is for minimising a counterexample.
};

// Tries the order of a replicated log, which `log` gives as the digests of the requests. This takes
// one pass and no copy of the history. The answer is `yes`, or nothing if check_linearizable() must
// decide: the order is no linearization, lacks an operation that succeeded, or differs from the
// order of invocation by more than some 30 to 60 places.
std::optional<LinearizabilityResult> check_in_log_order(
    const std::deque<ClientOperation>& operations, std::span<const std::uint64_t> log,
    history::Model model);

// Checks each key separately, as `ballast check` does. Every object starts empty, free or at 0.
// The function frees the operations as it reads them, because a long run has no memory for a second
// copy. It remembers its recent costly results, so a rerun does not search again.
// A long search throws Cancelled if the work is cancelled.
// Ignores the operations that failed, and those that the model does not define.
LinearizabilityResult check_linearizable(std::deque<ClientOperation> operations,
                                         SearchBudget budget,
                                         history::Model model = history::Model::cas_register,
                                         const NodeNames& names = {},
                                         std::span<const Downtime> downtimes = {});

// The same for a weaker model, named as in Support::consistency. Each session is a process.
LinearizabilityResult check_consistency(std::deque<ClientOperation> operations,
                                        std::string_view promise, std::uint64_t budget,
                                        history::Model model, const NodeNames& names);

// Whether the anomaly says that an operation has missed a write. Chance decides among these names.
bool is_missed_write(std::string_view code);

}  // namespace ballast
