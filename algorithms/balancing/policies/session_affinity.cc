#include "algorithms/balancing/policies/ring_hosts.h"
#include "sim/base/random.h"

namespace ballast::balancing::session_affinity_policy {
namespace {

// The ring has 160 points for each server. A plain job is hashed by its key.
struct SessionAffinity final : PolicyOf<SessionAffinity> {
  static constexpr std::string_view name = "session_affinity";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: consistent hashing of the session, whatever the load.";
  static constexpr std::string_view source =
      "vLLM production-stack, routing_logic.py, SessionRouter";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  HashRing ring;

  void changed(const Change& change) override { ring = even_ring(change, 160); }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const std::uint64_t session = p.inference ? p.prompt().session : p.key;
    return *p.candidates.find(ring[ring.at_or_after(mix(session))].endpoint);
  }
};

const RegisterPolicy<SessionAffinity> registered;

}  // namespace
}  // namespace ballast::balancing::session_affinity_policy
