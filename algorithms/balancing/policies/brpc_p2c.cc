#include <algorithm>

#include "algorithms/balancing/policies/two_distinct.h"
#include "sim/base/decay.h"

namespace ballast::balancing::brpc_p2c_policy {
namespace {

struct Options {
  Duration decay{10'000'000'000};
  Duration timeout{1'000'000'000};
  static constexpr std::string_view name = "brpc_p2c";
  static constexpr auto fields =
      Fields{field("decay", &Options::decay, "The time constant of the average.").at_least(1'000),
             field("timeout", &Options::timeout, "The least latency that a failure counts as.")};
};

struct BrpcP2c final : PolicyOf<BrpcP2c, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "brpc_p2c";
  static constexpr std::string_view topic = "Power of two choices";
  static constexpr std::string_view summary =
      "Of two distinct endpoints the one with the lower peak latency times (active + 1) / weight. "
      "A failure counts as a timeout; ties are broken at random.";
  static constexpr std::string_view source = "brpc, pull request 3367";
  static constexpr PickRule rule = PickRule::nothing;

  struct Metric {
    std::int64_t ema = 0;  // 2^-16 us
    Time stamp;
    static constexpr auto fields =
        Fields{field("ema", &Metric::ema), field("stamp", &Metric::stamp)};
  };
  std::vector<Metric> metrics;
  static constexpr auto fields = Fields{field("metrics", &BrpcP2c::metrics)};

  void changed(const Change& change) override { metrics.resize(change.hosts.size()); }
  void finished(const Finish& f) override {
    if (f.cancelled) return;
    constexpr std::int64_t longest = std::int64_t{1} << 46;
    const Duration latency = f.good ? f.latency : std::max(f.latency, options.timeout);
    const std::int64_t rtt = std::min(latency.ns / 1000, longest) << 16;
    Metric& metric = metrics[f.endpoint];
    metric.ema = rtt > metric.ema
                     ? rtt
                     : rtt + decayed(metric.ema - rtt, f.now - metric.stamp, options.decay);
    metric.stamp = f.now;
  }

  const Candidate& pick(const Pick& p) override {
    const auto [a, b] = two_distinct(p);
    const Wide left = cost(a, p.now) * b.weight;
    const Wide right = cost(b, p.now) * a.weight;
    if (left != right) return left < right ? a : b;
    return p.choose(2) == 0 ? a : b;
  }

 private:
  Wide cost(const Candidate& candidate, Time now) const {
    const Metric& metric = metrics[candidate.endpoint];
    const std::int64_t ema = decayed(metric.ema, now - metric.stamp, options.decay);
    return static_cast<Wide>(static_cast<std::uint64_t>(ema)) *
           (std::uint64_t{candidate.active} + 1);
  }
};

const RegisterPolicy<BrpcP2c> registered;

}  // namespace
}  // namespace ballast::balancing::brpc_p2c_policy
