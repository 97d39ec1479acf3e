#include "sim/scenario/timeout_notes.h"

#include <algorithm>
#include <set>

#include "sim/base/fixed_math.h"
#include "sim/base/rounded.h"
#include "sim/base/sentence.h"
#include "sim/load/dialect.h"
#include "sim/scenario/network.h"
#include "sim/scenario/peer_views.h"

namespace ballast {
namespace {

// A group waits for its members. One that looks up other groups may wait for any server.
std::vector<NodeId> awaited_servers(const NodeGroup& group, const Peers& peers) {
  if (group.forwards() || !group.connects()) return peers.members();
  std::vector<NodeId> all;
  for (const PeerGroup& each : peers.groups) all.append_range(each.nodes);
  return all;
}

// Calls `visit` for pairs of different nodes. The smaller set is sampled evenly, so that reading a
// scenario does not take quadratic time.
template <class Visit>
void for_each_pair(const std::vector<NodeId>& senders, const std::vector<NodeId>& receivers,
                   Visit visit) {
  constexpr std::size_t max_samples = 16;
  const bool samples_senders = senders.size() <= receivers.size();
  const std::vector<NodeId>& sampled = samples_senders ? senders : receivers;
  const std::size_t samples = std::min(sampled.size(), max_samples);
  for (const NodeId other : samples_senders ? receivers : senders) {
    for (std::size_t i = 0; i < samples; ++i) {
      const NodeId node = sampled[i * sampled.size() / samples];
      if (node != other) samples_senders ? visit(node, other) : visit(other, node);
    }
  }
}

// Measures delays with every latency and flush at one percentile.
class DelayMeter {
 public:
  DelayMeter(const Scenario& scenario, std::uint64_t percent)
      : scenario_(scenario), percent_(percent) {}

  // Returns the range of the round trips from the group to the servers that it awaits, or zeros if
  // it reaches none. If the algorithm has a disk, each side flushes once.
  DurationRange round_trips(const NodeGroup& group, const Peers& peers) {
    const Duration flushes = flush_of(group) * 2;
    DurationRange range{Duration::max(), {}};
    for_each_pair(peers.own().nodes, awaited_servers(group, peers), [&](NodeId from, NodeId to) {
      const std::optional<Duration> there = between(from, to);
      const std::optional<Duration> back = between(to, from);
      if (!there || !back) return;
      const Duration trip = *there + *back + flushes;
      range = {std::min(range.min, trip), std::max(range.max, trip)};
    });
    return {std::min(range.min, range.max), range.max};
  }

  // Returns the slowest delay between two stops of a path. A message within a group follows a
  // flush.
  Duration hop(const std::vector<NodeId>& senders, const std::vector<NodeId>& receivers,
               const Peers& peers) {
    std::optional<Duration> slowest;
    for_each_pair(senders, receivers,
                  [&](NodeId from, NodeId to) { slowest = std::max(slowest, between(from, to)); });
    if (!slowest || senders != receivers) return slowest.value_or(Duration{});
    for (std::size_t g = 0; g < peers.groups.size(); ++g) {
      if (peers.groups[g].nodes == senders && peers.groups[g].algorithm->writes)
        return *slowest + flush_of(scenario_.groups[g]);
    }
    return *slowest;
  }

  // Returns the two ends of the slowest link of a path, among the hops that also have a faster
  // link. The result is empty if the choice of nodes makes no difference.
  std::vector<NodeId> slowest_avoidable_link(const MessagePath& path) {
    std::pair<Duration, std::vector<NodeId>> of_path;
    for (std::size_t i = 1; i < path.size(); ++i) {
      Duration fastest = Duration::max();
      std::pair<Duration, std::vector<NodeId>> slowest;
      for_each_pair(path[i - 1], path[i], [&](NodeId from, NodeId to) {
        const std::optional<Duration> delay = between(from, to);
        if (!delay) return;
        fastest = std::min(fastest, *delay);
        if (*delay > slowest.first) slowest = {*delay, {std::min(from, to), std::max(from, to)}};
      });
      if (slowest.first > std::max(fastest, of_path.first)) of_path = slowest;
    }
    return of_path.second;
  }

 private:
  Duration flush_of(const NodeGroup& group) const {
    return group.algorithm->writes ? capped_percentile(scenario_.disk_of(group).flush, percent_)
                                   : Duration{};
  }
  std::optional<Duration> between(NodeId from, NodeId to) {
    if (!paths_) paths_.emplace(scenario_, percent_);
    return paths_->between(from, to);
  }

  const Scenario& scenario_;
  std::uint64_t percent_;
  std::optional<PathLatencies> paths_;  // It is built when a timeout first needs it.
};

// Compares timeouts with the scenario's delays, and gives each setting at most one note.
class TimeoutJudge {
 public:
  TimeoutJudge(const Scenario& scenario, const Notes& notes) : scenario_(scenario), notes_(notes) {}

  // A variant gets notes only on the timeouts that it changes.
  void judge_group(const NodeGroup& group, const Peers& peers) {
    const auto timeouts_of = [&](const std::any& given) {
      const std::any config = group.algorithm->connected(given, peers);
      return group.algorithm->options(config).timeouts(peers);
    };
    const std::vector<TimeoutOption> common = timeouts_of(group.config);
    for (const TimeoutOption& each : common)
      judge("nodes." + group.name + ".config.", each, group, peers);
    for (std::size_t i = 0; i < group.variants.size(); ++i) {
      for (const TimeoutOption& each : timeouts_of(group.variants[i].config)) {
        const bool is_inherited = std::ranges::any_of(common, [&](const TimeoutOption& other) {
          return other.option == each.option && other.shortest_wait == each.shortest_wait &&
                 other.sent_after == each.sent_after;
        });
        if (!is_inherited)
          judge(formatted("nodes.{}.variants.{}.config.", group.name, i), each, group, peers);
      }
    }
  }

  // The scenario's failure detector forms one group of all servers, which has no disks.
  void judge_detector() {
    NodeGroup group;
    group.algorithm = scenario_.detector.algorithm;
    group.config = scenario_.detector.config;
    Peers peers;
    peers.groups.push_back({{}, servers_.nodes(), group.algorithm, &group.config});
    peers.groups.back().is_member = true;
    for (const TimeoutOption& each : group.algorithm->options(group.config).timeouts(peers))
      judge(formatted("failure_detector.{}.", group.algorithm->name), each, group, peers);
  }

  // `peers` are those of the workload's target.
  void judge_clients(const Peers& peers) {
    if (scenario_.client_count() == 0) return;
    const Workload& workload = *scenario_.workload;
    const NodeSet clients = NodeSet::first(scenario_.node_count()) - servers_;
    MessagePath path = request_path(clients.nodes(), peers.own().nodes, peers);
    Duration client_delays;
    if (const ClientDialect* dialect = scenario_.dialect(); dialect && dialect->client_latency()) {
      client_delays = *dialect->client_latency() * 2;
      path.front().clear();
      path.back().clear();
    }
    const Duration needed = along(path, peers) + client_delays;
    note("workload.timeout", workload.timeout, needed, path);
    const bool has_only_jobs =
        !workload.script && workload.operations.work == workload.operations.total();
    if (!workload.has_retries_off() && (!has_only_jobs || workload.attempts > 1))
      note("workload.retry_after", *workload.retry_after, needed, path);
  }

 private:
  void judge(const std::string& prefix, const TimeoutOption& timeout, const NodeGroup& group,
             const Peers& peers) {
    const std::string setting = prefix + std::string(timeout.option);
    if (!timeout.path.empty()) {
      const Duration needed = along(timeout.path, peers, timeout.awaits_stragglers);
      return note(setting, timeout.shortest_wait, timeout.sent_after + needed, timeout.path);
    }
    Duration trip = slow_.round_trips(group, peers).max;
    if (timeout.awaits_stragglers) trip = trip - fast_.round_trips(group, peers).min;
    const Duration sending = value_broadcast_time(scenario_, group);
    const std::string cause =
        sending > Duration{}
            ? formatted("; sending one value to all peers takes {}", rounded(sending))
            : "";
    note(setting, timeout.shortest_wait, timeout.sent_after + trip * timeout.round_trips + sending,
         MessagePath{peers.own().nodes, awaited_servers(group, peers)}, cause);
  }

  // Estimates the 99th percentile of a path's delay, or its excess over that of a fast message. The
  // hops are seldom all slow at once, so their excesses over the median add as a root sum of
  // squares.
  Duration along(const MessagePath& path, const Peers& peers, bool is_jitter = false) {
    Duration total;
    Wide squares = 0;
    for (std::size_t i = 1; i < path.size(); ++i) {
      const auto hop = [&](DelayMeter& meter) { return meter.hop(path[i - 1], path[i], peers); };
      const Duration median = hop(median_);
      const WideSigned excess = (hop(slow_) - median).ns;
      squares += static_cast<Wide>(excess * excess);
      total += is_jitter ? median - hop(fast_) : median;
    }
    return total + Duration{static_cast<std::int64_t>(fixed::square_root(squares))};
  }

  // A quorum may do without a far node, so the note names the link that its figure assumes.
  void note(const std::string& setting, Duration timeout, Duration needed, const MessagePath& path,
            std::string_view cause = {}) {
    if (needed < timeout || !noted_.insert(setting).second) return;
    const NodeNames names = scenario_.node_names();
    const std::vector<NodeId> link = slow_.slowest_avoidable_link(path);
    const std::string assumption =
        link.empty() ? ""
                     : Sentence("; this assumes the slowest link, between {}", link).brief(names);
    Note note = setting_note("short_timeout", setting,
                             formatted("may decide the results: a node gives up after {}, but "
                                       "may have to wait {} without any fault{}{}",
                                       rounded(timeout), rounded(needed), assumption, cause));
    note.with("timeout_ns", timeout).with("needed_ns", needed);
    if (!link.empty()) note.with("slowest_link", std::vector{names.id(link[0]), names.id(link[1])});
    notes_.adopt(note);
  }

  const Scenario& scenario_;
  const Notes& notes_;
  const NodeSet servers_ = NodeSet::first(scenario_.server_count());
  DelayMeter slow_{scenario_, 99};
  DelayMeter median_{scenario_, 50};
  DelayMeter fast_{scenario_, 1};
  std::set<std::string> noted_;
};

}  // namespace

Duration value_sending_time(const Scenario& scenario, const NodeGroup& group) {
  const std::optional<ByteRate>& bandwidth = scenario.nic_of(group).bandwidth;
  if (!bandwidth || !scenario.workload || scenario.workload->value_size == 0 ||
      !scenario.gets_workload(group))
    return {};
  return bandwidth->time_of(scenario.workload->value_size);
}

Duration value_broadcast_time(const Scenario& scenario, const NodeGroup& group) {
  if (!group.traits().replicates_log) return {};
  const Duration one = value_sending_time(scenario, group);
  return std::min(one, max_estimated_wait / group.count) * (group.count - 1);
}

void note_short_timeouts(const Scenario& scenario, const Notes& notes) {
  PeerViews views(scenario);
  TimeoutJudge judge(scenario, notes);
  for (const NodeGroup& group : scenario.groups) judge.judge_group(group, views.of(group));
  if (scenario.detector.algorithm != nullptr) judge.judge_detector();
  if (scenario.workload) judge.judge_clients(views.of(scenario.workload_target()));
}

}  // namespace ballast
