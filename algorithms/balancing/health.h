// A balancer's opinion of each endpoint's health, from probes and from the outcome of requests.
//
// Every endpoint is probed once in each probe interval. One that misses `probe_failures` probes in
// a row is down until it answers `probe_successes`. All endpoints start as up. If the scenario has
// a "failure_detector", its verdict replaces the count of missed probes.
// Under the schedule after_each, the first probe alone can mark an endpoint down, as in HAProxy.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/balancing/config.h"
#include "sim/protocol/step.h"

namespace ballast {

class Balancer;

namespace balancing {

// Returns what is left of a timeout that starts when the handshake of `connection` ends.
// `handshake_start` is the start of the handshake. Until the handshake ends, the whole timeout is
// left.
Duration time_left_after_handshake(Duration timeout, ConnectionId connection, Time handshake_start,
                                   Step<Balancer>& step);

// Owns the balancer's timers `check`, `skip` and `sweep`. An endpoint is its index in start().
class Health {
 public:
  explicit Health(std::shared_ptr<const BalancerConfig> config) : config_(std::move(config)) {}
  void start(const std::vector<NodeId>& nodes, Step<Balancer>& step);

  bool is_down(std::size_t endpoint) const { return records_[endpoint].down; }
  bool is_draining(std::size_t endpoint) const { return records_[endpoint].draining; }
  bool is_ejected(std::uint32_t endpoint) const { return outlier_ && outlier_->ejected(endpoint); }
  bool may_eject() const { return outlier_ && outlier_->may_eject(); }
  // Returns whether the endpoint is neither down, draining, skipped nor ejected.
  bool is_healthy(std::size_t endpoint) const;
  // Returns whether is_healthy() may have changed for some endpoint since the last call.
  bool take_changed_flag() { return std::exchange(has_changed_, false); }
  // Returns whether an endpoint was marked down since the last call.
  bool take_marked_down_flag() { return std::exchange(has_marked_down_, false); }

  // --- Probes ---
  // Under the schedule `rounds`, marks down the endpoints that have missed too many probes. The
  // caller then sends the probes of round().
  void end_round(Step<Balancer>& step);
  std::uint64_t round() const { return round_; }
  // Under the schedule `after_each`, sets a timer for each endpoint, which calls
  // send_or_expire_probe().
  void schedule_first_probes(Step<Balancer>& step);
  void send_or_expire_probe(std::uint32_t endpoint, Step<Balancer>& step);
  void connection_failed(std::uint32_t endpoint, ConnectionId connection, Step<Balancer>& step);
  void probe_failed(std::uint32_t endpoint, std::uint64_t round, Step<Balancer>& step);
  void probe_answered(std::uint32_t endpoint, std::uint64_t round, bool draining,
                      Step<Balancer>& step);

  // --- Requests ---
  // Counts an attempt for the option observe, which must be set. `failure` is empty for a success.
  void count_for_observe(std::uint32_t endpoint, std::optional<RetryOn> failure,
                         Step<Balancer>& step);
  // These three implement max_fails. The balancer calls them when it has picked the endpoint, when
  // an attempt ends, and when the timer `skip` fires.
  void begin_trial_if_due(std::uint32_t endpoint, Step<Balancer>& step);
  void count_for_max_fails(std::uint32_t endpoint, bool failed, Step<Balancer>& step);
  void update_skipped(std::uint32_t endpoint, Step<Balancer>& step);
  // Passes the outcome of an attempt to the outlier detector, if there is one.
  void count_for_outliers(std::uint32_t endpoint, bool succeeded, Time now) {
    if (outlier_) has_changed_ |= outlier_->record_outcome(endpoint, succeeded, now);
  }
  void sweep_outliers(Step<Balancer>& step);

  // These counters serve the metrics. Missed probes count only while the endpoint is not down.
  std::uint64_t missed_probes(std::size_t endpoint) const {
    return records_[endpoint].missed_probes;
  }
  std::uint64_t times_marked_down(std::size_t endpoint) const {
    return records_[endpoint].times_marked_down;
  }

 private:
  struct EndpointRecord {
    NodeId node;
    // An endpoint is down if it has missed its probes, and draining if it has asked for
    // no new requests.
    bool down = false;
    bool draining = false;
    std::uint64_t last_answered_round = 0;
    std::uint64_t marked_down_round = 0;
    // Counts the probes in a row that contradict `down`: failures while the endpoint is up, and
    // successes while it is down. The schedule `rounds` counts only the successes here.
    std::uint64_t contrary_probes = 0;
    // Under after_each, each probe has a round of its own. This is 0 while no probe is under way.
    std::uint64_t awaited_round = 0;
    Time probe_sent_at;
    ConnectionId connection;
    Time next_probe_at;
    // Counts failed requests for the option observe. Under the schedule `rounds`, it counts the
    // probes that were answered with an error instead.
    std::uint32_t consecutive_errors = 0;
    // After max_fails failures, the endpoint is skipped for fail_timeout. The next request is a
    // trial, which starts another fail_timeout. If it succeeds, `fails` returns to 0 and the
    // endpoint is back. nginx calls the two times `accessed` and `checked`.
    bool skipped = false;
    std::uint32_t fails = 0;
    Time last_failure;
    Time last_failure_or_trial;
    std::uint64_t missed_probes = 0;
    std::uint64_t times_marked_down = 0;
  };

  void end_probe(std::uint32_t endpoint, bool passed, Step<Balancer>& step,
                 Duration noticed_after = {});
  void count_probe(EndpointRecord& record, bool passed, Step<Balancer>& step);
  void schedule_probe(std::uint32_t endpoint, Duration wait, Step<Balancer>& step);
  void toggle_down(EndpointRecord& record, Step<Balancer>& step);
  Time fail_timeout_clock(Time now) const;

  std::shared_ptr<const BalancerConfig> config_;
  std::vector<EndpointRecord> records_;
  std::optional<OutlierDetector> outlier_;
  std::uint64_t round_ = 0;
  bool has_changed_ = false;
  bool has_marked_down_ = false;
};

}  // namespace balancing
}  // namespace ballast
