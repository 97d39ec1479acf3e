// Implements Workload::retry_budget as a token bucket, which starts empty. With a budget of 1/5,
// each operation earns one token, and a retry costs five.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "sim/base/ratio.h"
#include "sim/base/wide.h"

namespace ballast {

// Keeps a client's retries within a share of its operations.
class RetryLimiter {
 public:
  // Without a budget, every retry is allowed.
  explicit RetryLimiter(const std::optional<Ratio>& budget) : budget_(budget) {}

  void note_operation() {
    if (!budget_) return;
    const Wide capacity = static_cast<Wide>(budget_->denominator) * max_retries_in_burst;
    tokens_ = std::min(tokens_ + budget_->numerator, capacity);
  }
  // Pays for one retry, or returns false if there are too few tokens.
  bool try_spend() {
    if (!budget_) return true;
    if (tokens_ < budget_->denominator) return false;
    tokens_ -= budget_->denominator;
    return true;
  }

 private:
  // Without a cap, a long healthy period would save up enough tokens for a retry storm.
  static constexpr std::uint64_t max_retries_in_burst = 10;

  std::optional<Ratio> budget_;
  Wide tokens_ = 0;
};

}  // namespace ballast
