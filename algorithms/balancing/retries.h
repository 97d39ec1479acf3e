// A balancer's rules for sending a request again: whether, where and when.
#pragma once

#include <memory>
#include <optional>

#include "algorithms/balancing/budget.h"
#include "algorithms/balancing/config.h"
#include "sim/protocol/step.h"

namespace ballast {

class Balancer;

namespace balancing {

// The attempts of one request so far.
struct Tries {
  Time begun;
  std::uint32_t picks = 0;  // without the attempts after redirects
  std::uint32_t retries = 0;
  std::uint32_t spare = 0;    // nginx grants a further retry if an idle connection was dead
  bool is_shut_down = false;  // with its endpoint, after which HAProxy retries nothing
  bool is_repeated() const { return picks > 1 || retries > 0; }
};

class Retries {
 public:
  explicit Retries(std::shared_ptr<const BalancerConfig> config)
      : config_(std::move(config)), budget_(config_->retry_budget) {}

  // Whether the rules allow a retry after this failure. Nothing stands for a redirect.
  bool allows(const Request& request, const Tries& tries, std::optional<RetryOn> failure,
              Time now) const;
  bool is_idempotent(const Request& request) const;
  // Whether the budget allows a retry or a hedged copy, for which it is then charged.
  bool charge(const Tries& tries, Time now, std::uint64_t in_flight);
  void ended(const Tries& tries) { repeated_ -= tries.is_repeated(); }
  RetryBudget& budget() { return budget_; }

  // The endpoint of the failed attempt.
  struct Last {
    bool is_up = true;
    bool is_alone = false;  // no other one could take its place
    bool is_hashed = false;
  };
  // Whether the next retry goes to that endpoint again.
  bool stays(const Tries& tries, Last last) const;
  // The wait before the retry with this number, from 1. REQUIRES the option backoff.
  Duration backoff(std::uint32_t retry, Step<Balancer>& step) const;

 private:
  std::shared_ptr<const BalancerConfig> config_;
  RetryBudget budget_;
  std::uint64_t repeated_ = 0;  // requests in flight that have been sent more than once
};

}  // namespace balancing
}  // namespace ballast
