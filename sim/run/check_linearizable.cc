// Linearizability of the client history, checked when the run has ended.
#include <deque>
#include <utility>

#include "sim/check/linearizable.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

class LinearizableCheck final : public RunCheck {
 public:
  explicit LinearizableCheck(const RunContext& run) : RunCheck(Linearizable::name, run) {}

  void finish() override {
    const LinearizabilityResult result = judge();
    succeeded_ = result.succeeded;
    if (result.answer == Linearizability::unknown) {
      run_.outcome.reasons.push_back(result.sentence.text());
    }
    if (result.answer == Linearizability::no) {
      run_.observer.violations().raise({std::string(Linearizable::name),
                                        result.sentence,
                                        run_.world.last_event(),
                                        result.at,
                                        result.client,
                                        {}});
    }
  }

  void report() override { tally(succeeded_); }

 private:
  LinearizabilityResult judge() {
    const Linearizable& options = *run_.scenario.check.linearizable;
    const history::Model model = model_of(options.model);
    const DecidedLog& log = run_.observer.log();
    std::deque<ClientOperation> operations = run_.observer.take_operations();
    if (const auto result = check_in_log_order(operations, log.values(), model)) return *result;
    log.assign_slots(operations);
    return check_linearizable(std::move(operations), options.budget, model,
                              run_.scenario.server_count());
  }

  std::uint64_t succeeded_ = 0;
};

}  // namespace

std::unique_ptr<RunCheck> make_linearizable_check(const RunContext& run) {
  return std::unique_ptr<RunCheck>(new LinearizableCheck(run));
}

}  // namespace ballast
