#include "algorithms/common/health.h"

#include <utility>

namespace ballast::detection {

bool Health::record(NodeId peer, Verdict verdict) {
  if (verdicts_.size() <= peer.value) verdicts_.resize(peer.value + 1);
  return std::exchange(verdicts_[peer.value], verdict) != verdict;
}

}  // namespace ballast::detection
