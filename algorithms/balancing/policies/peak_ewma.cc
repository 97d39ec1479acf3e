#include <algorithm>

#include "algorithms/balancing/policies/two_distinct.h"
#include "sim/base/decay.h"

namespace ballast::balancing::peak_ewma_policy {
namespace {

struct Options {
  Duration decay{10'000'000'000};
  static constexpr std::string_view name = "peak_ewma";
  static constexpr auto fields = Fields{
      field("decay", &Options::decay, "The time constant of the average: Finagle's decayTime.")
          .at_least(1'000)};
};

struct PeakEwma final : PolicyOf<PeakEwma, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "peak_ewma";
  static constexpr std::string_view topic = "Power of two choices";
  static constexpr std::string_view summary =
      "Of two distinct endpoints the one with the lower latency times (active + 1), where latency "
      "jumps up to a peak at once and decays slowly.";
  static constexpr std::string_view source = "Finagle, PeakEwma.scala";
  static constexpr std::string_view products =
      "Finagle: p2cPeakEwma; Linkerd: EWMA (the model is that of Finagle)";
  static constexpr PickRule rule = PickRule::nothing;

  // Latencies in 2^-16 ns, so that decay does not end at a whole nanosecond.
  static constexpr int fraction_bits = 16;
  struct Metric {
    std::int64_t ema = 0;
    Time stamp;
    static constexpr auto fields =
        Fields{field("ema", &Metric::ema), field("stamp", &Metric::stamp)};

    void observe(std::int64_t rtt, Time now, Duration decay) {
      ema = rtt > ema ? rtt : rtt + decayed(ema - rtt, now - stamp, decay);
      stamp = now;
    }
  };
  std::vector<Metric> metrics;
  static constexpr auto fields = Fields{field("metrics", &PeakEwma::metrics)};

  void changed(const Change& change) override { metrics.resize(change.hosts.size()); }
  void finished(const Finish& f) override {
    constexpr std::int64_t longest = std::int64_t{1} << 46;
    const std::int64_t rtt = std::min(f.latency.ns, longest) << fraction_bits;
    metrics[f.endpoint].observe(rtt, f.now, options.decay);
  }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const auto [a, b] = two_distinct(p);
    const Wide cost_a = cost(a, p.now);
    return cost(b, p.now) < cost_a ? b : a;
  }

 private:
  // Reading lets the average decay first, as if it observed 0.
  Wide cost(const Candidate& candidate, Time now) {
    constexpr Wide penalty = Wide{1} << (47 + fraction_bits);
    Metric& metric = metrics[candidate.endpoint];
    metric.observe(0, now, options.decay);
    if (metric.ema == 0 && candidate.active > 0) return penalty + candidate.active;
    return static_cast<Wide>(static_cast<std::uint64_t>(metric.ema)) *
           (std::uint64_t{candidate.active} + 1);
  }
};

const RegisterPolicy<PeakEwma> registered;

}  // namespace
}  // namespace ballast::balancing::peak_ewma_policy
