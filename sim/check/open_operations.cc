#include "sim/check/open_operations.h"

#include <algorithm>
#include <map>
#include <utility>

#include "sim/base/hash_map.h"
#include "sim/check/linearizable.h"

namespace ballast {
namespace {

bool may_write(const ClientOperation& op) {
  if (op.operation == Operation::cas) return !op.succeeded() || op.result != 0;
  return op.operation == Operation::write;
}

// The value that an operation has found; 0 if it is not known.
std::int64_t value_before(const ClientOperation& op) {
  if (!op.succeeded()) return 0;
  if (op.operation == Operation::read) return op.result;
  return op.operation == Operation::cas && op.result != 0 ? op.expected : 0;
}

std::int64_t value_after(const ClientOperation& op) {
  return op.succeeded() && may_write(op) ? op.value : value_before(op);
}

bool is_unknown(const ClientOperation& op) {
  return op.outcome == Completion::info && !op.is_open();
}

struct KeyHistory {
  const ClientOperation* divider = nullptr;
  const ClientOperation* candidate = nullptr;  // overlaps no earlier operation
  Time busy_until{-1};
  std::uint32_t last_slot = 0;  // of the operations that are dropped, so far

  // The next operation that is open or has succeeded begins at `at`, or later.
  void pass(Time at) {
    if (candidate != nullptr && candidate->returned < at) divider = candidate;
    candidate = nullptr;
  }
  void add(const ClientOperation& op) {
    pass(op.invoked);
    if (busy_until < op.invoked && value_after(op) != 0) candidate = &op;
    busy_until = std::max(busy_until, op.returned);
  }
};

// A value that an operation of unknown outcome may have written, up to the divider of its key.
struct Doubt {
  std::uint32_t writers = 0;
  bool was_seen = false;
};

}  // namespace

bool can_settle(history::Model model) {
  return model == history::Model::cas_register || model == history::Model::kv;
}

std::deque<ClientOperation> open_operations(const std::deque<ClientOperation>& operations,
                                            history::Model model, Time now) {
  HashMap<std::uint64_t, KeyHistory> keys;
  std::map<std::pair<std::uint64_t, std::int64_t>, Doubt> doubts;  // by key and value
  for (const ClientOperation& op : operations) {
    if (!knows(model, op.operation)) continue;
    if (op.succeeded() || op.is_open()) keys[op.key].add(op);
    if (is_unknown(op) && may_write(op)) doubts[{op.key, op.value}];
  }
  const auto divider_of = [&](const ClientOperation& op) {
    KeyHistory& key = keys[op.key];
    key.pass(now);
    return key.divider;
  };
  const auto is_before_divider = [&](const ClientOperation& op) {
    const ClientOperation* divider = divider_of(op);
    return divider != nullptr && op.invoked <= divider->returned;
  };
  for (const ClientOperation& op : operations) {
    if (doubts.empty() || op.outcome == Completion::fail || !is_before_divider(op)) continue;
    const auto written = may_write(op) ? doubts.find({op.key, op.value}) : doubts.end();
    if (written != doubts.end()) ++written->second.writers;
    const auto seen = doubts.find({op.key, value_before(op)});
    if (seen != doubts.end() && value_before(op) != 0) seen->second.was_seen = true;
  }
  const auto may_still_act = [&](const ClientOperation& op) {
    if (op.operation == Operation::read) return false;
    if (!may_write(op) || !is_before_divider(op)) return true;
    const Doubt& doubt = doubts.at({op.key, op.value});
    return !doubt.was_seen || doubt.writers > 1;
  };

  std::deque<ClientOperation> open;
  for (const ClientOperation& op : operations) {
    if (!op.is_open() && (!knows(model, op.operation) || op.outcome == Completion::fail)) continue;
    if (&op == divider_of(op)) {
      ClientOperation& write = open.emplace_back(op);
      write.operation = Operation::write;
      write.value = value_after(op);
      // A read may bypass the log, but the search needs a slot for each write.
      write.slot = std::max(write.slot, keys[op.key].last_slot);
    } else if (op.is_open() || (is_unknown(op) ? may_still_act(op) : !is_before_divider(op))) {
      open.push_back(op);
    } else {
      keys[op.key].last_slot = std::max(keys[op.key].last_slot, op.slot);
    }
  }
  return open;
}

}  // namespace ballast
