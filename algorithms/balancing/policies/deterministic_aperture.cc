#include <algorithm>

#include "algorithms/balancing/policy.h"

namespace ballast::balancing::deterministic_aperture_policy {
namespace {

struct Options {
  std::uint64_t peers = 1;
  std::uint64_t aperture = 12;
  static constexpr std::string_view name = "deterministic_aperture";
  static constexpr auto fields = Fields{
      field("peers", &Options::peers,
            "How many balancers share the endpoints. Their node numbers must be consecutive: the "
            "number modulo peers is a balancer's place on the ring.")
          .at_least(1)
          .at_most(1'000'000),
      field("aperture", &Options::aperture, "The fewest endpoints that a balancer uses.")
          .at_least(1)};
};

// Balancers and endpoints each divide the same ring evenly. The ring has peers * endpoints units,
// so both kinds of arc are whole numbers of units. A balancer uses its own arc and enough of the
// following ones to cover the aperture. The endpoints at both ends may be covered only in part, and
// are then drawn less often.
struct DeterministicAperture final : PolicyOf<DeterministicAperture, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "deterministic_aperture";
  static constexpr std::string_view topic = "Zones and subsets";
  static constexpr std::string_view summary =
      "Each balancer uses an arc of the ring of endpoints, such that all arcs together cover it "
      "evenly; of two drawn from it, the one with the fewer active requests.";
  static constexpr std::string_view source = "Finagle, DeterministicAperture.scala";
  static constexpr std::string_view products = "Finagle: aperture, deterministic";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  struct Slice {
    std::size_t place = 0;     // among the candidates
    std::uint64_t begins = 0;  // the sum of the units of earlier slices
    std::uint64_t units = 0;
  };
  std::vector<Slice> slices;
  std::uint64_t width = 0;

  void changed(const Change& change) override {
    const std::uint64_t n = change.candidates.size();
    if (n == 0) return;
    const std::uint64_t ring = n * options.peers;
    const std::uint64_t turns = (options.aperture * options.peers + n - 1) / n;
    width = std::min(ring, turns * n);
    const std::uint64_t start = change.self.value % options.peers * n;
    std::vector<std::uint64_t> units(n);
    for (std::uint64_t at = 0; at < width;) {
      const std::uint64_t place = (start + at) % ring / options.peers;
      const std::uint64_t rest = options.peers - (start + at) % options.peers;
      const std::uint64_t piece = std::min(rest, width - at);
      units[place] += piece;
      at += piece;
    }
    slices.clear();
    std::uint64_t begins = 0;
    for (std::size_t place = 0; place < n; ++place) {
      if (units[place] == 0) continue;
      slices.push_back({place, begins, units[place]});
      begins += units[place];
    }
  }

  Weighing weighing() const override { return Weighing::none; }

  // The second draw excludes the first endpoint.
  const Candidate& pick(const Pick& p) override {
    const Slice& first = at(p.choose(width));
    const Candidate& a = p.candidates[first.place];
    if (first.units == width) return a;
    std::uint64_t second = p.choose(width - first.units);
    if (second >= first.begins) second += first.units;
    const Candidate& b = p.candidates[at(second).place];
    return b.active < a.active ? b : a;
  }

 private:
  const Slice& at(std::uint64_t unit) const {
    const auto after =
        std::upper_bound(slices.begin(), slices.end(), unit,
                         [](std::uint64_t u, const Slice& slice) { return u < slice.begins; });
    return *(after - 1);
  }
};

const RegisterPolicy<DeterministicAperture> registered;

}  // namespace
}  // namespace ballast::balancing::deterministic_aperture_policy
