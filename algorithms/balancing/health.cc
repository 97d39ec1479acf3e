#include "algorithms/balancing/health.h"

#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {

Duration time_left_after_handshake(Duration timeout, ConnectionId connection, Time handshake_start,
                                   Step<Balancer>& step) {
  const std::optional<Duration> handshake = step.connect_time(connection);
  return handshake ? timeout - (step.monotonic() - handshake_start - *handshake) : timeout;
}

void Health::start(const std::vector<NodeId>& nodes, Step<Balancer>& step) {
  for (const NodeId node : nodes) records_.emplace_back().node = node;
  if (!config_->outlier) return;
  outlier_.emplace(*config_->outlier, records_.size());
  step.set_timer(BalancerTimer::sweep, config_->outlier->interval);
}

bool Health::is_healthy(std::size_t endpoint) const {
  const EndpointRecord& record = records_[endpoint];
  return !record.down && !record.draining && !record.skipped &&
         !is_ejected(static_cast<std::uint32_t>(endpoint));
}

void Health::sweep_outliers(Step<Balancer>& step) {
  has_changed_ |= outlier_->sweep(step.monotonic());
  step.set_timer(BalancerTimer::sweep, config_->outlier->interval);
}

// --- Probes --------------------------------------------------------------------------------------

void Health::end_round(Step<Balancer>& step) {
  const std::uint64_t last_sent_round = round_;
  ++round_;
  for (EndpointRecord& record : records_) {
    const bool has_failed =
        step.has_detector()
            ? step.suspects(record.node) || record.consecutive_errors >= config_->probe_failures
            : last_sent_round - record.last_answered_round >= config_->probe_failures;
    record.missed_probes += record.last_answered_round < last_sent_round && !record.down;
    const std::uint64_t missed = last_sent_round - record.last_answered_round;
    if (missed > 0 && missed % config_->probe_failures == 0) step.reconnect(record.node);
    if (!record.down && has_failed) toggle_down(record, step);
  }
}

void Health::probe_answered(std::uint32_t endpoint, std::uint64_t round, bool draining,
                            Step<Balancer>& step) {
  // A round from the future belongs to a probe that was sent before this balancer crashed.
  if (round > round_) return;
  EndpointRecord& record = records_[endpoint];
  if (!config_->probes_in_rounds()) {
    if (round == 0 || round != record.awaited_round) return;
    has_changed_ |= std::exchange(record.draining, draining) != draining;
    return end_probe(endpoint, /*passed=*/true, step);
  }
  record.consecutive_errors = 0;
  // A late answer to an old probe does not show that the endpoint is back.
  const bool shows_recovery =
      record.down && round >= record.marked_down_round && !step.suspects(record.node);
  if (shows_recovery && round > record.last_answered_round) {
    record.contrary_probes =
        round == record.last_answered_round + 1 ? record.contrary_probes + 1 : 1;
  }
  record.last_answered_round = std::max(record.last_answered_round, round);
  const bool is_up_again = shows_recovery && std::max<std::uint64_t>(record.contrary_probes, 1) >=
                                                 config_->probe_successes;
  if (is_up_again) toggle_down(record, step);
  has_changed_ |= std::exchange(record.draining, draining) != draining;
}

// HAProxy spreads the first probes over the interval, or over the fast one.
void Health::schedule_first_probes(Step<Balancer>& step) {
  const Duration interval = config_->probe_interval;
  Duration first_probe_delay;
  if (config_->probe_phase == ProbePhase::random)
    first_probe_delay.ns =
        static_cast<std::int64_t>(step.choose(static_cast<std::uint64_t>(interval.ns)));
  const Duration spread =
      config_->probe_failures > 1 ? config_->probe_fast_interval.value_or(interval) : interval;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    // As in HAProxy, an endpoint starts one failed probe away from being marked down.
    records_[i].contrary_probes = config_->probe_failures - 1;
    schedule_probe(static_cast<std::uint32_t>(i), first_probe_delay, step);
    first_probe_delay.ns = (first_probe_delay.ns + spread.ns / std::ssize(records_)) % interval.ns;
  }
}

// Begins the probe of one endpoint, or ends the one that is overdue.
void Health::send_or_expire_probe(std::uint32_t endpoint, Step<Balancer>& step) {
  EndpointRecord& record = records_[endpoint];
  const Duration timeout = config_->probe_timeout.value_or(config_->probe_interval);
  if (record.awaited_round != 0) {
    // A frozen process sends no reply, but its machine completes the handshake. That passes a
    // connect probe, although the balancer only notices it now, at the timeout.
    if (config_->probe_type == ProbeType::connect && record.connection) {
      if (const std::optional<Duration> handshake = step.connect_time(record.connection))
        return end_probe(endpoint, /*passed=*/true, step,
                         step.monotonic() - record.probe_sent_at - *handshake);
    }
    const Duration left =
        config_->probe_connect_timeout
            ? time_left_after_handshake(timeout, record.connection, record.probe_sent_at, step)
            : Duration{};
    if (left > Duration{}) return step.set_timer({BalancerTimer::check, endpoint + 1}, left);
    return end_probe(endpoint, /*passed=*/false, step);
  }
  record.awaited_round = ++round_;
  record.probe_sent_at = step.monotonic();
  record.connection =
      step.connect(record.node, config_->probe_connect_timeout.value_or(Duration{}));
  step.send(record.node, make_probe(round_, config_->probe_type), record.connection);
  step.set_timer({BalancerTimer::check, endpoint + 1}, timeout);
}

// Counts the result of a probe and schedules the next one. If the result is noticed late, the wait
// is shorter by `noticed_after`.
void Health::end_probe(std::uint32_t endpoint, bool passed, Step<Balancer>& step,
                       Duration noticed_after) {
  EndpointRecord& record = records_[endpoint];
  record.awaited_round = 0;
  step.close(record.connection);
  count_probe(record, passed, step);
  const std::optional<Duration> special_interval = record.contrary_probes > 0
                                                       ? config_->probe_fast_interval
                                                   : record.down ? config_->probe_down_interval
                                                                 : std::nullopt;
  schedule_probe(
      endpoint,
      std::max(special_interval.value_or(config_->probe_interval) - noticed_after, Duration{}),
      step);
}

void Health::schedule_probe(std::uint32_t endpoint, Duration wait, Step<Balancer>& step) {
  records_[endpoint].next_probe_at = saturating_add(step.monotonic(), wait);
  step.set_timer({BalancerTimer::check, endpoint + 1}, wait);
}

void Health::count_probe(EndpointRecord& record, bool passed, Step<Balancer>& step) {
  if (passed) record.consecutive_errors = 0;
  record.missed_probes += !passed && !record.down;
  record.contrary_probes = passed == record.down ? record.contrary_probes + 1 : 0;
  if (record.contrary_probes >= (record.down ? config_->probe_successes : config_->probe_failures))
    toggle_down(record, step);
}

// Handles a probe that was answered with an error. Under the schedule `rounds`, it counts as
// missed. Enough errors mark the endpoint down even if a failure detector considers it alive.
void Health::probe_failed(std::uint32_t endpoint, std::uint64_t round, Step<Balancer>& step) {
  records_[endpoint].consecutive_errors += config_->probes_in_rounds();
  if (round != 0 && round == records_[endpoint].awaited_round)
    end_probe(endpoint, /*passed=*/false, step);
}

// This follows HAProxy's health_adjust().
void Health::count_for_observe(std::uint32_t endpoint, std::optional<RetryOn> failure,
                               Step<Balancer>& step) {
  const ObserveOptions& options = *config_->observe;
  EndpointRecord& record = records_[endpoint];
  const bool is_error =
      failure && (options.layer == ObservedLayer::layer7 || !may_have_reached_endpoint(*failure));
  record.consecutive_errors = is_error ? record.consecutive_errors + 1 : 0;
  if (record.consecutive_errors < options.error_limit) return;
  record.consecutive_errors = 0;
  // count_probe() below adds one failure. After it, mark_down has reached probe_failures, and
  // sudden_death is one short of that.
  const std::uint64_t failures_left = options.on_error == OnError::mark_down ? 1 : 2;
  if (!record.down && options.on_error >= OnError::sudden_death)
    record.contrary_probes =
        std::max(record.contrary_probes + failures_left, config_->probe_failures) - failures_left;
  if (options.on_error != OnError::fast_interval) count_probe(record, /*passed=*/false, step);
  const std::optional<Duration> fast_interval = config_->probe_fast_interval;
  if (fast_interval && record.awaited_round == 0 &&
      *fast_interval < record.next_probe_at - step.monotonic())
    schedule_probe(endpoint, *fast_interval, step);
}

void Health::connection_failed(std::uint32_t endpoint, ConnectionId connection,
                               Step<Balancer>& step) {
  if (records_[endpoint].awaited_round != 0 && records_[endpoint].connection == connection)
    end_probe(endpoint, /*passed=*/false, step);
}

// Marks the endpoint down, or up again.
void Health::toggle_down(EndpointRecord& record, Step<Balancer>& step) {
  record.down = !record.down;
  record.contrary_probes = 0;
  has_changed_ = true;
  step.reach(record.down ? BalancerGoal::endpoint_ejected : BalancerGoal::endpoint_returned);
  if (!record.down) return;
  has_marked_down_ = true;
  ++record.times_marked_down;
  record.marked_down_round = round_;
}

// --- Passive marking, after ngx_http_upstream_round_robin.c --------------------------------------

// nginx's clock for fail_timeout counts whole seconds. A fail_timeout with a fraction of a second
// uses the exact time.
Time Health::fail_timeout_clock(Time now) const {
  const bool is_whole = config_->fail_timeout.ns % second_ns == 0;
  return is_whole ? Time{now.ns - now.ns % second_ns} : now;
}

// A success resets the count of failures only if a trial has begun since the last failure.
void Health::count_for_max_fails(std::uint32_t endpoint, bool failed, Step<Balancer>& step) {
  EndpointRecord& record = records_[endpoint];
  if (failed) {
    ++record.fails;
    record.last_failure = record.last_failure_or_trial = fail_timeout_clock(step.monotonic());
  } else if (record.fails > 0 && record.last_failure < record.last_failure_or_trial) {
    record.fails = 0;
  } else {
    return;
  }
  update_skipped(endpoint, step);
}

void Health::begin_trial_if_due(std::uint32_t endpoint, Step<Balancer>& step) {
  EndpointRecord& record = records_[endpoint];
  if (fail_timeout_clock(step.monotonic()) - record.last_failure_or_trial <= config_->fail_timeout)
    return;
  record.last_failure_or_trial = fail_timeout_clock(step.monotonic());
  update_skipped(endpoint, step);
}

void Health::update_skipped(std::uint32_t endpoint, Step<Balancer>& step) {
  EndpointRecord& record = records_[endpoint];
  const bool skipped =
      record.fails >= config_->max_fails &&
      fail_timeout_clock(step.monotonic()) - record.last_failure_or_trial <= config_->fail_timeout;
  if (skipped) {
    const Duration tick{config_->fail_timeout.ns % second_ns == 0 ? second_ns : 1};
    step.set_timer(
        {BalancerTimer::skip, endpoint + 1},
        saturating_add(saturating_add(record.last_failure_or_trial, config_->fail_timeout), tick) -
            step.monotonic());
  }
  has_changed_ |= std::exchange(record.skipped, skipped) != skipped;
}

}  // namespace ballast::balancing
