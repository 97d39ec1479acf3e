// The metric failover_time: the longest time without a working leader.
//
// The timeline of leaders (sim/fault/leader_timeline.h) knows of a leader that crashes, freezes, is
// cut off or is replaced. But a leader may also stay in office and serve nobody, which only the
// outages of the clients show. Such an outage under one leader
//
//   - is a failover that has not ended, if the service is still down at the end of the run;
//   - is a failover for as long as the disk of the leader hangs, or the disks of half of its group;
//   - makes the value a lower limit otherwise, if requests failed in it or the leader's node had
//     some other fault. The leader may be to blame, or a client that asks an isolated follower.
//
// The last two need an outage that is longer than the group takes to notice a silent leader. Disks
// that hang for so long make the value a lower limit too if no outage could have shown their
// effect: no request was under way, or the service has other leaders that go on serving.
//
// A client that does not retry may keep asking a dead follower for its whole timeout. The time in
// which all new requests go there is a detour. It says nothing about the leader, and is left out.
#include <algorithm>
#include <vector>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/load/client.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

constexpr MetricInfo failover_time_metric{
    .name = "failover_time",
    .unit = MetricUnit::duration,
    .summary =
        "The longest time for which a group had no working leader, after it had had one; 0 "
        "if it kept its leader. A leader is lost when it crashes, freezes or cannot reach a "
        "quorum, and while clients wait for its hanging disk. One that steps down, is "
        "replaced or serves nobody until the end was lost when the clients' outage began, or "
        "at the latest when its successor stood."};

// Finds the periods from a request that waits at a dead or frozen server to the next that does not.
class Detours {
 public:
  // Periods up to `min_length` are forgotten.
  void add_request(const ClientOperation& op, const World& world, Duration min_length) {
    const auto* client = dynamic_cast<const Client*>(&world.process(op.client));
    const NodeId server = client != nullptr ? client->only_server_of(op.request) : NodeId{};
    if ((server && (!world.is_up(server) || world.is_paused(server))) == is_under_way()) return;
    if (!is_under_way()) return periods_.push_back({op.invoked, Time::max()});
    periods_.back().to = op.invoked;
    if (periods_.back().length() <= min_length) periods_.pop_back();
  }

  bool is_under_way() const { return !periods_.empty() && periods_.back().to == Time::max(); }
  Duration within(const Period& period) const {
    Duration sum;
    for (const Period& each : periods_) sum += std::max(each.overlap(period), Duration{});
    return sum;
  }

 private:
  std::vector<Period> periods_;
};

// Collects what a run, or its copy, shows of the times without a working leader.
class FailoverEvidence {
 public:
  FailoverEvidence(const MeasuredRun& run, const RunObserver& observer, Time now,
                   const Detours& detours)
      : run_(run),
        observer_(observer),
        detours_(detours),
        failovers_(observer.leaders().failovers(now)) {
    std::erase_if(failovers_,
                  [&](const Failover& each) { return !run.service.has_node(each.old_leader); });
    for (const Failover& each : failovers_) {
      if (each.from > run.world.now()) continue;
      longest_ = std::max(longest_, each.length());
      is_leaderless_ |= !each.is_complete;
    }
    leads_requests_ = std::ranges::any_of(observer.leaders().tenures(), [&](const Tenure& each) {
      return run.service.gets_requests(each.node);
    });
  }

  void add_ended(const Outage& outage) {
    if (!leads_requests_) return add_outage_before_leaders(outage);
    const std::optional<UnderLeader> part = part_under_leader(outage);
    if (!part || outage.downtime() <= inactivity_timeout(*part->leader)) return;
    const Duration hung = time_with_hanging_disks(*part);
    longest_ = std::max(longest_, hung);
    const bool is_suspicious = outage.failures > 0 || has_fault_at_leader(*part);
    const Duration asked = outage.downtime() - detours_.within(outage);
    if (is_suspicious && !part->follows_failover && !outage.is_first &&
        asked > inactivity_timeout(*part->leader))
      unexplained_ = std::max(unexplained_, asked - hung);
  }

  void add_untested_stalls() {
    const std::vector<Tenure>& tenures = run_.observer.leaders().tenures();
    const auto is_in_service = [&](const Tenure& each) { return run_.service.has_node(each.node); };
    for (const FaultPeriod& fault : run_.observer.checks().faults().periods()) {
      if (fault.name != condition::Stall::name) continue;
      const Period stall{fault.from, std::min(fault.until, run_.world.now())};
      const std::size_t group = observer_.group_of(fault.node);
      const Tenure* leader = nullptr;
      bool has_other_leaders = false;
      for (const Tenure& each : tenures) {
        has_other_leaders |= is_in_service(each) && each.group != group;
        if (is_in_service(each) && each.group == group && each.from < stall.to) leader = &each;
      }
      if (leader == nullptr || !(has_other_leaders || run_.observer.metrics().was_idle(stall)))
        continue;
      const Duration hung = time_with_hanging_disks(
          {{std::max(stall.from, leader->from), std::min(stall.to, leader->to)}, leader});
      if (hung > inactivity_timeout(*leader)) untested_ = std::max(untested_, hung);
    }
  }

  // After a failover, clients may need their whole timeout to find the new leader. So that leader
  // is to blame only once a request has failed that began in its time.
  void add_unfinished(const Outage& outage, bool is_down, const LatestRequest& latest) {
    if (!leads_requests_) return add_outage_before_leaders(outage);
    const std::optional<UnderLeader> part = part_under_leader(outage);
    if (!part) return;
    if (detours_.is_under_way() && !has_fault_at_leader(*part)) return add_ended(outage);
    is_service_down_ = true;
    const bool has_failed_under_leader = latest.has_failed() && latest.began() >= part->from;
    if (is_down && (!part->follows_failover || has_failed_under_leader))
      longest_ = std::max(longest_, part->length() - detours_.within(*part));
    else
      add_ended(outage);
  }

  void add_outlasting_workload(const Outage& outage) {
    add_ended(outage);
    const std::optional<UnderLeader> part = part_under_leader(outage);
    outlasts_workload_ |= part && !part->follows_failover;
  }

  bool is_under_way() const { return is_leaderless_ || is_service_down_; }
  Duration longest() const { return longest_; }

  // An unexplained outage does not matter if it is no longer than `harmless`.
  MetricValue value(Duration harmless) const {
    const MetricValue limit = MetricValue::at_least(longest_);
    if (is_leaderless_)
      return limit.because("failover_unfinished", "the run ends without a leader");
    if (is_service_down_)
      return limit.because("failover_unfinished", "the run ends with a leader that serves nobody");
    if (outlasts_workload_)
      return limit.because(
          "outage_outlasts_workload",
          "the last requests failed, and no later one shows whether the leader works",
          "let the workload go on for longer");
    if (untested_ > std::max(longest_, harmless))
      return limit.because("leader_untested",
                           formatted("disks hung for {} under a leader, and no outage of all "
                                     "clients could show whether it worked",
                                     rounded(untested_)),
                           "send requests to that group alone");
    if (unexplained_ > std::max(longest_, harmless))
      return limit.because(
          "outage_under_leader",
          formatted("requests or writes were not served for {} while the leader stayed in office",
                    rounded(unexplained_)),
          "bound longest_outage or write_outage, which need no leader");
    return MetricValue::exact(longest_);
  }

 private:
  // The end of an outage, from when its last leader was in office.
  struct UnderLeader : Period {
    const Tenure* leader = nullptr;
    bool follows_failover = false;
  };

  // The only leaders that show are those of a back end, such as the store of a lock service. The
  // nodes in front of it may have had a failover of their own.
  void add_outage_before_leaders(const Outage& outage) {
    if (outage.downtime() <= inactivity_timeout(observer_.leaders().tenures().front())) return;
    const auto overlaps = [&](const Period& each) { return each.overlap(outage) > Duration{}; };
    const auto hits_service = [&](const FaultPeriod& each) {
      return each.node && run_.service.has_node(each.node) && overlaps({each.from, each.until});
    };
    if (!outage.is_first && std::ranges::none_of(failovers_, overlaps) &&
        std::ranges::any_of(observer_.checks().faults().periods(), hits_service))
      unexplained_ = std::max(unexplained_, outage.downtime());
  }

  std::optional<UnderLeader> part_under_leader(const Outage& outage) const {
    UnderLeader part{outage};
    for (const Tenure& each : observer_.leaders().tenures()) {
      if (each.from < outage.to && each.to > outage.from && run_.service.gets_requests(each.node))
        part.leader = &each;
    }
    if (part.leader == nullptr) return std::nullopt;
    if (!part.leader->is_renewal) part.from = std::max(part.from, part.leader->from);
    for (const Failover& each : failovers_) {
      if (each.overlap(outage) < Duration{}) continue;
      part.from = std::max(part.from, each.to);
      part.follows_failover = true;
    }
    return part.length() > Duration{} ? std::optional(part) : std::nullopt;
  }

  Duration inactivity_timeout(const Tenure& leader) const {
    return run_.scenario.groups[leader.group].traits().inactivity_timeout;
  }

  bool has_fault_at_leader(const UnderLeader& part) const {
    return std::ranges::any_of(observer_.checks().faults().periods(), [&](const FaultPeriod& each) {
      return each.node == part.leader->node && part.overlap({each.from, each.until}) > Duration{};
    });
  }

  Duration time_with_hanging_disks(const UnderLeader& part) const {
    Duration of_leader;
    std::vector<Duration> of_members(run_.scenario.groups[part.leader->group].count);
    const NodeId first = observer_.voters()[part.leader->group].members().front();
    for (const FaultPeriod& fault : observer_.checks().faults().periods()) {
      if (fault.name != condition::Stall::name ||
          observer_.group_of(fault.node) != part.leader->group)
        continue;
      const Duration overlap = part.overlap({fault.from, fault.until});
      Duration& of_member = of_members[fault.node.value - first.value];
      of_member = std::max(of_member, overlap);
      if (fault.node == part.leader->node) of_leader = of_member;
    }
    std::ranges::stable_sort(of_members);
    return std::max(of_leader, of_members[of_members.size() / 2]);
  }

  const MeasuredRun& run_;
  const RunObserver& observer_;
  const Detours& detours_;
  std::vector<Failover> failovers_;
  Duration longest_;
  Duration unexplained_;
  Duration untested_;
  bool leads_requests_ = false;  // Some leader is in a group that gets the clients' requests.
  bool is_leaderless_ = false;
  bool is_service_down_ = false;
  bool outlasts_workload_ = false;
};

class FailoverTime final : public RunMetric, public OperationListener {
 public:
  FailoverTime(const RunView& run, const Metric&) : world_(run.world), observer_(run.observer) {
    for (const NodeGroup& group : run.scenario.groups)
      shortest_timeout_ = std::min(shortest_timeout_, group.traits().inactivity_timeout);
  }

  void on_operation(const HistoryLine& line) override {
    if (observer_.elections() == 0) return;
    if (line.invocation) return detours_.add_request(*line.operation, world_, shortest_timeout_);
    for (const OutageOf which : outage_kinds) {
      const Outage* ended = observer_.metrics().just_ended(which);
      if (ended != nullptr && ended->downtime() > shortest_timeout_)
        long_outages_.push_back(*ended);
    }
  }

  MetricValue value(const MeasuredRun& run) const override {
    if (!run.service.has_had_leader()) return no_leader_observed();
    FailoverEvidence evidence = with_ended_outages(run, run.observer, run.world.now());
    for (const OutageOf which : outage_kinds) {
      const std::optional<Outage> last =
          run.observer.metrics().outages(which).ongoing(run.world.now());
      const ServiceAtEnd& end = run.aftermath.of(which);
      if (last)
        end.is_down ? evidence.add_unfinished(*last, true, end.latest_request)
                    : evidence.add_ended(*last);
    }
    return evidence.value(/*harmless=*/{});
  }

  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    if (!run.service.has_had_leader()) return no_leader_observed();
    const auto is_decided = [&] {
      FailoverEvidence evidence(run, copy.observer(), copy.now(), detours_);
      add_final_outages(run, copy, evidence);
      return !evidence.is_under_way() || evidence.longest() > bound.as_duration();
    };
    while (!is_decided() && copy.step_towards(bound.as_duration())) continue;
    FailoverEvidence evidence = with_ended_outages(run, copy.observer(), copy.now());
    add_final_outages(run, copy, evidence);
    return evidence.value(/*harmless=*/bound.as_duration() - 1_ns);
  }

  Report report(const MeasuredRun& run) const override {
    return report_hidden_leaders(run, run.service, failover_time_metric);
  }

 private:
  static constexpr OutageOf outage_kinds[] = {OutageOf::all_requests, OutageOf::writes};

  FailoverEvidence with_ended_outages(const MeasuredRun& run, const RunObserver& observer,
                                      Time now) const {
    FailoverEvidence evidence(run, observer, now, detours_);
    for (const Outage& each : long_outages_) evidence.add_ended(each);
    evidence.add_untested_stalls();
    return evidence;
  }

  static void add_final_outages(const MeasuredRun& run, const Continuation& copy,
                                FailoverEvidence& evidence) {
    for (const OutageOf which : outage_kinds) {
      const FinalOutage last = copy.final_outage(which);
      if (!last.has_ended) {
        evidence.add_unfinished(last.outage, run.aftermath.of(which).is_down, last.latest_request);
      } else if (last.outlasts_workload) {
        evidence.add_outlasting_workload(last.outage);
      } else {
        evidence.add_ended(last.outage);
      }
    }
  }

  const World& world_;
  const RunObserver& observer_;
  Detours detours_;
  Duration shortest_timeout_ = Duration::max();
  std::vector<Outage> long_outages_;
};

const RegisterMetric<FailoverTime> registered_failover_time({.info = failover_time_metric,
                                                             .rank = 50});

}  // namespace
}  // namespace ballast
