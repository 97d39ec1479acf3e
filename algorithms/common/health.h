// Tells an algorithm which of its peers have failed. The verdicts come from the scenario's
// "failure_detector" if it has one, and otherwise from the algorithm's own heartbeats.
//
//   on_start:        health_.watch(peer, step);
//   on a heartbeat:  health_.heard(from, step);
//   every interval:  health_.advance(step);  if (health_.suspects(peer)) ...
//
// Every verdict is a fact, so checks/quality.cc can measure it against the truth.
#pragma once

#include <vector>

#include "algorithms/common/beliefs.h"
#include "algorithms/common/detector.h"
#include "sim/protocol/step.h"

namespace ballast::detection {

// Detector describes the functions of the same names.
class Health {
 public:
  explicit Health(const DetectorOptions& options) : detector_(options) {}

  template <class P>
  void watch(NodeId peer, Step<P>& step) {
    detector_.watch(peer, step.monotonic());
    update(peer, step);
  }
  template <class P>
  void heard(NodeId peer, Step<P>& step) {
    detector_.heard(peer, step.monotonic());
    update(peer, step);
  }
  template <class P>
  void advance(Step<P>& step) {
    detector_.advance(step.monotonic());
    for (NodeId peer; peer.value < verdicts_.size(); ++peer.value) {
      if (verdicts_[peer.value] != Verdict::unwatched) update(peer, step);
    }
  }

  bool suspects(NodeId peer) const {
    return peer.value < verdicts_.size() && verdicts_[peer.value] == Verdict::failed;
  }

 private:
  enum class Verdict : std::uint8_t { unwatched, alive, failed };

  template <class P>
  void update(NodeId peer, Step<P>& step) {
    const bool failed = step.has_detector() ? step.suspects(peer) : detector_.suspects(peer);
    // The scenario's detector states its verdicts itself.
    if (!record(peer, failed ? Verdict::failed : Verdict::alive) || step.has_detector()) return;
    const Belief belief{.status = failed ? Status::failed : Status::alive};
    step.observe_ahead(Believes{.member = peer, .belief = belief, .revocable = true});
  }
  // Returns whether the verdict is new.
  bool record(NodeId peer, Verdict verdict);

  Detector detector_;
  std::vector<Verdict> verdicts_;  // by node number
};

}  // namespace ballast::detection
