#include "sim/extensions/histories/transaction.h"

#include <utility>

namespace ballast::history {

void put_in_order(TransactionHistory& history) {
  // Reuse the ranking of plain operations with the same times.
  History operations;
  for (std::uint32_t i = 0; i < history.transactions.size(); ++i) {
    const Transaction& transaction = history.transactions[i];
    RecordedOperation operation;
    operation.line = i;
    operation.invoked = transaction.invoked;
    operation.ended = transaction.ended;
    const bool returns = transaction.fate != Fate::unknown;
    operation.outcome = returns ? Observed::ok : Observed::unknown;
    operations.operations.push_back(operation);
  }
  put_in_order(operations);
  std::vector<Transaction> sorted;
  sorted.reserve(history.transactions.size());
  for (const RecordedOperation& operation : operations.operations) {
    sorted.push_back(history.transactions[operation.line]);
    sorted.back().called = operation.called;
    sorted.back().returned = operation.returned;
  }
  history.transactions = std::move(sorted);
  history.events = operations.events;
}

}  // namespace ballast::history
