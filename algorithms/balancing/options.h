// Options of a balancer that work with any policy. All are off by default.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/rate.h"
#include "sim/protocol/notes.h"
#include "sim/protocol/retry.h"

namespace ballast::balancing {

using namespace literals;

inline constexpr std::int64_t second_ns = 1'000'000'000;

// --- Retries ------------------------------------------------------------------------------------

struct HedgeOptions {
  Duration delay = 10_ms;
  std::uint32_t max_attempts = 2;
  bool cancel = true;
  static constexpr std::string_view name = "hedge";
  static constexpr auto fields = Fields{
      field(
          "delay", &HedgeOptions::delay,
          "After how long without an answer a request is sent once more, to whatever endpoint the "
          "policy picks. The first answer counts; a failure sends the next copy at once."),
      field("max_attempts", &HedgeOptions::max_attempts, "How many copies there may be in all.")
          .at_least(2)
          .at_most(100),
      field("cancel", &HedgeOptions::cancel,
            "Whether the remaining copies are cancelled after the first answer.")};
};

// The failures of an attempt:
//   connect          either refused or connect_timeout
//   reset            the endpoint was killed or marked down while it had the request
//   timeout          per_try_timeout passed
//   status           the endpoint answered with an error, such as 503
//   refused          the endpoint's machine refused the connection
//   connect_timeout  the TCP handshake took longer than connect_timeout
BALLAST_ENUM(RetryOn, connect, reset, timeout, status, refused, connect_timeout);
// Returns whether the endpoint may have received the request, so that a retry could
// execute it twice.
constexpr bool may_have_reached_endpoint(RetryOn failure) {
  return failure >= RetryOn::reset && failure <= RetryOn::status;
}
// A retry goes to any endpoint, to the same one, usually to another than the last (redispatch), or
// to one that the request has not tried. With `any`, a hash moves on by one point for each retry.
// With `anew`, the policy does not learn that it picks for a retry.
BALLAST_ENUM(RetryTo, any, same, redispatch, untried, anew);

// The rules for the attempts of a request. A balancer and an endpoint's call share them, and each
// documents those that it offers.
struct RetryOptions {
  Duration timeout = 1_s;
  std::uint32_t retries = 0;
  std::optional<BackOff> backoff;
  Duration per_try_timeout;
  std::optional<BudgetOptions> retry_budget;
  std::vector<RetryOn> retry_on{RetryOn::connect, RetryOn::reset, RetryOn::timeout,
                                RetryOn::status};
  RetryTo retry_to = RetryTo::any;
  std::optional<Duration> retry_timeout;
  Ratio non_idempotent;
  // Whether each attempt of a request draws a service time of its own.
  bool independent_attempts = true;
  bool propagate_deadline = false;

  bool retries_on(RetryOn failure) const;
  // Whether the policy may pick any endpoint for a retry.
  bool picks_retries_freely() const {
    return retry_to == RetryTo::any || retry_to == RetryTo::anew;
  }
  // Notes the options of `backoff` that a single retry leaves without an effect.
  void note_backoff(const Notes& notes) const;

  static constexpr Applies with_retries{&RetryOptions::retries, "retries is 0"};
  static constexpr Applies within_timeout{[](auto& c) { return c.per_try_timeout <= c.timeout; },
                                          "timeout ends the request earlier"};
};

// --- Connections --------------------------------------------------------------------------------

struct ConnectionOptions {
  std::uint32_t per_client = 1;
  std::optional<Duration> max_age;
  static constexpr std::string_view name = "connections";
  static constexpr auto fields = Fields{
      field("per_client", &ConnectionOptions::per_client,
            "The connections of each client, which uses them in turn.")
          .at_least(1),
      field("max_age", &ConnectionOptions::max_age,
            "After this time a connection is balanced anew, as with gRPC's MAX_CONNECTION_AGE; "
            "null: only when it breaks or is closed.")
          .at_least(1)};
};

// --- Admission ----------------------------------------------------------------------------------

struct RateLimitOptions {
  Rate rate{100, 1_s};
  std::uint64_t burst = 1;
  static constexpr std::string_view name = "rate_limit";
  static constexpr auto fields =
      Fields{field("rate", &RateLimitOptions::rate, "The refill rate; a request costs one token.")
                 .limits_capacity()
                 .needed(),
             field("burst", &RateLimitOptions::burst, "The size of the bucket, in tokens.")
                 .limits_capacity()
                 .at_least(1)
                 .at_most(1'000'000)};

  std::string problem() const { return rate.is_zero() ? "rate must be more than 0" : ""; }
};

struct BreakerOptions {
  std::uint32_t consecutive_failures = 0;
  Ratio failure_rate{1, 2};
  std::uint32_t window = 100;
  std::uint32_t min_calls = 100;
  Duration open = 60_s;
  std::uint32_t half_open_calls = 10;
  static constexpr std::string_view name = "breaker";
  static constexpr auto fields = Fields{
      field("consecutive_failures", &BreakerOptions::consecutive_failures,
            "The breaker opens after this many failures in a row; 0: only failure_rate counts."),
      field("failure_rate", &BreakerOptions::failure_rate,
            "The breaker opens when this share of the requests in the window has failed."),
      field("window", &BreakerOptions::window, "The number of recent requests in the window.")
          .at_least(1)
          .at_most(100'000),
      field("min_calls", &BreakerOptions::min_calls,
            "The fewest requests in the window for failure_rate to apply.")
          .at_least(1),
      field("open", &BreakerOptions::open, "How long an open breaker rejects all requests.")
          .at_least(1),
      field("half_open_calls", &BreakerOptions::half_open_calls,
            "How many trial requests then decide whether the breaker closes.")
          .at_least(1)};
};

// The throttle begins to reject once the requests exceed k times those that have succeeded.
struct ThrottleOptions {
  Ratio k{2, 1};
  Duration window = 120_s;
  static constexpr std::string_view name = "throttle";
  static constexpr auto fields = Fields{
      field("k", &ThrottleOptions::k,
            "Requests are rejected with probability (requests - k * accepted) / (requests + 1).")
          .at_least(1)
          .at_most(1'000),
      field("window", &ThrottleOptions::window, "The period over which requests are counted.")
          .at_least(1'000'000)};
};

namespace limit {
// AIMD stands for additive increase, multiplicative decrease.
struct Aimd {
  std::uint32_t initial = 20;
  std::uint32_t min = 20;
  std::uint32_t max = 200;
  Ratio backoff{9, 10};
  Duration timeout = 5_s;
  static constexpr std::string_view name = "aimd";
  static constexpr std::string_view doc =
      "A success raises the limit by one if at least half is in use; a failure cuts it.";
  static constexpr auto fields =
      Fields{field("initial", &Aimd::initial, "The initial limit.").at_least(1).at_most(1'000'000),
             field("min", &Aimd::min, "The smallest limit.").at_least(1).at_most(1'000'000),
             field("max", &Aimd::max, "The largest limit.")
                 .limits_capacity()
                 .at_least(1)
                 .at_most(1'000'000),
             field("backoff", &Aimd::backoff, "The factor on the limit after a failure."),
             field("timeout", &Aimd::timeout, "A request that takes longer counts as a failure.")};
};
struct Vegas {
  std::uint32_t initial = 20;
  std::uint32_t max = 1'000;
  static constexpr std::string_view name = "vegas";
  static constexpr std::string_view doc =
      "Estimates the queue from how far latency exceeds its minimum, and keeps it short.";
  static constexpr auto fields =
      Fields{field("initial", &Vegas::initial, "The initial limit.").at_least(1).at_most(1'000'000),
             field("max", &Vegas::max, "The largest limit.")
                 .limits_capacity()
                 .at_least(1)
                 .at_most(1'000'000)};
};
struct Gradient {
  std::uint32_t initial = 20;
  std::uint32_t min = 20;
  std::uint32_t max = 200;
  std::uint32_t queue_size = 4;
  Ratio tolerance{3, 2};
  Ratio smoothing{1, 5};
  std::uint32_t long_window = 600;
  static constexpr std::string_view name = "gradient";
  static constexpr std::string_view doc =
      "Scales the limit by the ratio of long-term to current latency (Gradient2).";
  static constexpr auto fields = Fields{
      field("initial", &Gradient::initial, "The initial limit.").at_least(1).at_most(1'000'000),
      field("min", &Gradient::min, "The smallest limit.").at_least(1).at_most(1'000'000),
      field("max", &Gradient::max, "The largest limit.")
          .limits_capacity()
          .at_least(1)
          .at_most(1'000'000),
      field("queue_size", &Gradient::queue_size, "Headroom added to the limit.").at_most(1'000'000),
      field("tolerance", &Gradient::tolerance, "By how much latency may exceed its average.")
          .at_least(1)
          .at_most(100),
      field("smoothing", &Gradient::smoothing, "The weight of a new limit against the old one."),
      field("long_window", &Gradient::long_window,
            "The number of requests in the long-term average.")
          .at_least(1)
          .at_most(1'000'000)};
};
}  // namespace limit
using LimiterOptions = std::variant<limit::Aimd, limit::Vegas, limit::Gradient>;

// --- Endpoints ----------------------------------------------------------------------------------

// These types follow HAProxy's `observe`, under which failed requests count against an endpoint's
// probes. At layer 4 only failures to connect count. After error_limit of them in a row, OnError
// probes sooner, counts a missed probe, leaves one more probe to miss, or marks the endpoint down.
BALLAST_ENUM(ObservedLayer, layer4, layer7);
BALLAST_ENUM(OnError, fast_interval, fail_check, sudden_death, mark_down);
struct ObserveOptions {
  ObservedLayer layer = ObservedLayer::layer7;
  std::uint32_t error_limit = 10;
  OnError on_error = OnError::fail_check;
  static constexpr std::string_view name = "observe";
  static constexpr auto fields = Fields{
      field("layer", &ObserveOptions::layer,
            "layer4: only failures to connect are errors. layer7: all failures are."),
      field("error_limit", &ObserveOptions::error_limit,
            "The errors in a row that trigger on_error. A probe that passes resets the count.")
          .at_least(1),
      field("on_error", &ObserveOptions::on_error,
            "fast_interval: only probes sooner. fail_check: counts as a missed probe. "
            "sudden_death: as all but the last. mark_down: as all of them.")};
};

// Decides whether one more endpoint may be ejected:
//   below_share   fewer than max_share are out already, so that the first one always may be: Envoy
//                 before 1.28, and gRPC
//   within_share  no more than max_share are out afterwards: Envoy since 1.28. At 10 %, none of
//                 fewer than ten endpoints is ejected
//   one_at_least  as within_share, but the first one always may be: always_eject_one_host of Envoy
//                 since 1.31
BALLAST_ENUM(EjectionRule, below_share, within_share, one_at_least);

// An endpoint is ejected for a while after `consecutive` failures in a row, or if its success rate
// is more than `deviations` standard deviations below the mean, or if it fails `failure_share` of
// its requests. `max_share` limits the share of the endpoints that are out.
struct OutlierOptions {
  std::uint32_t consecutive = 5;
  Duration interval = 10_s;
  Duration base_ejection = 30_s;
  Duration max_ejection = 300_s;
  Ratio max_share{1, 10};
  EjectionRule rule = EjectionRule::below_share;
  std::uint32_t min_endpoints = 5;
  std::uint32_t min_requests = 100;
  Ratio deviations{19, 10};
  Ratio failure_share{0, 1};
  std::uint32_t failure_min_requests = 50;
  static constexpr std::string_view name = "outlier";
  static constexpr auto fields = Fields{
      field("consecutive", &OutlierOptions::consecutive,
            "An endpoint is ejected after this many failures in a row; 0 turns this test off."),
      field("interval", &OutlierOptions::interval,
            "How often rates are compared and endpoints taken back.")
          .at_least(1'000'000),
      field("base_ejection", &OutlierOptions::base_ejection,
            "The ejection time, which is multiplied by the endpoint's number of recent ejections."),
      field("max_ejection", &OutlierOptions::max_ejection,
            "The longest ejection time, unless base_ejection is longer."),
      field("max_share", &OutlierOptions::max_share,
            "The share of endpoints that may be ejected; see rule."),
      field("rule", &OutlierOptions::rule,
            "below_share: ejects while fewer than max_share are out, so always the first (Envoy "
            "before 1.28, gRPC). within_share: ejects only if at most max_share are out "
            "afterwards, so none of nine at 10 % (Envoy since 1.28). one_at_least: like "
            "within_share, but always ejects the first (Envoy's always_eject_one_host)."),
      field("min_endpoints", &OutlierOptions::min_endpoints,
            "Rates are compared only if this many endpoints had enough requests in an interval.")
          .only_if([](auto& c) { return !c.deviations.is_zero() || !c.failure_share.is_zero(); },
                   "deviations and failure_share are 0"),
      field("min_requests", &OutlierOptions::min_requests,
            "The fewest requests in an interval for an endpoint's success rate to count.")
          .at_least(1)
          .only_if([](auto& c) { return !c.deviations.is_zero(); }, "deviations is 0"),
      field("deviations", &OutlierOptions::deviations,
            "Ejects an endpoint whose success rate is this many standard deviations below the "
            "mean; 0 turns this test off.")
          .at_most(1'000),
      field("failure_share", &OutlierOptions::failure_share,
            "Ejects an endpoint that fails at least this share of its requests; 0 turns this test "
            "off. Envoy's default is 85 % but is not enforced; gRPC enforces it."),
      field("failure_min_requests", &OutlierOptions::failure_min_requests,
            "The fewest requests in an interval for failure_share to apply.")
          .at_least(1)
          .only_if([](auto& c) { return !c.failure_share.is_zero(); }, "failure_share is 0")};
};

struct SlowStartOptions {
  Duration window = 30_s;
  Ratio aggression{1, 1};
  Ratio min_weight{1, 10};
  bool at_start = false;
  static constexpr std::string_view name = "slow_start";
  static constexpr auto fields = Fields{
      field("window", &SlowStartOptions::window,
            "How long the weight of a new endpoint is reduced, to weight * max(min_weight, (t / "
            "window)^(1 / aggression)). The weight is updated with each round of probes.")
          .at_least(1'000'000),
      field("aggression", &SlowStartOptions::aggression, "The shape of the ramp; 1 is linear.")
          .at_most(1'000),
      field("min_weight", &SlowStartOptions::min_weight,
            "The least share of the weight. As in Envoy, the ramp counts at least a second."),
      field("at_start", &SlowStartOptions::at_start,
            "Whether endpoints start slowly when the balancer starts, too: Envoy's do, HAProxy's "
            "do not.")};

  std::string problem() const {
    return aggression.is_zero() ? "aggression must be more than 0" : "";
  }
};

struct AutoscaleOptions {
  std::uint32_t min = 1;
  std::uint32_t initial = 1;
  Ratio target{1, 1};
  Duration interval = 15_s;
  Duration startup_time = 30_s;
  Duration stabilization_window = 300_s;
  Ratio tolerance{1, 10};
  static constexpr std::string_view name = "autoscale";
  static constexpr auto fields = Fields{
      field("min", &AutoscaleOptions::min,
            "The fewest endpoints in use; the most is the count of the balancer's members.")
          .at_least(1),
      field("initial", &AutoscaleOptions::initial, "How many are in use at first.").at_least(1),
      field("target", &AutoscaleOptions::target,
            "The desired number of concurrent requests per endpoint. The autoscaler asks for "
            "ceil(in use * measured / target) endpoints.")
          .at_most(1'000'000),
      field("interval", &AutoscaleOptions::interval, "How often the autoscaler runs.")
          .at_least(1'000'000),
      field("startup_time", &AutoscaleOptions::startup_time,
            "How long a new endpoint takes to start."),
      field("stabilization_window", &AutoscaleOptions::stabilization_window,
            "The stabilisation window: the autoscaler uses the largest count of this period."),
      field("tolerance", &AutoscaleOptions::tolerance,
            "Nothing changes while measured / target is within this distance of 1.")};

  std::string problem() const {
    if (target.is_zero()) return "target must be more than 0";
    return initial < min ? "initial is less than min" : "";
  }
};

}  // namespace ballast::balancing
