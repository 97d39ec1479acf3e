// A table with an element for each node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

// Holds the range from the lowest to the highest node in use, so a check of one group among
// thousands pays only for that group.
template <class T>
class PerNode {
 public:
  // Elements start default-constructed. A reference is valid until another node is first used.
  T& operator[](NodeId node) {
    const std::uint32_t index = node.value - first_;  // below first_ it wraps: too large
    return index < size_ ? elements_[index] : grow_to(node);
  }
  // Null or a default-constructed element if the node was never used.
  const T* find(NodeId node) const {
    const std::uint32_t index = node.value - first_;
    return index < size_ ? &elements_[index] : nullptr;
  }
  // These cover the elements of all nodes in use, and some default-constructed ones.
  auto begin() { return elements_.begin(); }
  auto end() { return elements_.end(); }
  auto begin() const { return elements_.begin(); }
  auto end() const { return elements_.end(); }

 private:
  // Small groups allocate only once, and the table of a small world never grows downwards.
  [[gnu::cold, gnu::noinline]] T& grow_to(NodeId node) {
    const std::uint32_t first = node.value < 64 ? 0 : node.value & ~7u;
    if (size_ == 0) first_ = first;
    if (first < first_) {
      // At least twice the size, so that descending nodes cost linear time.
      const std::uint32_t more = std::min(std::max(first_ - first, size_), first_);
      elements_.resize(size_ += more);
      std::rotate(elements_.begin(), elements_.end() - more, elements_.end());
      first_ -= more;
    } else {
      elements_.resize(size_ = (node.value | 7) + 1 - first_);
    }
    return elements_[node.value - first_];
  }

  std::uint32_t first_ = 0;
  std::uint32_t size_ = 0;  // saves the division in elements_.size()
  std::vector<T> elements_;
};

}  // namespace ballast
