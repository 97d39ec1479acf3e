#include <vector>

#include "algorithms/balancing/policies/sampling.h"

namespace ballast::balancing::power_of_d_choices_policy {
namespace {

BALLAST_ENUM(Load, own, reported);

struct Options {
  std::uint32_t choices = 2;
  bool replacement = false;
  Load load = Load::own;
  static constexpr std::string_view name = "power_of_d_choices";
  static constexpr auto fields =
      Fields{field("choices", &Options::choices, "How many endpoints are drawn: d.")
                 .at_least(1)
                 .at_most(1'000'000),
             field("replacement", &Options::replacement,
                   "Whether an endpoint may be drawn twice. At 100 endpoints it moves the mean "
                   "response time by "
                   "less than 1 %, and papers differ: Mitzenmacher's tables draw distinct ones."),
             field("load", &Options::load,
                   "The load to compare. own: this balancer's active requests at the endpoint. "
                   "reported: the requests in flight in the endpoint's last report, however old, "
                   "and 0 before the first.")
                 .only_if([](auto& c) { return c.choices > 1; },
                          "a single choice is compared with nothing")};
};

// SQ(d), the supermarket model: the shortest queue of d that are drawn; ties go to the first. With
// periodic reports it is the bulletin board of Mitzenmacher, How useful is old information?, TPDS
// 2000.
struct PowerOfDChoices final : PolicyOf<PowerOfDChoices, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "power_of_d_choices";
  static constexpr std::string_view topic = "Power of two choices";
  static constexpr std::string_view summary =
      "The endpoint with the fewest active requests of d that are drawn, whatever its weight.";
  static constexpr std::string_view source =
      "M. Mitzenmacher, The power of two choices in randomized load balancing, TPDS 2001";
  static constexpr PickRule rule = PickRule::nothing;

  Sampler sampler;
  std::vector<std::uint64_t> told;  // by endpoint: the reported requests in flight
  static constexpr auto fields = Fields{field("told", &PowerOfDChoices::told)};

  void changed(const Change& change) override {
    if (options.load == Load::reported) told.resize(change.hosts.size(), 0);
  }
  void reported(std::uint32_t endpoint, const LoadReport& report, Time) override {
    if (options.load == Load::reported) told[endpoint] = report.in_flight;
  }

  Weighing weighing() const override { return Weighing::none; }

  [[gnu::flatten]] const Candidate& pick(const Pick& p) override {
    const Candidate* best = nullptr;
    sampler.draw(p, p.candidates.size(), options.choices, options.replacement,
                 [&](std::uint64_t place) {
                   const Candidate& drawn = p.candidates[place];
                   if (best == nullptr || load_of(drawn) < load_of(*best)) best = &drawn;
                 });
    return *best;
  }

 private:
  std::uint64_t load_of(const Candidate& drawn) const {
    return options.load == Load::own ? drawn.active : told[drawn.endpoint];
  }
};

const RegisterPolicy<PowerOfDChoices> registered;

}  // namespace
}  // namespace ballast::balancing::power_of_d_choices_policy
