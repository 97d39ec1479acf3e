// Stable leader: while a connected quorum exists, some leader stays in office for a minimum tenure.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/liveness/connected_quorum.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

class StableLeaderCheck final : public RunCheck {
 public:
  explicit StableLeaderCheck(const RunView& run)
      : RunCheck(StableLeader::name, run),
        min_tenure_(inactivity_timeout_of(run.scenario) *
                    run.scenario.check.stable_leader->min_tenure),
        max_unstable_time_(inactivity_timeout_of(run.scenario) *
                           run.scenario.check.stable_leader->timeout_multiple) {}

  Watch watches() const override { return Watch::duration; }

  void after_event() override {
    if (!quorum_.update(run_)) return;
    const Time now = run_.world.now();
    const Time elected = run_.observer.leaders().in_office_since();
    if (elected < now && now - elected >= min_tenure_) last_stable_at_ = now;
    const Time since = std::max(quorum_.since(), last_stable_at_);
    if (now - since <= max_unstable_time_ || is_leaderless() || is_excused({run_})) return;
    StallEvidence evidence = observe_stall(run_.world, since, max_unstable_time_);
    evidence.awaited_tenure = min_tenure_;
    raise(/*code=*/"",
          Sentence("a quorum of the voters has been up and connected since {}, but no leader was "
                   "in office for {} after {}; there were {} elections in the run",
                   quorum_.since(), min_tenure_, since, run_.observer.elections()),
          now, std::move(evidence));
  }

  void finish() override {
    if (last_stable_at_ != Time{}) return;
    if (is_leaderless())
      return starve({"leaderless_algorithm", "the nodes answer without electing a leader"});
    // As for quorum_liveness, a wait of a tenth of the limit might have become a violation.
    const bool is_owed = quorum_.exists() &&
                         run_.world.now() - quorum_.since() > min_tenure_ + max_unstable_time_ / 10;
    doubt(is_owed ? ClaimState::undecided : ClaimState::starved,
          Note("ended_before_deadline",
               formatted("the run ended before a leader was in office for {}, and before a "
                         "connected quorum had lasted for the limit of {}; raise \"duration\", "
                         "or lower \"min_tenure\" or \"timeout_multiple\"",
                         to_text(min_tenure_), to_text(max_unstable_time_)))
              .with("limit_ns", max_unstable_time_));
  }

  void sum_up() override { tally(last_stable_at_ != Time{}); }

 private:
  bool is_leaderless() const {
    return run_.observer.elections() == 0 &&
           run_.observer.history().ended_count(Completion::ok) > 0;
  }

  Duration min_tenure_;
  Duration max_unstable_time_;
  ConnectedQuorum quorum_;
  Time last_stable_at_;
};

const RegisterRunCheck stable_leader_check(
    {StableLeader::name, StableLeader::doc, 50,
     &make_if_requested<StableLeaderCheck, &CheckSpec::stable_leader>});

}  // namespace

}  // namespace ballast
