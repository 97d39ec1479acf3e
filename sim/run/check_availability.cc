// Availability: while a connected quorum exists, operations keep succeeding, even during faults.
#include <algorithm>

#include "sim/run/connected_quorum.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

class AvailabilityCheck final : public RunCheck {
 public:
  explicit AvailabilityCheck(const RunContext& run)
      : RunCheck(Availability::name, run),
        limit_(inactivity_timeout_of(run.scenario) * run.scenario.check.availability->patience) {
    run.observer.listen(*this);
  }

  void on_operation(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (line.invocation) {
      waiting_since_ = std::min(waiting_since_, op.invoked);
    } else if (op.succeeded()) {
      waiting_since_ = run_.observer.history().open() > 0 ? op.returned : Time::max();
    }
  }

  bool watches_events() const override { return true; }

  void after_event() override {
    if (!quorum_.update(run_) || !quorum_.has_requests()) return;
    const Time since = std::max(quorum_.since(), run_.observer.history().last_ok());
    const Time now = run_.world.now();
    if (now - since <= limit_) return;
    // A gap between answers proves nothing if the clients were idle for most of it.
    if (waiting_since_ > now || now - waiting_since_ < limit_ / 2) return;
    raise(Sentence("a quorum of the voters has been up and connected since {}, but no operation "
                   "was answered after {}, for {}",
                   quorum_.since(), since, limit_),
          now, diagnose_stall(run_.world, since, limit_));
  }

  void finish() override {
    if (!quorum_.has_lasted(limit_)) undecided(quorum_.why_too_short(limit_));
  }

  void report() override { tally(quorum_.has_lasted(limit_)); }

 private:
  Duration limit_;
  ConnectedQuorum quorum_;
  // Time::max() from an answer that leaves no operation open, until the next request.
  Time waiting_since_ = Time::max();
};

}  // namespace

std::unique_ptr<RunCheck> make_availability_check(const RunContext& run) {
  return std::unique_ptr<RunCheck>(new AvailabilityCheck(run));
}

}  // namespace ballast
