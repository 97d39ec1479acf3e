// Tracks the values that the nodes of a group have proposed.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/digest_set.h"

namespace ballast {

// A proposal may be decided at any later time, so none is ever settled. Those beyond the first
// quarter of a million go into a Bloom filter of 16 MB (Bloom, 1970).
class Proposals final : public FactListener {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Proposed>(this); }
  void on(const Proposed& proposed, const StatedFact&) {
    if (recent_.size() == max_recent) file_recent();
    recent_.push_back(proposed.value);
  }

  // True for every value that was proposed. After ten million proposals, also true for one in 200
  // of the other values.
  bool contains(ValueDigest value);

  std::uint64_t bytes_held() const override {
    return (recent_.size() + filter_.size()) * 8 + older_.bytes_held();
  }

 private:
  static constexpr std::size_t max_recent = std::size_t{1} << 16;
  void file_recent();

  std::vector<ValueDigest> recent_;  // not yet in older_ or filter_
  DigestSet older_;
  std::vector<std::uint64_t> filter_;
};

}  // namespace ballast
