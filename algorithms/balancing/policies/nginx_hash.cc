#include <algorithm>
#include <string>

#include "algorithms/balancing/policies/smooth_turns.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::nginx_hash_policy {
namespace {

BALLAST_ENUM(Dialect, hash, ip_hash);

struct Options {
  Dialect dialect = Dialect::hash;
  static constexpr std::string_view name = "nginx_hash";
  static constexpr auto fields =
      Fields{field("dialect", &Options::dialect,
                   "hash: the CRC-32 of the key. ip_hash: the first three numbers of a key that is "
                   "an IPv4 address; all bytes of any other key.")};
};

// The bytes that ip_hash reads.
std::string network_of(std::string_view key) {
  const std::string bytes = address_bytes(key);
  return bytes == key ? bytes : bytes.substr(0, 3);
}

// All endpoints have their part of the sum of the weights. If the key's endpoint is down or
// excluded, the key is hashed again; after 20 such tries it goes by smooth turns.
struct NginxHash final : PolicyOf<NginxHash, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "nginx_hash";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "The hash of the request's key modulo the sum of all weights. Only the keys of an endpoint "
      "that is down move.";
  static constexpr std::string_view source =
      "nginx, ngx_http_upstream_hash_module.c and ngx_http_upstream_ip_hash_module.c";
  static constexpr std::string_view products = "nginx: hash; nginx: ip_hash (the dialect ip_hash)";
  static constexpr PickRule rule = PickRule::nothing;

  std::vector<std::uint64_t> sums;  // by endpoint: the weights up to and including its own
  SmoothTurns turns;
  static constexpr auto fields = Fields{field("turns", &NginxHash::turns)};

  void changed(const Change& change) override {
    sums.clear();
    std::uint64_t sum = 0;
    for (const Host& host : change.hosts) sums.push_back(sum += host.weight);
  }

  Weighing weighing() const override { return Weighing::configured; }

  PolicyInput input() const override { return PolicyInput::keys; }

  const Candidate& pick(const Pick& p) override {
    std::uint32_t hash = options.dialect == Dialect::hash ? 0 : 89;
    for (int tries = 0; tries <= 20; ++tries) {
      if (options.dialect == Dialect::hash) {
        hash += crc32(p.key_text, tries == 0 ? 0 : crc32(std::to_string(tries))) >> 16 & 0x7FFF;
      } else {
        for (const char byte : network_of(p.key_text)) {
          hash = (hash * 113 + static_cast<unsigned char>(byte)) % 6271;
        }
      }
      const auto owner = std::upper_bound(sums.begin(), sums.end(), hash % sums.back());
      const Candidate* found = p.candidates.find(static_cast<std::uint32_t>(owner - sums.begin()));
      if (found != nullptr && p.allows(*found)) return *found;
    }
    return turns.pick(p);
  }
};

const RegisterPolicy<NginxHash> registered;

}  // namespace
}  // namespace ballast::balancing::nginx_hash_policy
