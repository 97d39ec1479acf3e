// A table with an element for each node.
#pragma once

#include <cstddef>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

template <class T>
class PerNode {
 public:
  // Elements start default-constructed.
  T& operator[](NodeId node) {
    if (node.value >= size_) return grow_to(node);
    return elements_[node.value];
  }

 private:
  [[gnu::cold, gnu::noinline]] T& grow_to(NodeId node) {
    // Small groups allocate only once.
    size_ = (node.value | 7) + 1;
    elements_.resize(size_);
    return elements_[node.value];
  }

  std::uint32_t size_ = 0;  // saves the division in elements_.size()
  std::vector<T> elements_;
};

}  // namespace ballast
