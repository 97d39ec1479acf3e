// The checks that hold a detector to the guarantees in its Watching facts.
#include <algorithm>

#include "algorithms/detection/checks/truth.h"

namespace ballast::detection {
namespace {

// Guarantees refer to local clocks. The slack allows for a permanent drift of up to 20 %.
bool has_passed(Duration bound, Time since, Time now) {
  return since != GroundTruth::never && now - since > bound + bound / 4;
}

// Judges each of an observer's beliefs once in every period, and at the end of the run.
class DeadlineCheck : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    to.subscribe<Watching>(this);
  }
  void on(const Watching&, const StatedFact& heard) {
    if (truth_->covers(heard.node)) judge(heard);
  }
  void finish(Time at, EventId last) override {
    for (const NodeId observer : truth_->detectors()) {
      if (!judge({nullptr, last, {}, at, observer, {}})) return;
    }
  }

 protected:
  // Explains why the observer should have changed its belief by now, or returns nothing.
  virtual std::optional<Sentence> overdue(NodeId observer, NodeId member, Time now) const = 0;

  const GroundTruth* truth_ = nullptr;

 private:
  bool judge(const StatedFact& heard) {
    for (const NodeId member : truth_->members_of_interest(heard.node)) {
      const std::optional<Sentence> why = overdue(heard.node, member, heard.at);
      if (!why) continue;
      const GroundTruth::View view = truth_->view(heard.node, member);
      raise(heard, "outdated_belief",
            Sentence("{} still lists {} as {}, although {}", heard.node, member, *view.belief, *why)
                .about(beliefs_about(member)),
            {view.stated});
      return false;
    }
    return true;
  }
};

// A node can detect a crash on its own, so neither loss nor a partition excuses it.
class Completeness final : public DeadlineCheck {
  std::optional<Sentence> overdue(NodeId observer, NodeId member, Time now) const override {
    const Time crashed = truth_->node(member).down_since;
    if (crashed == GroundTruth::never) return std::nullopt;
    const GroundTruth::View view = truth_->view(observer, member);
    if (!view.belief) return std::nullopt;
    if (view.belief->status >= Status::failed) {
      decided();
      return std::nullopt;
    }
    const GroundTruth::Node& node = truth_->node(observer);
    const Duration bound = node.guarantees.detects_within;
    const Time since = std::max({crashed, truth_->last_arrival(member, observer),
                                 view.not_failed_since, node.healthy_since});
    if (!has_passed(bound, since, now)) {
      undecided("ended_before_deadline",
                "no crash lasted until it was detected or overdue; raise \"duration\"");
      return std::nullopt;
    }
    return Sentence("{} crashed at {} and detection should take at most {}", member, crashed,
                    bound);
  }
};

class TimelyRecovery final : public DeadlineCheck {
  std::optional<Sentence> overdue(NodeId observer, NodeId member, Time now) const override {
    const GroundTruth::Node& a = truth_->node(observer);
    const GroundTruth::Node& b = truth_->node(member);
    const Duration bound = std::max(a.guarantees.recovers_within, b.guarantees.recovers_within);
    if (!has_passed(bound, std::max(a.healthy_since, b.healthy_since), now)) return std::nullopt;
    const Time undisturbed_since =
        std::max({a.healthy_since, b.healthy_since, truth_->connected_since(observer, member)});
    if (!has_passed(bound, undisturbed_since, now)) return std::nullopt;
    // A member that does not list the observer owes it no sign of life.
    if (!truth_->view(member, observer).belief) return std::nullopt;
    const GroundTruth::View view = truth_->view(observer, member);
    if (!view.belief) return std::nullopt;
    if (view.belief->status == Status::alive) {
      if (observer != member) decided();
      return std::nullopt;
    }
    if (!has_passed(bound, view.not_alive_since, now)) return std::nullopt;
    return Sentence(
        "both have been healthy and connected since {} and recovery should take at most {}",
        undisturbed_since, bound);
  }
};

class OwnPause final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    to.subscribe<Believes, Watching>(this);
  }

  void on(const Watching&, const StatedFact& heard) {
    if (ends_long_pause(heard)) decided();
  }

  void on(const Believes& fact, const StatedFact& heard) {
    if (fact.belief.status == Status::alive || !ends_long_pause(heard)) return;
    const GroundTruth::Node& node = truth_->node(heard.node);
    raise(heard, "own_pause_ignored",
          Sentence("{} marks {} as {} the moment it resumes, although it was itself paused for {}",
                   heard.node, fact.member, fact.belief.status, heard.at - node.paused_at)
              .about(beliefs_about(fact.member)));
  }

 private:
  bool ends_long_pause(const StatedFact& heard) const {
    if (!truth_->covers(heard.node)) return false;
    const GroundTruth::Node& node = truth_->node(heard.node);
    const Duration noticed = node.guarantees.notices_pause;
    return noticed != Duration{} && heard.at == node.resumed_at &&
           has_passed(noticed, node.paused_at, heard.at);
  }

  const GroundTruth* truth_ = nullptr;
};

const RegisterCheck<Completeness> completeness_check({
    .name = "detector_completeness",
    .summary = "Every healthy node declares a crashed member failed within a bounded time.",
    .source =
        "Chandra and Toueg 1996, strong completeness; Das, Gupta and Motivala 2002, section 4.3",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});
const RegisterCheck<TimelyRecovery> recovery_check({
    .name = "detector_recovery",
    .summary = "A healthy node withdraws its accusation of a healthy, connected member within a "
               "bounded time.",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});
const RegisterCheck<OwnPause> own_pause_check({
    .name = "detector_own_pause",
    .summary = "A heartbeat detector that resumes from a long pause does not blame the silence on "
               "its peers.",
    .source = "Cassandra, max_local_pause_in_ms",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::detection
