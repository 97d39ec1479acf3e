// Backoff and retry budgets, which keep retries from multiplying an overload. The clients of the
// workload and the algorithms share them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "sim/base/describe.h"
#include "sim/base/ratio.h"
#include "sim/base/time.h"

namespace ballast {

// Retry n waits for min(base * multiplier^(n - 1), max), changed by the jitter to
//   none          exactly that                 full    anything from 0 to that
//   proportional  from 0.8 to 1.2 of it        equal   from a half of it to all of it
BALLAST_ENUM(Jitter, none, full, equal, proportional);
struct BackOff {
  Duration base = 25_ms;
  std::uint32_t multiplier = 2;
  Duration max = 250_ms;
  Jitter jitter = Jitter::full;

  // Returns the wait before a retry; the first has the number 1. choose(n) draws a number below n.
  template <class Choose>
  Duration draw_wait(std::uint32_t retry, Choose choose) const {
    const auto [shortest, longest] = waits_before(retry);
    if (shortest == longest) return shortest;
    const std::uint64_t extra = choose(static_cast<std::uint64_t>((longest - shortest).ns) + 1);
    return shortest + Duration{static_cast<std::int64_t>(extra)};
  }
  DurationRange waits_before(std::uint32_t retry) const;

  static constexpr std::string_view name = "backoff";
  static constexpr auto fields = Fields{
      field("base", &BackOff::base, "The delay of the first retry: Envoy's 25 ms."),
      field("multiplier", &BackOff::multiplier, "The factor by which each further delay grows.")
          .at_least(1)
          .at_most(1'000),
      field("max", &BackOff::max, "The longest delay; Envoy uses 10 times the base."),
      field("jitter", &BackOff::jitter,
            "full: from 0 to the delay (Envoy). equal: from half of it. proportional: 20 % more or "
            "less (gRPC A6).")};
};

namespace budgets {
// This budget follows the retry throttling of gRPC's proposal A6.
struct Throttle {
  std::uint32_t max_tokens = 10;
  Ratio token_ratio{1, 10};
  static constexpr std::string_view name = "throttle";
  static constexpr std::string_view doc =
      "Failures cost tokens and successes earn them; retries need more than half of max_tokens.";
  static constexpr auto fields = Fields{
      field("max_tokens", &Throttle::max_tokens, "The initial and the largest number of tokens.")
          .at_least(1)
          .at_most(1'000'000),
      field("token_ratio", &Throttle::token_ratio, "The tokens that a success earns.")
          .at_most(1'000'000)};
};
// This budget follows Envoy's retry_budget.
struct Share {
  Ratio percent{1, 5};
  std::uint32_t min_concurrency = 3;
  static constexpr std::string_view name = "share";
  static constexpr std::string_view doc =
      "Limits the retries in flight to a share of all requests in flight.";
  static constexpr auto fields =
      Fields{field("percent", &Share::percent, "The allowed share of the requests in flight."),
             field("min_concurrency", &Share::min_concurrency,
                   "The number of retries that is always allowed.")};
};
// This budget follows the token bucket of M. Brooker (2022-02-28).
struct Tokens {
  Ratio per_request{1, 10};
  std::uint32_t cap = 5;
  static constexpr std::string_view name = "tokens";
  static constexpr std::string_view doc = "Each request earns part of a token; a retry costs one.";
  static constexpr auto fields = Fields{
      field("per_request", &Tokens::per_request, "The tokens that a request earns.").at_most(1'000),
      field("cap", &Tokens::cap, "The initial and the largest number of tokens.").at_least(1)};
};
}  // namespace budgets
using BudgetOptions = std::variant<budgets::Throttle, budgets::Share, budgets::Tokens>;

// Without options, the budget is unlimited. Amounts are in units of 2^-32 tokens.
class RetryBudget {
 public:
  RetryBudget() = default;
  explicit RetryBudget(const std::optional<BudgetOptions>& options);

  // The owner calls these when a request arrives, when it succeeds, and when an attempt fails.
  void record_request();
  void record_success();
  void record_failure();
  // Returns whether the budget allows one more retry now, and if so charges for it.
  bool try_spend(std::uint64_t in_flight, std::uint64_t retries_in_flight);

  // Drops the tokens, so that every retry has to be earned.
  void clear() { tokens_ = 0; }
  // Returns the balance in whole tokens.
  std::uint64_t tokens() const { return static_cast<std::uint64_t>(tokens_) >> 32; }

 private:
  static constexpr std::int64_t one_token = std::int64_t{1} << 32;
  static std::int64_t to_token_units(const Ratio& ratio);

  std::optional<BudgetOptions> options_;
  std::int64_t tokens_ = 0;
};

}  // namespace ballast
