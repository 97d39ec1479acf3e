#include "algorithms/balancing/admission.h"

#include <algorithm>

#include "sim/base/wide.h"

namespace ballast::balancing {

// --- Rate limit ---------------------------------------------------------------------------------

TokenBucket::TokenBucket(const RateLimitOptions& options)
    : options_(options),
      tokens_(static_cast<Wide>(options.burst) * static_cast<std::uint64_t>(options.rate.per.ns)) {}

bool TokenBucket::take(Time now) {
  const auto token = static_cast<std::uint64_t>(options_.rate.per.ns);
  const auto elapsed = static_cast<std::uint64_t>((now - refilled_at_).ns);
  refilled_at_ = now;
  tokens_ = std::min(tokens_ + static_cast<Wide>(elapsed) * options_.rate.count,
                     static_cast<Wide>(options_.burst) * token);
  if (tokens_ < token) return false;
  tokens_ -= token;
  return true;
}

// --- Circuit breaker ----------------------------------------------------------------------------

bool Breaker::admit(Time now) {
  if (state_ == State::open && now >= open_until_) {
    state_ = State::half_open;
    trials_in_flight_ = trials_ended_ = trials_failed_ = 0;
  }
  switch (state_) {
    case State::closed:
      return true;
    case State::open:
      return false;
    case State::half_open:
      if (trials_in_flight_ + trials_ended_ >= options_.half_open_calls) return false;
      ++trials_in_flight_;
      return true;
  }
  return true;
}

void Breaker::record_outcome(bool succeeded, Time now) {
  switch (state_) {
    // A request that ends while the breaker is open was admitted earlier, and does not count.
    case State::open:
      return;
    case State::half_open:
      if (trials_in_flight_ == 0) return;
      --trials_in_flight_;
      ++trials_ended_;
      trials_failed_ += succeeded ? 0 : 1;
      if (trials_ended_ < options_.half_open_calls) return;
      if (!(Ratio{trials_failed_, trials_ended_} < options_.failure_rate)) return open(now);
      state_ = State::closed;
      return;
    case State::closed:
      break;
  }
  consecutive_failures_ = succeeded ? 0 : consecutive_failures_ + 1;
  if (recent_outcomes_.size() < options_.window) {
    recent_outcomes_.push_back(!succeeded);
  } else {
    failures_in_window_ -= recent_outcomes_[oldest_index_] ? 1 : 0;
    recent_outcomes_[oldest_index_] = !succeeded;
    oldest_index_ = (oldest_index_ + 1) % recent_outcomes_.size();
  }
  failures_in_window_ += succeeded ? 0 : 1;
  if (too_many_failures()) open(now);
}

bool Breaker::too_many_failures() const {
  if (options_.consecutive_failures > 0 && consecutive_failures_ >= options_.consecutive_failures)
    return true;
  if (recent_outcomes_.size() < std::min<std::size_t>(options_.min_calls, options_.window))
    return false;
  return failures_in_window_ > 0 &&
         !(Ratio{failures_in_window_, recent_outcomes_.size()} < options_.failure_rate);
}

void Breaker::open(Time now) {
  state_ = State::open;
  open_until_ = saturating_add(now, options_.open);
  recent_outcomes_.clear();
  oldest_index_ = 0;
  failures_in_window_ = consecutive_failures_ = 0;
}

// --- Adaptive throttling ------------------------------------------------------------------------

void Throttle::advance_to(Time now) {
  const std::int64_t slice_ns =
      std::max<std::int64_t>(options_.window.ns / static_cast<std::int64_t>(slice_count), 1);
  const std::int64_t current_slice = now.ns / slice_ns;
  if (current_slice - newest_slice_ >= static_cast<std::int64_t>(slice_count)) {
    slices_.assign(slice_count, {});
    requests_ = accepts_ = 0;
    newest_slice_ = current_slice;
  }
  while (newest_slice_ < current_slice) {
    ++newest_slice_;
    Slice& oldest = slices_[static_cast<std::uint64_t>(newest_slice_) % slice_count];
    requests_ -= oldest.requests;
    accepts_ -= oldest.accepts;
    oldest = {};
  }
}

std::uint64_t Throttle::rejection_threshold(std::uint64_t range, Time now) {
  advance_to(now);
  const Wide requests = static_cast<Wide>(requests_) * options_.k.denominator;
  const Wide accepted = static_cast<Wide>(accepts_) * options_.k.numerator;
  const Wide excess = requests > accepted ? requests - accepted : 0;
  const Wide total = static_cast<Wide>(requests_ + 1) * options_.k.denominator;
  ++requests_;
  ++slices_[static_cast<std::uint64_t>(newest_slice_) % slice_count].requests;
  return static_cast<std::uint64_t>(excess * range / total);
}

void Throttle::record_accept(Time now) {
  advance_to(now);
  ++accepts_;
  ++slices_[static_cast<std::uint64_t>(newest_slice_) % slice_count].accepts;
}

// --- Limits of concurrency ----------------------------------------------------------------------

namespace {
constexpr std::uint64_t limit_unit = std::uint64_t{1} << ConcurrencyLimiter::fraction_bits;

// While less than half of the limit is in use, a fast answer does not show that a higher limit
// would be safe. `limit` is in fixed point, and `in_flight` is a plain count.
bool is_underused(std::uint64_t limit, std::uint64_t in_flight) {
  return in_flight * 2 * limit_unit < limit;
}

// Returns log10 of a limit, rounded down but at least 1, as in Netflix/concurrency-limits.
std::uint64_t log10_of(std::uint64_t limit) {
  std::uint64_t log_limit = 0;
  for (; limit >= 10; limit /= 10) ++log_limit;
  return std::max<std::uint64_t>(log_limit, 1);
}
}  // namespace

ConcurrencyLimiter::ConcurrencyLimiter(const LimiterOptions& options) : options_(options) {
  limit_ =
      std::visit([](const auto& o) { return std::uint64_t{o.initial}; }, options_) * limit_unit;
}

void ConcurrencyLimiter::record_outcome(const RequestOutcome& outcome) {
  if (const auto* a = std::get_if<limit::Aimd>(&options_)) adjust_by_aimd(*a, outcome);
  if (const auto* v = std::get_if<limit::Vegas>(&options_)) adjust_by_vegas(*v, outcome);
  if (const auto* g = std::get_if<limit::Gradient>(&options_)) adjust_by_gradient(*g, outcome);
}

void ConcurrencyLimiter::adjust_by_aimd(const limit::Aimd& options, const RequestOutcome& outcome) {
  if (!outcome.succeeded || outcome.latency > options.timeout) {
    limit_ = options.backoff.of(limit_ / limit_unit) * limit_unit;
  } else if (!is_underused(limit_, outcome.in_flight)) {
    limit_ += limit_unit;
  }
  limit_ =
      std::clamp(limit_, options.min * limit_unit, std::max(options.min, options.max) * limit_unit);
}

// Estimates the queue as ceil(limit * (1 - lowest latency / latency)), and moves the limit to keep
// the queue between alpha and beta. For example, at a limit of 100, log10 is 2, alpha is 6 and beta
// is 12. A queue of up to 2 then raises the limit by 12, one below 6 raises it by 2, and one above
// 12 lowers it by 2.
void ConcurrencyLimiter::adjust_by_vegas(const limit::Vegas& options,
                                         const RequestOutcome& outcome) {
  const std::int64_t latency = std::max<std::int64_t>(outcome.latency.ns, 1);
  if (min_latency_ns_ == 0 || (outcome.succeeded && latency < min_latency_ns_)) {
    min_latency_ns_ = latency;
    return;
  }
  const std::uint64_t log_limit = log10_of(limit_ / limit_unit) * limit_unit;
  if (!outcome.succeeded) {
    limit_ -= std::min(limit_ - limit_unit, log_limit);
    return;
  }
  if (is_underused(limit_, outcome.in_flight)) return;
  const auto excess =
      static_cast<std::uint64_t>(std::max<std::int64_t>(latency - min_latency_ns_, 0));
  const auto latency_ns = static_cast<std::uint64_t>(latency);
  const std::uint64_t limit = limit_ / limit_unit;
  const auto queue = static_cast<std::uint64_t>(
                         (static_cast<Wide>(limit) * excess + latency_ns - 1) / latency_ns) *
                     limit_unit;
  const std::uint64_t alpha = 3 * log_limit;
  const std::uint64_t beta = 6 * log_limit;
  if (queue <= log_limit) {
    limit_ += beta;
  } else if (queue < alpha) {
    limit_ += log_limit;
  } else if (queue > beta) {
    limit_ -= std::min(limit_ - limit_unit, log_limit);
  }
  limit_ = std::clamp(limit_, limit_unit, options.max * limit_unit);
}

void ConcurrencyLimiter::adjust_by_gradient(const limit::Gradient& options,
                                            const RequestOutcome& outcome) {
  const std::int64_t latency = std::max<std::int64_t>(outcome.latency.ns, 1);
  // The constants are those of Netflix's Gradient2Limit. The average starts as the plain mean of
  // the first samples. Each later sample has the weight 2 / (long_window + 1).
  constexpr std::uint32_t warm_up_samples = 10;
  const std::int64_t gap = latency - average_latency_ns_;
  average_latency_ns_ += warm_up_samples_seen_ < warm_up_samples
                             ? gap / ++warm_up_samples_seen_
                             : 2 * gap / (std::int64_t{options.long_window} + 1);
  // After an overload, the average would stay high for long. So it loses 5 % with each sample that
  // is less than half of it.
  if (average_latency_ns_ > 2 * latency) average_latency_ns_ -= average_latency_ns_ / 20;
  if (is_underused(limit_, outcome.in_flight)) return;
  const Wide tolerated = static_cast<Wide>(static_cast<std::uint64_t>(average_latency_ns_)) *
                         options.tolerance.numerator / options.tolerance.denominator;
  const Wide ratio = tolerated * limit_unit / static_cast<std::uint64_t>(latency);
  // The gradient is at least 1/2, so that a single slow request cannot collapse the limit.
  const std::uint64_t gradient =
      static_cast<std::uint64_t>(std::clamp<Wide>(ratio, limit_unit / 2, limit_unit));
  const std::uint64_t wanted =
      (limit_ * gradient >> fraction_bits) + options.queue_size * limit_unit;
  const std::uint64_t smoothing = options.smoothing.of(limit_unit);
  limit_ = (limit_ * (limit_unit - smoothing) + wanted * smoothing) >> fraction_bits;
  limit_ =
      std::clamp(limit_, options.min * limit_unit, std::max(options.min, options.max) * limit_unit);
}

}  // namespace ballast::balancing
