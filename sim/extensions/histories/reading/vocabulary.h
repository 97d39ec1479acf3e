// The words that histories use: which operations a model has, and which values these take.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "sim/history/operation.h"

namespace ballast::history {

struct Spelling {
  std::string_view word;  // the member "f"
  Action action;
  std::string_view value;  // what the member "value" holds
};

// The operations of a model, by the words that histories use.
std::span<const Spelling> spellings(Model model);

// ", or --model NAME" of a model that has such an operation; empty if none has.
std::string model_hint(std::string_view f);

// The texts of `ballast describe model`.
struct ModelInfo {
  std::string_view name;
  std::string_view summary;
  std::string_view initial;  // what --initial may be
  std::string_view example;  // a line of a history
};
ModelInfo model_info(Model model);
ModelInfo model_info(TransactionModel model);
// The steps of a transaction of the model, as the value of the operation "txn".
std::string_view value_of_txn(TransactionModel model);

}  // namespace ballast::history
