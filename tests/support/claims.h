// Lets a test make claims as nodes would, and hear what a checker objects to.
//
//   Claims claims("agreement", group);
//   claims.state(n1, Decided{{1}, {5}});            // event 1, at 1 ms, in incarnation 1
//   claims.crash(n1);
//   claims.state(n1, Decided{{1}, {7}});            // event 2, at 2 ms, in incarnation 2
//   CHECK(claims.violation().witnesses == ...);
#pragma once

#include <map>
#include <stdexcept>
#include <utility>

#include "sim/protocol/checking/duty.h"
#include "tests/support/checks.h"
#include "tests/support/figures.h"

namespace ballast {

class Claims {
 public:
  Claims(const TestCheck& check, const Group& nodes) : checks_(checks_for(nodes, {check})) {}

  // States a fact in an event of its own, one millisecond after the last. The checker hears it if
  // it asked for its kind. Returns the number of the event.
  EventId state(NodeId node, const Fact& fact) {
    last_ = last_.next();
    at_ += Duration{1'000'000};
    checks_.hear(0, {&fact, last_, {}, at_, node, incarnation(node)});
    return last_;
  }
  Time now() const { return at_; }
  // Lets time pass before the next fact.
  void wait(Duration span) { at_ += span; }
  // The run comes to its end.
  void finish() { checks_.finish(at_, last_); }
  void crash(NodeId node) {
    incarnations_[node] = incarnation(node).next();
    checks_.crashed(0, node, at_);
  }
  // The checker compares what the node holds with what it has stated.
  void hold(NodeId node, const ReportedState& held) {
    checks_.accounts(0)->compare(held, {nullptr, last_, {}, at_, node, incarnation(node)});
  }
  // The node's clock jumps, and then runs with this drift.
  void set_clock(NodeId node, Duration jump, std::int64_t ppm = 0) {
    checks_.clock_changed(0, node, {at_, jump, ppm * 1000});
  }
  // A pause of the node, or a change of its clock, is over.
  void resume(NodeId node) {
    checks_.fault_changed({FaultTarget::pause, "paused", node, {}, false, at_, at_}, at_);
  }

  // From now on a copy hears what is stated; the original hears nothing more.
  void fork() { checks_ = Checks(checks_); }

  bool accepted() const { return checks_.violations().empty(); }
  // Whether a duty would wait for something, if the healing came now.
  bool is_in_debt() const {
    Duty* duty = checks_.all_of<Duty>().at(0);
    return duty->begin({}) && duty->debt({}).has_value();
  }
  // The first violation. Throws std::out_of_range if there is none.
  const Violation& violation() const { return checks_.violations().all().at(0); }
  // The numbers, times and nodes in its sentence; see figures.h.
  MessageFigures figures() const { return figures_in(violation().sentence); }

 private:
  Incarnation incarnation(NodeId node) const {
    const auto found = incarnations_.find(node);
    return found == incarnations_.end() ? Incarnation{1} : found->second;
  }

  Checks checks_;
  std::map<NodeId, Incarnation> incarnations_;
  EventId last_;
  Time at_;
};

}  // namespace ballast
