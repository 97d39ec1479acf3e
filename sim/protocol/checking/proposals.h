// Tracks the values that the nodes of a group have proposed.
#pragma once

#include <vector>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/digest_set.h"

namespace ballast {

class Proposals final : public FactListener {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Proposed>(this); }
  void on(const Proposed& proposed, const StatedFact&) { recent_.push_back(proposed.value); }

  bool contains(ValueDigest value);

 private:
  std::vector<ValueDigest> recent_;  // not yet in older_
  DigestSet older_;
};

}  // namespace ballast
