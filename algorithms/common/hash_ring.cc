#include "algorithms/common/hash_ring.h"

#include <algorithm>

#include "algorithms/common/hashing.h"
#include "sim/base/sort.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

namespace {

void sort_by_hash(std::vector<RingPoint>& points) {
  sort_by(points, [](const RingPoint& point) { return point.hash; });
}

// The host, a zero byte, and the port if the address has one.
std::string nginx_name(std::string address) {
  if (address.starts_with("unix:")) return address.substr(5) + '\0';
  const std::size_t colon = address.find_last_not_of("0123456789");
  if (colon == std::string::npos || address[colon] != ':') return address + '\0';
  address[colon] = '\0';
  return address;
}

}  // namespace

HashRing::HashRing(std::vector<RingPoint> points) : points_(std::move(points)) {
  sort_by_hash(points_);
}

std::size_t HashRing::at_or_after(std::uint64_t hash) const {
  const auto at =
      std::lower_bound(points_.begin(), points_.end(), hash,
                       [](const RingPoint& point, std::uint64_t h) { return point.hash < h; });
  return at == points_.end() ? 0 : static_cast<std::size_t>(at - points_.begin());
}

std::size_t HashRing::nearest(std::uint32_t hash) const {
  const std::size_t after = at_or_after(hash);
  const std::size_t before = (after + points_.size() - 1) % points_.size();
  const auto distance_before = static_cast<std::uint32_t>(hash - points_[before].hash);
  const auto distance_after = static_cast<std::uint32_t>(points_[after].hash - hash);
  return distance_before <= distance_after ? before : after;
}

std::vector<std::uint64_t> HashRing::shares(std::size_t endpoints, unsigned bits,
                                            Owner owner) const {
  std::vector<Wide> owned(endpoints);
  const Wide all = Wide{1} << bits;
  for (std::size_t i = 0; i < points_.size(); ++i) {
    const RingPoint& before = points_[i == 0 ? points_.size() - 1 : i - 1];
    const Wide gap = (i == 0 ? all : 0) + points_[i].hash - before.hash;
    const Wide half = owner == Owner::nearest ? gap / 2 : 0;
    owned[before.endpoint] += half;
    owned[points_[i].endpoint] += gap - half;
  }
  std::vector<std::uint64_t> shares;
  for (const Wide each : owned) {
    shares.push_back(static_cast<std::uint64_t>((each * 1'000'000 + all / 2) >> bits));
  }
  return shares;
}

std::uint64_t ring_hash(RingHash function, std::string_view bytes) {
  switch (function) {
    case RingHash::xx_hash:
      return xx_hash(bytes);
    case RingHash::murmur_hash_2:
      return murmur_hash(bytes);
  }
  return 0;
}

HashRing envoy_ring(std::span<const RingHost> hosts, std::uint64_t min_size, std::uint64_t max_size,
                    RingHash function) {
  std::uint64_t total = 0;
  std::uint64_t least = ~std::uint64_t{0};
  for (const RingHost& host : hosts) {
    total += host.weight;
    least = std::min(least, host.weight);
  }
  if (hosts.empty()) return {};
  // The ring has points * total / least points, capped at max_size. The hosts up to a running sum
  // of weights w get the share w / total of them.
  const auto points =
      static_cast<std::uint64_t>((static_cast<Wide>(least) * min_size + total - 1) / total);
  const bool capped = static_cast<Wide>(points) * total > static_cast<Wide>(max_size) * least;
  const std::uint64_t factor = capped ? max_size : points;
  const std::uint64_t divisor = capped ? total : least;
  std::vector<RingPoint> laid;
  std::uint64_t sum = 0;
  for (const RingHost& host : hosts) {
    sum += host.weight;
    for (std::uint64_t i = 0;
         static_cast<Wide>(laid.size()) * divisor < static_cast<Wide>(factor) * sum; ++i) {
      laid.push_back({ring_hash(function, host.name + "_" + std::to_string(i)), host.endpoint});
    }
  }
  return HashRing(std::move(laid));
}

HashRing nginx_ring(std::span<const RingHost> hosts) {
  std::vector<RingPoint> laid;
  for (const RingHost& host : hosts) {
    const std::uint32_t base = crc32(nginx_name(host.is_address ? host.name : host.name + ":80"));
    std::uint32_t previous = 0;
    for (std::uint64_t i = 0; i < host.weight * 160; ++i) {
      char bytes[4];
      for (unsigned b = 0; b < 4; ++b) bytes[b] = static_cast<char>(previous >> (8 * b) & 0xFF);
      previous = crc32({bytes, 4}, base);
      laid.push_back({previous, host.endpoint});
    }
  }
  sort_by_hash(laid);
  laid.erase(std::unique(laid.begin(), laid.end(),
                         [](const RingPoint& a, const RingPoint& b) { return a.hash == b.hash; }),
             laid.end());
  return HashRing(std::move(laid));
}

HashRing haproxy_ring(std::span<const RingHost> hosts, std::uint64_t salt) {
  constexpr std::uint32_t range = 256 * 16;  // the most points a server may have
  const std::uint32_t other = salt == 0 ? 0 : crc32(KeyBytes(salt).view());
  std::vector<RingPoint> laid;
  for (const RingHost& host : hosts) {
    for (std::uint64_t i = 0; i < std::min<std::uint64_t>(host.weight * 16, range); ++i) {
      const std::uint32_t number = (host.endpoint + 1) * range + static_cast<std::uint32_t>(i);
      laid.push_back({full_avalanche(number ^ other), host.endpoint});
    }
  }
  return HashRing(std::move(laid));
}

}  // namespace ballast::balancing
