// Quorum liveness: while a connected quorum exists, operations keep succeeding, even during faults.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/liveness/connected_quorum.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

class QuorumLivenessCheck final : public RunCheck, public RunListener {
 public:
  explicit QuorumLivenessCheck(const RunView& run)
      : RunCheck(QuorumLiveness::name, run),
        max_time_without_answer_(inactivity_timeout_of(run.scenario) *
                                 run.scenario.check.quorum_liveness->timeout_multiple) {}

  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (line.invocation) {
      waiting_since_ = std::min(waiting_since_, op.invoked);
    } else if (op.succeeded()) {
      answers_with_quorum_ += quorum_.exists();
      waiting_since_ = run_.observer.history().open_count() > 0 ? op.returned : Time::max();
    }
  }

  Watch watches() const override { return Watch::duration; }

  void after_event() override {
    if (!quorum_.update(run_) || !quorum_.has_requests()) return;
    const Time since = std::max(quorum_.since(), run_.observer.history().last_success_at());
    const Time now = run_.world.now();
    if (now - since <= max_time_without_answer_) return;
    // A gap between answers proves nothing if the clients were idle for most of it.
    const Duration min_client_wait = max_time_without_answer_ / 2;
    if (waiting_since_ > now || now - waiting_since_ < min_client_wait || is_excused({run_}))
      return;
    raise(/*code=*/"",
          Sentence("a quorum of the voters has been up and connected since {}, but no operation "
                   "was answered after {}, for {}",
                   quorum_.since(), since, max_time_without_answer_),
          now, observe_stall(run_.world, since, max_time_without_answer_));
  }

  // Makes the run inconclusive if nothing succeeded while a quorum was connected, or if clients
  // have been waiting at the end for over a tenth of the limit. Such a wait might have become a
  // violation in a longer run.
  void finish() override {
    const Time since =
        std::max({quorum_.since(), run_.observer.history().last_success_at(), waiting_since_});
    const Duration max_final_wait = max_time_without_answer_ / 10;
    if (quorum_.exists() && since < run_.world.now() - max_final_wait) {
      answers_with_quorum_ = 0;
      cannot_judge(
          Note("ended_before_deadline",
               formatted("no operation was answered after {}, but the run ended before the "
                         "limit of {}; raise \"duration\", or lower \"timeout_multiple\"",
                         since, to_text(max_time_without_answer_)))
              .with("limit_ns", max_time_without_answer_));
    } else if (answers_with_quorum_ == 0) {
      starve({"no_answer_with_quorum", "no operation was answered while a quorum was connected"});
    }
  }

  void sum_up() override { tally(answers_with_quorum_); }

 private:
  Duration max_time_without_answer_;
  ConnectedQuorum quorum_;
  std::uint64_t answers_with_quorum_ = 0;
  // The time since which clients have waited without a success. It is Time::max() from a success
  // that leaves no operation open until the next request.
  Time waiting_since_ = Time::max();
};

const RegisterRunCheck quorum_liveness_check(
    {QuorumLiveness::name, QuorumLiveness::doc, 40,
     &make_if_requested<QuorumLivenessCheck, &CheckSpec::quorum_liveness>});

}  // namespace

}  // namespace ballast
