#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"

namespace ballast {
namespace {

class MonoLog final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    to.subscribe_notable<Appended>(this);
  }

  void on(const Appended& appended, const StatedFact& heard) {
    const Term before = logs_->change().preceding_term;
    if (appended.term >= before) return;
    raise(heard, Sentence("{} appended entry {} of term {} at {}, behind one of term {}",
                          heard.node, appended.index, entry_term(appended.term), heard.at, before));
  }

 private:
  NodeLogs* logs_ = nullptr;
};

const RegisterCheck<MonoLog> mono_log_check({
    .name = "mono_log",
    .summary = "Terms never fall along a log.",
    .source = "CCF, ccfraft.tla, MonoLogInv",
    .rank = 180,
});

}  // namespace
}  // namespace ballast
