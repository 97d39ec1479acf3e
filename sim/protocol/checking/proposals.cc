#include "sim/protocol/checking/proposals.h"

namespace ballast {

// A decided value is usually one of the last proposals. Scanning those avoids the cache misses of a
// large hash table, which is filled only when the scan fails.
bool Proposals::contains(ValueDigest value) {
  constexpr std::size_t window = 32;
  for (std::size_t age = 1; age <= window && age <= recent_.size(); ++age) {
    if (recent_[recent_.size() - age] == value) return true;
  }
  for (const ValueDigest each : recent_) older_.insert(each);
  recent_.clear();
  return older_.contains(value);
}

}  // namespace ballast
