// The storage behind our own containers and the contract's templates. All other code uses
// std::vector.
//
// These templates are instantiated for hundreds of element types. For each type std::vector
// instantiates many layers of helper functions, which this class avoids; see
// sim/decisions/0012-build-time.md.
#pragma once

#include <cstddef>
#include <cstring>
#include <new>
#include <type_traits>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {

namespace detail {
struct Capacity {
  std::size_t elements;
};
// Returns null for no elements. Throws std::bad_alloc.
void* allocate(std::size_t elements, std::size_t element_bytes, std::size_t alignment);
void deallocate(void* memory, std::size_t alignment) noexcept;
}  // namespace detail

// Replaces a value by constructing it anew. Assigning a std::variant compiles far more code.
// REQUIRES that the constructor throws nothing, and that no argument refers to `place`.
template <class T, class... Arguments>
[[gnu::always_inline]] inline void reconstruct(T& place, Arguments&&... arguments) noexcept {
  place.~T();
  ::new (&place) T(std::forward<Arguments>(arguments)...);
}

// The members behave like those of std::vector, but they never assign an element.
template <class T>
class ThinVector {
 public:
  ThinVector() = default;
  explicit ThinVector(std::size_t size) : ThinVector(detail::Capacity{size}) {
    for (; end_ != limit_; ++end_) ::new (end_) T();
  }
  ThinVector(const ThinVector& other) : ThinVector(detail::Capacity{other.size()}) {
    for (const T* from = other.begin_; from != other.end_; ++from, ++end_) ::new (end_) T(*from);
  }
  ThinVector(ThinVector&& other) noexcept { swap(other); }
  ThinVector& operator=(ThinVector other) noexcept {
    swap(other);
    return *this;
  }
  ~ThinVector() {
    if (begin_ == nullptr) return;
    clear();
    detail::deallocate(begin_, alignof(T));
  }

  bool empty() const { return begin_ == end_; }
  std::size_t size() const { return static_cast<std::size_t>(end_ - begin_); }
  T* begin() { return begin_; }
  T* end() { return end_; }
  const T* begin() const { return begin_; }
  const T* end() const { return end_; }
  T& back() { return *element(size() - 1); }
  T& operator[](std::size_t index) { return *element(index); }
  const T& operator[](std::size_t index) const { return *element(index); }
  // Checks the index in every build, with SIM_ASSERT.
  const T& at(std::size_t index) const {
    SIM_ASSERT(index < size(), "an index lies within its vector");
    return begin_[index];
  }

  // REQUIRES that no argument refers to an element.
  template <class... Arguments>
  [[gnu::always_inline]] T& emplace_back(Arguments&&... arguments) {
    if (end_ == limit_) [[unlikely]] {
      grow(1);
    }
    T* last = ::new (end_) T(std::forward<Arguments>(arguments)...);
    end_ = last + 1;
    return *last;
  }
  // Appends value-initialised elements up to this size. Never shrinks.
  void extend_to(std::size_t wanted) {
    if (wanted > static_cast<std::size_t>(limit_ - begin_)) grow(wanted);
    for (; end_ < begin_ + wanted; ++end_) ::new (end_) T();
  }
  void pop_back() {
    back().~T();
    --end_;
  }
  // Removes the first elements. REQUIRES count <= size().
  void erase_front(std::size_t count) {
    if (count == 0) return;
    for (T* to = begin_; to + count != end_; ++to) reconstruct(*to, std::move(to[count]));
    for (; count > 0; --count) pop_back();
  }
  void clear() {
    if constexpr (!std::is_trivially_destructible_v<T>) {
      for (T* each = begin_; each != end_; ++each) each->~T();
    }
    end_ = begin_;
  }
  void swap(ThinVector& other) noexcept {
    T* const own[] = {begin_, end_, limit_};
    begin_ = other.begin_;
    end_ = other.end_;
    limit_ = other.limit_;
    other.begin_ = own[0];
    other.end_ = own[1];
    other.limit_ = own[2];
  }

 private:
  // Other constructors delegate to this one, so the destructor cleans up if an element throws.
  explicit ThinVector(detail::Capacity capacity)
      : begin_(static_cast<T*>(detail::allocate(capacity.elements, sizeof(T), alignof(T)))),
        end_(begin_),
        limit_(begin_ + capacity.elements) {}
  [[gnu::noinline]] void grow(std::size_t least) {
    ThinVector larger(detail::Capacity{least > 2 * size() ? least : 2 * size()});
    if constexpr (std::is_trivially_copyable_v<T>) {
      if (!empty()) std::memcpy(static_cast<void*>(larger.begin_), begin_, size() * sizeof(T));
      larger.end_ += size();
    } else {
      for (T* from = begin_; from != end_; ++from, ++larger.end_) {
        ::new (larger.end_) T(std::move(*from));
      }
    }
    swap(larger);
  }
  T* element(std::size_t index) const {
#ifdef _GLIBCXX_ASSERTIONS
    at(index);
#endif
    return begin_ + index;
  }

  T* begin_ = nullptr;
  T* end_ = nullptr;
  T* limit_ = nullptr;  // the end of the allocation
};

}  // namespace ballast
