// Measures the quality of service of failure detectors (Chen, Toueg and Aguilera 2002). A suspicion
// is false if the member is running, even if it is paused or cut off.
#include <algorithm>
#include <utility>

#include "algorithms/detection/checks/truth.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::detection {
namespace {

constexpr MetricInfo first_suspicion{
    "first_suspicion", MetricUnit::duration,
    "The mean time from a crash until the first node suspects the member."};
constexpr MetricInfo detection_time{
    "detection_time", MetricUnit::duration,
    "The mean time from a crash until an observer declares the member failed for good."};
constexpr MetricInfo undetected{"undetected", MetricUnit::share,
                                "The observers that had not detected a crash when the member "
                                "restarted or the run ended. The mean times leave out the former."};
constexpr MetricInfo false_suspicions{
    "false_suspicions", MetricUnit::number,
    "How often a node stops believing that a running member is alive, per node and hour.",
    "per node and hour"};
constexpr MetricInfo false_failures{
    "false_failures", MetricUnit::number,
    "How often a node declares a running member failed, per node and hour.", "per node and hour"};
constexpr MetricInfo healthy_failures{"healthy_failures", MetricUnit::number,
                                      "The false failures of members that no fault has touched so "
                                      "far, neither on the node nor on a link to it.",
                                      "per node and hour"};
constexpr MetricInfo mistake_duration{
    "mistake_duration", MetricUnit::duration,
    "The mean length of a false suspicion. A crash or the end of the run also ends one."};
constexpr MetricInfo missed_probes{"missed_probes", MetricUnit::share,
                                   "SWIM: the probes of running members that got no ack."};
constexpr MetricInfo message_rate{
    "message_rate", MetricUnit::number,
    "The messages of a detector that runs alone, per node and second.", "per node and second"};

class Quality final : public Meter {
 public:
  explicit Quality(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.algorithm.empty()) continue;
      nodes_.resize(group.nodes.back().value + 1);
      for (const NodeId id : group.nodes) nodes_[id.value].only_detects = only_detects(group);
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<Believes, Lists, ProbeEnded>(this);
    to.faults(this);
    to.messages(this);
  }

  void on(const Believes& fact, const StatedFact& heard) {
    if (!is_measured(heard.node) || !is_measured(fact.member)) return;
    View& view = as_observer(heard.node).views[fact.member];
    const Status before = view.status.value_or(Status::alive);
    const Status after = fact.belief.status;
    Node& member = nodes_[fact.member.value];
    if (fact.member == heard.node) member.has_left = after == Status::left;
    if (after == Status::left) {
      view.status.reset();
      return end_mistake(view, heard.at);
    }
    const bool running = member.up && !member.has_left;
    view.status = after;
    if (after == Status::alive) return end_mistake(view, heard.at);
    if (before == Status::alive) {
      view.suspected_at = heard.at;
      view.mistaken = running;
    }
    if (after == Status::failed && before != Status::failed) {
      view.failed_at = heard.at;
      false_failures_ += running;
      healthy_failures_ += running && !member.touched;
    }
  }

  void on(const Lists& fact, const StatedFact& heard) {
    if (!is_measured(heard.node)) return;
    Node& observer = as_observer(heard.node);
    if (!observer.list.covers(fact.first)) observer.list.ranges.push_back(fact);
    for (auto& [member, view] : observer.views) {
      if (!fact.covers(member)) continue;
      view.status = Status::alive;
      end_mistake(view, heard.at);
    }
  }

  void on(const ProbeEnded& probe, const StatedFact&) {
    if (!is_measured(probe.member) || !nodes_[probe.member.value].up) return;
    ++probes_;
    missed_probes_ += !probe.answered;
  }

  void sent(NodeId from, NodeId, Time, std::optional<Time>) override {
    messages_ += is_measured(from) && nodes_[from.value].only_detects;
  }

  void on_fault(const FaultPeriod& fault, Time at) override {
    NodeSet touched = fault.node ? fault.node : NodeSet();
    for (const LinkBlock& block : fault.links.blocks()) touched = touched | block.to;
    for (const NodeId node : touched.nodes()) touch(node);
    if (fault.target != FaultTarget::crash || fault.is_open() || !is_measured(fault.node)) return;
    end_outage(fault.node);
    set_up(fault.node, true, at);
  }

  void crashed(NodeId id, Time at) override {
    if (!is_measured(id)) return;
    end_incarnation(id, at);
    for (const NodeId observer : observers_) {
      FlatMap<NodeId, View>& views = nodes_[observer.value].views;
      if (views.find(id) != nullptr) end_mistake(views[id], at);
    }
    set_up(id, false, at);
  }

  void report(MetricValues& out, Time ended) override {
    // A crash that has not been noticed by the end might never be.
    Total unsuspected, undeclared;
    for (NodeId id{1}; is_measured(id); ++id.value) {
      const std::uint64_t undetected_before = undetected_,
                          suspected_before = first_suspicions_.count;
      nodes_[id.value].up ? end_incarnation(id, ended) : end_outage(id);
      const Duration down = ended - nodes_[id.value].since;
      for (std::uint64_t i = undetected_before; i < undetected_; ++i) undeclared.add(down);
      if (undetected_ > undetected_before && first_suspicions_.count == suspected_before)
        unsuspected.add(down);
    }
    constexpr Wide second = 1'000'000'000;
    out.set(first_suspicion.name, mean_with_pending(first_suspicions_, unsuspected));
    out.set(detection_time.name, mean_with_pending(detections_, undeclared));
    out.set(undetected, undetected_, undetected_ + detections_.count);
    out.set(false_suspicions, second * 3600 * mistakes_.count, uptime_.ns);
    out.set(false_failures, second * 3600 * false_failures_, uptime_.ns);
    out.set(healthy_failures, second * 3600 * healthy_failures_, uptime_.ns);
    out.set(mistake_duration, mistakes_.ns, mistakes_.count);
    out.set(missed_probes, missed_probes_, probes_);
    if (messages_ > 0) out.set(message_rate, second * messages_, uptime_.ns);
  }

  void tell(Findings& findings, Time) const override {
    if (detections_.count > 0) {
      findings.add("crashes_detected",
                   {"Observers declared a crashed member failed after {} on average",
                    rounded(detections_.mean())});
    }
    if (undetected_ > 0) {
      findings.add("crashes_undetected", {"In {} of {}, an observer missed a crash", undetected_,
                                          counted(undetected_ + detections_.count, "case")});
    }
    if (mistakes_.count > 0) {
      findings.add("false_suspicions",
                   {"Observers suspected a running member in {}, for {} on average, and "
                    "declared it failed in {}",
                    counted(mistakes_.count, "case"), rounded(mistakes_.mean()), false_failures_});
      if (false_failures_ > 0) {
        findings
            .add("healthy_declared_failed",
                 {"{} of those failures concerned a member that no fault had touched",
                  healthy_failures_ == 0 ? "None" : with_commas(healthy_failures_)})
            .with("count", healthy_failures_);
      }
    } else if (messages_ > 0) {
      findings.add("no_false_suspicion", "No running member was suspected");
    }
  }

 private:
  struct View {
    std::optional<Status> status;  // nothing if the observer does not watch the member
    bool mistaken = false;
    Time suspected_at;
    Time failed_at;
  };
  struct Node {
    bool only_detects = false;  // so all its messages count
    bool touched = false;       // by a fault
    bool up = true;
    bool has_left = false;
    Time since;
    bool observes = false;
    WatchList list;
    FlatMap<NodeId, View> views;  // of the members that a Believes has named
  };
  struct Total {
    Wide ns = 0;
    std::uint64_t count = 0;
    // A verdict from before the crash counts as an immediate detection.
    void add(Duration span) {
      ns += static_cast<Wide>(std::max(span, Duration{}).ns);
      ++count;
    }
    Duration mean() const { return {static_cast<std::int64_t>(ns / count)}; }
  };

  static MetricValue mean_with_pending(const Total& ended, const Total& pending) {
    const MetricValue mean = MetricValue::quotient(MetricUnit::duration, ended.ns + pending.ns,
                                                   ended.count + pending.count);
    if (pending.count == 0) return mean;
    return MetricValue::at_least(mean.value)
        .because("period_unfinished", "the run ends before a crash is noticed",
                 "let it run for longer");
  }

  bool is_measured(NodeId id) const { return id.value < nodes_.size(); }
  Node& as_observer(NodeId id) {
    if (!std::exchange(nodes_[id.value].observes, true)) observers_.push_back(id);
    return nodes_[id.value];
  }
  static View view_of(const Node& observer, NodeId member) {
    if (const View* own = observer.views.find(member)) return *own;
    View listed;
    if (observer.list.covers(member)) listed.status = Status::alive;
    return listed;
  }

  void set_up(NodeId id, bool up, Time at) {
    touch(id);
    nodes_[id.value].up = up;
    nodes_[id.value].since = at;
  }

  void touch(NodeId id) {
    if (is_measured(id)) nodes_[id.value].touched = true;
  }

  void end_mistake(View& view, Time at) {
    if (view.mistaken) mistakes_.add(at - view.suspected_at);
    view.mistaken = false;
  }

  void end_incarnation(NodeId id, Time at) {
    Node& node = nodes_[id.value];
    if (node.observes) uptime_.add(at - node.since);
    for (auto& [member, view] : node.views) end_mistake(view, at);
  }

  // Only the observers that ran throughout the outage count.
  void end_outage(NodeId member) {
    const Time crash = nodes_[member.value].since;
    Time first = Time::max();
    for (const NodeId observer : observers_) {
      const Node& node = nodes_[observer.value];
      const View view = view_of(node, member);
      if (!node.up || node.since > crash || !view.status) continue;
      if (view.status != Status::alive) first = std::min(first, view.suspected_at);
      if (view.status == Status::failed) {
        detections_.add(view.failed_at - crash);
      } else {
        ++undetected_;
      }
    }
    if (first != Time::max()) first_suspicions_.add(first - crash);
  }

  std::vector<NodeId> observers_;
  std::vector<Node> nodes_;  // by node number
  Total uptime_;             // of the observers
  Total first_suspicions_;
  Total detections_;
  Total mistakes_;
  std::uint64_t undetected_ = 0;
  std::uint64_t false_failures_ = 0;
  std::uint64_t healthy_failures_ = 0;
  std::uint64_t probes_ = 0;
  std::uint64_t missed_probes_ = 0;
  std::uint64_t messages_ = 0;
};

const RegisterMeter<Quality> quality_meter({"heartbeat", "swim", "replica_monitor",
                                            "shard_directory"},
                                           {first_suspicion, detection_time, undetected,
                                            false_suspicions, false_failures, healthy_failures,
                                            mistake_duration, missed_probes, message_rate});

}  // namespace
}  // namespace ballast::detection
