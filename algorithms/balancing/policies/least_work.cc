#include <algorithm>

#include "algorithms/balancing/policies/sampling.h"
#include "sim/base/distribution.h"

namespace ballast::balancing::least_work_policy {
namespace {

struct Options {
  std::uint32_t choices = 2;
  bool replacement = false;
  Distribution service = Distribution::exponential({10'000'000});
  static constexpr std::string_view name = "least_work";
  static constexpr auto fields =
      Fields{field("choices", &Options::choices,
                   "How many endpoints are drawn: d. The number of endpoints means all of them.")
                 .at_least(1)
                 .at_most(1'000'000),
             field("replacement", &Options::replacement, "Whether an endpoint may be drawn twice."),
             field("service", &Options::service,
                   "The endpoints' service-time distribution, which turns the size of a request "
                   "into time. An endpoint of weight w is assumed to work w times as fast.")};
};

// LL(d). A real balancer does not know request sizes in advance; this policy is a bound for the
// others. It tracks each endpoint's work itself, so it is exact only for FIFO endpoints with one
// server and no other balancer.
struct LeastWork final : PolicyOf<LeastWork, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "least_work";
  static constexpr std::string_view topic = "Power of two choices";
  static constexpr std::string_view summary =
      "Of d endpoints that are drawn, the one with the least work left, as if sizes were known.";
  static constexpr std::string_view source =
      "Hellemans and Van Houdt, On the power-of-d-choices with least loaded server selection, 2018";
  static constexpr PickRule rule = PickRule::nothing;

  Sampler sampler;
  std::vector<Time> idle_from;  // by endpoint: when its queued work will be done
  static constexpr auto fields = Fields{field("idle_from", &LeastWork::idle_from)};

  void changed(const Change& change) override {
    idle_from.resize(change.hosts.size());
    // An endpoint that goes down loses its work.
    for (std::size_t i = 0; i < change.hosts.size(); ++i) {
      if (!change.hosts[i].up) idle_from[i] = change.now;
    }
  }

  const Candidate& pick(const Pick& p) override {
    const Candidate* best = nullptr;
    Time earliest;
    sampler.draw(p, p.candidates.size(), options.choices, options.replacement,
                 [&](std::uint64_t place) {
                   const Candidate& drawn = p.candidates[place];
                   const Time idle = std::max(idle_from[drawn.endpoint], p.now);
                   if (best != nullptr && earliest <= idle) return;
                   best = &drawn;
                   earliest = idle;
                 });
    const auto speed = static_cast<std::int64_t>(best->weight);
    idle_from[best->endpoint] = saturating_add(earliest, options.service.at(p.work) / speed);
    return *best;
  }
};

const RegisterPolicy<LeastWork> registered;

}  // namespace
}  // namespace ballast::balancing::least_work_policy
