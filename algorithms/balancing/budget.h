// Retry budgets, which keep retries from multiplying an overload.
#pragma once

#include <optional>

#include "algorithms/balancing/options.h"
#include "sim/base/time.h"

namespace ballast::balancing {

// Without options, the budget is unlimited. Amounts are in units of 2^-32 tokens.
class RetryBudget {
 public:
  RetryBudget() = default;
  explicit RetryBudget(const std::optional<BudgetOptions>& options);

  // The balancer calls these when a request arrives, when it succeeds, and when an attempt fails.
  void record_request(Time now);
  void record_success();
  void record_failure();
  // Returns whether the budget allows one more retry now, and if so charges for it.
  bool try_spend(Time now, std::uint64_t in_flight, std::uint64_t retries_in_flight);

  // Returns the balance in whole tokens.
  std::uint64_t tokens() const { return static_cast<std::uint64_t>(tokens_) >> 32; }

 private:
  static constexpr std::int64_t one_token = std::int64_t{1} << 32;
  static std::int64_t to_token_units(const Ratio& ratio);
  void decay_tokens(Time now);

  std::optional<BudgetOptions> options_;
  std::int64_t tokens_ = 0;
  Time decayed_at_;
  // A leaky budget pays from this reserve (min_per_second) once the earned tokens are spent.
  std::int64_t reserve_ = 0;
};

}  // namespace ballast::balancing
