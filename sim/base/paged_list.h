// A list that grows at its end, and whose copies share all but its last elements. Logs and journals
// are most of a long run's memory, so with this a copy of the world costs little.
#pragma once

#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "sim/base/shared_list.h"

namespace ballast {

// The list consists of full pages, which never change, and a tail that each copy has for itself.
template <class T, std::size_t PageSize = 4096>
class PagedList {
 public:
  std::size_t size() const { return paged_ + tail_.size(); }
  // The reference is valid until the next call of a function that is not const.
  const T& operator[](std::size_t i) const {
    return i >= paged_ ? tail_[i - paged_] : pages_[i / PageSize][i % PageSize];
  }
  // REQUIRES first <= end <= size().
  std::vector<T> slice(std::size_t first, std::size_t end) const {
    if (first >= paged_) return {tail_.data() + (first - paged_), tail_.data() + (end - paged_)};
    std::vector<T> part;
    part.reserve(end - first);
    for (std::size_t i = first; i < end; ++i) part.push_back((*this)[i]);
    return part;
  }

  // Returns the vector to which new elements are appended.
  std::vector<T>& tail() {
    if (tail_.size() >= PageSize) [[unlikely]]
      fill_pages();
    return tail_;
  }
  // Returns an element that may be changed. If it lies in a page, this copies all later ones.
  T& edit(std::size_t i) {
    if (i < paged_) reopen(i, size());
    return tail_[i - paged_];
  }
  // Keeps at most the first `count` elements.
  void truncate(std::size_t count) {
    if (count < paged_) reopen(count, count);
    while (size() > count) tail_.pop_back();
  }
  // Removes the first `count` elements. REQUIRES count <= size().
  void drop_front(std::size_t count) {
    if (count < paged_) {
      tail_ = slice(count, size());
    } else {
      tail_.erase(tail_.begin(), tail_.begin() + static_cast<std::ptrdiff_t>(count - paged_));
    }
    pages_.clear();
    paged_ = 0;
  }

 private:
  // Makes the tail begin with the page of the element `i`, and end at `end`.
  void reopen(std::size_t i, std::size_t end) {
    tail_ = slice(i - i % PageSize, end);
    pages_.resize(i / PageSize);
    paged_ = pages_.size() * PageSize;
  }
  [[gnu::noinline]] void fill_pages() {
    constexpr auto length = static_cast<std::ptrdiff_t>(PageSize);
    auto first = std::make_move_iterator(tail_.begin());
    for (; tail_.end() - first.base() >= length; first += length)
      pages_.emplace_back(std::vector<T>(first, first + length));
    tail_.erase(tail_.begin(), first.base());
    paged_ = pages_.size() * PageSize;
  }

  std::vector<SharedList<T>> pages_;
  std::size_t paged_ = 0;  // The pages hold this many elements.
  std::vector<T> tail_;
};

}  // namespace ballast
