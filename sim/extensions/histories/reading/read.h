// Reads histories: JSON Lines in Jepsen's convention, the EDN of Jepsen and Knossos, and the
// history.jsonl of a run.
//
//   {"process":3,"type":"invoke","f":"write","key":"7","value":5,"time":1204000000}
//   {:index 4, :time 1204000000, :process 3, :type :invoke, :f :write, :value 5}
//
// An operation begins with `invoke`. It ends with `ok`, `fail` (it did not happen) or `info` (the
// outcome is unknown, and the process retires). A missing completion counts as info.
//
//   process  a number or a name; "nemesis" is not a client
//   key      names the object
//   value    [from, to] for a cas; an acquire may return its token here
//   applied  false on a refused `ok`; true on a delete that found something
//   sum      the optional result of an add
//   client   with `session`, the owner of a lock; the default is the process
//   time     in nanoseconds; without times, the lines give the order of events
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/base/problems.h"
#include "sim/extensions/histories/reading/datum.h"
#include "sim/extensions/histories/transaction.h"
#include "sim/history/operation.h"

namespace ballast::history {

// The meaning of `fail` for a cas, a dequeue or an acquire: the operation did not happen (Jepsen),
// or it observed the state and was refused (Porcupine).
BALLAST_ENUM(FailReading, absent, observed);

// Splits a history into independent objects: by the member `key`, by the first element of [key,
// value] (jepsen.independent), or not at all.
BALLAST_ENUM(Partition, key, value, none);

struct ReadOptions {
  Model model = Model::reg;
  FailReading fail = FailReading::absent;
  Partition partition = Partition::key;
  std::optional<Datum> initial = {};  // what objects held before; see initial.h
};

// Detects the format and reads the history. On failure, returns nothing and adds every error to
// `problems` under `name`.
std::optional<History> read_history(std::string_view text, const std::string& name,
                                    const ReadOptions& options, Problems& problems);

// Like read_history, for "txn" operations whose value is a list of micro-operations. A list that is
// read as null is empty. REQUIRES `initial` to fit the model; see initial.h.
std::optional<TransactionHistory> read_transactions(std::string_view text, const std::string& name,
                                                    TransactionModel model, Problems& problems,
                                                    const std::optional<Datum>& initial = {});

}  // namespace ballast::history
