#include "algorithms/balancing/retries.h"

#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {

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

bool Retries::charge_budget(const AttemptHistory& history, Time now, std::uint64_t in_flight) {
  if (!budget_.try_spend(now, in_flight, repeated_requests_)) return false;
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

Duration Retries::backoff(std::uint32_t retry, Step<Balancer>& step) const {
  const BackOff& options = *config_->backoff;
  Wide delay = static_cast<Wide>(static_cast<std::uint64_t>(options.base.ns));
  const auto max_ns = static_cast<std::uint64_t>(std::max(options.max, options.base).ns);
  for (std::uint32_t i = 1; i < retry && delay < max_ns; ++i) delay *= options.multiplier;
  const auto delay_ns = static_cast<std::uint64_t>(std::min<Wide>(delay, max_ns));
  std::uint64_t shortest_ns = delay_ns;
  std::uint64_t range = 1;
  switch (options.jitter) {
    case Jitter::none:
      break;
    case Jitter::full:
      shortest_ns = 0;
      range = delay_ns + 1;
      break;
    case Jitter::equal:
      shortest_ns = delay_ns / 2;
      range = delay_ns - shortest_ns + 1;
      break;
    case Jitter::proportional:
      // gRPC's proposal A6 waits from 0.8 to 1.2 times the delay.
      shortest_ns = delay_ns / 5 * 4;
      range = delay_ns / 5 * 2 + 1;
      break;
  }
  return {static_cast<std::int64_t>(shortest_ns + (range > 1 ? step.choose(range) : 0))};
}

}  // namespace ballast::balancing
