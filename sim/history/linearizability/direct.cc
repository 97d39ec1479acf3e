#include "sim/history/linearizability/direct.h"

#include <algorithm>

#include "sim/history/linearizability/sets.h"

namespace ballast::history {

Direct linearize_consensus(const History& history, const OperationList& operations) {
  const auto answered = std::ranges::find_if(
      operations, [&](OperationIndex each) { return history.operations[each].known(); });
  if (answered == operations.end() || history.initial_of(operations) != nil) return {};
  const Word decision = history.operations[*answered].result;
  const auto winner = std::ranges::find_if(operations, [&](OperationIndex each) {
    return history.operations[each].argument == decision;
  });
  if (winner == operations.end() || decision == nil) return {};
  OperationList order{*winner};
  for (const OperationIndex each : operations) {
    const RecordedOperation& op = history.operations[each];
    if (!op.known()) continue;
    if (op.result != decision || op.returned < history.operations[*winner].called) return {};
    if (each != *winner) order.push_back(each);
  }
  return Direct::yes(std::move(order));
}

Direct decide_directly(const History& history, Model model, const OperationList& operations) {
  switch (model) {
    case Model::reg:
    case Model::cas_register:
    case Model::kv:
      return linearize_by_zones(history, operations);
    case Model::queue:
      return linearize_queue(history, operations);
    case Model::lock:
    case Model::fenced_lock:
      return linearize_lock(history, model, operations);
    case Model::set: {
      Finding finding = check_set(history, operations);
      return finding.sentence.empty() ? Direct::yes(std::move(finding.witness)) : Direct::no();
    }
    case Model::consensus:
      return linearize_consensus(history, operations);
    case Model::counter: {
      Direct by_bounds = refute_counter(history, operations);
      if (by_bounds.answer == SearchStatus::no) return by_bounds;
      return linearize_rising_counter(history, operations);
    }
    case Model::append_list:
    case Model::multi_register:
    case Model::bank:
    case Model::long_fork:
    case Model::set_full:
      break;
  }
  return {};
}

}  // namespace ballast::history
