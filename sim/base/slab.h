// A copyable object pool with stable addresses and dense indexes. It allocates only while it grows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace ballast {

// Elements are numbered from 0; the number of a released element is given out again, last released
// first. A released element keeps its value, so that a vector inside it keeps its capacity.
template <class T>
class Slab {
 public:
  // Returns the index of a free element, which still has the value that it had when released.
  std::uint32_t acquire() {
    if (free_count_ > 0) return free_[--free_count_];
    if (size_ == free_.size()) grow();
    return size_++;
  }
  void release(std::uint32_t slot) { free_[free_count_++] = slot; }

  T& operator[](std::uint32_t slot) { return chunks_[slot / chunk_size][slot % chunk_size]; }
  const T& operator[](std::uint32_t slot) const {
    return chunks_[slot / chunk_size][slot % chunk_size];
  }
  std::size_t in_use() const { return size_ - free_count_; }

 private:
  static constexpr std::size_t chunk_size = 64;
  [[gnu::noinline]] void grow() {
    chunks_.emplace_back(chunk_size);
    free_.resize(chunks_.size() * chunk_size);
  }

  std::vector<std::vector<T>> chunks_;
  std::vector<std::uint32_t> free_;  // a stack of free_count_ indexes, with room for all elements
  std::uint32_t free_count_ = 0;
  std::uint32_t size_ = 0;
};

}  // namespace ballast
