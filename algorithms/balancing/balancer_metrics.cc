// The metrics of a balancer, for a monitor.
#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast {

// An endpoint counts as up if it could serve, even if it is a backup that is not in use.
std::vector<NodeMetric> Balancer::metrics(std::span<const NodeId>) const {
  static constexpr auto results = enumerators(balancing::RetryOn{});
  std::vector<NodeMetric> all;
  std::uint64_t up = 0, backups_up = 0;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const Member& member = members_[i];
    const AttemptCounts& counts = member.counts;
    const auto add = [&](std::string_view metric, std::uint64_t value,
                         std::string_view result = {}) {
      all.push_back({metric, value, member.node, result});
    };
    const bool is_up = is_available(i);
    up += is_up;
    backups_up += is_up && i + config_.backups >= members_.size();
    add("endpoint_up", is_up);
    add("endpoint_active_requests",
        member.up ? candidates_[member.candidate_index].active : member.load_while_down);
    add("endpoint_probe_failures_total", health_.missed_probes(i));
    add("endpoint_marked_down_total", health_.times_marked_down(i));
    add("endpoint_attempts_total", counts.successes, "ok");
    for (std::size_t k = 0; k < counts.failed_attempts.size(); ++k) {
      const std::uint64_t failed = counts.failed_attempts[k], retried = counts.retried_attempts[k];
      add("endpoint_attempts_total", failed, results[k]);
      add("endpoint_retries_total", retried, results[k]);
      add("endpoint_failures_total", failed - std::min(retried, failed), results[k]);
    }
  }
  all.insert(
      all.end(),
      {{"endpoints_up", up}, {"backups_up", backups_up}, {"queued_requests", queued_requests_}});
  return all;
}

}  // namespace ballast
