#include "algorithms/balancing/policy.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::jump_hash_policy {
namespace {

// Buckets can only be added and removed at the end: an endpoint in the middle that goes down
// renumbers all above it.
struct JumpHash final : PolicyOf<JumpHash> {
  static constexpr std::string_view name = "jump_hash";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "Consistent hashing onto the endpoints that are up, numbered in order, whatever their "
      "weight.";
  static constexpr std::string_view source =
      "Lamping and Veach, A fast, minimal memory, consistent hash algorithm, 2014";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  Weighing weighing() const override { return Weighing::none; }

  PolicyInput input() const override { return PolicyInput::keys; }

  const Candidate& pick(const Pick& p) override {
    return p.candidates[jump_hash(xx_hash(p.key_text), p.candidates.size())];
  }
};

const RegisterPolicy<JumpHash> registered;

}  // namespace
}  // namespace ballast::balancing::jump_hash_policy
