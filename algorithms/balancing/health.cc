#include "algorithms/balancing/health.h"

#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {

Duration time_left(Duration timeout, ConnectionId connection, Time begun, Step<Balancer>& step) {
  const std::optional<Duration> handshake = step.connect_time(connection);
  return handshake ? timeout - (step.monotonic() - begun - *handshake) : timeout;
}

void Health::start(const std::vector<NodeId>& nodes, Step<Balancer>& step) {
  for (const NodeId node : nodes) all_.emplace_back().node = node;
  if (!config_->outlier) return;
  outlier_.emplace(*config_->outlier, all_.size());
  step.set_timer(BalancerTimer::sweep, config_->outlier->interval);
}

bool Health::is_healthy(std::size_t endpoint) const {
  const Record& record = all_[endpoint];
  return !record.down && !record.draining && !record.skipped &&
         !is_ejected(static_cast<std::uint32_t>(endpoint));
}

void Health::sweep(Step<Balancer>& step) {
  has_changed_ |= outlier_->sweep(step.monotonic());
  step.set_timer(BalancerTimer::sweep, config_->outlier->interval);
}

// --- Probes --------------------------------------------------------------------------------------

void Health::end_round(Step<Balancer>& step) {
  const std::uint64_t sent = round_;
  ++round_;
  for (Record& record : all_) {
    const bool has_failed =
        step.has_detector() ? step.suspects(record.node) || record.errors >= config_->probe_failures
                            : sent - record.answered >= config_->probe_failures;
    record.missed_probes += record.answered < sent && !record.down;
    const std::uint64_t missed = sent - record.answered;
    if (missed > 0 && missed % config_->probe_failures == 0) step.reconnect(record.node);
    if (!record.down && has_failed) flip(record, step);
  }
}

void Health::answered(std::uint32_t endpoint, std::uint64_t round, bool draining,
                      Step<Balancer>& step) {
  if (round > round_) return;  // the probe was sent before a crash of this balancer
  Record& record = all_[endpoint];
  if (!config_->probes_in_rounds()) {
    if (round == 0 || round != record.awaited) return;
    has_changed_ |= std::exchange(record.draining, draining) != draining;
    return end_check(endpoint, true, step);
  }
  record.errors = 0;
  // A late answer to an old probe does not show that the endpoint is back.
  const bool speaks_for_return =
      record.down && round >= record.ejected && !step.suspects(record.node);
  if (speaks_for_return && round > record.answered) {
    record.streak = round == record.answered + 1 ? record.streak + 1 : 1;
  }
  record.answered = std::max(record.answered, round);
  const bool returns =
      speaks_for_return && std::max<std::uint64_t>(record.streak, 1) >= config_->probe_successes;
  if (returns) flip(record, step);
  has_changed_ |= std::exchange(record.draining, draining) != draining;
}

// HAProxy spreads the first probes over the interval, or over the fast one.
void Health::begin_checks(Step<Balancer>& step) {
  const Duration interval = config_->probe_interval;
  Duration at;
  if (config_->probe_phase == ProbePhase::random)
    at.ns = static_cast<std::int64_t>(step.choose(static_cast<std::uint64_t>(interval.ns)));
  const Duration spread =
      config_->probe_failures > 1 ? config_->probe_fast_interval.value_or(interval) : interval;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    all_[i].streak = config_->probe_failures - 1;
    plan_check(static_cast<std::uint32_t>(i), at, step);
    at.ns = (at.ns + spread.ns / std::ssize(all_)) % interval.ns;
  }
}

// Begins the probe of one endpoint, or ends the one that is overdue.
void Health::check(std::uint32_t endpoint, Step<Balancer>& step) {
  Record& record = all_[endpoint];
  const Duration timeout = config_->probe_timeout.value_or(config_->probe_interval);
  if (record.awaited != 0) {
    // Only a running process confirms the handshake, so a frozen one's has gone unnoticed.
    if (config_->probe_type == ProbeType::connect && record.connection) {
      if (const std::optional<Duration> handshake = step.connect_time(record.connection))
        return end_check(endpoint, true, step, step.monotonic() - record.probed - *handshake);
    }
    const Duration left = config_->probe_connect_timeout
                              ? time_left(timeout, record.connection, record.probed, step)
                              : Duration{};
    if (left > Duration{}) return step.set_timer({BalancerTimer::check, endpoint + 1}, left);
    return end_check(endpoint, false, step);
  }
  record.awaited = ++round_;
  record.probed = step.monotonic();
  record.connection =
      step.connect(record.node, config_->probe_connect_timeout.value_or(Duration{}));
  step.send(record.node, make_probe(round_, config_->probe_type), record.connection);
  step.set_timer({BalancerTimer::check, endpoint + 1}, timeout);
}

// The result has been certain for the time `ago`.
void Health::end_check(std::uint32_t endpoint, bool passed, Step<Balancer>& step, Duration ago) {
  Record& record = all_[endpoint];
  record.awaited = 0;
  step.close(record.connection);
  count_check(record, passed, step);
  const std::optional<Duration> other = record.streak > 0 ? config_->probe_fast_interval
                                        : record.down     ? config_->probe_down_interval
                                                          : std::nullopt;
  plan_check(endpoint, std::max(other.value_or(config_->probe_interval) - ago, Duration{}), step);
}

void Health::plan_check(std::uint32_t endpoint, Duration wait, Step<Balancer>& step) {
  all_[endpoint].next_probe = saturating_add(step.monotonic(), wait);
  step.set_timer({BalancerTimer::check, endpoint + 1}, wait);
}

void Health::count_check(Record& record, bool passed, Step<Balancer>& step) {
  if (passed) record.errors = 0;
  record.missed_probes += !passed && !record.down;
  record.streak = passed == record.down ? record.streak + 1 : 0;
  if (record.streak >= (record.down ? config_->probe_successes : config_->probe_failures))
    flip(record, step);
}

// In rounds, such an answer counts as none, and also against the verdict of a failure detector.
void Health::probe_failed(std::uint32_t endpoint, std::uint64_t round, Step<Balancer>& step) {
  all_[endpoint].errors += config_->probes_in_rounds();
  if (round != 0 && round == all_[endpoint].awaited) end_check(endpoint, false, step);
}

// HAProxy's health_adjust.
void Health::observe(std::uint32_t endpoint, std::optional<RetryOn> failure, Step<Balancer>& step) {
  const ObserveOptions& options = *config_->observe;
  Record& record = all_[endpoint];
  const bool is_error = failure && (options.layer == ObservedLayer::layer7 || !was_sent(*failure));
  record.errors = is_error ? record.errors + 1 : 0;
  if (record.errors < options.error_limit) return;
  record.errors = 0;
  const std::uint64_t left = options.on_error == OnError::mark_down ? 1 : 2;
  if (!record.down && options.on_error >= OnError::sudden_death)
    record.streak = std::max(record.streak + left, config_->probe_failures) - left;
  if (options.on_error != OnError::fast_interval) count_check(record, false, step);
  const std::optional<Duration> sooner = config_->probe_fast_interval;
  if (sooner && record.awaited == 0 && *sooner < record.next_probe - step.monotonic())
    plan_check(endpoint, *sooner, step);
}

void Health::connection_failed(std::uint32_t endpoint, ConnectionId connection,
                               Step<Balancer>& step) {
  if (all_[endpoint].awaited != 0 && all_[endpoint].connection == connection)
    end_check(endpoint, false, step);
}

// Marks the endpoint down, or up again.
void Health::flip(Record& record, Step<Balancer>& step) {
  record.down = !record.down;
  record.streak = 0;
  has_changed_ = true;
  step.reach(record.down ? BalancerGoal::endpoint_ejected : BalancerGoal::endpoint_returned);
  if (!record.down) return;
  has_marked_down_ = true;
  ++record.times_down;
  record.ejected = round_;
}

// --- Passive marking, after ngx_http_upstream_round_robin.c --------------------------------------

// nginx counts whole seconds.
Time Health::fail_clock(Time now) const {
  const bool is_whole = config_->fail_timeout.ns % second_ns == 0;
  return is_whole ? Time{now.ns - now.ns % second_ns} : now;
}

// A success forgives the failures only if it follows a trial.
void Health::count_outcome(std::uint32_t endpoint, bool failed, Step<Balancer>& step) {
  Record& record = all_[endpoint];
  if (failed) {
    ++record.fails;
    record.accessed = record.checked = fail_clock(step.monotonic());
  } else if (record.fails > 0 && record.accessed < record.checked) {
    record.fails = 0;
  } else {
    return;
  }
  update_skipped(endpoint, step);
}

void Health::note_trial(std::uint32_t endpoint, Step<Balancer>& step) {
  Record& record = all_[endpoint];
  if (fail_clock(step.monotonic()) - record.checked <= config_->fail_timeout) return;
  record.checked = fail_clock(step.monotonic());
  update_skipped(endpoint, step);
}

void Health::update_skipped(std::uint32_t endpoint, Step<Balancer>& step) {
  Record& record = all_[endpoint];
  const bool skipped = record.fails >= config_->max_fails &&
                       fail_clock(step.monotonic()) - record.checked <= config_->fail_timeout;
  if (skipped) {
    const Duration tick{config_->fail_timeout.ns % second_ns == 0 ? second_ns : 1};
    step.set_timer({BalancerTimer::skip, endpoint + 1},
                   saturating_add(saturating_add(record.checked, config_->fail_timeout), tick) -
                       step.monotonic());
  }
  has_changed_ |= std::exchange(record.skipped, skipped) != skipped;
}

}  // namespace ballast::balancing
