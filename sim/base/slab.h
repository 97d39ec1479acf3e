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
  Slab() = default;
  Slab(const Slab& other)
      : chunks_(other.chunks_),
        free_(other.free_),
        free_count_(other.free_count_),
        size_(other.size_) {
    for (std::vector<T>& chunk : chunks_) list_elements_of(chunk);
  }
  Slab(Slab&&) noexcept = default;
  Slab& operator=(const Slab& other) {
    if (this != &other) *this = Slab(other);
    return *this;
  }
  Slab& operator=(Slab&&) noexcept = default;
  ~Slab() = default;

  // Returns the index of a free element, which still has the value that it had when released.
  std::uint32_t acquire() {
    if (free_count_ > 0) return free_[--free_count_];
    if (size_ % chunk_size == 0) grow();
    return size_++;
  }
  void release(std::uint32_t slot) { free_[free_count_++] = slot; }

  T& operator[](std::uint32_t slot) { return *elements_[slot]; }
  const T& operator[](std::uint32_t slot) const { return *elements_[slot]; }
  std::size_t in_use() const { return size_ - free_count_; }

 private:
  static constexpr std::size_t chunk_size = 64;
  [[gnu::noinline]] void grow() {
    list_elements_of(chunks_.emplace_back(chunk_size));
    free_.resize(elements_.size());
  }
  void list_elements_of(std::vector<T>& chunk) {
    for (T& each : chunk) elements_.push_back(&each);
  }

  std::vector<std::vector<T>> chunks_;
  std::vector<T*> elements_;         // These point into the chunks.
  std::vector<std::uint32_t> free_;  // a stack of free_count_ indexes, with room for all elements
  std::uint32_t free_count_ = 0;
  std::uint32_t size_ = 0;
};

}  // namespace ballast
