#include "sim/scenario/timeout_notes.h"

#include <algorithm>
#include <utility>

#include "sim/base/rounded.h"
#include "sim/base/sentence.h"
#include "sim/scenario/network.h"
#include "sim/scenario/peer_views.h"

namespace ballast {
namespace {

// A group waits for its members. One that looks up other groups may wait for any server.
std::vector<NodeId> awaited_servers(const NodeGroup& group, const Peers& peers) {
  if (group.forwards() || !group.algorithm->connects) return peers.members();
  std::vector<NodeId> all;
  for (const PeerGroup& each : peers.groups)
    all.insert(all.end(), each.nodes.begin(), each.nodes.end());
  return all;
}

// Measures round trips with every latency and flush at one percentile.
class RoundTripMeter {
 public:
  RoundTripMeter(const Scenario& scenario, std::uint64_t percent)
      : scenario_(scenario), percent_(percent) {}

  // Returns the range of the round trips from the group to the servers that it awaits, or zeros if
  // it reaches none. If the algorithm has a disk, each side flushes once.
  DurationRange measure(const NodeGroup& group, const Peers& peers) {
    // A larger group is sampled evenly, so that reading a scenario does not take quadratic time.
    constexpr std::size_t max_senders = 16;
    if (!paths_) paths_.emplace(scenario_, percent_);
    const Duration flush = group.algorithm->writes
                               ? capped_percentile(scenario_.disk_of(group).flush, percent_)
                               : Duration{};
    const std::vector<NodeId>& own = peers.own().nodes;
    const std::size_t senders = std::min(own.size(), max_senders);
    DurationRange range{Duration::max(), {}};
    for (const NodeId to : awaited_servers(group, peers)) {
      for (std::size_t i = 0; i < senders; ++i) {
        const NodeId from = own[i * own.size() / senders];
        if (from == to) continue;
        const std::optional<Duration> there = paths_->between(from, to);
        const std::optional<Duration> back = paths_->between(to, from);
        if (!there || !back) continue;
        const Duration trip = *there + *back + flush * 2;
        range = {std::min(range.min, trip), std::max(range.max, trip)};
      }
    }
    return {std::min(range.min, range.max), range.max};
  }

 private:
  const Scenario& scenario_;
  std::uint64_t percent_;
  std::optional<PathLatencies> paths_;  // It is built when a group first needs it.
};

// Returns how long a member of a replicated log needs to send one value to all the others. Its
// heartbeats wait that long, because a value is never split.
Duration sending_time(const Scenario& scenario, const NodeGroup& group, const Peers& peers) {
  const std::optional<ByteRate>& bandwidth = scenario.nic_of(group).bandwidth;
  if (!bandwidth || !scenario.workload || !peers.own().gets_workload ||
      !peers.own().traits().replicates_log)
    return {};
  const std::uint64_t bytes = scenario.workload->value_size * (peers.own().nodes.size() - 1);
  return bytes == 0 ? Duration{} : bandwidth->time_of(bytes);
}

// Returns the timeouts by their paths within the group. A variant adds those that it changes.
std::vector<std::pair<std::string, TimeoutOption>> timeouts_of(const NodeGroup& group,
                                                               const Peers& peers) {
  std::vector<std::pair<std::string, TimeoutOption>> found;
  const auto add = [&](const std::string& path, const std::any& config) {
    for (const TimeoutOption& timeout : group.algorithm->options(config).timeouts(peers)) {
      const bool is_known = std::ranges::any_of(found, [&](const auto& each) {
        return each.second.option == timeout.option &&
               each.second.shortest_wait == timeout.shortest_wait;
      });
      if (!is_known) found.emplace_back(path + std::string(timeout.option), timeout);
    }
  };
  add("config.", group.config);
  for (std::size_t i = 0; i < group.variants.size(); ++i)
    add(formatted("variants.{}.config.", i), group.variants[i].config);
  return found;
}

}  // namespace

void note_short_timeouts(const Scenario& scenario, const Notes& notes) {
  PeerViews views(scenario);
  RoundTripMeter slow(scenario, 99), fast(scenario, 1);
  for (const NodeGroup& group : scenario.groups) {
    const Peers& peers = views.of(group);
    const auto timeouts = timeouts_of(group, peers);
    if (timeouts.empty()) continue;
    const Duration slowest = slow.measure(group, peers).max;
    const Duration sending = sending_time(scenario, group, peers);
    for (const auto& [path, timeout] : timeouts) {
      const Duration head_start =
          timeout.awaits_stragglers ? fast.measure(group, peers).min : Duration{};
      const Duration needed = (slowest - head_start) * timeout.round_trips + sending;
      if (needed < timeout.shortest_wait) continue;
      const std::string cause =
          sending > Duration{}
              ? formatted("; sending one value to all peers takes {}", rounded(sending))
              : "";
      notes.adopt(setting_note("short_timeout", "nodes." + group.name + "." + path,
                               formatted("may decide the results: a node gives up after {}, but "
                                         "may have to wait {} without any fault{}",
                                         rounded(timeout.shortest_wait), rounded(needed), cause))
                      .with("timeout_ns", timeout.shortest_wait)
                      .with("needed_ns", needed));
    }
  }
}

}  // namespace ballast
