#include "sim/check/linearizable.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"
#include "sim/base/describe.h"
#include "sim/base/fingerprint.h"
#include "sim/base/text.h"
#include "sim/base/work_meter.h"
#include "sim/check/remembered_searches.h"
#include "sim/history/history.h"
#include "sim/history/sequential_object.h"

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
    case Operation::append:
      return history::Action::append;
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
  SIM_ASSERT(false, "a history is checked by operations that its model knows");
  return {};
}

bool is_judged(const ClientOperation& op, history::Model model) {
  return op.outcome != Completion::fail && knows(model, op.operation);
}

// Converts operations for the checker: interns their values, and numbers their keys and sessions.
class Converter {
 public:
  Converter(history::Values& values, history::Model model, const NodeNames& names)
      : values_(values), model_(model), names_(names) {}

  history::RecordedOperation convert(const ClientOperation& seen) {
    history::RecordedOperation op;
    op.action = action_of(seen.operation);
    op.object =
        keys_.number(model_ == history::Model::consensus ? 0 : static_cast<std::int64_t>(seen.key));
    if (model_ == history::Model::fenced_lock) op.owner = owner_of(seen.request);
    op.argument = word(seen.value);
    op.expected = word(seen.expected);
    op.process = static_cast<history::Word>(seen.process);
    op.invoked = seen.invoked;
    op.ended = seen.returned;
    if (seen.slot > 0) op.slot = seen.slot;
    if (seen.succeeded()) answer(seen, op);
    return op;
  }

  std::size_t objects() const { return keys_.size(); }
  std::uint64_t key_of(std::uint32_t object) const {
    return static_cast<std::uint64_t>(keys_.word(object));
  }

 private:
  // The simulator uses 0 for "no value", except in counters and decisions.
  history::Word word(std::int64_t value) {
    const bool is_value = model_ == history::Model::counter || model_ == history::Model::consensus;
    if (value == 0 && !is_value) return history::nil;
    const bool fits = value > -history::Values::max_integer && value < history::Values::max_integer;
    return fits ? value : interned(value);
  }
  [[gnu::noinline]] history::Word interned(std::int64_t value) {
    return values_.text(std::to_string(value));
  }

  history::Word list_of(std::int64_t digits) {
    return digits == 0 ? history::nil : values_.extended(list_of(digits / 10), digits % 10);
  }

  history::Word owner_of(const RequestId& request) {
    const auto fresh = static_cast<std::uint32_t>(owners_.size());
    const std::uint32_t session = sessions_.insert(request.client.value, request.session, fresh);
    if (session == fresh) {
      const Sentence name("session {} of {}", request.session, request.client);
      owners_.push_back(values_.text(name.brief(names_)));
    }
    return owners_[session];
  }

  // Records the result. For a conditional operation, a result of 0 means that it was refused.
  void answer(const ClientOperation& seen, history::RecordedOperation& op) {
    op.outcome = history::Observed::ok;
    const bool refused = seen.result == 0;
    switch (op.action) {
      case history::Action::read:
        op.result =
            model_ == history::Model::append_list ? list_of(seen.result) : word(seen.result);
        return;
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

  history::Values& values_;
  history::Model model_;
  NodeNames names_;
  history::WordTable keys_;
  history::PairTable sessions_;
  std::vector<history::Word> owners_;  // by session
};

// Builds the history that the checker reads, and knows the nodes behind its operations.
class RunHistory final : public history::Participants {
 public:
  RunHistory(std::deque<ClientOperation> operations, history::Model model, const NodeNames& names,
             std::span<const Downtime> downtimes, history::History& history)
      : Participants(history),
        history_(history),
        converter_(history_.values, model, names),
        names_(names),
        downtimes_(downtimes) {
    // The rest of a story shows an absent value as the 0 that the client got.
    history_.values.name_nil(model == history::Model::append_list ? "[]" : "0");
    history_.operations.reserve(operations.size());
    origins_.reserve(operations.size());
    for (; !operations.empty(); operations.pop_front()) {
      const ClientOperation& op = operations.front();
      if (is_judged(op, model)) {
        add(op);
      } else if (knows(model, op.operation) && op.value != 0) {
        failed_.emplace_back(op.key, op.value);
      }
    }
    for (std::uint32_t object = 0; object < converter_.objects(); ++object) {
      history_.objects.push_back(std::to_string(key_of(object)));
    }
    put_in_order(history_);
  }

  struct Origin {
    RequestId request;
    NodeId server;
  };
  const Origin& origin(const history::RecordedOperation& op) const { return origins_[op.line - 1]; }
  std::uint64_t succeeded() const { return succeeded_; }
  std::uint64_t key_of(std::uint32_t object) const { return converter_.key_of(object); }

  std::string client(const history::RecordedOperation& op) const override {
    return name(origin(op).request.client);
  }
  std::string value(history::Word word) const override { return history_.values.plain(word); }
  std::string server(const history::RecordedOperation& op) const override {
    return origin(op).server ? name(origin(op).server) : "";
  }
  bool crashed(const history::RecordedOperation& op, Time until) const override {
    return std::any_of(downtimes_.begin(), downtimes_.end(), [&](const Downtime& down) {
      return down.node == origin(op).server && down.to > op.ended && down.from <= until;
    });
  }
  std::vector<history::Word> failed(std::uint32_t object) const override {
    std::vector<history::Word> values;
    for (const auto& [key, value] : failed_) {
      if (key == key_of(object)) values.push_back(value);
    }
    return values;
  }

 private:
  void add(const ClientOperation& seen) {
    origins_.push_back({seen.request, seen.server});
    history_.operations.push_back(converter_.convert(seen));
    history_.operations.back().line = static_cast<std::uint32_t>(origins_.size());
    succeeded_ += seen.succeeded();
  }
  std::string name(NodeId node) const { return names_.label(node); }

  history::History& history_;
  Converter converter_;
  NodeNames names_;
  std::span<const Downtime> downtimes_;
  std::uint64_t succeeded_ = 0;
  std::vector<Origin> origins_;                                 // in the order of the input
  std::vector<std::pair<std::uint64_t, std::int64_t>> failed_;  // the key and the value of updates
};

// Finds operations by the digests of their requests, and gives out each at most once. A log holds
// requests in nearly the order of their invocation, so a short lookahead replaces a hash table.
class Lookahead {
 public:
  static constexpr std::size_t length = 64;

  Lookahead(const std::deque<ClientOperation>& operations, history::Model model)
      : next_(operations.begin()), end_(operations.end()), model_(model) {}

  // Null unless the request is among the oldest `length` operations that are left.
  const ClientOperation* take(std::uint64_t request) {
    for (std::size_t i = 0; i < waiting_.size() || read_next(); ++i) {
      if (waiting_[i].request != request) continue;
      const ClientOperation* found = waiting_[i].operation;
      waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(i));
      // Operations of unknown outcome that the log has passed over must not fill the lookahead.
      if (i > length / 2 && !waiting_[0].operation->succeeded()) waiting_.erase(waiting_.begin());
      return found;
    }
    return nullptr;
  }

  bool took_all_that_succeeded() const {
    for (const Waiting& each : waiting_) {
      if (each.operation->succeeded()) return false;
    }
    return std::none_of(next_, end_, [this](const ClientOperation& op) {
      return op.succeeded() && is_judged(op, model_);
    });
  }

 private:
  struct Waiting {
    std::uint64_t request;
    const ClientOperation* operation;
  };

  bool read_next() {
    while (next_ != end_ && !is_judged(*next_, model_)) ++next_;
    if (next_ == end_ || waiting_.size() == length) return false;
    waiting_.push_back({digest(next_->as_request()), &*next_});
    ++next_;
    return true;
  }

  std::deque<ClientOperation>::const_iterator next_;
  std::deque<ClientOperation>::const_iterator end_;
  history::Model model_;
  std::vector<Waiting> waiting_;  // read, but not yet taken
};

// Applies operations to their objects, in an order that claims to be a linearization.
class Linearization {
 public:
  explicit Linearization(history::Model model) : model_(model), converter_(values_, model, {}) {}

  // Returns false if the operation contradicts real time or the model at this point. An operation
  // of unknown outcome that the model refuses has no effect.
  bool append(const ClientOperation& seen) {
    const history::RecordedOperation op = converter_.convert(seen);
    if (op.object == objects_.size()) objects_.push_back({{model_, values_}, op.invoked});
    Object& object = objects_[op.object];
    if (op.known() && op.ended < object.latest_call) return false;
    if (!object.state.apply(op)) return !op.known();
    object.latest_call = std::max(object.latest_call, op.invoked);
    return true;
  }

 private:
  struct Object {
    history::SequentialObject state;
    Time latest_call;  // among the operations that have taken effect
  };

  history::Model model_;
  history::Values values_;
  Converter converter_;
  std::vector<Object> objects_;
};

// Makes an operation a subject of the violation, which ends with the last answer that proves it.
void mention(const history::RecordedOperation& op, bool proves, const RunHistory& recorded,
             LinearizabilityResult& result) {
  const auto& [request, server] = recorded.origin(op);
  result.sentence.about(request).about(request.client);
  if (server) result.sentence.about(server);
  if (!proves || !op.known() || op.ended < result.at) return;
  result.at = op.ended;
  result.client = request.client;
}

// Fills in the parts of the result that describe a violation. Returns the steps that this took.
std::uint64_t describe_violation(const history::History& history, const RunHistory& recorded,
                                 history::Model model, const history::ObjectVerdict& verdict,
                                 std::uint64_t budget, LinearizabilityResult& result) {
  const KeyId key{recorded.key_of(verdict.object)};
  result.key = recorded.key_of(verdict.object);
  const history::Explanation why = history::explain(history, model, verdict, budget);
  const history::Headline headline =
      history::headline_of(history, model, verdict.operations, why.stuck, recorded);
  result.explanation = Sentence("key {}: {}", key, why.sentence).text();
  if (model == history::Model::append_list && headline.anomaly != history::ObjectAnomaly::unnamed)
    result.explanation = "an answer shows a list as the digits of one number, so 132 is [1 3 2]";
  result.anomaly = name_of(headline.anomaly);
  result.sentence = std::string(title_of(headline.anomaly));
  if (history.objects.size() > 1) result.sentence += Sentence(" on key {}", key);
  result.sentence.about(key) += ": " + headline.text;
  result.symptom = headline.text;
  for (const history::OperationIndex index : headline.operations)
    mention(history.operations[index], /*proves=*/true, recorded, result);
  if (headline.anomaly != history::ObjectAnomaly::unnamed) return why.steps;
  if (why.may_fail_earlier) result.sentence += std::string(history::earlier_failure_text);
  for (const history::OperationIndex index : why.named)
    mention(history.operations[index], /*proves=*/false, recorded, result);
  return why.steps;
}

std::uint64_t digest_of_search(const std::deque<ClientOperation>& operations,
                               std::uint64_t explanation_budget, history::Model model,
                               const NodeNames& names, std::span<const Downtime> downtimes) {
  Fingerprint all;
  const auto fold = [&](auto... words) { (all.fold(static_cast<std::uint64_t>(words)), ...); };
  NodeId last_server;
  for (const ClientOperation& op : operations) {
    fold(op.process, op.slot, op.request.client.value, op.request.session, op.request.sequence,
         op.operation, op.outcome, op.server.value, op.key, op.value, op.expected, op.result,
         op.invoked.ns, op.returned.ns);
    last_server = std::max(last_server, op.server);
  }
  for (const Downtime& each : downtimes) fold(each.node.value, each.from.ns, each.to.ns);
  for (NodeId server{1}; server <= last_server; server = server.next()) {
    for (const char c : names.label(server)) fold(c);
  }
  fold(operations.size(), explanation_budget, model, names.servers());
  return all.value();
}

// Returns the search, and whether it was costly enough to be worth remembering.
std::pair<FinishedSearch, bool> search_history(std::deque<ClientOperation> operations,
                                               SearchBudget budget, history::Model model,
                                               const NodeNames& names,
                                               std::span<const Downtime> downtimes) {
  constexpr std::uint64_t steps_per_turn = std::uint64_t{1} << 14;
  constexpr std::string_view remedy =
      "; unanswered requests make it hard, so try a lower rate or a longer timeout";
  history::History history;
  const RunHistory recorded(std::move(operations), model, names, downtimes, history);
  history::LinearizabilityCheck check(history, model, {.nodes = budget.verdict});
  FinishedSearch search{{}, budget.verdict};
  LinearizabilityResult& result = search.result;
  while (check.advance(steps_per_turn) && check.answer() != Linearizability::no) {
    count_work(steps_per_turn);
    search.work += steps_per_turn;
    throw_if_cancelled();
    if (budget.verdict > 0 &&
        check.nodes() / 3 > std::max(budget.verdict, 64 * recorded.succeeded())) {
      search.steps = check.nodes();
      result.answer = Linearizability::unknown;
      result.sentence =
          Sentence("linearizable: the search budget of all keys together was spent{}", remedy);
      return {std::move(search), true};
    }
  }
  search.steps = check.nodes();
  result.answer = check.answer();
  result.succeeded = recorded.succeeded();
  std::uint64_t all_steps = search.steps;
  const auto verdict =
      std::ranges::find(check.objects(), result.answer, &history::ObjectVerdict::answer);
  if (result.answer == Linearizability::unknown) {
    result.sentence =
        Sentence("linearizable: the search budget of {} steps for key {} was spent{}",
                 with_commas(budget.verdict), recorded.key_of(verdict->object), remedy);
  } else if (result.answer == Linearizability::no) {
    all_steps += describe_violation(history, recorded, model, *verdict, budget.explanation, result);
  }
  return {std::move(search), all_steps >= steps_per_turn};
}

LinearizabilityResult search_consistency(std::deque<ClientOperation> operations,
                                         std::string_view promise, std::uint64_t budget,
                                         history::Model model, const NodeNames& names) {
  LinearizabilityResult result;
  result.answer = Linearizability::unknown;
  std::optional<history::WantedConsistency> wanted = history::parse_consistency(promise);
  if (!wanted || !history::judges(wanted->model, model)) {
    result.sentence =
        Sentence("consistency: {} is no model for {}", promise, with_article(name_of(model)));
    return result;
  }
  wanted->writes = history::WriteOrder::any;  // no weaker model promises the order of real time
  history::History history;
  const RunHistory recorded(std::move(operations), model, names, {}, history);
  struct Cancellation final : history::Deadline {
    bool has_passed() const override { return is_cancelled(); }
  };
  const Cancellation cancellation;
  const auto verdict = history::judge_consistency(history, model, *wanted,
                                                  {.nodes = budget, .deadline = &cancellation});
  throw_if_cancelled();
  result.succeeded = recorded.succeeded();
  if (verdict.answer == history::Holds::yes) {
    result.answer = Linearizability::yes;
  } else if (verdict.breaches.empty()) {
    result.sentence = Sentence("consistency: {} is undecided", promise);
    for (const std::string& why : verdict.unchecked) result.sentence += "; " + why;
  } else {
    const history::Violation& breach = verdict.breaches.front();
    result.answer = Linearizability::no;
    result.key = recorded.key_of(breach.object);
    result.symptom = breach.sentence.substr(0, breach.sentence.find_last_not_of('.') + 1);
    result.explanation = "history.jsonl names the client and the session of each process";
    result.sentence = Sentence("The promise {} is broken: {}", promise, result.symptom);
    for (const history::OperationIndex index : breach.operations)
      mention(history.operations[index], /*proves=*/true, recorded, result);
  }
  return result;
}

}  // namespace

bool knows(history::Model model, Operation operation) {
  switch (operation) {
    case Operation::read:
      return model == history::Model::cas_register || model == history::Model::kv ||
             model == history::Model::counter || model == history::Model::append_list;
    case Operation::append:
      return model == history::Model::append_list;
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

std::optional<LinearizabilityResult> check_in_log_order(
    const std::deque<ClientOperation>& operations, std::span<const std::uint64_t> log,
    history::Model model) {
  if (model == history::Model::append_list) return std::nullopt;  // needs all reads in advance
  Lookahead lookahead(operations, model);
  Linearization order(model);
  LinearizabilityResult result;
  std::size_t missed = 0;  // entries in a row: no-ops, duplicates, or requests too far ahead
  for (const std::uint64_t request : log) {
    if (const ClientOperation* op = lookahead.take(request)) {
      if (!order.append(*op)) return std::nullopt;
      result.succeeded += op->succeeded();
      missed = 0;
    } else if (++missed > Lookahead::length) {
      break;
    }
  }
  if (!lookahead.took_all_that_succeeded()) return std::nullopt;
  return result;
}

LinearizabilityResult check_linearizable(std::deque<ClientOperation> operations,
                                         SearchBudget budget, history::Model model,
                                         const NodeNames& names,
                                         std::span<const Downtime> downtimes) {
  const std::uint64_t input =
      digest_of_search(operations, budget.explanation, model, names, downtimes);
  if (std::optional<FinishedSearch> earlier = recall_search(input, budget.verdict)) {
    count_work(earlier->work);
    return std::move(earlier->result);
  }
  auto [search, is_costly] = search_history(std::move(operations), budget, model, names, downtimes);
  if (is_costly) remember_search(input, search);
  return std::move(search.result);
}

LinearizabilityResult check_consistency(std::deque<ClientOperation> operations,
                                        std::string_view promise, std::uint64_t budget,
                                        history::Model model, const NodeNames& names) {
  Fingerprint input;
  input.fold(digest_of_search(operations, budget, model, names, {}));
  for (const char c : promise) input.fold(static_cast<std::uint64_t>(c));
  if (std::optional<FinishedSearch> earlier = recall_search(input.value(), budget))
    return std::move(earlier->result);
  LinearizabilityResult result =
      search_consistency(std::move(operations), promise, budget, model, names);
  if (result.answer != Linearizability::yes) remember_search(input.value(), {result, budget});
  return result;
}

bool is_missed_write(std::string_view code) {
  using enum history::ObjectAnomaly;
  return std::ranges::any_of(
      std::array{unnamed, non_monotonic_read, stale_read, lost_write, reordered_writes},
      [&](auto anomaly) { return name_of(anomaly) == code; });
}

}  // namespace ballast
