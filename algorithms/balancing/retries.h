// The rules by which balancers and endpoints send a request again: whether, where and when.
#pragma once

#include <memory>
#include <optional>

#include "algorithms/balancing/options.h"
#include "sim/protocol/retry.h"
#include "sim/protocol/step.h"

namespace ballast::balancing {

// Servers with stale hints about the leader can redirect a request in a cycle. A higher limit
// follows longer chains of hints, but wastes more round trips on a cycle.
inline constexpr std::uint32_t max_redirects = 4;

// The attempts of one request so far.
struct AttemptHistory {
  Time arrived_at;
  // Counts the first attempt, retries and hedged copies, but no attempt that follows a redirect.
  std::uint32_t picks = 0;
  std::uint32_t retries = 0;
  // nginx grants an extra retry each time that a reused idle connection turns out to be dead.
  std::uint32_t extra_retries = 0;
  // on_marked_down has ended an attempt. HAProxy does not retry after shutdown-sessions.
  bool is_ended_by_mark_down = false;
  bool is_repeated() const { return picks > 1 || retries > 0; }
};

// Decides whether, where and when a request is sent again, and owns the retry budget.
class Retries {
 public:
  explicit Retries(std::shared_ptr<const RetryOptions> config)
      : config_(std::move(config)), budget_(config_->retry_budget) {}

  // Returns whether the options allow a retry after this failure. `failure` is empty
  // for a redirect.
  bool allows(const Request& request, const AttemptHistory& history, std::optional<RetryOn> failure,
              Time now) const;
  // The answer follows from a hash of the request id, so it is the same for every attempt.
  bool is_idempotent(const Request& request) const;
  // Charges the budget for a retry or a hedged copy. Returns false if the budget does
  // not allow one.
  bool charge_budget(const AttemptHistory& history, std::uint64_t in_flight);
  void record_request_end(const AttemptHistory& history) {
    repeated_requests_ -= history.is_repeated();
  }
  RetryBudget& budget() { return budget_; }

  // Describes the endpoint of the attempt that has failed.
  struct LastEndpoint {
    bool is_up = true;
    bool is_only_candidate = false;
    bool is_hashed = false;
  };
  // Returns whether the next retry goes to the same endpoint, without a new pick.
  bool keeps_endpoint(const AttemptHistory& history, LastEndpoint last) const;
  // Returns the wait before a retry; the first has the number 1. REQUIRES the option backoff.
  template <class P>
  Duration backoff(std::uint32_t retry, Step<P>& step) const {
    return config_->backoff->draw_wait(retry, [&](std::uint64_t n) { return step.choose(n); });
  }
  // Returns the request for the next attempt, with its size and its deadline. A deadline in
  // `request` counts from history.arrived_at. REQUIRES that the request is no prompt.
  Request next_attempt(Request request, const AttemptHistory& history, Time now) const;

 private:
  std::shared_ptr<const RetryOptions> config_;
  RetryBudget budget_;
  // Counts the requests in flight that have been sent more than once.
  std::uint64_t repeated_requests_ = 0;
};

}  // namespace ballast::balancing
