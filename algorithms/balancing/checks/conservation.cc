#include <algorithm>
#include <vector>

#include "algorithms/balancing/checks/ticket_table.h"
#include "algorithms/balancing/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Only an admitted request can end, and only a routed one can be completed or lost. A request is
// overdue one second after four times its deadline, because a clock may run at half its rate and
// may have been set back. A crash releases the balancer from its requests.
class Conservation final : public Checker {
 public:
  explicit Conservation(const Group& group) : balancers_(group.nodes) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<HealthSet, Admitted, Routed, Ended>(this);
    to.faults(this);
  }

  template <class F>
  void on(const F& fact, const StatedFact& heard) {
    BalancerState& state = states_[heard.node];
    if (const Admission* late = overdue(state, heard.at)) return report_overdue(*late, heard);
    state.heard = heard.at;
    record(fact, state, heard);
  }

  // An impairment may outlast the crash.
  void crashed(NodeId node, Time) override {
    const bool impaired = states_[node].impaired;
    states_[node] = {};
    states_[node].impaired = impaired;
  }
  void on_fault(const FaultPeriod& fault, Time at) override {
    const bool slows = fault.target == FaultTarget::cpu;
    if (!slows && fault.target != FaultTarget::pause && fault.target != FaultTarget::clock) return;
    BalancerState& state = states_[fault.node];
    state.impaired |= slows;
    state.excused = at;
  }

  void finish(Time at, EventId last) override {
    for (const NodeId node : balancers_) {
      const Admission* late = overdue(states_[node], at);
      if (late != nullptr) return report_overdue(*late, {nullptr, last, {}, at, node, {}});
    }
  }

 private:
  static constexpr Duration slack{1'000'000'000};

  struct Admission {
    RequestId request;
    EventId event;  // of the admission, or of the ending
    Time at;
    Duration deadline;
    NodeId endpoint = {};  // of the last attempt; 0 before the first
    Ending ending = Ending::completed;
    bool ended = false;
  };
  struct BalancerState {
    TicketTable<Admission> admissions;
    Time heard;             // when this balancer last stated anything
    Time excused;           // the end of its last pause or clock jump
    bool impaired = false;  // at any time in this incarnation: the backlog may last
  };

  // Returns a request that was overdue when the balancer last stated a fact. A paused balancer
  // cannot end anything; but it was running then, so it must have ended the request by any later
  // time.
  [[gnu::always_inline]] static const Admission* overdue(const BalancerState& state, Time now) {
    const Admission* oldest = state.admissions.oldest();
    if (oldest == nullptr || state.heard - oldest->at <= slack) return nullptr;
    return is_overdue(*oldest, state, now) ? oldest : nullptr;
  }
  [[gnu::noinline]] static bool is_overdue(const Admission& admission, const BalancerState& state,
                                           Time now) {
    Time due = saturating_add(std::max(admission.at, state.excused), slack);
    for (int i = 0; i < 4; ++i) due = saturating_add(due, admission.deadline);
    return !state.impaired && due < state.heard && state.heard < now;
  }

  // A health check only shows that the balancer is running.
  void record(const HealthSet&, BalancerState&, const StatedFact&) {}

  void record(const Admitted& admitted, BalancerState& state, const StatedFact& heard) {
    if (admitted.ticket != state.admissions.next()) {
      return raise(
          heard, "ticket_out_of_order",
          Sentence("{} admitted {} (ticket {}) at {}, although its next ticket is {}", heard.node,
                   admitted.request, admitted.ticket, heard.at, state.admissions.next()));
    }
    Admission& admission = state.admissions.admit();
    admission.request = admitted.request;
    admission.event = heard.event;
    admission.at = heard.at;
    admission.deadline = admitted.deadline;
  }

  void record(const Routed& routed, BalancerState& state, const StatedFact& heard) {
    Admission* admission = state.admissions.find(routed.ticket);
    if (admission == nullptr || admission->ended || admission->request != routed.request) {
      return raise(
          heard, "routed_without_admission",
          Sentence("{} sent {} (ticket {}) at {} to {}, although it is not in charge of it",
                   heard.node, routed.request, routed.ticket, heard.at, routed.endpoint));
    }
    admission->endpoint = routed.endpoint;
  }

  struct WrongEnding {
    const char* code;
    const char* reason;
  };

  void record(const Ended& ended, BalancerState& state, const StatedFact& heard) {
    Admission* admission = state.admissions.find(ended.ticket);
    decided();
    if (const std::optional<WrongEnding> wrong = mistake(ended, admission, state))
      return report_ending(ended, admission, *wrong, heard);
    admission->ended = true;
    admission->ending = ended.ending;
    admission->event = heard.event;
    admission->at = heard.at;
    state.admissions.drop_ended();
  }

  [[gnu::noinline]] void report_ending(const Ended& ended, const Admission* admission,
                                       const WrongEnding& wrong, const StatedFact& heard) const {
    Sentence sentence("{} ended {} (ticket {}) at {} as {}, although {}", heard.node, ended.request,
                      ended.ticket, heard.at, ended.ending, wrong.reason);
    if (admission == nullptr) return raise(heard, wrong.code, sentence);
    if (admission->ended) sentence += Sentence(", as {} at {}", admission->ending, admission->at);
    raise(heard, wrong.code, sentence, {admission->event});
  }

  static std::optional<WrongEnding> mistake(const Ended& ended, const Admission* admission,
                                            const BalancerState& state) {
    if (admission == nullptr) {
      return ended.ticket < state.admissions.next()
                 ? WrongEnding{"ended_twice", "it had ended long before"}
                 : WrongEnding{"never_admitted", "it had never admitted it"};
    }
    if (admission->ended) return WrongEnding{"ended_twice", "it had ended before"};
    if (admission->request != ended.request)
      return WrongEnding{"wrong_ticket", "it had admitted another request under this ticket"};
    const bool needs_endpoint = ended.ending == Ending::completed || ended.ending == Ending::lost ||
                                ended.ending == Ending::forwarded;
    if (needs_endpoint && !admission->endpoint)
      return WrongEnding{"never_routed", "it had sent it to no endpoint"};
    return std::nullopt;
  }

  [[gnu::noinline]] void report_overdue(const Admission& admission, const StatedFact& heard) const {
    const Sentence sent = admission.endpoint ? Sentence(", sent it to {}", admission.endpoint) : "";
    raise(heard, "overdue",
          Sentence("{} admitted {} at {} with a deadline of {}{} and has not ended it by {}",
                   heard.node, admission.request, admission.at, admission.deadline, sent, heard.at),
          {admission.event});
  }

  std::vector<NodeId> balancers_;
  PerNode<BalancerState> states_;
};

const RegisterCheck<Conservation> conservation_check({
    .name = "conservation",
    .summary = "Every request that a balancer takes in ends exactly once, as completed, rejected, "
               "timed out or lost.",
    .source = "a request is never created or destroyed on the way",
    .rank = 410,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
