// Admission control: rate limit, circuit breaker, adaptive throttling and concurrency limits. The
// balancer rejects a request at once if any of them refuses it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "algorithms/balancing/options.h"
#include "sim/base/time.h"

namespace ballast::balancing {

// The outcome of an admitted request, from which a limiter learns.
struct RequestOutcome {
  bool succeeded = false;
  Duration latency;
  // The count includes the request that ends.
  std::uint64_t in_flight = 0;
};

class TokenBucket {
 public:
  explicit TokenBucket(const RateLimitOptions& options);
  // Takes one token. Returns false if the bucket holds less than that.
  bool take(Time now);

 private:
  RateLimitOptions options_;
  // One token is rate.per.ns units, and each nanosecond adds rate.count units, so
  // nothing is rounded.
  Wide tokens_ = 0;
  Time refilled_at_;
};

// A circuit breaker. It opens when too many requests fail, and later becomes half open: a few trial
// requests then decide whether it closes.
class Breaker {
 public:
  enum class State : std::uint8_t { closed, open, half_open };
  explicit Breaker(const BreakerOptions& options) : options_(options) {}
  bool admit(Time now);
  void record_outcome(bool succeeded, Time now);
  State state() const { return state_; }

 private:
  void open(Time now);
  bool too_many_failures() const;

  BreakerOptions options_;
  State state_ = State::closed;
  // This ring buffer holds the latest outcomes, with true for a failure.
  std::vector<bool> recent_outcomes_;
  std::size_t oldest_index_ = 0;
  std::uint64_t failures_in_window_ = 0;
  std::uint32_t consecutive_failures_ = 0;
  std::uint32_t trials_in_flight_ = 0;
  std::uint32_t trials_ended_ = 0;
  std::uint32_t trials_failed_ = 0;
  Time open_until_;
};

// Client-side throttling, from "Handling overload" in Google's SRE book.
class Throttle {
 public:
  explicit Throttle(const ThrottleOptions& options) : options_(options) {}
  // Counts a request. The caller rejects it if a uniform draw below `range` is less than the
  // result.
  std::uint64_t rejection_threshold(std::uint64_t range, Time now);
  void record_accept(Time now);

 private:
  // The window slides in steps of one slice, which is 10 s by default. More slices would forget old
  // requests more smoothly, and take more memory.
  static constexpr std::size_t slice_count = 12;
  void advance_to(Time now);
  ThrottleOptions options_;
  struct Slice {
    std::uint64_t requests = 0;
    std::uint64_t accepts = 0;
  };
  std::vector<Slice> slices_ = std::vector<Slice>(slice_count);
  // Slices are numbered from time 0. Slice n is stored at the index n % slice_count.
  std::int64_t newest_slice_ = 0;
  std::uint64_t requests_ = 0;
  std::uint64_t accepts_ = 0;
};

// Adaptive concurrency limits with the names and defaults of Netflix/concurrency-limits. Limits are
// kept in units of 2^-16.
class ConcurrencyLimiter {
 public:
  static constexpr int fraction_bits = 16;

  explicit ConcurrencyLimiter(const LimiterOptions& options);
  std::uint64_t limit() const { return limit_ >> fraction_bits; }
  void record_outcome(const RequestOutcome& outcome);

 private:
  void adjust_by_aimd(const limit::Aimd& options, const RequestOutcome& outcome);
  void adjust_by_vegas(const limit::Vegas& options, const RequestOutcome& outcome);
  void adjust_by_gradient(const limit::Gradient& options, const RequestOutcome& outcome);

  LimiterOptions options_;
  std::uint64_t limit_ = 0;
  // Vegas takes the lowest latency so far for the latency without a queue.
  std::int64_t min_latency_ns_ = 0;
  // Gradient compares each latency with this moving average.
  std::int64_t average_latency_ns_ = 0;
  std::uint32_t warm_up_samples_seen_ = 0;
};

}  // namespace ballast::balancing
