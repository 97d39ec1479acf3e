// Recognises the workload of a Jepsen or Maelstrom history, so that `check` needs no options.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/histories/reading/read.h"
#include "sim/history/weaker/consistency.h"

namespace ballast::history {

// An operation of any workload. A map is a list of [key, value].
struct PlainOperation {
  std::string f;
  Word process = 0;
  Word argument = nil;
  Word result = nil;
  std::string outcome = "info";  // or "ok" or "fail"
  std::uint32_t line = 0;        // of the completion, if there is one
  bool is_final = false;         // a final read
};

struct PlainHistory {
  Values values;
  std::vector<PlainOperation> operations;  // in the order of their invocations
  std::string untested_faults;  // A sentence on the faults during which nothing succeeded.

  // The first operation with this "f", or null.
  const PlainOperation* find(std::string_view f) const;
};

// Adds every error to `problems` under `name`.
PlainHistory read_plain(std::string_view text, const std::string& name, Problems& problems);

struct GuessedModel {
  std::string_view name;  // a value of --model; empty if none has all the operations
  Partition partition = Partition::key;
};
GuessedModel guess_model(const PlainHistory& history);

// The verdict on a workload that has a promise of its own instead of a model, such as unique-ids.
struct WorkloadVerdict {
  std::string_view workload;
  Holds answer = Holds::yes;
  std::string why = {};  // the violation, or what the history leaves open
};
// Returns nothing for a history of another workload.
using WorkloadJudge = std::optional<WorkloadVerdict> (*)(const PlainHistory&);
// Null unless another extension has set it.
WorkloadJudge& workload_judge();

}  // namespace ballast::history
