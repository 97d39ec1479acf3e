#include "sim/check/linearizable.h"

#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "sim/history/history.h"

namespace ballast {
namespace {

history::Action action_of(Operation operation) {
  switch (operation) {
    case Operation::read:
      return history::Action::read;
    case Operation::write:
      return history::Action::write;
    case Operation::cas:
      return history::Action::cas;
    case Operation::delete_:
      return history::Action::delete_;
    case Operation::add:
      return history::Action::add;
    case Operation::enqueue:
      return history::Action::enqueue;
    case Operation::dequeue:
      return history::Action::dequeue;
    case Operation::acquire:
      return history::Action::acquire;
    case Operation::release:
      return history::Action::release;
    case Operation::propose:
      return history::Action::propose;
    case Operation::work:
    case Operation::administer:
      break;
  }
  SIM_ASSERT(false, "a history is judged by operations that its model knows");
  return {};
}

// Builds the history that the checker reads: values are interned, and keys and sessions numbered.
class RunHistory {
 public:
  RunHistory(std::deque<ClientOperation> operations, history::Model model, std::uint32_t servers)
      : model_(model), servers_(servers) {
    history_.operations.reserve(operations.size());
    requests_.reserve(operations.size());
    for (; !operations.empty(); operations.pop_front()) {
      const ClientOperation& op = operations.front();
      if (op.outcome != Completion::fail && knows(model, op.operation)) add(op);
    }
    put_in_order(history_);
  }

  const history::History& get() const { return history_; }
  std::uint64_t succeeded() const { return succeeded_; }
  const RequestId& request_of(std::uint32_t operation) const {
    return requests_[history_.operations[operation].line - 1];
  }
  std::uint64_t key_of(std::uint32_t object) const {
    return static_cast<std::uint64_t>(keys_.word(object));
  }

 private:
  // The simulator uses 0 for "no value", except in counters and decisions.
  history::Word word(std::int64_t value) {
    const bool is_value = model_ == history::Model::counter || model_ == history::Model::consensus;
    if (value == 0 && !is_value) return history::nil;
    const bool fits =
        value > -history::Values::most_integer && value < history::Values::most_integer;
    return fits ? value : interned(value);
  }
  [[gnu::noinline]] history::Word interned(std::int64_t value) {
    return history_.values.text(std::to_string(value));
  }

  std::uint32_t object_of(std::uint64_t key) {
    const std::uint32_t object = keys_.number(static_cast<std::int64_t>(key));
    if (object == history_.objects.size()) history_.objects.push_back(std::to_string(key));
    return object;
  }

  history::Word owner_of(const RequestId& request) {
    const auto fresh = static_cast<std::uint32_t>(owners_.size());
    const std::uint32_t session = sessions_.insert(request.client.value, request.session, fresh);
    if (session == fresh) {
      const Sentence name("session {} of {}", request.session, request.client);
      owners_.push_back(history_.values.text(name.text(servers_)));
    }
    return owners_[session];
  }

  void add(const ClientOperation& seen) {
    history::RecordedOperation& op = history_.operations.emplace_back();
    op.action = action_of(seen.operation);
    op.object = object_of(model_ == history::Model::consensus ? 0 : seen.key);
    if (model_ == history::Model::fenced_lock) op.owner = owner_of(seen.request);
    op.argument = word(seen.value);
    op.expected = word(seen.expected);
    op.invoked = seen.invoked;
    op.ended = seen.returned;
    op.line = static_cast<std::uint32_t>(history_.operations.size());
    if (seen.slot > 0) op.slot = seen.slot;
    if (seen.succeeded()) answer(seen, op);
    requests_.push_back(seen.request);
  }

  // Records the result. For a conditional operation, a result of 0 means that it was refused.
  void answer(const ClientOperation& seen, history::RecordedOperation& op) {
    ++succeeded_;
    op.outcome = history::Observed::ok;
    const bool refused = seen.result == 0;
    switch (op.action) {
      case history::Action::read:
      case history::Action::add:
      case history::Action::propose:
        op.result = word(seen.result);
        return;
      case history::Action::dequeue:
      case history::Action::acquire:
        op.result = word(seen.result);
        break;
      case history::Action::delete_:
        if (!refused) op.result = 1;
        break;
      case history::Action::cas:
      case history::Action::release:
        break;
      case history::Action::write:
      case history::Action::append:
      case history::Action::enqueue:
      case history::Action::txn:
      case history::Action::transfer:
        return;
    }
    if (refused) op.outcome = history::Observed::refused;
  }

  history::Model model_;
  std::uint32_t servers_;
  history::History history_;
  std::uint64_t succeeded_ = 0;
  std::vector<RequestId> requests_;  // in the order of the input
  history::WordTable keys_;
  history::PairTable sessions_;
  std::vector<history::Word> owners_;  // by session
};

// The budget for minimising a counterexample, in configurations.
constexpr std::uint64_t most_to_explain = 200'000;

}  // namespace

bool knows(history::Model model, Operation operation) {
  switch (operation) {
    case Operation::read:
      return model == history::Model::cas_register || model == history::Model::kv ||
             model == history::Model::counter;
    case Operation::write:
    case Operation::cas:
      return model == history::Model::cas_register || model == history::Model::kv;
    case Operation::delete_:
      return model == history::Model::kv;
    case Operation::add:
      return model == history::Model::counter;
    case Operation::enqueue:
    case Operation::dequeue:
      return model == history::Model::queue;
    case Operation::acquire:
    case Operation::release:
      return model == history::Model::fenced_lock;
    case Operation::propose:
      return model == history::Model::consensus;
    case Operation::work:
    case Operation::administer:
      return false;
  }
  return false;
}

LinearizabilityResult check_linearizable(std::deque<ClientOperation> operations,
                                         std::uint64_t budget, history::Model model,
                                         std::uint32_t servers) {
  const RunHistory recorded(std::move(operations), model, servers);
  const history::History& history = recorded.get();
  history::LinearizabilityCheck::Limits limits;
  limits.nodes = budget;
  history::LinearizabilityCheck check(history, model, limits);
  check.finish();
  LinearizabilityResult result{check.answer(), recorded.succeeded(), {}, {}, {}};
  if (result.answer == Linearizability::yes) return result;
  for (const history::ObjectVerdict& verdict : check.objects()) {
    if (verdict.answer != result.answer) continue;
    const KeyId key{recorded.key_of(verdict.object)};
    if (result.answer == Linearizability::unknown) {
      result.sentence = Sentence("linearizable: the search budget of {} steps for key {} was spent",
                                 with_commas(budget), key);
      return result;
    }
    const history::Explanation why = history::explain(history, model, verdict, most_to_explain);
    result.sentence = Sentence("key {}: {}", key, why.sentence);
    for (const std::uint32_t operation : why.named) {
      const RequestId& request = recorded.request_of(operation);
      result.sentence.about(request).about(request.client);
    }
    result.at = history.operations[why.stuck].ended;
    result.client = recorded.request_of(why.stuck).client;
    return result;
  }
  return result;
}

}  // namespace ballast
