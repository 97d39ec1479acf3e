#include "algorithms/balancing/retries.h"

#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {

bool Retries::allows(const Request& request, const Tries& tries, std::optional<RetryOn> failure,
                     Time now) const {
  if (tries.is_shut_down || tries.retries >= config_->retries + tries.spare ||
      (config_->retry_timeout && now - tries.begun >= *config_->retry_timeout))
    return false;
  return !failure ||
         (config_->retries_on(*failure) && (!was_sent(*failure) || is_idempotent(request)));
}

bool Retries::is_idempotent(const Request& request) const {
  return config_->non_idempotent.is_zero() || request.command.operation == Operation::read ||
         !config_->non_idempotent.happens(mix(digest(request.id)));
}

bool Retries::charge(const Tries& tries, Time now, std::uint64_t in_flight) {
  if (!budget_.take(now, in_flight, repeated_)) return false;
  repeated_ += !tries.is_repeated();
  return true;
}

// HAProxy's stream_choose_redispatch: a hash keeps its server until the last retry.
bool Retries::stays(const Tries& tries, Last last) const {
  if (config_->retry_to != RetryTo::redispatch) return config_->retry_to == RetryTo::same;
  return last.is_up && (last.is_alone || (last.is_hashed && tries.retries + 1 < config_->retries));
}

Duration Retries::backoff(std::uint32_t retry, Step<Balancer>& step) const {
  const BackOff& options = *config_->backoff;
  Wide delay = static_cast<Wide>(static_cast<std::uint64_t>(options.base.ns));
  const auto most = static_cast<std::uint64_t>(std::max(options.max, options.base).ns);
  for (std::uint32_t i = 1; i < retry && delay < most; ++i) delay *= options.multiplier;
  const auto whole = static_cast<std::uint64_t>(std::min<Wide>(delay, most));
  std::uint64_t least = whole;
  std::uint64_t range = 1;
  switch (options.jitter) {
    case Jitter::none:
      break;
    case Jitter::full:
      least = 0;
      range = whole + 1;
      break;
    case Jitter::equal:
      least = whole / 2;
      range = whole - least + 1;
      break;
    case Jitter::proportional:
      least = whole / 5 * 4;
      range = whole / 5 * 2 + 1;
      break;
  }
  return {static_cast<std::int64_t>(least + (range > 1 ? step.choose(range) : 0))};
}

}  // namespace ballast::balancing
