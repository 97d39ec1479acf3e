#include "sim/protocol/retry.h"

#include <algorithm>

namespace ballast {

DurationRange BackOff::waits_before(std::uint32_t retry) const {
  Wide ns = static_cast<Wide>(base.ns);
  const auto max_ns = static_cast<Wide>(std::max(max, base).ns);
  for (std::uint32_t i = 1; i < retry && ns < max_ns; ++i) ns *= multiplier;
  const Duration delay{static_cast<std::int64_t>(std::min(ns, max_ns))};
  switch (jitter) {
    case Jitter::none:
      break;
    case Jitter::full:
      return {{}, delay};
    case Jitter::equal:
      return {delay / 2, delay};
    case Jitter::proportional:
      // gRPC's proposal A6 waits from 0.8 to 1.2 times the delay.
      return {delay / 5 * 4, std::min(delay / 5, Duration::max() / 6) * 6};
  }
  return {delay, delay};
}

RetryBudget::RetryBudget(const std::optional<BudgetOptions>& options) : options_(options) {
  if (!options_) return;
  if (const auto* throttle = std::get_if<budgets::Throttle>(&*options_)) {
    tokens_ = throttle->max_tokens * one_token;
  } else if (const auto* tokens = std::get_if<budgets::Tokens>(&*options_)) {
    tokens_ = tokens->cap * one_token;
  }
}

std::int64_t RetryBudget::to_token_units(const Ratio& ratio) {
  // Rounding up ensures that ten deposits of a tenth pay for one retry.
  return static_cast<std::int64_t>(
      (static_cast<Wide>(one_token) * ratio.numerator + ratio.denominator - 1) / ratio.denominator);
}

void RetryBudget::record_request() {
  if (!options_) return;
  if (const auto* tokens = std::get_if<budgets::Tokens>(&*options_)) {
    tokens_ = std::min(tokens_ + to_token_units(tokens->per_request), tokens->cap * one_token);
  }
}

void RetryBudget::record_success() {
  if (!options_) return;
  if (const auto* throttle = std::get_if<budgets::Throttle>(&*options_)) {
    tokens_ =
        std::min(tokens_ + to_token_units(throttle->token_ratio), throttle->max_tokens * one_token);
  }
}

void RetryBudget::record_failure() {
  if (!options_) return;
  if (std::holds_alternative<budgets::Throttle>(*options_))
    tokens_ = std::max(tokens_ - one_token, std::int64_t{0});
}

bool RetryBudget::try_spend(std::uint64_t in_flight, std::uint64_t retries_in_flight) {
  if (!options_) return true;
  if (const auto* throttle = std::get_if<budgets::Throttle>(&*options_)) {
    return 2 * tokens_ > throttle->max_tokens * one_token;
  }
  if (const auto* share = std::get_if<budgets::Share>(&*options_)) {
    const std::uint64_t allowed = share->percent.of(in_flight);
    return retries_in_flight < std::max<std::uint64_t>(allowed, share->min_concurrency);
  }
  if (tokens_ < one_token) return false;
  tokens_ -= one_token;
  return true;
}

}  // namespace ballast
