// A balancing policy: of two random endpoints, take the one that is expected to answer sooner.
// algorithms/balancing/policy.h lists all that a policy can see.
#include "algorithms/balancing/policy.h"

namespace ballast::balancing::mynode_policy {

// A scenario sets these as in "policy": {"mynode": {"window": 20}}.
struct Options {
  std::int64_t window = 10;

  static constexpr std::string_view name = "mynode";
  static constexpr auto fields =
      Fields{field("window", &Options::window, "About how many answers the average latency covers.")
                 .at_least(1)};
};

struct MyPolicy final : PolicyOf<MyPolicy, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "mynode";
  static constexpr std::string_view summary =
      "Of two endpoints, the one that should answer sooner.";
  static constexpr std::string_view source = "our own";
  static constexpr PickRule rule = PickRule::nothing;  // No check needs to verify the picks.

  // List all state in `fields`. Keep it in integers, Duration or Ratio, and not in a double, so
  // that a seed gives the same run on every machine.
  std::vector<Duration> average_latency;  // The index is Candidate::endpoint.
  static constexpr auto fields = Fields{field("average_latency", &MyPolicy::average_latency)};

  // The balancer calls this before the first pick, and whenever health or weights change.
  void changed(const Change& change) override { average_latency.resize(change.hosts.size(), 1_ms); }

  // The candidates are the endpoints that are up. choose() is the only source of chance.
  const Candidate& pick(const Pick& p) override {
    const Candidate& first = p.candidates[p.choose(p.candidates.size())];
    const Candidate& second = p.candidates[p.choose(p.candidates.size())];
    return expected_latency(second) < expected_latency(first) ? second : first;
  }

  // The balancer calls this when an attempt ends.
  void finished(const Finish& attempt) override {
    Duration& average = average_latency[attempt.endpoint];
    // An endpoint that fails quickly must not look fast.
    if (attempt.cancelled || (!attempt.good && attempt.latency < average)) return;
    average += (attempt.latency - average) / options.window;
  }

  // Remove this if your policy reads Candidate::weight.
  Weighing weighing() const override { return Weighing::none; }

  Duration expected_latency(const Candidate& candidate) const {
    return average_latency[candidate.endpoint] * (candidate.active + 1);
  }
};

// This line registers the policy: `list policies` shows it, and scenarios can name it.
const RegisterPolicy<MyPolicy> registered;

}  // namespace ballast::balancing::mynode_policy
