#include "algorithms/balancing/retries.h"

#include <algorithm>

#include "sim/base/random.h"

namespace ballast::balancing {

bool RetryOptions::retries_on(RetryOn failure) const {
  const bool is_connect = failure == RetryOn::refused || failure == RetryOn::connect_timeout;
  return std::ranges::any_of(retry_on, [&](RetryOn each) {
    return each == failure || (is_connect && each == RetryOn::connect);
  });
}

void RetryOptions::note_backoff(const Notes& notes) const {
  if (!backoff || retries != 1) return;
  notes.within("backoff", *backoff)
      .unused({"multiplier", "max"}, "retries is 1, and the first retry waits for base");
}

bool Retries::allows(const Request& request, const AttemptHistory& history,
                     std::optional<RetryOn> failure, Time now) const {
  if (history.is_ended_by_mark_down ||
      history.retries >= config_->retries + history.extra_retries ||
      (config_->retry_timeout && now - history.arrived_at >= *config_->retry_timeout))
    return false;
  return !failure || (config_->retries_on(*failure) &&
                      (!may_have_reached_endpoint(*failure) || is_idempotent(request)));
}

bool Retries::is_idempotent(const Request& request) const {
  return config_->non_idempotent.is_zero() || request.command.operation == Operation::read ||
         !config_->non_idempotent.happens(mix(digest(request.id)));
}

bool Retries::charge_budget(const AttemptHistory& history, std::uint64_t in_flight) {
  // As in Envoy, a request does not compete with its own earlier retry.
  if (!budget_.try_spend(in_flight, repeated_requests_ - history.is_repeated())) return false;
  repeated_requests_ += !history.is_repeated();
  return true;
}

// As in HAProxy's stream_choose_redispatch(), a hashed request keeps its server until
// the last retry.
bool Retries::keeps_endpoint(const AttemptHistory& history, LastEndpoint last) const {
  if (config_->retry_to != RetryTo::redispatch) return config_->retry_to == RetryTo::same;
  return last.is_up &&
         (last.is_only_candidate || (last.is_hashed && history.retries + 1 < config_->retries));
}

Request Retries::next_attempt(Request request, const AttemptHistory& history, Time now) const {
  Command& job = request.command;
  if (job.operation != Operation::work) return request;
  if (config_->independent_attempts) job.count_attempt(history.picks);
  const Duration age = now - history.arrived_at;
  if (const std::optional<Duration> left = job.time_left()) job.limit_time(*left - age);
  if (!config_->propagate_deadline) return request;
  job.limit_time(config_->timeout - age);
  if (config_->per_try_timeout > Duration{}) job.limit_time(config_->per_try_timeout);
  return request;
}

}  // namespace ballast::balancing
