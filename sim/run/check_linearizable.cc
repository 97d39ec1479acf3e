// Linearizability of the client history, checked when the run has ended. A long history is also
// checked in parts, so that the run can forget what is settled.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "sim/check/linearizable.h"
#include "sim/check/open_operations.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

// Whether some answer depended on another operation. Any store acknowledges writes, and finds a key
// empty that nobody has written.
bool tests_the_store(const std::deque<ClientOperation>& operations, history::Model model) {
  std::map<std::uint64_t, Time> written;  // by key: when the first change was acknowledged
  for (const ClientOperation& op : operations) {
    if (!op.succeeded() || !knows(model, op.operation)) continue;
    const auto first = written.find(op.key);
    if (op.operation == Operation::read) {
      if (first != written.end() && first->second <= op.invoked) return true;
    } else if (op.operation != Operation::write && op.operation != Operation::enqueue) {
      return true;
    } else if (first == written.end() || op.returned < first->second) {
      written[op.key] = op.returned;
    }
  }
  return false;
}

// Collects the operations on one key, up to an event.
class KeyRecorder final : public Recorder {
 public:
  KeyRecorder(std::uint64_t key, EventId last) : key_(key), last_(last) {}

  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (op.key != key_ || line.event > last_) return;
    if (line.invocation) return operations.push_back(op);
    *std::ranges::lower_bound(operations, op.number, {}, &ClientOperation::number) = op;
  }

  std::deque<ClientOperation> operations;

 private:
  std::uint64_t key_;
  EventId last_;
};

class LinearizableCheck final : public RunCheck {
 public:
  explicit LinearizableCheck(const RunContext& run)
      : RunCheck(Linearizable::name, run),
        options_(*run.scenario.check.linearizable),
        model_(model_of(options_.model)),
        next_part_(can_settle(model_) ? shortest_part : never) {}

  void poll() override {
    HistoryRecorder& history = run_.observer.history();
    if (history.kept().size() < next_part_) return;
    const LinearizabilityResult result = judge(history.kept());
    next_part_ = never;
    if (result.answer == Linearizability::no) return report_violation(result);
    if (result.answer == Linearizability::unknown) return;
    std::deque<ClientOperation> operations = history.kept();
    is_test_ = is_test_ || tests_the_store(operations, model_);
    run_.observer.log().assign_slots(operations);
    run_.observer.log().forget();
    history.keep_only(open_operations(operations, model_, run_.world.now()));
    forgotten_ += result.succeeded - succeeded_among(history.kept());
    has_forgotten_ = true;
    next_part_ = std::max(shortest_part, 2 * history.kept().size());
  }

  void finish() override {
    std::deque<ClientOperation> operations = run_.observer.history().take();
    is_test_ = is_test_ || tests_the_store(operations, model_);
    const LinearizabilityResult result = judge(std::move(operations));
    if (result.answer == Linearizability::no) return report_violation(result);
    if (is_test_) {
      succeeded_ = forgotten_ + result.succeeded;
    } else if (result.succeeded > 0) {
      undecided("no read succeeded after a write of its key; ask for both, with few keys", true);
    }
    if (result.answer == Linearizability::unknown) {
      run_.outcome.reasons.push_back(result.sentence.text());
    }
  }

  void report() override { tally(succeeded_); }

 private:
  static constexpr std::size_t shortest_part = std::size_t{1} << 16;  // operations
  static constexpr std::size_t never = ~std::size_t{0};

  static std::uint64_t succeeded_among(const std::deque<ClientOperation>& operations) {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(operations, &ClientOperation::succeeded));
  }

  LinearizabilityResult judge(std::deque<ClientOperation> operations) {
    const DecidedLog& log = run_.observer.log();
    if (const auto result = check_in_log_order(operations, log.values(), model_)) return *result;
    log.assign_slots(operations);
    return search(std::move(operations));
  }

  LinearizabilityResult search(std::deque<ClientOperation> operations) const {
    return check_linearizable(std::move(operations), options_.budget, model_,
                              run_.scenario.server_count(), run_.observer.downtimes(),
                              run_.options.interrupted);
  }

  // The violation may concern a forgotten write, so a replay collects the whole history of the key.
  LinearizabilityResult judge_again(std::uint64_t key) const {
    Scenario scenario = run_.scenario;
    scenario.check.linearizable.reset();
    scenario.until = run_.world.now() - Time{};
    KeyRecorder recorder(key, run_.world.last_event());
    ballast::run(scenario, {&recorder, true, run_.options.interrupted, run_.options.reseed});
    return search(std::move(recorder.operations));
  }

  void report_violation(LinearizabilityResult result) {
    succeeded_ = forgotten_ + result.succeeded;
    if (has_forgotten_) {
      LinearizabilityResult whole = judge_again(result.key);
      if (whole.answer == Linearizability::no) result = std::move(whole);
    }
    run_.outcome.explanation = result.explanation;
    run_.observer.violations().raise({std::string(Linearizable::name),
                                      result.sentence,
                                      run_.world.last_event(),
                                      result.at,
                                      result.client,
                                      {}});
  }

  const Linearizable& options_;
  history::Model model_;
  std::size_t next_part_;  // the number of kept operations at which they are judged
  bool has_forgotten_ = false;
  bool is_test_ = false;
  std::uint64_t forgotten_ = 0;  // of the operations that succeeded
  std::uint64_t succeeded_ = 0;
};

const RegisterRunCheck linearizable_check({Linearizable::name, Linearizable::doc, 10,
                                           &make_if<LinearizableCheck, &CheckSpec::linearizable>});

}  // namespace

}  // namespace ballast
