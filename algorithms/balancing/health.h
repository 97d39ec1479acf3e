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

// For a timeout that counts from the end of a connection's handshake: the time that is left.
Duration time_left(Duration timeout, ConnectionId connection, Time begun, Step<Balancer>& step);

// Owns the balancer's timers `check`, `skip` and `sweep`. An endpoint is its index in start().
class Health {
 public:
  explicit Health(std::shared_ptr<const BalancerConfig> config) : config_(std::move(config)) {}
  void start(const std::vector<NodeId>& nodes, Step<Balancer>& step);

  bool is_down(std::size_t endpoint) const { return all_[endpoint].down; }
  bool is_ejected(std::uint32_t endpoint) const { return outlier_ && outlier_->ejected(endpoint); }
  bool may_eject() const { return outlier_ && outlier_->may_eject(); }
  // Neither down, draining, skipped nor ejected.
  bool is_healthy(std::size_t endpoint) const;
  // Whether that may have changed for some endpoint, since the last call.
  bool take_change() { return std::exchange(has_changed_, false); }
  // Whether an endpoint was marked down, since the last call.
  bool take_marked_down() { return std::exchange(has_marked_down_, false); }

  // --- Probes ---
  // The schedule `rounds`: judges the last round. The caller then sends the probes of round().
  void end_round(Step<Balancer>& step);
  std::uint64_t round() const { return round_; }
  // The schedule `after_each`.
  void begin_checks(Step<Balancer>& step);
  void check(std::uint32_t endpoint, Step<Balancer>& step);
  void connection_failed(std::uint32_t endpoint, ConnectionId connection, Step<Balancer>& step);
  void probe_failed(std::uint32_t endpoint, std::uint64_t round, Step<Balancer>& step);
  void answered(std::uint32_t endpoint, std::uint64_t round, bool draining, Step<Balancer>& step);

  // --- Requests ---
  // For the option observe. Nothing stands for a success.
  void observe(std::uint32_t endpoint, std::optional<RetryOn> failure, Step<Balancer>& step);
  // For max_fails.
  void note_trial(std::uint32_t endpoint, Step<Balancer>& step);
  void count_outcome(std::uint32_t endpoint, bool failed, Step<Balancer>& step);
  void update_skipped(std::uint32_t endpoint, Step<Balancer>& step);
  // For outlier detection.
  void sample(std::uint32_t endpoint, bool good, Time now) {
    if (outlier_) has_changed_ |= outlier_->ended(endpoint, good, now);
  }
  void sweep(Step<Balancer>& step);

  // For metrics. Probes count only while the endpoint is not down.
  std::uint64_t missed_probes(std::size_t endpoint) const { return all_[endpoint].missed_probes; }
  std::uint64_t times_down(std::size_t endpoint) const { return all_[endpoint].times_down; }

 private:
  struct Record {
    NodeId node;
    bool down = false;           // has missed its probes
    bool draining = false;       // has asked for no new requests
    std::uint64_t answered = 0;  // the last round of probes that it has answered
    std::uint64_t ejected = 0;   // the round in which it was last marked down
    std::uint64_t streak = 0;    // probes in a row that speak for a change of `down`
    std::uint64_t awaited = 0;   // after_each: the number of the probe under way
    Time probed;                 // when that probe was sent
    ConnectionId connection;
    Time next_probe;
    std::uint32_t errors = 0;  // observed, in a row
    // For max_fails, with the names of nginx:
    bool skipped = false;
    std::uint32_t fails = 0;
    Time accessed;  // the last failure
    Time checked;   // the last failure, or the last trial
    std::uint64_t missed_probes = 0;
    std::uint64_t times_down = 0;
  };

  void end_check(std::uint32_t endpoint, bool passed, Step<Balancer>& step, Duration ago = {});
  void count_check(Record& record, bool passed, Step<Balancer>& step);
  void plan_check(std::uint32_t endpoint, Duration wait, Step<Balancer>& step);
  void flip(Record& record, Step<Balancer>& step);
  Time fail_clock(Time now) const;

  std::shared_ptr<const BalancerConfig> config_;
  std::vector<Record> all_;
  std::optional<OutlierDetector> outlier_;
  std::uint64_t round_ = 0;
  bool has_changed_ = false;
  bool has_marked_down_ = false;
};

}  // namespace balancing
}  // namespace ballast
