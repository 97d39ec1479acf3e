#include "algorithms/balancing/policy.h"

namespace ballast::balancing::first_policy {
namespace {

struct Options {
  std::uint32_t slots = 1;
  static constexpr std::string_view name = "first";
  static constexpr auto fields =
      Fields{field("slots", &Options::slots,
                   "How many requests an endpoint takes before the next one is used: HAProxy's "
                   "maxconn.")
                 .at_least(1)};
};

// Packs requests onto few endpoints, so that others may be powered down. When all are full HAProxy
// queues the request itself; here it joins the queue of the endpoint that has the fewest.
struct First final : PolicyOf<First, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "first";
  static constexpr std::string_view topic = "Least load";
  static constexpr std::string_view summary =
      "The lowest endpoint with a free slot; if none has one, the one with the fewest requests.";
  static constexpr std::string_view source = "HAProxy, configuration.txt, balance first";
  static constexpr std::string_view products = "HAProxy: first";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const Candidate* fewest = nullptr;
    for (const Candidate& candidate : p.candidates) {
      if (!p.allows(candidate)) continue;
      if (candidate.active < options.slots) return candidate;
      if (fewest == nullptr || candidate.active < fewest->active) fewest = &candidate;
    }
    return *fewest;
  }
};

const RegisterPolicy<First> registered;

}  // namespace
}  // namespace ballast::balancing::first_policy
