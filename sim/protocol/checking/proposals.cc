#include "sim/protocol/checking/proposals.h"

namespace ballast {
namespace {

constexpr std::uint64_t max_exact_bytes = std::uint64_t{4} << 20;
constexpr unsigned filter_index_bits = 21;

// The four bits of a value lie in one word of the filter, which saves three cache misses.
struct FilterBits {
  std::size_t word = 0;
  std::uint64_t mask = 0;

  explicit FilterBits(ValueDigest value) {
    const std::uint64_t hash = mix(value.value);
    word = hash >> (64 - filter_index_bits);
    for (const unsigned shift : {0U, 6U, 12U, 18U})
      mask |= std::uint64_t{1} << (hash >> shift & 63);
  }
};

}  // namespace

// A decided value is usually one of the last proposals. Scanning those avoids the cache misses of a
// large hash table, which is filled only when the scan fails.
bool Proposals::contains(ValueDigest value) {
  constexpr std::size_t window = 32;
  for (std::size_t age = 1; age <= window && age <= recent_.size(); ++age) {
    if (recent_[recent_.size() - age] == value) return true;
  }
  file_recent();
  const FilterBits bits(value);
  return older_.contains(value) ||
         (!filter_.empty() && (filter_[bits.word] & bits.mask) == bits.mask);
}

void Proposals::file_recent() {
  for (const ValueDigest each : recent_) {
    if (older_.bytes_held() <= max_exact_bytes) {
      older_.insert(each);
      continue;
    }
    filter_.resize(std::size_t{1} << filter_index_bits);
    const FilterBits bits(each);
    filter_[bits.word] |= bits.mask;
  }
  recent_.clear();
}

}  // namespace ballast
